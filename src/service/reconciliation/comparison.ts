/**
 * Compares a statement with the transfers of an account, and explains the difference between the statement's closing
 * balance and the account's.
 */
import { formatMinor } from '../../ledger/commands/amounts';
import { findDoubts, type Review } from './doubts';
import { DAY_MICROS, type StatementLine, sumOf } from './items';
import { type LedgerTransfer } from './ledger-transfers';
import { match, type Matching } from './matching';
import { type BankLine, type Statement } from './read-statement';
import { type Balances, type MoneyIn } from './reconciliation-types';
import { ReferenceScanner } from './references';

type ScannedLine = BankLine & StatementLine;

export interface Comparison {
  readonly matches: Matching<ScannedLine, LedgerTransfer>['matches'];
  readonly doubts: ReadonlyMap<StatementLine, Review>;
  readonly moneyIn: MoneyIn;
  /**
   * Whether it is known which side (debit or credit) incoming money is booked on. False if the side could not be
   * determined from the matches, the chart or the caller's options.
   */
  readonly isSideKnown: boolean;
  readonly onlyAtBank: readonly ScannedLine[];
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
  statement: Statement,
  transfers: readonly LedgerTransfer[],
  { days, sides, balance }: CompareOptions,
): Comparison {
  const { period, closing } = statement;
  const windowMicros = days * DAY_MICROS;
  const scanner = new ReferenceScanner(transfers.flatMap(({ references }) => references));
  const lines = statement.lines.map((line) => ({ ...line, references: scanner.scan([line.id, line.text, line.row]) }));
  const matchWithSide = (
    moneyIn: MoneyIn,
  ): Matching<ScannedLine, LedgerTransfer> & { moneyIn: MoneyIn; signedTransfers: readonly LedgerTransfer[] } => {
    const signedTransfers =
      moneyIn === 'credit' ? transfers : transfers.map((transfer) => ({ ...transfer, amount: -transfer.amount }));
    return { ...match(lines, signedTransfers, windowMicros), moneyIn, signedTransfers };
  };
  const [first, second] = (sides.length === 0 ? (['credit', 'debit'] as const) : sides).map(matchWithSide);
  const { signedTransfers, ranks, ...best } = second && second.matches.size > first!.matches.size ? second : first!;
  const matchedTransfers = new Set([...best.matches.values()].flatMap((one) => one.transfers));
  const unmatched = signedTransfers.filter((transfer) => !matchedTransfers.has(transfer));
  const result = {
    ...best,
    isSideKnown:
      sides.length > 0 || first!.matches.size !== second?.matches.size || (transfers.length === 0 && balance === 0n),
    onlyAtBank: lines.filter((line) => !best.matches.has(line)),
    onlyInLedger: unmatched.filter(({ isHold, time }) => !isHold && time >= period.start && time < period.end),
    ledgerClosing: best.moneyIn === 'credit' ? balance : -balance,
    datedLater: sumOf([...matchedTransfers].filter(({ time }) => time >= period.end)),
  };
  const balances = closing === undefined ? undefined : differenceOf(closing, result);
  return { ...result, doubts: findDoubts(result.onlyAtBank, unmatched, { ranks, windowMicros, period, balances }) };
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
