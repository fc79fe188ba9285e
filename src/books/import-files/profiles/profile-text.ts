import { parse } from 'yaml';
import { UsageError } from '../../../errors/command-errors';
import { messageOf } from '../../../platform/error-text';
import { type ImportProfile, PROFILE_SCHEMA } from './import-profile';

/**
 * Parses a profile that is written in YAML or JSON.
 * @param source the name of the profile in error messages
 */
export function parseProfile(text: string, source: string): ImportProfile {
  let value: unknown;
  try {
    // The failsafe schema keeps every scalar as a string, so that 0012 is not converted to a number.
    value = parse(text, { schema: 'failsafe' }) ?? {};
  } catch (error) {
    throw new UsageError(`${source} is not valid YAML: ${messageOf(error)}`);
  }
  const parsed = PROFILE_SCHEMA.safeParse(value);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const at = issue?.path.join('.') ?? '';
  throw new UsageError(`${source}: ${at === '' ? '' : `${at}: `}${issue?.message ?? 'is not a valid profile'}`);
}
