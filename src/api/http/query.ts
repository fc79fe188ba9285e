/** Describes and parses the query parameters that reads have in common. */
import { z } from 'zod';
import { type ApiError, invalid } from '../../service/errors';
import { MAX_TEXT_BYTES } from '../../proto/field-limits';
import { type Consistency } from '../../group/node-port';
import { atLeast } from '../../service/ledger/reads';
import { Integer, Text } from './schemas';

export function optionalText(description: string): z.ZodType {
  return Text.optional().describe(description);
}

/** A parameter that may be given several times. */
export function optionalList(description: string): z.ZodType {
  return z.array(Text).optional().describe(description);
}

/** Parameters of every read with a consistency level. */
export const CONSISTENCY_PARAMETERS = {
  consistency: z
    .enum(['linearizable', 'at_least', 'stale'])
    .default('linearizable')
    .describe('How up to date the response must be.'),
  token: optionalText('For at_least: the consistency token of an earlier response.'),
  max_staleness_ms: Integer.default(0).describe('For stale: maximum time since the leader was heard; 0 for no limit.'),
};

export const PAGE_PARAMETERS = {
  page_size: Integer.max(1000).default(100).describe('Maximum number of items.'),
  page_token: optionalText('`next_page_token` of the previous response.'),
};

export const PARTITION_PARAMETER = { partition: Integer.min(0).default(0).describe('Number of the partition.') };

export const LABEL_PARAMETER = 'label';
/** `label.KEY=VALUE` is another spelling of `label=KEY=VALUE`, which OpenAPI cannot describe. */
export const LABEL_PREFIX = `${LABEL_PARAMETER}.`;

export const LABEL_FILTER = {
  [LABEL_PARAMETER]: optionalList(
    'Only what has all of these labels now. Each is a key and a value, such as `order=1234`. ' +
      'If a key contains `=`, send the parameter `label.KEY` with the value instead.',
  ),
};

/**
 * Marks a route that accepts any query parameters. The health routes use this, because some monitoring tools add
 * parameters of their own.
 */
export const ANY_PARAMETERS = 'any';

/** The parameters whose value can be a time. */
const TIME_PARAMETERS = ['at', 'before', 'close', 'from', 'from_time', 'to'];
/** A date and a time, and then a space where the sign of its UTC offset belongs. */
const LOST_PLUS_SIGN = /^([\d-]{10}T\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?) (\d\d(?::?\d\d)?)$/i;

/**
 * Parses the text after the `?` of a URL. There, `+` stands for a space, but people paste times such as
 * `2024-05-31T12:00:00+02:00` without encoding them. Such a time has no other meaning, so it gets its sign back.
 */
export function parseQuery(text: string): URLSearchParams {
  const query = new URLSearchParams(text);
  if (!text.includes('+')) return query;
  for (const name of TIME_PARAMETERS) {
    const [value, ...repeats] = query.getAll(name);
    if (value !== undefined && repeats.length === 0) query.set(name, value.replace(LOST_PLUS_SIGN, '$1+$2'));
  }
  return query;
}

/** The parameters that a route accepts. */
export interface QueryNames {
  readonly once: readonly string[];
  /** Parameters that may be given several times. */
  readonly lists: readonly string[];
}

/** Refuses unknown and repeated parameters, because ignoring a typo would silently run a different query. */
export function refuseUnknownParameters(query: URLSearchParams, { once, lists }: QueryNames): void {
  for (const name of query.keys()) {
    if (lists.includes(name)) continue;
    const isKnown = name.startsWith(LABEL_PREFIX) ? lists.includes(LABEL_PARAMETER) : once.includes(name);
    if (!isKnown) {
      const allowedNames = [...once, ...lists];
      const hint = allowedNames.length === 0 ? '; this call takes none' : `, only ${allowedNames.join(', ')}`;
      throw invalid(name, 'QUERY_INVALID', `There is no parameter ${quoteTruncated(name)} here${hint}.`);
    }
    if (query.getAll(name).length > 1) throw invalid(name, 'QUERY_INVALID', `${name} is given more than once.`);
  }
}

/** Maximum number of characters in a parameter other than a token. */
const MAX_PARAMETER_LENGTH = 1024;
/** The `values` of a row of sums are JSON, which needs up to six characters for each of the 2,048 bytes of its labels. */
const MAX_VALUES_LENGTH = 13_000;
/** Query parameters that can contain a whole import profile, and may therefore be longer than others. */
const PROFILE_PARAMETERS = ['profile', 'options'];

/**
 * Refuses path and query parameters that are too long to be valid. This runs before any handler sees the parameters.
 */
export function refuseLongParameters(parameters: Iterable<readonly [string, string]>): void {
  for (const [name, value] of parameters) {
    const usualLimit =
      name.endsWith('token') ||
      PROFILE_PARAMETERS.includes(name) ||
      name === LABEL_PARAMETER ||
      name.startsWith(LABEL_PREFIX)
        ? MAX_TEXT_BYTES
        : MAX_PARAMETER_LENGTH;
    const limit = name === 'values' ? MAX_VALUES_LENGTH : usualLimit;
    if (value.length > limit) throw fieldTooLarge(name, limit);
  }
}

export function fieldTooLarge(name: string, limit: number): ApiError {
  return invalid(name, 'FIELD_TOO_LARGE', `${name} has more than ${limit} characters.`);
}

/** Maximum number of characters of the caller's input that an error message quotes. */
const MAX_QUOTED_LENGTH = 64;

export function quoteTruncated(word: string): string {
  return JSON.stringify(word.length > MAX_QUOTED_LENGTH ? `${word.slice(0, MAX_QUOTED_LENGTH)}…` : word);
}

/**
 * Parses the parameters `consistency` (linearizable, at_least or stale), `token` and `max_staleness_ms`. If only
 * `token` is given, the level is at_least.
 */
export function consistencyOf(query: URLSearchParams): Consistency {
  const token = query.get('token') ?? '';
  const level = query.get('consistency') ?? (token === '' ? 'linearizable' : 'at_least');
  switch (level.toLowerCase()) {
    case 'linearizable':
      return { level: 'LINEARIZABLE' };
    case 'at_least':
      return atLeast(token);
    case 'stale':
      return { level: 'STALE', maxStalenessMs: wholeNumber(query, 'max_staleness_ms') };
    default: {
      const message = `consistency must be linearizable, at_least or stale, not ${JSON.stringify(level)}.`;
      throw invalid('consistency', 'CONSISTENCY_INVALID', message);
    }
  }
}

/** Parses a whole number of at most 15 digits. Returns 0 if the parameter is absent. */
export function wholeNumber(query: URLSearchParams, name: string): number {
  const value = query.get(name) ?? '0';
  if (!/^\d{1,15}$/.test(value)) {
    throw invalid(name, 'QUERY_INVALID', `${name} must be a whole number, not ${JSON.stringify(value)}.`);
  }
  return Number(value);
}

/** Parses a parameter that has one of a fixed set of values. Returns undefined if the parameter is absent. */
export function enumParameter<const T extends string>(
  query: URLSearchParams,
  name: string,
  choices: readonly T[],
): T | undefined {
  const text = query.get(name);
  const matchingChoice = choices.find((choice) => choice === text);
  if (text === null || matchingChoice !== undefined) return matchingChoice;
  throw invalid(name, 'QUERY_INVALID', `${name} must be ${choices.join(' or ')}, not ${quoteTruncated(text)}.`);
}
