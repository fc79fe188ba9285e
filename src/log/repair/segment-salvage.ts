/** Finds the intact batches of damaged segments. The log need not be open. */
import { join } from 'node:path';
import { type FileSystem, listIfExists, type ReadableFile, readBytes } from '../../platform/files';
import { withSalvagedFile } from '../../platform/salvaged-file';
import { BATCH_MAGIC } from '../batch';
import { QUARANTINED_NAME_PATTERN } from './quarantine';
import { firstIndexOf, SEGMENT_HEADER_BYTES } from '../segment-header';
import type { FoundBatch } from '../segment-reader';
import { intactBatchAt, SegmentWindow } from '../segment-window';

const STEP_BYTES = 64 * 1024;
const ALIGNMENT = 8;

/** Yields all intact batches. Bytes inside a batch are skipped as payload, even if they look like another batch. */
export async function* intactBatches(file: ReadableFile): AsyncGenerator<FoundBatch, void, undefined> {
  const size = await file.size();
  const [scanWindow, readWindow] = [new SegmentWindow(file, size, false), new SegmentWindow(file, size, false)];
  let batchEnd = 0;
  for (let start = SEGMENT_HEADER_BYTES; start < size; start += STEP_BYTES) {
    const bytes = await scanWindow.upTo(start, STEP_BYTES);
    for (let at = 0; at + 4 <= bytes.length; at += ALIGNMENT) {
      if (start + at < batchEnd || bytes.readUInt32LE(at) !== BATCH_MAGIC) continue;
      const header = await intactBatchAt(readWindow, start + at);
      if (!header) continue;
      batchEnd = start + at + header.length;
      yield { header, position: start + at };
    }
  }
}

export interface WantedEntries {
  readonly from: number;
  readonly to: number;
  /** The first entry is returned even if it is larger. */
  readonly maxBytes: number;
}

/**
 * Returns the consecutive intact entries that begin at `from`, from the log's segments or else from quarantined ones.
 * They may never have been committed, so only the hash chain of the log that needs them can confirm them.
 */
export async function salvageEntries(files: FileSystem, directory: string, wanted: WantedEntries): Promise<Buffer[]> {
  const namesBySuffix = new Map<string, string>();
  for (const name of await listIfExists(files, directory)) {
    const segment = name.replace(QUARANTINED_NAME_PATTERN, '');
    if ((firstIndexOf(segment) ?? Infinity) <= wanted.from) namesBySuffix.set(name.slice(segment.length), name);
  }
  for (const [, name] of [...namesBySuffix].sort(([a], [b]) => a.length - b.length)) {
    const batches = await withSalvagedFile(files, join(directory, name), (file) => entriesIn(file, wanted));
    if (batches.length > 0) return batches;
  }
  return [];
}

async function entriesIn(file: ReadableFile, { from, to, maxBytes }: WantedEntries): Promise<Buffer[]> {
  const batches: Buffer[] = [];
  let bytes = 0;
  for await (const { header, position } of intactBatches(file)) {
    if (header.index !== from + batches.length) continue;
    bytes += header.length;
    if (batches.length > 0 && bytes > maxBytes) break;
    batches.push(await readBytes(file, position, header.length));
    if (header.index >= to) break;
  }
  return batches;
}
