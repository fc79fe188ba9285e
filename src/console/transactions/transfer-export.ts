import { MAX_PAGES, saveAsDownload } from '../api/http';
import { type Transfer, type TransferPage } from '../api/types';
import { csvLine } from '../format/csv';
import { decodeBase64 } from '../format/text';
import { amountOf, timeOf } from './transfer-groups';

const isoTime = (micros: number): string => new Date(micros / 1_000).toISOString();

const COLUMNS: Readonly<Record<string, (transfer: Transfer) => string | number | null>> = {
  effective_time: (transfer) => isoTime(timeOf(transfer)),
  time: ({ timestamp }) => isoTime(timestamp),
  id: ({ request_id: id }) => id,
  transaction: ({ transaction }) => transaction,
  kind: ({ kind }) => kind,
  from: ({ from }) => from,
  to: ({ to }) => to,
  amount: amountOf,
  amount_moved: ({ amount_moved: moved }) => moved,
  ledger: ({ ledger }) => ledger,
  result: ({ result }) => result,
  pending_id: ({ pending_id: id }) => id,
  reverses: ({ reverses }) => reverses,
  code: ({ code }) => code,
  labels: ({ labels }) => JSON.stringify(labels),
  caller: ({ subject }) => subject,
  description: ({ metadata }) => decodeBase64(metadata),
  force: ({ force }) => (force ? 'true' : null),
};

/** Saves all pages of a list as one file, with a line for each transfer. */
export async function exportTransfers(
  loadPage: (token: string) => Promise<TransferPage>,
  itemsOf: (page: TransferPage) => readonly Transfer[],
): Promise<void> {
  const parts = [csvLine(Object.keys(COLUMNS))];
  let token = '';
  do {
    if (parts.length > MAX_PAGES)
      throw new Error('The export is too large for a browser. Choose a shorter date range.');
    const page = await loadPage(token);
    parts.push(
      itemsOf(page)
        .map((transfer) => csvLine(Object.values(COLUMNS).map((valueOf) => valueOf(transfer))))
        .join(''),
    );
    token = page.next_page_token;
  } while (token !== '');
  saveAsDownload(new Blob(parts, { type: 'text/csv' }), 'transfers.csv');
}
