/** Reads the zone that follows a time in a cell. An abbreviation there states the offset of that one time. */
import { Calendar } from '../../../text/calendar';
import { parseZone } from '../../../text/zone-names';
import { columnName, type HeaderMapping } from '../profiles/column-mapping';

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
