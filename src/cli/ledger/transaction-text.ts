/**
 * Parses a transaction written by a user. It is either one JSON document `{"id", "transfers": […]}`, as in the HTTP
 * API, or just the transfers, as an array or one per line (NDJSON). Field names are those of docs/api-http.md.
 */
import { type TransactionInput, type TransferInput } from '../../client';
import { parseJsonText } from '../../api/json-text';
import { UsageError } from './terminal';

type JsonObject = Readonly<Record<string, unknown>>;

/** Maps JSON field names to the client's field names, grouped by value type. */
const TEXTS = {
  request_id: 'id',
  from: 'debitAccount',
  to: 'creditAccount',
  amount: 'amount',
  ledger: 'ledger',
  pending_id: 'pendingId',
  reverses: 'reverses',
} as const;
const NUMBERS = {
  code: 'code',
  timeout_ms: 'timeoutMs',
  effective_time: 'effectiveTime',
  imported_time: 'importedTime',
} as const;
const OF_THE_WHOLE: readonly string[] = ['id', 'transfers', 'dry_run'];
const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

interface OtherField {
  readonly what: string;
  /** Returns undefined if the value is invalid. */
  readonly read: (value: unknown) => Partial<TransferInput> | undefined;
}
const KINDS: readonly unknown[] = ['plain', 'pending', 'post', 'void'];
const OTHERS: Readonly<Record<string, OtherField>> = {
  kind: {
    what: KINDS.join(', '),
    read: (value) => (KINDS.includes(value) ? { kind: value as NonNullable<TransferInput['kind']> } : undefined),
  },
  balancing: {
    what: 'true or false',
    read: (value) => (typeof value === 'boolean' ? { balancing: value } : undefined),
  },
  user_data: {
    what: 'a whole number as text, such as "42"',
    read: (value) => (typeof value === 'string' && /^\d{1,20}$/.test(value) ? { userData: BigInt(value) } : undefined),
  },
  metadata: {
    what: 'base64, such as "dmlw"',
    read: (value) =>
      typeof value === 'string' && BASE64.test(value) ? { metadata: Buffer.from(value, 'base64') } : undefined,
  },
};
const FIELDS = [TEXTS, NUMBERS, OTHERS].flatMap((fields) => Object.keys(fields)).join(', ');

/** A parsed transaction. The document itself may request a dry run. */
export interface WrittenTransaction extends TransactionInput {
  readonly dryRun: boolean;
}

/** @param id the transaction id, which overrides the one in the text */
export function readTransaction(text: string, id: string | undefined): WrittenTransaction {
  const whole = parsed(text) ?? linesOf(text);
  if (isObject(whole) && Array.isArray(whole['transfers'])) return documentOf(whole, whole['transfers'], id);
  const given: readonly unknown[] = Array.isArray(whole) ? whole : [whole];
  const transfers = given.map((transfer, i) => transferOf(transfer, `transfer ${i + 1}`));
  if (transfers.length === 0) throw new UsageError('transaction: it has no transfers');
  return { ...(id === undefined ? {} : { id }), transfers, dryRun: false };
}

/** Serializes a transfer to the JSON that {@link readTransaction} accepts. */
export function transferJson(transfer: TransferInput): object {
  const { balancing, kind, metadata, userData } = transfer;
  return {
    ...Object.fromEntries(Object.entries({ ...TEXTS, ...NUMBERS }).map(([name, field]) => [name, transfer[field]])),
    kind,
    balancing,
    user_data: userData?.toString(),
    metadata: metadata && Buffer.from(metadata).toString('base64'),
  };
}

/** Accepts the same fields as the HTTP API, including `dry_run`: ignoring that field would move real money. */
function documentOf(whole: JsonObject, transfers: readonly unknown[], id: string | undefined): WrittenTransaction {
  const strange = Object.keys(whole).find((name) => !OF_THE_WHOLE.includes(name));
  if (strange !== undefined) {
    throw new UsageError(`transaction: "${strange}" is not one of its fields: ${OF_THE_WHOLE.join(', ')}`);
  }
  const { id: own, dry_run: dryRun = false } = whole;
  if (own !== undefined && typeof own !== 'string') throw new UsageError('transaction: its id must be text');
  if (own === '') throw new UsageError('transaction: its "id" is empty; an id has 1 to 64 bytes');
  if (typeof dryRun !== 'boolean') throw new UsageError('transaction: its dry_run must be true or false');
  const known = id ?? own;
  return {
    ...(known === undefined ? {} : { id: known }),
    transfers: transfers.map((transfer, i) => transferOf(transfer, `transfer ${i + 1}`)),
    dryRun,
  };
}

/**
 * Parses one transfer per line. If the first line is not valid JSON on its own, the text is reported as a malformed
 * document.
 */
function linesOf(text: string): readonly object[] {
  const lines = [...text.split('\n').entries()].filter(([, line]) => line.trim() !== '');
  const [first = ''] = lines.map(([, line]) => line);
  return lines.map(([i, line]) => {
    const transfer = parsed(line);
    if (isObject(transfer)) return transfer;
    if (line === first) throw brokenDocument(text);
    throw new UsageError(`transaction: line ${i + 1} is not a JSON object`);
  });
}

function brokenDocument(text: string): UsageError {
  try {
    parseJsonText(text);
  } catch (error) {
    return new UsageError(`transaction: this is not JSON: ${(error as Error).message}`);
  }
  return new UsageError('transaction: this is not a JSON object or list');
}

/** Returns undefined if the text is not JSON. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Rejects unknown fields, because ignoring one could result in a different transfer than intended. */
function transferOf(value: unknown, where: string): TransferInput {
  if (!isObject(value)) throw new UsageError(`transaction: ${where} is not a JSON object`);
  return Object.assign(
    {},
    ...Object.entries(value).map(([name, field]) => fieldOf(name, field, where)),
  ) as TransferInput;
}

function fieldOf(name: string, value: unknown, where: string): Partial<TransferInput> {
  const fault = (what: string): UsageError => new UsageError(`transaction: ${where}: ${name} must be ${what}`);
  if (value === null) return {};
  if (Object.hasOwn(TEXTS, name)) {
    if (typeof value !== 'string') throw fault(name === 'amount' ? 'text, such as "0.50"' : 'text');
    // With an empty reference to the earlier transfer, this would become an independent payment.
    if (value === '' && (name === 'reverses' || name === 'pending_id')) throw fault('the id of a transfer');
    if (value === '' && name === 'amount') throw fault('a decimal, such as "0.50"');
    return { [TEXTS[name as keyof typeof TEXTS]]: value };
  }
  if (Object.hasOwn(NUMBERS, name)) {
    if (typeof value !== 'number') throw fault('a number');
    return { [NUMBERS[name as keyof typeof NUMBERS]]: value };
  }
  const reader = Object.hasOwn(OTHERS, name) ? OTHERS[name] : undefined;
  if (!reader) throw new UsageError(`transaction: ${where}: there is no field ${JSON.stringify(name)}, only ${FIELDS}`);
  return reader.read(value) ?? raise(fault(reader.what));
}

function raise(error: Error): never {
  throw error;
}
