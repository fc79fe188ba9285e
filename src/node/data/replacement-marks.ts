/**
 * A data directory that cannot be renamed gets its new contents one entry at a time. These are the names of the
 * temporary folders inside it, which also tell whether that replacement was interrupted.
 */
import { join } from 'node:path';
import type { FileSystem } from '../../platform/files';
import { StartupError } from '../../platform/startup-error';

export type ReplacingCommand = 'recover' | 'restore';

/** The folder with the new contents is renamed after each step, so its name says which step is in progress. */
export interface ReplacementFolders {
  /** The new contents are being written. The directory's own contents are still whole. */
  readonly writing: string;
  /** The old contents are being moved away. */
  readonly clearing: string;
  /** The new contents are being moved into the directory. */
  readonly filling: string;
}

export const REPLACEMENT_FOLDERS: Readonly<Record<ReplacingCommand, ReplacementFolders>> = {
  recover: { writing: '.recovering', clearing: '.recovering-2', filling: '.recovering-3' },
  restore: { writing: '.restoring', clearing: '.restoring-2', filling: '.restoring-3' },
};

/** The root of a new ext4 file system has this folder, so a directory with nothing else counts as empty. */
export const LOST_AND_FOUND = 'lost+found';

/** Returns the command that was interrupted while the directory had neither all its old nor all its new contents. */
export async function interruptedCommand(files: FileSystem, dataDir: string): Promise<ReplacingCommand | undefined> {
  for (const command of ['recover', 'restore'] as const) {
    const { clearing, filling } = REPLACEMENT_FOLDERS[command];
    if ((await files.exists(join(dataDir, clearing))) || (await files.exists(join(dataDir, filling)))) return command;
  }
  return undefined;
}

/** @throws StartupError if the directory is incomplete because its replacement was interrupted */
export async function refuseInterruptedReplacement(files: FileSystem, dataDir: string): Promise<void> {
  const command = await interruptedCommand(files, dataDir);
  if (command === undefined) return;
  const problem = `${dataDir} is incomplete, because "ledger-node ${command}" was interrupted or is still running`;
  throw new StartupError(`${problem}. Delete nothing, and run that command again`, 2);
}
