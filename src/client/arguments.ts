/**
 * Validators for the client's arguments. They only ensure that nothing the caller passed is silently ignored or
 * altered. All other validation is left to the ledger.
 */
import { DELIVERY_FORMATS, type EventTypePattern } from '../proto/event-types';
import { CLOSE_CAUSES } from '../proto/close-causes';
import { type CloseOptions } from './accounting/accounting-types';
import { isProcessingTimeout } from '../proto/processing-timeout';
import { types } from 'node:util';
import { isPlausibleMicros } from '../ledger/commands/time-numbers';
import {
  isFieldOfReturnedPosition,
  isFieldOfReturnedAccount,
  isFieldOfReturnedTransfer,
  isReturnedAccount,
  isReturnedTransfer,
} from './returned-fields';
import {
  blankError,
  defined,
  type Fields,
  filled,
  listOf,
  validationMessage,
  objectOf,
  type ObjectShape,
  oneOf,
  plain,
  type Shape,
  type ValidationError,
} from './shape';
import { isSqlParameter } from './sql-parameters';
import { type EventFilter, type EventJoinOptions, type EventListOptions } from './streams/event-options';
import { readTimeInput } from './times';
import {
  type AccountChange,
  type AccountInput,
  type BalanceOptions,
  type BatchTransfer,
  type ClientOptions,
  type Condition,
  type DryRunTransfer,
  type LabelChange,
  type Labels,
  type ConsumeOptions,
  type DryRunInput,
  type GrantInput,
  type LedgerInput,
  type JoinOptions,
  type ConsumerStart,
  type ConsumerUpdate,
  type StreamRetention,
  type ListOptions,
  type PathOptions,
  type SagaOptions,
  type ListTransfersOptions,
  type PackableTransfer,
  type PointInTime,
  type ProduceOptions,
  type ProducerSequence,
  type ReadConsistency,
  type GetTransactionOptions,
  type GetTransferOptions,
  type ProofOptions,
  type ReadOptions,
  type RecordFilter,
  type Refusals,
  type SqlOptions,
  type StatusOptions,
  type StreamConsumeOptions,
  type StreamProduceOptions,
  type TimeBasis,
  type TransactionInput,
  type TransferInput,
  type UInt64,
  type Value,
  type ListHoldsOptions,
  type SpendingLimit,
  type Time,
} from './types';
import {
  type DeleteWebhookOptions,
  type ListWebhooksOptions,
  type RotateSecretOptions,
  type WebhookOptions,
  type WebhookFilter,
  type WebhookUpdate,
} from './streams/webhook-calls';
import { attributesByKey } from '../ledger/commands/transfer-attributes';
import { MAX_CONDITIONS } from '../ledger/commands/conditions';
import { UsageError } from '../errors/command-errors';
import { calendarOf } from '../text/calendar';
import { zoneProblem } from '../text/zone-names';

const MAX_U64 = 0xffff_ffff_ffff_ffffn;
const MAX_U128 = 1n << 128n;
const MAX_U32 = 0xffff_ffff;
/**
 * Size limits that keep one transfer from overflowing a batch. They are far above the ledger's own limits, such as
 * 1,024 bytes of metadata. A value that exceeds only the ledger's limit is still sent, and the ledger refuses it with a
 * result code.
 */
const MAX_TEXT_LENGTH = 1_000;
const MAX_METADATA_BYTES = 4_096;
const MAX_LABELS_LENGTH = 16_384;

/**
 * Whether a value is well-formed text. A string with an unpaired surrogate is not well-formed: it has no UTF-8
 * encoding, so the server would receive different text.
 */
function isText(value: unknown): value is string {
  return typeof value === 'string' && (value as WellFormedText).isWellFormed();
}

/** All supported versions of Node.js have String.isWellFormed, but the TypeScript library in use doesn't declare it. */
type WellFormedText = string & { isWellFormed(): boolean };

export const text = plain<string>('well-formed text', isText);
/**
 * A non-empty id or name. An empty string usually comes from a failed lookup, so it must not be treated as an omitted
 * field.
 */
export const name = plain<string>('well-formed, non-empty text', (value) => value !== '' && isText(value));
export const names = listOf(text);
export const nameFilter = filled(listOf(name));
export const amount = plain<string>(
  'text, such as "0.50" (a number may have lost digits)',
  (value) => value !== '' && isText(value) && value.length <= MAX_TEXT_LENGTH,
);
/**
 * An amount or the empty string. The empty string is accepted because it means "no amount" in objects that the client
 * returns.
 */
const amountOrNone: Shape<string> = (value) => (value === '' ? undefined : amount(value));
export const limit = plain<string | null>(
  'text, such as "0.50", or null for no limit',
  (value) => value === null || (value !== '' && isText(value)),
);
const shortText = plain<string>(
  `well-formed text of at most ${MAX_TEXT_LENGTH} characters`,
  (value) => isText(value) && value.length <= MAX_TEXT_LENGTH,
);
const shortName = plain<string>(
  `well-formed, non-empty text of at most ${MAX_TEXT_LENGTH} characters`,
  (value) => value !== '' && isText(value) && value.length <= MAX_TEXT_LENGTH,
);
export const flag = plain<boolean>('true or false', (value) => typeof value === 'boolean');
const bytes = plain<Uint8Array>(
  'a Buffer of at most 1,024 bytes (for text, use Buffer.from(text))',
  (value) => types.isUint8Array(value) && value.length <= MAX_METADATA_BYTES,
);
export const uint32 = plain<number>(
  'a whole number from 0 to 2^32 - 1',
  (value) => Number.isInteger(value) && (value as number) >= 0 && (value as number) <= MAX_U32,
);
const uint64 = plain<UInt64>('a whole number from 0 to 2^64 - 1 (beyond 2^53 as a bigint)', isUInt64);
/** Offsets and times are declared as numbers, but a bigint is accepted too because it is just as exact. */
export const wholeNumber = uint64 as unknown as Shape<number>;
/**
 * A time. Numbers that look like seconds or milliseconds, such as `Date.now()`, are rejected because
 * they would fall in January 1970.
 */
export const time: Shape<Time> = (value) => {
  if (typeof value === 'string' || types.isDate(value)) {
    const micros = readTimeInput(value);
    return typeof micros === 'string' ? { path: '', message: `must be a time: ${micros}.` } : undefined;
  }
  if (!isUInt64(value) || isPlausibleMicros(Number(value))) return wholeNumber(value);
  const advice = 'multiply seconds by 1,000,000, and milliseconds such as Date.now() by 1,000';
  const explanation = `${String(value)} looks like another unit: ${advice}.`;
  return { path: '', message: `must be in microseconds since the Unix epoch; ${explanation}` };
};
export const timeZone: Shape<string> = (value) => {
  if (typeof value !== 'string') return { path: '', message: 'must be text, such as "America/New_York".' };
  try {
    calendarOf(value);
    return undefined;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { path: '', message: `${zoneProblem(value)}.` };
  }
};
export const offset = plain<number>(
  'a whole number, 0 or greater',
  (value) => Number.isSafeInteger(value) && (value as number) >= 0,
);

/** Bytes, or text to send as UTF-8. */
export const value = plain<Value>('text or bytes', (given) => typeof given === 'string' || types.isUint8Array(given));

/**
 * Whether `given` is a valid set of labels.
 * @param isValue whether a label may have this value
 */
function areLabels(given: unknown, isValue: (value: unknown) => boolean): boolean {
  if (Object.prototype.toString.call(given) !== '[object Object]') return false;
  const labels = given as Readonly<Record<string, unknown>>;
  let characters = 1;
  for (const key of Object.keys(labels)) {
    const one = labels[key];
    if (!isText(key) || !isValue(one)) return false;
    characters += key.length + String(one).length + 2;
  }
  // JSON needs at most six characters for one, so small labels need not be measured.
  return 6 * characters <= MAX_LABELS_LENGTH || JSON.stringify(Object.entries(labels)).length <= MAX_LABELS_LENGTH;
}

export const labels = plain<Labels>('an object of at most 2 KiB whose values are text', (given) =>
  areLabels(given, isText),
);
export const labelChange = plain<LabelChange>('an object of at most 2 KiB whose values are text or null', (given) =>
  areLabels(given, (one) => one === null || isText(one)),
);

const conditionList = listOf(
  objectOf<Condition>(
    'a condition',
    {
      account: shortName,
      version: defined(wholeNumber),
      availableGte: defined(amount),
      postedLessHoldsGte: defined(amount),
      postedGte: defined(amount),
      postedLte: defined(amount),
    },
    { required: ['account'] },
  ),
);
const conditions = defined<readonly Condition[]>(
  (given) =>
    conditionList(given) ??
    ((given as unknown[]).length > MAX_CONDITIONS
      ? { path: '', message: `must have at most ${MAX_CONDITIONS} conditions.` }
      : undefined),
);

function isUInt64(value: unknown): boolean {
  if (typeof value === 'bigint') return value >= 0n && value <= MAX_U64;
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/**
 * Hints for unknown fields, keyed by field name. For a name that other payment APIs use, the hint is the equivalent
 * field of this API. For a field that belongs to another method, the hint is advice.
 */
const TRANSFER_FIELD_HINTS = {
  idempotencykey: 'id',
  requestid: 'id',
  transferid: 'id',
  from: 'debitAccount',
  to: 'creditAccount',
  payer: 'debitAccount',
  payee: 'creditAccount',
  conditions: 'if',
  currency: 'ledger',
  expiresin: 'timeoutMs',
  pending: "To place a hold, call hold() or set kind: 'pending'.",
  dryrun: 'To test it without applying it, call dryRun().',
};

export const TRANSFER_FIELDS: Fields<TransferInput> = {
  id: shortName,
  debitAccount: shortText,
  debitHandle: uint64,
  creditAccount: shortText,
  creditHandle: uint64,
  amount: defined(amountOrNone),
  ledger: shortText,
  code: uint32,
  userData: uint64,
  metadata: bytes,
  kind: defined(oneOf('plain', 'pending', 'post', 'void', 'adjust')),
  pendingId: shortText,
  timeoutMs: wholeNumber,
  balancing: flag,
  reverses: defined(shortText),
  labels,
  if: conditions,
  keepRest: defined(flag),
  wholeTransaction: flag,
  force: flag,
  returnBalances: flag,
  ...attributesByKey(() => time),
  timeZone,
};
const TRANSFER_SHAPE_OPTIONS = {
  hints: TRANSFER_FIELD_HINTS,
  isReturned: isFieldOfReturnedTransfer,
  isNullMissing: true,
  check: checkEmptyTexts,
};

/**
 * An omitted amount can mean all of it, and a refund without `reverses` is a payment. So an empty text, which comes from an
 * empty form field, must not count as omitted. It is no mistake in a transfer that the client returned, which has both references.
 */
function checkEmptyTexts(transfer: Readonly<Record<string, unknown>>): ValidationError | undefined {
  const { amount: text, reverses, pendingId, kind = 'plain' } = transfer;
  const field = text === '' ? '.amount' : reverses === '' && pendingId !== '' && kind === 'plain' && '.reverses';
  return field && !isReturnedTransfer(transfer) ? blankError(field, '') : undefined;
}

export const transfer = objectOf<TransferInput>('a transfer', TRANSFER_FIELDS, TRANSFER_SHAPE_OPTIONS);
export const transfers = listOf(transfer);

export const transaction = objectOf<TransactionInput>(
  'a transaction',
  { id: name, transfers, labels, if: conditions, force: flag, returnBalances: flag },
  { required: ['transfers'], hints: TRANSFER_FIELD_HINTS, isReturned: isFieldOfReturnedTransfer },
);

export const packableTransfers = listOf(
  objectOf<PackableTransfer>(
    'a packed transfer',
    {
      id: name,
      debitHandle: uint64,
      creditHandle: uint64,
      amountMinor: plain(
        'a bigint of minor units, such as 50n',
        (value) => typeof value === 'bigint' && value >= 0n && value < MAX_U128,
      ),
      code: uint32,
      userData: uint64 as unknown as Shape<bigint>,
      pending: defined(flag),
      balancing: flag,
    },
    { required: ['debitHandle', 'creditHandle', 'amountMinor'], hints: { amount: 'amountMinor' } },
  ),
);

export const ledgers = listOf(
  objectOf<LedgerInput>(
    'a ledger',
    {
      code: name,
      scale: uint32,
      autoOpen: flag,
      rounding: oneOf('reject', 'half_up'),
      defaultMinBalance: limit,
      defaultMaxBalance: amount,
      timeZone,
    },
    {
      required: ['code', 'scale'],
      hints: { name: 'code', minbalance: 'defaultMinBalance', maxbalance: 'defaultMaxBalance' },
    },
  ),
);

export const spendingLimits = listOf(
  objectOf<SpendingLimit>(
    'a spending limit',
    {
      amount: defined(amount),
      count: defined(uint32),
      per: oneOf('transaction', 'day', 'week', 'month'),
      timeZone: shortName,
    },
    { required: ['per'], isReturned: (field) => ['amountLeft', 'countLeft', 'resetsAt'].includes(field) },
  ),
);

/** In the request, zero means never, which is the opposite of what a caller who gives that time has asked for. */
const expiry: Shape<Time> = (value) =>
  time(value) ??
  (Number(readTimeInput(value as Time)) === 0
    ? { path: '', message: 'must not be 0. Leave it out if the grant never expires.' }
    : undefined);

const grant = objectOf<GrantInput>(
  'a grant',
  { of: name, expiresAt: expiry, priority: uint32 },
  {
    required: ['of'],
    hints: { owner: 'of', expires: 'expiresAt', expiry: 'expiresAt' },
    isReturned: (field) => field === 'expired',
  },
);

export const accounts = listOf(
  objectOf<AccountInput>(
    'an account',
    {
      name,
      ledger: text,
      minBalance: limit,
      maxBalance: amount,
      userData: uint64,
      metadata: bytes,
      importedTime: time,
      timeZone,
      spendingLimits,
      replaceLimits: flag,
      labels,
      grant,
    },
    {
      required: ['name', 'ledger'],
      hints: { account: 'name', currency: 'ledger' },
      isReturned: isFieldOfReturnedAccount,
    },
  ),
);

const LOCKABLE_FIELDS = ['frozen', 'unfreeze', 'minBalance', 'maxBalance', 'spendingLimits'];

/** An undefined setting stays as it is. But `locked` applies to all settings if the change names none. */
function checkLockedFields(change: Readonly<Record<string, unknown>>): ValidationError | undefined {
  if (change['locked'] === undefined || isReturnedAccount(change)) return undefined;
  const blankField = LOCKABLE_FIELDS.find((field) => field in change && change[field] === undefined);
  return blankField === undefined ? undefined : blankError(`.${blankField}`, undefined);
}

export const accountChanges = listOf(
  objectOf<AccountChange>(
    'an account change',
    {
      account: text,
      handle: uint64,
      minBalance: limit,
      maxBalance: limit,
      closed: flag,
      labels: labelChange,
      frozen: oneOf('none', 'debits', 'credits', 'all'),
      unfreeze: oneOf('debits', 'credits', 'all'),
      replaceLimits: flag,
      locked: flag,
      spendingLimits: (given) => (given === 'default' ? undefined : spendingLimits(given)),
    },
    { hints: { name: 'account' }, isReturned: isFieldOfReturnedAccount, check: checkLockedFields },
  ),
);

export const batch = listOf(
  objectOf<BatchTransfer>(
    'a transfer',
    { ...TRANSFER_FIELDS, transaction: text, transactionIf: conditions },
    { ...TRANSFER_SHAPE_OPTIONS, required: ['id'] },
  ),
);

export const dryRunInput = objectOf<DryRunInput>('a dry run', {
  accounts,
  transfers: listOf(
    objectOf<DryRunTransfer>(
      'a transfer',
      { ...TRANSFER_FIELDS, transaction: text, transactionIf: conditions },
      TRANSFER_SHAPE_OPTIONS,
    ),
  ),
});

const milliseconds = plain<number>(
  'a number of milliseconds',
  (value) => typeof value === 'number' && !Number.isNaN(value),
);
const positiveNumber = plain<number>(
  'a whole number above zero',
  (value) => Number.isSafeInteger(value) && (value as number) > 0,
);
const duration = plain<number>(
  'a number of milliseconds above zero',
  (value) => typeof value === 'number' && value > 0,
);
const signal = plain<AbortSignal>(
  'an AbortSignal',
  (value) => typeof value === 'object' && value !== null && 'aborted' in value && 'addEventListener' in value,
);
const callback = plain<(nextOffset: number) => void>('a function', (value) => typeof value === 'function');

const consistencyName = oneOf('linearizable', 'at-least', 'stale');
const consistencyObject = objectOf<{ readonly atLeast?: string; readonly maxStalenessMs?: number }>(
  'a consistency',
  { atLeast: text, maxStalenessMs: positiveNumber },
  { oneOf: ['atLeast', 'maxStalenessMs'] },
);
const consistency: Shape<ReadConsistency> = (value) =>
  typeof value === 'object' ? consistencyObject(value) : consistencyName(value);

export const pointInTime = objectOf<{ readonly offset?: number; readonly time?: Time; readonly by?: TimeBasis }>(
  'a point in time',
  { offset: wholeNumber, time, by: oneOf('posting', 'effective') },
  { oneOf: ['offset', 'time'], isReturned: isFieldOfReturnedPosition },
) as unknown as Shape<PointInTime>;

/**
 * Options that every call accepts. Writes accept and ignore `consistency`, so that a program can pass one options
 * object to all calls.
 */
export const COMMON_OPTION_FIELDS: Fields<ReadOptions> = { timeoutMs: milliseconds, signal, consistency };
const OPTIONS_LABEL = 'the options';
const OPTION_FIELD_HINTS = { hints: { timeout: 'timeoutMs', deadline: 'timeoutMs' } };
export const optionsOf = <T extends object>(fields: Fields<T>): ObjectShape<T> =>
  objectOf(OPTIONS_LABEL, fields, { ...OPTION_FIELD_HINTS, isNullMissing: true });

export const callOptions = optionsOf<ReadOptions>(COMMON_OPTION_FIELDS);
export const closeOptions = optionsOf<ReadOptions & CloseOptions>({
  ...COMMON_OPTION_FIELDS,
  timeZone,
  accept: listOf(oneOf(...CLOSE_CAUSES)),
});
export const getTransactionOptions = optionsOf<GetTransactionOptions>({ ...COMMON_OPTION_FIELDS, pageSize: uint32 });
export const getTransferOptions = optionsOf<GetTransferOptions>({
  ...COMMON_OPTION_FIELDS,
  pageSize: uint32,
  pageToken: text,
});
export const proofOptions = optionsOf<ProofOptions>({ ...COMMON_OPTION_FIELDS, wholeBatch: flag });
export const balanceOptions = optionsOf<BalanceOptions>({
  ...COMMON_OPTION_FIELDS,
  at: defined(pointInTime),
  before: defined(pointInTime),
  grants: flag,
  timeZone,
});
const PRODUCE_OPTION_FIELDS: Fields<ReadOptions & ProduceOptions> = {
  ...COMMON_OPTION_FIELDS,
  atLeastOnce: flag,
  key: value,
  idempotencyKey: name,
  producer: objectOf<ProducerSequence>(
    'a producer',
    { id: uint64, epoch: uint32, sequence: wholeNumber },
    { required: ['id', 'sequence'] },
  ),
};
export const produceOptions = optionsOf(PRODUCE_OPTION_FIELDS);
export const streamProduceOptions = optionsOf<ReadOptions & StreamProduceOptions>({
  ...PRODUCE_OPTION_FIELDS,
  partition: uint32,
});
export const partition = uint32;
export const statusOptions = optionsOf<ReadOptions & StatusOptions>({ ...COMMON_OPTION_FIELDS, stateHash: flag });
export const sqlOptions = optionsOf<ReadOptions & SqlOptions>({
  ...COMMON_OPTION_FIELDS,
  server: text,
  maxRows: uint32,
  timeZone,
  parameters: listOf(
    plain(
      'text (also for amounts), a whole number, a bigint, a boolean, a Date, bytes, null or a list of these',
      isSqlParameter,
    ),
  ),
  token: text,
});
export const pathOptions = optionsOf<PathOptions>({ ...COMMON_OPTION_FIELDS, partition: uint32 });
export const sagaOptions = optionsOf<SagaOptions>({ ...COMMON_OPTION_FIELDS, partition: uint32, id: filled(name) });
export const listOptions = optionsOf<ListOptions>({
  ...COMMON_OPTION_FIELDS,
  ledger: filled(text),
  prefix: filled(text),
  pattern: filled(text),
  minPosted: filled(amount),
  maxPosted: filled(amount),
  minAvailable: filled(amount),
  maxAvailable: filled(amount),
  order: oneOf('posted', '-posted', 'available', '-available'),
  grants: flag,
  overdrawn: defined(flag),
  unswept: defined(flag),
  withLateChanges: flag,
  labels: filled(labels),
  pageSize: uint32,
  pageToken: text,
});
export const listHoldsOptions = optionsOf<ListHoldsOptions>({
  ...COMMON_OPTION_FIELDS,
  subaccounts: flag,
  ledger: filled(text),
  side: filled(oneOf('debit', 'credit')),
  pageSize: uint32,
  pageToken: text,
});
export const listTransfersOptions = optionsOf<ListTransfersOptions>({
  ...COMMON_OPTION_FIELDS,
  account: filled(text),
  subaccounts: flag,
  side: filled(oneOf('debit', 'credit')),
  ids: nameFilter,
  ledger: filled(text),
  kinds: filled(listOf(oneOf('plain', 'pending', 'post', 'void', 'adjust', 'reversal', 'expiry'))),
  results: nameFilter,
  codes: filled(listOf(uint32)),
  minAmount: filled(amount),
  maxAmount: filled(amount),
  labels: filled(labels),
  by: oneOf('posting', 'effective'),
  newestFirst: flag,
  withHoldEndings: flag,
  fromOffset: filled(wholeNumber),
  toOffset: filled(wholeNumber),
  fromTime: filled(time),
  toTime: filled(time),
  timeZone,
  pageSize: uint32,
  pageToken: text,
});

const RECORD_FILTER_FIELDS: Fields<RecordFilter> = {
  types: filled(listOf(uint32)),
  commands: nameFilter,
  ledgers: nameFilter,
  accounts: nameFilter,
  handles: filled(listOf(uint64)),
  results: nameFilter,
};
const recordFilter = objectOf<RecordFilter>('a record filter', RECORD_FILTER_FIELDS);
/** The server checks the names, because it may know more types than this client. */
const eventTypes = filled(listOf(plain<EventTypePattern>('an event type', (given) => name(given) === undefined)));
const CONSUME_OPTION_FIELDS: Fields<ReadOptions & ConsumeOptions> = {
  ...COMMON_OPTION_FIELDS,
  filter: filled(recordFilter),
  until: filled(plain('an offset', (value) => value === Infinity || isUInt64(value))),
  onProgress: callback,
};
export const consumeOptions = optionsOf(CONSUME_OPTION_FIELDS);
const webhookFilter = objectOf<WebhookFilter>('a record filter', { ...RECORD_FILTER_FIELDS, eventTypes });
export const webhookOptions = optionsOf<ReadOptions & WebhookOptions>({
  ...COMMON_OPTION_FIELDS,
  filter: filled(webhookFilter),
  format: oneOf(...DELIVERY_FORMATS),
  from: offset,
  batchSize: uint32,
  concurrency: uint32,
});
export const webhookUpdate = optionsOf<ReadOptions & WebhookUpdate>({
  ...COMMON_OPTION_FIELDS,
  url: name,
  filter: defined(webhookFilter),
  clearFilter: filled(listOf(oneOf('types', 'commands', 'ledgers', 'accounts', 'handles', 'results', 'eventTypes'))),
  batchSize: uint32,
  concurrency: uint32,
});
export const deleteWebhookOptions = optionsOf<ReadOptions & DeleteWebhookOptions>({
  ...COMMON_OPTION_FIELDS,
  onDropped: plain('a function', (value) => typeof value === 'function'),
});
export const listWebhooksOptions = optionsOf<ReadOptions & ListWebhooksOptions>({
  ...COMMON_OPTION_FIELDS,
  fullUrls: flag,
});
export const rotateSecretOptions = optionsOf<ReadOptions & RotateSecretOptions>({
  ...COMMON_OPTION_FIELDS,
  overlapMs: wholeNumber,
});
export const resetConsumerOptions = optionsOf<ReadOptions & { readonly partition?: number }>({
  ...COMMON_OPTION_FIELDS,
  partition: filled(uint32),
});
const RETENTION_FIELDS: Fields<StreamRetention> = { retentionBytes: offset, retentionMs: offset };
export const streamRetention = objectOf<StreamRetention>('retention limits', RETENTION_FIELDS);
export const createStreamOptions = optionsOf<ReadOptions & StreamRetention>({
  ...COMMON_OPTION_FIELDS,
  ...RETENTION_FIELDS,
});
const startTime = objectOf<{ readonly time: Time }>('a time', { time }, { required: ['time'] });
const startName = plain('"earliest", "latest" or { time }', (to) => to === 'earliest' || to === 'latest');
const resetNameOrOffset = plain(
  '"earliest", "latest", { time } or an offset',
  (to) => startName(to) === undefined || offset(to) === undefined,
);
const consumerStart: Shape<ConsumerStart> = (to) => (typeof to === 'object' ? startTime : startName)(to);
export const resetTarget: Shape<ConsumerStart | number> = (to) =>
  (typeof to === 'object' ? startTime : resetNameOrOffset)(to);
const JOIN_OPTION_FIELDS: Fields<ReadOptions & JoinOptions> = {
  ...COMMON_OPTION_FIELDS,
  start: consumerStart,
  processingTimeoutMs: plain<number>(
    'a whole number of milliseconds from one second to one day',
    (given) => typeof given === 'number' && isProcessingTimeout(given),
  ),
  onStalled: plain<() => void>('a function', (given) => typeof given === 'function'),
  onAssigned: plain<NonNullable<JoinOptions['onAssigned']>>('a function', (given) => typeof given === 'function'),
};
export const joinOptions = optionsOf(JOIN_OPTION_FIELDS);
const EVENT_FILTER_FIELDS = { types: eventTypes, accounts: nameFilter, ledgers: nameFilter };
export const eventJoinOptions = optionsOf<ReadOptions & EventJoinOptions>({
  ...JOIN_OPTION_FIELDS,
  ...EVENT_FILTER_FIELDS,
});
const eventFilter = objectOf<EventFilter>('"records" or a filter of events', EVENT_FILTER_FIELDS);
export const consumerUpdate = objectOf<ConsumerUpdate>('the settings of a consumer', {
  filter: (given) => (given === 'records' ? undefined : eventFilter(given)),
  clearFilter: filled(listOf(oneOf('types', 'accounts', 'ledgers'))),
  maxAgeMs: plain(
    'a number of milliseconds or "default"',
    (given) => given === 'default' || offset(given) === undefined,
  ),
});
export const eventListOptions = optionsOf<ReadOptions & EventListOptions>({
  ...COMMON_OPTION_FIELDS,
  ...EVENT_FILTER_FIELDS,
  after: plain<string>('a cursor or "latest"', (given) => typeof given === 'string'),
  fromTime: filled(time),
  newestFirst: flag,
  pageSize: uint32,
});
export const streamConsumeOptions = optionsOf<ReadOptions & StreamConsumeOptions>({
  ...CONSUME_OPTION_FIELDS,
  partition: uint32,
  from: offset,
  streamCreatedAt: offset,
});

export const clientOptions = objectOf<ClientOptions<Refusals>>(
  OPTIONS_LABEL,
  {
    addresses: names,
    clusterId: name,
    refusals: oneOf('reject', 'return'),
    caFile: name,
    certFile: name,
    keyFile: name,
    accessToken: name,
    accessTokenFile: name,
    timeoutMs: duration,
    attemptTimeoutMs: duration,
    refreshIntervalMs: duration,
    transferBatchesInFlight: positiveNumber,
    rowBatchesInFlight: positiveNumber,
    maxQueuedTransfers: positiveNumber,
  },
  OPTION_FIELD_HINTS,
);

export const statement = plain<string>('text', (given) => typeof given === 'string');
export const rows = plain<Uint8Array>('the bytes returned by packTransfers()', types.isUint8Array);

/**
 * Returns the reason why the client would reject this transfer without sending it, or undefined if it would send it.
 */
export function whyUnsendable(input: TransferInput & { readonly id: string }): string | undefined {
  return validationMessage(transfer, input, 'transfer');
}

export const partitionReplicas = plain<3 | 'all'>("3 or 'all'", (value) => value === 3 || value === 'all');
