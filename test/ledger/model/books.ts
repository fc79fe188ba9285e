/** The model of charts of accounts and closed periods. It is based on docs/accounting.md and record.proto. */
import { type AccountingCommand, type SetChartCommand } from '../../../src/ledger/accounting/accounting-commands';
import { type ChartEntry } from '../../../src/ledger/accounting/chart';
import { type Facts, type ModelAccount, type ModelLedger, textOf } from './facts';
import { dropsLimit } from './spending';
import { type Guarded } from '../../../src/ledger/commands/commands';

/** The totals of a seal are those of the five account types and of the accounts without a type. */
const SEAL_TOTALS = 6;
const HASH_BYTES = 32;

/** How an account that does not exist yet would be opened. */
export interface Opening {
  readonly autoOpen: boolean;
  readonly min: bigint | undefined;
  readonly max: bigint | undefined;
}

/** Returns undefined if a strict chart refuses the name. */
export function openingOf(ledger: ModelLedger, name: string): Opening | undefined {
  const entry = entryOf(ledger, name);
  if (entry) return { autoOpen: entry.autoOpen, min: entry.defaultMinBalance, max: entry.defaultMaxBalance };
  return ledger.chart?.strict ? undefined : { autoOpen: ledger.autoOpen, min: ledger.min, max: ledger.max };
}

export function entryOf({ chart }: Pick<ModelLedger, 'chart'>, name: string): ChartEntry | undefined {
  return chart?.entries.find(({ pattern }) => matches(pattern, name));
}

function matches(pattern: string, name: string): boolean {
  const literals = pattern.split('*').map((text) => text.replace(/\W/g, '\\$&'));
  return new RegExp(`^${literals.join('[^:]+')}$`).test(name);
}

/** @param effective 0 for a transfer without an effective time, which then counts at the time of its record */
export function isInClosedPeriod({ closes }: ModelLedger, effective: number, time: number): boolean {
  return closes.some(({ before }) => (effective || time) < before);
}

/** A posting of a successful transfer, at its effective time. */
export interface Posting {
  readonly debit: string;
  readonly credit: string;
  readonly moved: bigint;
  readonly time: number;
}

/** Returns the balance of each account that has a posting before the given time, in the order of the names. */
export function balancesBefore(postings: readonly Posting[], before: number): [string, bigint][] {
  const balances = new Map<string, bigint>();
  for (const { debit, credit, moved, time } of postings) {
    if (moved === 0n || time >= before) continue;
    balances.set(debit, (balances.get(debit) ?? 0n) - moved);
    balances.set(credit, (balances.get(credit) ?? 0n) + moved);
  }
  return [...balances].sort(([a], [b]) => (a < b ? -1 : 1));
}

/** Applies the command and returns its result, or `replayed` if the state already is as the command asks. */
export function applyToBooks(facts: Facts, command: AccountingCommand, time: number): string {
  const ledger = facts.ledgers.get(command.ledger);
  if (ledger === undefined) return 'ledger_not_found';
  if (command.kind === 'set_chart') return setChart(facts, ledger, command);
  if (command.kind === 'set_time_zone') {
    if (ledger.zone === command.timeZone) return 'replayed';
    ledger.zone = command.timeZone;
    return 'ok';
  }
  const { before } = command;
  const known = ledger.closes.find((close) => close.before === before);
  if (command.kind === 'seal_period') {
    if (!known || command.root.length !== HASH_BYTES || command.totals.length !== SEAL_TOTALS)
      return 'malformed_record';
    if (known.root !== undefined) return 'replayed';
    known.root = command.root.toString('hex');
    return 'ok';
  }
  if (known) return 'replayed';
  if (ledger.closes.some((close) => close.before > before)) return 'period_closed';
  if (before > time) return 'close_time_in_future';
  const balances = balancesBefore(postingsIn(facts, ledger), before);
  ledger.closes.push({ before, chart: ledger.chart, balances, root: undefined });
  return 'ok';
}

/** The chart must be valid. */
function setChart(
  facts: Facts,
  ledger: ModelLedger,
  { strict, entries, revision, guard }: SetChartCommand & Guarded,
): string {
  if (revision !== 0) throw new Error('The model has only one partition, so it gets no copies of charts.');
  if (textOf(ledger.chart) === textOf({ strict, entries })) return 'replayed';
  if (guard?.obeysLocks && [...entries, ...(ledger.chart?.entries ?? [])].some(({ locked }) => locked))
    return 'setting_locked';
  const limitsIn = (chart: ModelLedger['chart'], name: string): string =>
    textOf(entryOf({ chart }, name)?.spendingLimits ?? []);
  const isChanged = (account: ModelAccount): boolean =>
    account.ledger === ledger &&
    account.limitsLocked === true &&
    account.spendingLimits === undefined &&
    limitsIn(ledger.chart, account.name) !== limitsIn({ strict, entries }, account.name);
  if (guard?.obeysLocks && ledger.hasRules7 && facts.accounts.some(isChanged)) return 'setting_locked';
  if (guard?.keepsLimits && losesLimit(ledger, entries)) return 'spending_limit_dropped';
  ledger.chart = { strict, entries };
  return 'ok';
}

/** Tries one name for each pair of an old and a new pattern. */
function losesLimit(ledger: ModelLedger, entries: readonly ChartEntry[]): boolean {
  const old = ledger.chart?.entries ?? [];
  const names = old.flatMap(({ pattern }) =>
    [...entries, { pattern }].map((other) =>
      pattern
        .split(':')
        .map((part, i) => (part === '*' ? (other.pattern.split(':')[i] ?? part) : part))
        .join(':'),
    ),
  );
  return names.some((name) =>
    dropsLimit({ ledger, name }, entryOf({ chart: { strict: false, entries } }, name)?.spendingLimits ?? []),
  );
}

function postingsIn({ transfers }: Facts, ledger: ModelLedger): Posting[] {
  return [...transfers.values()]
    .filter((transfer) => transfer.ledger === ledger && transfer.moved > 0n)
    .map(({ debit, credit, moved, content, outcome }) => ({
      debit: debit!.name,
      credit: credit!.name,
      moved,
      time: content.effective || outcome.time,
    }));
}
