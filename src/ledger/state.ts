import { meetsRequirements } from './command-requirements';
import { periodMovements, type PeriodMovements } from './accounting/period-movements';
import { type Chunk, chunksIfValid, RecordType } from '../log/chunk';
import { decodeProducedRecord } from '../log/produced-record';
import {
  type Command,
  CommandRange,
  type DecideCrossTransferCommand,
  decodeDecision,
  decodeEncodedStep,
  decodeNonTransfer,
  type EncodedStep,
  LogRecordField,
} from './commands/command-codec';
import { usesMoneyFlows } from './commands/money-flows';
import { IdCollector } from './commands/id-collector';
import { OUTCOME_ROW_BYTES } from './commands/outcome-row';
import { PACKED_ROW_BYTES } from './commands/packed-rows';
import { ResultCode } from './commands/result-codes';
import { decodeTransfer } from './commands/transfer-codec';
import { TransferFields } from './commands/transfer-fields';
import { WireReader } from './commands/wire';
import { wordsOf } from './commands/words';
import { invariant } from './invariant';
import { applyMetadata, isMetadataCommand } from './metadata/metadata-rules';
import { type LedgerReader, StateReader } from './reader';
import { ApplyContext } from './rules/apply-context';
import { MoneyRules } from './rules/money-rules';
import { SnapshotReader } from './snapshot/snapshot-reader';
import { writeSnapshot } from './snapshot/snapshot-writer';
import { StateHasher, StateSlices } from './snapshot/state-hash';
import { assertInvariants } from './snapshot/state-invariants';
import { recordDigest } from './metadata/idempotency-key-table';
import { noteKey, NoteKind } from './tables/note-table';
import { type ArchivedRow, type RowArchive } from './tables/row-archive';
import {
  MONEY_FLOWS_VERSION,
  ACCESS_CONTROL_VERSION,
  STREAMS_VERSION,
  Tables,
  PARTITION_GUARANTEES_VERSION,
} from './tables/tables';
import { SUBJECT_SHIFT } from './tables/transfer-row';
import { type TransferTable } from './tables/transfer-table';
import { labelTransfer } from './labels/label-rules';
import { readSeenOffsets } from './commands/seen-offsets';

/** Size of the length prefix of each record in a chunk of width 0. */
const LENGTH_BYTES = 4;
/** Size of one slice of the state. Hashing a slice takes about a third of a millisecond. */
const SLICE_BYTES = 256 << 10;
const MICROS_PER_MS = 1000;

/** A committed batch: the fields of its header that the ledger needs. */
export interface LedgerBatch {
  /** Microseconds since the Unix epoch; greater than the time of the previous batch. */
  readonly time: number;
  /** Offset of the first record, which follows the last record of the previous batch. */
  readonly baseOffset: number;
  /** Records in a `records` batch are assigned offsets. Records in a `system` batch are not. */
  readonly kind: 'records' | 'system';
  /** Number of records that are assigned offsets, from the batch's header. Defaults to the number in the payload. */
  readonly count?: number;
}

/**
 * Commands that can be undone and are therefore allowed in a dry run. Transfers, and the start, reserve and decide
 * steps of cross-partition transfers, are allowed too but are not listed here.
 */
const UNDOABLE_COMMANDS: ReadonlySet<Command['kind']> = new Set<Command['kind']>([
  'open_account',
  'check_crossing',
  'settle_crossing',
  'finish_crossings',
  'resolve_crossing',
]);

/**
 * The ledger: a deterministic state machine. Its state depends on the batches that were applied and on nothing else: it
 * reads no clock, no random numbers and no files, and never relies on an order that could differ between two machines.
 */
export class LedgerState {
  readonly reader: LedgerReader;
  private readonly context = new ApplyContext();
  private readonly range = new CommandRange();
  private readonly wire = new WireReader();
  private readonly fields = new TransferFields();
  /**
   * The rules are created lazily, because a node may host a thousand stream partitions, and a stream partition never
   * needs these rules.
   */
  private moneyRules: MoneyRules | undefined;
  private idCollector: IdCollector | undefined;
  private hasher: StateHasher | undefined;
  private slices: StateSlices | undefined;
  /** Whether the archived rows that the next batch needs have been passed to `preload`. */
  private hasPreloaded = false;

  constructor(private readonly tables: Tables = new Tables(0)) {
    this.reader = new StateReader(tables);
  }

  /** Restores the state from a snapshot. Throws SnapshotFormatError if the chunks are not a snapshot. */
  static restore(chunks: Iterable<Buffer>, hashSeed = 0, archive?: RowArchive): LedgerState {
    const reader = new SnapshotReader(hashSeed, archive);
    for (const chunk of chunks) reader.push(chunk);
    return new LedgerState(reader.finish());
  }

  private get rules(): MoneyRules {
    return (this.moneyRules ??= new MoneyRules(this.tables));
  }

  /** The offset after the last applied record. */
  get nextOffset(): number {
    return this.tables.nextOffset;
  }

  /** See Tables.accountsChangedAt. */
  get accountsChangedAt(): number {
    return this.tables.accountsChangedAt;
  }

  /** The stored transfers, in memory or in the archive. */
  get transfers(): TransferTable {
    return this.tables.transfers;
  }

  /** The version of the rules that the next batch is applied under. */
  get rulesVersion(): number {
    return this.tables.rulesVersion;
  }

  /**
   * The number of transfers by result, for metrics. Unlike the reader's counts, these counts include the result codes
   * that are counted only in memory, so they can differ between nodes.
   */
  get transfersByResult(): ArrayLike<number> {
    return this.tables.transfersByResult;
  }

  /** Switches to newer rules from the next batch on; see Tables.switchRules. */
  switchRules(version: number): void {
    this.tables.switchRules(version);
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
    this.stopReadingArchive();
    const rows = this.applyChunks(batch, this.chunksOf(payload));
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
   * not write undo information. Ids that are not in memory are read from the archive.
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
      const rows = this.applyChunks({ time: at, baseOffset, kind: 'records' }, chunks);
      baseOffset += rows.length / OUTCOME_ROW_BYTES;
      return rows;
    };
    return tables.dryRun(() => work(apply));
  }

  /**
   * Returns the ids that a batch uses or refers to, as four words each in one array. The archived rows with these ids
   * must be passed to `preload` before the batch is applied.
   */
  collectIds(payload: Buffer): Uint32Array {
    return (this.idCollector ??= new IdCollector()).collect(this.chunksOf(payload));
  }

  /** Preloads the archived rows that the next batch needs, because `apply` must not wait for the disk. */
  preload(rows: Iterable<ArchivedRow>): void {
    const { transfers } = this.tables;
    transfers.archiveCache.clear();
    for (const row of rows) transfers.archiveCache.add(transfers.hashOf(row.words, 0), row);
    this.hasPreloaded = true;
  }

  /**
   * Returns the SHA-256 hash of the whole state in hexadecimal. Reads all accounts and all data added since the last
   * call.
   */
  hash(): string {
    return (this.hasher ??= new StateHasher(this.tables)).hash();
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
   * node happens to have in its archive.
   */
  private stopReadingArchive(): void {
    const { transfers } = this.tables;
    const isReady = transfers.rows.first === 0 || this.hasPreloaded;
    invariant(isReady, 'The ids of a batch must be looked up in the archive before it is applied.');
    this.hasPreloaded = false;
    transfers.isApplying = true;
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

  /** Applies the records and returns their outcome rows. */
  private applyChunks(batch: LedgerBatch, chunks: readonly Chunk[]): Buffer {
    const { context } = this;
    const takesOffsets = batch.kind === 'records';
    const recordsInPayload = chunks.reduce((sum, chunk) => sum + chunk.count, 0);
    const records = takesOffsets ? (batch.count ?? recordsInPayload) : recordsInPayload;
    context.begin(batch.time, batch.baseOffset, takesOffsets, records);
    for (const chunk of chunks) this.applyChunk(chunk);
    // The header declares more records than the payload contains.
    while (context.recordsLeft > 0) this.refuseMalformed();
    return Buffer.from(context.rows.buffer);
  }

  private applyChunk(chunk: Chunk): void {
    const { context } = this;
    const count = Math.min(chunk.count, context.recordsLeft);
    if (chunk.type === RecordType.Value) return context.skip(count);
    if (chunk.type === RecordType.Produced && this.tables.rulesVersion >= STREAMS_VERSION) {
      return this.applyProduced(chunk, count);
    }
    this.moneyRules?.transfers.waiting.reset();
    context.subject = this.tables.subjects.numberOf(chunk.subject) << SUBJECT_SHIFT;
    if (chunk.type === RecordType.Ledger && chunk.width === PACKED_ROW_BYTES) this.applyPackedRows(chunk.body, count);
    else if (chunk.type === RecordType.Ledger && chunk.width === 0) this.applyMessages(chunk.body, count);
    else for (let i = 0; i < count; i++) this.refuseMalformed();
  }

  /** Records the producer sequences and idempotency keys of these records. Their outcome rows stay zero. */
  private applyProduced(chunk: Chunk, count: number): void {
    const { context, tables } = this;
    const { offset, time } = context;
    for (let i = 0; i < count && offset >= 0; i++) {
      const record = chunk.record(i);
      const { producer, idempotencyKey } = decodeProducedRecord(record);
      if (producer) tables.producers.append(producer, offset + i, time);
      if (idempotencyKey !== '') tables.producers.keys.add(idempotencyKey, offset + i, time, recordDigest(record));
    }
    context.skip(count);
  }

  private applyPackedRows(body: Buffer, count: number): void {
    const words = wordsOf(body, count * PACKED_ROW_BYTES);
    this.rules.packed.apply(words, count, this.context);
  }

  /** Decodes the records in place, to avoid allocating a Buffer for each record. */
  private applyMessages(body: Buffer, count: number): void {
    let at = 0;
    for (let i = 0; i < count;) {
      const appliedRecords = this.applyCommand(body, at, count - i);
      for (let skipped = 0; skipped < appliedRecords; skipped++) at += LENGTH_BYTES + body.readUInt32LE(at);
      i += appliedRecords;
    }
  }

  /**
   * Applies the record whose length prefix is at `at`. If the record begins a transaction, applies the whole
   * transaction.
   * @param remaining number of records left in the chunk, including this one
   * @returns how many records were applied
   */
  private applyCommand(bytes: Buffer, at: number, remaining: number): number {
    const { range, fields, context } = this;
    const start = at + LENGTH_BYTES;
    range.find(bytes, start, start + bytes.readUInt32LE(at));
    if (range.hasSeenOffsets) this.addDependencies(bytes.subarray(start, start + bytes.readUInt32LE(at)));
    if (range.field === LogRecordField.SPLIT) return this.applySplit(bytes, at, remaining);
    if (range.field === LogRecordField.START_CROSSING || range.field === LogRecordField.RESERVE_CROSSING)
      this.applyStep(decodeEncodedStep(range.field, bytes, range.start, range.end));
    else if (range.field === LogRecordField.DECIDE_CROSSING)
      this.applyStep(decodeDecision(bytes, range.start, range.end));
    else if (range.field !== LogRecordField.TRANSFER) this.applyNonTransfer(bytes);
    else if (!decodeTransfer(this.wire, fields, bytes, range.start, range.end)) this.refuseMalformed();
    else if (fields.hasLabelsOrConditions && this.tables.rulesVersion < MONEY_FLOWS_VERSION) this.refuseMalformed();
    else if (fields.groupSize > 0) return this.applyTransaction(bytes, at, remaining);
    else {
      this.rules.transfers.apply(fields, context);
      context.nextRecord();
    }
    return 1;
  }

  /**
   * Applies a transaction and returns its number of records. If the records do not form a valid transaction, only the
   * first record is refused here, and the caller continues with the next record.
   */
  private applyTransaction(bytes: Buffer, at: number, remaining: number): number {
    const appliedRecords = this.rules.transactions.apply(bytes, at, remaining, this.context);
    if (appliedRecords > 0) return appliedRecords;
    this.refuseMalformed();
    return 1;
  }

  private addDependencies(record: Buffer): void {
    const { crossTransfers, isDryRun, rulesVersion } = this.tables;
    if (rulesVersion < PARTITION_GUARANTEES_VERSION || isDryRun) return;
    for (const { partition, nextOffset } of readSeenOffsets(record))
      crossTransfers.addDependency(partition, nextOffset);
  }

  private applySplit(bytes: Buffer, at: number, remaining: number): number {
    const { context } = this;
    const isSupported = this.tables.rulesVersion >= MONEY_FLOWS_VERSION && context.offset >= 0;
    const appliedRecords = isSupported
      ? this.rules.splits.apply(bytes, at, remaining, context, (body, count) => this.applyMessages(body, count))
      : 0;
    if (appliedRecords > 0) return appliedRecords;
    this.refuseMalformed();
    return 1;
  }

  /** Applies one of the three steps that every cross-partition transfer takes. */
  private applyStep(step: EncodedStep | DecideCrossTransferCommand | undefined): void {
    const { context, tables } = this;
    const isSupported =
      step !== undefined &&
      meetsRequirements(step.kind, tables.rulesVersion, context.offset) &&
      (tables.rulesVersion >= MONEY_FLOWS_VERSION || step.kind !== 'decide_crossing' || !usesMoneyFlows(step));
    if (isSupported && this.rules.crossTransfers.apply(step, context)) context.nextRecord();
    else this.refuseMalformed();
  }

  private applyNonTransfer(bytes: Buffer): void {
    const { range, context } = this;
    const command = range.field === 0 ? undefined : decodeNonTransfer(range.field, bytes, range.start, range.end);
    const canBeUndone = command === undefined || UNDOABLE_COMMANDS.has(command.kind);
    invariant(
      canBeUndone || !this.tables.isDryRun,
      'A dry run supports only transfers and commands that open accounts.',
    );
    if (command === undefined) return this.refuseMalformed();
    // `applyCommand` has already handled the valid commands of these kinds.
    if (command.kind === 'split' || command.kind === 'start_crossing' || command.kind === 'reserve_crossing')
      return this.refuseMalformed();
    if (this.tables.rulesVersion < MONEY_FLOWS_VERSION && usesMoneyFlows(command)) return this.refuseMalformed();
    if (!meetsRequirements(command.kind, this.tables.rulesVersion, context.offset)) return this.refuseMalformed();
    switch (command.kind) {
      case 'label_transfer':
        if (!labelTransfer(this.tables, command, context)) return this.refuseMalformed();
        break;
      case 'open_account':
        this.rules.accounts.openAccount(command, context);
        break;
      case 'create_ledger':
        this.rules.accounts.createLedger(command, context);
        break;
      case 'update_account':
        this.rules.accounts.updateAccount(command, context);
        break;
      case 'expire_hold':
        this.rules.crossTransfers.onHoldExpired(this.rules.transfers.holds.expire(context), context);
        break;
      case 'claim_id':
        this.rules.claims.apply(command, context);
        break;
      case 'use_placement_keys':
      case 'set_dedup_age':
        this.applySetting(command);
        break;
      case 'set_chart':
      case 'close_period':
      case 'seal_period':
        this.rules.accounting.apply(command, context);
        break;
      default:
        if (isMetadataCommand(command)) applyMetadata(command, this.tables, context);
        else if (!this.rules.crossTransfers.apply(command, context)) return this.refuseMalformed();
    }
    context.nextRecord();
  }

  /**
   * Applies a cluster setting. Settings cannot change once a ledger exists, because ids and accounts may depend on the
   * settings.
   */
  private applySetting(command: Extract<Command, { kind: 'use_placement_keys' | 'set_dedup_age' }>): void {
    const { context, tables } = this;
    if (tables.ledgers.count === 0) {
      if (command.kind === 'set_dedup_age') tables.dedupAge = command.ageMs * MICROS_PER_MS;
      else tables.notes.add(NoteKind.PLACEMENT_KEYS, noteKey(0), new Uint8Array(0));
    }
    context.write(ResultCode.OK, 0, 0, 0, undefined);
  }

  private refuseMalformed(): void {
    this.context.write(ResultCode.MALFORMED_RECORD, 0, 0, 0, undefined);
    this.tables.count(ResultCode.MALFORMED_RECORD);
    this.context.nextRecord();
  }
}
