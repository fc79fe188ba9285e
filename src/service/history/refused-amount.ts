import { normaliseId } from '../../ledger/commands/identifiers';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type PastTransfer } from '../../partitions/history';
import { type LedgerReader } from '../../ledger/reader';
import { NO_PARTS } from '../../ledger/transfer-parts';

/**
 * Pads the amount of a refusal without a ledger to the scale of its accounts, or of the transfer that it refers to. The
 * projection of one partition cannot do that if they are in another. Call this inside `Ledger.lookUp`.
 */
export function scaledAmountOf(reader: LedgerReader, past: PastTransfer): string {
  if (past.ledger !== '' || past.amount === '') return past.amount;
  const scale = scaleOf(reader, past) ?? 0;
  const [whole = '', decimals = ''] = past.amount.split('.');
  return decimals.length < scale ? `${whole}.${decimals.padEnd(scale, '0')}` : past.amount;
}

function scaleOf(
  reader: LedgerReader,
  { debitAccount, creditAccount, refersTo, timestamp }: PastTransfer,
): number | undefined {
  for (const name of [debitAccount, creditAccount]) {
    const account = reader.account(name);
    if (account && account.openedAt <= timestamp) return account.ledger.scale;
  }
  const id = refersTo === undefined ? undefined : normaliseId(refersTo);
  const original = id && reader.transferById(id, NO_PARTS);
  return original?.result === ResultCode.OK && original.timestamp <= timestamp ? original.ledger?.scale : undefined;
}
