import { NodeError } from '../../src/errors/node-error';
import { encodeProducedChunk, NO_KEY, type ProducedRecord } from '../../src/log/produced-record';
import type { SeededRandom } from '../support/seeded-random';
import type { ProducedHistory } from './produced-history';
import type { Requests } from './requests';
import type { SimNode } from './sim-node';
import type { Trace } from './trace';
import { MILLISECOND } from './virtual-time';
import { violated } from './violation';
import { STREAMS_VERSION } from '../../src/ledger/commands/versions';
import { Deadline } from '../../src/platform/deadline';

export interface ProducerWorld {
  readonly nodes: readonly SimNode[];
  readonly requests: Requests;
  readonly trace: Trace;
  readonly produced: ProducedHistory;
}

const ATTEMPT_MS = 1_000;
/** Number of calls that the server remembers for each producer. */
const REMEMBERED = 5;
const MAX_RECORDS = 3;
/** A producer may have at most as many calls in flight as the server remembers. */
const MAX_IN_FLIGHT = 4;
/** Calls and their copies follow each other within about the time of a commit, so that other records get between them. */
const MAX_STAGGER = 2 * MILLISECOND;
const MAX_PAUSE = 20 * MILLISECOND;
/** The simulated producers behave correctly, so they must never get these errors. */
const WRONG = /^(PRODUCER|SEQUENCE|PARTLY|IDEMPOTENCY)_/;
/** A call gets one of these if it overtakes an earlier call of its producer. */
const TOO_EARLY = /^(SEQUENCE_GAP|PRODUCER_UNKNOWN)$/;

interface Call {
  readonly records: readonly ProducedRecord[];
  /** Resolves when the calls with lower sequence numbers are answered. It is undefined from then on. */
  earlier?: Promise<unknown> | undefined;
}

/**
 * A producer that gives its records sequence numbers or idempotency keys, and resends them until it gets a response. It
 * often has several calls in flight, and several copies of each.
 */
export class SimProducer {
  private sequence = 0;
  private epoch = 1;
  private sent = 0;
  /** The most recent calls that got a response, with their offsets. */
  private answered: { readonly records: readonly ProducedRecord[]; readonly offset: number }[] = [];

  constructor(
    private readonly world: ProducerWorld,
    private readonly name: string,
    private readonly id: bigint,
    private readonly random: SeededRandom,
  ) {}

  /** Runs until `stopped` returns true, and finishes the operation in progress. */
  async run(stopped: () => boolean): Promise<void> {
    while (!stopped()) {
      await this.world.requests.time.sleep(this.random.below(200 * MILLISECOND));
      const dice = this.random.next();
      if (dice < 0.1) this.startAnew();
      else if (dice < 0.3) await this.repeat();
      else await this.produce();
    }
  }

  /** Takes over its own producer id with a new epoch, as a restarted program would. */
  private startAnew(): void {
    this.epoch += 1;
    this.sequence = 0;
    this.answered = [];
  }

  private async produce(): Promise<void> {
    const { random } = this;
    const numbered: Promise<{ records: readonly ProducedRecord[]; offset: number }>[] = [];
    const keyed: Promise<number>[] = [];
    for (let calls = 1 + random.below(MAX_IN_FLIGHT); calls > 0; calls -= 1) {
      const isKeyed = random.chance(0.5);
      const records = Array.from({ length: 1 + random.below(MAX_RECORDS) }, () => this.newRecord(isKeyed));
      const call: Call = { records };
      if (!isKeyed && numbered.length > 0) call.earlier = Promise.all(numbered).then(() => (call.earlier = undefined));
      const sending = this.send(call);
      if (isKeyed) keyed.push(sending);
      else numbered.push(sending.then((offset) => ({ records, offset })));
    }
    // Records with idempotency keys don't count toward the server's limit of remembered calls.
    const [answered] = await Promise.all([Promise.all(numbered), ...keyed]);
    this.answered = [...this.answered, ...answered].slice(-REMEMBERED);
  }

  private newRecord(isKeyed: boolean): ProducedRecord {
    const text = `${this.name}-${(this.sent += 1)}`;
    const value = Buffer.from(text);
    if (isKeyed) return { value, key: NO_KEY, idempotencyKey: text };
    const producer = { id: this.id, epoch: this.epoch, sequence: this.sequence++ };
    return { value, key: NO_KEY, idempotencyKey: '', producer };
  }

  private async repeat(): Promise<void> {
    const old = this.answered[this.random.below(this.answered.length)];
    if (!old) return;
    const offset = await this.send({ records: old.records });
    if (offset !== old.offset) violated('first offsets', `${this.name} was told ${old.offset}, and then ${offset}`);
  }

  /** Resolves to the offset of the first record. */
  private async send(call: Call): Promise<number> {
    const { produced, trace } = this.world;
    const values = call.records.map(({ value }) => value.toString());
    for (;;) {
      const copies = this.random.pick([1, 1, 2, 3]);
      const offsets = await Promise.all(Array.from({ length: copies }, () => this.attempt(call)));
      const known = offsets.filter((offset) => offset !== undefined);
      for (const offset of known) produced.expectAt(this.name, offset, values);
      if (known[0] !== undefined) {
        trace.add(this.name, `${values.join(' ')} at offset ${known[0]}`);
        return known[0];
      }
      await call.earlier;
      await this.world.requests.time.sleep(this.random.below(MAX_PAUSE));
    }
  }

  private async attempt({ records, earlier }: Call): Promise<number | undefined> {
    const { nodes, requests } = this.world;
    await requests.time.sleep(this.random.below(MAX_STAGGER));
    const leaders = nodes.filter(({ running }) => running?.replica.isLeader);
    const node = this.random.pick(leaders.length > 0 && this.random.chance(0.5) ? leaders : nodes);
    const chunk = encodeProducedChunk(records);
    const request = { type: 0, kind: 'records', chunk, count: records.length, subject: '' } as const;
    const attempt = await requests.attempt(node, ATTEMPT_MS, async ({ service, writes, storage }) => {
      if (storage.machine.rulesVersion >= STREAMS_VERSION)
        return writes.submit(request, new Deadline(service.ledger.time, ATTEMPT_MS));
      throw new NodeError('RULES_TOO_OLD', 'Nobody knows such records yet.');
    });
    if (attempt.kind === 'answer') return attempt.value.baseOffset;
    if (attempt.kind === 'refused' && WRONG.test(attempt.reason) && !(earlier && TOO_EARLY.test(attempt.reason)))
      violated('repeats are recognised', `${this.name} was refused: ${attempt.reason}`);
    return undefined;
  }
}
