/**
 * The chart of accounts of a ledger. The chart assigns a type to each account name, and decides how new accounts are
 * opened.
 */
import { MAX_MINOR } from '../commands/amounts';
import { dropsSpendingLimit, type SpendingLimit } from '../spending/spending-limits';
import { isNamePattern, mayOverlap, PatternList, SEPARATOR, sharedName } from './name-pattern';

/** The account types, in the order of `ledger.v1.AccountType`, whose numbers start at 1. */
export const ACCOUNT_TYPES = ['asset', 'liability', 'equity', 'income', 'expense'] as const;
export type AccountType = (typeof ACCOUNT_TYPES)[number];

export const MAX_CHART_ENTRIES = 500;

/** The account label with the side on which statements book money that comes in, which no later chart can reverse. */
export const MONEY_IN_LABEL = 'statement:money-in';

export interface ChartEntry {
  readonly pattern: string;
  readonly type: AccountType;
  /** Whether a transfer opens a matching account that does not exist yet. */
  readonly autoOpen: boolean;
  /** The limits of matching accounts that are opened without limits of their own. Undefined means no limit. */
  readonly defaultMinBalance: bigint | undefined;
  readonly defaultMaxBalance: bigint | undefined;
  /** These apply to all matching accounts without spending limits of their own, including those that are already open. */
  readonly spendingLimits?: readonly SpendingLimit[] | undefined;
  /** Set if only an administrator may give matching accounts other limits, or change the chart. */
  readonly locked?: boolean | undefined;
}

export interface ChartDefinition {
  /** Whether a new name that matches no pattern is refused. */
  readonly strict: boolean;
  /** The first matching entry applies. */
  readonly entries: readonly ChartEntry[];
}

export class Chart implements ChartDefinition {
  readonly strict: boolean;
  readonly entries: readonly ChartEntry[];
  private readonly patterns: PatternList;

  constructor({ strict, entries }: ChartDefinition) {
    this.strict = strict;
    this.entries = entries;
    this.patterns = new PatternList(entries.map(({ pattern }) => pattern));
  }

  /** Returns the index of the first entry that matches the name, or -1 if none does. */
  indexOf(name: string): number {
    return this.patterns.indexOf(name);
  }

  entryOf(name: string): ChartEntry | undefined {
    return this.entries[this.indexOf(name)];
  }
}

/**
 * Finds accounts that would lose something if `next` replaced `present`. `names` is a pattern that stands for them.
 * @param lossOf says what an account loses if it leaves the entry `from` for the entry of `next` with the index `to`, or
 * for none with -1
 */
export function findLoss<Loss>(
  present: Chart,
  next: Chart,
  lossOf: (from: ChartEntry, to: number) => Loss | false | undefined,
): { readonly names: string; readonly from: ChartEntry; readonly to: number; readonly loss: Loss } | undefined {
  const others = next.entries.map(({ pattern }) => pattern.split(SEPARATOR));
  for (const [index, from] of present.entries.entries()) {
    const own = from.pattern.split(SEPARATOR);
    const losers = others.filter((segments, to) => mayOverlap(own, segments) && lossOf(from, to));
    for (const names of new Set([from.pattern, ...losers.map((segments) => sharedName(own, segments))])) {
      if (present.indexOf(names) !== index) continue;
      const to = next.indexOf(names);
      const loss = lossOf(from, to);
      if (loss) return { names, from, to, loss };
    }
  }
  return undefined;
}

/** Whether some name would lose a spending limit if `next` replaced `present`. */
export function dropsChartLimit(present: Chart, next: Chart): boolean {
  const drops = (from: ChartEntry, to: number): boolean =>
    dropsSpendingLimit(from.spendingLimits ?? [], next.entries[to]?.spendingLimits ?? []);
  return findLoss(present, next, drops) !== undefined;
}

type DefaultLimits = Pick<ChartEntry, 'defaultMinBalance' | 'defaultMaxBalance'>;

/**
 * Returns `ledger` with its default limits replaced by the limits that the chart gives to a new account named `name`.
 */
export function withChartDefaults<Ledger extends DefaultLimits>(
  ledger: Ledger,
  chart: Chart | undefined,
  name: string,
): Ledger {
  const entry = chart?.entryOf(name);
  return entry
    ? { ...ledger, defaultMinBalance: entry.defaultMinBalance, defaultMaxBalance: entry.defaultMaxBalance }
    : ledger;
}

export function isValidChart({ entries }: ChartDefinition): boolean {
  return entries.length <= MAX_CHART_ENTRIES && entries.every(isValidEntry);
}

function isValidEntry({ pattern, defaultMinBalance: min = 0n, defaultMaxBalance: max = 0n }: ChartEntry): boolean {
  return isNamePattern(pattern) && min <= 0n && min >= -MAX_MINOR && max >= 0n && max <= MAX_MINOR;
}

/**
 * Returns a balance with the sign that is usual for the account type. Assets and expenses grow with debits. The other
 * types grow with credits, as the ledger's own balances do.
 */
export function onNormalSide(type: AccountType | undefined, creditsMinusDebits: bigint): bigint {
  return type === 'asset' || type === 'expense' ? -creditsMinusDebits : creditsMinusDebits;
}
