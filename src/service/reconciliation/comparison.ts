/**
 * Compares a statement with the transfers of an account, and explains the difference between the statement's closing
 * balance and the account's.
 */
import { formatMinor } from '../../ledger/commands/amounts';
import { type LedgerItem, match, type Matching } from './matching';
import { type BankLine, type Statement } from './read-statement';
import { type Balances, type MoneyIn } from './reconciliation-types';

export const DAY_MICROS = 86_400_000_000;

export interface LedgerTransfer extends LedgerItem {
  readonly id: string;
  readonly labelSuffix: string;
}

export interface Comparison extends Matching<BankLine, LedgerTransfer> {
  readonly moneyIn: MoneyIn;
  /**
   * Whether it is known which side (debit or credit) incoming money is booked on. False if the side could not be
   * determined from the matches, the chart or the caller's options.
   */
  readonly isSideKnown: boolean;
  readonly onlyAtBank: readonly BankLine[];
  readonly onlyInLedger: readonly LedgerTransfer[];
  /** The account's balance at the end of the statement's last day. The sign follows the bank's convention. */
  readonly ledgerClosing: bigint;
  /** The sum of the matched transfers that are dated after the statement's last day. */
  readonly datedLater: bigint;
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
}

/**
 * Matches the statement's lines to the transfers, and compares the closing balances.
 * @param transfers the account's transfers, with amounts as credits minus debits
 */
export function compare(
  lines: readonly BankLine[],
  transfers: readonly LedgerTransfer[],
  { days, sides, balance }: CompareOptions,
): Comparison {
  const { start, end } = rangeOf(lines);
  const matchWithSide = (
    moneyIn: MoneyIn,
  ): Matching<BankLine, LedgerTransfer> & { moneyIn: MoneyIn; signedTransfers: readonly LedgerTransfer[] } => {
    const signedTransfers =
      moneyIn === 'credit' ? transfers : transfers.map((transfer) => ({ ...transfer, amount: -transfer.amount }));
    return { ...match(lines, signedTransfers, days * DAY_MICROS, { start, end }), moneyIn, signedTransfers };
  };
  const [first, second] = (sides.length === 0 ? (['credit', 'debit'] as const) : sides).map(matchWithSide);
  const { signedTransfers, ...best } = second && second.matches.size > first!.matches.size ? second : first!;
  const matchedTransfers = new Set([...best.matches.values()].map(({ transfer }) => transfer));
  return {
    ...best,
    isSideKnown:
      sides.length > 0 || first!.matches.size !== second?.matches.size || (transfers.length === 0 && balance === 0n),
    onlyAtBank: lines.filter((line) => !best.matches.has(line)),
    onlyInLedger: signedTransfers.filter(
      (transfer) => !matchedTransfers.has(transfer) && transfer.time >= start && transfer.time < end,
    ),
    ledgerClosing: best.moneyIn === 'credit' ? balance : -balance,
    datedLater: sumOf([...matchedTransfers].filter(({ time }) => time >= end)),
  };
}

/** Returns the time range of a statement, in whole UTC days. If any line has no date, the range is unbounded. */
export function rangeOf(lines: readonly BankLine[]): { start: number; end: number } {
  if (lines.some(({ time }) => time === undefined)) return { start: -Infinity, end: Infinity };
  const days = lines.map(({ time = 0 }) => Math.floor(time / DAY_MICROS));
  const [first, last] = [days.reduce((a, b) => Math.min(a, b)), days.reduce((a, b) => Math.max(a, b))];
  return { start: first * DAY_MICROS, end: (last + 1) * DAY_MICROS };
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
    unexplained:
      closing === undefined ? null : formatAmount(closing - ledgerClosing - onlyAtBank + onlyInLedger - datedLater),
  };
}

function sumOf(items: readonly { readonly amount: bigint }[]): bigint {
  return items.reduce((sum, { amount }) => sum + amount, 0n);
}
