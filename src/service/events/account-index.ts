/**
 * Asks the projection which records may have events of some accounts. The events themselves always come from the log, so
 * an answer may list too many records, and a reader without an answer only takes longer.
 */
import { NodeError } from '../../errors/node-error';
import { type EventRecordsQuery, type EventRecordsResult } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { Deadline } from '../../platform/deadline';
import { waitAtMost } from '../../platform/waiting';
import { type AccountSelection } from '../follow/account-selection';
import { awaitCommittedRounds } from './committed-rounds';
import { type PositionRange, offsetOf } from './event-cursor';

export type IndexedRange = Pick<EventRecordsResult, 'from' | 'to' | 'offsets'>;

/** A search of the log is cheaper than a query for this many records, and for this many more per known offset. */
const MIN_RECORDS_FOR_QUERY = 256;
const RECORDS_PER_OFFSET = 8;
/** Accounts with more rows than this in a partition are frequent enough to be searched in the log. */
const MAX_ROWS = 20_000;
/** Answers are kept for the next pages, within these limits. */
const MAX_KEPT_ANSWERS = 128;
const MAX_KEPT_OFFSETS = 1_000_000;
/** A reader waits this long for the query. A later answer serves its next page. */
const MAX_WAIT_MS = 1_000;
const QUERY_TIMEOUT_MS = 10_000;
/** After a query without a usable answer, these accounts are searched in the log for this long. */
const RETRY_AFTER_MS = 30_000;

interface Answer {
  readonly ready: Promise<void>;
  indexes?: readonly IndexedRange[] | undefined;
  offsetCount: number;
  /** Infinity while the query runs. */
  retryAt: number;
}

const INSTANCES = new WeakMap<Ledger, AccountIndex>();

export class AccountIndex {
  private readonly answers = new Map<string, Answer>();

  private constructor(private readonly ledger: Ledger) {}

  static of(ledger: Ledger): AccountIndex {
    return INSTANCES.getOrInsertComputed(ledger, () => new AccountIndex(ledger));
  }

  /** Resolves to the index of each partition, or to undefined if the log has to be searched. */
  async find(
    accounts: AccountSelection,
    { starts, ends }: PositionRange,
    remainingMs: number,
    caller: string | undefined,
  ): Promise<readonly IndexedRange[] | undefined> {
    if (accounts.isEmpty || accounts.patterns.length > 0) return undefined;
    const names = [...accounts.names];
    const key = JSON.stringify(names);
    let answer = this.answers.get(key);
    const known = answer?.indexes;
    const unindexed = starts.reduce(
      (sum, start, i) => sum + Math.max(0, offsetOf(ends[i]!) - Math.max(offsetOf(start), known?.[i]?.to ?? 0)),
      0,
    );
    if (unindexed <= MIN_RECORDS_FOR_QUERY + RECORDS_PER_OFFSET * (answer?.offsetCount ?? 0)) return known;
    if (!answer || performance.now() >= answer.retryAt) answer = this.ask(key, names, caller, known);
    await waitAtMost(answer.ready, Math.min(MAX_WAIT_MS, remainingMs / 4));
    return answer.indexes;
  }

  private ask(key: string, names: string[], caller: string | undefined, known: Answer['indexes']): Answer {
    const settle = async (): Promise<void> => {
      try {
        const indexes = await this.query(names, caller);
        answer.indexes = indexes ?? known;
        answer.retryAt = indexes ? 0 : performance.now() + RETRY_AFTER_MS;
      } catch (error) {
        answer.retryAt = 0;
        // The node has no projection, or it is unavailable, which the health check reports.
        if (!(error instanceof NodeError)) throw error;
      }
      answer.offsetCount = answer.indexes?.reduce((sum, { offsets }) => sum + offsets.length, 0) ?? 0;
      this.evict();
    };
    const answer: Answer = { ready: settle(), indexes: known, offsetCount: 0, retryAt: Infinity };
    this.answers.delete(key);
    this.answers.set(key, answer);
    return answer;
  }

  private evict(): void {
    let total = [...this.answers.values()].reduce((sum, { offsetCount }) => sum + offsetCount, 0);
    for (const [key, { offsetCount }] of this.answers) {
      if (this.answers.size <= MAX_KEPT_ANSWERS && total <= MAX_KEPT_OFFSETS) return;
      this.answers.delete(key);
      total -= offsetCount;
    }
  }

  /**
   * The event of a transaction is in the partition of its first payer, whose rows need not name the other accounts. So
   * the accounts' own partitions first list their transactions, once they have their parts of all those in question.
   */
  private async query(names: string[], caller: string | undefined): Promise<IndexedRange[] | undefined> {
    const { ledger } = this;
    const ask = (partition: number, more: Partial<EventRecordsQuery>, index = 0): Promise<EventRecordsResult> => {
      const query = { kind: 'eventRecords', names, paths: [], maxRows: MAX_ROWS, caller, ...more } as const;
      return ledger.history(partition, query, { index, offset: -1 }, QUERY_TIMEOUT_MS);
    };
    const ends = Array.from({ length: ledger.partitionCount }, (_, i) => ledger.partition(i).position().offset + 1);
    const homes = ledger.partitionCount === 1 ? [] : [...new Set(names.map((name) => ledger.partitionOf(name)))];
    await awaitCommittedRounds(ledger, homes, new Deadline(performance, QUERY_TIMEOUT_MS));
    const own = await Promise.all(
      homes.map((home) => ask(home, { listsTransactions: true }, ledger.partition(home).position().appliedIndex)),
    );
    const transactions = own.flatMap((result) => result.transactions);
    if (own.some(({ isComplete }) => !isComplete) || transactions.length > MAX_ROWS) return undefined;
    const accounts = await ledger.lookUp(QUERY_TIMEOUT_MS, () =>
      names.map((name) => ledger.readerOf(ledger.partitionOf(name)).account(name)),
    );
    const paths = accounts.flatMap((account) => (account ? `${account.ledger.code}/${account.name}` : []));
    const results = await Promise.all(ends.map((_, partition) => ask(partition, { transactions, paths })));
    if (results.some(({ isComplete }) => !isComplete)) return undefined;
    return results.map(({ from, to, offsets }, partition) => ({ from, to: Math.min(to, ends[partition]!), offsets }));
  }
}
