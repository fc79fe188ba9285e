/** Finds the rows of a file without balances that seem paid, but may be further payments that look the same. */
import { isDerivedId } from '../../../../books/import-files/statement/money-in';
import { isAmbiguousKey } from '../../../../books/import-files/statement/statement-ids';
import { DAY_MICROS, midnightOf } from '../../../../text/calendar';
import { type Comparison, type FileRow } from './overlap';

export interface IdenticalRows {
  /** The file lacks other imported rows of their day, so it may continue where the other file ended. */
  readonly onSplitDays: FileRow[];
  /** The file repeats all that was imported for their day, as an export of whole days does. */
  readonly onWholeDays: FileRow[];
}

/** Only the first and the last day can be divided between two exports. */
export function identicalRows({ rows, others, start, end }: Comparison): IdenticalRows {
  const found: IdenticalRows = { onSplitDays: [], onWholeDays: [] };
  for (const day of new Set([start, end - DAY_MICROS])) {
    const fromEdge = day === start ? rows : [...rows].reverse();
    const nextDay = midnightOf(fromEdge.find(({ time }) => midnightOf(time) !== day)?.time ?? NaN);
    const paidOn = (one: number): FileRow[] => rows.filter(({ time, isPaid }) => isPaid && midnightOf(time) === one);
    const paid = paidOn(day);
    const isAmbiguous = paid.every(({ contentKey, text }) => contentKey && isAmbiguousKey(contentKey, text));
    // Several different rows in succession, or rows of two days, do not recur by chance.
    const repeatsSequence =
      new Set(paid.map(({ contentKey }) => contentKey)).size > 1 &&
      fromEdge.slice(0, paid.length).every(({ isPaid }) => isPaid);
    if (!isAmbiguous || repeatsSequence || paidOn(nextDay).length > 0) continue;
    const isSplit = others.some(({ id, time, isMove }) => midnightOf(time) === day && isDerivedId(id) && !isMove);
    for (const row of paid) found[isSplit ? 'onSplitDays' : 'onWholeDays'].push(row);
  }
  return found;
}
