/**
 * The payload of batches with records (kind 0) or system records (kind 3) consists of chunks, each padded with zeros to
 * a multiple of 8 bytes. A chunk contains what one producer sent, so records go from the socket to the disks without
 * being encoded again. Header of 16 bytes, little-endian:
 * ```
 *  0 u8 record type, see RecordType   1 u8 flags (0)   2 u16 length of the subject
 *  4 u32 count, at least 1   8 u32 length of the body, unpadded   12 u32 width
 *    width 0: the body has `count` records, each preceded by its length as a u32
 *    width w: the body is `count` rows of w bytes
 * ```
 * The subject follows the body. It is the name of the authenticated caller that wrote the records, in UTF-8, and is
 * empty if the caller had no credentials.
 */
import { copyInto, rarelyCountedBuffer } from '../platform/tuning/rarely-counted-memory';

export const CHUNK_HEADER_BYTES = 16;

/** Size of the length prefix of each record in a chunk of width 0. */
export const RECORD_LENGTH_BYTES = 4;

/** Width of the ledger's packed rows. */
export const LEDGER_ROW_BYTES = 64;

export const RecordType = {
  /** A plain value written by a producer. */
  Value: 0,
  /** A ledger command. */
  Ledger: 1,
  /** A producer's record with a key or deduplication data; see produced-record.ts. */
  Produced: 2,
} as const;

/** Maximum length of a subject in bytes. */
export const SUBJECT_MAX_BYTES = 255;

const ALIGNMENT = 8;
const MAX_TYPE = 0xff;

export class ChunkFormatError extends Error {
  override readonly name = 'ChunkFormatError';

  constructor(
    /** Where the malformed chunk begins in the payload. */
    readonly at: number,
    message: string,
  ) {
    super(`The chunk at byte ${at} of the payload is malformed: ${message}`);
  }
}

/** One chunk of a valid payload. Its buffers are views of the payload. */
export class Chunk {
  /**
   * The position of the last record that was read. It is remembered so that reading records in order takes constant
   * time per record.
   */
  private cursorOrdinal = 0;
  private cursorAt = 0;

  constructor(
    /** The type of the records (see {@link RecordType}). Other values are types that this program does not know. */
    readonly type: number,
    readonly count: number,
    /** The size of each record in bytes, or 0 if each record has its own length. */
    readonly width: number,
    readonly body: Buffer,
    /** Name of the caller that wrote the records; empty if the caller was not authenticated. */
    readonly subject = '',
  ) {}

  /**
   * Returns one record. Takes constant time for fixed-width rows, and for other records if they are read in order.
   * @param ordinal from 0 to `count - 1`
   */
  record(ordinal: number): Buffer {
    if (!(ordinal >= 0 && ordinal < this.count)) {
      throw new RangeError(`A chunk of ${this.count} records has no record ${ordinal}.`);
    }
    if (this.width > 0) return this.body.subarray(ordinal * this.width, (ordinal + 1) * this.width);
    if (ordinal < this.cursorOrdinal) {
      this.cursorOrdinal = 0;
      this.cursorAt = 0;
    }
    while (this.cursorOrdinal < ordinal) {
      this.cursorAt += RECORD_LENGTH_BYTES + this.body.readUInt32LE(this.cursorAt);
      this.cursorOrdinal += 1;
    }
    const start = this.cursorAt + RECORD_LENGTH_BYTES;
    return this.body.subarray(start, start + this.body.readUInt32LE(this.cursorAt));
  }
}

/** Encodes `values` as one chunk, in which each record is preceded by its length. There must be at least one value. */
export function encodeValues(type: number, values: readonly Buffer[]): Buffer {
  if (values.length === 0) throw new RangeError('A chunk holds at least one record, but none was given.');
  let bodyLength = 0;
  for (const value of values) bodyLength += RECORD_LENGTH_BYTES + value.length;
  const chunk = allocateChunk(type, values.length, bodyLength, 0);
  let at = CHUNK_HEADER_BYTES;
  for (const value of values) {
    chunk.writeUInt32LE(value.length, at);
    at += RECORD_LENGTH_BYTES;
    chunk.set(value, at);
    at += value.length;
  }
  return chunk;
}

/** Like `encodeValues`, but `parts` holds `count` records that are already preceded by their lengths. */
export function encodeRecords(type: number, parts: readonly Buffer[], count: number): Buffer {
  if (count === 0) throw new RangeError('A chunk holds at least one record, but none was given.');
  const bodyLength = parts.reduce((sum, part) => sum + part.length, 0);
  const chunk = allocateChunk(type, count, bodyLength, 0);
  let at = CHUNK_HEADER_BYTES;
  for (const part of parts) at += copyInto(chunk, at, part);
  return chunk;
}

/** Encodes packed ledger rows as one chunk. There must be at least one row. */
export function encodeRows(rows: Buffer): Buffer {
  if (rows.length === 0 || rows.length % LEDGER_ROW_BYTES !== 0) {
    throw new RangeError(
      `Packed rows are one or more rows of ${LEDGER_ROW_BYTES} bytes, but ${rows.length} bytes were given.`,
    );
  }
  const chunk = allocateChunk(RecordType.Ledger, rows.length / LEDGER_ROW_BYTES, rows.length, LEDGER_ROW_BYTES);
  copyInto(chunk, CHUNK_HEADER_BYTES, rows);
  return chunk;
}

/**
 * Adds the subject (the caller's name) to an encoded chunk that has no subject yet.
 * @param subject at most SUBJECT_MAX_BYTES
 */
export function withSubject(chunk: Buffer, subject: string): Buffer {
  const name = Buffer.from(subject, 'utf8');
  if (name.length > SUBJECT_MAX_BYTES) {
    throw new RangeError(`A subject has at most ${SUBJECT_MAX_BYTES} bytes, but ${name.length} were given.`);
  }
  const end = CHUNK_HEADER_BYTES + chunk.readUInt32LE(8);
  const chunkWithSubject = Buffer.alloc(paddedLength(end - CHUNK_HEADER_BYTES + name.length));
  chunk.copy(chunkWithSubject, 0, 0, end);
  chunkWithSubject.writeUInt16LE(name.length, 2);
  name.copy(chunkWithSubject, end);
  return chunkWithSubject;
}

/** Returns the subject of an encoded chunk without checking the chunk, or an empty string if there is none. */
export function peekSubject(chunk: Buffer): string {
  const length = chunk.length < CHUNK_HEADER_BYTES ? 0 : chunk.readUInt16LE(2);
  if (length === 0) return '';
  const start = CHUNK_HEADER_BYTES + chunk.readUInt32LE(8);
  return chunk.toString('utf8', start, start + length);
}

/**
 * Returns the chunks of a payload, in order. Every chunk is checked before any is returned, so that a batch is applied
 * either completely or not at all.
 * @throws ChunkFormatError
 */
export function iterateChunks(payload: Buffer): readonly Chunk[] {
  const chunks: Chunk[] = [];
  for (let at = 0; at < payload.length;) {
    const chunk = chunkAt(payload, at);
    chunks.push(chunk);
    at += paddedLength(chunk.body.length + payload.readUInt16LE(at + 2));
  }
  return chunks;
}

/**
 * Checks a payload and counts its records, for the header of the batch.
 * @throws ChunkFormatError
 */
export function countRecords(payload: Buffer): number {
  let count = 0;
  for (const chunk of iterateChunks(payload)) count += chunk.count;
  return count;
}

function paddedLength(bodyLength: number): number {
  return Math.ceil((CHUNK_HEADER_BYTES + bodyLength) / ALIGNMENT) * ALIGNMENT;
}

function allocateChunk(type: number, count: number, bodyLength: number, width: number): Buffer {
  if (!Number.isInteger(type) || type < 0 || type > MAX_TYPE) {
    throw new RangeError(`The type of a record is an integer from 0 to ${MAX_TYPE}, but ${type} was given.`);
  }
  const chunk = rarelyCountedBuffer(paddedLength(bodyLength));
  chunk.writeUInt32LE(type, 0);
  chunk.writeUInt32LE(count, 4);
  chunk.writeUInt32LE(bodyLength, 8);
  chunk.writeUInt32LE(width, 12);
  chunk.fill(0, CHUNK_HEADER_BYTES + bodyLength);
  return chunk;
}

function chunkAt(payload: Buffer, at: number): Chunk {
  const remainingBytes = payload.length - at;
  if (remainingBytes < CHUNK_HEADER_BYTES)
    throw new ChunkFormatError(at, `it has ${remainingBytes} bytes, fewer than a header.`);
  const type = payload.readUInt8(at);
  const count = payload.readUInt32LE(at + 4);
  const bodyLength = payload.readUInt32LE(at + 8);
  const width = payload.readUInt32LE(at + 12);
  const subjectLength = payload.readUInt16LE(at + 2);
  if (payload.readUInt8(at + 1) !== 0) throw new ChunkFormatError(at, 'its flags are not zero.');
  if (subjectLength > SUBJECT_MAX_BYTES) {
    throw new ChunkFormatError(at, `its subject has ${subjectLength} bytes, more than ${SUBJECT_MAX_BYTES}.`);
  }
  if (count === 0) throw new ChunkFormatError(at, 'it has no records.');
  const length = paddedLength(bodyLength + subjectLength);
  if (length > remainingBytes)
    throw new ChunkFormatError(at, `it needs ${length} bytes, but only ${remainingBytes} are left.`);
  const bodyAt = at + CHUNK_HEADER_BYTES;
  const subjectAt = bodyAt + bodyLength;
  const body = payload.subarray(bodyAt, subjectAt);
  for (let i = subjectAt + subjectLength; i < at + length; i++) {
    if (payload[i] !== 0) throw new ChunkFormatError(at, 'its padding is not zero.');
  }
  if (width > 0 && count * width !== bodyLength) {
    throw new ChunkFormatError(at, `${count} rows of ${width} bytes do not make a body of ${bodyLength} bytes.`);
  }
  if (width === 0) checkLengths(body, count, at);
  const subject = subjectLength === 0 ? '' : payload.toString('utf8', subjectAt, subjectAt + subjectLength);
  return new Chunk(type, count, width, body, subject);
}

function checkLengths(body: Buffer, count: number, chunkAt: number): void {
  let at = 0;
  for (let i = 0; i < count; i++) {
    if (at + RECORD_LENGTH_BYTES > body.length) {
      throw new ChunkFormatError(chunkAt, `it states ${count} records, but its body ends within record ${i}.`);
    }
    at += RECORD_LENGTH_BYTES + body.readUInt32LE(at);
  }
  if (at !== body.length) {
    throw new ChunkFormatError(chunkAt, `its ${count} records take ${at} bytes, but its body has ${body.length}.`);
  }
}

/**
 * Like `iterateChunks`, but returns no chunks for a malformed payload instead of throwing. The ledger refuses such a
 * payload as a whole.
 */
export function chunksIfValid(payload: Buffer): readonly Chunk[] {
  try {
    return iterateChunks(payload);
  } catch (error) {
    if (error instanceof ChunkFormatError) return [];
    throw error;
  }
}
