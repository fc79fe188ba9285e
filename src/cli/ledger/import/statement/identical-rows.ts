/** Finds the rows of a file without balances that seem paid, but may be further payments that look the same. */
import { isAmbiguousKey } from '../../../../books/import-files/statement/statement-ids';
import { DAY_MICROS, midnightOf } from '../../../../text/calendar';
import { type FileRow, type Period } from './overlap';

/**
 * Only the first and the last day can be divided between two exports.
 * @param knownDays the days on which the account has transfers
 */
export function identicalRows(
  rows: readonly FileRow[],
  { start, end }: Period,
  knownDays: ReadonlySet<number>,
): FileRow[] {
  const hasPaidInside = rows.some(
    ({ time, isPaid }) => isPaid && time >= start + DAY_MICROS && time < end - DAY_MICROS,
  );
  return [...new Set([start, end - DAY_MICROS])].flatMap((day) => {
    const fromEdge = day === start ? rows : [...rows].reverse();
    const nextDay = midnightOf(fromEdge.find(({ time }) => midnightOf(time) !== day)?.time ?? NaN);
    const paidOn = (one: number): FileRow[] => rows.filter(({ time, isPaid }) => isPaid && midnightOf(time) === one);
    const paid = paidOn(day);
    const isAmbiguous = paid.every(({ contentKey, text }) => contentKey && isAmbiguousKey(contentKey, text));
    // Several different rows in succession, or rows of two days, do not recur by chance.
    const repeatsSequence =
      new Set(paid.map(({ contentKey }) => contentKey)).size > 1 &&
      fromEdge.slice(0, paid.length).every(({ isPaid }) => isPaid);
    // The bank may have changed the rows of the next day, but further days then show that the exports overlap.
    const repeatsDays = paidOn(nextDay).length > 0 || (hasPaidInside && knownDays.has(nextDay));
    return !isAmbiguous || repeatsSequence || repeatsDays ? [] : paid;
  });
}
