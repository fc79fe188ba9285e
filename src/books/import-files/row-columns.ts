/** Defines the columns of an import and how their values are parsed. Column names match the fields of the HTTP API. */
import { type Calendar } from '../../text/calendar';
import { readTime } from '../../text/time-text';
import { type Columns, LABEL_PREFIX, readText, readTrimmedText, RowError, type ValueReader } from './row-values';
import { type TableOptions } from './formats/table-options';
import { TRANSFER_ATTRIBUTES } from '../../ledger/commands/transfer-attributes';
import { MAX_GRANT_PRIORITY } from '../../ledger/grants/grant-terms';
import { areWithinLimits, type Labels } from '../../ledger/labels/labels';
import { z } from 'zod';
import { FREEZES } from '../../ledger/commands/freezes';
import {
  isZoneName,
  MAX_SPENDING_COUNT,
  MAX_SPENDING_LIMITS,
  SPENDING_PERIODS,
  type SpendingPeriod,
} from '../../ledger/spending/spending-limits';
import { definedFields, isObject } from '../../platform/values';

// Parses the columns `frozen`, `locked` and `spending_limits`.

/** Matches the client's `SpendingLimit`. */
export interface ImportedSpendingLimit {
  readonly amount?: string;
  readonly count?: number;
  readonly per: SpendingPeriod;
  readonly timeZone?: string;
}

const LIMITS_RULE = `must be a JSON list of at most ${MAX_SPENDING_LIMITS} limits, such as [{"amount":"500.00","count":20,"per":"day","time_zone":"UTC"}]`;
const LIMIT_SCHEMA = z.strictObject({
  amount: z
    .string()
    .regex(/^[\d.]{1,64}$/)
    .optional(),
  count: z.int().min(0).max(MAX_SPENDING_COUNT).optional(),
  per: z.enum(SPENDING_PERIODS),
  time_zone: z.string().refine(isZoneName).optional(),
});
const LIMITS_SCHEMA = z.array(LIMIT_SCHEMA).max(MAX_SPENDING_LIMITS);

/** Returns a reader that accepts only these values. */
function oneOf(choices: readonly unknown[]): ValueReader {
  return (value) => {
    if (choices.includes(value)) return value;
    throw new RowError(`must be one of ${choices.join(', ')}`);
  };
}

const LOCKS = ['freeze', 'limits', 'all'] as const;
/** The settings of an account that only an administrator can change. */
export type Lock = (typeof LOCKS)[number];

/** Takes a list, or its JSON text. */
function readSpendingLimits(value: unknown): ImportedSpendingLimit[] {
  const { data } = LIMITS_SCHEMA.safeParse(readJsonValue(value, LIMITS_RULE));
  if (data === undefined) throw new RowError(LIMITS_RULE);
  return data.map(({ amount, count, per, time_zone }) => ({
    per,
    ...definedFields({ amount, count, timeZone: time_zone }),
  }));
}

export type ImportKind = 'accounts' | 'transfers';

const TRANSFER_KINDS: readonly unknown[] = ['plain', 'pending', 'post', 'void', 'adjust'];
const BASE64_PATTERN = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;
const MAX_U64 = 2n ** 64n - 1n;

/** The amount of a post, a void or a reversal that takes everything. */
export const ALL_AMOUNT = 'all';

/** Parses a value that may be given as JSON text. `rule` is the message for text that is not JSON. */
export function readJsonValue(value: unknown, rule: string): unknown {
  try {
    return typeof value === 'string' ? JSON.parse(value) : value;
  } catch {
    throw new RowError(rule);
  }
}

function readAmount(value: unknown): string {
  if (typeof value === 'number') throw new RowError('must be a string, such as "0.50"');
  return readText(value);
}

/**
 * Matches a whole number. It also accepts `17.0`, because data frame libraries write integers that way if any cell in
 * the column is empty.
 */
const WHOLE_NUMBER_PATTERN = /^ *(\d{1,20})(?:\.0+)? *$/;

function readInteger(value: unknown): number {
  const digits = typeof value === 'string' ? WHOLE_NUMBER_PATTERN.exec(value)?.[1] : undefined;
  const number = digits === undefined ? value : Number(digits);
  if (typeof number === 'number' && Number.isSafeInteger(number) && number >= 0) return number;
  throw new RowError('must be a whole number');
}

function readCode(value: unknown): number {
  const number = readInteger(value);
  if (number < 2 ** 32) return number;
  throw new RowError('must be below 2^32');
}

function readUint64(value: unknown): bigint {
  const digits = typeof value === 'string' ? WHOLE_NUMBER_PATTERN.exec(value)?.[1] : undefined;
  const number = BigInt(digits ?? readInteger(value));
  if (number <= MAX_U64) return number;
  throw new RowError('must be below 2^64');
}

function readGrantPriority(value: unknown): number {
  const number = readInteger(value);
  if (number <= MAX_GRANT_PRIORITY) return number;
  throw new RowError(`must be from 0 to ${MAX_GRANT_PRIORITY}`);
}

function readBase64(value: unknown): Buffer {
  if (typeof value === 'string' && BASE64_PATTERN.test(value)) return Buffer.from(value, 'base64');
  throw new RowError('must be base64');
}

function readBoolean(value: unknown): boolean {
  const text = typeof value === 'string' ? value.trim().toLowerCase() : value;
  // Postgres prints booleans as t and f.
  if (text === true || text === 'true' || text === 't') return true;
  if (text === false || text === 'false' || text === 'f') return false;
  throw new RowError('must be true or false');
}

function readTimeValue(value: unknown, zone?: Calendar): number {
  const text = typeof value === 'number' ? String(readInteger(value)) : readText(value);
  const micros = zone ? zone.readTime(text) : readTime(text);
  if (typeof micros === 'number') return micros;
  throw new RowError(`says ${micros}`);
}

function readKind(value: unknown): string {
  if (TRANSFER_KINDS.includes(value)) return value as string;
  throw new RowError(`must be ${TRANSFER_KINDS.join(', ')}`);
}

function readLimit(value: unknown): string | null {
  const cellText = readText(value).trim();
  return cellText.toLowerCase() === 'none' ? null : cellText;
}

/** Parses labels, given as an object or as the JSON text of an object. */
function readLabels(value: unknown): unknown {
  const rule = 'must be a JSON object of at most 32 texts and 2 KiB';
  const object = readJsonValue(value, rule);
  if (!isObject(object) || !Object.values(object).every((text) => typeof text === 'string')) throw new RowError(rule);
  if (!areWithinLimits(object as Labels)) throw new RowError(rule);
  return object;
}

const SHARED_COLUMNS = [
  ['user_data', ['userData', readUint64]],
  ['metadata', ['metadata', readBase64]],
  ['metadata_text', ['metadata', (value: unknown) => Buffer.from(readText(value), 'utf8')]],
] as const;

export const TRANSFER_COLUMNS: Columns = new Map<string, readonly [string, ValueReader]>([
  ['id', ['id', readTrimmedText]],
  ['request_id', ['id', readTrimmedText]],
  ['from', ['debitAccount', readText]],
  ['to', ['creditAccount', readText]],
  // JSON numbers are floating-point, so amounts must be strings.
  ['amount', ['amount', readAmount]],
  ['ledger', ['ledger', readTrimmedText]],
  ['kind', ['kind', readKind]],
  ['pending_id', ['pendingId', readTrimmedText]],
  ['timeout_ms', ['timeoutMs', readInteger]],
  ['balancing', ['balancing', readBoolean]],
  ['keep_rest', ['keepRest', readBoolean]],
  ['whole_transaction', ['wholeTransaction', readBoolean]],
  ['reverses', ['reverses', readTrimmedText]],
  ['transaction', ['transaction', readTrimmedText]],
  ['code', ['code', readCode]],
  ...SHARED_COLUMNS,
  ...TRANSFER_ATTRIBUTES.map(({ name, key }) => [name, [key, readTimeValue]] as const),
]);

export const ACCOUNT_COLUMNS: Columns = new Map<string, readonly [string, ValueReader]>([
  ['name', ['name', readText]],
  ['ledger', ['ledger', readTrimmedText]],
  ['min_balance', ['minBalance', readLimit]],
  // An empty value already means that there is no upper limit, so `none` needs no special handling.
  ['max_balance', ['maxBalance', readText]],
  ...SHARED_COLUMNS,
  ['imported_time', ['importedTime', readTimeValue]],
]);

/** The columns of JSON input. A table cannot set the controls of accounts. */
export const JSON_COLUMNS: Readonly<Record<ImportKind, Columns>> = {
  accounts: new Map([
    ...ACCOUNT_COLUMNS,
    ['labels', ['labels', readLabels]],
    ['grant_of', ['grantOf', readText]],
    ['grant_expires_at', ['grantExpiryTime', readTimeValue]],
    ['grant_priority', ['grantPriority', readGrantPriority]],
    ['closed', ['closed', readBoolean]],
    ['locked', ['lock', oneOf(LOCKS)]],
    ['frozen', ['frozen', oneOf(FREEZES)]],
    ['spending_limits', ['spendingLimits', readSpendingLimits]],
  ]),
  transfers: new Map([...TRANSFER_COLUMNS, ['labels', ['labels', readLabels]], ['force', ['force', readBoolean]]]),
};

/**
 * Parses named values, omitting empty values. Throws RowError.
 * @param table the amount and date formats, if the input is CSV
 * @param zone the zone of dates, if the input is JSON
 */
export function readValues(
  columns: Columns,
  entries: Iterable<readonly [string, unknown]>,
  line: number,
  table: TableOptions | undefined,
  zone?: Calendar,
): Record<string, unknown> {
  const input: Record<string, unknown> = {};
  let labels: Record<string, unknown> | undefined;
  for (const [name, value] of entries) {
    if (value === '' || value === null || value === undefined) continue;
    if (table && typeof value === 'string' && value.trim() === '') continue;
    if (table && name.startsWith(LABEL_PREFIX)) {
      labels = { ...labels, [name.slice(LABEL_PREFIX.length)]: value };
      continue;
    }
    const column = columns.get(name);
    if (!column) throw new RowError(`${JSON.stringify(name)} is not a known column`);
    if (table && typeof value === 'string' && CELL_ERROR_PATTERN.test(value)) {
      throw new RowError(`${name} is ${value}, a spreadsheet error`);
    }
    const [field, read] = column;
    if (field in input) throw new RowError(`${name}: another column already sets this field`);
    try {
      if (name === 'amount' && typeof value === 'string' && /^\s*all\s*$/i.test(value)) input[field] = ALL_AMOUNT;
      else if (table && typeof value === 'string' && (read === readTimeValue || MONEY_COLUMNS.has(name))) {
        readFormatted(input, field, value, line, table);
      } else input[field] = read === readTimeValue ? readTimeValue(value, zone) : read(value);
    } catch (error) {
      throw error instanceof RowError ? new RowError(`${name} ${error.message}`) : error;
    }
  }
  if (labels) {
    input['labels'] = { ...(input['labels'] as Labels | undefined), ...labels };
    if (!areWithinLimits(input['labels'] as Labels))
      throw new RowError('a row can have at most 32 labels and 2 KiB of them');
  }
  return input;
}

/** Matches the error values that a spreadsheet displays and saves when a formula fails. */
export const CELL_ERROR_PATTERN = /^#(?:N\/A|REF!|VALUE!|DIV\/0!|NAME\?|NUM!|NULL!|SPILL!|CALC!)$/;
const MONEY_COLUMNS = new Set(['amount', 'min_balance', 'max_balance']);

function readFormatted(
  input: Record<string, unknown>,
  field: string,
  value: string,
  line: number,
  table: TableOptions,
): void {
  const { amounts, dates, isLearning } = table;
  if (field.endsWith('Time')) {
    if (isLearning) return dates.learn(value, line);
    const micros = dates.read(value);
    if (typeof micros === 'string') throw new RowError(`says ${micros}`);
    input[field] = micros;
    return;
  }
  const isLimit = field.endsWith('Balance');
  if (field === 'minBalance' && readLimit(value) === null) {
    input[field] = null;
    return;
  }
  if (isLearning) return amounts.learn(value, line);
  const { text: amount, currency } = isLimit ? amounts.readSigned(value) : amounts.read(value);
  input[field] = amount;
  if (currency !== undefined && !isLimit) input['amountCurrency'] = currency;
}
