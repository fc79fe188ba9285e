/**
 * Makes a copy count the debits that have used a spending limit in the source. The ledger counts only while an account
 * has a limit, and keeps the usage when the limit is replaced. So these debits are sent under temporary limits that
 * refuse nothing, and the real limits, which are set later, go on from there.
 */
import { type AccountChange, type AccountView, type LedgerClient, type SpendingLimit } from '../../../client';
import { MAX_SPENDING_COUNT } from '../../../ledger/spending/spending-limits';
import { type CountedPeriod } from '../../../books/import-files/sources/export-spending';
import { CommandRefusedError } from '../terminal';
import { lookUpAccounts } from './account-lookup';
import { type RowUnit } from './input-chunks';
import { type RowResult, type RowSink } from './row-sender';

/** The server adds the offsets of a zone to each limit, and a call must stay below 1 MiB. */
const UPDATES_PER_CALL = 50;

/** Consecutive rows in which the debits of each account count in the same periods. */
interface Run {
  readonly units: RowUnit[];
  readonly limits: Map<string, SpendingLimit[]>;
}

export class CopiedSpending implements RowSink {
  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly next: RowSink,
    private readonly periods: ReadonlyMap<string, readonly CountedPeriod[]>,
  ) {}

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const [payers, results] = [await this.payersWithoutLimits(units), new Array<RowResult>()];
    const runs = this.runsOf(units, payers);
    for (const run of runs) {
      await this.update(
        [...run.limits].map(([account, spendingLimits]) => ({
          account,
          spendingLimits: spendingLimits.length > 0 ? spendingLimits : 'default',
          replaceLimits: true,
        })),
      );
      results.push(...(await this.next.submit(run.units, isWholeInput && runs.length === 1)));
    }
    // If the import ends before this, it repeats the chunk, and recognizes the temporary limits.
    await this.update([...payers].map((account) => ({ account, spendingLimits: 'default' })));
    return results;
  }

  /** An account that has its real limits already, as in a second import, counts its debits by itself. */
  private async payersWithoutLimits(units: readonly RowUnit[]): Promise<Set<string>> {
    const names = new Set(
      units.flatMap((unit) => this.periodsOf(unit).flatMap(([name, due]) => (due.length > 0 ? name : []))),
    );
    const accounts = await lookUpAccounts(this.client, [...names]);
    return new Set([...accounts].flatMap(([name, account]) => (hasRealLimits(account) ? [] : name)));
  }

  private runsOf(units: readonly RowUnit[], payers: ReadonlySet<string>): Run[] {
    const [runs, now] = [new Array<Run>(), Date.now() * 1000];
    for (const unit of units) {
      const needed = this.periodsOf(unit)
        .filter(([name]) => payers.has(name))
        .map(([name, due]) => [name, due.filter(({ resetsAt }) => resetsAt > now).map(temporaryLimit)] as const);
      let run = runs.at(-1);
      // An account's periods only grow from row to row, so their number identifies them.
      if (!run || needed.some(([name, limits]) => (run?.limits.get(name) ?? limits).length !== limits.length))
        runs.push((run = { units: [], limits: new Map() }));
      run.units.push(unit);
      for (const [name, limits] of needed) run.limits.set(name, limits);
    }
    return runs;
  }

  /** Returns the payers of a request, each with the periods in which the request counts. */
  private periodsOf({ rows }: RowUnit): [string, CountedPeriod[]][] {
    const lastLine = rows.at(-1)?.line ?? 0;
    return rows.map(({ transfer: { debitAccount = '' } = {} }) => [
      debitAccount,
      this.periods.get(debitAccount)?.filter(({ firstLine }) => firstLine <= lastLine) ?? [],
    ]);
  }

  private async update(changes: readonly AccountChange[]): Promise<void> {
    for (let i = 0; i < changes.length; i += UPDATES_PER_CALL) {
      const outcomes = await this.client.updateAccounts(changes.slice(i, i + UPDATES_PER_CALL));
      for (const [n, { result, message }] of outcomes.entries())
        if (result !== 'ok')
          throw new CommandRefusedError(
            result,
            `the spending of ${changes[i + n]?.account} could not be copied: ${message}`,
          );
    }
  }
}

/** Throws Refused if an account's present limits would not count its usage. Returns a note about missing accounts. */
export async function checkSpending(
  client: LedgerClient<'return'>,
  periods: ReadonlyMap<string, readonly CountedPeriod[]>,
): Promise<string[]> {
  const isCurrent = ({ resetsAt }: CountedPeriod): boolean => resetsAt > Date.now() * 1000;
  const names = [...periods].flatMap(([name, own]) => (own.some(isCurrent) ? name : []));
  const accounts = await lookUpAccounts(client, names);
  for (const [name, account] of accounts) {
    const lacking = periods
      .get(name)!
      .find((one) => isCurrent(one) && !account.spendingLimits?.some(({ per }) => per === one.per));
    if (lacking && hasRealLimits(account))
      throw new CommandRefusedError(
        'file_has_mistakes',
        `${name} has used a limit per ${lacking.per} in the source, but has other spending limits here. Nothing was done. Import the accounts with --controls first, or empty the account's cell in the column spending_used.`,
      );
  }
  const [missing, ...others] = names.filter((name) => !accounts.has(name));
  if (missing === undefined) return [];
  const more = others.length > 0 ? ` and ${others.length} more` : '';
  return [
    `the usage of spending limits is not copied for accounts that are not open yet or that you may not read: ${missing}${more}`,
  ];
}

export function hasRealLimits({ spendingLimits: limits }: AccountView): boolean {
  return limits !== undefined && (limits.length === 0 || !limits.every(isTemporary));
}

function temporaryLimit({ per, timeZone }: CountedPeriod): SpendingLimit {
  return { per, timeZone, count: MAX_SPENDING_COUNT };
}

function isTemporary({ amount, count }: SpendingLimit): boolean {
  return amount === undefined && count === MAX_SPENDING_COUNT;
}
