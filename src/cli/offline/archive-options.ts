import { stat } from 'node:fs/promises';
import type { Command } from 'commander';
import { Archive } from '../../archive/archive';
import { ArchiveError } from '../../archive/archive-error';
import { hasScheme, parseArchiveUrl } from '../../archive/store/archive-url';
import { environmentName } from '../../node/config/option-table';
import { OptionError } from '../../node/config/units';
import { StartupError } from '../../platform/startup-error';
import { unreadableBackupError } from './backup-file';

export interface ArchiveOptions {
  readonly archiveKeyFile?: string;
  readonly cluster?: string;
}

export function addArchiveKeyOption(command: Command): Command {
  return command.option('--archive-key-file <FILE>', 'the keys of an encrypted archive');
}

export function addArchiveOptions(command: Command): Command {
  return addArchiveKeyOption(command).option('--cluster <ID>', 'which cluster, if the archive holds several');
}

/** Whether `--from` names an archive rather than a backup file. */
export async function isArchive(from: string): Promise<boolean> {
  if (hasScheme(from)) return true;
  try {
    return (await stat(from)).isDirectory();
  } catch (error) {
    throw unreadableBackupError(from, error);
  }
}

/**
 * Opens an archive for the duration of `work`.
 * @param flag the option that gave the URL, for messages
 */
export async function withArchive<T>(
  flag: string,
  url: string,
  { archiveKeyFile }: ArchiveOptions,
  work: (archive: Archive) => Promise<T>,
): Promise<T> {
  const location = parseArchiveUrl(url);
  if (typeof location === 'string') throw new OptionError(`${flag}: ${location}`);
  const keyFile = archiveKeyFile ?? (process.env[environmentName('archive-key-file')] || undefined);
  const archive = await Archive.open({ location, keyFile }, process.env);
  try {
    return await work(archive);
  } catch (error) {
    throw error instanceof ArchiveError ? new StartupError(error.message, 1, { cause: error }) : error;
  } finally {
    archive.close();
  }
}
