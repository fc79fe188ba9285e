/**
 * A batch is one Raft entry: the unit that is appended, checksummed, replicated and committed. The leader encodes it
 * once, and the same bytes are sent over the network and written to the disk of every node.
 *
 * Header of 160 bytes, little-endian, then the payload, then zeros up to a multiple of 8:
 * ```
 *   0 u32 magic "1LNB"   4 u16 format version   6 u8 kind   7 u8 flags (0)
 *   8 u32 CRC-32 over bytes [0, 8) and [12, length)         12 u32 length: header + payload + padding
 *  16 u64 index   24 u64 term   32 u64 base offset   40 u32 count   44 u32 payload length, unpadded
 *  48 u64 time, microseconds since the Unix epoch   56 u64 commit index known to the leader when it wrote the batch
 *  64 u32 group   68 28 zero bytes
 *  96 32 bytes: hash of the previous batch
 * 128 32 bytes: SHA-256 over bytes [0, 8), [12, 128) and the payload with its padding
 * 160 payload
 * ```
 * The CRC detects bit rot and torn writes at 6 GB/s. The SHA-256 hash also covers the hash of the previous batch.
 * Proofs, and comparisons between nodes, are based on this hash. In all format versions, the magic, version, CRC and
 * length fields have the same positions, and the CRC covers the same range. An old program can therefore tell a newer
 * batch from a damaged batch.
 */
import { copyInto, rarelyCountedBuffer } from '../platform/tuning/rarely-counted-memory';
import { createHash, hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { readU64, writeU64 } from '../platform/u64';

export const BATCH_HEADER_BYTES = 160;
export const MAX_PAYLOAD_BYTES = 4 * 1024 * 1024;
export const MAX_BATCH_BYTES = BATCH_HEADER_BYTES + MAX_PAYLOAD_BYTES;
export const BATCH_MAGIC = 0x424e4c31;
const BATCH_FORMAT_VERSION = 1;
export const HASH_BYTES = 32;

/** The value of `previousHash` in the very first batch. */
export const NO_HASH: Buffer = Buffer.alloc(HASH_BYTES);

export const BatchKind = {
  /** Contains records that are assigned offsets. */
  Records: 0,
  /** An empty batch, written as the first entry of a leader's term. */
  NoOp: 1,
  Configuration: 2,
  /** Contains chunks, as a `Records` batch does, but the records in these chunks are not assigned offsets. */
  System: 3,
  Version: 4,
} as const;

const LAST_KIND = BatchKind.Version;
const MAX_U32 = 0xffff_ffff;
const VERSION_AT = 4;
const KIND_AT = 6;
const FLAGS_AT = 7;
const CRC_AT = 8;
const LENGTH_AT = 12;
const RESERVED_AT = 68;
const PREVIOUS_HASH_AT = 96;
const HASH_AT = 128;
const ALIGNMENT = 8;

export interface BatchHeader {
  readonly kind: number;
  /** Size of the whole batch: header, payload and padding. */
  readonly length: number;
  readonly index: number;
  readonly term: number;
  /** Offset of the first record, or of the next record if the batch has none. */
  readonly baseOffset: number;
  /** Number of records that are assigned offsets. */
  readonly count: number;
  /** Size of the payload without padding. */
  readonly payloadLength: number;
  /** Microseconds since the Unix epoch; greater than the time of the previous batch. */
  readonly time: number;
  readonly commitIndex: number;
  readonly group: number;
  readonly previousHash: Buffer;
  readonly hash: Buffer;
}

/** The fields that the caller of {@link sealBatch} supplies. Lengths, CRC and hash are computed. */
export type BatchFields = Pick<
  BatchHeader,
  'kind' | 'index' | 'term' | 'baseOffset' | 'count' | 'time' | 'commitIndex' | 'group' | 'previousHash'
>;

/**
 * Encodes a batch with one allocation.
 * @param payload the parts of the payload, at most {@link MAX_PAYLOAD_BYTES} in total
 * @throws RangeError if a field or the payload violates the format, which is a bug in the caller
 */
export function sealBatch(fields: BatchFields, payload: readonly Buffer[]): Buffer {
  let payloadLength = 0;
  for (const part of payload) payloadLength += part.length;
  assertSealable(fields, payloadLength);
  const end = BATCH_HEADER_BYTES + payloadLength;
  const length = batchLengthFor(payloadLength);
  const batch = rarelyCountedBuffer(length);
  batch.writeUInt32LE(BATCH_MAGIC, 0);
  batch.writeUInt16LE(BATCH_FORMAT_VERSION, VERSION_AT);
  batch[KIND_AT] = fields.kind;
  batch[FLAGS_AT] = 0;
  batch.writeUInt32LE(length, LENGTH_AT);
  writeU64(batch, fields.index, 16);
  writeU64(batch, fields.term, 24);
  writeU64(batch, fields.baseOffset, 32);
  batch.writeUInt32LE(fields.count, 40);
  batch.writeUInt32LE(payloadLength, 44);
  writeU64(batch, fields.time, 48);
  writeU64(batch, fields.commitIndex, 56);
  batch.writeUInt32LE(fields.group, 64);
  batch.fill(0, RESERVED_AT, PREVIOUS_HASH_AT);
  fields.previousHash.copy(batch, PREVIOUS_HASH_AT);
  let at = BATCH_HEADER_BYTES;
  for (const part of payload) at += copyInto(batch, at, part);
  batch.fill(0, end, length);
  hashOf(batch).copy(batch, HASH_AT);
  batch.writeUInt32LE(crcOf(batch, 0, length), CRC_AT);
  return batch;
}

function batchLengthFor(payloadLength: number): number {
  return Math.ceil((BATCH_HEADER_BYTES + payloadLength) / ALIGNMENT) * ALIGNMENT;
}

/**
 * Reads a header and checks that its fields are plausible, but does not verify checksums; {@link verifyBatch} does
 * that. The returned hashes are views of `buf`.
 * @param buf contains at least {@link BATCH_HEADER_BYTES} from `at` on; the payload is not needed
 * @throws BatchFormatError
 */
export function readHeader(buf: Buffer, at = 0): BatchHeader {
  if (buf.length - at < BATCH_HEADER_BYTES) {
    throw new BatchFormatError(
      'short',
      `A batch header has ${BATCH_HEADER_BYTES} bytes, but only ${buf.length - at} are left.`,
    );
  }
  const magic = buf.readUInt32LE(at);
  if (magic !== BATCH_MAGIC) {
    throw new BatchFormatError(
      'magic',
      `A batch must begin with 0x${BATCH_MAGIC.toString(16)}, not 0x${magic.toString(16)}.`,
    );
  }
  const version = buf.readUInt16LE(at + VERSION_AT);
  const kind = buf.readUInt8(at + KIND_AT);
  const flags = buf.readUInt8(at + FLAGS_AT);
  if (version !== BATCH_FORMAT_VERSION || kind > LAST_KIND || flags !== 0) {
    throw new BatchFormatError(
      'unsupported',
      `This program cannot read a batch of format version ${version}, kind ${kind} and flags ${flags}.` +
        ` It supports version ${BATCH_FORMAT_VERSION} and kinds up to ${LAST_KIND}, so a newer program wrote the batch or it is damaged.`,
    );
  }
  const header: BatchHeader = {
    kind,
    length: buf.readUInt32LE(at + LENGTH_AT),
    index: readU64(buf, at + 16),
    term: readU64(buf, at + 24),
    baseOffset: readU64(buf, at + 32),
    count: buf.readUInt32LE(at + 40),
    payloadLength: buf.readUInt32LE(at + 44),
    time: readU64(buf, at + 48),
    commitIndex: readU64(buf, at + 56),
    group: buf.readUInt32LE(at + 64),
    previousHash: buf.subarray(at + PREVIOUS_HASH_AT, at + HASH_AT),
    hash: buf.subarray(at + HASH_AT, at + BATCH_HEADER_BYTES),
  };
  checkHeader(header);
  return header;
}

/**
 * Checks a whole batch: fields, lengths, CRC and SHA-256.
 * @param buf exactly one batch
 * @throws BatchFormatError
 */
export function verifyBatch(buf: Buffer): BatchHeader {
  const header = checkBatch(buf);
  if (!hashOf(buf).equals(header.hash)) {
    throw new BatchFormatError('hash', `The SHA-256 of batch ${header.index} does not match its header.`);
  }
  return header;
}

/**
 * Like {@link verifyBatch}, but without the SHA-256. This check is ten times as fast. It detects accidental damage, but
 * not forgery.
 * @param buf exactly one batch
 * @throws BatchFormatError
 */
export function checkBatch(buf: Buffer): BatchHeader {
  const header = readHeader(buf);
  if (buf.length !== header.length) {
    throw new BatchFormatError(
      'short',
      `Batch ${header.index} has ${header.length} bytes, but ${buf.length} were given.`,
    );
  }
  if (!hasValidCrc(buf, 0, header.length)) {
    throw new BatchFormatError('crc', `The CRC of batch ${header.index} does not match its header.`);
  }
  return header;
}

/** Checks the CRC of the batch of `length` bytes that starts at `at`. Works for any format version. */
export function hasValidCrc(buf: Buffer, at: number, length: number): boolean {
  return crcOf(buf, at, length) === buf.readUInt32LE(at + CRC_AT);
}

/** Returns the length field of a batch header without validating it. Works for any format version. */
export function statedLength(buf: Buffer, at: number): number {
  return buf.readUInt32LE(at + LENGTH_AT);
}

/** Returns a view of a batch's payload, without its padding. */
export function payloadOf(batch: Buffer): Buffer {
  return batch.subarray(BATCH_HEADER_BYTES, BATCH_HEADER_BYTES + batch.readUInt32LE(44));
}

/**
 * Scratch buffer in which the hashed parts of a small batch are concatenated. Hashing the parts in one call takes half
 * as long as using a hash object.
 */
const hashScratch = Buffer.alloc(4_096);

function hashOf(batch: Buffer): Buffer {
  const { length } = batch;
  if (length <= hashScratch.length) {
    const header = HASH_AT - (LENGTH_AT - CRC_AT);
    hashScratch.set(batch);
    hashScratch.copyWithin(CRC_AT, LENGTH_AT, HASH_AT).copyWithin(header, BATCH_HEADER_BYTES, length);
    return hash('sha256', hashScratch.subarray(0, header + length - BATCH_HEADER_BYTES), 'buffer');
  }
  return createHash('sha256')
    .update(batch.subarray(0, CRC_AT))
    .update(batch.subarray(LENGTH_AT, HASH_AT))
    .update(batch.subarray(BATCH_HEADER_BYTES, length))
    .digest();
}

function crcOf(buf: Buffer, at: number, length: number): number {
  return crc32(buf.subarray(at + LENGTH_AT, at + length), crc32(buf.subarray(at, at + CRC_AT)));
}

function checkHeader(header: BatchHeader): void {
  const { payloadLength, length } = header;
  if (payloadLength > MAX_PAYLOAD_BYTES || length !== batchLengthFor(payloadLength)) {
    throw new BatchFormatError(
      'length',
      `A batch has a length of ${length} and ${payloadLength} bytes of payload.` +
        ` The length must be that of header, payload and padding, and the payload at most ${MAX_PAYLOAD_BYTES} bytes.`,
    );
  }
  const validationError = fieldValidationError(header, payloadLength);
  if (validationError) throw new BatchFormatError('field', validationError);
}

function assertSealable(fields: BatchFields, payloadLength: number): void {
  const { kind, group, count, previousHash } = fields;
  if (payloadLength > MAX_PAYLOAD_BYTES) {
    throw new RangeError(
      `A batch holds at most ${MAX_PAYLOAD_BYTES} bytes of payload, but ${payloadLength} were given.`,
    );
  }
  if (previousHash.length !== HASH_BYTES) {
    throw new RangeError(
      `The hash of the previous batch has ${HASH_BYTES} bytes, but ${previousHash.length} were given.`,
    );
  }
  for (const [name, value, max] of [
    ['kind', kind, LAST_KIND],
    ['group', group, MAX_U32],
    ['count', count, MAX_U32],
  ] as const) {
    if (!Number.isInteger(value) || value < 0 || value > max) {
      throw new RangeError(`The ${name} of a batch is an integer from 0 to ${max}, but ${value} was given.`);
    }
  }
  const validationError = fieldValidationError(fields, payloadLength);
  if (validationError) throw new RangeError(validationError);
}

/**
 * Validates a batch's fields, and returns an error message if a field is invalid. Both encoding and decoding use this
 * function. When decoding, a number that is not a safe integer is passed in as -1.
 */
function fieldValidationError(fields: BatchFields, payloadLength: number): string | undefined {
  const { kind, index, term, baseOffset, count, time, commitIndex } = fields;
  if (index < 1) return `The index of a batch must be at least 1, not ${index}.`;
  if (term < 1) return `Batch ${index} has term ${term}, but terms begin at 1.`;
  if (baseOffset < 0 || time < 0 || commitIndex < 0) {
    return `Batch ${index} has offset ${baseOffset}, time ${time} and commit index ${commitIndex}, but all must be safe integers of at least 0.`;
  }
  if (commitIndex >= index)
    return `Batch ${index} has commit index ${commitIndex}, which must be lower than its own index.`;
  if (count > 0 && kind !== BatchKind.Records)
    return `Batch ${index} of kind ${kind} has ${count} records with offsets, but only kind 0 can have them.`;
  if (kind === BatchKind.NoOp && payloadLength > 0)
    return `Batch ${index} is a no-op, but has ${payloadLength} bytes of payload.`;
  return undefined;
}

/** Why a batch could not be read. */
export type BatchFormatReason =
  /** There are fewer bytes than the header or the batch needs. */
  | 'short'
  | 'magic'
  /** A newer program wrote the batch. It is not damaged and must not be skipped. */
  | 'unsupported'
  | 'length'
  /** A field has an impossible value. */
  | 'field'
  | 'crc'
  | 'hash';

export class BatchFormatError extends Error {
  override readonly name = 'BatchFormatError';

  constructor(
    readonly reason: BatchFormatReason,
    message: string,
  ) {
    super(message);
  }
}
