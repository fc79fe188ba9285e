/** Implements `--trial-balance`: checks that the accounts would end with the balances that they have in the source. */
import { type Decimal } from 'decimal.js';
import { readExpectedBalances } from '../../../../books/import-files/entries/expected-balances';
import { type NamedTransfer } from '../../../../books/import-files/import-row';
import { withInput } from '../../../../books/import-files/import-input';
import { formatDecimal, ZERO } from '../../../../books/import-files/statement/exact';
import { type LedgerClient, type TransferView } from '../../../../client';
import { definedFields } from '../../../../platform/values';
import { type Calendar } from '../../../../text/calendar';
import { UsageError } from '../../terminal';
import { balancesOf } from '../account-lookup';
import { type CheckContext } from '../checked-file';
import { scalesOfLedgers } from '../ledger-scales';
import { addToMonth, fiscalYearReadings, type MonthlyChanges, monthOf, sumBefore } from './fiscal-year';
import { sourceTimeOf } from './late-entries';

const MAX_LISTED = 20;

interface Difference {
  readonly planned: Decimal;
  readonly expected: Decimal;
}

export type Differences = ReadonlyMap<string, Difference>;

export class TrialBalance {
  private readonly changes: MonthlyChanges = new Map();
  private lastTime = -Infinity;

  private constructor(
    private readonly expected: ReadonlyMap<string, { readonly amount: Decimal }>,
    private readonly calendar: Calendar,
    private readonly ledger: string | undefined,
  ) {}

  static async read(
    client: LedgerClient<'return'>,
    path: string,
    { session, profile }: CheckContext,
    calendar: Calendar,
  ): Promise<TrialBalance> {
    const { terminal } = session;
    if (path === '-') throw new UsageError('import --trial-balance: name a file, because it cannot be read from stdin');
    const { encoding, decimal, unused } = profile;
    const flags = definedFields({ encoding, decimal, unused, 'minor-units': profile['minor-units'] });
    const scales = await scalesOfLedgers(client);
    try {
      const { balances } = await withInput(terminal, path, undefined, (opened, sheet) =>
        readExpectedBalances({ path: opened, isSheet: sheet !== undefined }, flags, scales, terminal),
      );
      return new TrialBalance(balances, calendar, profile.ledger);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      const advice = "The import's own options do not choose its columns, so title them account and balance";
      throw new UsageError(`import --trial-balance: ${error.message.replace(/^import: /, '')}\n${advice}`);
    }
  }

  /** Forgets the transfers of an earlier plan. */
  reset(): void {
    this.changes.clear();
    this.lastTime = -Infinity;
  }

  /** Notes a transfer that the plan would make. */
  add(transfer: NamedTransfer): void {
    const { debitAccount = '', creditAccount = '', amount = '0' } = transfer;
    const time = sourceTimeOf(transfer) || Date.now() * 1000;
    const month = monthOf(this.calendar, time);
    this.lastTime = Math.max(this.lastTime, time);
    addToMonth(this.changes, debitAccount, month, ZERO.minus(amount));
    addToMonth(this.changes, creditAccount, month, ZERO.plus(amount));
  }

  /**
   * Returns the accounts that would differ.
   * @param accounts those of the books. A trial balance leaves out the accounts whose balance is zero.
   * @param lastTime the time of the journal's last entry, if that may not be in the plan
   */
  async differences(
    client: LedgerClient<'return'>,
    accounts: Iterable<string>,
    lastTime: number,
  ): Promise<Differences> {
    const { changes, expected, calendar } = this;
    const names = [...new Set([...expected.keys(), ...changes.keys(), ...accounts])];
    const balances = await balancesOf(client, names);
    const planned = new Map(
      names.map((name) => [name, sumBefore(changes, name, Infinity).plus(balances.get(name)?.posted || 0)]),
    );
    let best = this.differencesOf(planned);
    if (best.size === 0) return best;
    const ledgers = new Set([...balances.values()].map(({ ledger }) => ledger).filter(Boolean));
    if (ledgers.size === 0 && this.ledger !== undefined) ledgers.add(this.ledger);
    const books = { ledgers, planned, balances, changes, calendar, lastTime: Math.max(lastTime, this.lastTime) };
    for await (const reading of fiscalYearReadings(client, books, [...best.keys()])) {
      const differences = this.differencesOf(reading);
      if (differences.size < best.size) best = differences;
      if (best.size === 0) break;
    }
    return best;
  }

  /** Programs disagree on the sign of a balance. No mistake in the books changes the signs of all accounts. */
  private differencesOf(balances: ReadonlyMap<string, Decimal>): Differences {
    const withSign = (sign: number): Differences => {
      const differences = new Map<string, Difference>();
      for (const [name, planned] of balances) {
        const expected = (this.expected.get(name)?.amount ?? ZERO).times(sign);
        if (!planned.equals(expected)) differences.set(name, { planned, expected });
      }
      return differences;
    };
    const [asCredits, asDebits] = [withSign(1), withSign(-1)];
    return asDebits.size < asCredits.size ? asDebits : asCredits;
  }
}

export function describeDifferences(differences: Differences): string {
  const lines = [...differences]
    .slice(0, MAX_LISTED)
    .map(
      ([name, { planned, expected }]) =>
        `\n  ${name} would hold ${formatDecimal(planned)}, but the trial balance has ${formatDecimal(expected)}`,
    );
  const more = differences.size - lines.length;
  return lines.join('') + (more > 0 ? `\n  and ${more} more accounts` : '');
}

/** Whether each account of a transaction has too much by at least its part of it, as if the source had deleted it. */
export function isSurplus(transfers: readonly TransferView[], differences: Differences): boolean {
  const parts = new Map<string, Decimal>();
  for (const { debitAccount, creditAccount, amountMoved } of transfers) {
    parts.set(debitAccount, (parts.get(debitAccount) ?? ZERO).minus(amountMoved || 0));
    parts.set(creditAccount, (parts.get(creditAccount) ?? ZERO).plus(amountMoved || 0));
  }
  return [...parts].every(([name, part]) => {
    const { planned = ZERO, expected = ZERO } = differences.get(name) ?? {};
    const surplus = planned.minus(expected);
    return part.isZero() || (part.isNegative() ? surplus.lte(part) : surplus.gte(part));
  });
}
