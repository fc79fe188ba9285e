/**
 * Finds the transactions that an earlier import has booked on the days of a journal without ids, and that the file now
 * lacks. One that was moved to another day has a new id there, and would be booked twice.
 */
import { type NumberedDay } from '../../../../books/import-files/entries/journal-rows';
import { nameAt, placeOf, transactionIdsOf } from '../../../../books/import-files/entries/transaction-ids';
import { interruptedError } from '../../../../books/import-files/file-passes';
import { ValidationErrors } from '../../../../books/import-files/validation-errors';
import { type LedgerClient, LedgerError } from '../../../../client';
import { type Calendar, DAY_MICROS } from '../../../../text/calendar';
import { dateText } from '../../../../text/time-text';
import { MAX_EXAMPLES, MAX_EXTRA_TRANSFERS, PAGE_SIZE } from './journal-overlap';
import { inGroups, remainsOf, transactionOf, UNDO_EACH } from './transaction-effects';

/** The positions that are tried at a time. A voided or skipped transaction has left its position unused. */
export const POSITIONS_PER_STEP = 5;
/** Ids are tried for only this many days at each end of a longer gap between two days of the file. */
const MAX_GAP_DAYS = 366;
const DAYS_PER_STEP = 100;

const ADVICE =
  'If they were changed, moved to another day or deleted after an earlier import, ' +
  `${UNDO_EACH}, and import the file again. Otherwise, export these days again in full`;

const OTHER_IDS_ADVICE =
  'Import the file with the options of that earlier import, or export only later days. If each of those transactions ' +
  'is one transaction of this file, add --overlap skip. If the file has none of them, add --overlap take';

export interface NumberedJournal {
  readonly days: ReadonlyMap<string, NumberedDay>;
  readonly namespace: string | undefined;
  readonly rowCount: number;
  readonly calendar: Calendar;
  /** Whether the user has said what to do with transactions that the ledger may have under other ids. */
  readonly isOverlapDecided: boolean;
}

/** The last position that earlier imports have booked on each day, from the first day of the file to its last. */
export type BookedDays = ReadonlyMap<string, number>;

interface Day extends NumberedDay {
  readonly date: string;
}

interface Place {
  readonly date: string;
  readonly line: number;
  readonly id: string;
}

/**
 * Throws Refused if there are any. It first tries the ids that follow those of the file, which needs no history and
 * finds nearly all. Only the history can show that there are no others.
 * @returns the booked days, or why the search was not complete
 */
export async function requireNoMissingTransactions(
  client: LedgerClient,
  journal: NumberedJournal,
  signal: AbortSignal,
): Promise<{ readonly booked: BookedDays } | { readonly gap: string }> {
  const search = new MissingTransactions(client, journal, signal);
  await search.tryNextIds();
  const gap = await search.readHistory();
  search.errors.throwIfAny();
  if (!journal.isOverlapDecided) search.requireNoOtherIds();
  if (search.wasDenied) return { gap: 'you may not read all of them' };
  return gap === undefined ? { booked: search.booked } : { gap };
}

class MissingTransactions {
  readonly errors = new ValidationErrors(ADVICE);
  readonly booked = new Map<string, number>();
  wasDenied = false;
  private readonly days: readonly Day[];
  private readonly shiftedDays = new Map<string, ReadonlySet<number>>();
  private readonly comparedIds = new Set<string>();
  /** Some transactions of the namespace and the file's days whose ids are not positions, with their days. */
  private readonly otherIds = new Map<string, string>();

  constructor(
    private readonly client: LedgerClient,
    private readonly journal: NumberedJournal,
    private readonly signal: AbortSignal,
  ) {
    this.days = [...journal.days.keys()].sort().map((date) => {
      const { count, line, positions } = journal.days.get(date)!;
      if (positions) this.shiftedDays.set(date, new Set(positions));
      return { date, line, count: positions?.reduce((a, b) => Math.max(a, b)) ?? count };
    });
  }

  async tryNextIds(): Promise<void> {
    const pending = withDaysBetween(this.days).reverse();
    while (pending.length > 0) {
      if (this.signal.aborted) throw interruptedError();
      const places = pending
        .splice(-DAYS_PER_STEP)
        .reverse()
        .flatMap((day) =>
          Array.from({ length: POSITIONS_PER_STEP }, (_, i) => ({
            ...day,
            day,
            id: this.idAt(day.date, day.count + i + 1),
          })),
        );
      const views = await inGroups(places, ({ id }) => transactionOf(this.client, id));
      this.wasDenied ||= views.includes('denied');
      const booked = places.filter((_, i) => typeof views[i] === 'object');
      await this.compare(booked);
      for (const day of new Set(booked.map((place) => place.day)))
        pending.push({ ...day, count: day.count + POSITIONS_PER_STEP });
    }
  }

  /** Returns the reason if it could not read all days. */
  async readHistory(): Promise<string | undefined> {
    const [first, last] = [this.days[0]!.date, this.days.at(-1)!.date];
    const limit = MAX_EXTRA_TRANSFERS + 2 * this.journal.rowCount;
    if (!placeOf(this.idAt(last, limit), this.journal.namespace)) return 'the namespace is too long to appear in ids';
    const range = rangeOfDays(first, last);
    const found = new Map<string, Place>();
    let count = 0;
    try {
      for await (const view of this.client.iterateTransfers({ ...range, by: 'effective', pageSize: PAGE_SIZE })) {
        if (this.signal.aborted) throw interruptedError();
        if (++count > limit) break;
        const id = view.transaction || view.id;
        const place = placeOf(id, this.journal.namespace);
        if (!place) this.noteOtherId(id, view.effectiveTime || view.timestamp);
        if (!place || place.day < first || place.day > last) continue;
        this.booked.set(place.day, Math.max(place.position, this.booked.get(place.day) ?? 0));
        if (!this.isInFile(place.day, place.position) && !this.comparedIds.has(id))
          found.set(id, { date: place.day, line: this.lineOf(place.day), id });
      }
    } catch (error) {
      if (!(error instanceof LedgerError)) throw error;
      return `the history is not available. ${error.message}`;
    }
    await this.compare([...found.values()]);
    return count > limit ? `the ledger has more than ${limit} transfers on the days of the file` : undefined;
  }

  /** An import that took its ids from a column has booked these days already. A single id is an opening entry. */
  requireNoOtherIds(): void {
    if (this.otherIds.size < 2) return;
    const errors = new ValidationErrors(OTHER_IDS_ADVICE);
    for (const [id, date] of this.otherIds)
      errors.add(this.lineOf(date), `the file has no ids, but an earlier import has booked ${id} on ${date}`);
    errors.throwIfAny();
  }

  private noteOtherId(id: string, time: number): void {
    const { namespace, calendar } = this.journal;
    if (namespace === undefined || !id.startsWith(`${namespace}:`) || this.otherIds.size >= MAX_EXAMPLES) return;
    const date = calendar.dateAt(time);
    if (date >= this.days[0]!.date && date <= this.days.at(-1)!.date) this.otherIds.set(id, date);
  }

  private lineOf(day: string): number {
    return this.days.findLast(({ date }) => date <= day)!.line;
  }

  private isInFile(date: string, position: number): boolean {
    return this.shiftedDays.get(date)?.has(position) ?? position <= (this.journal.days.get(date)?.count ?? 0);
  }

  private idAt(date: string, position: number): string {
    return transactionIdsOf(nameAt(date, position), this.journal.namespace).transaction;
  }

  private async compare(booked: readonly Place[]): Promise<void> {
    for (const [i, remains] of (await remainsOf(this.client, booked)).entries()) {
      const { date, line, id } = booked[i]!;
      this.comparedIds.add(id);
      if (remains === undefined) continue;
      const effect = remains === null ? '' : ` with ${remains}`;
      this.errors.add(line, `the file lacks transaction ${id} of ${date}, which the ledger has${effect}`);
    }
  }
}

/** The added days cover every time zone in which an earlier import may have read the dates. */
export function rangeOfDays(first: string, last: string): { readonly fromTime: number; readonly toTime: number } {
  return { fromTime: Math.max(0, timeOf(first) - DAY_MICROS), toTime: timeOf(last) + 2 * DAY_MICROS };
}

export function timeOf(date: string): number {
  return Date.parse(date) * 1000;
}

/** A day without transactions gets the line of the day before it. */
function withDaysBetween(daysOfFile: readonly Day[]): Day[] {
  return daysOfFile.flatMap((day, i) => {
    const days = [day];
    const time = timeOf(day.date);
    const gap = Math.round((timeOf((daysOfFile[i + 1] ?? day).date) - time) / DAY_MICROS);
    for (let n = 1; n < gap; n = n === MAX_GAP_DAYS ? Math.max(n + 1, gap - MAX_GAP_DAYS) : n + 1)
      days.push({ date: dateText(time + n * DAY_MICROS), count: 0, line: day.line });
    return days;
  });
}
