/**
 * Parses a transaction written by a user. It is either one JSON document `{"id", "transfers": […]}`, as in the HTTP
 * API, or just the transfers, as an array or one per line (NDJSON). Field names are those of docs/api-http.md.
 */
import { type Condition, type Labels, type TransactionInput, type TransferInput } from '../../client';
import { isObject, tryParseJson } from '../../platform/values';
import { parseJsonText } from '../../service/text/json-text';
import { timeForClient } from './zoned-times';
import { parseZone, zoneProblem } from '../../text/zone-names';
import { UsageError } from './terminal';
import { attributesByName, TRANSFER_ATTRIBUTES } from '../../ledger/commands/transfer-attributes';

type JsonObject = Readonly<Record<string, unknown>>;

/** Maps JSON field names to the client's field names, grouped by value type. */
const STRING_FIELDS = {
  request_id: 'id',
  from: 'debitAccount',
  to: 'creditAccount',
  amount: 'amount',
  ledger: 'ledger',
  pending_id: 'pendingId',
  reverses: 'reverses',
} as const;
const NUMBER_FIELDS = {
  code: 'code',
  timeout_ms: 'timeoutMs',
  ...attributesByName(({ key }) => key),
} as const;
const TRANSACTION_FIELDS: readonly string[] = [
  'id',
  'transfers',
  'labels',
  'if',
  'dry_run',
  'force',
  'return_balances',
  'time_zone',
];
const BASE64_PATTERN = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

interface StructuredField {
  readonly expected: string;
  /** Parses the field's value. Returns undefined if the value is invalid. */
  readonly read: (value: unknown) => Partial<TransferInput> | undefined;
}
const KINDS: readonly unknown[] = ['plain', 'pending', 'post', 'void', 'adjust'];
const CONDITION_FIELDS = new Map([
  ['available_gte', 'availableGte'],
  ['posted_less_holds_gte', 'postedLessHoldsGte'],
  ['posted_gte', 'postedGte'],
  ['posted_lte', 'postedLte'],
]);
const CONDITION_JSON_FIELDS = new Map(Array.from(CONDITION_FIELDS, ([json, field]) => [field, json]));

function withRenamedKeys(object: object, names: ReadonlyMap<string, string>): object {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [names.get(name) ?? name, value]));
}

function flagField(key: keyof TransferInput): StructuredField {
  return { expected: 'true or false', read: (value) => (typeof value === 'boolean' ? { [key]: value } : undefined) };
}

const STRUCTURED_FIELDS: Readonly<Record<string, StructuredField>> = {
  kind: {
    expected: KINDS.join(', '),
    read: (value) => (KINDS.includes(value) ? { kind: value as NonNullable<TransferInput['kind']> } : undefined),
  },
  balancing: flagField('balancing'),
  keep_rest: flagField('keepRest'),
  force: flagField('force'),
  return_balances: flagField('returnBalances'),
  id: { expected: 'text', read: (value) => (typeof value === 'string' ? { id: value } : undefined) },
  // The client validates the contents of `labels` and `if`.
  labels: {
    expected: 'an object, such as {"order": "1234"}',
    read: (value) => (isObject(value) ? { labels: value as Labels } : undefined),
  },
  if: {
    expected: 'a list of conditions, such as [{"account": "Alice", "version": 7}]',
    read: (value) =>
      Array.isArray(value) && value.every(isObject)
        ? { if: value.map((condition) => withRenamedKeys(condition, CONDITION_FIELDS) as Condition) }
        : undefined,
  },
  user_data: {
    expected: 'a whole number as text, such as "42"',
    read: (value) => (typeof value === 'string' && /^\d{1,20}$/.test(value) ? { userData: BigInt(value) } : undefined),
  },
  metadata: {
    expected: 'base64, such as "dmlw"',
    read: (value) =>
      typeof value === 'string' && BASE64_PATTERN.test(value) ? { metadata: Buffer.from(value, 'base64') } : undefined,
  },
};
const FIELDS = [STRING_FIELDS, NUMBER_FIELDS, STRUCTURED_FIELDS].flatMap((fields) => Object.keys(fields)).join(', ');

/** A parsed transaction. The document itself may request a dry run. */
export interface ParsedTransaction extends TransactionInput {
  readonly dryRun: boolean;
}

/**
 * Parses the text of a transaction.
 * @param id the transaction id, which overrides the one in the text
 * @param zone the zone of dates, unless the text names one
 */
export function readTransaction(text: string, id: string | undefined, zone?: string): ParsedTransaction {
  const root = tryParseJson(text) ?? linesOf(text);
  if (isObject(root) && Array.isArray(root['transfers']))
    return documentOf(root, root['transfers'], id, zoneOf(root) ?? zone);
  const rawItems: readonly unknown[] = Array.isArray(root) ? root : [root];
  const transfers = rawItems.map((transfer, i) => transferOf(transfer, `transfer ${i + 1}`, zone));
  if (transfers.length === 0) throw new UsageError('transaction: it has no transfers');
  return { ...(id === undefined ? {} : { id }), transfers, dryRun: false };
}

/** Serializes a transfer to the JSON that {@link readTransaction} accepts. */
export function transferJson(transfer: TransferInput): object {
  const { balancing, kind, metadata, userData } = transfer;
  return {
    ...Object.fromEntries(
      Object.entries({ ...STRING_FIELDS, ...NUMBER_FIELDS }).map(([name, field]) => [name, transfer[field]]),
    ),
    kind,
    balancing,
    user_data: userData?.toString(),
    keep_rest: transfer.keepRest,
    force: transfer.force,
    return_balances: transfer.returnBalances,
    labels: transfer.labels,
    if: transfer.if?.map((condition) => withRenamedKeys(condition, CONDITION_JSON_FIELDS)),
    metadata: metadata && Buffer.from(metadata).toString('base64'),
  };
}

/**
 * Parses a transaction document. The accepted fields are the same as in the HTTP API. They include `dry_run`, because
 * ignoring that field would move real money.
 */
function documentOf(
  root: JsonObject,
  transfers: readonly unknown[],
  id: string | undefined,
  zone: string | undefined,
): ParsedTransaction {
  const unknownField = Object.keys(root).find((name) => !TRANSACTION_FIELDS.includes(name));
  if (unknownField !== undefined) {
    throw new UsageError(`transaction: "${unknownField}" is not one of its fields: ${TRANSACTION_FIELDS.join(', ')}`);
  }
  const { id: documentId, dry_run: dryRun = false } = root;
  if (documentId !== undefined && typeof documentId !== 'string')
    throw new UsageError('transaction: its id must be text');
  if (documentId === '') throw new UsageError('transaction: its "id" is empty; an id has 1 to 64 bytes');
  if (typeof dryRun !== 'boolean') throw new UsageError('transaction: its dry_run must be true or false');
  const transactionId = id ?? documentId;
  return {
    ...(transactionId === undefined ? {} : { id: transactionId }),
    transfers: transfers.map((transfer, i) => transferOf(transfer, `transfer ${i + 1}`, zone)),
    ...fieldOf('labels', root['labels'] ?? null, 'the document'),
    ...('if' in root && fieldOf('if', root['if'], 'the document')),
    ...fieldOf('force', root['force'] ?? null, 'the document'),
    ...fieldOf('return_balances', root['return_balances'] ?? null, 'the document'),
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
    const transfer = tryParseJson(line);
    if (isObject(transfer)) return transfer;
    if (line === first) throw malformedDocumentError(text);
    throw new UsageError(`transaction: line ${i + 1} is not a JSON object`);
  });
}

function malformedDocumentError(text: string): UsageError {
  try {
    parseJsonText(text);
  } catch (error) {
    return new UsageError(`transaction: this is not JSON: ${(error as Error).message}`);
  }
  return new UsageError('transaction: this is not a JSON object or list');
}

/**
 * Parses one transfer. Unknown fields are rejected, because ignoring a field could result in a transfer that the user
 * did not intend.
 */
function transferOf(value: unknown, location: string, defaultZone: string | undefined): TransferInput {
  if (!isObject(value)) throw new UsageError(`transaction: ${location} is not a JSON object`);
  if (value['id'] && value['request_id'] && value['id'] !== value['request_id'])
    throw new UsageError(`transaction: ${location}: id and request_id differ; give only one of them`);
  const zone = zoneOf(value) ?? defaultZone;
  return Object.assign(
    {},
    ...Object.entries(value).map(([name, field]) => fieldOf(name, field, location, zone)),
  ) as TransferInput;
}

function zoneOf({ time_zone: zone }: JsonObject): string | undefined {
  if (zone === undefined || zone === null || zone === '') return undefined;
  if (typeof zone !== 'string') throw new UsageError('transaction: time_zone must be text');
  return parseZone(zone) ? zone : raise(new UsageError(`transaction: time_zone "${zone}" ${zoneProblem(zone)}`));
}

function fieldOf(name: string, value: unknown, location: string, zone?: string): Partial<TransferInput> {
  const invalidFieldError = (expected: string): UsageError =>
    new UsageError(`transaction: ${location}: ${name} must be ${expected}`);
  if (value === null && ['amount', 'if', 'kind', 'reverses', 'keep_rest'].includes(name))
    throw new UsageError(`transaction: ${location}: ${name} is null; give a value, or leave the field out`);
  if (value === null || name === 'time_zone') return {};
  if (Object.hasOwn(STRING_FIELDS, name)) {
    if (typeof value !== 'string') throw invalidFieldError(name === 'amount' ? 'text, such as "0.50"' : 'text');
    // Reject an empty reference to the earlier transfer. Without the reference, this transfer would become an
    // independent payment.
    if (value === '' && (name === 'reverses' || name === 'pending_id')) throw invalidFieldError('the id of a transfer');
    if (value === '' && name === 'amount') throw invalidFieldError('a decimal, such as "0.50"');
    return { [STRING_FIELDS[name as keyof typeof STRING_FIELDS]]: value };
  }
  const time = TRANSFER_ATTRIBUTES.find((attribute) => attribute.name === name);
  if (time && typeof value === 'string')
    return { [time.key]: timeForClient(`transaction: ${location}: ${name}`, value, zone) };
  if (Object.hasOwn(NUMBER_FIELDS, name)) {
    if (typeof value !== 'number') throw invalidFieldError('a number');
    return { [NUMBER_FIELDS[name as keyof typeof NUMBER_FIELDS]]: value };
  }
  const reader = Object.hasOwn(STRUCTURED_FIELDS, name) ? STRUCTURED_FIELDS[name] : undefined;
  if (!reader)
    throw new UsageError(`transaction: ${location}: there is no field ${JSON.stringify(name)}, only ${FIELDS}`);
  return reader.read(value) ?? raise(invalidFieldError(reader.expected));
}

function raise(error: Error): never {
  throw error;
}
