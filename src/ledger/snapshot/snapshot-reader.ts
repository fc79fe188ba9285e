import { restoreBooks } from '../accounting/accounting-frames';
import { restoreCleanup } from './cleanup-frame';
import { restoreCrossTransfer } from './cross-transfer-frames';
import { HOLD_WORDS } from '../tables/hold-table';
import { type PagedRows } from '../containers/paged-rows';
import { type SpillStore } from '../tables/spill-store';
import { Tables } from '../tables/tables';
import { type TransferTable } from '../tables/transfer-table';
import { decodeCatalog } from '../metadata/catalog-frames';
import { decodeConsumer } from '../metadata/consumer-frames';
import { decodeProducers } from '../metadata/producer-frames';
import { ROUNDS_FRAME, RoundFrameReader } from './round-frames';
import {
  decodeAccessKey,
  decodeHead,
  decodeLedger,
  decodeSubjects,
  FRAME_HEADER_BYTES,
  FrameKind,
  frameOrder,
  MAX_FRAME_BYTES,
  type SnapshotCounts,
  SnapshotFormatError,
} from './snapshot-format';
import { decodeWebhook } from '../metadata/webhook-frames';

const INITIAL_BUFFER_BYTES = 64 << 10;

/** The frames that are one page of a table. */
const ROWS_OF_FRAME: Readonly<Partial<Record<number, (tables: Tables) => PagedRows>>> = {
  [FrameKind.LIMITS]: (tables) => tables.limits.rows,
  [FrameKind.HOT]: (tables) => tables.accounts.hot,
  [FrameKind.COLD]: (tables) => tables.accounts.cold,
  [FrameKind.TRANSFERS]: (tables) => tables.transfers.rows,
  [FrameKind.REVERSALS]: (tables) => tables.reversals.rows,
  [FrameKind.TRANSACTIONS]: (tables) => tables.transactions.rows,
  [FrameKind.NOTES]: (tables) => tables.notes.rows,
  [FrameKind.HOLD_NUMBERS]: (tables) => tables.holds.numbers,
  [FrameKind.SPENDING]: (tables) => tables.spending.rows,
  [FrameKind.CHAINS]: (tables) => tables.chains.rows,
  [FrameKind.HOLD_UPPERS]: (tables) => tables.holds.uppers,
};

/**
 * Restores the tables from a snapshot that arrives in chunks of any size:
 * `for await (const chunk of chunks) reader.push(chunk)`, then `new LedgerState(reader.finish())`.
 */
export class SnapshotReader {
  private readonly rounds = new RoundFrameReader();
  private readonly tables: Tables;
  private digestPages = 0;
  private counts: SnapshotCounts | undefined;
  /**
   * The frame being received. The buffer is allocated outside Node's buffer pool, because the content must be
   * word-aligned.
   */
  private frame = Buffer.allocUnsafeSlow(INITIAL_BUFFER_BYTES);
  private filledBytes = 0;
  private lastKind = 0;

  /**
   * @param hashSeed see Tables
   * @param spillStore contains the transfers that are not in the snapshot
   */
  constructor(hashSeed: number, spillStore?: SpillStore) {
    this.tables = new Tables(hashSeed, spillStore);
    this.tables.transfers.continueAfterSpilled();
    this.tables.accounts.hot.clear();
    this.tables.accounts.cold.clear();
  }

  push(chunk: Buffer): void {
    for (let at = 0; at < chunk.length;) {
      const neededBytes = this.filledBytes < FRAME_HEADER_BYTES ? FRAME_HEADER_BYTES : this.frameBytes();
      const copied = chunk.copy(this.frame, this.filledBytes, at, at + neededBytes - this.filledBytes);
      at += copied;
      this.filledBytes += copied;
      if (this.filledBytes < FRAME_HEADER_BYTES || this.filledBytes < this.frameBytes()) continue;
      this.restoreFrame(this.frame.readUInt32LE(0), this.frame.subarray(FRAME_HEADER_BYTES, this.filledBytes));
      this.filledBytes = 0;
    }
  }

  /** Returns the length of the current frame, whose header must be complete, and grows the buffer to fit the frame. */
  private frameBytes(): number {
    const length = this.frame.readUInt32LE(4);
    if (length > MAX_FRAME_BYTES) throw new SnapshotFormatError(`A frame of ${length} bytes is longer than any page.`);
    if (this.frame.length < FRAME_HEADER_BYTES + length) {
      const largerBuffer = Buffer.allocUnsafeSlow(FRAME_HEADER_BYTES + MAX_FRAME_BYTES);
      this.frame.copy(largerBuffer, 0, 0, this.filledBytes);
      this.frame = largerBuffer;
    }
    return FRAME_HEADER_BYTES + length;
  }

  /** Returns the tables after the whole snapshot was pushed. */
  finish(): Tables {
    const { tables, counts } = this;
    const { accounts, arena, transactions, holds, ledgers, limits, reversals, transfers } = tables;
    if (this.lastKind !== FrameKind.END || this.filledBytes > 0 || counts === undefined) {
      throw new SnapshotFormatError('The snapshot is not complete: its end marker is missing.');
    }
    const hasExpectedCounts =
      ledgers.count === counts.ledgers &&
      limits.rows.rows === counts.limits &&
      accounts.hot.rows === counts.accounts &&
      accounts.cold.rows === counts.accounts &&
      transfers.count === counts.transfers &&
      transfers.extras.isComplete &&
      arena.bytes === counts.arenaBytes &&
      holds.count === counts.holds &&
      holds.numbers.rows === (tables.noteRows.isActive() ? holds.rows.rows : 0) &&
      holds.uppers.rows === (tables.hasWideNumbers ? holds.rows.rows : 0) &&
      reversals.count === counts.reversals &&
      transactions.count === counts.transactions &&
      counts.accounts > 0;
    if (!hasExpectedCounts)
      throw new SnapshotFormatError('The snapshot does not have as many rows as its header says.');
    accounts.indexAll();
    transfers.indexAll();
    holds.indexAll();
    reversals.indexAll();
    transactions.indexAll();
    tables.notes.indexAll();
    tables.spending.indexAll();
    tables.expiries.rebuild();
    return tables;
  }

  private checkSpillStore(expected: number): void {
    const spilledRowCount = this.tables.transfers.spilled;
    if (expected !== spilledRowCount) throw spillStoreMismatchError(expected, spilledRowCount);
  }

  private checkOrder(kind: number): void {
    if (
      frameOrder(kind) < frameOrder(this.lastKind) ||
      (this.lastKind === 0) !== (kind === FrameKind.HEAD) ||
      this.lastKind === FrameKind.END
    ) {
      throw new SnapshotFormatError(`A frame of kind ${kind} must not follow one of kind ${this.lastKind}.`);
    }
    this.lastKind = kind;
  }

  private restoreFrame(kind: number, body: Buffer): void {
    const { tables } = this;
    this.checkOrder(kind);
    const rows = ROWS_OF_FRAME[kind]?.(tables);
    if (rows) return restoreRows(rows, body);
    switch (kind) {
      case FrameKind.HEAD:
        this.counts = decodeHead(body, tables);
        this.checkSpillStore(this.counts.spilled);
        return;
      case FrameKind.LEDGER:
        tables.ledgers.add(decodeLedger(body));
        return;
      case FrameKind.ARENA:
        if (!tables.arena.restorePage(body)) throw invalidPageError(body.length);
        return;
      case FrameKind.EXTRAS:
        if (!tables.transfers.extras.restore(body)) throw invalidPageError(body.length);
        return;
      case FrameKind.HOLDS:
        if (this.counts?.version !== 2) return restoreRows(tables.holds.rows, body);
        return restoreRows(tables.holds.rows, convertOldHolds(body, tables.transfers));
      case FrameKind.CLEANUP:
        return restoreCleanup(tables, body);
      case FrameKind.ACCESS_KEY:
        return tables.access.add(decodeAccessKey(body));
      case FrameKind.ACCESS_POLICY:
        tables.access.policy = body.toString('utf8');
        return;
      case FrameKind.REVOKED_NAME:
        tables.access.revokedNames.add(body.toString('utf8'));
        return;
      case FrameKind.SUBJECTS:
        return decodeSubjects(body, tables.subjects);
      case FrameKind.CATALOG:
        return decodeCatalog(body, tables.catalog);
      case FrameKind.PRODUCERS:
        return decodeProducers(body, tables.producers);
      case FrameKind.PRODUCER_KEYS:
        if (!tables.producers.keys.restore(body)) throw invalidPageError(body.length);
        return;
      case FrameKind.KEY_DIGESTS:
        if (!tables.producers.keys.restoreDigests(this.digestPages++, body)) throw invalidPageError(body.length);
        return;
      case FrameKind.CONSUMER:
        return tables.positions.restore(decodeConsumer(body));
      case FrameKind.WEBHOOK:
        return tables.webhooks.set(decodeWebhook(body));
      case FrameKind.BOOKS:
        return restoreBooks(tables.accounting, body);
      case FrameKind.END:
        return;
      default:
        if (kind === ROUNDS_FRAME ? this.rounds.push(tables.rounds, body) : restoreCrossTransfer(tables, kind, body))
          return;
        throw new SnapshotFormatError(`A frame of kind ${kind} is not known to this version, or is truncated.`);
    }
  }
}

function spillStoreMismatchError(expected: number, spilledRowCount: number): SnapshotFormatError {
  return new SnapshotFormatError(
    `The snapshot needs a spill store with the first ${expected} transfers, but the spill store has ${spilledRowCount}.`,
  );
}

function restoreRows(table: PagedRows, body: Buffer): void {
  const words = new Uint32Array(body.buffer, body.byteOffset, Math.floor(body.length / 4));
  if (body.length % 4 !== 0 || !table.restorePage(words)) throw invalidPageError(body.length);
}

function invalidPageError(length: number): SnapshotFormatError {
  return new SnapshotFormatError(`A page of ${length} bytes in the snapshot does not fit its table.`);
}

const OLD_HOLD_WORDS = 12;

/**
 * Converts holds from a snapshot of version 2, whose rows had no accounts. The accounts are taken from the holds'
 * transfers.
 */
function convertOldHolds(body: Buffer, transfers: TransferTable): Buffer {
  const rows = Math.floor(body.length / (OLD_HOLD_WORDS * 4));
  const rest = body.subarray(rows * OLD_HOLD_WORDS * 4);
  // Allocate a separate ArrayBuffer, so that the bytes are word-aligned.
  const bytes = Buffer.from(new ArrayBuffer(rows * HOLD_WORDS * 4 + rest.length));
  const holds = new Uint32Array(bytes.buffer, 0, rows * HOLD_WORDS);
  for (let i = 0; i < rows; i++) {
    const at = i * HOLD_WORDS;
    for (let j = 0; j < OLD_HOLD_WORDS; j++) holds[at + j] = body.readUInt32LE((i * OLD_HOLD_WORDS + j) * 4);
    const transfer = holds[at] as number;
    if (transfer >= transfers.count) continue;
    holds[at + OLD_HOLD_WORDS] = transfers.debit(transfer);
    holds[at + OLD_HOLD_WORDS + 1] = transfers.credit(transfer);
  }
  // An incomplete row at the end is kept, so that `restoreRows` refuses the page.
  rest.copy(bytes, rows * HOLD_WORDS * 4);
  return bytes;
}
