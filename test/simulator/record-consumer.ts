import { LedgerError, type LedgerClient } from '../../src/client';
import type { SeededRandom } from '../support/seeded-random';
import type { RecordHistory } from './record-history';
import type { Trace } from './trace';
import { MILLISECOND, type VirtualTime } from './virtual-time';

const MAX_STREAM_MS = 1_500;
/**
 * Maximum distances, in records, between a stream's start and the end of the log. Recent records are on every node, and
 * the oldest are on none.
 */
const MAX_LOOKBACK = [1, 20, 100, 400] as const;

/** The errors that a consumer tolerates. A failing node returns INTERNAL, and the cause is checked on that node. */
const TOLERATED_CODES: ReadonlySet<string> = new Set(['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'OUT_OF_RANGE', 'INTERNAL']);

export interface ConsumerWorld {
  readonly time: VirtualTime;
  readonly trace: Trace;
  readonly records: RecordHistory;
  /** Names of the open accounts, newest last. */
  readonly accounts: readonly string[];
}

/**
 * A consumer that follows the log for a while from some offset, through the real client library. It reads either all
 * records or those of one account, often a newly opened account that a lagging node does not know yet.
 */
export class RecordConsumer {
  constructor(
    private readonly world: ConsumerWorld,
    private readonly name: string,
    private readonly random: SeededRandom,
    private readonly client: LedgerClient<'return'>,
  ) {}

  async run(stopped: () => boolean): Promise<void> {
    const { time } = this.world;
    while (!stopped()) {
      await time.sleep(this.random.below(200 * MILLISECOND));
      await this.follow(this.random.chance(0.6) ? this.pickAccount() : undefined);
    }
    await this.client.close();
  }

  private async follow(account: string | undefined): Promise<void> {
    const { records, time, trace } = this.world;
    const from = Math.max(
      0,
      records.nextOffset - this.random.below(MAX_LOOKBACK[this.random.below(MAX_LOOKBACK.length)]!),
    );
    const offsets: number[] = [];
    let next = from;
    const ending = new AbortController();
    time.after(this.random.below(MAX_STREAM_MS) * MILLISECOND, () => ending.abort());
    const options = {
      signal: ending.signal,
      onProgress: (reached: number) => (next = reached),
      ...(account !== undefined && { filter: { accounts: [account] } }),
    };
    try {
      for await (const record of this.client.consumeStream(from, options)) {
        records.read(this.name, record);
        offsets.push(record.offset);
      }
    } catch (error) {
      if (!(error instanceof LedgerError) || !TOLERATED_CODES.has(error.code)) throw error;
      trace.add(this.name, `gives up a stream: ${error.reason}`);
    }
    trace.add(this.name, `read records ${from} to ${next}${account === undefined ? '' : ` of ${account}`}`);
    records.expectAll(this.name, { from, next, offsets: offsets.filter((offset) => offset < next) }, account);
  }

  private pickAccount(): string | undefined {
    const { accounts } = this.world;
    return this.random.chance(0.6) ? accounts.at(-1) : accounts[this.random.below(accounts.length)];
  }
}
