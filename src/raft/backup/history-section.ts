/** The last section of a backup, with the files of the embedded Postgres. See backup-format.ts. */
import { promisify } from 'node:util';
import { constants, deflateRaw, inflateRaw } from 'node:zlib';
import { z } from 'zod';
import { messageOf } from '../../platform/error-text';
import { BackupError, FrameType, HISTORY_PREFACE } from './backup-format';
import { type ByteQueue, nextFrame } from './backup-reader';
import { SectionWriter } from './backup-writer';

const MAX_PIECE_BYTES = 1024 * 1024;
/** No path may lead out of the folder, so no part of it begins with a dot. */
const RELATIVE_PATH = /^\w[\w.-]*(\/\w[\w.-]*)*$/;
const listingSchema = z.array(z.tuple([z.string().regex(RELATIVE_PATH), z.int().min(0).nullable()]));

/** The path and the size of each file. The size of a directory is null, and it precedes its contents. */
type Listing = readonly (readonly [path: string, size: number | null])[];

export interface HistoryFiles {
  readonly listing: Listing;
  /** The contents of all files, in pieces of at most 1 MiB. */
  readonly pieces: AsyncIterable<Buffer> | Iterable<Buffer>;
  /** Says why the files may lack history. */
  readonly problem?: string | undefined;
}

/** Must read all pieces. They end early if the backup could not read the files. */
export type HistorySink = (files: Pick<HistoryFiles, 'listing'> & { pieces: AsyncIterable<Buffer> }) => Promise<void>;

export function isStorablePath(path: string): boolean {
  return RELATIVE_PATH.test(path);
}

/** A file that cannot be read becomes the section's problem, because the ledger before it must still be saved. */
export async function* writeHistory(files: HistoryFiles): AsyncGenerator<Buffer, void, undefined> {
  const section = new SectionWriter();
  let { problem } = files;
  yield section.count(HISTORY_PREFACE);
  yield* section.frame(FrameType.HEADER, Buffer.from(JSON.stringify(files.listing)));
  try {
    for await (const piece of files.pieces)
      yield* section.frame(FrameType.FILE, await promisify(deflateRaw)(piece, { level: constants.Z_BEST_SPEED }));
  } catch (error) {
    problem = `The embedded Postgres cannot be read: ${messageOf(error)}.`;
  }
  if (problem !== undefined) yield* section.frame(FrameType.PROBLEM, Buffer.from(problem));
  yield* section.end();
}

/**
 * Reads and verifies what follows the last group. Rejects with BackupError.
 * @returns undefined if nothing follows. `hasFiles` says whether all files are there
 */
export async function readHistory(
  bytes: ByteQueue,
  sink: HistorySink = discard,
): Promise<{ readonly hasFiles: boolean; readonly problem?: string } | undefined> {
  if (await bytes.isEmpty()) return undefined;
  // Encoding the frames again gives the totals that the section must end with.
  const section = new SectionWriter();
  const preface = section.count(await bytes.take(HISTORY_PREFACE.length));
  if (!preface.equals(HISTORY_PREFACE)) throw new BackupError(bytes.position, 'expected the embedded Postgres');
  const readFrame = async (): Promise<{ type: number; data: Buffer; position: number }> => {
    const { head, data, position } = await nextFrame(bytes);
    const type = head.readUInt32LE(0);
    if (type !== FrameType.END) section.frame(type, data);
    return { type, data, position };
  };
  let frame = await readFrame();
  const listing = await decoding(frame, () => listingSchema.parse(JSON.parse(frame.data.toString())));
  let missingBytes = listing.reduce((sum, [, size]) => sum + (size ?? 0), 0);
  async function* pieces(): AsyncGenerator<Buffer, void, undefined> {
    while ((frame = await readFrame()).type === FrameType.FILE) {
      const maxOutputLength = Math.min(MAX_PIECE_BYTES, missingBytes);
      const piece = await decoding(frame, () => promisify(inflateRaw)(frame.data, { maxOutputLength }));
      missingBytes -= piece.length;
      yield piece;
    }
  }
  await sink({ listing, pieces: pieces() });
  const problem = frame.type === FrameType.PROBLEM ? frame.data.toString() : undefined;
  if (problem !== undefined) frame = await readFrame();
  const hasFiles = listing.length > 0 && missingBytes === 0;
  if (frame.type !== FrameType.END || !frame.data.equals(section.end()[1]) || !(hasFiles || problem))
    throw new BackupError(frame.position, 'the totals or the checksum at its end do not match');
  if (!(await bytes.isEmpty())) throw new BackupError(bytes.position, 'there are bytes after its end');
  return { hasFiles, ...(problem !== undefined && { problem }) };
}

async function discard({ pieces }: Parameters<HistorySink>[0]): Promise<void> {
  for await (const piece of pieces) void piece;
}

async function decoding<T>({ position }: { readonly position: number }, decode: () => T | Promise<T>): Promise<T> {
  try {
    return await decode();
  } catch (cause) {
    throw new BackupError(position, 'a part of the embedded Postgres is invalid', { cause });
  }
}
