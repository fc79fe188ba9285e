/**
 * Lists transfers across all accounts for a caller that may read only some accounts. The projection is queried without
 * filters. If the projection applied the filters, the page tokens would reveal whether other callers' transfers match,
 * and a few calls would be enough to find the amounts of those transfers. A page ends at a readable transfer or after a
 * fixed number of rows.
 */
import { Decimal } from 'decimal.js';
import { type PastTransfer, type PastTransfersResult, type PastTransfersQuery } from '../../ledger/history';
import { type HistoryPageToken } from './history-page-token';

/** Number of rows fetched from the projection per query. */
const WINDOW_ROWS = 1_000;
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
  /** Resolves to whether the caller may read each of the transfers. */
  readonly readable: (transfers: readonly PastTransfer[]) => Promise<readonly boolean[]>;
  /** Checked between windows. If it returns true, time is running out and the page ends early. */
  readonly isLate: () => boolean;
}

export async function readableTransfers(query: PastTransfersQuery, scan: ReadableScan): Promise<PastTransfersResult> {
  const { ledger: _l, kinds: _k, results: _r, codes: _c, minAmount: _min, maxAmount: _max, ...range } = query;
  const transfers: PastTransfer[] = [];
  let unfilteredQuery: PastTransfersQuery = { ...range, limit: WINDOW_ROWS };
  let lastScannedPlace: HistoryPageToken | undefined;
  let [bytes, scanned] = [0, 0];
  for (;;) {
    const { answer, placeAfter } = await scan.read(unfilteredQuery);
    const readableFlags = await scan.readable(answer.transfers);
    for (const [index, transfer] of answer.transfers.entries()) {
      if (readableFlags[index] !== true || !matchesFilters(transfer, query)) continue;
      const isFull = transfers.length >= query.limit || bytes >= MAX_PAGE_BYTES;
      if (lastScannedPlace && isFull) return { asOf: lastScannedPlace.asOf, transfers, next: lastScannedPlace.place };
      transfers.push(transfer);
      bytes += ROW_BYTES + transfer.metadata.length;
      lastScannedPlace = placeAfter(index);
    }
    const { asOf, next } = answer;
    scanned += answer.transfers.length;
    if (!next) return { asOf, transfers };
    if (scanned >= MAX_SCANNED_ROWS || scan.isLate()) return { asOf, transfers, next };
    unfilteredQuery = { ...unfilteredQuery, after: { asOf, place: next } };
  }
}

/**
 * Whether a transfer matches the query. It applies the same filters as FILTERS in
 * projection/history/transfer-windows.ts.
 */
function matchesFilters(transfer: PastTransfer, query: PastTransfersQuery): boolean {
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
