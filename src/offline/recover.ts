import { cp, rename } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { FileSystem } from '../platform/files';
import { StartupError } from '../platform/startup-error';
import type { BackupHeader } from '../raft/backup';
import { DirectorySource } from './directory-source';
import type { OnFinding, OnProgress } from './finding';
import { withDirectoryLocks } from './locked-directory';
import { createVerifiedDirectory, type RestoreResult } from './restore';

export interface RecoverOptions {
  readonly dataDir: string;
  /**
   * The directories of other stopped nodes. They supply the partitions that `dataDir` lacks, and are never modified.
   */
  readonly partitionsFrom?: readonly string[];
  /** The entry after which the log of a group is cut off, because the next one cannot be applied. */
  readonly lastAllowed?: ReadonlyMap<number, number>;
  readonly files: FileSystem;
  readonly onFinding: OnFinding;
  readonly onProgress: OnProgress;
  /** Called with a description of the data before anything is changed. Returns whether to continue. */
  readonly confirm: (header: BackupHeader) => Promise<boolean>;
}

interface RecoveryResult extends RestoreResult {
  readonly oldClusterId: string;
  /** The new path of the old directory. */
  readonly keptAs: string;
}

const TEMPORARY_SUFFIX = '.recovering';
const PROJECTION_FOLDER = 'projection';
const OLD_DIRECTORY_SUFFIX = '.before-recovery';

/**
 * Creates a new cluster from the directory of one node after the old cluster has lost its majority. The old directory
 * is never modified, only renamed. If the recovery crashes, the old directory has either its original name or its new
 * name.
 * @returns undefined if the recovery was not confirmed
 */
export async function recover(options: RecoverOptions): Promise<RecoveryResult | undefined> {
  const { dataDir, files, onFinding, onProgress, partitionsFrom = [] } = options;
  const directory = resolve(dataDir);
  const keptAs = directory + OLD_DIRECTORY_SUFFIX;
  if (!(await files.exists(directory)) && (await files.exists(keptAs))) {
    const description = `an earlier recovery was interrupted: rename ${keptAs} back to ${directory} and try again`;
    throw new StartupError(description, 2);
  }
  if (await files.exists(keptAs)) {
    throw new StartupError(
      `${keptAs} exists from an earlier recovery: check whether you still need it, and move it away`,
      2,
    );
  }
  return withDirectoryLocks([directory, ...partitionsFrom], async () => {
    const source = await DirectorySource.open(files, directory, onFinding, partitionsFrom, options.lastAllowed);
    if (!(await options.confirm(source.header))) return undefined;
    const { nodeName, clusterId: oldClusterId } = source.header;
    const { expectedBytes } = source;
    const restored = await createVerifiedDirectory(
      { source, dataDir: directory, nodeName, files, onProgress, expectedBytes },
      directory + TEMPORARY_SUFFIX,
    );
    // With retention, the embedded Postgres may hold the only copy of old rows, so the new cluster takes over these
    // rows.
    const projectionFolder = join(directory, PROJECTION_FOLDER);
    if (await files.exists(projectionFolder))
      await cp(projectionFolder, join(directory + TEMPORARY_SUFFIX, PROJECTION_FOLDER), { recursive: true });
    await rename(directory, keptAs);
    await rename(directory + TEMPORARY_SUFFIX, directory);
    await files.syncDirectory(dirname(directory));
    return { ...restored, oldClusterId, keptAs };
  });
}
