/**
 * Finds lines that an earlier run may have reconciled in another time zone. Their stored dates can then lie just outside
 * the statement's period, where they look like equal payments of the neighbouring statement.
 */
import { DAY_MICROS, midnightOf } from '../../text/calendar';
import { groupByKeys, type LedgerItem, type StatementLine, sumOf } from './items';

const HOUR_MICROS = DAY_MICROS / 24;
const MAX_OFFSET_MICROS = 14 * HOUR_MICROS;
/** The offsets of all zones are multiples of this. */
const OFFSET_STEP_MICROS = HOUR_MICROS / 4;

/** Returns a function that finds the transfers of a stored line that may be the given line. */
export function createShiftedFinder(transfers: readonly LedgerItem[]): (line: StatementLine) => readonly LedgerItem[] {
  const storedLines = groupByKeys(transfers, ({ reconciledWith: id }) => (id === undefined ? [] : [id]));
  const byKey = groupByKeys([...storedLines.values()], (stored) =>
    possibleTimes(stored[0]!).map((time) => `${sumOf(stored)} ${time}`),
  );
  return ({ amount, time }) => {
    if (time === undefined) return [];
    const day = midnightOf(time);
    const find = (form: string): LedgerItem[] | undefined => byKey.get(`${amount} ${day} ${form}`)?.[0];
    return find('any') ?? find(time === day ? 'date' : String(time % OFFSET_STEP_MICROS)) ?? [];
  };
}

/** Returns the days that a stored line can have in this statement, each with the times of day that would fit. */
function possibleTimes({ time, clearedAt = time, isDayInexact, id, reconciledWith }: LedgerItem): string[] {
  if (isDayInexact) return [-1, 0, 1].map((days) => `${midnightOf(clearedAt) + days * DAY_MICROS} any`);
  // A transfer that was booked from its line has the line's time. If that is midnight, the zone was the same.
  if (id !== reconciledWith || clearedAt === midnightOf(clearedAt)) return [];
  const days = [-MAX_OFFSET_MICROS, MAX_OFFSET_MICROS].map((shift) => midnightOf(clearedAt + shift));
  return days.flatMap((day) => [`${day} date`, `${day} ${clearedAt % OFFSET_STEP_MICROS}`]);
}
