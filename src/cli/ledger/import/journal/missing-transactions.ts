/**
 * Finds the transactions that an earlier import has booked on the days of a journal without ids, and that the file now
 * lacks. One that was moved to another day has a new id there, and would be booked twice.
 */
import { type NumberedDay } from '../../../../books/import-files/entries/journal-rows';
import { nameAt, transactionIdsOf } from '../../../../books/import-files/entries/transaction-ids';
import { interruptedError } from '../../../../books/import-files/file-passes';
import { ValidationErrors } from '../../../../books/import-files/validation-errors';
import { type LedgerClient } from '../../../../client';
import { DAY_MICROS } from '../../../../text/calendar';
import { dateText } from '../../../../text/time-text';
import { inGroups, remainsOf, transactionOf } from './transaction-effects';

/** The positions that are tried at a time. A voided or skipped transaction has left its position unused. */
const POSITIONS_PER_STEP = 5;
/** The search covers only this many days at each end of a longer gap between two days of the file. */
const MAX_GAP_DAYS = 366;
const DAYS_PER_STEP = 100;

const ADVICE =
  'If they were moved to another day or deleted after an earlier import, undo each with ' +
  '`ledger reverse-transaction ID`, and import the file again. Otherwise, export these days again in full';

interface Day extends NumberedDay {
  readonly date: string;
}

/**
 * Throws Refused if there are any. Their ids follow those of the file, so the search needs no history.
 * @returns whether the caller may read all that it has looked for
 */
export async function requireNoMissingTransactions(
  client: LedgerClient,
  numberedDays: ReadonlyMap<string, NumberedDay>,
  namespace: string | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  const errors = new ValidationErrors(ADVICE);
  const pending = withDaysBetween(numberedDays).reverse();
  let isComplete = true;
  while (pending.length > 0) {
    if (signal.aborted) throw interruptedError();
    const places = pending
      .splice(-DAYS_PER_STEP)
      .reverse()
      .flatMap((day) =>
        Array.from({ length: POSITIONS_PER_STEP }, (_, i) => {
          const { transaction } = transactionIdsOf(nameAt(day.date, day.count + i + 1), namespace);
          return { day, line: day.line, id: transaction };
        }),
      );
    const views = await inGroups(places, ({ id }) => transactionOf(client, id));
    isComplete &&= !views.includes('denied');
    const booked = places.filter((_, i) => typeof views[i] === 'object');
    for (const [i, remains] of (await remainsOf(client, booked)).entries()) {
      const { day, line, id } = booked[i]!;
      if (remains === undefined) continue;
      const effect = remains === null ? '' : ` with ${remains}`;
      errors.add(line, `the file lacks transaction ${id} of ${day.date}, which the ledger has${effect}`);
    }
    for (const day of new Set(booked.map((place) => place.day)))
      pending.push({ ...day, count: day.count + POSITIONS_PER_STEP });
  }
  errors.throwIfAny();
  return isComplete;
}

/** A day without transactions gets the line of the day before it. */
function withDaysBetween(numberedDays: ReadonlyMap<string, NumberedDay>): Day[] {
  const dates = [...numberedDays.keys()].sort();
  return dates.flatMap((date, i) => {
    const { count, line } = numberedDays.get(date)!;
    const days = [{ date, count, line }];
    const time = Date.parse(date) * 1000;
    const gap = Math.round((Date.parse(dates[i + 1] ?? date) * 1000 - time) / DAY_MICROS);
    for (let n = 1; n < gap; n = n === MAX_GAP_DAYS ? Math.max(n + 1, gap - MAX_GAP_DAYS) : n + 1)
      days.push({ date: dateText(time + n * DAY_MICROS), count: 0, line });
    return days;
  });
}
