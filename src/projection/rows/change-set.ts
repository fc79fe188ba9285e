import { isSystemCommand, type SystemKind } from '../../ledger/commands/definitions';
import { BatchKind, type BatchHeader, payloadOf, verifyBatch } from '../../log/batch';
import { type Chunk, chunksIfValid, RecordType } from '../../log/chunk';
import { type Command, decodeCommand } from '../../ledger/codecs/command-codec';
import {
  decodeOutcomeRow,
  isOutcomeRowSet,
  OUTCOME_ROW_BYTES,
  OutcomeFlag,
  type OutcomeRow,
  readHoldNumber,
} from '../../ledger/records/outcome-row';
import { PACKED_ROW_BYTES, packedCommand } from '../../ledger/codecs/packed-rows';
import { ResultCode, burnsId } from '../../ledger/commands/result-codes';
import { encodePositions } from '../../ledger/codecs/round-codec';
import { type ApplyRoundCommand } from '../../ledger/commands/round-commands';
import { AccountRows } from './account-rows';
import { ChangedAccounts } from './changed-accounts';
import { ChangedCrossTransfers } from './changed-cross-transfers';
import { ChangedHolds } from './changed-holds';
import { CrossTransferRows } from './cross-transfer-rows';
import { type Checkpoint } from '../checkpoint';
import { type Queries } from '../database';
import { DatedTotals } from './dated-totals';
import { GroupTotals } from './group-totals';
import { type AccountCache } from './account-cache';
import { type CrossTransferCache } from './cross-transfer-cache';
import { type LedgerCache } from './ledger-cache';
import { type RecordContext } from './record-context';
import { ShiftedRuns } from './shifted-runs';
import { type FetchedBatch } from '../../log/fetched-batches';
import { NewRows, type TableRows, type TransferTableRows } from './table-rows';
import { TransferRows } from './transfer-rows';
import { decidedRecord, legAt } from '../../ledger/splits/leg-records';
import { refusedSend } from '../../ledger/splits/refused-send';
import { type SplitRequest, namedPayersOf, payeesOf } from '../../ledger/splits/split';
import { ChangedLabels } from './changed-labels';

const EMPTY_BUFFER = Buffer.alloc(0);

/** A change set is full when it reaches one of these sizes. New rows are kept in buffers, outside the heap. */
const MAX_RECORDS = 65_536;
const MAX_LOG_BYTES = 8 * 1024 * 1024;
const MAX_HEAP_BYTES = 16 * 1024 * 1024;
/**
 * The approximate heap memory that one changed account or total uses until it is written, including the SQL text for
 * the update.
 */
const HEAP_BYTES_PER_UPDATE = 400;

/** The checkpoint after a transaction, and the time of the transaction's last batch in microseconds. */
export type TransactionEnd = Checkpoint & { readonly batchTime: number };

/** The cached state from which new rows are computed. */
export interface ProjectionCaches {
  readonly ledgers: LedgerCache;
  readonly accounts: AccountCache;
  readonly crossTransfers: CrossTransferCache;
}

/**
 * Turns consecutive batches into new rows, balance updates and a checkpoint. All of these are written in one database
 * transaction. A change set updates the cached accounts as batches are added, so the cache must be discarded if the
 * transaction fails.
 */
export class ChangeSet {
  readonly accounts = new ChangedAccounts();
  readonly holds: ChangedHolds;
  readonly crossTransfers = new ChangedCrossTransfers();
  readonly datedTotals = new DatedTotals();
  readonly groups = new GroupTotals();
  readonly labels = new ChangedLabels();
  /** Number of records added, not counting system records, which have no offset. */
  records = 0;
  /** Total size of the added batches, as stored in the log. */
  bytes = 0;
  private readonly rows: NewRows;
  private readonly accountRows: AccountRows;
  private readonly transferRows: TransferRows;
  private readonly crossTransferRows: CrossTransferRows;
  private readonly shiftedRuns: ShiftedRuns;
  private position: TransactionEnd;
  /** Offset of the first record in this change set. */
  readonly firstOffset: number;

  constructor(
    from: Checkpoint,
    private readonly group: number,
    private readonly caches: ProjectionCaches,
    /** Transfers at or past this offset are collected separately; see {@link NewRows}. */
    boundary = Infinity,
  ) {
    const { ledgers, accounts } = caches;
    this.rows = new NewRows(boundary);
    this.shiftedRuns = new ShiftedRuns(this.rows.shifted);
    this.position = { ...from, batchTime: 0 };
    this.firstOffset = from.offset + 1;
    this.holds = new ChangedHolds(group);
    this.accountRows = new AccountRows(this.rows, ledgers, accounts, this.accounts, this.groups);
    this.transferRows = new TransferRows({
      rows: this.rows,
      ledgers,
      accounts,
      changed: this.accounts,
      holds: this.holds,
      datedTotals: this.datedTotals,
      groups: this.groups,
      labels: this.labels,
      accountRows: this.accountRows,
    });
    this.crossTransferRows = new CrossTransferRows({
      rows: this.rows,
      ledgers,
      accounts,
      changedAccounts: this.accounts,
      accountRows: this.accountRows,
      transferRows: this.transferRows,
      cache: caches.crossTransfers,
      changed: this.crossTransfers,
    });
  }

  get lastIndex(): number {
    return this.position.index;
  }

  get lastOffset(): number {
    return this.position.offset;
  }

  get isFull(): boolean {
    const heapBytes = (this.accounts.size + this.datedTotals.size + this.groups.size) * HEAP_BYTES_PER_UPDATE;
    return this.records >= MAX_RECORDS || this.bytes >= MAX_LOG_BYTES || heapBytes >= MAX_HEAP_BYTES;
  }

  /** Number of new rows for `ledger.transfers`. */
  get transfers(): number {
    return this.rows.transfers.count + this.rows.transfersPastBoundary.count;
  }

  /**
   * Offsets of refused transfers that may use up their id. Such a transfer uses up its id unless an earlier row has
   * already done so, and only the database can tell whether one has.
   */
  get tentativeIdSpends(): readonly number[] {
    return this.transferRows.tentativeIdSpends;
  }

  /**
   * Loads the uncached accounts and holds that the batches refer to. Call this before adding the batches.
   * @param whenReadable resolves to the database as soon as the rows of earlier change sets can be read
   */
  async prepare(whenReadable: () => Promise<Queries>, batches: readonly FetchedBatch[]): Promise<void> {
    const { accounts, ledgers } = this.caches;
    const outcomes = batches.map((batch) => batch.outcomes);
    const { handles, holds } = findRequiredRows(outcomes, (handle) => accounts.has(handle));
    if (handles.size === 0 && holds.length === 0) return;
    const database = await whenReadable();
    await accounts.load(database, [...handles], ledgers);
    await this.holds.load(database, holds);
  }

  /**
   * Adds the next batch of the log.
   * @param outcomes 64 bytes per record for a batch of records, and empty otherwise
   * @throws Error if the batch is damaged or is not the next batch in the log
   */
  add(batch: Buffer, outcomes: Buffer): void {
    const header = verifyBatch(batch);
    this.assertFollows(header, outcomes);
    if (header.kind === BatchKind.Records) this.addRecords(header, payloadOf(batch), outcomes);
    else if (header.kind === BatchKind.System) this.addSystemRecords(header, payloadOf(batch));
    if (header.count > 0) this.addBatch(header);
    this.records += header.count;
    this.bytes += batch.length;
    this.position = {
      index: header.index,
      offset: header.baseOffset + header.count - 1,
      // Copy the hash, so that these 32 bytes don't keep the whole batch in memory.
      hash: Buffer.from(header.hash),
      batchTime: header.time,
    };
  }

  /** Completes the change set and returns its checkpoint. Nothing can be added afterwards. */
  end(): TransactionEnd {
    this.accounts.end(this.rows.balances);
    this.holds.writeNewRows(this.rows.holds);
    this.crossTransfers.writeNewRows(this.rows.crossings);
    return this.position;
  }

  copies(): readonly (TableRows | TransferTableRows)[] {
    return this.rows.tables();
  }

  /** The number of accounts that were opened. It is known once the change set has ended. */
  get newAccounts(): number {
    return this.rows.balances.count;
  }

  private addBatch({ baseOffset, count, time }: BatchHeader): void {
    const { batches } = this.rows;
    batches.row();
    batches.int4(this.group);
    batches.int8(baseOffset + count - 1);
    batches.int8(baseOffset);
    batches.timestamptz(time);
    this.shiftedRuns.endRun();
  }

  private assertFollows(header: BatchHeader, outcomes: Buffer): void {
    const { index, offset, hash } = this.position;
    if (header.group !== this.group || header.index !== index + 1) {
      throw new Error(
        `The node gave batch ${header.index} of group ${header.group}; batch ${index + 1} of group ${this.group} was asked for.`,
      );
    }
    if (!header.previousHash.equals(hash) || header.baseOffset !== offset + 1) {
      throw new Error(
        `The database holds another history than this node's log: batch ${header.index} follows offset ` +
          `${header.baseOffset - 1} and hash ${header.previousHash.toString('hex')}, the checkpoint has offset ${offset} ` +
          `and hash ${hash.toString('hex')}. Rebuild the projection.`,
      );
    }
    const expectedOutcomeBytes = header.kind === BatchKind.Records ? header.count * OUTCOME_ROW_BYTES : 0;
    if (outcomes.length !== expectedOutcomeBytes) {
      throw new Error(
        `Batch ${header.index} came with ${outcomes.length} bytes of outcomes; ${expectedOutcomeBytes} were expected for its ` +
          `${header.count} records.`,
      );
    }
  }

  /** Adds the records of a batch. If the payload is malformed, the records have outcomes but no content. */
  private addRecords(header: BatchHeader, payload: Buffer, outcomes: Buffer): void {
    let ordinal = 0;
    const chunks = chunksIfValid(payload);
    this.addCallers(header, chunks);
    for (const chunk of chunks) {
      const count = Math.min(chunk.count, header.count - ordinal);
      for (let i = 0; i < count; i++, ordinal++) {
        if (
          chunk.type === RecordType.Value ||
          chunk.type === RecordType.Produced ||
          this.addPackedRow(header, ordinal, chunk, i, outcomes)
        )
          continue;
        this.addRecord(header, ordinal, outcomes, chunk, i);
      }
    }
    for (; ordinal < header.count; ordinal++) this.addRecord(header, ordinal, outcomes);
  }

  /** Adds one `callers` row for each run of consecutive chunks with the same subject. */
  private addCallers({ baseOffset, count }: BatchHeader, chunks: readonly Chunk[]): void {
    const { callers } = this.rows;
    const end = baseOffset + count;
    let nextOffset = baseOffset;
    for (let i = 0; i < chunks.length && nextOffset < end;) {
      const { subject } = chunks[i] as Chunk;
      const first = nextOffset;
      for (; i < chunks.length && chunks[i]?.subject === subject; i++) nextOffset += (chunks[i] as Chunk).count;
      if (subject === '') continue;
      callers.row();
      callers.int4(this.group);
      callers.int8(Math.min(nextOffset, end) - 1);
      callers.int8(first);
      callers.text(subject);
    }
  }

  /**
   * Tries the fast path for packed transfers.
   * @returns false, without adding anything, if the record does not qualify
   */
  private addPackedRow(header: BatchHeader, ordinal: number, chunk: Chunk, i: number, outcomes: Buffer): boolean {
    if (chunk.width !== PACKED_ROW_BYTES) return false;
    // A packed transfer is always local, so it has the time of its batch.
    const context = {
      group: this.group,
      offset: header.baseOffset + ordinal,
      time: header.time,
      batchTime: header.time,
    };
    return this.transferRows.tryAddPacked(
      chunk.body,
      i * PACKED_ROW_BYTES,
      outcomes,
      ordinal * OUTCOME_ROW_BYTES,
      context,
    );
  }

  /**
   * Adds the rows for one record.
   * @param chunk undefined if the record is missing from a malformed payload
   */
  private addRecord(header: BatchHeader, ordinal: number, outcomes: Buffer, chunk?: Chunk, i = 0): void {
    const position = ordinal * OUTCOME_ROW_BYTES;
    const offset = header.baseOffset + ordinal;
    if (!isOutcomeRowSet(outcomes, position)) {
      throw new Error(`The node gave the record at offset ${offset} without its outcome.`);
    }
    const outcome = decodeOutcomeRow(outcomes, position);
    if (outcome.replayed) return;
    const context = { group: this.group, offset, time: outcome.timestamp, batchTime: header.time };
    this.shiftedRuns.add(context);
    if (!chunk || outcome.result === ResultCode.MALFORMED_RECORD)
      return this.addMalformed(chunk ? decidedRecord(chunk, i, outcomes, position) : EMPTY_BUFFER, context);
    const decode = chunk.width === PACKED_ROW_BYTES ? packedCommand : decodeCommand;
    const command = outcome.leg ? legAt(chunk, i, outcomes, position) : decode(chunk.record(i));
    if (command === undefined) {
      throw new Error(`The record at offset ${context.offset} has an outcome, but cannot be decoded by this program.`);
    }
    this.addCommand(command, outcome, context, chunk.subject);
  }

  private addCommand(command: Command, outcome: OutcomeRow, context: RecordContext, subject: string): void {
    const succeeded = outcome.result === ResultCode.OK;
    switch (command.kind) {
      case 'transfer':
      case 'refer':
        this.transferRows.transfer(command, outcome, context);
        break;
      case 'split': {
        const refusedSendCommand = refusedSend(command.request, outcome.result);
        if (refusedSendCommand) this.transferRows.transfer(refusedSendCommand, outcome, context);
        if (command.request && !succeeded && burnsId(outcome.result)) this.addRefusedParties(command.request, context);
        break;
      }
      case 'expire_hold':
        // If the outcome has no effect, the hold had not expired, so nothing happened.
        if (outcome.effect === 'released') this.transferRows.addExpiry(outcome, context);
        break;
      case 'update_account':
        this.accountRows.addAccountChange(command, outcome, context);
        if (succeeded && command.labels)
          this.labels.change('account', outcome.creditHandle, command.labels, context.offset);
        break;
      case 'label_transfer':
        if (succeeded) this.labels.change('transfer', command.offset, command.change, context.offset);
        break;
      case 'open_account':
        if (succeeded) this.accountRows.addOpenedAccount(command, outcome, context);
        break;
      case 'set_chart':
        if (succeeded) this.accountRows.addChart(command, context);
        break;
      case 'set_time_zone':
        if (succeeded) this.accountRows.addTimeZone(command.ledger, command.timeZone, context);
        break;
      case 'create_ledger':
        if (succeeded) this.accountRows.addLedger(command, outcome.ledgerNumber, context);
        break;
      case 'start_crossing':
      case 'reserve_crossing':
      case 'decide_crossing':
      case 'settle_crossing':
      case 'check_crossing':
      case 'finish_crossings':
      case 'resolve_crossing':
        this.crossTransferRows.add(command, outcome, context, subject);
        break;
      case 'apply_round':
        this.addRound(command, context);
        break;
      default:
        // These commands have no rows.
        command.kind satisfies SystemKind | 'close_period' | 'seal_period' | 'lock_rows' | 'commit_round';
    }
  }

  private addRefusedParties({ order }: SplitRequest, { offset }: RecordContext): void {
    const { refusedParties } = this.rows;
    for (const name of new Set([...namedPayersOf(order), ...payeesOf(order)])) {
      refusedParties.row();
      refusedParties.text(name);
      refusedParties.int8(offset);
    }
  }

  private addRound({ time, positions }: ApplyRoundCommand, context: RecordContext): void {
    if (!positions) return;
    const { rounds } = this.rows;
    rounds.row();
    rounds.int8(context.offset);
    rounds.timestamptz(time || context.time);
    rounds.bytes(encodePositions(positions));
  }

  private addMalformed(bytes: Uint8Array, { group, offset, time }: RecordContext): void {
    const { malformed } = this.rows;
    malformed.row();
    malformed.int4(group);
    malformed.int8(offset);
    malformed.timestamptz(time);
    malformed.bytes(bytes);
  }

  /** Adds the records of a system batch. System records have no offsets, so no outcomes are stored for them. */
  private addSystemRecords(header: BatchHeader, payload: Buffer): void {
    const context = { group: this.group, offset: -1, time: header.time, batchTime: header.time };
    for (const chunk of chunksIfValid(payload)) {
      if (chunk.type !== RecordType.Ledger || chunk.width !== 0) continue;
      for (let i = 0; i < chunk.count; i++) {
        const command = decodeCommand(chunk.record(i));
        if (command?.kind === 'create_ledger') this.accountRows.addSystemLedger(command, context);
        else if (command && !isSystemCommand(command.kind)) {
          throw new Error(
            `Batch ${header.index} of the system has a command "${command.kind}" whose outcome this program cannot know: upgrade this node.`,
          );
        }
      }
    }
  }
}

const TWO_TO_32 = 2 ** 32;

/** The accounts and holds that must be loaded before outcomes can be turned into rows. */
interface RequiredRows {
  readonly handles: ReadonlySet<number>;
  /** Holds that are partially posted. The outcome of a partial post doesn't include the amount that was on hold. */
  readonly holds: readonly number[];
}

/**
 * Finds the accounts and holds that the outcomes refer to and that have to be loaded.
 * @param isCached returns true for an account that does not need to be loaded
 */
function findRequiredRows(outcomes: readonly Buffer[], isCached: (handle: number) => boolean): RequiredRows {
  const handles = new Set<number>();
  const holds: number[] = [];
  for (const rows of outcomes) {
    for (let position = 0; position < rows.length; position += OUTCOME_ROW_BYTES) {
      const flags = rows.readUInt16LE(position + 2);
      // A retry produces no row, and a record without an outcome has no accounts.
      if ((flags & OutcomeFlag.ROW_IS_SET) === 0 || (flags & OutcomeFlag.REPLAYED) !== 0) continue;
      const debit = rows.readUInt16LE(position + 12) * TWO_TO_32 + rows.readUInt32LE(position + 8);
      const credit = rows.readUInt16LE(position + 20) * TWO_TO_32 + rows.readUInt32LE(position + 16);
      if (debit !== 0 && !isCached(debit)) handles.add(debit);
      if (credit !== 0 && !isCached(credit)) handles.add(credit);
      if ((flags & OutcomeFlag.POSTS) !== 0 && (flags & OutcomeFlag.POSTS_PART) !== 0)
        holds.push(readHoldNumber(rows, position));
    }
  }
  return { handles, holds };
}
