import { NodeError } from '../../src/errors/node-error';
import { type AssignedPartition, type ConsumerMembership, type SubmitRequest } from '../../src/group/node-port';
import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { encodeValues } from '../../src/log/chunk';
import type { SeededRandom } from '../support/seeded-random';
import type { PositionHistory } from './position-history';
import type { ProcessLife } from './process-life';
import type { Requests } from './requests';
import type { SimNode } from './sim-node';
import type { Trace } from './trace';
import { MILLISECOND } from './virtual-time';
import { STREAMS_VERSION } from '../../src/ledger/commands/versions';
import { Deadline } from '../../src/platform/deadline';

export interface MemberWorld {
  readonly nodes: readonly SimNode[];
  readonly requests: Requests;
  readonly trace: Trace;
  readonly positions: PositionHistory;
}

const CONSUMER = 'billing';
const STREAM = 'orders';
const PARTITIONS = 5;
const JOIN_MS = 2_000;
const MAX_RECORDS = 20;
const MAX_WORK_MS = 8_000;
const CREATE = encodeCommand({ kind: 'create_stream', name: STREAM, partitions: PARTITIONS });
const CREATION: SubmitRequest = { type: 1, kind: 'system', chunk: encodeValues(1, [CREATE]), count: 1, subject: '' };

/** A membership in the consumer, which lasts as long as the server process that holds it. */
interface Joined {
  readonly life: ProcessLife;
  readonly membership: ConsumerMembership;
  /** The member's name, which is different each time it joins. */
  readonly name: string;
}

/**
 * One of several consumer members that share the partitions of a stream. Records are only counted, because the checks
 * concern which member owns each partition and at which offset it resumes.
 */
export class SimMember {
  private times = 0;

  constructor(
    private readonly world: MemberWorld,
    private readonly name: string,
    private readonly random: SeededRandom,
  ) {}

  /** Repeatedly joins, works for a while and leaves, until `stopped` returns true. */
  async run(stopped: () => boolean): Promise<void> {
    const { time } = this.world.requests;
    while (!stopped()) {
      await time.sleep(this.random.below(500 * MILLISECOND));
      const joined = await this.join();
      if (!joined) continue;
      const end = time.now + this.random.below(MAX_WORK_MS) * MILLISECOND;
      await this.work(joined, () => stopped() || time.now > end);
      // The node notices that the connection has closed.
      joined.life.run(() => void joined.membership.leave());
    }
  }

  /** Works until this member owns every partition. */
  async haveAll(): Promise<boolean> {
    for (;;) {
      const joined = await this.join();
      if (!joined) continue;
      let owned = 0;
      await this.work(joined, (count) => (owned = count) === PARTITIONS);
      joined.life.run(() => void joined.membership.leave());
      if (owned === PARTITIONS) return true;
    }
  }

  private async join(): Promise<Joined | undefined> {
    const { nodes, requests, trace } = this.world;
    const node = nodes[this.random.below(nodes.length)]!;
    let isGivenUp = false;
    let joined: Omit<Joined, 'name'> | undefined;
    const attempt = await requests.attempt(node, JOIN_MS, async ({ consumers, service, storage, writes }) => {
      if (storage.machine.rulesVersion < STREAMS_VERSION) {
        throw new NodeError('RULES_TOO_OLD', 'Nobody knows streams yet.');
      }
      if (!storage.machine.reader.catalog.stream(STREAM))
        await writes.submit(CREATION, new Deadline(service.ledger.time, JOIN_MS));
      const membership = await consumers.join(CONSUMER, STREAM, JOIN_MS);
      // Leave again, as the server does when a call is cancelled before its response.
      if (isGivenUp) void membership.leave();
      joined = { life: node.life!, membership };
      return joined;
    });
    if (attempt.kind !== 'answer') {
      isGivenUp = true;
      joined?.life.run(() => void joined?.membership.leave());
      return undefined;
    }
    const name = `${this.name}.${(this.times += 1)}`;
    trace.add(name, `joins at ${node.name}`);
    return { ...attempt.value, name };
  }

  /** Works until `done`, called with the number of partitions owned, returns true, or until the node's process ends. */
  private async work({ life, membership, name }: Joined, done: (partitions: number) => boolean): Promise<void> {
    const { requests, positions, trace } = this.world;
    const { signal } = new AbortController();
    let known: readonly AssignedPartition[] = [];
    let lost: readonly AssignedPartition[] = [];
    const reached = new Map<string, number>();
    while (life.isAlive && !done(known.length)) {
      await requests.time.sleep((1 + this.random.below(300)) * MILLISECOND);
      life.run(() => {
        membership.assigned(undefined, signal).then(
          (assigned) => {
            if (assigned !== known) lost = known.filter((one) => !assigned.includes(one));
            known = assigned;
          },
          () => (known = []),
        );
        // Progress made just before a partition was revoked is often reported just after.
        for (const { partition, epoch } of lost) {
          membership.done(partition, (reached.get(`${partition} in epoch ${epoch}`) ?? 0) + MAX_RECORDS);
        }
        for (const { partition, epoch, nextOffset } of known) {
          const key = `${partition} in epoch ${epoch}`;
          if (!reached.has(key)) {
            trace.add(name, `has partition ${key} from ${nextOffset}`);
            positions.told(name, partition, epoch);
          }
          const next = (reached.get(key) ?? nextOffset) + this.random.below(MAX_RECORDS);
          reached.set(key, next);
          membership.done(partition, next);
        }
      });
    }
  }
}
