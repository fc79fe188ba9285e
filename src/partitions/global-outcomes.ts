/** Converts the outcome that one partition has written to the outcome that a ledger with one partition would give. */
import { type AccountRef } from '../ledger/commands/commands';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../ledger/records/outcome-row';
import { ResultCode } from '../ledger/commands/result-codes';
import { type AccountView, type LedgerReader } from '../ledger/reader';
import { globalHandle } from '../placement/account-placement';
import { type DirectPart, type Parties } from './direct-routes';
import { TRANSACTION_LEVEL_RESULTS } from './transfer-parties';

type WritableRow = { -readonly [Key in keyof OutcomeRow]: OutcomeRow[Key] };

/** Decodes the outcomes of one part, and gives them global handles. */
export function outcomesOfDirectPart(part: DirectPart, rows: Buffer, reader: LedgerReader): readonly OutcomeRow[] {
  const { partition, callIndexes, crossTransfers } = part;
  const outcomes = callIndexes.map((_, i) =>
    globalOutcomeOfLocalTransfer(partition, decodeOutcomeRow(rows, i * OUTCOME_ROW_BYTES)),
  );
  for (const transfer of crossTransfers) {
    const { index, credit } = transfer;
    const payeeHandle = 'name' in credit ? reader.account(credit.name)?.handle : undefined;
    const row: WritableRow = outcomes[index] as OutcomeRow;
    if (row.result === ResultCode.OK && payeeHandle !== undefined) row.creditHandle = payeeHandle;
    else
      outcomes[index] = globalOutcomeOfCrossTransfer(
        partition,
        transfer,
        decodeOutcomeRow(rows, index * OUTCOME_ROW_BYTES),
        reader,
      );
  }
  return outcomes;
}

export function globalOutcomeOfLocalTransfer(partition: number, row: WritableRow): OutcomeRow {
  row.debitHandle = globalHandle(partition, row.debitHandle);
  row.creditHandle = globalHandle(partition, row.creditHandle);
  return row;
}

function globalOutcomeOfCrossTransfer(
  from: number,
  transfer: Parties,
  row: OutcomeRow,
  reader: LedgerReader,
): OutcomeRow {
  if (TRANSACTION_LEVEL_RESULTS.has(row.result))
    return { ...row, debitHandle: 0, creditHandle: 0, ledgerNumber: 0, scale: 0 };
  const accountOf = (ref: AccountRef): AccountView | undefined => {
    const account = 'name' in ref ? reader.account(ref.name) : undefined;
    // After a success, an account is provisional only on a replica that lags.
    return account?.isProvisional && row.result !== ResultCode.OK ? undefined : account;
  };
  const payee = accountOf(transfer.credit);
  const creditHandle = payee?.handle ?? 0;
  // In a multi-payer transaction, the payer may be in a different partition than the one that responded.
  if (row.ledgerNumber !== 0) return { ...row, debitHandle: globalHandle(from, row.debitHandle), creditHandle };
  // The row has no handles: either the refusing partition holds neither account, or it answered by looking up the
  // transaction's id.
  const payer = accountOf(transfer.debit);
  const ledger = transfer.ledger === '' ? (payer ?? payee)?.ledger : reader.ledger(transfer.ledger);
  return {
    ...row,
    debitHandle: payer?.handle ?? 0,
    creditHandle,
    ledgerNumber: ledger?.number ?? 0,
    scale: ledger?.scale ?? 0,
  };
}
