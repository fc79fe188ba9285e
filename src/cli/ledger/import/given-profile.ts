import { isUtf8 } from 'node:buffer';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import { type ProfileAndFlags, withDefaultZone } from '../../../books/import-files/import-input';
import {
  BUILT_IN_PROFILES,
  type ImportProfile,
  parseProfile,
  PROFILE_SCHEMA,
} from '../../../books/import-files/profiles/import-profile';
import { type Terminal, UsageError } from '../terminal';
import { zoneOfEnvironment } from '../zoned-times';
import { type ImportOptions } from './import-options';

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

/**
 * Loads an import profile.
 * @param name the name of a built-in profile, or the path of a profile file
 */
function loadProfile(name: string): ImportProfile {
  const builtInProfile = BUILT_IN_PROFILES.get(name);
  if (builtInProfile) return builtInProfile;
  if (!existsSync(name)) {
    const builtInNames = [...BUILT_IN_PROFILES.keys()].join(', ');
    throw new UsageError(`--profile: there is no file ${name}, and the built-in profiles are ${builtInNames}`);
  }
  const bytes = readFileSync(name);
  if (!isUtf8(bytes)) throw new UsageError(`--profile: ${name} is not UTF-8; save it as UTF-8`);
  return parseProfile(bytes.toString(), `--profile: ${name}`);
}

export function saveProfile(file: string, profile: ImportProfile): void {
  if (existsSync(file)) throw new UsageError(`--save-profile: ${file} already exists`);
  const { description, ...rest } = profile;
  writeFileSync(file, stringify({ ...(description === undefined ? {} : { description }), ...rest }));
}
