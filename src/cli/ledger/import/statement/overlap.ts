/**
 * Compares the rows of a statement with an account's transfers, to find payments that their ids do not identify. All
 * amounts have the sign of the statement, and times are local times of its calendar.
 */
import { type Decimal } from 'decimal.js';
import { type Labels } from '../../../../client';
import { formatDecimal, ZERO } from '../../../../books/import-files/statement/exact';
import { DAY_MICROS, midnightOf } from '../../../../text/calendar';
import { dateText } from '../../../../text/time-text';
import { answerAt, type OverlapAnswers, type OverlapChoice } from '../overlap-answers';

/** The differences in days at which a transfer can be the same payment as a row, most likely first. */
const DAY_SHIFTS = [0, -1, 1, -2, 2, -3, 3, -4, 4];
export const MARGIN = 4 * DAY_MICROS;
/** A card payment stays pending for up to a month, and usually gets another text when it is booked. */
const MAX_PENDING_TIME = 35 * DAY_MICROS;
const AFTER_ANSWER = ', which was booked after this import began, so --overlap take must name the line';

interface Payment {
  readonly id: string;
  readonly time: number;
  readonly amount: Decimal;
  readonly text: string;
}

export interface FileRow extends Payment {
  readonly line: number;
  /** The amount after the fee. */
  readonly net: Decimal;
  /** Whether the ledger has the row under the row's own id. */
  readonly isPaid: boolean;
  /** Whether it is a provider's event, which keeps its id. */
  readonly isEvent: boolean;
  readonly contentKey: string | undefined;
  readonly labels: Labels | undefined;
}

export interface OtherTransfer extends Payment {
  /** Whether the transfer is known to come from the statement of its other account. */
  readonly isMove: boolean;
  readonly transaction: string;
  /** Whether it is a reversal, or has been reversed in full. */
  readonly isUndone: boolean;
  /** Whether it was booked after the interrupted run got `--overlap take`, which therefore says nothing about it. */
  readonly isAfterAnswer?: boolean;
  /** Whether it is booked as the rows of this account's statements are. */
  readonly isLikeRow: () => boolean;
  readonly undoCommand: () => string;
}

/** From the start of the first row's day to the end of the last row's day. */
export interface Period {
  readonly start: number;
  readonly end: number;
}

export interface Comparison extends Period {
  readonly rows: readonly FileRow[];
  /** The transfers in and near the period that no row identifies by id, oldest first. */
  readonly others: readonly OtherTransfer[];
  /** The rows that seem paid, although the identical transfers have other references. */
  readonly underOtherReferences: readonly FileRow[];
  readonly closing: Decimal | undefined;
  /** Whether the user has typed that balance, which no option then overrides. */
  readonly isClosingGiven?: boolean | undefined;
  /** Whether the account may end at another balance. */
  readonly acceptsDifference: boolean;
  /** Whether the paid rows may be those of an interrupted run, which show no overlap with an earlier file. */
  readonly isResumed?: boolean;
  /** The account's balances before the import. */
  readonly balanceAtEnd: Decimal;
  readonly balanceNow: Decimal;
}

export interface Twin {
  readonly row: FileRow;
  readonly transfer: OtherTransfer;
}

export interface Problem {
  readonly line: number;
  readonly message: string;
  /** Set if `--overlap` does not settle it. */
  readonly hasOwnAdvice?: boolean;
  /** Set if the account's closing balance would settle it. */
  readonly needsClosing?: boolean;
}

export interface Overlap {
  /** Rows that the account has under another id. */
  readonly skipped?: readonly Twin[];
  /** New payments whose derived id belongs to an identical earlier payment. */
  readonly repeated?: readonly FileRow[];
  readonly problems?: readonly Problem[];
  /** What the account would lack at the end of the period. Undefined if the file states no balance. */
  readonly difference?: Decimal | undefined;
}

export function netOf(rows: readonly FileRow[]): Decimal {
  return rows.reduce((sum, { net }) => sum.plus(net), ZERO);
}

/** Uses the closing balance to decide which rows are new. Where it cannot decide, `answers` do, or there are problems. */
export function findOverlap(comparison: Comparison, answers: OverlapAnswers | undefined): Overlap {
  const { rows, others } = comparison;
  const newRows = rows.filter(({ isPaid }) => !isPaid);
  const answerFor = ({ line }: FileRow): OverlapChoice | undefined => answerAt(answers, line);
  const [sameDay, nearby] = twinsOf(newRows, others);
  const isListable = ({ transfer }: Twin): boolean => transfer.isMove || isInside(transfer, comparison);
  const likely = [...sameDay, ...nearby.filter(isListable)];
  const suspects = comparison.underOtherReferences.filter((row) => answerFor(row) !== 'skip');
  if (suspects.length > 0) {
    // Some banks change references from one download to the next, so the balance must confirm them.
    const [net, lacking] = [netOf(suspects), differenceOf(comparison, [])];
    const isConfirmed = !net.isZero() && lacking?.equals(net) === true;
    const isRefuted = !net.isZero() && lacking?.isZero() === true;
    if (isConfirmed || (suspects.every(answerFor) && !isRefuted))
      return { repeated: suspects, difference: lacking?.minus(net) };
    const message = 'an identical row was imported before, but under another reference';
    if (!isRefuted) return { problems: suspects.map(({ line }) => ({ line, message })) };
  }
  // The readings that pay less come first, because a payment that is made twice cannot be taken back.
  for (const skipped of [likely, sameDay, [], [...sameDay, ...nearby]]) {
    if (differenceOf(comparison, skipped)?.isZero()) return { skipped, difference: ZERO };
  }
  const difference = differenceOf(comparison, []);
  const repeated = repeatedRows(comparison, difference);
  if (repeated.length > 0 && repeated.every((row) => answerFor(row) !== 'skip')) {
    if (newRows.length > 0 || repeated.every(answerFor)) return { repeated, difference: ZERO };
    const message = 'an identical row was imported before, but the balance suggests that this is another payment';
    return { problems: repeated.map(({ line }) => ({ line, message })), difference };
  }
  if (newRows.length === 0 && difference) return { difference };
  const moves = new Set(sameDay.filter(({ transfer }) => transfer.isMove));
  const needsLine = ({ isAfterAnswer }: OtherTransfer): boolean => isAfterAnswer === true && answers?.rest === 'take';
  const choiceOf = (twin: Twin): OverlapChoice | undefined =>
    (needsLine(twin.transfer) ? answers?.lines?.get(twin.row.line) : answerFor(twin.row)) ??
    (moves.has(twin) ? 'skip' : undefined);
  const skipped = likely.filter((twin) => choiceOf(twin) === 'skip');
  const problems = likely
    .filter((twin) => choiceOf(twin) === undefined)
    .map(({ row, transfer }) => ({
      line: row.line,
      message: `this may be the same payment as ${describePayment(transfer)}${needsLine(transfer) ? AFTER_ANSWER : ''}`,
    }));
  const remaining = differenceOf(comparison, skipped);
  if (problems.length > 0 || comparison.acceptsDifference) return { skipped, difference: remaining, problems };
  const lacking = remaining ? unlistedTransfers(comparison, skipped, remaining) : vanishedRows(comparison, skipped);
  return { skipped, difference: remaining, problems: lackingProblems(comparison, lacking) };
}

/**
 * Returns the new rows that the bank may have moved from days that the file lacks, each with the latest such transfer.
 * @param transfers those that no row stands for, oldest first
 */
export function movedRows(rows: readonly FileRow[], transfers: readonly OtherTransfer[], period: Period): Twin[] {
  const candidates = transfers.filter((one) => !isInside(one, period) && !one.isUndone && one.isLikeRow());
  const byAmount = Map.groupBy(candidates, ({ amount }) => amount.toFixed());
  const byText = Map.groupBy(candidates, ({ amount, text }) => `${amount.toFixed()} ${text}`);
  const near = new Map(
    [...byAmount].map(([amount, list]) => [
      amount,
      list.filter(({ time }) => time >= period.start - MAX_PENDING_TIME && time < period.end + MAX_PENDING_TIME),
    ]),
  );
  return rows.flatMap((row) => {
    // `findOverlap` has already decided about the transfers of the row's own day.
    const isOfOtherDay = ({ time }: Payment): boolean => midnightOf(time) !== midnightOf(row.time);
    const amount = row.amount.toFixed();
    const transfer =
      byText.get(`${amount} ${row.text}`)?.findLast(isOfOtherDay) ??
      near.get(amount)?.findLast((one) => isOfOtherDay(one) && Math.abs(one.time - row.time) <= MAX_PENDING_TIME);
    return transfer ? { row, transfer } : [];
  });
}

/** Whether the file must list a payment of this date. An export can start or end in the middle of a day. */
function isInside({ time }: Payment, { start, end }: Period): boolean {
  return time >= start + DAY_MICROS && time < end - DAY_MICROS;
}

/** Pairs rows with transfers of the same amount: those of the same time or day, and then those a few days apart. */
function twinsOf(rows: readonly FileRow[], transfers: readonly OtherTransfer[]): [Twin[], Twin[]] {
  const paired = new Set<Payment>();
  const pair = (timeOf: (time: number) => number, shifts: readonly number[]): Twin[] => {
    const keyOf = ({ amount, time }: Payment, days: number): string =>
      `${amount.toFixed()} ${timeOf(time) + days * DAY_MICROS}`;
    const unpaired = transfers.filter((each) => !paired.has(each));
    const byKey = Map.groupBy(unpaired, (transfer) => keyOf(transfer, 0));
    if (byKey.size === 0) return [];
    return shifts.flatMap((days) =>
      rows.flatMap((row) => {
        const transfer = paired.has(row) ? undefined : byKey.get(keyOf(row, days))?.pop();
        if (!transfer) return [];
        paired.add(row).add(transfer);
        return { row, transfer };
      }),
    );
  };
  const twins = [...pair((time) => time, [0]), ...pair(midnightOf, DAY_SHIFTS)];
  // Two different times of day mean two payments, whereas midnight stands for the whole day.
  const isSameDay = ({ row: { time: a }, transfer: { time: b } }: Twin): boolean =>
    a === b || a === midnightOf(b) || b === midnightOf(a);
  return [twins.filter(isSameDay), twins.filter((twin) => !isSameDay(twin))];
}

/** Returns what the account would lack if all new rows except `skipped` were paid. */
function differenceOf(
  { rows, others, closing, balanceAtEnd, balanceNow, end }: Comparison,
  skipped: readonly Twin[],
): Decimal | undefined {
  if (!closing) return undefined;
  const needed = closing.minus(netOf(rows.filter(({ isPaid }) => !isPaid))).plus(netOf(skipped.map(({ row }) => row)));
  // An opening balance that was booked by hand may have no date, and is then only part of the current balance.
  if (needed.equals(balanceNow)) return ZERO;
  const datedLater = skipped.filter(({ transfer }) => transfer.time >= end).map(({ row }) => row);
  const difference = needed.minus(balanceAtEnd).minus(netOf(datedLater));
  // Payments of the last day may have followed the export, and a move may still be on its way.
  const matched = new Set(skipped.map(({ transfer }) => transfer));
  let rest = difference;
  for (const transfer of [...others].reverse()) {
    const { time, isMove, amount } = transfer;
    if (matched.has(transfer) || time >= end || time < end - (isMove ? MARGIN : DAY_MICROS)) continue;
    rest = rest.plus(amount);
    if (rest.isZero()) return ZERO;
  }
  return difference;
}

/** Returns the rows that seem paid, if the balance shows that the file continues a day that an earlier file began. */
function repeatedRows({ rows, start }: Comparison, difference: Decimal | undefined): FileRow[] {
  const paidRows = rows.filter(({ isPaid }) => isPaid);
  const continuesDay = paidRows.every(({ time, contentKey }) => contentKey !== undefined && midnightOf(time) === start);
  return continuesDay && difference?.equals(netOf(paidRows)) ? paidRows : [];
}

/** Returns the transfers of the period that the statement lacks, if they may explain the difference of the balances. */
function unlistedTransfers(comparison: Comparison, skipped: readonly Twin[], difference: Decimal): OtherTransfer[] {
  const { others, start, end } = comparison;
  const matched = new Set(skipped.map(({ transfer }) => transfer));
  const sumOf = (list: readonly Payment[]): Decimal => list.reduce((sum, { amount }) => sum.plus(amount), ZERO);
  const inPeriod = others.filter((each) => !matched.has(each) && each.time >= start && each.time < end);
  const unlisted = sumOf(inPeriod).plus(difference).isZero()
    ? inPeriod
    : inPeriod.filter((each) => isInside(each, comparison));
  return difference.isZero() || sumOf(unlisted).isZero() ? [] : unlisted.filter(({ isUndone }) => !isUndone);
}

/** Returns the imported rows that the bank has changed, moved or deleted since. No balance would show these. */
function vanishedRows(comparison: Comparison, skipped: readonly Twin[]): OtherTransfer[] {
  const { rows, others, start, end } = comparison;
  const matched = new Set(skipped.flatMap(({ row, transfer }) => [row.id, transfer.id]));
  const newRows = rows.filter(({ id, isPaid }) => !isPaid && !matched.has(id));
  const texts = new Set(newRows.map(({ text }) => text));
  const timedTexts = new Set(newRows.map(({ time, text }) => `${time} ${text}`));
  const days = new Set(newRows.map(({ time }) => midnightOf(time)));
  const amounts = new Set(newRows.map(({ amount }) => amount.toFixed()));
  const belongsInFile = (transfer: Payment): boolean => {
    const { text, time, amount } = transfer;
    if (isInside(transfer, comparison)) return true;
    // The file may have only a part of its first and last day, so there it takes a row that could be the replacement.
    if (newRows.length === rows.length || comparison.isResumed) return text !== '' && timedTexts.has(`${time} ${text}`);
    return text === '' ? days.has(midnightOf(time)) || amounts.has(amount.toFixed()) : texts.has(text);
  };
  return others
    .filter(({ time, isMove, isUndone }) => time >= start && time < end && !isMove && !isUndone)
    .filter((one) => !matched.has(one.id) && !matched.has(one.transaction) && belongsInFile(one) && one.isLikeRow());
}

/** Reports each transfer at the first row that is not older. */
function lackingProblems({ rows, isClosingGiven }: Comparison, transfers: readonly OtherTransfer[]): Problem[] {
  const keep = `--overlap take --opening-balance none${isClosingGiven ? ' instead of --closing-balance' : ''}`;
  let next = 0;
  return transfers.map((transfer) => {
    while (next < rows.length - 1 && rows[next]!.time < transfer.time) next++;
    return {
      line: rows[next]!.line,
      message: `the statement lacks ${describePayment(transfer)}, so the balances would differ; keep it with ${keep}, or undo it: ${transfer.undoCommand()}`,
      hasOwnAdvice: true,
    };
  });
}

export function describePayment({ id, amount, time, text }: Payment): string {
  return `transfer ${id} (${formatDecimal(amount)} on ${dateText(time)}, ${JSON.stringify(text.slice(0, 60))})`;
}
