/**
 * Reads the history for a job. Failed queries are retried here, because the job's caller cannot repeat a single query.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { readTransferPage } from '../../service/history/history-answers';
import { NodeError } from '../../errors/node-error';
import { DEFAULT_LIMITS } from '../../group/limits';
import { type Consistency } from '../../group/node-port';
import { type PastTransfer } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { checkTransferQuery, NO_FILTER, type TransferListRequest } from '../../service/history/history-queries';
import { type JobContext } from './job';

const TEMPORARY_REASONS: ReadonlySet<string> = new Set(['PROJECTION_BEHIND', 'HISTORY_BUSY']);
const RETRY_PAUSE_MS = 200;
const MAX_RETRY_DURATION_MS = 60_000;

export type PageFilter = Partial<
  Pick<TransferListRequest, 'fromTime' | 'toTime' | 'labels' | 'newestFirst' | 'pageSize' | 'reconciled' | 'labelsAt'> &
    Pick<TransferListRequest, 'by' | 'ids' | 'transactions' | 'endsEarly'>
>;

export interface ScannedPage {
  readonly transfers: readonly PastTransfer[];
  /** The time at which the next page begins. Undefined for the last page. */
  readonly reached: number | undefined;
}

/** Repeats a query while the projection is behind or busy. */
export async function withRetries<T>({ signal, access }: JobContext, query: () => Promise<T>): Promise<T> {
  const deadline = performance.now() + MAX_RETRY_DURATION_MS;
  for (;;) {
    signal.throwIfAborted();
    access.revalidate();
    try {
      return await query();
    } catch (error) {
      const isTemporary = error instanceof NodeError && TEMPORARY_REASONS.has(error.reason);
      if (!isTemporary || performance.now() > deadline) throw error;
    }
    await sleep(RETRY_PAUSE_MS);
  }
}

/** Yields the successful transfers page by page, ordered by effective time. */
export async function* transferPages(
  ...query: Parameters<typeof scanTransfers>
): AsyncGenerator<readonly PastTransfer[]> {
  for await (const { transfers } of scanTransfers(...query)) yield transfers;
}

/** Like `transferPages`, for a caller that may stop early. */
export async function* scanTransfers(
  ledger: Ledger,
  filter: PageFilter & ({ account: string } | { ledger: string }),
  consistency: Consistency,
  context: JobContext,
): AsyncGenerator<ScannedPage> {
  let pageToken = '';
  do {
    const query = checkTransferQuery(ledger, { ...NO_FILTER, by: 'effective', ...filter, pageToken }, DEFAULT_LIMITS);
    // This node answers every page, so its projection already has what the first page has waited for.
    const level: Consistency = pageToken === '' ? consistency : { level: 'STALE', maxStalenessMs: 0 };
    // A job checks the ends of its own days, and also reads beyond them.
    const page = await withRetries(context, () => readTransferPage(ledger, query, () => level, context, true));
    yield { transfers: page.answer.transfers, reached: page.answer.next?.time };
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
}
