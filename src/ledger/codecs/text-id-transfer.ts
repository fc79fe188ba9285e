import { Field } from './transfer-codec';
import { WireType } from './wire';

const UUID_TAG = Field.ID * 8 + WireType.BYTES;
const TEXT_TAG = Field.TEXT_ID * 8 + WireType.BYTES;
const [UUID_BYTES, UUID_CHARACTERS] = [16, 36];
/** The size of a field's tag and length. */
const PREFIX_BYTES = 2;
const HEX_DIGITS = Buffer.from('0123456789abcdef');
const HYPHEN = 0x2d;

/**
 * Copies an encoded `ledger.v1.TransferCommand`, and converts a binary UUID in its id field to text. The id is always
 * the first field.
 */
export function withTextId(transfer: Buffer): Buffer {
  const restStart = PREFIX_BYTES + UUID_BYTES;
  if (transfer[0] !== UUID_TAG || transfer[1] !== UUID_BYTES || transfer.length < restStart)
    return Buffer.from(transfer);
  const copy = Buffer.allocUnsafe(transfer.length + UUID_CHARACTERS - UUID_BYTES);
  // The copy includes the old binary id, which is then overwritten with the text form.
  copy.set(transfer, UUID_CHARACTERS - UUID_BYTES);
  copy[0] = TEXT_TAG;
  copy[1] = UUID_CHARACTERS;
  for (let i = 0, at = PREFIX_BYTES; i < UUID_BYTES; i++) {
    if (i === 4 || i === 6 || i === 8 || i === 10) copy[at++] = HYPHEN;
    const byte = transfer[PREFIX_BYTES + i] as number;
    copy[at++] = HEX_DIGITS[byte >>> 4] as number;
    copy[at++] = HEX_DIGITS[byte & 0xf] as number;
  }
  return copy;
}
