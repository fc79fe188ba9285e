/** The log format of the coordinator's records. */
import { formatId, normaliseId } from './identifiers';
import {
  MALFORMED,
  type MessageField,
  blob,
  bool,
  commandCodec,
  convertedField,
  messageCodec,
  messageListField,
  safeUint,
  text,
  texts,
  uint,
  validatedField,
} from './message-codec';
import { isResultCode } from './result-codes';
import { type Delivery, type Effect, type MovedId } from './round-commands';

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
function signedAmount(number: number): MessageField<bigint> {
  return convertedField(
    text(number),
    (value: bigint) => (value === 0n ? '' : String(value)),
    (digits) => (INTEGER.test(digits) ? BigInt(digits) : MALFORMED),
  );
}

const amount = (number: number): MessageField<bigint> => validatedField(signedAmount(number), (value) => value >= 0n);

const EFFECT_CODEC = messageCodec<Effect>({
  result: validatedField(uint(1), isResultCode),
  isStored: bool(2),
  hasDebit: bool(3),
  hasCredit: bool(4),
  ledger: safeUint(5),
  amount: amount(6),
  moved: amount(7),
  detail: safeUint(8),
  pending: signedAmount(9),
  transactionNote: blob(10),
  splitNote: blob(11),
  balances: convertedField(
    text(12),
    (balances) => balances ?? '',
    (stored) => (BALANCES.test(stored) ? stored || undefined : MALFORMED),
  ),
});

const MOVED_ID_CODEC = messageCodec<MovedId>({
  id: convertedField(text(1), formatId, (id) => normaliseId(id) ?? MALFORMED),
  isTransaction: bool(2),
  to: safeUint(3),
});

export const DELIVERY_CODEC = messageCodec<Delivery>({
  partition: safeUint(1),
  number: safeUint(2),
  mayOpenAccounts: bool(3),
  chunks: blob(4),
});

export const LOCK_ROWS_CODEC = commandCodec('lock_rows', 50, {
  epoch: safeUint(1),
  sequence: safeUint(2),
  keys: texts(3),
  uses: blob(4),
});

export const COMMIT_ROUND_CODEC = commandCodec('commit_round', 51, {
  epoch: safeUint(1),
  deliveries: messageListField(2, DELIVERY_CODEC),
});

export const APPLY_ROUND_CODEC = commandCodec('apply_round', 52, {
  number: safeUint(1),
  time: safeUint(2),
  effects: messageListField(3, EFFECT_CODEC),
  movedIds: messageListField(4, MOVED_ID_CODEC),
  positions: convertedField(blob(5), encodePositions, (bytes) =>
    bytes.length % POSITION_BYTES !== 0 ? MALFORMED : bytes.length === 0 ? undefined : decodePositions(bytes),
  ),
});
