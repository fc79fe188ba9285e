import { cp, realpath, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { isUnconfirmed, recordOfPossibleCopy } from '../node/copies/copy-check';
import { PlaceFiles, placeOf } from '../node/copies/place';
import { interruptedCommand } from '../node/data/replacement-marks';
import { isCopy } from '../platform/cluster-identity';
import type { FileSystem } from '../platform/files';
import { StartupError } from '../platform/startup-error';
import { PROJECTION_FOLDER } from '../projection/database';
import { syncTree } from '../projection/embedded/embedded-folder';
import type { BackupHeader } from '../raft/backup';
import { DirectorySource } from './directory-source';
import { directorySwap } from './directory-swap';
import type { OnFinding, OnProgress } from './finding';
import { holdingLock, withDirectoryLocks } from './locked-directory';
import { untilProjectionIsClosed } from './closed-projection';
import type { LogChoice } from './partition-directories';
import { createVerifiedDirectory, type RestoreResult } from './restore';

export interface RecoverOptions {
  readonly dataDir: string;
  /** The directories of the other surviving nodes, which are never modified. Each group's newest log is used. */
  readonly partitionsFrom?: readonly string[];
  /** The entry after which the log of a group is cut off, because the next one cannot be applied. */
  readonly lastAllowed?: ReadonlyMap<number, number>;
  readonly files: FileSystem;
  readonly onFinding: OnFinding;
  readonly onProgress: OnProgress;
  /** Called with a description of the data before anything is changed. Returns whether to continue. */
  readonly confirm: (header: BackupHeader, logs: readonly LogChoice[]) => Promise<boolean>;
}

interface RecoveryResult extends RestoreResult {
  readonly oldClusterId: string;
  /** The new path of the old directory. */
  readonly keptAs: string;
  readonly logs: readonly LogChoice[];
  /** Whether the old directory was a possible copy, which the new one is too. */
  readonly isPossibleCopy: boolean;
}

/**
 * Creates a new cluster from the surviving directories after the old cluster has lost its majority. The old files are
 * never modified, only moved. If the recovery crashes, it can be repeated.
 * @returns undefined if the recovery was not confirmed
 */
export async function recover(options: RecoverOptions): Promise<RecoveryResult | undefined> {
  const { dataDir, files, onFinding, onProgress } = options;
  const directory = resolve(dataDir);
  const swap = await directorySwap(files, directory, 'recover');
  const { temporary, keptAs } = swap;
  if (!swap.isInside) await swap.undoInterrupted();
  else if (await interruptedCommand(files, directory)) await holdingLock(directory, () => swap.undoInterrupted());
  if (await files.exists(keptAs)) {
    throw new StartupError(
      `${keptAs} exists from an earlier recovery: check whether you still need it, and move it away`,
      2,
    );
  }
  const others = await otherDirectories(files, directory, options.partitionsFrom ?? []);
  return withDirectoryLocks([directory, ...others], async () => {
    const source = await DirectorySource.open(files, directory, onFinding, others, options.lastAllowed);
    const { header, expectedBytes, choices: logs } = source;
    if (!(await options.confirm(header, logs))) return undefined;
    const { nodeName, clusterId: oldClusterId } = header;
    const copy = isCopy(oldClusterId);
    const [placeFiles, place] = [new PlaceFiles(files, directory), await placeOf(directory)];
    const recordOfCopy = await recordOfPossibleCopy(placeFiles, place);
    const mayReviveAccess = async (): Promise<boolean> =>
      (await placeFiles.hasRestoreMark()) && isUnconfirmed(placeFiles, place);
    const restored = await createVerifiedDirectory(
      {
        source,
        dataDir: directory,
        nodeName,
        files,
        onProgress,
        expectedBytes,
        copy,
        keepsWrongSeals: true,
        mayReviveAccess,
      },
      temporary,
    );
    if (recordOfCopy) await new PlaceFiles(files, temporary).save(recordOfCopy);
    await copyProjection(files, directory, temporary);
    await swap.commit();
    return { ...restored, oldClusterId, keptAs, logs, isPossibleCopy: recordOfCopy !== undefined };
  });
}

/** Removes repetitions, and `directory` itself, which a pattern such as `data/*` includes. */
async function otherDirectories(files: FileSystem, directory: string, given: readonly string[]): Promise<string[]> {
  const byRealPath = new Map<string, string>();
  for (const path of [directory, ...given]) {
    const realPath = (await files.exists(path)) ? await realpath(path) : path;
    if (!byRealPath.has(realPath)) byRealPath.set(realPath, path);
  }
  return [...byRealPath.values()].slice(1);
}

/** With retention, the embedded Postgres may hold the only copy of old rows, so the new cluster takes over these rows. */
async function copyProjection(files: FileSystem, from: string, to: string): Promise<void> {
  if (!(await files.exists(join(from, PROJECTION_FOLDER)))) return;
  try {
    await untilProjectionIsClosed(join(from, PROJECTION_FOLDER));
    await cp(join(from, PROJECTION_FOLDER), join(to, PROJECTION_FOLDER), { recursive: true, dereference: true });
    syncTree(join(to, PROJECTION_FOLDER));
  } catch (error) {
    await rm(to, { recursive: true, force: true });
    throw error;
  }
}
