/**
 * Decodes the `start` and `reserve` steps of a standalone cross-partition transfer, which every replica applies for
 * each such transfer. A step with any other field or encoding is declined, and is left to the general decoder in
 * step-codec.ts.
 */
import { ReserveCrossingField as Reserve, StartCrossingField as Start } from '../../proto/generated/fields-v1';
import { u128FromBytes } from '../commands/amounts';
import { ByteRange, CanonicalReader } from './canonical-reader';
import { type Encoded, type ReserveCrossTransferCommand, type StartCrossTransferCommand } from '../commands/commands';
import { copyOf } from './message-fields';

const AMOUNT_BYTES = 16;
const reader = new CanonicalReader();
const ranges = { transfer: new ByteRange(), amount: new ByteRange() };

export function decodeThreeStepStart(
  bytes: Uint8Array,
  at: number,
  end: number,
): Encoded<StartCrossTransferCommand> | undefined {
  const { transfer: range } = ranges;
  reader.reset(bytes, at, end);
  if (!reader.range(Start.TRANSFER, range)) return undefined;
  const from = reader.number(Start.FROM);
  const to = reader.number(Start.TO);
  if (reader.number(Start.PLAIN) === 0 || !reader.isAtEnd) return undefined;
  return {
    kind: 'start_crossing',
    transfer: copyOf(bytes, range.start, range.start + range.length),
    from,
    to,
    isThreeStep: true,
  };
}

/**
 * These commands have a hidden class of their own, in which offsets are doubles from the beginning. `decodeDecision`
 * explains why.
 */
class ThreeStepReservation {
  readonly kind = 'reserve_crossing';
  readonly settles = true;
  from!: number;
  start = Number.NaN;
  oldest = Number.NaN;
  time = Number.NaN;
  to!: number;
  transfer!: Buffer;
  ledger!: string;
  scale!: number;
  amount!: bigint;
  subject!: string;
}

/** The result refers to `bytes`, which must not change while the result is in use. */
export function decodeThreeStepReservation(
  bytes: Buffer,
  at: number,
  end: number,
): Encoded<ReserveCrossTransferCommand> | undefined {
  reader.reset(bytes, at, end);
  const command = new ThreeStepReservation();
  command.from = reader.number(Reserve.FROM);
  command.start = reader.number(Reserve.START);
  command.oldest = reader.number(Reserve.OLDEST);
  command.to = reader.number(Reserve.TO);
  if (!reader.range(Reserve.TRANSFER, ranges.transfer)) return undefined;
  command.ledger = reader.text(Reserve.LEDGER) ?? '';
  command.scale = reader.number(Reserve.SCALE);
  if (!reader.range(Reserve.AMOUNT_MINOR, ranges.amount) || ranges.amount.length !== AMOUNT_BYTES) return undefined;
  command.subject = reader.text(Reserve.SUBJECT) ?? '';
  if (reader.number(Reserve.SETTLES) === 0) return undefined;
  command.time = reader.number(Reserve.TIME);
  if (command.time === 0 || !reader.isAtEnd) return undefined;
  command.transfer = bytes.subarray(ranges.transfer.start, ranges.transfer.start + ranges.transfer.length);
  command.amount = u128FromBytes(bytes, ranges.amount.start);
  return command;
}
