import { once } from 'node:events';
import { createReadStream, statSync } from 'node:fs';
import { open, rename, rm, type FileHandle, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Writable } from 'node:stream';
import { type RestoreOptions } from '../../offline/restore';
import { NodeFiles } from '../../platform/node-files';
import { reasonOf } from '../../platform/error-text';
import { StartupError } from '../../platform/startup-error';
import { type RestoredHistory, restoreHistory } from '../../projection/embedded/history-backup';
import { BackupReader, type BackupHeader, readHistory } from '../../raft/backup';
import { BackupError } from '../../raft/backup/backup-format';
import { type Printer } from './printer';

/** The file name that stands for stdin or stdout. */
export const STDIO_PATH = '-';
const PARTIAL_SUFFIX = '.part';
const READ_CHUNK_BYTES = 1024 * 1024;
/** The file mode of a backup. Only the owner can read the file, because a backup contains all transfers. */
const FILE_MODE = 0o600;

export interface BackupSummary extends BackupHeader {
  /** Omitted if the backup has no section for the embedded Postgres. */
  readonly history?: RestoredHistory;
}

/**
 * Writes a backup to stdout or to a file. The file is renamed to its final name only once it is complete and durable.
 */
export async function writeBackupToTarget(target: string, bytes: AsyncIterable<Buffer>): Promise<BackupSummary> {
  if (target === STDIO_PATH) return writeToStdout(bytes);
  await requireNewFile(target);
  const partialPath = target + PARTIAL_SUFFIX;
  // An earlier backup may have left this file, or may still be writing to it. The two must not share it.
  const opening = rm(partialPath, { force: true }).then(() => open(partialPath, 'wx', FILE_MODE));
  const file = await opening.catch((error: NodeJS.ErrnoException) => {
    const reason = error.code === 'ENOENT' ? `there is no folder ${dirname(target)}; make it first` : reasonOf(error);
    throw new StartupError(`backup: ${target} cannot be written: ${reason}`, 2);
  });
  const { ino } = await file.stat();
  const isOwnFile = (): boolean => statSync(partialPath, { throwIfNoEntry: false })?.ino === ino;
  // Add the file name, which errors from file handles don't include.
  const fail = (error: unknown): never => {
    throw new StartupError(`backup: ${target} cannot be written: ${reasonOf(error)}`, 1, { cause: error });
  };
  try {
    const header = await writeAndVerify(bytes, (piece) => writeAll(file, piece).catch(fail));
    await file.sync().catch(fail);
    await requireNewFile(target);
    if (!isOwnFile()) throw new StartupError(`backup: another backup is writing ${target}; let that one finish`, 1);
    await rename(partialPath, target);
    await new NodeFiles().syncDirectory(dirname(target));
    return header;
  } catch (error) {
    if (isOwnFile()) await rm(partialPath, { force: true });
    throw error;
  } finally {
    await file.close();
  }
}

async function requireNewFile(target: string): Promise<void> {
  if (await new NodeFiles().exists(target))
    throw new StartupError(`${target} already exists; choose a new file, since backups are never overwritten`, 2);
}

/**
 * Writes a backup to stdout. If the reading program closes the pipe early, the backup is incomplete, so this command
 * must fail. Other commands exit with status 0 when the pipe is closed.
 */
async function writeToStdout(bytes: AsyncIterable<Buffer>): Promise<BackupSummary> {
  const onError = ({ code }: NodeJS.ErrnoException): void => {
    if (code !== 'EPIPE') return;
    process.stderr.write(
      'ledger-node: backup: the output pipe was closed early, so the reader did not get a whole backup\n',
    );
    process.exitCode = 1;
  };
  process.stdout.prependListener('error', onError);
  try {
    return await writeAndVerify(bytes, (piece) => writeOut(process.stdout, piece));
  } finally {
    process.stdout.off('error', onError);
  }
}

/** Yields the bytes of a backup from a file or from stdin. */
async function* backupBytes(source: string): AsyncGenerator<Buffer, void, undefined> {
  const stream = source === STDIO_PATH ? process.stdin : createReadStream(source, { highWaterMark: READ_CHUNK_BYTES });
  try {
    yield* stream as AsyncIterable<Buffer>;
  } catch (error) {
    throw unreadableBackupError(source, error);
  }
}

export function unreadableBackupError(source: string, error: unknown): StartupError {
  return new StartupError(`--from ${source} cannot be read: ${reasonOf(error)}`, 2);
}

/** Parses the backup while writing it, to verify that it can be restored. */
async function writeAndVerify(
  bytes: AsyncIterable<Buffer>,
  write: (piece: Buffer) => Promise<void>,
): Promise<BackupSummary> {
  const written = tee(bytes, write);
  try {
    return await readToEnd(written);
  } finally {
    // After an error of the parser, the open call to the node would keep the command from exiting.
    await written.return();
  }
}

/**
 * Checks all checksums of a backup file.
 * @throws BackupError if it is damaged or incomplete
 */
export async function checkBackupFile(path: string, printer: Printer): Promise<BackupSummary> {
  const totalBytes = await sizeOf(path);
  let doneBytes = 0;
  return readToEnd(
    tee(backupBytes(path), (piece) => printer.progress((doneBytes += piece.length), totalBytes, 'verifying')),
  );
}

async function readToEnd(bytes: AsyncIterable<Buffer>): Promise<BackupSummary> {
  const first = await BackupReader.open(bytes);
  let sections = 0;
  for (let reader: BackupReader | undefined = first; reader; reader = await reader.next()) {
    sections += 1;
    for await (const piece of reader.snapshot()) void piece;
    for await (const entries of reader.entries()) void entries;
  }
  const history = await readHistory(first.bytes);
  // Each section has its own checksum, so a file that ends between two of them looks intact.
  const expected = first.header.sections ?? first.header.partitions;
  if (sections + (history ? 1 : 0) < expected)
    throw new BackupError(first.bytes.position, `it ends after ${sections} of its ${expected} parts`);
  return { ...first.header, ...(history && { history }) };
}

async function* tee(
  bytes: AsyncIterable<Buffer>,
  write: (piece: Buffer) => Promise<void> | void,
): AsyncGenerator<Buffer, void, undefined> {
  for await (const piece of bytes) {
    await write(piece);
    yield piece;
  }
}

async function writeAll(file: FileHandle, piece: Buffer): Promise<void> {
  for (let at = 0; at < piece.length;) at += (await file.write(piece, at)).bytesWritten;
}

async function writeOut(stream: Writable, piece: Buffer): Promise<void> {
  if (!stream.write(piece)) await once(stream, 'drain');
}

/** Opens a backup, and calls `work` with the options for creating a data directory from it. */
export async function withBackup(
  {
    from,
    dataDir,
    nodeName,
    confirm,
  }: { readonly from: string; readonly dataDir: string; readonly nodeName?: string; readonly confirm?: boolean },
  printer: Printer,
  work: (options: RestoreOptions, restoreHistory: NonNullable<RestoreOptions['restoreHistory']>) => Promise<void>,
): Promise<void> {
  const expectedBytes = from === STDIO_PATH ? 0 : await sizeOf(from);
  try {
    const source = await BackupReader.open(backupBytes(from));
    const name = nodeName ?? source.header.nodeName;
    await work(
      {
        source,
        dataDir,
        expectedBytes,
        files: new NodeFiles(),
        nodeName: name,
        onProgress: printer.progress,
        // Releases before 0.8.0 did not write this field, and their backups keep the procedure of their manuals.
        mayReviveAccess: () => confirm !== true && source.header.isAccessChecked !== undefined,
      },
      (dir) => restoreHistory(source.bytes, dir),
    );
  } catch (error) {
    if (error instanceof BackupError) throw new StartupError(`${from}: ${error.message}`, 1);
    throw error;
  } finally {
    printer.end();
  }
}

async function sizeOf(path: string): Promise<number> {
  try {
    return (await stat(path)).size;
  } catch (error) {
    throw unreadableBackupError(path, error);
  }
}
