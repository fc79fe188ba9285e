/** Finds the rows of a statement that were imported and then reversed. Their ids are used, but their money is gone. */
import { type LedgerClient, type TransferView } from '../../../../client';
import { hashedId } from '../../../../books/import-files/ids/derived-ids';
import { type ImportRow } from '../../../../books/import-files/import-row';
import { ZERO } from '../../../../books/import-files/statement/exact';
import { lookUp } from '../known-ids';

/** Returns the reversals that undo a transfer. A partial reversal is a refund, and undoes nothing. */
export async function reversalsInForce(
  client: LedgerClient<'return'>,
  transfer: TransferView,
): Promise<TransferView[]> {
  const inForce: TransferView[] = [];
  for (const reversal of await completeReversals(client, transfer)) {
    const restorations = await completeReversals(client, reversal);
    if (restorations.length === 0) inForce.push(reversal);
    for (const restoration of restorations) inForce.push(...(await reversalsInForce(client, restoration)));
  }
  return inForce;
}

async function completeReversals(
  client: LedgerClient<'return'>,
  { reversedBy, amountMoved }: TransferView,
): Promise<TransferView[]> {
  const reversals = (await lookUp(client, reversedBy)).filter((view) => view !== undefined);
  return reversals.reduce((sum, view) => sum.plus(view.amountMoved), ZERO).equals(amountMoved) ? reversals : [];
}

/** Returns a row that reverses a reversal on its own date, so that every past balance is right again. */
export function restoringRow(reversal: TransferView, line: number): ImportRow {
  const transfer = {
    id: hashedId(JSON.stringify(['restored', reversal.id])),
    reverses: reversal.id,
    debitAccount: reversal.creditAccount,
    creditAccount: reversal.debitAccount,
    amount: reversal.amountMoved,
    effectiveTime: reversal.effectiveTime || reversal.timestamp,
  };
  return { record: { line, bytes: Buffer.alloc(0), raw: Buffer.alloc(0) }, line, transfer, transaction: '' };
}
