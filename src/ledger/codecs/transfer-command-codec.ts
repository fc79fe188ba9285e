/** Converts between transfer commands and `ledger.v1.TransferCommand`. The rules decode in place: transfer-codec.ts. */
import { hasLabels } from '../labels/labels';
import { decodeLabels, writeLabelsField } from '../labels/labels-codec';
import { u128ToBytes } from '../commands/amounts';
import {
  type AccountRef,
  type AmountSpec,
  type CrossTransferRequest,
  type ReferringCommand,
  type TransferCommand,
} from '../commands/commands';
import { decodeConditions, encodeConditions } from '../commands/conditions';
import { type TransferId } from '../commands/identifiers';
import { copyOf } from './message-fields';
import { TRANSFER_ATTRIBUTES, withAttributes } from '../commands/transfer-attributes';
import { Field, decodeTransfer, LEG_FLAG, PAYMENT_LEG_FLAG, UNPLANNED_FLAG } from './transfer-codec';
import {
  type AccountFields,
  AmountForm,
  type IdFields,
  IdKind,
  OwnerUse,
  TransferFields,
  TransferFlag,
} from './transfer-fields';
import { WireReader, WireWriter } from './wire';
import { toBigInt128, toBigInt64, word } from './words';

/** Sharing these is safe, because decoding is synchronous and keeps no reference to them. */
const scratch = { reader: new WireReader(), fields: new TransferFields() };

export type Writable<T> = { -readonly [Key in keyof T]: T[Key] };

const HOLD_ACTION_FLAGS = { post: TransferFlag.POST, void: TransferFlag.VOID, adjust: TransferFlag.ADJUST } as const;

/** Encodes a transfer as a `ledger.v1.TransferCommand`. */
export function encodeTransfer(command: TransferCommand | ReferringCommand): Buffer {
  const out = new WireWriter();
  writeTransfer(out, command);
  return out.finish();
}

export function writeTransfer(out: WireWriter, command: TransferCommand | ReferringCommand): void {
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
  if (command.kind === 'refer' && command.action === 'reverse') {
    if (command.isUnplanned) out.uint(Field.FLAGS, UNPLANNED_FLAG);
    id(out, Field.REVERSES, Field.REVERSES_TEXT_ID, command.to);
  } else {
    out.uint(Field.FLAGS, command.kind === 'refer' ? flagsOfReference(command) : flagsOfPayment(command));
    out.uint(Field.TIMEOUT_MS, command.timeoutMs ?? 0);
    if (command.kind === 'refer') id(out, Field.PENDING_ID, Field.PENDING_TEXT_ID, command.to);
  }
  for (const { commandField, key } of TRANSFER_ATTRIBUTES) out.uint(commandField, command[key] ?? 0);
  if (group !== undefined) {
    id(out, Field.GROUP_ID, Field.GROUP_TEXT_ID, group.id);
    out.uint(Field.GROUP_INDEX, group.index);
    out.uint(Field.GROUP_SIZE, group.size);
  }
  const { labels, inheritedLabels, conditions } = command;
  writeLabelsField(out, Field.LABELS, labels, inheritedLabels);
  if (conditions !== undefined && conditions.length > 0) out.bytes(Field.CONDITIONS, encodeConditions(conditions));
  out.bool(Field.FORCE, command.force === true);
  out.bool(Field.RETURN_BALANCES, command.returnBalances === true);
  if (command.force) out.uint(Field.UNFORCED_SIDES, command.unforcedSides ?? 0);
}

function flagsOfPayment({ flags, countsForOwner, isLeg }: TransferCommand): number {
  const marked = countsForOwner ? flags | LEG_FLAG : flags;
  return isLeg ? marked | PAYMENT_LEG_FLAG : marked;
}

function flagsOfReference({ action, keepRest, isLeg }: ReferringCommand): number {
  return flagsOfAction(action, keepRest) | (isLeg ? LEG_FLAG : 0);
}

export function flagsOfAction(action: ReferringCommand['action'], keepRest = false): number {
  return action === 'reverse' ? 0 : HOLD_ACTION_FLAGS[action] | (keepRest ? TransferFlag.KEEP_REST : 0);
}

/** Writes an amount in minor units. Nearly all amounts fit into one 32-bit word and need no temporary buffer. */
export function writeMinor(out: WireWriter, field: number, minor: bigint): void {
  if (minor < 0n || minor > 0xffff_ffffn) return out.bytes(field, u128ToBytes(minor));
  out.beginBytes(field, 16);
  out.word(Number(minor));
  for (let i = 1; i < 4; i++) out.word(0);
}

function id(out: WireWriter, uuidField: number, textField: number, value: TransferId): void {
  if (value.kind === 'uuid') out.bytes(uuidField, value.bytes);
  else out.string(textField, value.text);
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
  return decodeTransfer(reader, fields, bytes, start, end) ? commandOfFields(fields) : undefined;
}

/** Like `decodeTransferCommand`, for a transfer that has been decoded in place. */
export function commandOfFields(fields: TransferFields): TransferCommand | ReferringCommand | undefined {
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
    if (fields.isLeg) command.isLeg = true;
    if (fields.isUnplanned) command.isUnplanned = true;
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
  if (fields.ownerUse !== OwnerUse.NONE) command.countsForOwner = true;
  if (fields.isLeg) command.isLeg = true;
  return withOptionalFields(command, fields);
}

export function actionOf(flags: number): ReferringCommand['action'] {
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
  if (group !== undefined) command.group = { id: group, index: fields.transactionIndex, size: fields.transactionSize };
  if (hasLabels(labels?.own)) command.labels = labels.own;
  if (hasLabels(labels?.inherited)) command.inheritedLabels = labels.inherited;
  if (fields.conditions.length > 0) command.conditions = decodeConditions(fields.conditions);
  if (fields.isForced) command.force = true;
  if (fields.unforcedSides !== 0) command.unforcedSides = fields.unforcedSides;
  if (fields.returnsBalances) command.returnBalances = true;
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

export function amountOf(fields: TransferFields): AmountSpec | undefined {
  if (fields.amountForm === AmountForm.NONE) return undefined;
  if (fields.amountForm === AmountForm.MINOR) return { minor: toBigInt128(fields.amount, 0) };
  return { text: fields.text(fields.amountStart, fields.amountLength) };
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
