/**
 * Pages of a transfer's `changed_by` or `reversed_by`. The first page has the newest ids, because the parts are linked
 * backwards. A token is the oldest id of the previous page, so it is valid on every node and after later writes.
 */
import { type Limits } from '../../group/limits';
import { normaliseId, type TransferId } from '../../ledger/commands/identifiers';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type LedgerReader, type TransferView } from '../../ledger/reader';
import { NO_PARTS, type PartsPage } from '../../ledger/transfer-parts';
import { type Access } from '../../security/access';
import { invalid } from '../errors';
import { checkedPageSize } from '../page-token';
import { readableTransfer } from './readable';

/** A caller that asks for no page expects complete lists, so a response with more ids is refused instead of cut. */
export const MAX_UNPAGED_PARTS = 100_000;

export interface PagedTransfer extends TransferView {
  /** Set if the transfer has parts that are older than the listed ones. */
  readonly nextPageToken?: string;
}

/** Returns the page that a request asks for, or undefined if it asks for complete lists. */
export function requestedPage(size: number, token: string, limits: Limits): PartsPage | undefined {
  if (size === 0 && token === '') return undefined;
  const before = token === '' ? undefined : Buffer.from(token, 'base64url').toString('utf8');
  return { limit: checkedPageSize(size, limits), before };
}

/** Looks up a transfer with a page of its parts, or with all of them. Throws NOT_FOUND if the caller may not read it. */
export function transferWithParts(
  reader: LedgerReader,
  access: Access,
  id: TransferId,
  page: PartsPage | undefined,
): PagedTransfer {
  const transfer = readableTransfer(reader, access, reader.transferById(id, NO_PARTS));
  const { limit = MAX_UNPAGED_PARTS, before } = page ?? {};
  if (before !== undefined && !isPartOf(reader, before, transfer)) {
    const message = 'The page token does not belong to this transfer. Use one from an earlier response.';
    throw invalid('page_token', 'PAGE_TOKEN_INVALID', message);
  }
  if (transfer.hold === undefined && transfer.reversed === undefined) return withPage(transfer, page);
  // The additional part shows whether there is another page.
  const listed = readableTransfer(reader, access, reader.transferById(id, { limit: limit + 1, before }));
  if (page === undefined) refuseTooManyParts([listed]);
  return withPage(listed, page);
}

/** Throws PAGE_TOO_LARGE if the transfers list too many parts for one response. */
export function refuseTooManyParts(transfers: readonly TransferView[]): void {
  if (transfers.reduce((count, transfer) => count + partsOf(transfer).length, 0) <= MAX_UNPAGED_PARTS) return;
  const message = `The response would list more than ${MAX_UNPAGED_PARTS} changes and reversals. Set a page size, or a smaller one, to read them in pages.`;
  throw invalid('page_size', 'PAGE_TOO_LARGE', message);
}

/** Reduces the listed parts of a transfer to the newest that fit into the page. */
export function withPage(transfer: TransferView, page: PartsPage | undefined): PagedTransfer {
  if (page === undefined) return transfer;
  const listed = partsOf(transfer);
  const ids = listed.slice(-page.limit);
  const [oldest = ''] = ids;
  return {
    ...transfer,
    ...(transfer.hold ? { hold: { ...transfer.hold, changedBy: ids } } : { reversedBy: ids }),
    ...(listed.length > ids.length && { nextPageToken: Buffer.from(oldest, 'utf8').toString('base64url') }),
  };
}

function partsOf({ hold, reversedBy }: TransferView): readonly string[] {
  return hold?.changedBy ?? reversedBy;
}

function isPartOf(reader: LedgerReader, text: string, transfer: TransferView): boolean {
  const id = normaliseId(text);
  const part = id && reader.transferById(id, NO_PARTS);
  return (
    part?.id === text &&
    part.result === ResultCode.OK &&
    part.refersTo === transfer.id &&
    text !== transfer.hold?.resolvedBy
  );
}
