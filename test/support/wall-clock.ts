import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

/** Controls the wall clock of processes that are started with this object's environment variables. */
export class WallClock {
  private readonly folder = mkdtempSync(join(tmpdir(), 'ledger-clock-'));
  private readonly file = join(this.folder, 'ahead');
  readonly environment: Readonly<Record<string, string>> = {
    CLOCK_FILE: this.file,
    NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --require ${resolve(__dirname, 'movable-clock.cjs')}`,
  };

  constructor() {
    this.setAhead(0);
  }

  /** Sets the clock offset, effective immediately in all of those processes. */
  setAhead(ms: number): void {
    // Replace the file atomically, because the processes may read it at any time.
    writeFileSync(`${this.file}.new`, String(ms));
    renameSync(`${this.file}.new`, this.file);
  }

  /** Removes the clock file. Call this after the processes have exited. */
  remove(): void {
    rmSync(this.folder, { recursive: true });
  }
}
