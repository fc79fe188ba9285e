import type { FileSystem } from '../platform/files';
import { SnapshotError } from '../raft/snapshot';
import { restoreMachine, type SnapshotFileInfo } from './snapshot-audit';

/** Maps ledger numbers to ledger codes for a log dump, which may start in the middle of the log. */
export class LedgerCodeMap {
  private readonly codes = new Map<number, string>();

  /**
   * Loads the ledgers from the newest readable snapshot. Without a snapshot, only ledgers that are created in the
   * dumped part of the log are known.
   */
  async loadFromSnapshots(files: FileSystem, snapshots: readonly SnapshotFileInfo[]): Promise<void> {
    for (const { path } of [...snapshots].reverse()) {
      try {
        const machine = await restoreMachine(files, path);
        await machine.close();
        for (const { number, code } of machine.reader.ledgers()) this.codes.set(number, code);
        return;
      } catch (error) {
        // `verify` reports damaged snapshots; here an older one is good enough.
        if (!(error instanceof SnapshotError)) throw error;
      }
    }
  }

  /**
   * Records the code of a new ledger.
   * @param number undefined if a system record created the ledger. Such a ledger gets the next free number.
   */
  add(code: string, number?: number): void {
    if ([...this.codes.values()].includes(code)) return;
    this.codes.set(number ?? this.codes.size + 1, code);
  }

  codeOf(number: number): string {
    return this.codes.get(number) ?? '';
  }
}
