import { TRANSFER_WORDS, isNoteRow } from '../ledger/tables/transfer-row';
import { FilterBuilder, type IdFilter } from './id-filter';
import { IdHashes } from './id-hashes';
import { type IdIndex, indexInMemory } from './id-index';
import { BLOCK_ROWS } from './run-format';
import type { RunSpan } from './run-spans';

const ID_WORDS = 4;
const IDS_PER_FILTER = 1 << 19;

/**
 * The ids that an offline replay is going to look up. Only notes and rows with these ids are indexed, so the replay's memory use
 * does not grow with the number of older ids.
 */
export class WantedIds {
  private readonly filters: IdFilter[] = [];
  /** The ids that are not in a filter yet. */
  private pendingHashes: IdHashes | undefined;

  constructor(private readonly seed: number) {}

  /**
   * Adds ids that will be looked up.
   * @param ids four words each
   */
  add(ids: Uint32Array): void {
    for (let at = 0; at < ids.length; at += ID_WORDS) {
      this.pendingHashes ??= new IdHashes(IDS_PER_FILTER, this.seed);
      this.pendingHashes.add(ids, at);
      if (this.pendingHashes.count === IDS_PER_FILTER) this.buildFilter();
    }
  }

  /**
   * Verifies runs, and returns an index of only those rows whose ids may be wanted. Rejects with IdFileDamageError if
   * a run is damaged.
   */
  async indexOf(span: RunSpan): Promise<IdIndex> {
    this.buildFilter();
    this.pendingHashes = undefined;
    const hashes = new IdHashes(BLOCK_ROWS, this.seed);
    const isWanted = new Uint8Array(BLOCK_ROWS);
    const markWanted = (row: number): void => void (isWanted[row] = 1);
    const rows: number[] = [];
    const ids: number[] = [];
    let firstRow = 0;
    await span.verify((unit) => {
      hashes.reset(BLOCK_ROWS);
      for (let i = 0; i < BLOCK_ROWS && this.filters.length > 0; i++) hashes.add(unit, i * TRANSFER_WORDS);
      // The keys of notes cannot be told from the log, and the check of the invariants reads them too.
      for (let i = 0; i < BLOCK_ROWS; i++) isWanted[i] = Number(isNoteRow(unit, i * TRANSFER_WORDS));
      for (const filter of this.filters) filter.probe(hashes, markWanted);
      for (let i = isWanted.indexOf(1); i >= 0; i = isWanted.indexOf(1, i + 1)) {
        rows.push(firstRow + i);
        ids.push(...unit.subarray(i * TRANSFER_WORDS, i * TRANSFER_WORDS + ID_WORDS));
      }
      firstRow += BLOCK_ROWS;
    });
    return indexInMemory(span.name, hashes.reset(rows.length).addAll(Uint32Array.from(ids)), Uint32Array.from(rows));
  }

  private buildFilter(): void {
    if (!this.pendingHashes?.count) return;
    this.filters.push(new FilterBuilder(this.pendingHashes).filter());
    this.pendingHashes.reset(IDS_PER_FILTER);
  }
}
