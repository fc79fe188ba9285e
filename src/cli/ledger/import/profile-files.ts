/** Loads and saves import profiles. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { parse, stringify } from 'yaml';
import { UsageError } from '../terminal';
import { BUILT_IN_PROFILES } from '../../../readers/profiles/built-in-profiles';
import { type ImportProfile, PROFILE_SCHEMA } from '../../../readers/profiles/import-profile';
import { messageOf } from '../../../platform/error-text';

/** @param name the name of a built-in profile, or the path of a profile file */
export function loadProfile(name: string): ImportProfile {
  const builtIn = BUILT_IN_PROFILES.get(name);
  if (builtIn) return builtIn;
  if (!existsSync(name)) {
    const known = [...BUILT_IN_PROFILES.keys()].join(', ');
    throw new UsageError(`--profile: there is no file ${name}, and the built-in profiles are ${known}`);
  }
  let value: unknown;
  try {
    // The failsafe schema keeps every scalar as a string, so that 0012 is not converted to a number.
    value = parse(readFileSync(name, 'utf8'), { schema: 'failsafe' }) ?? {};
  } catch (error) {
    throw new UsageError(`--profile: ${name} is not valid YAML: ${messageOf(error)}`);
  }
  const read = PROFILE_SCHEMA.safeParse(value);
  if (read.success) return read.data;
  const [issue] = read.error.issues;
  const at = issue?.path.join('.') ?? '';
  throw new UsageError(
    `--profile: ${name}: ${at === '' ? '' : `${at}: `}${issue?.message ?? 'is not a valid profile'}`,
  );
}

export function saveProfile(file: string, profile: ImportProfile): void {
  if (existsSync(file)) throw new UsageError(`--save-profile: ${file} already exists`);
  const { description, ...rest } = profile;
  writeFileSync(file, stringify({ ...(description === undefined ? {} : { description }), ...rest }));
}
