/**
 * Compares a statement with the transfers of an account, and explains the difference between the statement's closing
 * balance and the account's.
 */
import { formatMinor } from '../../ledger/commands/amounts';
import { dateText } from '../../text/time-text';
import { carriedForward } from './carried-forward';
import { findDoubts, type Review } from './doubts';
import { DAY_MICROS } from '../../text/calendar';
import { matchByIds } from './id-matches';
import { ALL_TIME, type Period, type StatementLine, sumOf } from './items';
import { addReferences, type LedgerTransfer } from './ledger-transfers';
import { match, type Matching } from './matching';
import { type BankLine, type Statement } from './read-statement';
import { type Balances, type MoneyIn, type Report } from './reconciliation-types';
import { ReferenceScanner } from './references';

export interface Comparison {
  readonly matches: Matching<BankLine, LedgerTransfer>['matches'];
  readonly doubts: ReadonlyMap<StatementLine, Review>;
  readonly moneyIn: MoneyIn;
  /**
   * Whether it is known which side (debit or credit) incoming money is booked on. False if the side could not be
   * determined from the matches, the chart or the caller's options.
   */
  readonly isSideKnown: boolean;
  readonly onlyAtBank: readonly BankLine[];
  /** All transfers and holds that were compared, with the sign of the statement. */
  readonly transfers: readonly LedgerTransfer[];
  /** The transfers in transit at the end of the statement, including those from before it. */
  readonly onlyInLedger: readonly LedgerTransfer[];
  /** The account's balance at the end of the statement's last day. The sign follows the bank's convention. */
  readonly ledgerClosing: bigint;
  /** The sum of the matched transfers that are dated after the statement's last day. */
  readonly datedLater: bigint;
  /** The unmatched transfers before the statement that were read, and whether the account may have more. */
  readonly earlier: { readonly count: number; readonly isPartial: boolean };
}

export interface CompareOptions {
  readonly days: number;
  /**
   * The sides (debit or credit) to try for incoming money. If both sides match equally well, the first is chosen. Empty
   * if nothing is known about the account.
   */
  readonly sides: readonly MoneyIn[];
  /** Credits minus debits at the end of the statement's last day. */
  readonly balance: bigint;
  /** The time of the account's oldest reconciled transfer, if that is too old to be among the transfers. */
  readonly firstMatchTime?: number | undefined;
  /** The times at which every unmatched transfer was read. */
  readonly searched?: Period | undefined;
  /** Whether older transfers were retired, so that not even their ids have found them. */
  readonly hasRetired?: boolean;
}

/**
 * Matches the statement's lines to the transfers, and compares the closing balances.
 * @param transfers the account's transfers, with amounts as credits minus debits
 */
export function compare(
  statement: Statement,
  transfers: readonly LedgerTransfer[],
  options: CompareOptions,
): Comparison {
  const readings = readingsOf(statement, transfers, options);
  const result = compareLines(statement, readings, options, true);
  const usesOtherExport = [...result.matches].some(
    ([line, one]) => one.by === 'earlier' && one.transfers[0]!.reconciledWith !== line.id,
  );
  // Only the balance can show that an equal line on the first or last day is not another payment.
  const isProven = statement.closing !== undefined && differenceOf(statement.closing, result).unexplained === 0n;
  return usesOtherExport && !isProven ? compareLines(statement, readings, options, false) : result;
}

/** The account with incoming money on one side, after the lines have been matched by their ids. */
interface Reading {
  readonly moneyIn: MoneyIn;
  readonly transfers: readonly LedgerTransfer[];
  readonly byIds: Comparison['matches'];
  readonly taken: ReadonlySet<LedgerTransfer>;
  readonly openLines: readonly BankLine[];
}

/** Returns the readings that are worth trying, with the references of their open lines and of the transfers. */
function readingsOf(
  { lines, closing }: Statement,
  unsigned: readonly LedgerTransfer[],
  { days, sides, balance }: CompareOptions,
): Reading[] {
  // Without lines there are no matches, and only the balances suggest a side.
  const bothSides: MoneyIn[] =
    lines.length === 0 && (closing ?? 0n) * balance < 0n ? ['debit', 'credit'] : ['credit', 'debit'];
  let readings: Reading[] = [];
  for (const moneyIn of sides.length === 0 ? bothSides : sides) {
    const transfers = moneyIn === 'credit' ? unsigned : unsigned.map((one) => ({ ...one, amount: -one.amount }));
    const byIds = matchByIds(lines, transfers, days * DAY_MICROS);
    const taken = new Set([...byIds.values()].flatMap((one) => one.transfers));
    readings.push({ moneyIn, transfers, byIds, taken, openLines: lines.filter((line) => !byIds.has(line)) });
    if (byIds.size * 2 <= lines.length) continue;
    readings = readings.slice(-1);
    break;
  }
  const openLines = new Set(readings.flatMap((reading) => reading.openLines));
  if (openLines.size === 0) return readings;
  for (const { transfers, taken } of readings) for (const one of transfers) addReferences(one, taken.has(one));
  const scanner = new ReferenceScanner(readings[0]!.transfers.flatMap(({ references }) => references));
  for (const line of openLines) line.references = scanner.scan([line.id, ...line.texts()]);
  return readings;
}

function compareLines(
  { lines, period, closing }: Statement,
  readings: readonly Reading[],
  { days, sides, balance, firstMatchTime = Infinity, searched = ALL_TIME, hasRetired = false }: CompareOptions,
  hasWholeDays: boolean,
): Comparison {
  const windowMicros = days * DAY_MICROS;
  const [first, second] = readings.map(({ moneyIn, transfers, byIds, taken, openLines }) => {
    const found = match(openLines, transfers, { period, windowMicros, hasWholeDays, searched }, taken);
    return { ...found, matches: new Map([...byIds, ...found.matches]), moneyIn, transfers };
  });
  const { ranks, possiblyStored, ...best } = second && second.matches.size > first!.matches.size ? second : first!;
  const { transfers } = best;
  const matched = new Set([...best.matches.values()].flatMap((one) => one.transfers));
  const unmatched = best.transfers.filter((transfer) => !matched.has(transfer));
  const posted = unmatched.filter(({ isHold, time }) => !isHold && time < period.end);
  const clearedEarlier = unmatched.filter(({ clearedAt = Infinity }) => clearedAt < period.start);
  const earlier = posted.filter(({ time, clearedAt }) => time < period.start && clearedAt === undefined);
  const isOfEarlierReport = earlierReportTest(lines, period);
  const certain = {
    ...best,
    earlier: { count: earlier.length, isPartial: searched.start > -Infinity },
    isSideKnown:
      sides.length > 0 || first!.matches.size !== second?.matches.size || (transfers.length === 0 && balance === 0n),
    onlyAtBank: lines.filter((line) => !best.matches.has(line)),
    onlyInLedger: posted.filter((one) => (one.clearedAt ?? one.time) >= period.start && !isOfEarlierReport(one)),
    ledgerClosing: best.moneyIn === 'credit' ? balance : -balance,
    datedLater: sumOf([...matched, ...clearedEarlier].filter(({ time }) => time >= period.end)),
  };
  const carried = carriedForward(
    earlier,
    transfers.reduce(
      (oldest, { time, reconciledWith }) => (reconciledWith === undefined ? oldest : Math.min(oldest, time)),
      firstMatchTime,
    ),
    closing === undefined ? undefined : -differenceOf(closing, certain).unexplained,
  );
  const result = { ...certain, onlyInLedger: [...carried, ...certain.onlyInLedger].sort((a, b) => a.time - b.time) };
  const balances = closing === undefined ? undefined : differenceOf(closing, result);
  const evidence = { ranks, possiblyStored, windowMicros, period, balances, carried: new Set(carried), searched };
  return { ...result, doubts: findDoubts(result.onlyAtBank, unmatched, { ...evidence, hasRetired }) };
}

/** A provider's month begins at midnight in the merchant's zone, so two reports can share a day of the file's zone. */
function earlierReportTest(lines: readonly BankLine[], { start }: Period): (transfer: LedgerTransfer) => boolean {
  if (!lines[0]?.event.isFromProvider) return () => false;
  const firstTime = lines.reduce((first, { time = -Infinity }) => Math.min(first, time), Infinity);
  return ({ time, clearedAt = Infinity }) => clearedAt < start + DAY_MICROS && time < firstTime;
}

function differenceOf(
  closing: bigint,
  { ledgerClosing, onlyAtBank, onlyInLedger, datedLater }: Omit<Comparison, 'doubts'>,
): { difference: bigint; unexplained: bigint } {
  const difference = closing - ledgerClosing;
  return { difference, unexplained: difference - sumOf(onlyAtBank) + sumOf(onlyInLedger) - datedLater };
}

export function explainBalances({ closing }: Statement, comparison: Comparison, scale: number): Balances {
  const { ledgerClosing, datedLater } = comparison;
  const formatAmount = (minor: bigint): string => formatMinor(minor, scale);
  const [onlyAtBank, onlyInLedger] = [sumOf(comparison.onlyAtBank), sumOf(comparison.onlyInLedger)];
  return {
    bank: closing === undefined ? null : formatAmount(closing),
    ledger: formatAmount(ledgerClosing),
    difference: closing === undefined ? null : formatAmount(closing - ledgerClosing),
    only_at_bank: formatAmount(onlyAtBank),
    only_in_ledger: formatAmount(onlyInLedger),
    dated_later: formatAmount(datedLater),
    unexplained: closing === undefined ? null : formatAmount(differenceOf(closing, comparison).unexplained),
  };
}

export function reportOf({ closing, period }: Statement, comparison: Comparison, scale: number): Report {
  const { ledgerClosing, datedLater, onlyAtBank, onlyInLedger, earlier } = comparison;
  const isDated = Number.isFinite(period.end);
  return {
    first_day: isDated ? dateText(period.start) : null,
    last_day: isDated ? dateText(period.end - DAY_MICROS) : null,
    deposits_in_transit: formatMinor(sumOf(onlyInLedger.filter(({ amount }) => amount > 0n)), scale),
    payments_in_transit: formatMinor(sumOf(onlyInLedger.filter(({ amount }) => amount < 0n)), scale),
    adjusted_bank: closing === undefined ? null : formatMinor(closing + sumOf(onlyInLedger), scale),
    adjusted_ledger: formatMinor(ledgerClosing + sumOf(onlyAtBank) + datedLater, scale),
    earlier_unmatched: earlier.count,
    is_earlier_partial: earlier.isPartial,
  };
}
