import { crc32 } from 'node:zlib';
import type { LogBoundary } from '../../log/log-store';
import { HASH_BYTES } from '../../log/batch';
import { BOUNDARY_LAYOUT } from '../../log/segment-header';
import { writeU64 } from '../../platform/u64';
import { ConfigurationFormatError, decodeConfiguration, encodeConfiguration, type Configuration } from '../core';
import { decodeAttachments, encodeAttachments, type Attachment } from './attachment';
import { SnapshotError } from './snapshot-error';

/**
 * A snapshot file consists of a header, chunks and a trailer. All numbers are little-endian.
 *
 * Header, padded with zeros to a multiple of 8 bytes:
 *
 *     0  u32  magic "LNSS"
 *     4  u16  format version: 1, or 2 if there are attachments
 *     6  u16  0
 *     8  u32  length of the header
 *    12  u32  CRC-32 over the rest of the header
 *    16       cluster id: 32 hex digits
 *    48  u32  group
 *    52  u32  length of the configuration
 *    56  u64  index
 *    64  u64  term
 *    72  u64  next offset
 *    80  u64  time in microseconds
 *    88       hash of the batch at the index: 32 bytes
 *   120       configuration
 *
 * In format 2, the configuration is followed by a u32 length and a JSON list of attachments: [[name, bytes], …]. An
 * attachment that lists further attachments has their total length as a third element.
 *
 * Chunk: u32 length (not 0), u32 CRC-32 over length and data, data.
 *
 * Trailer:
 *
 *     0  u32  0
 *     4  u32  CRC-32 over the rest of the trailer
 *     8  u64  number of chunks
 *    16  u64  total data bytes in the chunks
 *    24       SHA-256 over everything before the trailer
 */
export const SNAPSHOT_FORMAT_VERSION = 2;
const VERSION_WITHOUT_ATTACHMENTS = 1;
export const HEADER_FIXED_BYTES = 120;
export const CHUNK_HEADER_BYTES = 8;
export const TRAILER_BYTES = 56;
/**
 * Maximum chunk length. The limit is larger than any chunk that a state machine writes, and keeps a corrupt length
 * field from causing a huge allocation.
 */
export const MAX_CHUNK_BYTES = 16 * 1024 * 1024;
/** Before rules version 9, a header lists every run. This is twice what the 290,000 runs of such a partition need. */
export const MAX_HEADER_BYTES = 64 * 1024 * 1024;

const MAGIC = 0x53534e4c;
const CRC_AT = 12;
const BOUNDARY_AT = 56;
const CLUSTER_ID_BYTES = 32;

/** Describes the last batch that a snapshot covers, and the membership as of that batch. */
export interface SnapshotFileMeta extends LogBoundary {
  readonly configuration: Configuration;
  /** The files that the snapshot refers to, if any. */
  readonly attachments?: readonly Attachment[] | undefined;
}

export interface SnapshotOwner {
  readonly clusterId: string;
  readonly group: number;
}

export function encodeHeader(owner: SnapshotOwner, meta: SnapshotFileMeta): Buffer {
  if (meta.hash.length !== HASH_BYTES) throw new RangeError(`A hash has ${HASH_BYTES} bytes, not ${meta.hash.length}.`);
  const configuration = encodeConfiguration(meta.configuration);
  const attachments = encodeAttachments(meta.attachments ?? []);
  const length = HEADER_FIXED_BYTES + configuration.length + attachments.length;
  if (length > MAX_HEADER_BYTES)
    throw new RangeError(`A snapshot header has ${length} bytes; at most ${MAX_HEADER_BYTES} are allowed.`);
  const header = Buffer.alloc(Math.ceil(length / 8) * 8);
  header.writeUInt32LE(MAGIC, 0);
  header.writeUInt16LE(attachments.length > 0 ? SNAPSHOT_FORMAT_VERSION : VERSION_WITHOUT_ATTACHMENTS, 4);
  header.writeUInt32LE(header.length, 8);
  header.write(owner.clusterId, 16, CLUSTER_ID_BYTES, 'latin1');
  header.writeUInt32LE(owner.group, 48);
  header.writeUInt32LE(configuration.length, 52);
  BOUNDARY_LAYOUT.write(header, meta, BOUNDARY_AT);
  configuration.copy(header, HEADER_FIXED_BYTES);
  attachments.copy(header, HEADER_FIXED_BYTES + configuration.length);
  header.writeUInt32LE(headerChecksum(header), CRC_AT);
  return header;
}

/**
 * Reads the length of the whole header from the header's first HEADER_FIXED_BYTES bytes. Throws SnapshotError if these
 * bytes are invalid.
 */
export function headerLength(fixedHeader: Buffer): number {
  if (fixedHeader.length < HEADER_FIXED_BYTES) throw damagedError(`it ends after ${fixedHeader.length} bytes`);
  if (fixedHeader.readUInt32LE(0) !== MAGIC) throw damagedError('it does not begin with the header of a snapshot');
  const length = fixedHeader.readUInt32LE(8);
  if (length < HEADER_FIXED_BYTES || length > MAX_HEADER_BYTES) throw damagedError(`its header has ${length} bytes`);
  return length;
}

/** Parses and validates a complete header. Throws SnapshotError if it is invalid. */
export function decodeHeader(header: Buffer): { readonly owner: SnapshotOwner; readonly meta: SnapshotFileMeta } {
  if (header.length !== headerLength(header)) throw damagedError('its header is cut off');
  if (header.readUInt32LE(CRC_AT) !== headerChecksum(header))
    throw damagedError('the checksum of its header does not match');
  // The checksum is checked before the version, so that a corrupt version number is not mistaken for a newer format.
  // This works because all versions compute the checksum in the same way.
  const version = header.readUInt16LE(4);
  if (version > SNAPSHOT_FORMAT_VERSION) {
    const message = `The snapshot has format ${version}; this program knows formats up to ${SNAPSHOT_FORMAT_VERSION}.`;
    throw new SnapshotError('NEWER_FORMAT', message);
  }
  const configurationEnd = HEADER_FIXED_BYTES + header.readUInt32LE(52);
  if (configurationEnd > header.length) throw damagedError('its configuration ends beyond its header');
  const clusterId = header.toString('latin1', 16, 16 + CLUSTER_ID_BYTES);
  const { hash, ...numbers } = BOUNDARY_LAYOUT.decode(header, BOUNDARY_AT);
  if (Object.values(numbers).some((value) => value < 0)) throw damagedError('a number in its header is beyond 2^53');
  return {
    owner: { clusterId: clusterId.startsWith('\0') ? '' : clusterId, group: header.readUInt32LE(48) },
    meta: {
      ...numbers,
      hash,
      configuration: readConfiguration(header.subarray(HEADER_FIXED_BYTES, configurationEnd)),
      attachments:
        version === VERSION_WITHOUT_ATTACHMENTS ? undefined : readAttachments(header.subarray(configurationEnd)),
    },
  };
}

export function encodeChunkHeader(chunk: Buffer): Buffer {
  const header = Buffer.allocUnsafe(CHUNK_HEADER_BYTES);
  header.writeUInt32LE(chunk.length, 0);
  header.writeUInt32LE(chunkChecksum(header, chunk), 4);
  return header;
}

/** Throws SnapshotError if the chunk does not match its header. */
export function verifyChunk(header: Buffer, chunk: Buffer, at: number): void {
  if (chunk.length !== header.readUInt32LE(0)) throw damagedError('it ends within a chunk', at);
  if (header.readUInt32LE(4) !== chunkChecksum(header, chunk))
    throw damagedError('the checksum of a chunk does not match', at);
}

export interface Totals {
  readonly chunks: number;
  readonly bytes: number;
  /** SHA-256 over everything before the trailer. */
  readonly hash: Buffer;
}

export function encodeTrailer(totals: Totals): Buffer {
  const trailer = Buffer.alloc(TRAILER_BYTES);
  writeU64(trailer, totals.chunks, 8);
  writeU64(trailer, totals.bytes, 16);
  totals.hash.copy(trailer, 24);
  trailer.writeUInt32LE(crc32(trailer.subarray(8)), 4);
  return trailer;
}

/** Throws SnapshotError if the trailer does not match the totals that were `found` in the rest of the file. */
export function verifyTrailer(trailer: Buffer, actualTotals: Totals, at: number): void {
  if (trailer.length !== TRAILER_BYTES || trailer.readUInt32LE(0) !== 0) throw damagedError('its end is missing', at);
  if (!trailer.equals(encodeTrailer(actualTotals))) throw damagedError('its content does not match its trailer', at);
}

/**
 * Builds the error for a corrupt snapshot.
 * @param at position of the damage in the file
 */
export function damagedError(reason: string, at?: number): SnapshotError {
  const location = at === undefined ? '' : ` at byte ${at}`;
  return new SnapshotError('DAMAGED', `The snapshot is damaged${location}: ${reason}.`);
}

function headerChecksum(header: Buffer): number {
  return crc32(header.subarray(CRC_AT + 4), crc32(header.subarray(0, CRC_AT)));
}

function chunkChecksum(header: Buffer, chunk: Buffer): number {
  return crc32(chunk, crc32(header.subarray(0, 4)));
}

function readAttachments(bytes: Buffer): readonly Attachment[] {
  const attachments = decodeAttachments(bytes);
  if (!attachments) throw damagedError('its list of attachments is invalid');
  return attachments;
}

function readConfiguration(bytes: Buffer): Configuration {
  try {
    return decodeConfiguration(bytes);
  } catch (error) {
    if (error instanceof ConfigurationFormatError) throw damagedError(error.message);
    throw error;
  }
}
