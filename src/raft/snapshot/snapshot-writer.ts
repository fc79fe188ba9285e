import { createHash, type Hash } from 'node:crypto';
import type { RandomAccessFile } from '../../platform/files';
import type { HashStream } from '../../platform/thread-hasher';
import {
  encodeChunkHeader,
  encodeHeader,
  encodeTrailer,
  MAX_CHUNK_BYTES,
  type SnapshotFileMeta,
  type SnapshotOwner,
} from './snapshot-format';

/** The file is synced after this many bytes. Syncing a large file only at the end would delay the log's own syncs. */
const SYNC_EVERY_BYTES = 8 * 1024 * 1024;

/**
 * Durably writes a snapshot into an empty file. Holds only one chunk in memory at a time, and skips empty chunks.
 * @returns the length of the file
 */
export async function writeSnapshot(
  file: RandomAccessFile,
  owner: SnapshotOwner,
  meta: SnapshotFileMeta,
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
  hash: HashStream | Hash = createHash('sha256'),
): Promise<number> {
  let at = 0;
  let unsyncedBytes = 0;
  const append = async (parts: readonly Buffer[]): Promise<void> => {
    for (const part of parts) await hash.update(part);
    await file.write(parts, at);
    const writtenBytes = parts.reduce((sum, part) => sum + part.length, 0);
    at += writtenBytes;
    unsyncedBytes += writtenBytes;
    if (unsyncedBytes < SYNC_EVERY_BYTES) return;
    await file.datasync();
    unsyncedBytes = 0;
  };
  await append([encodeHeader(owner, meta)]);
  let chunkCount = 0;
  let bytes = 0;
  for await (const chunk of chunks) {
    if (chunk.length === 0) continue;
    if (chunk.length > MAX_CHUNK_BYTES) {
      throw new RangeError(`A snapshot chunk has ${chunk.length} bytes; at most ${MAX_CHUNK_BYTES} are allowed.`);
    }
    await append([encodeChunkHeader(chunk), chunk]);
    chunkCount += 1;
    bytes += chunk.length;
  }
  const trailer = encodeTrailer({ chunks: chunkCount, bytes, hash: await hash.digest() });
  await file.write([trailer], at);
  await file.sync();
  return at + trailer.length;
}
