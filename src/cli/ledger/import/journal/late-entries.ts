/** Handles the transactions that a journal or a statement has gained in a period that the ledger has already closed. */
import { type ImportRow, type NamedTransfer } from '../../../../books/import-files/import-row';
import { type LedgerClient, type LedgerInfo, type TransferFilter, type TransferView } from '../../../../client';
import { type RowUnit } from '../input-chunks';
import { ifReadable, inGroups, withTransfers } from '../lookups';
import { changing, type RowSink } from '../row-sender';

export const BOOK_LATE_HINT = '--book-late books them at the start of the open period';

const ORIGINAL_TIME_LABEL = 'original-time';
const MAX_TRANSFERS_AT_CLOSE = 100_000;

/** Returns the time that a transfer has in the books from which it was imported, or zero if it has none. */
export function sourceTimeOf({ labels, effectiveTime = 0 }: Pick<NamedTransfer, 'labels' | 'effectiveTime'>): number {
  return Date.parse(labels?.[ORIGINAL_TIME_LABEL] ?? '') * 1000 || effectiveTime;
}

/** Lists transfers by effective time. Returns undefined if they cannot be read, or if there are more than `limit`. */
export async function listHistory(
  client: LedgerClient<'return'>,
  filter: TransferFilter,
  limit: number,
): Promise<TransferView[] | undefined> {
  const transfers: TransferView[] = [];
  let pageToken = '';
  do {
    const page = await ifReadable(client.listTransfers({ ...filter, by: 'effective', pageSize: 1000, pageToken }));
    if (!page || transfers.push(...page.transfers) > limit) return undefined;
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  return transfers;
}

/**
 * Returns the transfers that were booked at the end of a closed period in place of an earlier `time`, at which they count
 * in the source. A reversal there counts at the time of the transfer that it undoes.
 * @param fromTime the earliest end of a period to read
 */
export async function lateTransfers(
  client: LedgerClient<'return'>,
  ledger: string,
  fromTime: number,
  filter: TransferFilter = { ledger },
): Promise<{ readonly view: TransferView; readonly time: number }[]> {
  const periods = (await ifReadable(client.accounting.closedPeriods(ledger))) ?? [];
  const late = [];
  for (const { before } of periods.filter((period) => period.before >= fromTime)) {
    const atClose = { ...filter, fromTime: before, toTime: before + 1 };
    const views = (await listHistory(client, atClose, MAX_TRANSFERS_AT_CLOSE)) ?? [];
    for (const [view, undone] of await withTransfers(client, views, ({ reverses }) => reverses)) {
      const time = sourceTimeOf(undone ?? view);
      if (time > 0 && time < before) late.push({ view, time });
    }
  }
  return late;
}

/** Implements `--book-late`. The ids stay, so a transaction cannot be booked both on its own day and late. */
export function bookingLate(client: LedgerClient<'return'>, next: RowSink): RowSink {
  let ledgers: Promise<LedgerInfo[] | undefined> | undefined;
  const moved = async (transfer: NamedTransfer): Promise<NamedTransfer> => {
    const all = await (ledgers ??= ifReadable(client.accounting.ledgers()));
    if (!transfer.effectiveTime) return transfer;
    const ledger = transfer.ledger ?? (await ifReadable(client.balance(transfer.debitAccount ?? '')))?.ledger;
    const effectiveTime = all?.find(({ code }) => code === ledger)?.closedBefore ?? 0;
    if (transfer.effectiveTime >= effectiveTime) return transfer;
    const labels = { ...transfer.labels, [ORIGINAL_TIME_LABEL]: new Date(transfer.effectiveTime / 1000).toISOString() };
    return { ...transfer, effectiveTime, labels };
  };
  const movedRow = async (row: ImportRow): Promise<ImportRow> =>
    row.transfer ? { ...row, transfer: await moved(row.transfer), ...(row.fee && { fee: await moved(row.fee) }) } : row;
  return changing(next, async (units) => {
    const result: RowUnit[] = [];
    for (const unit of units) result.push({ ...unit, rows: await inGroups(unit.rows, movedRow) });
    return result;
  });
}
