import { basename, join } from 'node:path';
import { isDiskFull, type ReadableFile } from '../platform/files';
import type { SegmentFiles } from './segment-files';

/** The maximum number of copies of removed log bytes to keep. The oldest copies are deleted first. */
const MAX_COPIES = 8;

const COPY_BYTES = 1024 * 1024;
const COPY_NAME_PATTERN = /\.torn-(\d+)$/;

/**
 * Like {@link keepCopy}, but skips the copy if the disk is full. Use it only for bytes that were never acknowledged.
 * @returns path of the copy, or undefined
 */
export async function keepCopyIfSpace(
  files: SegmentFiles,
  source: ReadableFile,
  from: number,
  to: number,
): Promise<string | undefined> {
  try {
    return await keepCopy(files, source, from, to);
  } catch (error) {
    if (isDiskFull(error)) return undefined;
    throw error;
  }
}

/**
 * Copies bytes that are about to be removed from a segment to `<segment>.torn-<n>`, so that they can be examined later.
 * If the disk is full, the incomplete copy is deleted.
 * @returns path of the copy; undefined if there was nothing to copy
 */
export async function keepCopy(
  files: SegmentFiles,
  source: ReadableFile,
  from: number,
  to: number,
): Promise<string | undefined> {
  if (from === to) return undefined;
  const existingCopies = (await files.files.list(files.directory))
    .filter((name) => COPY_NAME_PATTERN.test(name))
    .sort(byNumber);
  while (existingCopies.length >= MAX_COPIES) await files.removeFile(join(files.directory, existingCopies.shift()!));
  const path = join(
    files.directory,
    `${basename(source.path)}.torn-${existingCopies.length === 0 ? 1 : numberOf(existingCopies.at(-1)!) + 1}`,
  );
  const copy = await files.files.open(path, 'create');
  try {
    const buffer = Buffer.alloc(Math.min(COPY_BYTES, to - from));
    for (let at = from; at < to; at += buffer.length) {
      const bytes = await source.read(buffer.subarray(0, Math.min(buffer.length, to - at)), at);
      await copy.write([buffer.subarray(0, bytes)], at - from);
    }
    await copy.sync();
  } catch (error) {
    if (isDiskFull(error)) await files.files.unlink(path);
    throw error;
  } finally {
    await copy.close();
  }
  await files.syncDirectory();
  return path;
}

function byNumber(a: string, b: string): number {
  return numberOf(a) - numberOf(b);
}

function numberOf(name: string): number {
  return Number(COPY_NAME_PATTERN.exec(name)?.[1]);
}
