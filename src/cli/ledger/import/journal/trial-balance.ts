/** Implements `--trial-balance`: checks that the accounts would end with the balances that they have in the source. */
import { type Decimal } from 'decimal.js';
import { readExpectedBalances } from '../../../../books/import-files/entries/entry-table';
import { withInput } from '../../../../books/import-files/import-input';
import { type NamedTransfer } from '../../../../books/import-files/import-row';
import { formatDecimal, ZERO } from '../../../../books/import-files/statement/exact';
import { type BalanceView, type LedgerClient, type TransferView } from '../../../../client';
import { definedFields } from '../../../../platform/values';
import { type Calendar } from '../../../../text/calendar';
import { UsageError } from '../../terminal';
import { type CheckContext } from '../checked-file';
import { balancesOf, ifReadable, inGroups, readChart, scalesOfLedgers } from '../lookups';
import { lateTransfers, sourceTimeOf } from './late-entries';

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
    const { changes, expected } = this;
    const names = [...new Set([...expected.keys(), ...changes.keys(), ...accounts])];
    const balances = await balancesOf(client, names);
    const planned = new Map(
      names.map((name) => [name, sumBefore(changes, name, Infinity).plus(balances.get(name)?.posted || 0)]),
    );
    let best = this.differencesOf(planned);
    if (best.size === 0) return best;
    this.lastTime = Math.max(lastTime, this.lastTime);
    for await (const reading of this.fiscalYearReadings(client, balances, planned, [...best.keys()])) {
      const differences = this.differencesOf(reading);
      if (differences.size < best.size) best = differences;
      if (best.size === 0) break;
    }
    return best;
  }

  /**
   * Accounting programs begin each fiscal year with zero in the accounts of income and expenses, and show the profit of
   * earlier years as retained earnings. Their journals have no entry for that, so the ledger keeps the whole sums.
   *
   * Yields the planned balances as such a program would show them, for each month in which its year may have begun.
   * @param differing the accounts that differ from the trial balance, of which one must be that of retained earnings
   */
  private async *fiscalYearReadings(
    client: LedgerClient<'return'>,
    balances: ReadonlyMap<string, BalanceView>,
    planned: ReadonlyMap<string, Decimal>,
    differing: readonly string[],
  ): AsyncGenerator<ReadonlyMap<string, Decimal>> {
    const { changes, calendar, lastTime } = this;
    const [ledger = this.ledger, otherLedger] = new Set(
      balances.values().flatMap((view) => (view.ledger ? [view.ledger] : [])),
    );
    if (ledger === undefined || otherLedger !== undefined || !Number.isFinite(lastTime)) return;
    const typeOf = await readChart(client, ledger);
    if (!typeOf) return;
    const retained =
      differing.find((name) => RETAINED_PATTERN.test(name)) ?? differing.find((name) => typeOf(name) === 'equity');
    const names = [...planned.keys()].filter(
      (name) => name !== retained && ['income', 'expense'].includes(typeOf(name) ?? ''),
    );
    if (retained === undefined || names.length === 0 || names.length > MAX_PROFIT_ACCOUNTS) return;
    const startOf = (month: number): number => calendar.timeAt(Date.UTC(Math.floor(month / 12), month % 12) * 1000);
    const lastMonth = monthOf(calendar, lastTime);
    const firstMonth = Math.max(lastMonth - 11, 1970 * 12 + 3);
    // A late transfer moves its amount from the month in which the ledger has it to that of the source.
    const moved: MonthlyChanges = new Map();
    for (const { view, time } of await lateTransfers(client, ledger, startOf(firstMonth)))
      for (const [account, sign] of [
        [view.debitAccount, -1],
        [view.creditAccount, 1],
      ] as const) {
        const amount = ZERO.plus(view.amountMoved || 0).times(sign);
        addToMonth(moved, account, monthOf(calendar, time), amount);
        addToMonth(moved, account, monthOf(calendar, view.effectiveTime), amount.negated());
      }
    for (let month = lastMonth; month >= firstMonth; month--) {
      const before = { time: startOf(month), by: 'effective' } as const;
      const posted = await ifReadable(
        inGroups(names, async (name) =>
          balances.get(name)?.ledger ? (await client.balance(name, { before })).posted : '0',
        ),
      );
      if (!posted) return;
      const reading = new Map(planned);
      for (const [i, name] of names.entries()) {
        const earlier = sumBefore(changes, name, month)
          .plus(sumBefore(moved, name, month))
          .plus(posted[i] || 0);
        reading.set(name, planned.get(name)!.minus(earlier));
        reading.set(retained, reading.get(retained)!.plus(earlier));
      }
      yield reading;
    }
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

/** Each of these accounts takes a query of the history for each month that is tried. */
const MAX_PROFIT_ACCOUNTS = 2000;
const RETAINED_PATTERN = /retained/i;

/** The change of each account in each month, as `monthOf` numbers them. */
type MonthlyChanges = Map<string, Map<number, Decimal>>;

function monthOf(calendar: Calendar, time: number): number {
  const date = new Date(calendar.localTime(time) / 1000);
  return date.getUTCFullYear() * 12 + date.getUTCMonth();
}

function addToMonth(changes: MonthlyChanges, account: string, month: number, amount: Decimal): void {
  const months = changes.getOrInsertComputed(account, () => new Map<number, Decimal>());
  months.set(month, amount.plus(months.get(month) ?? ZERO));
}

function sumBefore(changes: MonthlyChanges, account: string, end: number): Decimal {
  return [...(changes.get(account) ?? [])].reduce((sum, [month, part]) => (month < end ? sum.plus(part) : sum), ZERO);
}
