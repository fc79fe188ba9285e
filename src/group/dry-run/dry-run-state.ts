import { runPrefetchSync } from '../../ledger/prefetch';
import type { LedgerReader } from '../../ledger/reader';
import { Rules } from '../../ledger/rules-versions';
import { LedgerState } from '../../ledger/state';
import type { Tables } from '../../ledger/tables/tables';
import { systemClock } from '../../platform/environment';
import { expiryRecords } from '../hold-expiry';
import type { RemoteSpillStore } from './remote-spill-store';

/**
 * A copy of a partition's state. The copy applies batches like the original does, but writes nothing to disk and
 * replicates nothing.
 */
export class DryRunState {
  private readonly state: LedgerState;
  private readonly rules = new Rules();

  constructor(
    private readonly tables: Tables,
    /** Reads spilled transfers from the node. Undefined if all transfers are in memory. */
    private readonly spillStore: RemoteSpillStore | undefined,
  ) {
    this.state = new LedgerState(tables);
  }

  get reader(): LedgerReader {
    return this.state.reader;
  }

  /**
   * Prepares for the next writes. Releases expired holds, as a leader does in the background. Also looks up all ids of
   * the writes in the spill store at once, which is much faster than looking them up one at a time.
   * @param writes a chunk with the writes, which may belong to any partition
   */
  prepare(writes: Buffer): void {
    this.spillStore?.clearCache();
    this.spillStore?.lookUp(this.state.collectIds(writes));
    for (;;) {
      const expiryBatch = expiryRecords(this.reader, this.time());
      if (!expiryBatch) return;
      this.apply(expiryBatch.chunk);
    }
  }

  /** Applies a chunk of records, and returns their outcome rows. */
  apply(chunk: Buffer): Buffer {
    const { spillStore, state, rules } = this;
    if (spillStore) runPrefetchSync(state.prefetch(chunk), (keys) => spillStore.lookUp(keys));
    return rules.apply(state, { time: this.time(), baseOffset: state.nextOffset, kind: 'records' }, chunk);
  }

  /**
   * Returns the timestamp for the next batch, in microseconds. Each batch must have a later timestamp than the previous
   * batch.
   */
  private time(): number {
    return Math.max(systemClock.wallMicros(), this.tables.lastTime + 1);
  }
}
