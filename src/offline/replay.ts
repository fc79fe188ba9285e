/**
 * Replays the log from the oldest usable state and compares the result with the data directory: the state and log
 * position of each snapshot, and every outcome. Finally it checks the ledger's invariants.
 */

import type { LedgerReader } from '../ledger/reader';
import { type SealAudit } from './seal-audit';
import { BatchKind, type BatchHeader, payloadOf } from '../log/batch';
import { isAllZero } from '../log/flush-mark';
import type { FileSystem } from '../platform/files';
import { InvariantViolation } from '../ledger/invariant';
import { OUTCOME_ROW_BYTES, isOutcomeRowSet } from '../ledger/records/outcome-row';
import type { BoundedState } from './bounded-state';
import type { OnFinding } from './finding';
import type { OutcomeFileReader } from './outcome-file-reader';
import { scratchMachine } from './scratch-machine';
import type { AuditedBatch } from './segment-audit';
import { type VerifiedSnapshot, restoreMachine } from './snapshot-audit';

interface ReplayOptions {
  readonly files: FileSystem;
  readonly group: number;
  /** The snapshot folder. */
  readonly directory: string;
  /** Sorted by index, ascending. */
  readonly snapshots: readonly VerifiedSnapshot[];
  /** The state to start from. By default, the replay loads a state itself, and keeps all later transfers in memory. */
  readonly start?: BoundedState | undefined;
  /** The commit index. Later entries are not applied, since they may never have been committed. */
  readonly committed: number;
  readonly outcomes: OutcomeFileReader;
  readonly report: OnFinding;
  /** Called with the state after the last entry. */
  readonly onState?: ((reader: LedgerReader) => void) | undefined;
  /** Receives the state after the last entry, and the entries that are not applied. */
  readonly seals: Pick<SealAudit, 'add' | 'addUnapplied'>;
}

export interface ReplayResult {
  /** Log index of the state from which the replay started. */
  readonly from: number | undefined;
  readonly to: number | undefined;
  /** Hash of the state after entry `to`. */
  readonly stateHash: string | undefined;
  readonly nextOffset: number;
  /** The rules version that is active after entry `to`. */
  readonly rulesVersion?: number;
  /** The groups listed in the catalog after entry `to`. */
  readonly catalog: readonly number[];
}

export class Replay {
  private machine: ReturnType<typeof scratchMachine> | undefined;
  private from: number | undefined;
  /** Index of the last entry that `machine` has applied. */
  private at = 0;
  private previousIndex = 0;
  private started = false;
  private file = '';

  constructor(private readonly options: ReplayOptions) {
    this.machine = options.start?.machine;
    this.at = options.start?.index ?? 0;
  }

  /**
   * Starts a new segment.
   * @param before the index of the entry before the segment; undefined if it is unknown
   */
  async startSegment(path: string, before: number | undefined): Promise<void> {
    this.file = path;
    if (!this.started && before !== undefined) await this.ensureStateAt(before);
  }

  /**
   * Replays one batch. Call this for every batch, in order. After a gap, the replay continues from a later snapshot, if
   * there is one.
   */
  async replayBatch(item: AuditedBatch): Promise<void> {
    const { header, bytes, position } = item;
    this.compareSnapshotPosition(header, position);
    await this.ensureStateAt(header.index - 1);
    this.previousIndex = header.index;
    if (header.index > this.options.committed && header.kind === BatchKind.Records)
      this.options.seals.addUnapplied(this.options.group, payloadOf(bytes));
    if (!this.machine || header.index <= this.at || header.index > this.options.committed) return;
    const rows = await this.apply(bytes, header, position);
    if (!rows) return;
    this.at = header.index;
    await this.compareOutcomes(item, rows);
    this.compareState(header.index);
    await this.options.start?.afterBatch();
  }

  /** Checks the invariants and returns the result. Call this after the last batch. */
  async finish(): Promise<ReplayResult> {
    const { machine } = this;
    if (!machine) return { from: undefined, to: undefined, stateHash: undefined, nextOffset: 0, catalog: [] };
    try {
      machine.assertInvariants();
    } catch (error) {
      if (!(error instanceof InvariantViolation)) throw error;
      this.reportDamage(0, `After entry ${this.at} the ledger violates an invariant: ${error.message}`);
    }
    this.options.seals.add(this.options.group, machine);
    const replayed = {
      from: this.from,
      to: this.at,
      stateHash: machine.hash(),
      nextOffset: machine.nextOffset,
      rulesVersion: machine.reader.rulesVersion(),
      catalog: machine.reader.catalog.groups().map(({ group }) => group),
    };
    this.options.onState?.(machine.reader);
    await machine.close();
    return replayed;
  }

  /** At the start and after a gap, restores the first snapshot at or after `index`, if there is one. */
  private async ensureStateAt(index: number): Promise<void> {
    const hasGap = this.started && index > this.previousIndex;
    if (this.started && !hasGap) return;
    if (hasGap && this.machine && this.at >= index) return;
    const hadState = this.started && this.machine !== undefined;
    if (this.started) {
      await this.machine?.close();
      this.machine = undefined;
    }
    const { files, directory, group } = this.options;
    if (!this.started && index === 0) this.machine ??= scratchMachine(files, directory, group);
    const snapshot = this.machine ? undefined : this.options.snapshots.find(({ meta }) => meta.index >= index);
    if (snapshot) {
      this.machine = await restoreMachine(files, snapshot.path);
      this.at = snapshot.meta.index;
    }
    this.from ??= this.machine ? this.at : undefined;
    if (!this.started) this.previousIndex = index;
    this.started = true;
    if (!hadState) return;
    const continuationNote = snapshot
      ? `continues from the snapshot at entry ${this.at}`
      : 'ends there, since no snapshot covers them';
    this.reportNote(`Entries ${this.previousIndex + 1} to ${index} are missing; the replay ${continuationNote}.`);
  }

  private async apply(bytes: Buffer, header: BatchHeader, position: number): Promise<Buffer | undefined> {
    try {
      await this.machine!.prepare(bytes, header);
      return this.machine!.apply(bytes, header);
    } catch (error) {
      if (!(error instanceof InvariantViolation)) throw error;
      this.reportDamage(
        position,
        `Entry ${header.index} cannot be applied: ${error.message} The replay ends there.`,
        header.index,
      );
      await this.machine?.close();
      this.machine = undefined;
      return undefined;
    }
  }

  /**
   * Compares the stored outcomes of a batch with the replayed ones.
   * @param derived the outcomes that the replay produced
   */
  private async compareOutcomes({ header, bytes, position }: AuditedBatch, derived: Buffer): Promise<void> {
    if (header.kind !== BatchKind.Records || header.count === 0) return;
    const { outcomes, snapshots } = this.options;
    const storedRows = await outcomes.read(bytes);
    if (!storedRows || storedRows.equals(derived)) return;
    const isDurable = header.index <= (snapshots.at(-1)?.meta.index ?? 0);
    for (let row = 0; row < header.count; row++) {
      const at = row * OUTCOME_ROW_BYTES;
      const end = at + OUTCOME_ROW_BYTES;
      if (storedRows.compare(derived, at, end, at, end) === 0) continue;
      // After a crash, the outcomes that follow the newest snapshot can be missing. The node restores them on its next
      // start.
      if (!isDurable && isAllZero(storedRows, at, end)) continue;
      const offset = header.baseOffset + row;
      const missingRowCount = countMissingRows(storedRows, derived, at);
      const laterRowsNote = missingRowCount > 1 ? `, like those of the next ${missingRowCount - 1}` : '';
      const description = missingRowCount > 0 ? `is missing${laterRowsNote}` : 'differs from a replay of the log';
      row += Math.max(0, missingRowCount - 1);
      this.options.report({
        kind: 'damage',
        ...outcomes.locate(offset),
        what: `The outcome of the record at offset ${offset} (entry ${header.index}, byte ${position} of its segment) ${description}.`,
      });
    }
  }

  /** Checks that a snapshot's last entry matches the log entry with the same index. */
  private compareSnapshotPosition(header: BatchHeader, position: number): void {
    for (const { path, meta } of this.options.snapshots) {
      if (meta.index !== header.index) continue;
      const nextOffset = header.baseOffset + header.count;
      if (meta.term === header.term && meta.nextOffset === nextOffset && meta.hash.equals(header.hash)) continue;
      const description = `Entry ${meta.index} in the snapshot differs from that entry in the log (${this.file}, byte ${position}).`;
      this.options.report({ kind: 'damage', file: path, position: 0, what: description });
    }
  }

  private compareState(index: number): void {
    const machine = this.machine!;
    for (const { path, meta, stateHash, logTreeRoot } of this.options.snapshots) {
      if (meta.index !== index) continue;
      if (machine.hash() === stateHash && machine.logTreeRoot === logTreeRoot) continue;
      const description = `Its state differs from a replay of the log up to entry ${index}.`;
      this.options.report({ kind: 'damage', file: path, position: 0, what: description });
    }
  }

  private reportDamage(position: number, description: string, index?: number): void {
    const entries = index === undefined ? {} : { fromIndex: index, toIndex: index };
    this.options.report({ kind: 'damage', file: this.file, position, what: description, ...entries });
  }

  private reportNote(description: string): void {
    this.options.report({ kind: 'note', file: this.file, position: 0, what: description, isUnchecked: true });
  }
}

/**
 * Counts the consecutive missing rows, starting at byte `at`. A row is missing if it is all zeros in `stored` but has
 * an outcome in `derived`. Missing rows are reported together, because one lost row on disk can represent thousands of
 * records.
 */
function countMissingRows(storedRows: Buffer, derived: Buffer, at: number): number {
  let end = at;
  while (
    end < storedRows.length &&
    isOutcomeRowSet(derived, end) &&
    isAllZero(storedRows, end, end + OUTCOME_ROW_BYTES)
  ) {
    end += OUTCOME_ROW_BYTES;
  }
  return (end - at) / OUTCOME_ROW_BYTES;
}
