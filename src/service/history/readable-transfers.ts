/**
 * Lists transfers across all accounts for a caller that may read only some accounts. Where a page ends must not depend
 * on other transfers, because a few page tokens would be enough to find their amounts or labels. So a page ends at a
 * readable transfer, or at a mere log position if time runs out. The filters are applied here, because the projection
 * would choose its index by them.
 */
import { Decimal } from 'decimal.js';
import {
  type PastTransfer,
  type PastTransfersResult,
  type PastTransfersQuery,
  type ReadScope,
} from '../../partitions/history';
import { type HistoryPageToken } from './history-page-token';
import { mayBeRefusedSend, mayListRefusals } from './send-totals';

/** Number of rows fetched from the projection per query. */
const WINDOW_ROWS = 1_000;
/** Maximum number of readable transfers that are compared with the filters for one page. */
const MAX_SCANNED_ROWS = 10_000;
/** Approximate size limit of a page. A page has fewer transfers if their metadata is long. */
const MAX_PAGE_BYTES = 1024 * 1024;
const ROW_BYTES = 400;

/** A page of transfers from the projection. Listing can resume after any transfer in the page. */
export interface TransferWindow {
  readonly answer: PastTransfersResult;
  readonly placeAfter: (index: number) => HistoryPageToken;
}

export interface ReadableScan {
  readonly read: (query: PastTransfersQuery) => Promise<TransferWindow>;
  /** Lets the projection skip other callers' transfers. Undefined if the policy's model cannot provide it. */
  readonly scope: ReadScope | undefined;
  /** Resolves to each transfer with the result that the caller may see, or to undefined if it may not read the transfer. */
  readonly readable: (transfers: readonly PastTransfer[]) => Promise<readonly (PastTransfer | undefined)[]>;
  /** Hides the amount of a refused send if necessary. The filters see only what is left. */
  readonly withReadableTotal: (transfer: PastTransfer) => Promise<PastTransfer>;
  /** Checked between windows. If it returns true, time is running out and the page ends early. */
  readonly isLate: () => boolean;
}

export async function readableTransfers(query: PastTransfersQuery, scan: ReadableScan): Promise<PastTransfersResult> {
  const { ledger: _l, kinds: _k, results: _r, codes: _c, minAmount: _min, maxAmount: _max, ...range } = query;
  const transfers: PastTransfer[] = [];
  const { scope } = scan;
  let unfilteredQuery: PastTransfersQuery = { ...range, ...(scope && { scope }), limit: query.limit + 1 };
  const readsWholeLog = query.by === 'posting' && !query.labels && !query.ids;
  let lastReadable: HistoryPageToken | undefined;
  let [bytes, scanned] = [0, 0];
  const endAt = ({ asOf, place }: HistoryPageToken): PastTransfersResult => ({ asOf, transfers, next: place });
  for (;;) {
    const { answer, placeAfter } = await scan.read(unfilteredQuery);
    const readableRows = await scan.readable(answer.transfers);
    for (const [index, row] of readableRows.entries()) {
      if (row === undefined) continue;
      const transfer = mayBeRefusedSend(row) && mayListRefusals(query) ? await scan.withReadableTotal(row) : row;
      const isMatch = matchesFilters(transfer, query);
      const isFull = transfers.length >= query.limit || bytes >= MAX_PAGE_BYTES;
      if (lastReadable && ((isMatch && isFull) || scanned >= MAX_SCANNED_ROWS)) return endAt(lastReadable);
      scanned++;
      lastReadable = placeAfter(index);
      if (!isMatch) continue;
      transfers.push(transfer);
      bytes += ROW_BYTES + transfer.metadata.length;
    }
    const { asOf, next } = answer;
    if (!next) return { asOf, transfers };
    const after = { asOf, place: { time: next.time, offset: next.offset } };
    const earlyEnd = readsWholeLog || next.scannedTime !== undefined ? after : lastReadable;
    if (earlyEnd && scan.isLate()) return endAt(earlyEnd);
    unfilteredQuery = { ...unfilteredQuery, after, limit: WINDOW_ROWS };
  }
}

/**
 * Whether a transfer matches the query. It applies the same filters as
 * projection/history/window-parameters.ts.
 */
export function matchesFilters(transfer: PastTransfer, query: PastTransfersQuery): boolean {
  const { ledger, kinds, results, codes, minAmount, maxAmount } = query;
  const { balancing, result, hold, moved } = transfer;
  const amount = balancing && result === 'ok' ? (hold?.amount ?? moved) : transfer.amount;
  return (
    (ledger === undefined || transfer.ledger === ledger) &&
    (kinds === undefined || kinds.includes(transfer.kind)) &&
    (results === undefined || results.includes(result)) &&
    (codes === undefined || codes.includes(transfer.code)) &&
    (minAmount === undefined || (amount !== '' && new Decimal(amount).gte(minAmount))) &&
    (maxAmount === undefined || (amount !== '' && new Decimal(amount).lte(maxAmount)))
  );
}
