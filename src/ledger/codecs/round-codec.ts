/** The log format of the coordinator's records. */
import { MovedIdField, RoundDeliveryField, RoundEffectField } from '../../proto/generated/fields-v1';
import { formatId, normaliseId } from '../commands/identifiers';
import {
  MALFORMED,
  blob,
  bool,
  commandCodec,
  convertedField,
  recordCodec,
  messageListField,
  optional,
  safeUint,
  storedIn,
  text,
  texts,
  uint,
  validatedField,
} from './message-codec';
import { isResultCode } from '../commands/result-codes';
import { type Delivery, type DecidedEffect, type MovedId } from '../commands/round-commands';

const INTEGER = /^(-?\d{1,38})?$/;

const BALANCES = /^(-?\d{1,39},(-?\d{1,39})?,-?\d{1,39},(-?\d{1,39})?)?$/;
const POSITION_BYTES = 4;

export function encodePositions(positions: readonly number[] = []): Buffer {
  const bytes = Buffer.allocUnsafe(positions.length * POSITION_BYTES);
  positions.forEach((position, i) => bytes.writeUInt32LE(position, i * POSITION_BYTES));
  return bytes;
}

export function decodePositions(bytes: Buffer): readonly number[] {
  const positions: number[] = [];
  for (let at = 0; at < bytes.length; at += POSITION_BYTES) positions.push(bytes.readUInt32LE(at));
  return positions;
}

/** Amounts are stored as digits, because most are far shorter than 16 bytes. */
const signedAmount = convertedField(
  text,
  (value: bigint) => (value === 0n ? '' : String(value)),
  (digits) => (INTEGER.test(digits) ? BigInt(digits) : MALFORMED),
);
const amount = validatedField(signedAmount, (value) => value >= 0n);
const balances = validatedField(text, (stored) => BALANCES.test(stored));

const EFFECT_CODEC = recordCodec<DecidedEffect>(RoundEffectField, {
  result: validatedField(uint, isResultCode),
  isStored: storedIn(RoundEffectField.STORED, bool),
  hasDebit: bool,
  hasCredit: bool,
  ledger: storedIn(RoundEffectField.LEDGER_NUMBER, safeUint),
  amount: storedIn(RoundEffectField.REQUESTED_UNITS, amount),
  moved: storedIn(RoundEffectField.MOVED_UNITS, amount),
  detail: safeUint,
  pending: storedIn(RoundEffectField.PENDING_UNITS, signedAmount),
  transactionNote: blob,
  splitNote: blob,
  balances: optional(balances, ''),
});

const MOVED_ID_CODEC = recordCodec<MovedId>(MovedIdField, {
  id: convertedField(text, formatId, (id) => normaliseId(id) ?? MALFORMED),
  isTransaction: storedIn(MovedIdField.TRANSACTION, bool),
  to: safeUint,
});

export const DELIVERY_CODEC = recordCodec<Delivery>(RoundDeliveryField, {
  partition: safeUint,
  number: safeUint,
  mayOpenAccounts: bool,
  chunks: blob,
});

export const LOCK_ROWS_CODEC = commandCodec('lock_rows', {
  epoch: safeUint,
  sequence: safeUint,
  keys: texts,
  uses: blob,
});

export const COMMIT_ROUND_CODEC = commandCodec('commit_round', {
  epoch: safeUint,
  deliveries: messageListField(DELIVERY_CODEC),
});

export const APPLY_ROUND_CODEC = commandCodec('apply_round', {
  number: safeUint,
  time: safeUint,
  effects: messageListField(EFFECT_CODEC),
  movedIds: messageListField(MOVED_ID_CODEC),
  positions: convertedField(blob, encodePositions, (bytes) =>
    bytes.length % POSITION_BYTES !== 0 ? MALFORMED : bytes.length === 0 ? undefined : decodePositions(bytes),
  ),
});
