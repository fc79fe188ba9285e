/** Parses the dates of a CSV file, which may put either the day or the month first. */
import { calendarMicros, readTime } from '../../../text/time-text';
import { UsageError } from '../../../errors/command-errors';
import { missingOption } from '../needs';
import { Calendar } from '../../../text/calendar';
import { foldText } from '../statement/words';
import { type Example } from './amount-format';
import { parseZone } from '../../../text/zone-names';
import { columnName, type HeaderMapping } from '../profiles/column-mapping';

const LANGUAGES = ['en', 'de', 'de-AT', 'fr', 'es', 'it', 'nl', 'pt', 'sv', 'da', 'pl'];

let cachedMonthNumbers: ReadonlyMap<string, number> | undefined;

/** Returns the number of a month, given its full or abbreviated name in a common European language. */
export function monthNumberOf(name: string): number | undefined {
  return (cachedMonthNumbers ??= buildMonthNameTable()).get(foldText(name));
}

/**
 * Maps each prefix of a month name to its month. A prefix must have at least three letters and be unambiguous. For
 * example, French `jui` is excluded because it matches two months.
 */
function buildMonthNameTable(): ReadonlyMap<string, number> {
  const monthByName = new Map([
    ['mrz', 3],
    ['mrt', 3],
  ]);
  const ambiguousPrefixes = new Set<string>();
  for (const language of LANGUAGES) {
    const format = new Intl.DateTimeFormat(language, { month: 'long', timeZone: 'UTC' });
    for (let month = 1; month <= 12; month++) {
      const name = foldText(format.format(Date.UTC(2000, month - 1)));
      for (let length = 3; length <= name.length; length++) {
        const prefix = name.slice(0, length);
        if ((monthByName.get(prefix) ?? month) !== month) ambiguousPrefixes.add(prefix);
        monthByName.set(prefix, month);
      }
    }
  }
  return new Map([...monthByName].filter(([name]) => !ambiguousPrefixes.has(name)));
}

export const DATE_ORDERS = ['ymd', 'dmy', 'mdy'] as const;
export type DateOrder = (typeof DATE_ORDERS)[number];

const NUMERIC_DATE = /^(\d{1,2})([/.-])(\d{1,2})\2(\d{4}|\d\d)(?:[ ,T]+(.+))?$/;
/** Matches dates with a month name, such as `23-Jan-25`, `23. März 2025`, `23JAN2025` and `January 23rd, 2025`. */
const DATE_WITH_MONTH_NAME =
  /^(?:(\d{1,2})\.?(?:st|nd|rd|th)?[ /-]?(?:de )?(\p{L}{3,})\.?,?[ /-]?(?:de )?|(\p{L}{3,})\.?[ /-](\d{1,2})(?:st|nd|rd|th)?,?[ /-])(\d{4}|\d\d)(?:[ ,]+(.+))?$/iu;
const YEAR_FIRST_PATTERN = /^((?:19|20)\d\d)(?:(\d\d)(\d\d)|\.(\d\d?)\.(\d\d?)\.?)(?: +(.+))?$/;
const WEEKDAY_PATTERN = /^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*\.?,? +/i;
const AM_PM_TIME_PATTERN = /^(\d{1,2})(:\d\d(?::\d\d(?:[.,]\d+)?)?) *([AP])\.?M\.?( *[+-]\d\d:\d\d)?$/i;

/** Returns whether a cell looks like a date, in any field order, rather than free text. */
export function looksLikeDate(text: string): boolean {
  const withoutWeekday = text.replace(WEEKDAY_PATTERN, '');
  return /^\d+(?:[-/.]\d|T\d|[-/.]?$| \d)/.test(withoutWeekday) || DATE_WITH_MONTH_NAME.test(withoutWeekday);
}

/** Returns whether a cell is a date that exists, with the day or the month first. */
export function isCalendarDate(text: string): boolean {
  return (
    looksLikeDate(text) && !/^(?!\d{8}$)\d+$/.test(text) && EITHER_ORDER.some((format) => format.localTime(text) > 0)
  );
}

/** Uses all dates in a file to detect whether the day or the month comes first, then parses the dates. */
export class DateFormat {
  private dayFirstExample: Example | undefined;
  private monthFirstExample: Example | undefined;
  private ambiguousExample: Example | undefined;
  /** A number that would be read as microseconds, but is far more likely a date, or seconds or days since an epoch. */
  private numberExample: Example | undefined;
  private localTimeExample: Example | undefined;
  /** The readers of tables set this when they have the header. */
  title: TitleZone = {};
  /** Whether any row has a date. */
  hasDates = false;
  /** Caches the last result, because consecutive rows often have the same date. */
  private lastParsedDate: { readonly dateText: string; readonly time: number | string } | undefined;
  private lastLocalTime: { readonly dateText: string; readonly time: number } | undefined;

  /**
   * @param order the value of `--dates`
   * @param zone time zone for times that don't specify one (default: UTC)
   * @param acceptsCompactDates whether `20240531` is a date. In the ledger's own format, a plain number is in
   * microseconds.
   */
  constructor(
    private order: DateOrder | undefined,
    readonly zone: Calendar | undefined,
    private readonly acceptsCompactDates: boolean,
  ) {}

  learn(dateText: string, line: number): void {
    const text = dateText.trim().replace(WEEKDAY_PATTERN, '');
    this.hasDates ||= text !== '';
    if (this.title.doubt && !this.localTimeExample && isLocalTime(text)) this.localTimeExample = { line, text };
    const isCompact = (this.acceptsCompactDates || this.order === 'ymd') && YEAR_FIRST_PATTERN.test(text);
    if (/^\d{5,13}$/.test(text) && !isCompact) this.numberExample ??= { line, text };
    const [, first = '', separator, second = '', year = ''] = NUMERIC_DATE.exec(text) ?? [];
    if (separator === undefined) return;
    const mayBeginWithYear = year.length === 2 && Number(year) <= 31 && separator !== '.' && Number(second) <= 12;
    if (mayBeginWithYear) {
      this.ambiguousExample ??= { line, text };
      return;
    }
    // A date with dots has the day first, because no country uses dots with the month first.
    if (separator === '.' || Number(first) > 12) this.dayFirstExample ??= { line, text };
    else if (Number(second) > 12) this.monthFirstExample ??= { line, text };
    else if (first !== second) this.ambiguousExample ??= { line, text };
  }

  /** Chooses the date order. Throws a UsageError if the file is ambiguous. */
  decide(): void {
    const { dayFirstExample, monthFirstExample, ambiguousExample, numberExample } = this;
    if (numberExample) {
      const { text, line } = numberExample;
      if (YEAR_FIRST_PATTERN.test(text))
        throw missingOption(`${text} is a date without separators`, { '--dates ymd': '' }, line);
      throw new UsageError(`import: line ${line}: the time ${text} would be microseconds in 1970; write it as a date`);
    }
    if (this.localTimeExample && !this.zone) {
      const choices = { '--time-zone ZONE': 'with the name of that zone, such as America/New_York' };
      throw missingOption(this.title.doubt!, choices, this.localTimeExample.line);
    }
    // With the wrong order, the ambiguous dates would be booked in other months.
    const provesDay = dayFirstExample && parseInt(dayFirstExample.text, 10) > 12 ? dayFirstExample : undefined;
    const contrary = ambiguousExample && (this.order === 'dmy' ? monthFirstExample : this.order === 'mdy' && provesDay);
    if (dayFirstExample && monthFirstExample && (this.order === undefined || contrary)) {
      const examples = `line ${dayFirstExample.line} has ${dayFirstExample.text}, line ${monthFirstExample.line} has ${monthFirstExample.text}`;
      throw new UsageError(`import: dates are written in two ways: ${examples}; correct the file`);
    }
    if (contrary) {
      const choices = { [`--dates ${monthFirstExample ? 'mdy' : 'dmy'}`]: '' };
      throw missingOption(`${contrary.text} is not in the order ${this.order}`, choices, contrary.line);
    }
    if (this.order !== undefined) return;
    if (ambiguousExample && !dayFirstExample && !monthFirstExample) {
      const { text, line } = ambiguousExample;
      const choices = {
        '--dates dmy': 'if the day comes first',
        ...(parseInt(text, 10) <= 12 && { '--dates mdy': 'if the month comes first' }),
        ...(NUMERIC_DATE.exec(text)![4]!.length === 2 && { '--dates ymd': 'if the year comes first' }),
      };
      throw missingOption(`${text} is an ambiguous date`, choices, line);
    }
    this.order = monthFirstExample ? 'mdy' : 'dmy';
  }

  /** The `--dates` option that was inferred from other rows. Undefined if the file has no ambiguous dates. */
  get inferredOption(): string | undefined {
    return this.ambiguousExample && `--dates ${this.order ?? 'dmy'}`;
  }

  /** Parses a date. Returns microseconds since the Unix epoch, or an error message. */
  read(dateText: string): number | string {
    if (this.lastParsedDate?.dateText !== dateText) this.lastParsedDate = { dateText, time: this.parse(dateText) };
    return this.lastParsedDate.time;
  }

  private parse(dateText: string): number | string {
    const written = dateText.trim().replace(WEEKDAY_PATTERN, '');
    const usualZone = this.title.zone && isLocalTime(written) ? this.title.zone : this.zone;
    const { text, name, zone = usualZone } = splitZone(written, this.zone);
    if (name !== undefined && !zone) {
      return `${JSON.stringify(dateText)} has the zone ${name}, which is unknown or ambiguous: add --time-zone, such as Europe/London`;
    }
    const iso = this.iso(text) ?? text;
    return zone ? zone.readTime(iso) : readTime(iso);
  }

  /** Returns the wall-clock time in the text, ignoring `--time-zone`, or 0 if the text is not a valid time. */
  localTime(dateText: string): number {
    if (this.lastLocalTime?.dateText === dateText) return this.lastLocalTime.time;
    const { text } = splitZone(dateText.trim().replace(WEEKDAY_PATTERN, ''));
    const micros = readTime(this.iso(text) ?? text);
    this.lastLocalTime = { dateText, time: typeof micros === 'number' ? micros : 0 };
    return this.lastLocalTime.time;
  }

  private iso(text: string): string | undefined {
    const digits = YEAR_FIRST_PATTERN.exec(text);
    if (digits && (this.order === 'ymd' || this.acceptsCompactDates || text.includes('.'))) {
      return toIsoText(digits[1], digits[2] ?? digits[4], digits[3] ?? digits[5], digits[6]);
    }
    const numericDateMatch = NUMERIC_DATE.exec(text);
    if (numericDateMatch) {
      const [, first = '', , second, last = '', clock] = numericDateMatch;
      if (this.order === 'ymd') return last.length === 2 ? toIsoText(fullYear(first), second, last, clock) : undefined;
      const year = fullYear(last);
      return this.order === 'mdy' ? toIsoText(year, first, second, clock) : toIsoText(year, second, first, clock);
    }
    const [, day, month, otherMonth, otherDay, year = '', clock] = DATE_WITH_MONTH_NAME.exec(text) ?? [];
    const monthNumber = year === '' ? undefined : monthNumberOf(month ?? otherMonth ?? '');
    if (monthNumber === undefined) return undefined;
    if (this.order === 'ymd' && day !== undefined && year.length === 2)
      return toIsoText(fullYear(day), String(monthNumber), year, clock);
    return toIsoText(fullYear(year), String(monthNumber), day ?? otherDay, clock);
  }
}

const EITHER_ORDER = (['dmy', 'mdy'] as const).map((order) => new DateFormat(order, undefined, true));

/** Expands a two-digit year: `24` is 2024 and `85` is 1985, because the ledger stores no times before 1970. */
export function fullYear(digits: string): string {
  if (digits.length > 2) return digits;
  return Number(digits) < 70 ? `20${digits.padStart(2, '0')}` : `19${digits}`;
}

function toIsoText(year = '', month = '', day = '', clock?: string): string | undefined {
  const date = `${year}-${month}-${day}`;
  if (calendarMicros(date) === undefined) return undefined;
  if (clock === undefined) return date;
  const [, hour, rest = '', meridiem, zone = ''] = AM_PM_TIME_PATTERN.exec(clock) ?? [];
  if (hour === undefined) return `${date} ${clock}`;
  return `${date} ${(Number(hour) % 12) + (meridiem?.toLowerCase() === 'p' ? 12 : 0)}${rest}${zone}`;
}

// Reads the zone that follows a time in a cell. An abbreviation there states the offset of that one time.

/** Zone abbreviations. RFC 5322 defines the American abbreviations, and the others are unambiguous worldwide. */
const ABBREVIATIONS: Readonly<Record<string, string>> = {
  EST: '-05:00',
  EDT: '-04:00',
  CST: '-06:00',
  CDT: '-05:00',
  MST: '-07:00',
  MDT: '-06:00',
  PST: '-08:00',
  PDT: '-07:00',
  WET: '+00:00',
  WEST: '+01:00',
  CET: '+01:00',
  CEST: '+02:00',
  EET: '+02:00',
  EEST: '+03:00',
  MEZ: '+01:00',
  MESZ: '+02:00',
  MSK: '+03:00',
  SAST: '+02:00',
  HKT: '+08:00',
  SGT: '+08:00',
  JST: '+09:00',
  KST: '+09:00',
  AWST: '+08:00',
  ACST: '+09:30',
  ACDT: '+10:30',
  AEST: '+10:00',
  AEDT: '+11:00',
  NZST: '+12:00',
  NZDT: '+13:00',
  BRT: '-03:00',
  AKST: '-09:00',
  AKDT: '-08:00',
  HST: '-10:00',
};

const TRAILING_ZONE = /(?<=[\dM]) +\(?((?:UTC|GMT)[+-][\d:]+|[A-Z]{3,4}|[A-Z]+(?:\/[\w+-]+){1,2})\)?$/i;
const CLOCK_PATTERN = /\d:\d\d/;
const OFFSET_PATTERN = /:\d\d(?:[.,]\d+)? ?(?:Z|[+-]\d\d(?::?\d\d)?)$/i;
/** Size limit of the zone cache. There are about 600 zone names. */
const MAX_ZONES = 1000;
/** China and Taiwan also write CST, so only `--time-zone` tells it apart from the American zone. */
const CHINA_OFFSET_MICROS = 8 * 3_600_000_000;
const zones = new Map<string, Calendar | undefined>();

export interface ZonedText {
  /** The text without the zone name. */
  readonly text: string;
  readonly name?: string;
  /**
   * Undefined if the text has no zone name, if the name is unknown, or if the name stands for several zones (as BST and
   * IST do).
   */
  readonly zone?: Calendar | undefined;
}

/** Separates a trailing zone name from a time, as in `07:45 PST`, `07:45 GMT+1` and `07:45 America/Los_Angeles`. */
export function splitZone(text: string, fileZone?: Calendar): ZonedText {
  const zoneMatch = TRAILING_ZONE.exec(text);
  const name = zoneMatch?.[1];
  if (!zoneMatch || name === undefined) return { text };
  if (name.toUpperCase() === 'CST' && (fileZone === undefined || fileZone.localTime(0) === CHINA_OFFSET_MICROS))
    return { text: text.slice(0, zoneMatch.index), name, zone: fileZone };
  if (!zones.has(name) && zones.size < MAX_ZONES) zones.set(name, zoneNamed(name));
  return { text: text.slice(0, zoneMatch.index), name, zone: zones.get(name) };
}

/** Whether a text is a time of day without a zone. A date without a time is a day of the books, in any zone. */
export function isLocalTime(text: string): boolean {
  return CLOCK_PATTERN.test(text) && !OFFSET_PATTERN.test(text) && splitZone(text).name === undefined;
}

function zoneNamed(name: string): Calendar | undefined {
  const offset = /^(?:UTC|GMT)$/i.test(name) ? '+00:00' : ABBREVIATIONS[name.toUpperCase()];
  if (offset === undefined && /^[A-Z]+$/i.test(name)) return undefined;
  return parseZone(offset ?? name) && new Calendar(offset ?? name);
}

// What the title of a column of times says about their zone.

const ZONE_NAME_PATTERN = /(?:UTC|GMT)[+-][\d:]+|[A-Z][a-z]+(?:\/[A-Z][\w-]+){1,2}/;
const ABBREVIATION_PATTERN = /\b[A-Z]{3,4}\b/g;
/** `splitZone` knows neither the zones that include summer time nor those whose abbreviation is ambiguous. */
const OPEN_ABBREVIATION_PATTERN = /\b(?:[PMCE]T|[BCI]ST)\b/;

export interface TitleZone {
  readonly zone?: Calendar | undefined;
  /** Why the times are not in UTC, if only `--time-zone` can give their zone. */
  readonly doubt?: string;
}

export function zoneOfTitle(header: HeaderMapping): TitleZone {
  const title = header.columnOfField('effective_time')?.title;
  if (title === undefined || header.isDecided('time_zone')) return {};
  const zoneOf = (name = ''): Calendar | undefined => splitZone(`0:00 ${name}`).zone;
  const zone = zoneOf(ZONE_NAME_PATTERN.exec(title)?.[0]) ?? (/utc(?![a-z])/i.test(title) ? zoneOf('UTC') : undefined);
  if (zone) return { zone };
  // A title keeps its PST all year, so it does not state the offset of each time.
  const isAbbreviated = title.match(ABBREVIATION_PATTERN)?.some((name) => name !== 'GMT' && zoneOf(name));
  if (isAbbreviated || OPEN_ABBREVIATION_PATTERN.test(title)) return { doubt: `the column ${title} has local times` };
  const isStripeReport = header.columns.some(({ name }) => name === 'balance_transaction_id');
  return isStripeReport && /^(?:created|effective_at)$/.test(columnName(title))
    ? { doubt: `Stripe writes the column ${title} in the zone that was chosen for the report` }
    : {};
}
