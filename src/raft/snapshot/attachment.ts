import { z } from 'zod';
import { tryParseJson } from '../../platform/values';

/**
 * A file that a snapshot refers to. The file never changes, and its name identifies its content. Several snapshots and
 * nodes can therefore share the same attachment.
 */
export interface Attachment {
  /** File name without a folder. */
  readonly name: string;
  /** Length of the file. */
  readonly bytes: number;
  /** Set if the file is a list of further attachments, which the snapshot needs too: their total length. */
  readonly listedBytes?: number | undefined;
}

/** Stores attachments and receives them from peers. */
export interface AttachmentStore {
  /**
   * Begins to receive an attachment, or resumes an earlier attempt.
   * @returns how many bytes of the attachment this node already has. For a complete attachment, that is the full
   * length.
   */
  beginReceive(attachment: Attachment): Promise<number>;
  /**
   * Writes the bytes at `offset` of the attachment that is being received; see IncomingSnapshot.write.
   * @returns how many bytes of the attachment this node has
   */
  write(offset: number, bytes: Buffer): Promise<number>;
  /**
   * Verifies the received attachment and makes it durable under its name. Rejects with DAMAGED if verification fails,
   * or with GAP if the transfer of another attachment has begun in the meantime.
   */
  finishReceive(name: string): Promise<void>;
  /** Whether this node has the complete attachment. */
  has(name: string): Promise<boolean>;
  /** Verifies the whole file. If it is damaged or missing, this starts its repair and rejects with DAMAGED. */
  check(name: string): Promise<void>;
  /** Like `check`, but verifies only the checksums. This finds damage on the disk much faster than `check` does. */
  checkChecksums(name: string): Promise<void>;
  /**
   * Reads raw bytes. The result is shorter than `length` only at the end of the file. Rejects with MISSING if there is
   * no such attachment.
   * @param into a buffer to reuse, at least `length` bytes long
   */
  read(name: string, position: number, length: number, into?: Buffer): Promise<Buffer>;
}

const LENGTH_BYTES = 4;
const ATTACHMENT_LIST_SCHEMA = z.array(z.tuple([z.string(), z.number(), z.number().optional()], z.unknown()));
/** Valid attachment names. The pattern excludes paths and hidden files. */
const NAME_PATTERN = /^[0-9a-z][0-9a-z.-]{0,199}$/;

/** Encodes a list of attachments. An empty list becomes an empty buffer. */
export function encodeAttachments(attachments: readonly Attachment[]): Buffer {
  if (attachments.length === 0) return Buffer.alloc(0);
  const tuples = attachments.map(({ name, bytes, listedBytes }) => [
    name,
    bytes,
    ...(listedBytes ? [listedBytes] : []),
  ]);
  const json = Buffer.from(JSON.stringify(tuples));
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32LE(json.length);
  return Buffer.concat([length, json]);
}

/** Decodes a list of attachments. Returns undefined if the bytes are invalid. */
export function decodeAttachments(bytes: Buffer): readonly Attachment[] | undefined {
  if (bytes.length < LENGTH_BYTES) return undefined;
  const end = LENGTH_BYTES + bytes.readUInt32LE(0);
  if (end > bytes.length) return undefined;
  const list = ATTACHMENT_LIST_SCHEMA.safeParse(tryParseJson(bytes.toString('utf8', LENGTH_BYTES, end))).data;
  const attachments = list?.map(([name, length, listedBytes]) => ({
    name,
    bytes: length,
    ...(listedBytes !== undefined && { listedBytes }),
  }));
  return attachments?.every(isAttachment) ? attachments : undefined;
}

export function isAttachment({ name, bytes, listedBytes = 1 }: Attachment): boolean {
  return NAME_PATTERN.test(name) && [bytes, listedBytes].every((length) => Number.isSafeInteger(length) && length > 0);
}
