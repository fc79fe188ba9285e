import { appendFileSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { makeDirectorySync } from '../../../platform/make-directory';
import { type Terminal } from '../terminal';

export const MAX_HISTORY_LINES = 1_000;

/** Stores the lines typed in earlier shell sessions. */
export class HistoryFile {
  private readonly path: string;

  constructor(environment: Terminal['environment']) {
    const stateFolder = environment['XDG_STATE_HOME'] ?? join(environment['HOME'] ?? homedir(), '.local', 'state');
    this.path = join(stateFolder, 'ledger-node', 'history');
  }

  /** Returns the stored lines, newest first, as readline expects. */
  read(): string[] {
    try {
      return readFileSync(this.path, 'utf8').trimEnd().split('\n').slice(-MAX_HISTORY_LINES).reverse();
    } catch {
      // The file does not exist yet or cannot be read. The shell works without it.
      return [];
    }
  }

  append(line: string): void {
    if (line.trim() === '') return;
    try {
      makeDirectorySync(dirname(this.path));
      appendFileSync(this.path, `${line}\n`, { mode: 0o600 });
    } catch {
      // Ignore the error: if the home directory is not writable, only the history is lost.
    }
  }
}
