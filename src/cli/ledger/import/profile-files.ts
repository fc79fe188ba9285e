/** Loads and saves import profiles. */
import { isUtf8 } from 'node:buffer';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import { UsageError } from '../terminal';
import { BUILT_IN_PROFILES } from '../../../books/import-files/profiles/built-in-profiles';
import { type ImportProfile, parseProfile } from '../../../books/import-files/profiles/import-profile';

/**
 * Loads an import profile.
 * @param name the name of a built-in profile, or the path of a profile file
 */
export function loadProfile(name: string): ImportProfile {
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
