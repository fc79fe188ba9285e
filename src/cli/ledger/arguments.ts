/** Parsers for command-line values. On invalid input, each throws a UsageError that names the option. */
import { type Command } from 'commander';
import { type Labels, type AccountInput } from '../../client/types';
import { definedFields } from '../../platform/values';
import { type Point, timeInsteadOfOffset } from '../../text/time-text';
import { addLabel } from './label-options';
import { UsageError } from './terminal';

const MS_PER_UNIT: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/**
 * Parses a duration such as `500ms`, `2s`, `1.5m` or `7d`. A number without a unit is in milliseconds.
 *
 * @param minWithoutUnit smaller numbers require a unit, because a user who types `30` is unlikely to mean 30 ms
 */
export function durationMs(name: string, value: string, minWithoutUnit = 1): number {
  if (/^\d+$/.test(value.trim()) && Number(value) > 0 && Number(value) < minWithoutUnit) {
    const number = value.trim();
    throw new UsageError(`${name}: ${number} has no unit: write ${number}s, ${number}m or ${number}ms`);
  }
  const match = /^(\d+(?:\.\d+)?)(ms|s|m|h|d)?$/.exec(value.trim());
  const ms = Math.round(Number(match?.[1]) * (MS_PER_UNIT[match?.[2] ?? 'ms'] ?? Number.NaN));
  if (Number.isSafeInteger(ms) && ms > 0) return ms;
  throw new UsageError(`${name}: "${value}" is not a duration above zero: write 500ms, 2s or 1m`);
}

export function wholeNumberParser(name: string, low: number, high: number): (value: string) => number {
  return (value) => {
    const number = /^\d{1,16}$/.test(value) ? Number(value) : Number.NaN;
    if (number >= low && number <= high) return number;
    throw new UsageError(`${name}: "${value}" is not a whole number from ${low} to ${high}`);
  };
}

/** Returns a parser for unsigned 64-bit integers. */
export function uint64Parser(name: string): (value: string) => bigint {
  return (value) => {
    const number = /^\d{1,20}$/.test(value) ? BigInt(value) : -1n;
    if (number >= 0n && number < 2n ** 64n) return number;
    throw new UsageError(`${name}: "${value}" is not a whole number from 0 to 2^64 - 1`);
  };
}

export interface LimitOptions {
  readonly minBalance?: string;
  readonly maxBalance?: string;
}

/** Converts a balance limit to the client's form, in which null means no limit. The server validates the amount. */
export function limitOrNone(value: string | undefined): string | null | undefined {
  return value === 'none' ? null : value;
}

/** Rejects a date without separators, such as `--from 20240531`, which would otherwise be read as an offset. */
export function rejectTimesParsedAsOffsets(
  range: { readonly from?: Point; readonly to?: Point },
  lastOffset: number,
): void {
  for (const end of ['from', 'to'] as const) {
    const suggestion = timeInsteadOfOffset(range[end], end, lastOffset);
    if (suggestion === undefined) continue;
    throw new UsageError(
      `--${end}: this is an offset, but the last record is at ${lastOffset}. Did you mean ${suggestion}?`,
    );
  }
}

/** Parses an option that may be repeated into the list of its values. */
export function collectRepeated(value: string, previous: readonly string[] = []): readonly string[] {
  return [...previous, value];
}

/** The options that attach the caller's own data to an account or a transfer. */
export interface UserDataOptions {
  readonly userData?: bigint;
  readonly metadata?: string;
  readonly label?: Labels;
}

export function addUserDataOptions(command: Command): Command {
  return command
    .option('--user-data <number>', 'any 64-bit number', uint64Parser('--user-data'))
    .option('--metadata <text>', 'any text of at most 1,024 bytes')
    .option('--label <key=value>', 'a label to search by; may be repeated', addLabel);
}

export function userDataInput({
  userData,
  metadata,
  label,
}: UserDataOptions): Pick<AccountInput, 'userData' | 'metadata' | 'labels'> {
  return definedFields({
    userData,
    metadata: metadata === undefined ? undefined : Buffer.from(metadata),
    labels: label,
  });
}
