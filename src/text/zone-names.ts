/** The one parser for the time zone of a request, an option or a spending limit. */

const FIXED_OFFSET_PATTERN = /^(?:UTC|GMT)?([+-])(\d{1,2})(?::?(\d\d))?$/i;

/** Abbreviations that stand for several zones. Each is read as its commonest meaning, which is also the one that Intl has. */
const ACCEPTED_ABBREVIATIONS: ReadonlyMap<string, readonly [zone: string, others: string]> = new Map([
  ['AET', ['Australia/Sydney', 'Australia/Brisbane']],
  ['CNT', ['America/St_Johns', 'Asia/Shanghai']],
  ['CST', ['America/Chicago', 'Asia/Shanghai or America/Havana']],
  ['IST', ['Asia/Kolkata', 'Europe/Dublin or Asia/Jerusalem']],
  ['NET', ['Asia/Yerevan', 'Europe/Amsterdam']],
  ['PNT', ['America/Phoenix', 'Pacific/Pitcairn']],
  ['PRT', ['America/Puerto_Rico', 'Europe/Lisbon']],
  ['VST', ['Asia/Ho_Chi_Minh', 'America/Caracas']],
]);

/**
 * Abbreviations that Intl does not know or takes for an unexpected zone, with the names to suggest. `stored` is Intl's
 * reading, which a spending limit has if version 0.3 stored it under that name.
 */
const REFUSED_ABBREVIATIONS: ReadonlyMap<string, readonly [suggestions: string, stored?: string]> = new Map([
  ['ACT', ['Australia/Sydney, America/Rio_Branco', 'Australia/Darwin']],
  ['ART', ['America/Argentina/Buenos_Aires', 'Africa/Cairo']],
  ['AST', ['America/Halifax, Asia/Riyadh', 'America/Anchorage']],
  ['BST', ['Europe/London', 'Asia/Dhaka']],
  ['CDT', ['America/Chicago or America/Havana']],
  ['ECT', ['America/Guayaquil', 'Europe/Paris']],
  ['GST', ['Asia/Dubai or Atlantic/South_Georgia']],
  ['MIT', ['Pacific/Marquesas', 'Pacific/Apia']],
  ['NST', ['America/St_Johns', 'Pacific/Auckland']],
  ['SST', ['Asia/Singapore, Pacific/Pago_Pago', 'Pacific/Guadalcanal']],
]);

/** Returns how many seconds a zone is ahead of UTC at a time in milliseconds since the Unix epoch. */
export type OffsetLookup = (ms: number) => number;

/** Parses `Europe/Paris`, `UTC` or `+02:00`. If the result is undefined, `zoneProblem` says why. */
export function parseZone(name: string): OffsetLookup | undefined {
  const timeZone = ACCEPTED_ABBREVIATIONS.get(keyOf(name))?.[0] ?? name.trim();
  const [, sign, hours, minutes = '0'] = FIXED_OFFSET_PATTERN.exec(timeZone) ?? [];
  if (sign !== undefined) {
    const offset = secondsOf([sign, hours, minutes]);
    return Number(hours) <= 14 && Number(minutes) < 60 ? () => offset : undefined;
  }
  if (isRefusedAbbreviation(name)) return undefined;
  try {
    const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset', year: 'numeric' });
    return (ms) => secondsOf(/GMT(\D)(\d\d):(\d\d)(?::(\d\d))?/.exec(format.format(ms))?.slice(1) ?? []);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/** Returns Postgres' name for a zone that `parseZone` accepts. */
export function postgresZoneName(name: string): string {
  const timeZone = ACCEPTED_ABBREVIATIONS.get(keyOf(name))?.[0] ?? name.trim();
  const [, sign, hours, minutes = '00'] = FIXED_OFFSET_PATTERN.exec(timeZone) ?? [];
  // Postgres counts an offset towards the west.
  if (sign !== undefined) return `UTC${sign === '+' ? '-' : '+'}${hours}:${minutes}`;
  // Intl resolves some names to old spellings that a server may lack, so it is asked only about abbreviations.
  return timeZone.includes('/') ? timeZone : new Intl.DateTimeFormat('en-US', { timeZone }).resolvedOptions().timeZone;
}

/** Completes a sentence whose subject is a zone that `parseZone` refuses. */
export function zoneProblem(name: string): string {
  const suggestions = REFUSED_ABBREVIATIONS.get(keyOf(name));
  return suggestions === undefined
    ? 'is unknown: write a name such as Europe/Paris, or an offset such as UTC+2'
    : `is ambiguous: write a name such as ${suggestions.join(' or ')}`;
}

/** Returns a warning if the zone is accepted although its name has other meanings. */
export function zoneWarning(name: string): string | undefined {
  const meanings = ACCEPTED_ABBREVIATIONS.get(keyOf(name));
  return meanings && `warning: the time zone ${name} is read as ${meanings[0]}; write that name, or ${meanings[1]}`;
}

export function isRefusedAbbreviation(name: string): boolean {
  return REFUSED_ABBREVIATIONS.has(keyOf(name));
}

/** Returns a name that `parseZone` accepts for the zone of a stored spending limit. */
export function storedZoneName(name: string): string {
  return REFUSED_ABBREVIATIONS.get(keyOf(name))?.[1] ?? name;
}

function keyOf(name: string): string {
  return name.trim().toUpperCase();
}

function secondsOf([sign = '+', hours = '0', minutes = '0', seconds = '0']: readonly (string | undefined)[]): number {
  const size = (Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds);
  return sign === '+' || size === 0 ? size : -size;
}
