/**
 * Encodes and decodes commands in their log format: a `ledger.v1.LogRecord` (proto/ledger/v1/record.proto) with a
 * command and without an outcome. An unknown field makes a command malformed. If a field occurs twice, the last value
 * wins.
 */
import { invariant } from '../invariant';
import { CLOSE_PERIOD_CODEC, SEAL_PERIOD_CODEC, SET_CHART_CODEC } from '../accounting/accounting-codec';
import { METADATA_CODECS } from '../metadata/metadata-codecs';
import { u128FromBytes, u128ToBytes } from './amounts';
import {
  type AccountRef,
  type AmountSpec,
  type Command,
  type CrossTransferCommand,
  type CrossTransferRequest,
  type Encoded,
  type EncodedStep,
  type LimitSpec,
  type OpenAccountCommand,
  type ReferringCommand,
  type DecideCrossTransferCommand,
  type ReserveCrossTransferCommand,
  type ResolveCrossTransferCommand,
  type SettleCrossTransferCommand,
  type MultiPayerTransaction,
  type StartCrossTransferCommand,
  type TransferCommand,
  type UpdateAccountCommand,
} from './commands';
import { type TransferId } from './identifiers';
import {
  balanceLimit,
  blob,
  bool,
  validatedField,
  type CommandCodec,
  commandCodec,
  convertedField,
  decodeOffsets,
  encodeOffsets,
  MALFORMED,
  safeUint,
  text,
  uint,
} from './message-codec';
import { copyOf, MessageFields } from './message-fields';
import { decodeTransfer, Field } from './transfer-codec';
import { type AccountFields, AmountForm, type IdFields, IdKind, TransferFields, TransferFlag } from './transfer-fields';
import { WireReader, WireType, WireWriter } from './wire';
import { toBigInt64, toBigInt128, word } from './words';
import { decodeLabelTransfer, encodeLabelTransfer } from '../labels/label-codec';
import { decodeLabelChange, decodeLabels, encodeLabelChange, encodeLabels, hasLabels } from '../labels/labels';
import { decodeSplit, writeSplit } from '../splits/split-codec';
import { decodePlainReservation, decodePlainStart } from './plain-step-codec';
import { decodeConditions, encodeConditions, MAX_CONDITIONS } from './conditions';
import { TRANSFER_ATTRIBUTES, withAttributes } from './transfer-attributes';
import { decodeClaim, encodeClaim } from './claim-codec';
import { isResultCode, ResultCode } from './result-codes';

export type * from './commands';

/** Field numbers of LogRecord. */
export const LogRecordField = {
  OPEN_ACCOUNT: 2,
  TRANSFER: 3,
  UNDECODABLE: 4,
  UPDATE_ACCOUNT: 6,
  OUTCOME: 15,
  SEEN: 16,
  START_CROSSING: 30,
  RESERVE_CROSSING: 31,
  DECIDE_CROSSING: 32,
  SETTLE_CROSSING: 33,
  RESOLVE_CROSSING: 35,
  CLAIM_ID: 36,
  SPLIT: 40,
  LABEL_TRANSFER: 41,
} as const;

/**
 * Generic codecs for the commands that are too rare to need a hand-optimised codec. The fields of these commands are
 * independent of each other.
 */
const CODECS = [
  commandCodec('create_ledger', 1, {
    code: text(1),
    scale: uint(2),
    autoOpen: bool(3),
    rounding: uint(4),
    defaultMinBalance: balanceLimit(5),
    defaultMaxBalance: balanceLimit(6),
  }),
  commandCodec('expire_hold', 5, {}),
  commandCodec('set_dedup_age', 7, { ageMs: validatedField(uint(1), (ms) => Number.isSafeInteger(ms * 1000)) }),
  commandCodec('finish_crossings', 34, {
    starts: convertedField(blob(1), encodeOffsets, (bytes) => decodeOffsets(bytes) ?? MALFORMED),
  }),
  commandCodec('check_crossing', 37, {
    condition: convertedField(
      blob(1),
      (condition) => encodeConditions([condition]),
      (bytes) => {
        const [condition, ...others] = decodeConditions(bytes) ?? [];
        return condition && others.length === 0 ? condition : MALFORMED;
      },
    ),
    change: convertedField(
      balanceLimit(2),
      (change: bigint): bigint | undefined => change,
      (change) => change ?? MALFORMED,
    ),
    transaction: text(3),
    from: safeUint(4),
    start: safeUint(5),
    to: safeUint(6),
  }),
  commandCodec('use_placement_keys', 70, {}),
  SET_CHART_CODEC,
  CLOSE_PERIOD_CODEC,
  SEAL_PERIOD_CODEC,
  ...METADATA_CODECS,
];
type KindWithCodec = (typeof CODECS)[number]['kind'];
const CODEC_OF_KIND = Object.fromEntries(CODECS.map((codec) => [codec.kind, codec])) as unknown as Record<
  KindWithCodec,
  CommandCodec<KindWithCodec>
>;
const CODEC_OF_FIELD = new Map(CODECS.map((codec) => [codec.field, codec]));

/** Number of the field that rules version 4 added to OpenAccount, UpdateAccount and SettleCrossing. */
const FIELD_ADDED_IN_RULES_4 = 40;

/** Adds the type of FIELD_ADDED_IN_RULES_4 to a message's string of field types (see MessageFields). */
function withAddedField(types: string, type: 'b' | 'n'): string {
  return types.padEnd(FIELD_ADDED_IN_RULES_4 - 1, '-') + type;
}

/** Encodes a LogRecord for a chunk of type 1 and width 0. */
export function encodeCommand(command: Command | EncodedStep): Buffer {
  const record = new WireWriter();
  writeCommand(record, command);
  return record.finish();
}

/** The typical size of an encoded command. Most commands are transfers of about this size. */
const USUAL_RECORD_BYTES = 128;
const RECORD_LENGTH_BYTES = 4;

/** Encodes the body of a chunk of type 1 and width 0, in which each record is preceded by its length. */
export function encodeCommands(commands: readonly (Command | EncodedStep)[]): Buffer {
  const body = new WireWriter(commands.length * USUAL_RECORD_BYTES);
  for (const command of commands) {
    const start = body.beginRecord();
    writeCommand(body, command);
    body.endRecord(start);
  }
  return body.finish();
}

/**
 * Appends a record that starts the encoded `transfer` as a cross-partition transfer. The record is preceded by its
 * length.
 */
export function writeEncodedStart(body: WireWriter, transfer: Buffer, from: number, to: number): void {
  const start = body.beginRecord();
  writeCommand(body, { kind: 'start_crossing', transfer, from, to });
  body.endRecord(start);
}

function writeCommand(record: WireWriter, command: Command | EncodedStep): void {
  switch (command.kind) {
    case 'open_account':
      record.message(LogRecordField.OPEN_ACCOUNT, encodeOpenAccount(command));
      break;
    case 'update_account':
      record.message(LogRecordField.UPDATE_ACCOUNT, encodeUpdateAccount(command));
      break;
    case 'transfer':
    case 'refer':
      record.nested(LogRecordField.TRANSFER, writeTransfer, command);
      break;
    case 'split':
      record.nested(LogRecordField.SPLIT, writeSplit, command);
      break;
    case 'label_transfer':
      record.message(LogRecordField.LABEL_TRANSFER, encodeLabelTransfer(command));
      break;
    case 'claim_id':
      record.message(LogRecordField.CLAIM_ID, encodeClaim(command));
      break;
    case 'start_crossing':
    case 'reserve_crossing':
    case 'decide_crossing':
    case 'settle_crossing':
    case 'resolve_crossing':
      record.nested(CROSS_TRANSFER_FIELDS[command.kind], writeCrossTransferCommand, command);
      break;
    default:
      record.message(CODEC_OF_KIND[command.kind].field, CODEC_OF_KIND[command.kind].encode(command));
  }
}

const LIMIT_KINDS = ['default', 'none', 'given'] as const;
/**
 * Limit kinds in UpdateAccount, indexed by wire value. Unlike OpenAccount, UpdateAccount can leave a limit unchanged.
 */
const CHANGE_KINDS = ['keep', 'none', 'given', 'default'] as const;

function encodeOpenAccount(command: OpenAccountCommand): Buffer {
  const out = new WireWriter();
  out.string(1, command.name);
  out.string(2, command.ledger);
  out.uint(3, LIMIT_KINDS.indexOf(command.min.kind));
  out.uint(4, LIMIT_KINDS.indexOf(command.max.kind));
  if (command.min.kind === 'given') out.string(5, command.min.text);
  if (command.max.kind === 'given') out.string(6, command.max.text);
  out.uint(7, command.userData);
  out.bytes(8, command.metadata);
  out.uint(9, command.importedTime ?? 0);
  if (command.labels !== undefined) out.bytes(FIELD_ADDED_IN_RULES_4, encodeLabels(command.labels));
  return out.finish();
}

const CLOSE_ACCOUNT = 1;
const REOPEN_ACCOUNT = 2;

function encodeUpdateAccount({ account, min, max, closed, labels }: UpdateAccountCommand): Buffer {
  const out = new WireWriter();
  if ('name' in account) out.string(1, account.name);
  else out.uint(2, account.handle);
  out.uint(3, CHANGE_KINDS.indexOf(min?.kind ?? 'keep'));
  out.uint(4, CHANGE_KINDS.indexOf(max?.kind ?? 'keep'));
  if (min?.kind === 'given') out.string(5, min.text);
  if (max?.kind === 'given') out.string(6, max.text);
  if (closed !== undefined) out.uint(7, closed ? CLOSE_ACCOUNT : REOPEN_ACCOUNT);
  if (labels !== undefined) out.bytes(FIELD_ADDED_IN_RULES_4, encodeLabelChange(labels));
  return out.finish();
}

/** Encodes a transfer as a `ledger.v1.TransferCommand`. */
export function encodeTransfer(command: TransferCommand | ReferringCommand): Buffer {
  const out = new WireWriter();
  writeTransfer(out, command);
  return out.finish();
}

function writeTransfer(out: WireWriter, command: TransferCommand | ReferringCommand): void {
  id(out, Field.ID, Field.TEXT_ID, command.id);
  const { debit, credit, amount, group } = command;
  if (debit !== undefined && 'name' in debit) out.string(Field.DEBIT_ACCOUNT, debit.name);
  if (credit !== undefined && 'name' in credit) out.string(Field.CREDIT_ACCOUNT, credit.name);
  if (debit !== undefined && 'handle' in debit) out.uint(Field.DEBIT_HANDLE, debit.handle);
  if (credit !== undefined && 'handle' in credit) out.uint(Field.CREDIT_HANDLE, credit.handle);
  if (amount !== undefined && 'text' in amount) out.string(Field.AMOUNT, amount.text);
  if (amount !== undefined && 'minor' in amount) writeMinor(out, Field.AMOUNT_MINOR, amount.minor);
  out.string(Field.LEDGER, command.ledger);
  out.uint(Field.CODE, command.code);
  out.uint(Field.USER_DATA, command.userData);
  out.bytes(Field.METADATA, command.metadata);
  if (command.kind === 'transfer') {
    out.uint(Field.FLAGS, command.flags);
    out.uint(Field.TIMEOUT_MS, command.timeoutMs ?? 0);
  } else if (command.action === 'reverse') id(out, Field.REVERSES, Field.REVERSES_TEXT_ID, command.to);
  else {
    out.uint(Field.FLAGS, HOLD_ACTION_FLAGS[command.action] | (command.keepRest === true ? TransferFlag.KEEP_REST : 0));
    out.uint(Field.TIMEOUT_MS, command.timeoutMs ?? 0);
    id(out, Field.PENDING_ID, Field.PENDING_TEXT_ID, command.to);
  }
  for (const { commandField, key } of TRANSFER_ATTRIBUTES) out.uint(commandField, command[key] ?? 0);
  if (group !== undefined) {
    id(out, Field.GROUP_ID, Field.GROUP_TEXT_ID, group.id);
    out.uint(Field.GROUP_INDEX, group.index);
    out.uint(Field.GROUP_SIZE, group.size);
  }
  const { labels, inheritedLabels, conditions } = command;
  if (labels ?? inheritedLabels) out.bytes(Field.LABELS, encodeLabels(labels, inheritedLabels));
  if (conditions !== undefined && conditions.length > 0) out.bytes(Field.CONDITIONS, encodeConditions(conditions));
}

/** Writes an amount in minor units. Nearly all amounts fit into one 32-bit word and need no temporary buffer. */
function writeMinor(out: WireWriter, field: number, minor: bigint): void {
  if (minor < 0n || minor > 0xffff_ffffn) return out.bytes(field, u128ToBytes(minor));
  out.beginBytes(field, 16);
  out.word(Number(minor));
  for (let i = 1; i < 4; i++) out.word(0);
}

const HOLD_ACTION_FLAGS = { post: TransferFlag.POST, void: TransferFlag.VOID, adjust: TransferFlag.ADJUST } as const;

function id(out: WireWriter, uuidField: number, textField: number, value: TransferId): void {
  if (value.kind === 'uuid') out.bytes(uuidField, value.bytes);
  else out.string(textField, value.text);
}

const CROSS_TRANSFER_FIELDS = {
  start_crossing: LogRecordField.START_CROSSING,
  reserve_crossing: LogRecordField.RESERVE_CROSSING,
  decide_crossing: LogRecordField.DECIDE_CROSSING,
  settle_crossing: LogRecordField.SETTLE_CROSSING,
  resolve_crossing: LogRecordField.RESOLVE_CROSSING,
} as const;
/** Field numbers of the options that make the transfers of a cross-partition transaction start in order. */
const OrderField = { TENTATIVE: 100, ALLOWANCE: 101, FOLLOWS: 102, CANCELLED: 103, ORDERED: 104 } as const;
const StartField = {
  LOCAL: 105,
  RETRY: 106,
  AVAILABLE: 107,
  PAYEE_LEDGER: 108,
  PAYEE_ALLOWANCE: 109,
  COMPUTED: 111,
} as const;
const DecideField = { KEEPS_ID_FREE: 100, NAMES_TRANSACTION: 101, FAILED_CONDITION: 102 } as const;
const START_TYPES = `${'bnnnbbbn'.padEnd(99, '-')}nbnnnnnbnb-n`;
const RESERVE_TYPES = `${'nnnnbbnbbn'.padEnd(100, '-')}b`;
const DIGEST_BYTES = 32;

function writeMultiPayerTransaction(out: WireWriter, { digest, proposal }: MultiPayerTransaction): void {
  out.bytes(5, digest);
  if (proposal === undefined) return;
  const proposalMessage = new WireWriter();
  proposalMessage.uint(1, proposal.partition);
  proposalMessage.uint(2, proposal.start);
  proposalMessage.uint(3, proposal.oldest);
  proposalMessage.string(4, proposal.subject);
  out.message(6, proposalMessage.finish());
}

function writeNestedTransfer(out: WireWriter, field: number, transfer: CrossTransferRequest | Buffer): void {
  if (transfer instanceof Uint8Array) out.message(field, transfer);
  else out.nested(field, writeTransfer, transfer);
}

/** Start steps and reserve steps both have an allowance. */
type WithAllowance = Pick<ReserveCrossTransferCommand, 'allowance'>;

function writeAllowance(out: WireWriter, { allowance }: WithAllowance): void {
  if (allowance !== undefined) out.bytes(OrderField.ALLOWANCE, u128ToBytes(allowance));
}

/** Reads the allowance into `command`. Returns false if the field is malformed. */
function readAllowance(message: MessageFields, command: Writable<WithAllowance>): boolean {
  const allowance = message.bytes(OrderField.ALLOWANCE);
  if (allowance.length === 16) command.allowance = u128FromBytes(allowance);
  return allowance.length === 0 || allowance.length === 16;
}

function writeCrossTransferCommand(
  out: WireWriter,
  command: Exclude<CrossTransferCommand, { kind: KindWithCodec }> | EncodedStep,
): void {
  if (command.kind === 'start_crossing') {
    writeNestedTransfer(out, 1, command.transfer);
    out.uint(2, command.from);
    out.uint(3, command.to);
    out.uint(4, command.reversed ?? 0);
    if (command.multiPayer) writeMultiPayerTransaction(out, command.multiPayer);
    if (command.transactionDigest) out.bytes(7, command.transactionDigest);
    out.uint(8, command.payeeRefusal ?? 0);
    out.bool(OrderField.TENTATIVE, command.isTentative === true);
    writeAllowance(out, command);
    if (command.follows !== undefined) out.uint(OrderField.FOLLOWS, command.follows + 1);
    out.bool(OrderField.CANCELLED, command.isCancelled === true);
    out.bool(OrderField.ORDERED, command.isOrdered === true);
    out.bool(StartField.LOCAL, command.isLocal === true);
    out.bool(StartField.RETRY, command.isRetry === true);
    if (command.available !== undefined) out.bytes(StartField.AVAILABLE, u128ToBytes(command.available));
    out.uint(StartField.PAYEE_LEDGER, command.payeeLedger ?? 0);
    if (command.payeeAllowance !== undefined)
      out.bytes(StartField.PAYEE_ALLOWANCE, u128ToBytes(command.payeeAllowance));
    out.bool(StartField.COMPUTED, command.isComputed === true);
  } else if (command.kind === 'decide_crossing') {
    out.uint(1, command.start);
    out.uint(2, command.result);
    out.bool(3, command.finishes === true);
    out.bool(4, command.countsOnce === true);
    out.bool(DecideField.KEEPS_ID_FREE, command.keepsIdFree === true);
    out.bool(DecideField.NAMES_TRANSACTION, command.namesTransaction === true);
    out.uint(DecideField.FAILED_CONDITION, command.failedCondition ?? 0);
  } else {
    out.uint(1, command.from);
    out.uint(2, command.start);
    out.uint(3, command.oldest);
    if (command.kind === 'settle_crossing') {
      out.bool(4, command.posts);
      out.bool(5, command.countsOnce === true);
      if (command.hold !== undefined) out.uint(FIELD_ADDED_IN_RULES_4, command.hold + 1);
    } else if (command.kind === 'resolve_crossing') {
      out.uint(4, command.hold);
      out.bytes(5, u128ToBytes(command.amount));
      if (command.transfer) out.nested(6, writeTransfer, command.transfer);
      out.string(7, command.subject);
    } else {
      out.uint(4, command.to);
      writeNestedTransfer(out, 5, command.transfer);
      out.string(6, command.ledger);
      out.uint(7, command.scale);
      writeMinor(out, 8, command.amount);
      out.string(9, command.subject);
      out.bool(10, command.settles === true);
      writeAllowance(out, command);
    }
  }
}

/**
 * Locates the command in a LogRecord: its field number and its byte range. `field` is 0 if there is no valid command.
 */
export class CommandRange {
  field = 0;
  start = 0;
  end = 0;
  /**
   * Whether the record has seen offsets, which say how far its sender had read the other partitions; see
   * seen-offsets.ts.
   */
  hasSeenOffsets = false;
  private readonly reader = new WireReader();

  /**
   * Finds the command in a record. The record is invalid if it has no command, two commands, an outcome or an unknown
   * field. SEEN fields are ignored.
   */
  find(bytes: Uint8Array, start: number, end: number): void {
    const reader = this.reader;
    reader.reset(bytes, start, end);
    this.field = 0;
    this.hasSeenOffsets = false;
    let fields = 0;
    while (reader.next()) {
      this.hasSeenOffsets ||= reader.field === LogRecordField.SEEN;
      if (reader.field === LogRecordField.SEEN) continue;
      fields++;
      this.field = reader.type === WireType.BYTES ? reader.field : 0;
      this.start = reader.start;
      this.end = reader.start + reader.length;
    }
    if (reader.malformed || fields !== 1 || !isCommandField(this.field)) this.field = 0;
  }

  /** Narrows the range to a nested message field of the command. The range becomes empty if the field is missing. */
  findInner(bytes: Uint8Array, field: number): void {
    const { reader } = this;
    reader.reset(bytes, this.start, this.end);
    this.end = this.start;
    while (reader.next()) {
      if (reader.field !== field || reader.type !== WireType.BYTES) continue;
      this.start = reader.start;
      this.end = reader.start + reader.length;
    }
  }
}

function isCommandField(field: number): boolean {
  if (field <= LogRecordField.UPDATE_ACCOUNT) return field !== LogRecordField.UNDECODABLE;
  if (field === LogRecordField.SPLIT || field === LogRecordField.LABEL_TRANSFER) return true;
  return (field >= LogRecordField.START_CROSSING && field <= LogRecordField.CLAIM_ID) || CODEC_OF_FIELD.has(field);
}

/**
 * Scratch objects that all calls share. This is safe because decoding is synchronous and keeps no reference to them.
 */
const scratch = {
  range: new CommandRange(),
  reader: new WireReader(),
  fields: new TransferFields(),
  step: new MessageFields(),
};

/** Decodes a LogRecord that has no outcome. Returns undefined if it contains no valid command. */
export function decodeCommand(bytes: Uint8Array): Command | undefined {
  const { range } = scratch;
  range.find(bytes, 0, bytes.length);
  const { field, start, end } = range;
  switch (field) {
    case LogRecordField.TRANSFER:
      return decodeTransferCommand(bytes, start, end);
    case 0:
      return undefined;
    default:
      return decodeNonTransfer(field, bytes, start, end);
  }
}

/** The inverse of `encodeCommands`, for records that this program has encoded. */
export function decodeCommands(body: Buffer): Command[] {
  const commands: Command[] = [];
  for (let at = 0; at < body.length;) {
    const start = at + RECORD_LENGTH_BYTES;
    at = start + body.readUInt32LE(at);
    const command = decodeCommand(body.subarray(start, at));
    invariant(command !== undefined, 'A record that this program has encoded must decode to a command.');
    commands.push(command);
  }
  return commands;
}

/**
 * Decodes a `ledger.v1.TransferCommand`. Returns undefined if the command is malformed. Also returns undefined if an
 * account or the amount is missing, unless the command refers to another transfer that supplies the missing value.
 */
export function decodeTransferCommand(
  bytes: Uint8Array,
  start: number,
  end: number,
): TransferCommand | ReferringCommand | undefined {
  const { fields, reader } = scratch;
  if (!decodeTransfer(reader, fields, bytes, start, end)) return undefined;
  const { flags } = fields;
  const id = idOf(fields, fields.id);
  const debit = accountRef(fields, fields.debit);
  const credit = accountRef(fields, fields.credit);
  const amount = amountOf(fields);
  const to = idOf(fields, fields.reference);
  if (id === undefined) return undefined;
  const { code, metadataStart, metadataLength, timeout } = fields;
  const ledger = fields.text(fields.ledgerStart, fields.ledgerLength);
  const userData = toBigInt64(fields.userDataLow, fields.userDataHigh);
  const metadata = copyOf(fields.source, metadataStart, metadataStart + metadataLength);
  if (fields.hasReference) {
    if (to === undefined) return undefined;
    const action = actionOf(flags);
    const command: Writable<ReferringCommand> = {
      kind: 'refer',
      action,
      to,
      debit,
      credit,
      amount,
      id,
      ledger,
      code,
      userData,
      metadata,
    };
    if ((flags & TransferFlag.KEEP_REST) !== 0) command.keepRest = true;
    if (action === 'adjust' && timeout !== 0) command.timeoutMs = timeout;
    return withOptionalFields(command, fields);
  }
  if (debit === undefined || credit === undefined || amount === undefined) return undefined;
  const command: Writable<TransferCommand> = {
    kind: 'transfer',
    debit,
    credit,
    amount,
    flags,
    id,
    ledger,
    code,
    userData,
    metadata,
  };
  if (timeout !== 0) command.timeoutMs = timeout;
  return withOptionalFields(command, fields);
}

type Writable<T> = { -readonly [Key in keyof T]: T[Key] };

function actionOf(flags: number): ReferringCommand['action'] {
  if ((flags & TransferFlag.POST) !== 0) return 'post';
  if ((flags & TransferFlag.VOID) !== 0) return 'void';
  return (flags & TransferFlag.ADJUST) === 0 ? 'reverse' : 'adjust';
}

/**
 * Adds the optional fields to a decoded transfer. They are assigned one by one, because spreading objects is slow and
 * every cross-partition step decodes a transfer.
 */
function withOptionalFields<T extends Writable<TransferCommand> | Writable<ReferringCommand>>(
  command: T,
  fields: TransferFields,
): T {
  const group = idOf(fields, fields.group);
  const labels = fields.labels.length === 0 ? undefined : decodeLabels(fields.labels);
  withAttributes(command, (_, i) => fields.attributes.at(i));
  if (group !== undefined) command.group = { id: group, index: fields.groupIndex, size: fields.groupSize };
  if (hasLabels(labels?.own)) command.labels = labels.own;
  if (hasLabels(labels?.inherited)) command.inheritedLabels = labels.inherited;
  if (fields.conditions.length > 0) command.conditions = decodeConditions(fields.conditions);
  return command;
}

function idOf(fields: TransferFields, idFields: IdFields): TransferId | undefined {
  if (idFields.kind === IdKind.NONE) return undefined;
  if (idFields.kind === IdKind.TEXT)
    return { kind: 'text', text: fields.text(idFields.textStart, idFields.textLength) };
  const bytes = Buffer.allocUnsafe(idFields.words.byteLength);
  for (let i = 0; i < idFields.words.length; i++) bytes.writeUInt32LE(word(idFields.words, i), 4 * i);
  return { kind: 'uuid', bytes };
}

function accountRef(fields: TransferFields, account: AccountFields): AccountRef | undefined {
  if (account.hasName) return { name: fields.text(account.nameStart, account.nameLength) };
  return account.hasHandle ? { handle: Number(account.handle) } : undefined;
}

function amountOf(fields: TransferFields): AmountSpec | undefined {
  if (fields.amountForm === AmountForm.NONE) return undefined;
  if (fields.amountForm === AmountForm.MINOR) return { minor: toBigInt128(fields.amount, 0) };
  return { text: fields.text(fields.amountStart, fields.amountLength) };
}

/** Decodes a command other than a transfer, as located by `CommandRange`. Returns undefined if it is malformed. */
export function decodeNonTransfer(
  field: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): Exclude<Command, { kind: 'transfer' | 'refer' }> | undefined {
  const codec = CODEC_OF_FIELD.get(field);
  if (codec) return codec.decode(bytes.subarray(start, end));
  if (field === LogRecordField.CLAIM_ID) return decodeClaim(bytes, start, end);
  if (field === LogRecordField.SPLIT) return decodeSplit(bytes, start, end);
  if (field === LogRecordField.LABEL_TRANSFER) return decodeLabelTransfer(bytes, start, end);
  const message = new MessageFields();
  switch (field) {
    case LogRecordField.OPEN_ACCOUNT:
      return message.read(bytes, start, end, withAddedField('bbnnbbnbn', 'b')) ? decodeOpenAccount(message) : undefined;
    case LogRecordField.UPDATE_ACCOUNT:
      return message.read(bytes, start, end, withAddedField('bnnnbbn', 'b')) ? decodeUpdateAccount(message) : undefined;
    case LogRecordField.START_CROSSING:
    case LogRecordField.RESERVE_CROSSING:
      return withDecodedTransfer(decodeEncodedStep(field, bytes, start, end));
    case LogRecordField.DECIDE_CROSSING:
      return decodeDecision(bytes, start, end);
    case LogRecordField.SETTLE_CROSSING:
      return message.read(bytes, start, end, withAddedField('nnnnn', 'n'))
        ? decodeSettleCrossTransfer(message)
        : undefined;
    case LogRecordField.RESOLVE_CROSSING:
      return message.read(bytes, start, end, 'nnnnbbb') ? decodeResolveCrossTransfer(message) : undefined;
    default:
      return undefined;
  }
}

function decodeOpenAccount(message: MessageFields): OpenAccountCommand | undefined {
  const min = limitSpec(LIMIT_KINDS[message.number(3)], message.text(5));
  const max = limitSpec(LIMIT_KINDS[message.number(4)], message.text(6));
  const importedTime = message.number(9);
  if (!message.isText(1, 2, 5, 6) || min === undefined || max === undefined) return undefined;
  if (min.kind === 'keep' || max.kind === 'keep' || !Number.isSafeInteger(importedTime)) return undefined;
  const labels = decodeLabels(message.bytes(FIELD_ADDED_IN_RULES_4))?.own;
  if (labels === undefined) return undefined;
  return {
    kind: 'open_account',
    name: message.text(1),
    ledger: message.text(2),
    min,
    max,
    userData: message.long(7),
    metadata: message.bytes(8),
    ...(hasLabels(labels) && { labels }),
    ...(importedTime === 0 ? {} : { importedTime }),
  };
}

function decodeUpdateAccount(message: MessageFields): UpdateAccountCommand | undefined {
  const min = limitSpec(CHANGE_KINDS[message.number(3)], message.text(5));
  const max = limitSpec(CHANGE_KINDS[message.number(4)], message.text(6));
  const closeAction = message.number(7);
  const [name, handle] = [message.text(1), message.number(2)];
  if (!message.isText(1, 5, 6) || min === undefined || max === undefined || closeAction > REOPEN_ACCOUNT)
    return undefined;
  const labels = decodeLabelChange(message.bytes(FIELD_ADDED_IN_RULES_4));
  if ((name === '') === (handle === 0) || labels === undefined) return undefined;
  const account: AccountRef = name === '' ? { handle } : { name };
  return {
    kind: 'update_account',
    account,
    min: min.kind === 'keep' ? undefined : min,
    max: max.kind === 'keep' ? undefined : max,
    closed: closeAction === 0 ? undefined : closeAction === CLOSE_ACCOUNT,
    ...(hasLabels(labels) && { labels }),
  };
}

function decodeOrigin(message: MessageFields): Pick<SettleCrossTransferCommand, 'from' | 'start' | 'oldest'> {
  return { from: message.number(1), start: message.number(2), oldest: message.number(3) };
}

/**
 * Decodes a `start_crossing` or `reserve_crossing` step, but leaves the step's transfer encoded. The transfer is not
 * checked. The transfer of a start is a copy, because the state keeps it; that of a reservation shares memory with
 * `bytes`. Returns undefined if any other field is malformed.
 */
export function decodeEncodedStep(
  field: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): EncodedStep | undefined {
  const isStart = field === LogRecordField.START_CROSSING;
  const plainStep = isStart
    ? decodePlainStart(bytes, start, end)
    : Buffer.isBuffer(bytes) && decodePlainReservation(bytes, start, end);
  if (plainStep) return plainStep;
  const { step: message } = scratch;
  if (isStart) return message.read(bytes, start, end, START_TYPES) ? decodeStartCrossTransfer(message) : undefined;
  return message.read(bytes, start, end, RESERVE_TYPES) ? decodeReserveCrossTransfer(message) : undefined;
}

function withDecodedTransfer(
  step: EncodedStep | undefined,
): StartCrossTransferCommand | ReserveCrossTransferCommand | undefined {
  const transfer = step && transferOfStep(step);
  if (!step || !transfer) return undefined;
  const command: Writable<StartCrossTransferCommand | ReserveCrossTransferCommand> = { ...step, transfer };
  // Protobuf omits a field whose value is 0, so a reversal without this field refers to offset 0.
  if (command.kind === 'start_crossing' && transfer.kind === 'refer' && transfer.action === 'reverse')
    command.reversed ??= 0;
  return command;
}

function transferOfStep(step: EncodedStep): CrossTransferRequest | undefined {
  const { transfer } = step;
  return step.kind === 'start_crossing' && step.isLocal === true
    ? decodeWithParties(transfer)
    : decodeCrossTransferRequest(transfer, 0, transfer.length);
}

/** Decodes a transfer. Each omitted account gets an empty name. */
export function decodeWithParties(bytes: Buffer): CrossTransferRequest | undefined {
  const command = decodeTransferCommand(bytes, 0, bytes.length);
  return command && withParties(command);
}

/**
 * Gives each omitted account of a transfer an empty name. An empty name is encoded in the same way as an omitted
 * account.
 */
export function withParties(command: TransferCommand | ReferringCommand): CrossTransferRequest {
  if (command.kind === 'transfer') return command;
  const { debit = { name: '' }, credit = { name: '' } } = command;
  return { ...command, debit, credit };
}

function viewOf(bytes: Buffer, start: number, end: number): Buffer {
  return bytes.subarray(start, end);
}

function amountIn(bytes: Buffer, start: number, end: number): bigint | undefined {
  return end - start === 16 ? u128FromBytes(bytes, start) : undefined;
}

function decodeStartCrossTransfer(message: MessageFields): Encoded<StartCrossTransferCommand> | undefined {
  const transfer = message.bytes(1);
  const [from, to, reversed] = [message.number(2), message.number(3), message.number(4)];
  if (!message.areSafeIntegers(2, 3, 4)) return undefined;
  const multiPayer = decodeMultiPayerTransaction(message.bytes(5), message.has(6) ? message.bytes(6) : undefined);
  const [transactionDigest, payeeRefusal] = [message.bytes(7), message.number(8)];
  const isDigestValid = transactionDigest.length === 0 || transactionDigest.length === DIGEST_BYTES;
  if (multiPayer === 'malformed' || !isDigestValid || !isResultCode(payeeRefusal)) return undefined;
  const command: Writable<Encoded<StartCrossTransferCommand>> = { kind: 'start_crossing', transfer, from, to };
  if (reversed !== 0) command.reversed = reversed;
  if (multiPayer) command.multiPayer = multiPayer;
  if (transactionDigest.length > 0) command.transactionDigest = transactionDigest;
  if (payeeRefusal !== ResultCode.OK) command.payeeRefusal = payeeRefusal;
  return !message.hasFieldFrom(OrderField.TENTATIVE) || readOptionalStartFields(message, command) ? command : undefined;
}

/** Reads the fields that only a few transfers have. Returns false if they are malformed. */
function readOptionalStartFields(
  message: MessageFields,
  command: Writable<Encoded<StartCrossTransferCommand>>,
): boolean {
  const follows = message.number(OrderField.FOLLOWS) - 1;
  if (follows >= 0) command.follows = follows;
  if (message.number(OrderField.TENTATIVE) !== 0) command.isTentative = true;
  if (message.number(OrderField.CANCELLED) !== 0) command.isCancelled = true;
  if (message.number(OrderField.ORDERED) !== 0) command.isOrdered = true;
  if (message.number(StartField.LOCAL) !== 0) command.isLocal = true;
  if (message.number(StartField.RETRY) !== 0) command.isRetry = true;
  if (message.number(StartField.COMPUTED) !== 0) command.isComputed = true;
  const [available, payeeLedger] = [message.bytes(StartField.AVAILABLE), message.number(StartField.PAYEE_LEDGER)];
  if (available.length === 16) command.available = u128FromBytes(available);
  else if (available.length > 0) return false;
  if (payeeLedger !== 0) command.payeeLedger = payeeLedger;
  const payeeAllowance = message.bytes(StartField.PAYEE_ALLOWANCE);
  if (payeeAllowance.length === 16) command.payeeAllowance = u128FromBytes(payeeAllowance);
  else if (payeeAllowance.length > 0) return false;
  return Number.isSafeInteger(follows) && payeeLedger < 2 ** 32 && readAllowance(message, command);
}

function decodeMultiPayerTransaction(
  digest: Buffer,
  bytes: Buffer | undefined,
): MultiPayerTransaction | 'malformed' | undefined {
  if (digest.length === 0 && bytes === undefined) return undefined;
  if (digest.length !== DIGEST_BYTES) return 'malformed';
  if (bytes === undefined) return { digest };
  const proposalMessage = new MessageFields();
  const isValidProposal =
    proposalMessage.read(bytes, 0, bytes.length, 'nnnb') &&
    proposalMessage.areSafeIntegers(1, 2, 3) &&
    proposalMessage.isText(4);
  if (!isValidProposal) return 'malformed';
  const [partition, start, oldest] = [proposalMessage.number(1), proposalMessage.number(2), proposalMessage.number(3)];
  return { digest, proposal: { partition, start, oldest, subject: proposalMessage.text(4) } };
}

function decodeReserveCrossTransfer(message: MessageFields): Encoded<ReserveCrossTransferCommand> | undefined {
  const transfer = message.decode(5, viewOf);
  const amount = message.decode(8, amountIn);
  const settles = message.number(10) !== 0;
  if (!message.isText(6, 9) || !message.areSafeIntegers(1, 2, 3, 4, 7) || amount === undefined) return undefined;
  const { from, start, oldest } = decodeOrigin(message);
  const command: Writable<Encoded<ReserveCrossTransferCommand>> = {
    kind: 'reserve_crossing',
    from,
    start,
    oldest,
    to: message.number(4),
    transfer,
    ledger: message.text(6),
    scale: message.number(7),
    amount,
    subject: message.text(9),
  };
  if (settles) command.settles = settles;
  return readAllowance(message, command) ? command : undefined;
}

/** Decodes a `decide_crossing` step. Returns undefined if it is malformed. */
export function decodeDecision(bytes: Uint8Array, start: number, end: number): DecideCrossTransferCommand | undefined {
  const { reader } = scratch;
  const command: Writable<DecideCrossTransferCommand> = {
    kind: 'decide_crossing',
    // NaN makes V8 store these fields as doubles from the beginning. If that happened only after this function was
    // optimized, the function would keep creating commands with a deprecated hidden class, and V8 would convert each one.
    start: Number.NaN,
    result: Number.NaN,
    finishes: undefined,
    countsOnce: undefined,
  };
  command.start = 0;
  command.result = ResultCode.OK;
  reader.reset(bytes, start, end);
  while (reader.next()) {
    const { field, type, value } = reader;
    const flag = value !== 0 || undefined;
    if (type !== WireType.VARINT) return undefined;
    if (field === 1) command.start = value;
    else if (field === 2) command.result = value;
    else if (field === 3) command.finishes = flag;
    else if (field === 4) command.countsOnce = flag;
    else if (field === DecideField.KEEPS_ID_FREE) command.keepsIdFree = flag;
    else if (field === DecideField.NAMES_TRANSACTION) command.namesTransaction = flag;
    else if (field === DecideField.FAILED_CONDITION && value <= MAX_CONDITIONS) command.failedCondition = value;
    else return undefined;
  }
  return reader.malformed || !Number.isSafeInteger(command.start) ? undefined : command;
}

function decodeSettleCrossTransfer(message: MessageFields): SettleCrossTransferCommand | undefined {
  if (!message.areSafeIntegers(1, 2, 3, FIELD_ADDED_IN_RULES_4)) return undefined;
  const hold = message.number(FIELD_ADDED_IN_RULES_4) - 1;
  return {
    kind: 'settle_crossing',
    ...decodeOrigin(message),
    posts: message.number(4) !== 0,
    ...(message.number(5) !== 0 && { countsOnce: true }),
    ...(hold >= 0 && { hold }),
  };
}

function decodeResolveCrossTransfer(message: MessageFields): ResolveCrossTransferCommand | undefined {
  const [amount, bytes] = [message.bytes(5), message.bytes(6)];
  const transfer = bytes.length === 0 ? undefined : decodeCrossTransferRequest(bytes, 0, bytes.length);
  if (!message.isText(7) || !message.areSafeIntegers(1, 2, 3, 4) || amount.length !== 16) return undefined;
  if (bytes.length > 0 && !transfer) return undefined;
  const [hold, subject] = [message.number(4), message.text(7)];
  return {
    kind: 'resolve_crossing',
    ...decodeOrigin(message),
    hold,
    amount: u128FromBytes(amount),
    transfer,
    subject,
  };
}

function decodeCrossTransferRequest(bytes: Buffer, start: number, end: number): CrossTransferRequest | undefined {
  const command = decodeTransferCommand(bytes, start, end);
  if (command?.debit === undefined || command.credit === undefined) return undefined;
  return command as CrossTransferRequest;
}

function limitSpec(
  kind: LimitSpec['kind'] | 'keep' | undefined,
  text: string,
): LimitSpec | { readonly kind: 'keep' } | undefined {
  if (kind === undefined || (kind === 'given') !== (text !== '')) return undefined;
  return kind === 'given' ? { kind, text } : { kind };
}
