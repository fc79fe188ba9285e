/** Warns of time zones such as IST, which are accepted although their names have several meanings. */
import { zoneWarning } from '../../text/zone-names';
import { type Terminal } from './terminal';

interface ZoneFlags {
  readonly timeZone?: string;
  readonly spendingLimit?: readonly string[];
}

export function warnOfZones({ stderr }: Terminal, names: readonly (string | undefined)[]): void {
  for (const name of new Set(names)) {
    const warning = name && zoneWarning(name);
    if (warning) stderr.write(`ledger: ${warning}\n`);
  }
}

export function zonesOfFlags({ timeZone, spendingLimit = [] }: ZoneFlags): (string | undefined)[] {
  return [timeZone, ...spendingLimit.map((limit) => /time_zone=([^,]*)/.exec(limit)?.[1])];
}
