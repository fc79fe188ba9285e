/**
 * Claims record which partition may use an id. A claim is stored as a row of the transfer table, keyed by the claimed
 * id, so claims are hashed, spilled and preloaded like transfers. A claim row is marked as having a text id but has no
 * text, so a lookup of a transfer never finds a claim row. Rows never change. If an id has several claims, the newest
 * claim applies.
 */
import { ResultCode } from '../commands/result-codes';
import { type IdFields } from '../codecs/transfer-fields';
import { Row, RowFlag } from './transfer-row';
import { type TransferTable } from './transfer-table';

export interface Claim {
  /** The number of times that the id has moved between partitions. */
  readonly generation: number;
  /** The partition that received the id in its latest move. */
  readonly owner: number;
  /** Whether `owner` is another partition. */
  readonly isElsewhere: boolean;
}

/**
 * The result that marks a claim row. No transfer is stored with this result, because this result does not use up an id.
 */
const CLAIM_RESULT: number = ResultCode.PARTITION_UNAVAILABLE;
/** The generation of a claim whose owner has used up the id. Such an id never moves again. */
export const USED_GENERATION = 0xffff_ffff;

/** The words of a claim row. */
const Word = { KIND: Row.CODE, GENERATION: Row.USER_DATA, OWNER: Row.USER_DATA + 1, IS_ELSEWHERE: Row.AMOUNT } as const;

export function findClaim(transfers: TransferTable, id: IdFields, isTransaction: boolean): Claim | undefined {
  let newest = -1;
  for (const row of transfers.rowsWithKey(id.words)) {
    const isMatch =
      transfers.result(row) === CLAIM_RESULT && transfers.wordOf(row, Word.KIND) === kindOf(id, isTransaction);
    if (isMatch) newest = Math.max(newest, row);
  }
  if (newest < 0) return undefined;
  return {
    generation: transfers.wordOf(newest, Word.GENERATION),
    owner: transfers.wordOf(newest, Word.OWNER),
    isElsewhere: transfers.wordOf(newest, Word.IS_ELSEWHERE) !== 0,
  };
}

export function storeClaim(
  transfers: TransferTable,
  id: IdFields,
  isTransaction: boolean,
  claim: Claim,
  time: number,
): void {
  const row = transfers.appendEmpty(transfers.hashOf(id.words, 0));
  const page = transfers.rows.pageOf(row);
  const at = transfers.rows.startOf(row);
  page.set(id.words, at + Row.ID);
  page[at + Word.KIND] = kindOf(id, isTransaction);
  page[at + Word.GENERATION] = claim.generation;
  page[at + Word.OWNER] = claim.owner;
  page[at + Word.IS_ELSEWHERE] = claim.isElsewhere ? 1 : 0;
  transfers.setOutcome(row, CLAIM_RESULT, RowFlag.TEXT_ID, -1, time);
}

/** Returns a number that distinguishes UUIDs from hashed text ids, and transfer ids from transaction ids. */
function kindOf(id: IdFields, isTransaction: boolean): number {
  return 2 * id.kind + (isTransaction ? 1 : 0);
}
