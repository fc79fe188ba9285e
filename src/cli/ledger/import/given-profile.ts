import { type ProfileAndFlags, withDefaultZone } from '../../../books/import-files/import-input';
import { type ImportOptions } from './import-options';
import { type ImportProfile, PROFILE_SCHEMA } from '../../../books/import-files/profiles/import-profile';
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

export function withEnvironmentZone(given: ProfileAndFlags, terminal: Terminal): ProfileAndFlags {
  return withDefaultZone(given, () => zoneOfEnvironment(terminal));
}
