/** Formats expected column values as Postgres prints them: times in UTC with ISO dates, bytes in hexadecimal. */
import { formatMinor } from '../../ledger/commands/amounts';
import { type Labels } from '../../ledger/labels/labels';

/**
 * An expected column value. Null means that the column must be NULL; undefined means that the column is not compared.
 */
export type ExpectedValue = string | null | undefined;

/** Output settings for a comparison. The idle timeout is off because replaying the log can take a long time. */
export const OUTPUT_SETTINGS_SQL = `
  SET LOCAL TimeZone = 'UTC';
  SET LOCAL DateStyle = 'ISO';
  SET LOCAL bytea_output = 'hex';
  SET LOCAL idle_in_transaction_session_timeout = 0;
`;

/**
 * The first statements of a comparison's transaction. They make the whole transaction see one snapshot of the database.
 * A server would spend longer on compiling the statements than that saves.
 */
export const COMPARISON_SETUP_SQL = `SET TRANSACTION ISOLATION LEVEL REPEATABLE READ READ ONLY;
  SET LOCAL jit = off; SET LOCAL work_mem = '32MB';${OUTPUT_SETTINGS_SQL}`;

const MICROS_PER_MS = 1_000;
const MICROS_PER_SECOND = 1_000_000;
/** Length of an ISO timestamp up to the seconds, such as `2024-05-31T00:00:00`. */
const ISO_SECONDS_LENGTH = 19;

/**
 * Formats a timestamp as Postgres prints it.
 * @param micros microseconds since the Unix epoch; values beyond 2^53 are formatted as `infinity`
 */
export function timeText(micros: number): string {
  if (!Number.isSafeInteger(micros)) return 'infinity';
  const iso = new Date(Math.floor(micros / MICROS_PER_MS)).toISOString();
  const microsInSecond = ((micros % MICROS_PER_SECOND) + MICROS_PER_SECOND) % MICROS_PER_SECOND;
  const fraction = microsInSecond === 0 ? '' : `.${String(microsInSecond).padStart(6, '0').replace(/0+$/, '')}`;
  return `${iso.slice(0, ISO_SECONDS_LENGTH).replace('T', ' ')}${fraction}+00`;
}

export function timeOrNull(micros: number | undefined): string | null {
  return micros === undefined ? null : timeText(micros);
}

export function bytesText(bytes: Uint8Array): string {
  return `\\x${Buffer.from(bytes).toString('hex')}`;
}

/** Formats an amount in minor units, or returns null if it is undefined. */
export function minorOrNull(minor: bigint | undefined, scale: number): string | null {
  return minor === undefined ? null : formatMinor(minor, scale);
}

/** Formats an amount for a column that stores NULL instead of zero. */
export function amountOrNull(minor: bigint, scale: number): string | null {
  return minor === 0n ? null : formatMinor(minor, scale);
}

/** Formats a handle, or another number that starts at 1. Returns null for 0, which means that there is no value. */
export function numberOrNull(number: number): string | null {
  return number === 0 ? null : String(number);
}

/**
 * Formats labels as Postgres prints `jsonb`, with the keys ordered by length and then by their bytes. Returns null if
 * there are no labels.
 */
export function labelsText(labels: Labels | undefined): string | null {
  if (labels === undefined) return null;
  const pairs = Object.entries(labels)
    .map(([key, value]) => ({ key: Buffer.from(key), text: `${JSON.stringify(key)}: ${JSON.stringify(value)}` }))
    .sort((a, b) => a.key.length - b.key.length || a.key.compare(b.key));
  return pairs.length === 0 ? null : `{${pairs.map(({ text }) => text).join(', ')}}`;
}
