/** Shows without a history that nothing but an interrupted import has used an account. */
import { type Decimal } from 'decimal.js';
import { transfersOf } from '../../../books/import-files/import-row';
import { ZERO } from '../../../books/import-files/statement/exact';
import { type BalanceView } from '../../../client';
import { type RowResult } from './row-sender';

export class OwnTurnover {
  private readonly sums = new Map<string, Decimal>();

  /** Counts a row of a dry run if the ledger has already booked it. */
  add({ row, result, replayed }: RowResult): void {
    if (result !== 'ok' || !replayed) return;
    for (const { debitAccount = '', creditAccount = '', amount = '0' } of transfersOf(row))
      for (const name of [debitAccount.normalize('NFC'), creditAccount.normalize('NFC')])
        this.sums.set(name, (this.sums.get(name) ?? ZERO).plus(amount));
  }

  /** Whether the counted rows are all that was ever posted to the account. */
  explains(name: string, { debitsPosted, creditsPosted }: BalanceView): boolean {
    const turnover = ZERO.plus(debitsPosted || 0).plus(creditsPosted || 0);
    return turnover.equals(this.sums.get(name.normalize('NFC')) ?? 0);
  }
}
