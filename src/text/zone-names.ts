/** The one parser for the time zone of a request, an option or a spending limit. */

const FIXED_OFFSET_PATTERN = /^(?:UTC|GMT)?([+-])(\d{1,2})(?::?(\d\d))?$/i;

/**
 * Abbreviations that have several meanings, with the names to suggest. EST and MST are among them, because people use them
 * all year, whereas Intl gives them no summer time. `stored` is Intl's reading, which earlier releases gave to the name.
 */
const AMBIGUOUS_ZONES: ReadonlyMap<string, readonly [suggestions: string, stored?: string]> = new Map([
  ['ACT', ['Australia/Sydney, America/Rio_Branco', 'Australia/Darwin']],
  ['AET', ['Australia/Brisbane', 'Australia/Sydney']],
  ['ART', ['America/Argentina/Buenos_Aires', 'Africa/Cairo']],
  ['AST', ['America/Halifax, Asia/Riyadh', 'America/Anchorage']],
  ['BST', ['Europe/London', 'Asia/Dhaka']],
  ['CDT', ['America/Chicago or America/Havana']],
  ['CNT', ['Asia/Shanghai', 'America/St_Johns']],
  ['CST', ['Asia/Shanghai, America/Havana', 'America/Chicago']],
  ['ECT', ['America/Guayaquil', 'Europe/Paris']],
  ['EST', ['America/New_York', 'America/Panama']],
  ['GST', ['Asia/Dubai or Atlantic/South_Georgia']],
  ['IST', ['Europe/Dublin, Asia/Jerusalem', 'Asia/Kolkata']],
  ['MIT', ['Pacific/Marquesas', 'Pacific/Apia']],
  ['MST', ['America/Denver, Asia/Kuala_Lumpur', 'America/Phoenix']],
  ['NET', ['Europe/Amsterdam', 'Asia/Yerevan']],
  ['NST', ['America/St_Johns', 'Pacific/Auckland']],
  ['PNT', ['Pacific/Pitcairn', 'America/Phoenix']],
  ['PRT', ['Europe/Lisbon', 'America/Puerto_Rico']],
  ['PST', ['Asia/Manila', 'America/Los_Angeles']],
  ['SST', ['Asia/Singapore, Pacific/Pago_Pago', 'Pacific/Guadalcanal']],
  ['VST', ['America/Caracas', 'Asia/Ho_Chi_Minh']],
]);

/** Why a day was not read. The server and the client both say so. */
export const DIFFERENT_ZONES_MESSAGE =
  'The request has a day or a time without a zone, and the ledgers that it may concern have different time zones. ' +
  'Name one ledger, or give a time zone.';

/** Returns how many seconds a zone is ahead of UTC at a time in milliseconds since the Unix epoch. */
export type OffsetLookup = (ms: number) => number;

/** Parses `Europe/Paris`, `UTC` or `+02:00`. If the result is undefined, `zoneProblem` says why. */
export function parseZone(name: string): OffsetLookup | undefined {
  const timeZone = name.trim();
  const [, sign, hours, minutes = '0'] = FIXED_OFFSET_PATTERN.exec(timeZone) ?? [];
  if (sign !== undefined) {
    const offset = secondsOf([sign, hours, minutes]);
    return Number(hours) <= 14 && Number(minutes) < 60 ? () => offset : undefined;
  }
  if (isAmbiguousZone(name)) return undefined;
  try {
    const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset', year: 'numeric' });
    return (ms) => secondsOf(/GMT(\D)(\d\d):(\d\d)(?::(\d\d))?/.exec(format.format(ms))?.slice(1) ?? []);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

export function isFixedOffset(name: string): boolean {
  return FIXED_OFFSET_PATTERN.test(name.trim());
}

/** Returns the spelling in which a ledger stores a zone that `parseZone` accepts. Postgres, Python and Go know it too. */
export function usualZoneName(name: string): string {
  const timeZone = name.trim();
  const [, sign, hours = '', minutes = '00'] = FIXED_OFFSET_PATTERN.exec(timeZone) ?? [];
  if (sign !== undefined)
    return secondsOf([sign, hours, minutes]) === 0 ? 'UTC' : `${sign}${hours.padStart(2, '0')}:${minutes}`;
  const resolved = new Intl.DateTimeFormat('en-US', { timeZone }).resolvedOptions().timeZone;
  // Intl corrects the case of letters, but it also resolves some names to old spellings, such as Asia/Calcutta.
  const isNewerName = resolved.includes('/') && resolved.toLowerCase() !== timeZone.toLowerCase();
  return isNewerName && /^[A-Z][a-z]+(?:\/[A-Z][a-z]\w*)+$/.test(timeZone) ? timeZone : resolved;
}

/** Returns Postgres' name for a zone that `parseZone` accepts. */
export function postgresZoneName(name: string): string {
  const timeZone = name.trim();
  const [, sign, hours = '', minutes = '00'] = FIXED_OFFSET_PATTERN.exec(timeZone) ?? [];
  // Postgres counts an offset towards the west. It would also take a leading `UTC` as an abbreviation for this zone.
  if (sign !== undefined)
    return `<${sign}${hours.padStart(2, '0')}${minutes}>${sign === '+' ? '-' : '+'}${hours}:${minutes}`;
  // Intl resolves some names to old spellings that a server may lack, so it is asked only about abbreviations.
  return timeZone.includes('/') ? timeZone : new Intl.DateTimeFormat('en-US', { timeZone }).resolvedOptions().timeZone;
}

/** Completes a sentence whose subject is a zone that `parseZone` refuses. */
export function zoneProblem(name: string): string {
  const suggestions = AMBIGUOUS_ZONES.get(keyOf(name));
  return suggestions === undefined
    ? 'is unknown: write a name such as Europe/Paris, or an offset such as UTC+2'
    : `is ambiguous: write a name such as ${suggestions.join(' or ')}`;
}

export function isAmbiguousZone(name: string): boolean {
  return AMBIGUOUS_ZONES.has(keyOf(name));
}

/** Returns a name that `parseZone` accepts for the zone of a stored spending limit or request. */
export function storedZoneName(name: string): string {
  return AMBIGUOUS_ZONES.get(keyOf(name))?.[1] ?? name;
}

function keyOf(name: string): string {
  return name.trim().toUpperCase();
}

function secondsOf([sign = '+', hours = '0', minutes = '0', seconds = '0']: readonly (string | undefined)[]): number {
  const size = (Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds);
  return sign === '+' || size === 0 ? size : -size;
}
