import { updateAccountIndexes } from './account-search';
import { prefetch, type Prefetch, isMigrationStep } from './prefetch';
import { periodMovements, type PeriodMovements } from './accounting/period-movements';
import { type Chunk, chunksIfValid, RecordType } from '../log/chunk';
import { IdCollector } from './id-collector';
import { OUTCOME_ROW_BYTES } from './records/outcome-row';
import { invariant } from './invariant';
import { type LedgerReader, StateReader } from './reader';
import { type LedgerBatch, RecordApplier } from './record-applier';
import { SnapshotReader } from './snapshot/snapshot-reader';
import { writeSnapshot } from './snapshot/snapshot-writer';
import { type HashSteps, StateHasher, StateSlices } from './snapshot/state-hash';
import { assertInvariants } from './snapshot/state-invariants';
import { type SpillStore } from './tables/spill-store';
import { sizesOf, type TableSizes } from './tables/table-sizes';
import { type SwitchFacts, Tables } from './tables/tables';
import { type TransferTable } from './tables/transfer-table';
import { ACCESS_CONTROL_VERSION, GRANT_FLOOR_VERSION } from './commands/versions';
import { adoptOldGrants } from './grants/grant-floor';

export type { LedgerBatch };

/** Size of one slice of the state. Hashing a slice takes about a third of a millisecond. */
const SLICE_BYTES = 256 << 10;

/**
 * The ledger: a deterministic state machine. Its state depends on the batches that were applied and on nothing else: it
 * reads no clock, no random numbers and no files, and never relies on an order that could differ between two machines.
 */
export class LedgerState {
  readonly reader: LedgerReader;
  private readonly applier: RecordApplier;
  private idCollector: IdCollector | undefined;
  private hasher: StateHasher | undefined;
  private slices: StateSlices | undefined;
  /** Whether the spilled rows that the next batch needs have been prefetched. */
  private hasPreloaded = false;

  constructor(private readonly tables: Tables = new Tables(0)) {
    this.applier = new RecordApplier(tables);
    this.reader = new StateReader(tables);
    updateAccountIndexes(tables);
  }

  /** Restores the state from a snapshot. Throws SnapshotFormatError if the chunks are not a snapshot. */
  static restore(chunks: Iterable<Buffer>, hashSeed = 0, spillStore?: SpillStore): LedgerState {
    const reader = new SnapshotReader(hashSeed, spillStore);
    for (const chunk of chunks) reader.push(chunk);
    return new LedgerState(reader.finish());
  }

  /** The offset after the last applied record. */
  get nextOffset(): number {
    return this.tables.nextOffset;
  }

  /** See Tables.accountsChangedAt. */
  get accountsChangedAt(): number {
    return this.tables.accountsChangedAt;
  }

  /** The stored transfers, in memory or in the spill store. */
  get transfers(): TransferTable {
    return this.tables.transfers;
  }

  get sizes(): TableSizes {
    return sizesOf(this.tables);
  }

  /** The version of the rules that the next batch is applied under. */
  get rulesVersion(): number {
    return this.tables.rulesVersion;
  }

  /** What the state knows of the forced posts that older rules refused. */
  get oldPosts(): Pick<Tables['rounds'], 'awaitsOldRefusals' | 'firstOffset' | 'unheldPostsFrom'> {
    return this.tables.rounds;
  }

  /**
   * The number of transfers by result, for metrics. Unlike the reader's counts, these counts include the result codes
   * that are counted only in memory, so they can differ between nodes.
   */
  get transfersByResult(): ArrayLike<number> {
    return this.tables.transfersByResult;
  }

  /** Whether finished rows of older rules are still in memory. Each batch without records migrates some of them. */
  get isMigrating(): boolean {
    return this.tables.cleanup.isMigrating;
  }

  /** Returns the ids that a batch uses or refers to, as four words each. The result is valid until the next prefetch. */
  collectIds(payload: Buffer): Uint32Array {
    return (this.idCollector ??= new IdCollector()).collect(this.chunksOf(payload));
  }

  /** Loads the spilled rows that the next batch needs, because `apply` must not wait for the disk. */
  *prefetch(payload: Buffer): Prefetch {
    yield* prefetch(this.tables, (this.idCollector ??= new IdCollector()), this.chunksOf(payload));
    this.hasPreloaded = true;
  }

  /** Switches to newer rules from the next batch on; see Tables.switchRules. */
  switchRules(version: number, facts?: SwitchFacts): void {
    const adoptsGrants = this.tables.rulesVersion < GRANT_FLOOR_VERSION && version >= GRANT_FLOOR_VERSION;
    this.tables.switchRules(version, facts);
    if (adoptsGrants) adoptOldGrants(this.tables);
  }

  /**
   * Applies one batch and returns a 64-byte outcome row for each record, in order (zeros for a producer's record). A
   * record that cannot be decoded is refused as MALFORMED_RECORD, so no payload can make this fail. Throws only
   * InvariantViolation, which means that the batches are out of order or that this program has a bug.
   */
  apply(batch: LedgerBatch, payload: Buffer): Buffer {
    const { tables } = this;
    const takesOffsets = batch.kind === 'records';
    invariant(batch.time > tables.lastTime, 'The time of a batch must be greater than that of the previous batch.');
    invariant(batch.baseOffset === tables.nextOffset, 'A batch must begin at the offset after the previous batch.');
    this.stopReadingSpillStore();
    const chunks = this.chunksOf(payload);
    const rows = this.applier.apply(batch, chunks);
    // The coordinator rolls its batches back, which a cleanup would prevent.
    if (tables.noteRows.isActive() && !tables.journal.isRecording) tables.cleanup.afterBatch(isMigrationStep(chunks));
    updateAccountIndexes(tables);
    tables.lastTime = batch.time;
    if (takesOffsets) tables.nextOffset = batch.baseOffset + rows.length / OUTCOME_ROW_BYTES;
    tables.transfers.isApplying = false;
    return rows;
  }

  /**
   * Computes the outcomes that `apply` would return for these records at `time`. If the last batch is later than
   * `time`, a time right after the last batch is used. While `inspect` runs, the reader shows the state as if the
   * records had been applied. All changes are undone when `inspect` returns.
   *
   * Supports only transfers and commands that open accounts. Packed rows are not supported, because `PackedRules` does
   * not write undo information. Ids that are not in memory are read from the spill store.
   */
  dryRun<T>(time: number, payload: Buffer, inspect: (outcomes: Buffer) => T): T {
    return this.dryRunSteps(time, (apply) => inspect(apply(payload)));
  }

  /**
   * Like `dryRun`, but `work` can apply several payloads. Each payload may depend on earlier outcomes in other
   * partitions. The `apply` function that `work` receives returns the outcomes of a payload.
   * @param firstOffset the offset of the first record
   */
  dryRunSteps<T>(
    time: number,
    work: (apply: (payload: Buffer) => Buffer) => T,
    firstOffset = this.tables.nextOffset,
  ): T {
    const { tables } = this;
    const at = Math.max(time, tables.lastTime + 1);
    let baseOffset = firstOffset;
    const apply = (payload: Buffer): Buffer => {
      const chunks = this.chunksOf(payload);
      const canBeUndone = chunks.every(({ type, width }) => type === RecordType.Ledger && width === 0);
      invariant(canBeUndone, 'A dry run supports only ledger records that are not packed.');
      const rows = this.applier.apply({ time: at, baseOffset, kind: 'records' }, chunks);
      baseOffset += rows.length / OUTCOME_ROW_BYTES;
      return rows;
    };
    return tables.dryRun(() => work(apply));
  }

  /** Returns the SHA-256 hash of the whole state in hexadecimal. It reads all accounts, so a node uses `hashSteps`. */
  hash(): string {
    return (this.hasher ??= new StateHasher(this.tables)).hash();
  }

  /** See StateHasher.steps. */
  hashSteps(): HashSteps {
    return (this.hasher ??= new StateHasher(this.tables)).steps();
  }

  /** Returns the SHA-256 hash of one slice of the state. Successive numbers cover all slices; see StateSlices. */
  sliceHash(number: number): Buffer {
    return (this.slices ??= new StateSlices(this.tables, SLICE_BYTES)).digest(number);
  }

  /** Checks the whole state and throws InvariantViolation if something is wrong. Reads every stored transfer. */
  assertInvariants(): void {
    assertInvariants(this.tables);
  }

  /** Sums every stored transfer by closed period, so that seals can be recomputed. */
  periodMovements(): Map<string, PeriodMovements> {
    return periodMovements(this.tables);
  }

  /**
   * Returns a snapshot of the current state. The snapshot does not change, even if more batches are applied while it is
   * being read.
   */
  snapshot(): Iterable<Buffer> {
    return writeSnapshot(this.tables);
  }

  /**
   * Restricts lookups to the rows in memory while a batch is applied. Otherwise the result could depend on what each
   * node happens to have in its spill store.
   */
  private stopReadingSpillStore(): void {
    const { transfers } = this.tables;
    const isReady = transfers.rows.first === transfers.origin || this.hasPreloaded;
    invariant(isReady, 'The ids of a batch must be looked up in the spill store before it is applied.');
    this.hasPreloaded = false;
    transfers.isApplying = true;
    this.tables.noteRows.forgetRecent();
  }

  /**
   * Returns the chunks of a payload. Returns an empty list if the payload is malformed, because record boundaries are
   * then unknown.
   */
  private chunksOf(payload: Buffer): readonly Chunk[] {
    const chunks = chunksIfValid(payload);
    // Older rules versions do not support subjects, so they treat a payload with subjects as malformed.
    const isSupported =
      this.tables.rulesVersion >= ACCESS_CONTROL_VERSION || chunks.every(({ subject }) => subject === '');
    return isSupported ? chunks : [];
  }
}
