import { TransferCommandField as Field, WIRE_TYPES } from '../../proto/generated/fields-v1';
import { AmountForm, type IdFields, IdKind, OwnerUse, SideBit, type TransferFields } from './transfer-fields';
import { type WireReader, WireType } from './wire';
import { areValidLabels } from '../labels/labels-codec';
import { decodeConditions } from '../commands/conditions';
import { TRANSFER_ATTRIBUTES } from '../commands/transfer-attributes';
import { joinWords, SAFE_INTEGER_HIGH_WORD_LIMIT } from './words';

export { Field };

/**
 * Encodes `isLeg` of a change of a hold, and `countsForOwner`. It is a flag and not a field, because released clients refuse unknown fields when
 * they check a proof.
 */
export const LEG_FLAG = 0x4000_0000;
/** Encodes `isLeg` of a payment or a new hold. */
export const PAYMENT_LEG_FLAG = 0x2000_0000;
/** Encodes `isUnplanned` of a reversal. */
export const UNPLANNED_FLAG = 0x1000_0000;

/** The highest field number that the bit masks below cover. */
const LAST_FIELD = Field.GROUP_SIZE;
/** Bit n is set if field n is a VARINT. All others are BYTES. */
const VARINT_FIELDS = [...WIRE_TYPES.TransferCommand.slice(0, LAST_FIELD)].reduce(
  (mask, type, i) => (type === 'n' ? mask | (2 << i) : mask),
  0,
);
/** A command may contain at most one field of each pair. */
const EXCLUSIVE_FIELD_PAIRS = [
  (1 << Field.ID) | (1 << Field.TEXT_ID),
  (1 << Field.AMOUNT) | (1 << Field.AMOUNT_MINOR),
  (1 << Field.PENDING_ID) | (1 << Field.PENDING_TEXT_ID),
  (1 << Field.REVERSES) | (1 << Field.REVERSES_TEXT_ID),
  (1 << Field.GROUP_ID) | (1 << Field.GROUP_TEXT_ID),
];
/** Maps a field number to the position of its attribute in TRANSFER_ATTRIBUTES, or to -1. */
const ATTRIBUTE_OF_FIELD = Int8Array.from({ length: 128 }, (_, field) =>
  TRANSFER_ATTRIBUTES.findIndex(({ commandField }) => commandField === field),
);

/**
 * Decodes the TransferCommand in `bytes[start, end)` in place. Returns false if it is malformed:
 * - the bytes are not a message, or a field is unknown or has the wrong type;
 * - a UUID or an amount in minor units is not 16 bytes long;
 * - a time is 2^53 or more, or another number has more than 32 bits;
 * - there is no id, or the transaction fields are incomplete;
 * - a value is given in two ways: an id as UUID and text, an account by name and handle, or an amount as decimal
 *   and minor units.
 *
 * Unknown fields are refused instead of skipped, because they may have a meaning in a newer version. A node that
 * ignored such a field would end up with a different state than a node that understands the field.
 */
export function decodeTransfer(
  reader: WireReader,
  fields: TransferFields,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  fields.clear(bytes);
  reader.reset(bytes, start, end);
  let presentFields = 0;
  while (reader.next()) {
    const field = reader.field;
    const attribute = ATTRIBUTE_OF_FIELD[field] ?? -1;
    if (attribute >= 0) {
      if (reader.type !== WireType.VARINT || reader.high >= SAFE_INTEGER_HIGH_WORD_LIMIT) return false;
      fields.attributes.set(attribute, joinWords(reader.low, reader.high));
    } else if (field === Field.FORCE || field === Field.RETURN_BALANCES) {
      if (reader.type !== WireType.VARINT || reader.value !== 1) return false;
      fields[field === Field.FORCE ? 'isForced' : 'returnsBalances'] = true;
    } else if (field === Field.UNFORCED_SIDES) {
      if (reader.type !== WireType.VARINT || !fields.isForced || reader.value > (SideBit.debit | SideBit.credit))
        return false;
      fields.unforcedSides = reader.value;
    } else if (field > LAST_FIELD) {
      if (!readNestedField(fields, reader)) return false;
    } else if (((VARINT_FIELDS >>> field) & 1) !== 0) {
      if (reader.type !== WireType.VARINT || !readNumberField(fields, reader)) return false;
    } else {
      if (reader.type !== WireType.BYTES) return false;
      // In proto3, an empty field is the same as an absent one.
      if (reader.length === 0) continue;
      presentFields |= 1 << field;
      if (!readBytesField(fields, reader)) return false;
    }
  }
  if ((fields.flags & LEG_FLAG) !== 0 && !fields.reverses.isGiven) {
    fields.flags -= LEG_FLAG;
    if (fields.pending.isGiven) fields.isLeg = true;
    else fields.ownerUse = OwnerUse.COUNTED;
  }
  if ((fields.flags & PAYMENT_LEG_FLAG) !== 0 && !fields.hasReference) {
    fields.flags -= PAYMENT_LEG_FLAG;
    fields.isLeg = fields.hasPaymentLegFlag = true;
  }
  if ((fields.flags & UNPLANNED_FLAG) !== 0 && fields.reverses.isGiven) {
    fields.flags -= UNPLANNED_FLAG;
    fields.isUnplanned = true;
  }
  return (
    !reader.malformed &&
    !hasConflictingFields(presentFields) &&
    fields.id.isGiven &&
    fields.group.isGiven === fields.transactionSize > 0 &&
    (fields.transactionSize === 0 ? fields.transactionIndex === 0 : fields.transactionIndex < fields.transactionSize) &&
    !(fields.debit.hasName && fields.debit.hasHandle) &&
    !(fields.credit.hasName && fields.credit.hasHandle)
  );
}

function readNestedField(fields: TransferFields, { bytes, field, length, start, type }: WireReader): boolean {
  if (type !== WireType.BYTES || length === 0) return false;
  const value = bytes.subarray(start, start + length);
  if (field === Field.LABELS) {
    fields.labels = value;
    return areValidLabels(value);
  }
  fields.conditions = value;
  return field === Field.CONDITIONS && decodeConditions(value) !== undefined;
}

function hasConflictingFields(presentFields: number): boolean {
  for (const pair of EXCLUSIVE_FIELD_PAIRS) if ((presentFields & pair) === pair) return true;
  return false;
}

function readNumberField(fields: TransferFields, reader: WireReader): boolean {
  const { low, high } = reader;
  switch (reader.field) {
    case Field.DEBIT_HANDLE:
      fields.debit.handleLow = low;
      fields.debit.handleHigh = high;
      return true;
    case Field.CREDIT_HANDLE:
      fields.credit.handleLow = low;
      fields.credit.handleHigh = high;
      return true;
    case Field.USER_DATA:
      fields.userDataLow = low;
      fields.userDataHigh = high;
      return true;
    case Field.TIMEOUT_MS:
      fields.timeoutLow = low;
      fields.timeoutHigh = high;
      return high < SAFE_INTEGER_HIGH_WORD_LIMIT;
    default:
      return setWordField(fields, reader.field, low) && high === 0;
  }
}

function setWordField(fields: TransferFields, field: number, value: number): boolean {
  if (field === Field.CODE) fields.code = value;
  else if (field === Field.FLAGS) fields.flags = value;
  else if (field === Field.GROUP_INDEX) fields.transactionIndex = value;
  else fields.transactionSize = value;
  return true;
}

function readBytesField(fields: TransferFields, reader: WireReader): boolean {
  const { start, length } = reader;
  switch (reader.field) {
    case Field.DEBIT_ACCOUNT:
      fields.debit.nameStart = start;
      fields.debit.nameLength = length;
      return true;
    case Field.CREDIT_ACCOUNT:
      fields.credit.nameStart = start;
      fields.credit.nameLength = length;
      return true;
    case Field.AMOUNT:
      fields.amountForm = AmountForm.TEXT;
      fields.amountStart = start;
      fields.amountLength = length;
      return true;
    case Field.AMOUNT_MINOR:
      fields.amountForm = AmountForm.MINOR;
      return readWords(reader.bytes, start, length, fields.amount);
    case Field.LEDGER:
      fields.ledgerStart = start;
      fields.ledgerLength = length;
      return true;
    case Field.METADATA:
      fields.metadataStart = start;
      fields.metadataLength = length;
      return true;
    default:
      return readIdField(fields, reader);
  }
}

function readIdField(fields: TransferFields, reader: WireReader): boolean {
  switch (reader.field) {
    case Field.ID:
      return readUuid(fields.id, reader);
    case Field.TEXT_ID:
      return readTextId(fields.id, reader);
    case Field.PENDING_ID:
      return readUuid(fields.pending, reader);
    case Field.PENDING_TEXT_ID:
      return readTextId(fields.pending, reader);
    case Field.REVERSES:
      return readUuid(fields.reverses, reader);
    case Field.REVERSES_TEXT_ID:
      return readTextId(fields.reverses, reader);
    case Field.GROUP_ID:
      return readUuid(fields.group, reader);
    default:
      return readTextId(fields.group, reader);
  }
}

function readUuid(id: IdFields, reader: WireReader): boolean {
  id.kind = IdKind.UUID;
  return readWords(reader.bytes, reader.start, reader.length, id.words);
}

function readTextId(id: IdFields, reader: WireReader): boolean {
  id.kind = IdKind.TEXT;
  id.textStart = reader.start;
  id.textLength = reader.length;
  return true;
}

function readWords(bytes: Uint8Array, start: number, length: number, target: Uint32Array): boolean {
  if (length !== 16) return false;
  for (let i = 0; i < 4; i++) {
    const at = start + 4 * i;
    target[i] =
      (bytes[at] as number) |
      ((bytes[at + 1] as number) << 8) |
      ((bytes[at + 2] as number) << 16) |
      ((bytes[at + 3] as number) << 24);
  }
  return true;
}
