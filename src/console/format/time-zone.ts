/**
 * The time zone in which the console shows and takes dates: the one that the user has chosen, which the browser remembers,
 * or else that of the ledger on the page.
 */

export const ZONE_KEY = 'time-zone';

/** The formats are also used outside a browser. */
const browser = (globalThis as { window?: { localStorage: { getItem(key: string): string | null } } }).window;

export const CHOSEN_ZONE = browser?.localStorage.getItem(ZONE_KEY) ?? undefined;

/** The parameter for a write, whose ledger need not be that of the page. Without it, the node uses the ledger's zone. */
export const CHOSEN_ZONE_PARAMETER: { readonly time_zone?: string } = CHOSEN_ZONE ? { time_zone: CHOSEN_ZONE } : {};

function formatsOf(timeZone: string, hasLedgerZones: boolean) {
  return {
    timeZone,
    hasLedgerZones,
    offset: new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' }),
    name: new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'short' }),
  };
}

let shown = formatsOf(CHOSEN_ZONE ?? 'UTC', false);

/** @param hasLedgerZones whether any ledger has another zone than UTC */
export function showLedgerZone(zone: string, hasLedgerZones: boolean): void {
  const name = CHOSEN_ZONE ?? zone;
  if (name !== shown.timeZone || hasLedgerZones !== shown.hasLedgerZones) shown = formatsOf(name, hasLedgerZones);
}

export function shownZone(): string {
  return shown.timeZone;
}

/** Names the zone of a request with CHOSEN_ZONE_PARAMETER. */
export function zoneOfWrites(): string {
  return CHOSEN_ZONE ?? (shown.hasLedgerZones ? "the ledger's zone" : 'UTC');
}

/** The parameter for reads with dates. It is left out as long as everything is in UTC. */
export function zoneParameter(): { readonly time_zone?: string } {
  return shown.timeZone === 'UTC' && !shown.hasLedgerZones ? {} : { time_zone: shown.timeZone };
}

/** Returns a Date whose UTC fields are what the zone's clocks show. */
export function clockAt(ms: number): Date {
  const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d\d):(\d\d)/.exec(shown.offset.format(ms)) ?? [];
  return new Date(ms + (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000);
}

/** Returns a short name such as `UTC`, `EDT` or `GMT+9`. */
export function zoneNameAt(ms: number): string {
  return shown.name.formatToParts(ms).find(({ type }) => type === 'timeZoneName')?.value ?? shown.timeZone;
}
