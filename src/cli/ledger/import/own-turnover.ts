/** Shows without a history that nothing but an interrupted import has used its accounts. */
import { type Decimal } from 'decimal.js';
import { transfersOf } from '../../../books/import-files/import-row';
import { ZERO } from '../../../books/import-files/statement/exact';
import { type LedgerClient } from '../../../client';
import { CommandRefusedError } from '../terminal';
import { balancesOf, ifReadable } from './account-lookup';
import { type Decisions } from './import-state';
import { type RowResult } from './row-sender';

/**
 * The sum of the debits and credits that the accounts will have after the import. Sending its rows does not change
 * that, but every other transfer raises it.
 */
export class FinalTurnover {
  /** Undefined if the rows could not be tried. */
  private unsent: Decimal | undefined = ZERO;
  private readonly names: ReadonlySet<string>;

  /** @param accounts undefined if there are too many to list */
  constructor(private readonly accounts: readonly string[] | undefined) {
    this.names = new Set(accounts?.map((name) => name.normalize('NFC')));
  }

  /** Counts a row of a dry run if the import would book it. */
  add({ row, result, replayed }: RowResult): void {
    if (result !== 'ok' || replayed) return;
    for (const { debitAccount = '', creditAccount = '', amount = '0' } of transfersOf(row))
      for (const name of [debitAccount, creditAccount])
        if (this.names.has(name.normalize('NFC'))) this.unsent = this.unsent?.plus(amount);
  }

  markUnknown(): void {
    this.unsent = undefined;
  }

  /**
   * Returns the value for the state file. Throws Refused if an earlier run's answer would cover transfers made since.
   * @param advice what settles the rows instead, or undefined if they were checked in another way
   */
  async check(
    client: LedgerClient<'return'>,
    earlier: Decisions | undefined,
    advice: string | undefined,
  ): Promise<string> {
    const { accounts, unsent } = this;
    const balances = accounts && unsent && (await ifReadable(balancesOf(client, accounts)));
    const now = balances
      ?.values()
      .reduce((sum, view) => sum.plus(view.debitsPosted || 0).plus(view.creditsPosted || 0), unsent!);
    const then = earlier?.finalTurnover;
    if (then === undefined) return now?.toFixed() ?? '';
    const isUnchanged = then !== '' && now?.lte(then);
    if (advice === undefined || isUnchanged || (accounts && unsent?.isZero())) return then;
    throw new CommandRefusedError(
      'file_has_mistakes',
      'another import may have booked the remaining rows since the interruption, and they cannot be compared with ' +
        `the history. Nothing was sent. ${advice}, or import the rows that the ledger lacks from a new file`,
    );
  }
}
