/** Puts the embedded Postgres into a backup, and takes it out again. */
import { mkdir, open, rm } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { type RunningBackup } from '../../group/node-port';
import { messageOf } from '../../platform/error-text';
import { type HistoryFiles, type HistorySink, isStorablePath, readHistory, writeHistory } from '../../raft/backup';
import { ByteQueue } from '../../raft/backup/backup-reader';
import { CheckpointCopy } from './checkpoint-copy';
import { EmbeddedFolder } from './embedded-folder';
import { EXTENT_BYTES } from './undo-file';

export type RestoredHistory = NonNullable<Awaited<ReturnType<typeof readHistory>>>;

interface BackupOptions {
  /** Whether a process may change the folder meanwhile. */
  readonly isLive: boolean;
  /** Says why the rows may be incomplete. They are saved anyway, because there may be no better copy. */
  readonly problem?: string | undefined;
}

/** Starts the section of a backup that has the folder's last checkpoint. A failure becomes the section's problem. */
export async function backUpHistory(dir: string, { isLive, problem }: BackupOptions): Promise<RunningBackup> {
  const copy = new CheckpointCopy(dir, isLive);
  const files = await copy.start().then(
    (found): HistoryFiles => {
      // Files such as .DS_Store do not belong to Postgres.
      const kept = found.filter(([path]) => isStorablePath(path.replaceAll(sep, '/')));
      const listing = kept.map(([path, size]) => [path.replaceAll(sep, '/'), size] as const);
      return { listing, pieces: copy.read(kept), problem };
    },
    (error: unknown): HistoryFiles => ({
      listing: [],
      pieces: [],
      problem: problem ?? `The embedded Postgres cannot be read: ${messageOf(error)}.`,
    }),
  );
  // The size after compression is not known in advance.
  return { expectedBytes: 0, bytes: writeHistory(files), close: () => copy.close() };
}

/** Creates the folder from the rest of a backup, unless that lacks the files. Rejects with BackupError. */
export async function restoreHistory(bytes: ByteQueue, dir: string): Promise<RestoredHistory | undefined> {
  const history = await readHistory(bytes, (files) => writeFiles(join(dir, 'data'), files));
  if (history?.hasFiles) await EmbeddedFolder.adoptCopy(dir);
  else if (history) await rm(dir, { recursive: true });
  return history;
}

async function writeFiles(dataDir: string, { listing, pieces }: Parameters<HistorySink>[0]): Promise<void> {
  const queue = new ByteQueue(pieces);
  await mkdir(dataDir, { recursive: true, mode: 0o700 });
  for (const [path, size] of listing) {
    if (size === null) {
      await mkdir(join(dataDir, path), { mode: 0o700 });
      continue;
    }
    const file = await open(join(dataDir, path), 'wx', 0o600);
    try {
      for (let at = 0; at < size; at += EXTENT_BYTES)
        await file.appendFile(await queue.take(Math.min(EXTENT_BYTES, size - at)));
    } finally {
      await file.close();
    }
  }
  // This reads on to the frame that follows the last piece.
  await queue.isEmpty();
}
