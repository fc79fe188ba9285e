import { randomBytes } from 'node:crypto';

const ALPHABET = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';
const KSUID_EPOCH_SECONDS = 1_400_000_000;
const KSUID_TEXT_LENGTH = 27;
const RANDOM_BYTES = 16;

/**
 * Returns a new KSUID: 27 letters and digits that sort by creation time, to the second. Its 128 random bits make
 * collisions practically impossible.
 */
export function newKsuid(now = Date.now()): string {
  const bytes = Buffer.alloc(4 + RANDOM_BYTES);
  bytes.writeUInt32BE(Math.floor(now / 1000) - KSUID_EPOCH_SECONDS);
  randomBytes(RANDOM_BYTES).copy(bytes, 4);
  let value = BigInt(`0x${bytes.toString('hex')}`);
  let text = '';
  for (; text.length < KSUID_TEXT_LENGTH; value /= 62n) text = ALPHABET.charAt(Number(value % 62n)) + text;
  return text;
}
