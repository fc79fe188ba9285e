/** The one time zone in which the console shows and takes dates. The browser remembers it. */

export const ZONE_KEY = 'time-zone';

/** The formats are also used outside a browser. */
const browser = (globalThis as { window?: { localStorage: { getItem(key: string): string | null } } }).window;

export const TIME_ZONE = browser?.localStorage.getItem(ZONE_KEY) ?? 'UTC';

/** The parameter for requests with dates. It is left out for UTC, which is the default. */
export const ZONE_PARAMETER: { readonly time_zone?: string } = TIME_ZONE === 'UTC' ? {} : { time_zone: TIME_ZONE };

const OFFSET_FORMAT = new Intl.DateTimeFormat('en', { timeZone: TIME_ZONE, timeZoneName: 'longOffset' });
const NAME_FORMAT = new Intl.DateTimeFormat('en', { timeZone: TIME_ZONE, timeZoneName: 'short' });

/** Returns a Date whose UTC fields are what the zone's clocks show. */
export function clockAt(ms: number): Date {
  const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d\d):(\d\d)/.exec(OFFSET_FORMAT.format(ms)) ?? [];
  return new Date(ms + (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000);
}

/** Returns a short name such as `UTC`, `EDT` or `GMT+9`. */
export function zoneNameAt(ms: number): string {
  return NAME_FORMAT.formatToParts(ms).find(({ type }) => type === 'timeZoneName')?.value ?? TIME_ZONE;
}
