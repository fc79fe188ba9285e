import { NodeError } from '../../errors/node-error';
import { type GroupPort } from '../../group/node-port';
import { type LedgerReader } from '../../ledger/reader';
import { MissingAnswer, QueriedPartition } from './queried-partition';
import { type RecentAccounts } from './recent-accounts';

interface Partitions {
  port(partition: number): GroupPort;
  reader(partition: number): LedgerReader;
  holds?(partition: number): boolean;
}

/** The result of an attempt, or the error that it threw. */
export type Attempt<T> = { readonly value: T } | { readonly error: unknown };

export function resultOf<T>(attempt: Attempt<T>): T {
  if ('error' in attempt) throw attempt.error;
  return attempt.value;
}

/**
 * Lets a synchronous read function use partitions on other nodes. Each attempt records which data is missing. That data
 * is fetched and the function runs again, until nothing is missing.
 */
export class QueryAttempts {
  private readonly partitions = new Map<number, QueriedPartition>();

  /**
   * Creates the state of one read.
   * @param recent set only for a lookup, which reads this node's replicas directly. Other reads go through queries even
   * for local replicas, so that the local answers do not change while remote answers are fetched
   */
  constructor(
    private readonly source: Partitions,
    private readonly recent?: RecentAccounts,
  ) {}

  /** The partitions that have answered so far. */
  get answered(): readonly QueriedPartition[] {
    return [...this.partitions.values()].filter(({ known }) => known !== undefined);
  }

  /** The partitions for which the last attempt lacked answers. */
  get incomplete(): readonly QueriedPartition[] {
    return [...this.partitions.values()].filter(({ isIncomplete }) => isIncomplete);
  }

  reader(partition: number): LedgerReader {
    const isDirect = this.recent !== undefined && this.source.holds?.(partition) !== false;
    return isDirect ? this.source.reader(partition) : this.partition(partition).reader;
  }

  partition(partition: number): QueriedPartition {
    const { source, recent } = this;
    return this.partitions.getOrInsertComputed(
      partition,
      () =>
        new QueriedPartition({ partition, recent, port: () => source.port(partition), first: () => source.reader(0) }),
    );
  }

  /** Runs `read` once. Returns undefined if an answer was missing, regardless of what `read` returned or threw. */
  attempt<T>(read: () => T): Attempt<T> | undefined {
    for (const queried of this.partitions.values()) queried.beginAttempt();
    let attempt: Attempt<T>;
    try {
      attempt = { value: read() };
    } catch (error) {
      attempt = { error };
    }
    return this.incomplete.length === 0 ? attempt : undefined;
  }

  endIfIncomplete(): void {
    if (this.incomplete.length > 0) throw new MissingAnswer();
  }

  /** Fetches the missing answers from these partitions. Rejects with a NodeError. */
  async fetch(partitions: readonly QueriedPartition[], timeoutMs: number): Promise<void> {
    if (timeoutMs <= 1) {
      const message = 'The nodes that hold the partitions of the ledger did not answer in time; try again.';
      throw new NodeError('NO_ANSWER', message, { retryAfterMs: 200 });
    }
    await Promise.all(partitions.map((queried) => queried.fetch(timeoutMs)));
  }
}
