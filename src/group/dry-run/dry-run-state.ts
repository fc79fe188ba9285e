import { invariant } from '../../ledger/invariant';
import { OUTCOME_ROW_BYTES } from '../../ledger/commands/outcome-row';
import type { LedgerReader } from '../../ledger/reader';
import type { ArchivedRow, RowArchive } from '../../ledger/tables/row-archive';
import { Rules } from '../../ledger/rules-versions';
import { LedgerState } from '../../ledger/state';
import type { Tables } from '../../ledger/tables/tables';
import { expiryRecords } from '../hold-expiry';
import type { DryRunSetup } from './dry-run-protocol';

const MICROS_PER_MILLI = 1_000;

/** A copy of a node's state that applies batches like the original, but nothing is written or replicated. */
export class DryRunState {
  private readonly state: LedgerState;
  private readonly rules = new Rules();

  constructor(
    private readonly tables: Tables,
    /** Looks up archived rows by their ids. */
    private readonly lookUp: (ids: Uint32Array) => Promise<readonly ArchivedRow[]>,
  ) {
    this.state = new LedgerState(tables);
  }

  /**
   * Returns a stub for the archive, which is not copied. The stub is never read, because all archived rows that a batch
   * needs are looked up before the batch is applied.
   */
  static archiveOf({ archived, chain }: Pick<DryRunSetup, 'archived' | 'chain'>): RowArchive | undefined {
    if (archived === 0) return undefined;
    const notCopied = (): never =>
      invariant(false, 'A dry run looks up archived rows before it applies a batch.') as never;
    return { rows: archived, chain, readRow: notCopied, readExtras: notCopied, findRows: notCopied };
  }

  get reader(): LedgerReader {
    return this.state.reader;
  }

  get nextOffset(): number {
    return this.state.nextOffset;
  }

  /** Applies a chunk of `count` records, and resolves to their outcome rows. */
  async apply(chunk: Buffer, count: number): Promise<Buffer> {
    await this.expireHolds();
    const rows = await this.applyBatch(chunk, count);
    invariant(rows.length === count * OUTCOME_ROW_BYTES, 'Each record has one outcome.');
    return rows;
  }

  /** Releases expired holds before each batch, as a leader does in the background. */
  private async expireHolds(): Promise<void> {
    for (;;) {
      const expired = expiryRecords(this.reader, this.time());
      if (!expired) return;
      await this.applyBatch(expired.chunk, expired.count);
    }
  }

  private async applyBatch(chunk: Buffer, count: number): Promise<Buffer> {
    const { state, tables, rules } = this;
    if (tables.transfers.rows.first > 0) state.preload(await this.lookUp(state.collectIds(chunk)));
    const batch = { time: this.time(), baseOffset: state.nextOffset, kind: 'records', count } as const;
    return rules.apply(state, batch, chunk);
  }

  /** Returns the timestamp for the next batch, in microseconds. It must be later than that of the previous batch. */
  private time(): number {
    return Math.max(Date.now() * MICROS_PER_MILLI, this.tables.lastTime + 1);
  }
}
