/** The file with which an operator confirms that a ledger begins in a data directory. */
import { join } from 'node:path';
import { type FileSystem, unlinkIfExists } from '../../platform/files';

export const CONFIRMATION_FILE = 'new-ledger';

interface Place {
  readonly files: FileSystem;
  /** The data directory. */
  readonly path: string;
}

export function hasConfirmation({ files, path }: Place): Promise<boolean> {
  return files.exists(join(path, CONFIRMATION_FILE));
}

/** Deletes the file durably, so that a power loss cannot bring it back. Resolves to whether there was one. */
export async function deleteConfirmation(place: Place): Promise<boolean> {
  if (!(await hasConfirmation(place))) return false;
  await unlinkIfExists(place.files, join(place.path, CONFIRMATION_FILE));
  await place.files.syncDirectory(place.path);
  return true;
}

/** Returns the command that creates the file, as an operator would type it. */
export function initCommand(dataDir: string): string {
  return `ledger-node init --data-dir ${shellWord(dataDir)}`;
}

export function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
