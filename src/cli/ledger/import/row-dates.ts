/** Tells the user on which days the rows of an import count, which cannot be corrected afterwards. */
import { type FileCheck } from '../../../books/import-files/file-check';
import { columnName } from '../../../books/import-files/profiles/column-mapping';
import { type Calendar } from '../../../text/calendar';
import { type RowUnit } from './input-chunks';
import { type RowResult, type RowSink } from './row-sender';

const PAST_EVENTS = 'created|inserted|posted|paid|booked|settled|occurred';
const DATED_THINGS = `${PAST_EVENTS}|creation|effective|posting|booking|value|transaction|txn|payment|order|entry`;
/** The titles of columns that say when a payment happened, unlike `due_date` or `updated_at`. */
const DATE_TITLE = new RegExp(
  `^(?:(?:${PAST_EVENTS})(?:_?(?:at|on))?|(?:(?:${DATED_THINGS})_?)?(?:date|time|date_?time|timestamp))(?:_?\\(?utc\\)?)?$`,
);

/** Returns a warning if rows that are evidently history would count on the day of the import. */
export function undatedWarning(
  { undatedRows, undatedHistory, columnUses }: FileCheck,
  isJournal: boolean,
): string | undefined {
  const ignoresDates = columnUses.some(
    ({ column, usedAs }) => usedAs.length === 0 && DATE_TITLE.test(columnName(column)),
  );
  const count = isJournal || ignoresDates ? undatedRows : undatedHistory;
  if (count === 0) return undefined;
  return (
    `${count === 1 ? '1 transfer has' : `${count} transfers have`} no effective_time, and will count on the day of the import ` +
    `in all reports. ${undatedHistory > 0 ? 'The imported_time is only kept as a note. ' : ''}This cannot be corrected later. ` +
    'Put the dates into effective_time, as with --map effective_time=COLUMN, or add --yes if today is right'
  );
}

/** Finds the first and the last day of the transfers that succeed. */
export class DateRange implements RowSink {
  private first = Infinity;
  private last = -Infinity;
  private undated = 0;

  constructor(
    private readonly next: RowSink,
    private readonly calendar: Calendar,
  ) {}

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const results = await this.next.submit(units, isWholeInput);
    const now = Date.now() * 1000;
    for (const { row, result, replayed } of results) {
      const time = row.transfer?.effectiveTime;
      if (!row.transfer || result !== 'ok' || (replayed && !time)) continue;
      if (!time) this.undated++;
      this.first = Math.min(this.first, time || now);
      this.last = Math.max(this.last, time || now);
    }
    return results;
  }

  get dates(): { readonly first: string; readonly last: string; readonly undated: number } | undefined {
    const { first, last, undated, calendar } = this;
    return first > last ? undefined : { first: calendar.dateAt(first), last: calendar.dateAt(last), undated };
  }

  get text(): string | undefined {
    if (!this.dates) return undefined;
    const { first, last, undated } = this.dates;
    const range = first === last ? `on ${first}` : `from ${first} to ${last}`;
    return `The rows will count ${range}${undated > 0 ? ` (${undated} without an effective_time, and therefore today)` : ''}.`;
  }
}
