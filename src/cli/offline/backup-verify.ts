import { statSync } from 'node:fs';
import { errorCode } from '../../platform/error-text';
import { BackupError } from '../../raft/backup/backup-format';
import { checkBackupFile } from './backup-file';
import type { Printer } from './printer';

export function isBackupFile(from: string): boolean {
  try {
    return statSync(from).isFile();
  } catch (error) {
    // It is a URL, or the check of the archive will say why the path cannot be read.
    if (errorCode(error) !== undefined) return false;
    throw error;
  }
}

/** Checks a backup file and prints the result. Resolves to true if it is intact. */
export async function printBackupCheck(file: string, printer: Printer): Promise<boolean> {
  try {
    const { clusterId, nodeName, history } = await checkBackupFile(file, printer);
    const problem = history?.problem;
    if (problem !== undefined) printer.print({ type: 'note', what: problem }, `note: ${problem}`);
    printer.print(
      { type: 'summary', clean: problem === undefined, damaged: 0, clusterId, nodeName },
      `backup of node ${nodeName} of cluster ${clusterId}; its checksums were compared, but only a restore replays it\n${problem === undefined ? 'clean' : 'INCOMPLETE: it may lack the history of the trimmed log'}`,
    );
    return problem === undefined;
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    printer.print({ type: 'damage', what: error.message }, `damage: ${error.message}`);
    printer.print({ type: 'summary', clean: false, damaged: 1 }, 'DAMAGED: take a new backup, or use another copy');
    return false;
  }
}
