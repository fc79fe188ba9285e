/**
 * Compares the projection's rows with the log, batch by batch during a replay. This covers every row that has an
 * offset: transfers, account changes, batches, callers, charts, changes of labels, the sides of cross-partition
 * transfers, the parties of refusals and malformed records. The comparison finds wrong columns, missing rows and rows
 * that are not in the log.
 */
import { type BatchHeader } from '../../log/batch';
import { type LedgerReader } from '../../ledger/reader';
import { COLUMNS } from '../rows/table-rows';
import { AccountChanges, CHANGE_TABLE } from './account-changes';
import { CHART_TABLE, chartRows } from './charts';
import { CONTROL_TABLE, controlRows } from './controls';
import { LABEL_CHANGE_TABLE, labelChangeRows } from './labels';
import { CrossTransferSteps, ENDED_SIDE_TABLE, type Step } from './cross-transfers';
import { decidedRecords, type DecidedRecord, isMalformed, type LogRecord, recordsOf, transferOf } from './records';
import { type OffsetRange, readRefusedRange, REFUSED_PARTY_TABLE, refusedPartyRows } from './refused-parties';
import { ROUND_TABLE, roundRows, SHIFTED_TABLE, shiftedRows } from './shifted-records';
import { type ComparedTable, comparedTable, type ExpectedRow, TableComparison } from './table';
import { bytesText, timeText } from './text';
import { BackwardTotals, changesBalances } from './totals';
import { type RecordContext, TRANSFER_TABLE, transferColumns } from './transfer-row';
import { loadHiddenSides, visibleState } from './visible-state';
import { type Queries } from '../database';
import { type Differences } from './differences';
import { readHorizon } from '../retirement/horizon';

const BATCH_TABLE = comparedTable('batches', 'batch', COLUMNS.batches, 'last_offset');

const MALFORMED_TABLE = comparedTable('malformed_records', 'malformed record', COLUMNS.malformed_records);

const CALLER_TABLE = comparedTable('callers', 'row of callers', COLUMNS.callers, 'last_offset');

const TABLES = [
  TRANSFER_TABLE,
  CONTROL_TABLE,
  CHANGE_TABLE,
  BATCH_TABLE,
  SHIFTED_TABLE,
  ROUND_TABLE,
  MALFORMED_TABLE,
  CALLER_TABLE,
  ENDED_SIDE_TABLE,
  CHART_TABLE,
  LABEL_CHANGE_TABLE,
  REFUSED_PARTY_TABLE,
];

const NEVER_RETIRED_TABLES = [CONTROL_TABLE, CHANGE_TABLE, CHART_TABLE];

/** A batch that the replay has not applied yet. */
interface PendingBatch {
  readonly header: BatchHeader;
  readonly records: readonly LogRecord[];
  readonly changes: AccountChanges;
}

/** The last replayed batch, which the checkpoint should refer to. */
export interface LastBatch {
  readonly index: number;
  readonly lastOffset: number;
  readonly time: number;
  readonly hash: Buffer;
}

export class LogComparison {
  /** For each account handle, the offset of the last record that changed the account's balance. */
  private readonly lastChanges = new Map<number, number>();
  private lastBatch: LastBatch | undefined;

  private constructor(
    private readonly group: number,
    /** The offset at which the replay and the comparison begin. */
    readonly from: number,
    private readonly tables: ReadonlyMap<ComparedTable, TableComparison>,
    private readonly steps: CrossTransferSteps,
    private readonly refusedRange: OffsetRange,
  ) {}

  /**
   * @param queries a transaction that was started with COMPARISON_SETUP_SQL
   * @param initial the ledger state at offset `from`. It is needed if the state has cross-partition transfers in flight
   */
  static async open(
    queries: Queries,
    group: number,
    from: number,
    differences: Differences,
    initial?: LedgerReader,
  ): Promise<LogComparison> {
    const tables = new Map<ComparedTable, TableComparison>();
    const keptFrom = Math.max(from, (await readHorizon(queries)).firstOffset);
    for (const table of TABLES) {
      const first = NEVER_RETIRED_TABLES.includes(table) ? from : keptFrom;
      tables.set(table, new TableComparison(queries, table, group, first, differences));
    }
    const hiddenSides = initial ? await loadHiddenSides(queries, group, initial) : new Set<string>();
    const steps = new CrossTransferSteps(group, initial, hiddenSides);
    return new LogComparison(group, from, tables, steps, await readRefusedRange(queries, differences));
  }

  /**
   * Decodes a batch before the replay applies it.
   * @param reader the ledger state before the batch
   */
  before(batch: Buffer, header: BatchHeader, reader: LedgerReader): PendingBatch {
    const records = recordsOf(batch, header);
    return { header, records, changes: new AccountChanges(records, reader) };
  }

  /**
   * Compares the rows of a batch after the replay has applied it.
   * @param outcomes the outcomes that the replay produced for the batch
   * @param reader the ledger state after the batch
   */
  async after({ changes, header, records }: PendingBatch, outcomes: Buffer, reader: LedgerReader): Promise<void> {
    const { baseOffset, count, hash, index, time } = header;
    const lastOffset = baseOffset + count - 1;
    this.lastBatch = { index, lastOffset, time, hash: Buffer.from(hash) };
    if (count === 0) return;
    const batchTime = timeText(time);
    const context: RecordContext = {
      group: this.group,
      timeOf: ({ timestamp }) => (timestamp === time ? batchTime : timeText(timestamp)),
    };
    const { events, steps, transfers } = await this.tables.get(TRANSFER_TABLE)!.readAheadDuring(() => {
      const decided = decidedRecords(records, header, outcomes);
      const nextSteps = decided.map((event) => this.steps.next(event, batchTime, reader));
      return { events: decided, steps: nextSteps, transfers: this.transferRows(decided, nextSteps, context, reader) };
    });
    const expectRows = (table: ComparedTable, rows: ExpectedRow[]): Promise<void> =>
      this.tables.get(table)!.expect(rows);
    await expectRows(TRANSFER_TABLE, transfers);
    await expectRows(CHANGE_TABLE, changes.rows(events, reader, context));
    await expectRows(BATCH_TABLE, [
      { offset: lastOffset, values: [String(this.group), String(baseOffset), batchTime] },
    ]);
    await expectRows(SHIFTED_TABLE, shiftedRows(events, header));
    await expectRows(ROUND_TABLE, roundRows(events));
    const callers = [...this.callerRows(records, baseOffset), ...this.stepCallerRows(events, steps)];
    await expectRows(
      CALLER_TABLE,
      callers.sort((a, b) => a.offset - b.offset),
    );
    await expectRows(
      ENDED_SIDE_TABLE,
      steps.flatMap(({ ended }) => ended ?? []),
    );
    await expectRows(CONTROL_TABLE, controlRows(events));
    await expectRows(CHART_TABLE, chartRows(events));
    await expectRows(LABEL_CHANGE_TABLE, labelChangeRows(events));
    await expectRows(REFUSED_PARTY_TABLE, refusedPartyRows(events, this.refusedRange));
    const malformedRows = events.filter(isMalformed).map(({ bytes, offset, outcome }) => ({
      offset,
      values: [String(this.group), context.timeOf(outcome), bytesText(bytes)],
    }));
    await expectRows(MALFORMED_TABLE, malformedRows);
  }

  /** Returns the part of the replay's current state that the rows show. */
  visibleState(reader: LedgerReader): LedgerReader {
    return visibleState(reader, this.group, this.steps.hiddenSides);
  }

  /** Finishes the comparison and returns the last batch, or undefined if there was none. */
  async end(): Promise<LastBatch | undefined> {
    for (const table of this.tables.values()) await table.end();
    return this.lastBatch;
  }

  /**
   * Returns the offset of the last record that changed the account's balance, or -1 if no record did. Returns undefined
   * if the replay started from a snapshot and has seen no change since.
   */
  lastChangeOf(handle: number): number | undefined {
    return this.lastChanges.get(handle) ?? (this.from === 0 ? -1 : undefined);
  }

  private callerRows(records: readonly LogRecord[], baseOffset: number): ExpectedRow[] {
    const rows: ExpectedRow[] = [];
    let first = 0;
    records.forEach(({ subject }, at) => {
      if (records[at + 1]?.subject === subject) return;
      const values = [String(this.group), String(baseOffset + first), subject];
      if (subject !== '') rows.push({ offset: baseOffset + at, values });
      first = at + 1;
    });
    return rows;
  }

  /**
   * Returns the expected `callers` rows for the steps of cross-partition transfers. A node writes these steps on behalf
   * of the caller that requested the transfer.
   */
  private stepCallerRows(events: readonly DecidedRecord[], steps: readonly Step[]): ExpectedRow[] {
    return events.flatMap(({ offset, subject: writer }, i) => {
      const caller = steps[i]?.caller;
      if (!caller || caller.subject === '' || writer !== '') return [];
      const { subject } = caller;
      return [{ offset, values: [String(this.group), String(offset), subject], isOptional: subject === undefined }];
    });
  }

  /**
   * Returns the expected transfer rows of a batch. Iterates over the records backwards, because the running totals are
   * derived from the state after the batch.
   */
  private transferRows(
    events: readonly DecidedRecord[],
    steps: readonly Step[],
    context: RecordContext,
    reader: LedgerReader,
  ): ExpectedRow[] {
    const totals = new BackwardTotals(this.visibleState(reader));
    const rows: ExpectedRow[] = [];
    const seenHandles = new Set<number>();
    for (let i = events.length - 1; i >= 0; i--) {
      const step = steps[i]?.row;
      const event = step?.outcome ? { ...events[i]!, outcome: step.outcome } : events[i]!;
      const transfer = step?.transfer ?? transferOf(event);
      if (transfer === undefined) continue;
      const { offset, outcome } = event;
      const { creditHandle, debitHandle } = outcome;
      const totalsAfter = [totals.of(debitHandle), totals.of(creditHandle)] as const;
      rows.push({ offset, values: transferColumns(event, transfer, context, reader, totalsAfter, step) });
      if (!changesBalances(outcome, step !== undefined)) continue;
      totals.undo(outcome);
      for (const handle of [debitHandle, creditHandle]) {
        if (!seenHandles.has(handle)) this.lastChanges.set(handle, offset);
        seenHandles.add(handle);
      }
    }
    return rows.reverse();
  }
}
