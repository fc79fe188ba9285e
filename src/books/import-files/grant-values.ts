/** Reads the terms of a grant from the row of its account. */
import { definedFields, isObject } from '../../platform/values';
import { RowError } from './row-values';

type Entry = readonly [string, unknown];

export const GRANT_COLUMNS: readonly string[] = ['grant_of', 'grant_expires_at', 'grant_priority'];

/** Matches the client's `GrantInput`. */
export interface ImportedGrant {
  readonly of: string;
  readonly expiresAt?: number;
  readonly priority?: number;
}

/** The values of the grant columns, as `readValues` names them. */
export interface GrantValues {
  readonly grantOf?: string;
  readonly grantExpiryTime?: number;
  readonly grantPriority?: number;
}

/** Replaces the object `grant`, which a JSON row may have as in the HTTP API, with the columns of a table. */
export function withGrantColumns(entries: readonly Entry[]): Entry[] {
  return entries.flatMap(([name, value]): Entry[] => {
    if (name !== 'grant' || (value ?? '') === '') return [[name, value]];
    if (!isObject(value) || !value['of'])
      throw new RowError('grant must be an object such as {"of":"c7","expires_at":"2030-06-01","priority":50}');
    return Object.entries(value).map(([term, termValue]) => [`grant_${term}`, termValue]);
  });
}

/** Returns undefined for an ordinary account. Throws RowError. */
export function grantOf(values: GrantValues): ImportedGrant | undefined {
  if (values.grantExpiryTime === 0)
    throw new RowError('grant_expires_at must not be 0; leave it empty if the grant never expires');
  const terms = definedFields({ expiresAt: values.grantExpiryTime, priority: values.grantPriority });
  if (values.grantOf !== undefined) return { of: values.grantOf, ...terms };
  if (Object.keys(terms).length === 0) return undefined;
  throw new RowError('grant_of is missing; only a grant can have grant_expires_at or grant_priority');
}
