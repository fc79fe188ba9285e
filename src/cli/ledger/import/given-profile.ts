import { type ProfileAndFlags } from '../../../books/import-files/import-input';
import { type ImportOptions } from './import-options';
import { type ImportProfile, PROFILE_SCHEMA, withFlags } from '../../../books/import-files/profiles/import-profile';
import { loadProfile } from './profile-files';
import { type Terminal } from '../terminal';
import { zoneOfEnvironment } from '../zoned-times';

/**
 * Returns the settings given as flags, and the profile named by `--profile`. Every profile key has a flag of the same
 * name.
 */
export function profileFromOptions(options: Pick<ImportOptions, 'profile' | 'sheet'>): ProfileAndFlags {
  const optionValues = options as Readonly<Record<string, unknown>>;
  const flags = Object.keys(PROFILE_SCHEMA.shape).map((flag) => [
    flag,
    optionValues[flag.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())],
  ]);
  return {
    baseProfile: options.profile === undefined ? {} : loadProfile(options.profile),
    flags: Object.fromEntries(flags.filter(([, value]) => value !== undefined)) as ImportProfile,
  };
}

/** Adds the zone of the environment, unless the options name a zone or a column of UTC times, as Stripe's profile does. */
export function withEnvironmentZone({ baseProfile, flags }: ProfileAndFlags, terminal: Terminal): ProfileAndFlags {
  const profile = withFlags(baseProfile, flags);
  const [dateColumn = ''] = [profile.map?.['effective_time'] ?? []].flat();
  const zone = profile['time-zone'] !== undefined || /utc/i.test(dateColumn) ? undefined : zoneOfEnvironment(terminal);
  return { baseProfile, flags: zone === undefined ? flags : { ...flags, 'time-zone': zone } };
}
