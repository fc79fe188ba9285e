/**
 * Transfers and transactions are stored and claimed separately, but an id belongs to only one of the two kinds
 * (docs/internals/ids.md, "One kind of request for each id").
 */
import { type IdFields } from '../codecs/transfer-fields';
import { EXCLUSIVE_IDS_VERSION } from '../commands/versions';
import { type Claim, findClaim } from './claim-rows';
import { NoteKind } from './note-table';
import { type Tables } from './tables';

/** Whether a cross-partition transaction has used up the id in this partition. */
export function isCrossTransactionId({ notes }: Tables, { words }: IdFields): boolean {
  return (
    !notes.isEmpty &&
    (notes.find(NoteKind.DECIDED_TRANSACTION, words) ??
      notes.find(NoteKind.TRANSACTION_MEMBER, words) ??
      notes.find(NoteKind.TRANSACTION_REFUSAL, words)) !== undefined
  );
}

/**
 * Whether a transaction may have an id under which the transfer table has no row. Its notes become such a row at the end
 * of their batch, and those of the oldest rules when they are migrated.
 */
export function mayHaveUnindexedTransaction(tables: Tables, hash: number): boolean {
  return (
    tables.rulesVersion >= EXCLUSIVE_IDS_VERSION &&
    (tables.noteRows.mayHaveUnwritten(hash) || tables.cleanup.rowsLeft > 0)
  );
}

/**
 * Whether the id is lost to a new request, because one of the other kind has used it up here.
 * @param isTransaction the kind of the new request
 */
export function isUsedByOtherKind(tables: Tables, source: Uint8Array, id: IdFields, isTransaction: boolean): boolean {
  const { notes, transactions, transfers } = tables;
  if (tables.rulesVersion < EXCLUSIVE_IDS_VERSION) return false;
  const hash = transfers.hashOf(id.words, 0);
  // Nearly every id is new, which these two probes show without allocating anything.
  if (!mayHaveUnindexedTransaction(tables, hash) && transfers.rowsWithKey(id.words).length === 0) return false;
  if (notes.find(noteOfUse(!isTransaction), id.words)?.[0] === id.kind) return true;
  if (isTransaction) return transfers.find(hash, source, id) >= 0;
  return transactions.find(source, id) >= 0 || isCrossTransactionId(tables, id);
}

/** Returns the claim with which this partition has given the id away for the other kind of request, if it has. */
export function claimOfOtherKind(tables: Tables, id: IdFields, isTransaction: boolean): Claim | undefined {
  if (tables.rulesVersion < EXCLUSIVE_IDS_VERSION) return undefined;
  const claim = findClaim(tables.transfers, id, !isTransaction);
  return claim?.isElsewhere ? claim : undefined;
}

/** Tells the coordinator's scratch ledger that some partition has a request of this kind with the id. */
export function storeUseOfId({ notes }: Tables, id: IdFields, isTransaction: boolean): void {
  notes.add(noteOfUse(isTransaction), id.words, Uint8Array.of(id.kind));
}

function noteOfUse(isTransaction: boolean): NoteKind {
  return isTransaction ? NoteKind.USED_BY_TRANSACTION : NoteKind.USED_BY_TRANSFER;
}
