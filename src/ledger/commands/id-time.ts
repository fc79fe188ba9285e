/**
 * Extracts the creation time from an id. If ids are remembered for a limited time (`--dedup-age`), every id must
 * contain its creation time. The ledger can then refuse an id that is old enough to have been forgotten, instead of
 * accepting that id a second time.
 *
 * - UUIDv7 (RFC 9562, 5.7): the first 48 bits are milliseconds.
 * - ULID: 26 characters in Crockford's base 32, of which the first ten are milliseconds.
 * - KSUID: 27 characters in base 62. The first 32 bits are seconds since Unix time 1,400,000,000.
 */
import { type TransferId } from './identifiers';
import { IdFields, IdKind } from '../codecs/transfer-fields';
import { word, swapBytes } from '../codecs/words';

const ULID_LENGTH = 26;
const ULID_TIME_DIGITS = 10;
/** Crockford's alphabet, without I, L, O and U. */
const BASE_32 = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
const KSUID_LENGTH = 27;
const BASE_62 = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';
const KSUID_EPOCH_SECONDS = 1_400_000_000;
/** The lower 128 of a KSUID's 160 bits are random. */
const KSUID_RANDOM_BITS = 128n;
const KSUID_VALUE_LIMIT = 1n << 160n;

const scratchId = new IdFields();

/** Returns the id's creation time in microseconds since the Unix epoch, or undefined if the id contains no time. */
export function timeOfId(source: Uint8Array, id: IdFields): number | undefined {
  if (id.kind === IdKind.UUID) return timeOfUuid(id.words);
  const text = Buffer.from(source.buffer, source.byteOffset + id.textStart, id.textLength).toString('latin1');
  if (text.length === ULID_LENGTH) return timeOfUlid(text);
  return text.length === KSUID_LENGTH ? timeOfKsuid(text) : undefined;
}

/** Whether an id contains its time of creation. */
export function hasTimestamp(id: TransferId): boolean {
  return timeOfIdMs(id) !== undefined;
}

/** Returns the id's creation time in milliseconds since the Unix epoch, or undefined if the id contains no time. */
export function timeOfIdMs(id: TransferId): number | undefined {
  const fields = scratchId;
  let micros: number | undefined;
  if (id.kind === 'text') {
    if (id.text.length !== ULID_LENGTH && id.text.length !== KSUID_LENGTH) return undefined;
    const source = Buffer.from(id.text, 'utf8');
    fields.kind = IdKind.TEXT;
    fields.textLength = source.length;
    micros = timeOfId(source, fields);
  } else {
    for (let i = 0; i < 4; i++) fields.words[i] = id.bytes.readUInt32LE(4 * i);
    micros = timeOfUuid(fields.words);
  }
  return micros === undefined ? undefined : Math.floor(micros / 1000);
}

/**
 * Returns the creation time of a version 7 UUID in microseconds, or undefined for any other UUID.
 * @param words the 16 bytes of a UUID in the order of its text, as little-endian words
 */
function timeOfUuid(words: Uint32Array): number | undefined {
  const first = swapBytes(word(words, 0));
  const second = swapBytes(word(words, 1));
  const isVersion7 = ((second >>> 12) & 0xf) === 7;
  const isStandardVariant = (word(words, 2) & 0xc0) === 0x80;
  if (!isVersion7 || !isStandardVariant) return undefined;
  return (first * 0x1_0000 + (second >>> 16)) * 1000;
}

function timeOfUlid(text: string): number | undefined {
  let ms = 0;
  for (let i = 0; i < ULID_LENGTH; i++) {
    const digit = BASE_32.indexOf((text[i] as string).toUpperCase());
    if (digit < 0) return undefined;
    if (i < ULID_TIME_DIGITS) ms = ms * 32 + digit;
  }
  // The ten digits can encode 50 bits, but a valid ULID time has only 48.
  return ms < 2 ** 48 ? ms * 1000 : undefined;
}

function timeOfKsuid(text: string): number | undefined {
  let value = 0n;
  for (const character of text) {
    const digit = BASE_62.indexOf(character);
    if (digit < 0) return undefined;
    value = value * 62n + BigInt(digit);
  }
  if (value >= KSUID_VALUE_LIMIT) return undefined;
  return (Number(value >> KSUID_RANDOM_BITS) + KSUID_EPOCH_SECONDS) * 1_000_000;
}
