/** The one parser for the time zone of a request, an option or a spending limit. */

const FIXED_OFFSET_PATTERN = /^(?:UTC|GMT)?([+-])(\d{1,2})(?::?(\d\d))?$/i;

/**
 * Abbreviations that stand for several zones, or that Intl takes for an unexpected one, with the names to suggest. Intl
 * reads BST as Bangladesh, AST as Alaska and ART as Egypt.
 */
const AMBIGUOUS_ABBREVIATIONS: ReadonlyMap<string, string> = new Map([
  ['ACT', 'Australia/Darwin, Australia/Sydney or America/Rio_Branco'],
  ['AET', 'Australia/Sydney or Australia/Brisbane'],
  ['ART', 'America/Argentina/Buenos_Aires or Africa/Cairo'],
  ['AST', 'America/Halifax, Asia/Riyadh or America/Anchorage'],
  ['BST', 'Europe/London or Asia/Dhaka'],
  ['CDT', 'America/Chicago or America/Havana'],
  ['CNT', 'America/St_Johns or Asia/Shanghai'],
  ['CST', 'America/Chicago, Asia/Shanghai or America/Havana'],
  ['ECT', 'America/Guayaquil or Europe/Paris'],
  ['GST', 'Asia/Dubai or Atlantic/South_Georgia'],
  ['IST', 'Asia/Kolkata, Europe/Dublin or Asia/Jerusalem'],
  ['MIT', 'Pacific/Marquesas or Pacific/Apia'],
  ['NET', 'Asia/Yerevan or Europe/Amsterdam'],
  ['NST', 'America/St_Johns or Pacific/Auckland'],
  ['PNT', 'Pacific/Pitcairn or America/Phoenix'],
  ['PRT', 'America/Puerto_Rico or Europe/Lisbon'],
  ['SST', 'Asia/Singapore, Pacific/Pago_Pago or Pacific/Guadalcanal'],
  ['VST', 'Asia/Ho_Chi_Minh or America/Caracas'],
]);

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
  if (AMBIGUOUS_ABBREVIATIONS.has(timeZone.toUpperCase())) return undefined;
  try {
    const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset', year: 'numeric' });
    return (ms) => secondsOf(/GMT(\D)(\d\d):(\d\d)(?::(\d\d))?/.exec(format.format(ms))?.slice(1) ?? []);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/** Completes a sentence whose subject is a zone that `parseZone` refuses. */
export function zoneProblem(name: string): string {
  const suggestions = AMBIGUOUS_ABBREVIATIONS.get(name.trim().toUpperCase());
  return suggestions === undefined
    ? 'is unknown: write a name such as Europe/Paris, or an offset such as UTC+2'
    : `is ambiguous: write a name such as ${suggestions}`;
}

function secondsOf([sign = '+', hours = '0', minutes = '0', seconds = '0']: readonly (string | undefined)[]): number {
  const size = (Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds);
  return sign === '+' || size === 0 ? size : -size;
}
