/**
 * A backup of one group is a single stream of bytes, in a file or over the network. All numbers are little-endian. It
 * begins with
 *
 *   0 u32 magic "LNBK"   4 u16 format version = 1, 2 if the snapshot has attachments, or 4 if some are lists   6 u16 = 0
 *
 * followed by frames:
 *
 *   0 u32 type   4 u32 length of the data   8 u32 CRC-32 over type, length and data   12 u32 = 0   16 data
 *
 * in this order:
 * - one HEADER frame with JSON
 * - SNAPSHOT frames with the snapshot file followed by its attachments, if there is a snapshot. A list is followed by
 *   the attachments that it lists
 * - LOG frames with whole batches as in the segments. If a LOG frame holds records, an OUTCOMES frame follows it: u64
 *   offset of the first row, then 64-byte rows
 * - one END frame: u64 number of frames before it, u64 bytes before it, SHA-256 over those bytes
 *
 * A node's backup consists of the backup of group 0, followed by the backups of the node's other groups. If the
 * embedded Postgres has rows that the logs cannot rebuild, its files come last, in a section with the format version 3:
 * - one HEADER frame with JSON, which lists the path and the size of each file, or null for a directory
 * - FILE frames with the contents of the files in that order, each compressed with deflate
 * - a PROBLEM frame with a text, if history is missing. The files may then end early
 * - one END frame, as above
 */

import { crc32 } from 'node:zlib';
import { z } from 'zod';
import { HASH_BYTES } from '../../log/batch';
import type { LogBoundary } from '../../log/log-store';
import { readU64, writeU64 } from '../../platform/u64';
import { isAttachment, type Attachment } from '../snapshot';
import { MAX_HEADER_BYTES } from '../snapshot/snapshot-format';
import { type Configuration, ConfigurationFormatError, decodeConfiguration } from '../core';

export const BACKUP_PREFACE_BYTES = 8;
export const FRAME_HEADER_BYTES = 16;
/**
 * The maximum frame length, which keeps a corrupt length field from causing a huge allocation. The longest frame is the
 * header, because it lists the same attachments as the header of the snapshot.
 */
export const MAX_FRAME_BYTES = MAX_HEADER_BYTES;
export const END_FRAME_DATA_BYTES = 16 + HASH_BYTES;

export const FrameType = { HEADER: 1, SNAPSHOT: 2, LOG: 3, OUTCOMES: 4, END: 5, FILE: 6, PROBLEM: 7 } as const;

const MAGIC = 0x4b424e4c;
const VERSION = 2;
const VERSION_WITHOUT_ATTACHMENTS = 1;
const HISTORY_VERSION = 3;
const VERSION_WITH_LISTS = 4;

/** Describes a backup and the node that it comes from. */
export interface BackupHeader {
  readonly clusterId: string;
  readonly nodeName: string;
  readonly nodeId: string;
  readonly group: number;
  readonly partitions: number;
  /** Microseconds since the Unix epoch. */
  readonly createdAt: number;
  /** The entry just before the backup's first entry. Its index is 0 if the backup's log begins with entry 1. */
  readonly before: LogBoundary;
  /** Index of the last entry. `nextOffset` is the offset after that entry's records. */
  readonly lastIndex: number;
  readonly nextOffset: number;
  /** Entries up to this index are known to be committed. */
  readonly commitIndex: number;
  /** The membership configuration as of the backup's last entry. */
  readonly configuration: Configuration;
  readonly snapshot: BackedUpSnapshot | undefined;
  /** In group 0, the least number of sections that the whole backup has. Releases up to 0.8.0 omit it. */
  readonly sections?: number | undefined;
  /** Always written as true. Otherwise release 0.8.0 takes the backup for one of 0.7.0, and its node may refuse to serve. */
  readonly isAccessChecked?: boolean | undefined;
  /**
   * In group 0, if the groups may not end at one moment: the positions to which consumers go back, and their log time.
   * It is `unknown` if the directories have recorded none that the logs reach.
   */
  readonly earlierPositions?: z.output<typeof EARLIER_POSITIONS_SCHEMA> | undefined;
}

interface BackedUpSnapshot {
  readonly index: number;
  readonly term: number;
  /** Length of the snapshot file. */
  readonly bytes: number;
  /** The snapshot's attachments, in the order in which they follow the snapshot file. */
  readonly attachments?: readonly Attachment[] | undefined;
}

/** Total length of the snapshot file and its attachments. */
export function snapshotBytes({ snapshot }: Pick<BackupHeader, 'snapshot'>): number {
  if (!snapshot) return 0;
  return (snapshot.attachments ?? []).reduce(
    (sum, { bytes, listedBytes = 0 }) => sum + bytes + listedBytes,
    snapshot.bytes,
  );
}

/** Thrown if the input is a corrupt backup or not a backup at all. */
export class BackupError extends Error {
  override readonly name = 'BackupError';

  constructor(
    /** Position in the backup, in bytes. */
    readonly position: number,
    problem: string,
    options?: ErrorOptions,
  ) {
    super(`The backup cannot be used: at byte ${position}, ${problem}.`, options);
  }
}

export function encodePreface({ snapshot }: Pick<BackupHeader, 'snapshot'>): Buffer {
  const attachments = snapshot?.attachments ?? [];
  if (attachments.some(({ listedBytes }) => listedBytes !== undefined)) return prefaceOf(VERSION_WITH_LISTS);
  return prefaceOf(attachments.length === 0 ? VERSION_WITHOUT_ATTACHMENTS : VERSION);
}

export const HISTORY_PREFACE = prefaceOf(HISTORY_VERSION);

function prefaceOf(version: number): Buffer {
  const preface = Buffer.alloc(BACKUP_PREFACE_BYTES);
  preface.writeUInt32LE(MAGIC, 0);
  preface.writeUInt16LE(version, 4);
  return preface;
}

export function isPreface(bytes: Buffer): boolean {
  return bytes.length >= BACKUP_PREFACE_BYTES && bytes.readUInt32LE(0) === MAGIC;
}

/** Throws BackupError unless the bytes are the preface of a backup in a supported format. */
export function checkPreface(preface: Buffer): void {
  if (!isPreface(preface)) {
    throw new BackupError(0, 'it does not begin with the header of a backup');
  }
  const version = preface.readUInt16LE(4);
  if (![VERSION_WITHOUT_ATTACHMENTS, VERSION, VERSION_WITH_LISTS].includes(version)) {
    throw new BackupError(
      4,
      `it has format ${version}, but this program knows formats up to ${VERSION_WITH_LISTS}; use a newer program`,
    );
  }
  if (preface.readUInt16LE(6) !== 0) throw new BackupError(6, 'a reserved field is not zero');
}

export function encodeFrameHeader(type: number, data: Buffer): Buffer {
  if (data.length > MAX_FRAME_BYTES)
    throw new RangeError(`A part of a backup has ${data.length} bytes; at most ${MAX_FRAME_BYTES} are allowed.`);
  const header = Buffer.alloc(FRAME_HEADER_BYTES);
  header.writeUInt32LE(type, 0);
  header.writeUInt32LE(data.length, 4);
  header.writeUInt32LE(crc32(data, crc32(header.subarray(0, 8))), 8);
  return header;
}

export function matchesFrameHeader(header: Buffer, data: Buffer): boolean {
  return header.equals(encodeFrameHeader(header.readUInt32LE(0), data));
}

export interface Totals {
  readonly frames: number;
  readonly bytes: number;
  readonly hash: Buffer;
}

export function encodeEnd({ frames, bytes, hash }: Totals): Buffer {
  const end = Buffer.alloc(END_FRAME_DATA_BYTES);
  writeU64(end, frames, 0);
  writeU64(end, bytes, 8);
  hash.copy(end, 16);
  return end;
}

export function encodeOutcomes(firstOffset: number, rows: Buffer): Buffer {
  const data = Buffer.allocUnsafe(8 + rows.length);
  writeU64(data, firstOffset, 0);
  rows.copy(data, 8);
  return data;
}

export function decodeOutcomes(data: Buffer): { readonly firstOffset: number; readonly rows: Buffer } {
  return { firstOffset: data.length < 8 ? -1 : readU64(data, 0), rows: data.subarray(8) };
}

export function encodeBackupHeader(header: BackupHeader): Buffer {
  const { before } = header;
  return Buffer.from(JSON.stringify({ ...header, before: { ...before, hash: before.hash.toString('hex') } }));
}

const countSchema = z.int().min(0);
/** The JSON form of a `LogBoundary`, in which the hash is written in hexadecimal digits. */
export const BOUNDARY_SCHEMA = z.object({
  index: countSchema,
  term: countSchema,
  nextOffset: countSchema,
  time: countSchema,
  hash: z.codec(z.string().regex(/^[0-9a-f]{64}$/), z.custom<Buffer>(), {
    decode: (text) => Buffer.from(text, 'hex'),
    encode: (bytes) => bytes.toString('hex'),
  }),
});
/** The positions of consumers. A partition that was never assigned has none. */
export const POSITIONS_SCHEMA = z.array(
  z.object({ consumer: z.string(), stream: z.string(), offsets: z.array(countSchema.nullable()) }),
);
const EARLIER_POSITIONS_SCHEMA = z.object({ time: countSchema, positions: POSITIONS_SCHEMA }).or(z.literal('unknown'));
const headerSchema = z.object({
  clusterId: z.string().regex(/^[0-9a-f]{32}$/),
  nodeName: z.string().min(1),
  nodeId: z.string().regex(/^[0-9a-f]{16}$/),
  group: countSchema,
  partitions: countSchema,
  createdAt: countSchema,
  before: BOUNDARY_SCHEMA,
  lastIndex: countSchema,
  nextOffset: countSchema,
  commitIndex: countSchema,
  configuration: z.unknown(),
  sections: countSchema.optional(),
  isAccessChecked: z.boolean().optional(),
  earlierPositions: EARLIER_POSITIONS_SCHEMA.optional(),
  snapshot: z
    .object({
      index: countSchema,
      term: countSchema,
      bytes: countSchema,
      attachments: z
        .array(
          z.object({ name: z.string(), bytes: countSchema, listedBytes: countSchema.optional() }).refine(isAttachment),
        )
        .optional(),
    })
    .optional(),
});

/**
 * Parses the data of a HEADER frame. Throws BackupError if it is invalid.
 * @param position byte position of the frame in the backup
 */
export function decodeBackupHeader(data: Buffer, position: number): BackupHeader {
  try {
    const { configuration, snapshot, ...rest } = headerSchema.parse(JSON.parse(data.toString('utf8')));
    return { ...rest, configuration: decodeConfiguration(Buffer.from(JSON.stringify(configuration))), snapshot };
  } catch (cause) {
    const isFormatError =
      cause instanceof z.ZodError || cause instanceof SyntaxError || cause instanceof ConfigurationFormatError;
    if (!isFormatError) throw cause;
    throw new BackupError(position, 'its header is invalid', { cause });
  }
}
