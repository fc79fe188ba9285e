import { runPrefetchSync } from '../../src/ledger/prefetch';
import { SnapshotReader } from '../../src/ledger/snapshot/snapshot-reader';
import { type LedgerBatch, LedgerState } from '../../src/ledger/state';
import type { SpilledRow, SpillStore } from '../../src/ledger/tables/spill-store';
import { CHAIN_ROWS, chainStart, extendChain } from '../../src/ledger/tables/row-chain';
import { Tables } from '../../src/ledger/tables/tables';
import { NOTE_RESULT, Row, RowFlag, TRANSFER_WORDS } from '../../src/ledger/tables/transfer-row';
import type { TransferTable } from '../../src/ledger/tables/transfer-table';

/** A spill store that answers at once, for tests that cannot await the disk between two steps. */
class InstantSpillStore implements SpillStore {
  chain = chainStart();
  rows = 0;
  private readonly stored = new Map<number, SpilledRow>();
  private readonly byKey = new Map<string, SpilledRow[]>();

  onPrefetchMiss = (): void => {
    throw new Error('A batch needs a spilled row that was not prefetched.');
  };

  /** Takes all whole units of rows. */
  take({ count, extras, rows }: TransferTable): void {
    for (let first = this.rows; first + CHAIN_ROWS <= count; first = this.rows += CHAIN_ROWS) {
      const unit = rows.pageOf(first).slice(rows.startOf(first), rows.startOf(first) + CHAIN_ROWS * TRANSFER_WORDS);
      this.chain = extendChain(this.chain, new Uint8Array(unit.buffer), extras.entriesOf(first, CHAIN_ROWS));
      for (let i = 0; i < CHAIN_ROWS; i++) {
        const words = unit.subarray(i * TRANSFER_WORDS, (i + 1) * TRANSFER_WORDS);
        const spilled = { row: first + i, words, extras: Buffer.from(extras.entriesOf(first + i, 1)) };
        const key = keyOf(words, 0);
        this.stored.set(spilled.row, spilled);
        this.byKey.set(key, [...(this.byKey.get(key) ?? []), spilled]);
      }
    }
  }

  lookUp(keys: Uint32Array): SpilledRow[] {
    const found: SpilledRow[] = [];
    for (let at = 0; at < keys.length; at += 4) found.push(...(this.byKey.get(keyOf(keys, at)) ?? []));
    return found;
  }

  readRow(row: number): Uint32Array {
    return this.stored.get(row)!.words;
  }

  readExtras(row: number): Uint8Array {
    return this.stored.get(row)!.extras!;
  }

  findRows(words: Uint32Array, at: number): number[] {
    return this.lookUp(words.subarray(at, at + 4)).map(({ row }) => row);
  }
}

function keyOf(words: Uint32Array, at: number): string {
  return `${words[at]} ${words[at + 1]} ${words[at + 2]} ${words[at + 3]}`;
}

/** A state that keeps as few rows in memory as possible, and prefetches for each batch as a node does. */
export class EvictingState extends LedgerState {
  /** The number of keys that the last batch has prefetched. */
  prefetchedKeys = 0;
  /** This many of the newest rows stay in memory although they are spilled, as they do in a node. */
  keptRows = 0;

  /**
   * @param pads fills the last unit with unused rows after each batch of rules version 5, so that no row at all stays in
   * memory. The hash can then only be compared with that of another padded state.
   */
  constructor(
    private readonly pads = false,
    readonly spillStore = new InstantSpillStore(),
    readonly ownTables = new Tables(0, spillStore),
  ) {
    super(ownTables);
  }

  override apply(batch: LedgerBatch, payload: Buffer): Buffer {
    const { spillStore, transfers } = this;
    this.prefetchedKeys = 0;
    runPrefetchSync(this.prefetch(payload), (keys) => {
      this.prefetchedKeys += keys.length / 4;
      return spillStore.lookUp(keys);
    });
    const outcomes = super.apply(batch, payload);
    if (this.pads && this.ownTables.noteRows.isActive()) this.pad();
    spillStore.take(transfers);
    transfers.dropSpilled(this.keptRows, this.keptRows === 0 ? 0 : Infinity);
    return outcomes;
  }

  /** Returns the state after a restart from a snapshot. It takes over the spill store. */
  restarted(): EvictingState {
    const reader = new SnapshotReader(this.ownTables.hashSeed + 1, this.spillStore);
    for (const chunk of this.snapshot()) reader.push(chunk);
    const tables = reader.finish();
    tables.cleanup.stepRows = this.ownTables.cleanup.stepRows;
    return Object.assign(new EvictingState(this.pads, this.spillStore, tables), { keptRows: this.keptRows });
  }

  /**
   * Continues as if so many requests had passed that the next few rows, holds and transactions reach this number. All
   * earlier ones stay usable, but nothing may read the gap. The state must be padded.
   */
  leapBefore(boundary: number): void {
    const { holds, noteRows, transactions, transfers } = this.ownTables;
    const ids = transactions.newestIds.splice(0);
    if (ids.length > 0) transactions['storeBlock'](transactions.count - ids.length, ids);
    noteRows.flush();
    this.pad();
    this.spillStore.take(transfers);
    transfers.dropSpilled(0, 0);
    this.spillStore.rows = boundary - CHAIN_ROWS;
    transfers.continueAfterSpilled();
    holds.storedCount = boundary - 8 - holds.rows.rows;
    holds['listedCount'] = holds.count;
    transactions.storedCount = boundary - 32;
  }

  private pad(): void {
    const { noteRows, transfers } = this.ownTables;
    for (; transfers.count % CHAIN_ROWS !== 0; noteRows.count++) {
      const key = Uint32Array.of(1, 1, 1, transfers.count);
      const row = transfers.appendEmpty(transfers.hashOf(key, 0));
      transfers.rows.pageOf(row).set(key, transfers.rows.startOf(row) + Row.ID);
      transfers.setOutcome(row, NOTE_RESULT, RowFlag.TEXT_ID, -1, 0);
    }
  }
}
