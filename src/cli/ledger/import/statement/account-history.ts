/** Reads what an import needs to know about an account, if the cluster has it and the caller may read it. */
import { type LedgerClient, LedgerError, type TransferFilter, type TransferView } from '../../../../client';
import { provenSide, type Side } from '../../../../books/import-files/statement/money-in';

const PAGE_SIZE = 1000;
const NO_HISTORY_REASONS: ReadonlySet<string> = new Set([
  'NO_PROJECTION',
  'PROJECTION_PAUSED',
  'PROJECTION_FAILED',
  'HISTORY_RETIRED',
]);

/** Returns undefined if the object does not exist, the caller may not read it, or no node can provide a history. */
export async function ifReadable<T>(read: Promise<T>): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    if (!(error instanceof LedgerError)) throw error;
    if (['NOT_FOUND', 'PERMISSION_DENIED'].includes(error.code) || NO_HISTORY_REASONS.has(error.reason))
      return undefined;
    throw error;
  }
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
    const page = await ifReadable(client.listTransfers({ ...filter, by: 'effective', pageSize: PAGE_SIZE, pageToken }));
    if (!page || transfers.push(...page.transfers) > limit) return undefined;
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  return transfers;
}

export function otherAccount(
  account: string,
  { debitAccount = '', creditAccount = '' }: { readonly debitAccount?: string; readonly creditAccount?: string },
): string {
  return debitAccount.normalize('NFC') === account.normalize('NFC') ? creditAccount : debitAccount;
}

export function provenSideOf(account: string, view: TransferView): Side | undefined {
  return provenSide(account, { ...view, text: view.metadata.toString('utf8') });
}
