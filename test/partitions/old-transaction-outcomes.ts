import { ResultCode } from '../../src/ledger/commands/result-codes';
import { OutcomeFlag } from '../../src/ledger/records/outcome-row';
import { OUTCOME_ROW_BYTES } from '../../src/log/outcome-size';
import { AMOUNT_AT } from '../../src/partitions/cross/three-step-records';

/**
 * Combines the outcomes of a transaction as the writers of rules versions 3 and 4 did, for tests that play such a writer.
 * The first failed transfer keeps its result, and the others get LINKED_TRANSFER_FAILED. A transfer that was already
 * executed outside this transaction also makes the transaction fail.
 */
export function linkOutcomes(rows: Buffer): void {
  const results: { readonly at: number; readonly result: number; readonly isReplay: boolean }[] = [];
  for (let at = 0; at < rows.length; at += OUTCOME_ROW_BYTES) {
    const isReplay = (rows.readUInt16LE(at + 2) & OutcomeFlag.REPLAYED) !== 0;
    results.push({ at, result: rows.readUInt8(at), isReplay });
  }
  const { OK, LINKED_TRANSFER_FAILED, TRANSFER_UNDER_WAY, EXISTS, EXISTS_WITH_DIFFERENT_TRANSFERS } = ResultCode;
  const allSucceeded = results.every(({ result }) => result === (OK as number));
  if (allSucceeded || results.some(({ result }) => result === (TRANSFER_UNDER_WAY as number))) return;
  // EXISTS_WITH_DIFFERENT_TRANSFERS applies to the whole transaction, not to one transfer.
  const isOtherTransaction = results.some(({ result }) => result === (EXISTS_WITH_DIFFERENT_TRANSFERS as number));
  const isRetry = results.every(({ isReplay }) => isReplay);
  const cause = results.find(
    ({ result, isReplay }) => result !== (LINKED_TRANSFER_FAILED as number) && (result !== (OK as number) || isReplay),
  );
  for (const { at, result } of results) {
    const ownResult = result === (OK as number) ? EXISTS : result;
    const linkedResult = at === cause?.at ? ownResult : LINKED_TRANSFER_FAILED;
    rows.writeUInt8(isOtherTransaction ? EXISTS_WITH_DIFFERENT_TRANSFERS : linkedResult, at);
    if (!isRetry)
      rows.writeUInt16LE(rows.readUInt16LE(at + 2) & ~(OutcomeFlag.REPLAYED | OutcomeFlag.REFUSED_BEFORE), at + 2);
    rows.fill(0, at + AMOUNT_AT, at + AMOUNT_AT + 16);
  }
}
