import { type LedgerClient, type ListedTransfer, type TransferFilter } from '../../client';

const PAGE_SIZE = 1_000;

/** Yields the transfers of all pages of a list. */
export async function* allTransfers(client: LedgerClient, filter: TransferFilter): AsyncGenerator<ListedTransfer> {
  let pageToken = '';
  do {
    const page = await client.listTransfers({ ...filter, pageSize: PAGE_SIZE, pageToken });
    yield* page.transfers;
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
}
