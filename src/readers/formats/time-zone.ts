/** Resolves time zone offsets for times that are written without one. */
import { calendarMicros, dateText, readTime } from '../../text/time-text';
import { UsageError } from '../../errors/command-errors';

const FIXED_OFFSET_PATTERN = /^(?:UTC|GMT)?([+-])(\d{1,2})(?::?(\d\d))?$/i;
const MS_PER_HOUR = 3_600_000;
const SECONDS_PER_DAY = 86_400;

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
/** Size limit of the zone cache. There are about 600 zone names. */
const MAX_ZONES = 1000;
const zones = new Map<string, TimeZone | undefined>();

export interface ZonedText {
  /** The text without the zone name. */
  readonly text: string;
  readonly name?: string;
  /**
   * Undefined if the text has no zone name, if the name is unknown, or if the name stands for several zones (as BST and
   * IST do).
   */
  readonly zone?: TimeZone | undefined;
}

/** Separates a trailing zone name from a time, as in `07:45 PST`, `07:45 GMT+1` and `07:45 America/Los_Angeles`. */
export function splitZone(text: string): ZonedText {
  const zoneMatch = TRAILING_ZONE.exec(text);
  const name = zoneMatch?.[1];
  if (!zoneMatch || name === undefined) return { text };
  if (!zones.has(name) && zones.size < MAX_ZONES) zones.set(name, zoneNamed(name));
  return { text: text.slice(0, zoneMatch.index), name, zone: zones.get(name) };
}

function zoneNamed(name: string): TimeZone | undefined {
  const offset = /^(?:UTC|GMT)$/i.test(name) ? '+00:00' : ABBREVIATIONS[name.toUpperCase()];
  // Reject other abbreviations, because Intl would guess: it reads BST as Bangladesh.
  if (offset === undefined && /^[A-Z]+$/i.test(name)) return undefined;
  try {
    return new TimeZone(offset ?? name);
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}

/** A time zone as given to `--time-zone`, such as `Europe/Paris`, `UTC` or `+02:00`. */
export class TimeZone {
  private readonly fixedOffset: string | undefined;
  private readonly offsetFormat: Intl.DateTimeFormat | undefined;
  /** Caches the offset of the most recently used hour, because consecutive rows have similar times. */
  private lastOffsetLookup = { hour: Number.NaN, offset: '' };

  constructor(name: string) {
    const [, sign, hours = '', minutes = '00'] = FIXED_OFFSET_PATTERN.exec(name.trim()) ?? [];
    if (sign !== undefined && Number(hours) <= 14 && Number(minutes) < 60) {
      this.fixedOffset = `${sign}${hours.padStart(2, '0')}:${minutes}`;
      return;
    }
    try {
      this.offsetFormat = new Intl.DateTimeFormat('en-US', { timeZone: name.trim(), timeZoneName: 'longOffset' });
    } catch {
      throw new UsageError(`--time-zone: "${name}" is unknown: write a name such as Europe/Paris, or +02:00`);
    }
  }

  /**
   * Appends the zone's offset to a time, unless the time already has an offset. `text` must be in the format that
   * `readTime` accepts.
   */
  withOffset(text: string): string {
    let localTime: number | undefined;
    calendarMicros(text, (clock) => (localTime = clock) * 0);
    if (localTime === undefined) return text;
    return `${/\d[T ] *\d/i.test(text) ? text : `${text} 00:00`}${this.offsetAtLocalTime(localTime)}`;
  }

  /** Returns the local date of a time in microseconds since the Unix epoch, as in `2026-12-31`. */
  dateAt(micros: number): string {
    const offset = this.fixedOffset ?? this.offsetAtInstant(Math.floor(micros / 1000));
    return dateText(micros + offsetToMs(offset) * 1000);
  }

  /**
   * Returns the first microsecond of a local date. It is found by bisection, because daylight saving time skips or
   * repeats midnight in some zones.
   */
  startOf(date: string): number {
    const utcSeconds = Date.parse(date) / 1000;
    let [before, within] = [utcSeconds - SECONDS_PER_DAY, utcSeconds + SECONDS_PER_DAY];
    while (within - before > 1) {
      const middle = Math.floor((before + within) / 2);
      if (this.dateAt(middle * 1_000_000) < date) before = middle;
      else within = middle;
    }
    return within * 1_000_000;
  }

  /** Like the function `readTime`, except that a day or time without an offset is in this zone. */
  readTime(text: string): number | string {
    const asUtc = readTime(text);
    const withOffset = this.withOffset(text.trim());
    if (typeof asUtc === 'string' || withOffset === text.trim()) return asUtc;
    return asUtc % (SECONDS_PER_DAY * 1_000_000) === 0 ? this.startOf(dateText(asUtc)) : readTime(withOffset);
  }

  /**
   * Returns the zone's UTC offset at a local time.
   * @param localTime the local wall-clock time, in milliseconds as if it were UTC
   */
  private offsetAtLocalTime(localTime: number): string {
    if (this.fixedOffset !== undefined) return this.fixedOffset;
    const hour = Math.floor(localTime / MS_PER_HOUR);
    if (hour !== this.lastOffsetLookup.hour) {
      // Look up the offset twice: near a daylight saving change, the first guess may be from the wrong side of the
      // change.
      const guessedOffset = this.offsetAtInstant(localTime);
      this.lastOffsetLookup = { hour, offset: this.offsetAtInstant(localTime - offsetToMs(guessedOffset)) };
    }
    return this.lastOffsetLookup.offset;
  }

  private offsetAtInstant(instant: number): string {
    const parts = this.offsetFormat?.formatToParts(instant) ?? [];
    const name = parts.find(({ type }) => type === 'timeZoneName')?.value ?? '';
    return name.replace('GMT', '') || '+00:00';
  }
}

function offsetToMs(offset: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = offset.slice(1).split(':').map(Number);
  return (offset.startsWith('-') ? -1000 : 1000) * ((hours * 60 + minutes) * 60 + seconds);
}
