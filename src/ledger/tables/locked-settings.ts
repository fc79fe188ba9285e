/** The settings of an account that only an administrator may change. */
import { type ChartEntry } from '../accounting/chart';
import { PatternList } from '../accounting/name-pattern';
import { spendingSettingText } from '../spending/spending-limits';
import { ACCOUNT_FREEZE_LOCKED, ACCOUNT_HAS_SPENDING_LIMITS, ACCOUNT_LIMITS_LOCKED } from './account-table';
import type { Tables } from './tables';

export function isFreezeLocked({ accounts }: Tables, handle: number): boolean {
  return accounts.flags(handle, ACCOUNT_FREEZE_LOCKED) !== 0;
}

/** Whether the account has a lock of its own. Its chart entry may have another. */
export function areLimitsLocked({ accounts }: Tables, handle: number): boolean {
  return accounts.flags(handle, ACCOUNT_LIMITS_LOCKED) !== 0;
}

export function isLockedByChart({ accounting }: Tables, ledger: string, name: string): boolean {
  return accounting.of(ledger).chart?.entryOf(name)?.locked === true;
}

/** The patterns of a chart with their spending limits, as text. */
export type ChartLimits = readonly (readonly [pattern: string, limits: string])[];

const NO_LIMITS = spendingSettingText([]);

export function chartLimitsOf(entries: readonly ChartEntry[]): ChartLimits {
  return entries.map(({ pattern, spendingLimits = [] }) => [pattern, spendingSettingText(spendingLimits)]);
}

/** Whether a new chart would give other spending limits to an account whose limits are locked. */
export function changesLockedLimits(
  { accounting, accounts, ledgers }: Tables,
  code: string,
  next: ChartLimits,
): boolean {
  const [ledger, current] = [ledgers.find(code), chartLimitsOf(accounting.of(code).chart?.entries ?? [])];
  const hasLimits = [...current, ...next].some(([, limits]) => limits !== NO_LIMITS);
  if (ledger === undefined || !hasLimits || JSON.stringify(current) === JSON.stringify(next)) return false;
  const [before, after] = [limitsByName(current), limitsByName(next)];
  for (let handle = 1; handle <= accounts.count; handle++) {
    const flags = accounts.flags(handle, ACCOUNT_LIMITS_LOCKED | ACCOUNT_HAS_SPENDING_LIMITS);
    if (flags !== ACCOUNT_LIMITS_LOCKED || accounts.ledgerOf(handle) !== ledger.number) continue;
    const name = accounts.name(handle);
    if (before(name) !== after(name)) return true;
  }
  return false;
}

function limitsByName(chart: ChartLimits): (name: string) => string {
  const patterns = new PatternList(chart.map(([pattern]) => pattern));
  return (name) => chart[patterns.indexOf(name)]?.[1] ?? NO_LIMITS;
}

/** An undefined lock stays as it is. */
export function setLocks({ accounts }: Tables, handle: number, freeze?: boolean, limits?: boolean): void {
  if (freeze !== undefined) accounts.setFlags(handle, ACCOUNT_FREEZE_LOCKED, freeze ? ACCOUNT_FREEZE_LOCKED : 0);
  if (limits !== undefined) accounts.setFlags(handle, ACCOUNT_LIMITS_LOCKED, limits ? ACCOUNT_LIMITS_LOCKED : 0);
}
