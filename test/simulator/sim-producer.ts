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
/** The simulated producers behave correctly, so they must never get these errors. */
const WRONG = /^(PRODUCER|SEQUENCE|PARTLY)_/;

/**
 * A producer that gives its records sequence numbers or idempotency keys, and resends them until it gets a response,
 * often twice concurrently.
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
      await this.world.requests.time.sleep(this.random.below(100 * MILLISECOND));
      const dice = this.random.next();
      if (dice < 0.1) this.startAnew();
      else if (dice < 0.3) await this.repeat();
      else await this.produce(dice < 0.6);
    }
  }

  /** Takes over its own producer id with a new epoch, as a restarted program would. */
  private startAnew(): void {
    this.epoch += 1;
    this.sequence = 0;
    this.answered = [];
  }

  private async produce(isKeyed: boolean): Promise<void> {
    const count = 1 + this.random.below(MAX_RECORDS);
    const records = Array.from({ length: count }, () => this.newRecord(isKeyed));
    const offset = await this.send(records);
    // Records with idempotency keys don't count toward the server's limit of remembered calls, so they are not tracked
    // here.
    if (!isKeyed) this.answered = [...this.answered, { records, offset }].slice(-REMEMBERED);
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
    const offset = await this.send(old.records);
    if (offset !== old.offset) violated('first offsets', `${this.name} was told ${old.offset}, and then ${offset}`);
  }

  /** Resolves to the offset of the first record. */
  private async send(records: readonly ProducedRecord[]): Promise<number> {
    const { produced, trace } = this.world;
    const values = records.map(({ value }) => value.toString());
    for (;;) {
      const tries = this.random.chance(0.3) ? 2 : 1;
      const offsets = await Promise.all(Array.from({ length: tries }, () => this.attempt(records)));
      const known = offsets.filter((offset) => offset !== undefined);
      for (const offset of known) produced.expectAt(this.name, offset, values);
      if (known[0] === undefined) continue;
      trace.add(this.name, `${values.join(' ')} at offset ${known[0]}`);
      return known[0];
    }
  }

  private async attempt(records: readonly ProducedRecord[]): Promise<number | undefined> {
    const { nodes, requests } = this.world;
    const node = nodes[this.random.below(nodes.length)]!;
    const chunk = encodeProducedChunk(records);
    const request = { type: 0, kind: 'records', chunk, count: records.length, subject: '' } as const;
    const attempt = await requests.attempt(node, ATTEMPT_MS, async ({ service, writes, storage }) => {
      if (storage.machine.rulesVersion >= STREAMS_VERSION)
        return writes.submit(request, new Deadline(service.ledger.time, ATTEMPT_MS));
      throw new NodeError('RULES_TOO_OLD', 'Nobody knows such records yet.');
    });
    if (attempt.kind === 'answer') return attempt.value.baseOffset;
    if (attempt.kind === 'refused' && WRONG.test(attempt.reason)) {
      violated('repeats are recognised', `${this.name} was refused: ${attempt.reason}`);
    }
    return undefined;
  }
}
