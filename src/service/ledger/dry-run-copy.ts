/** Applies a series of writes to a copy of the state, which is then discarded. */
import {
  balancesOf,
  type DryRunResult,
  dryRunBatch,
  type DryRunItems,
  handlesIn,
  outcomesOf,
  splitOutcomes,
  stateBefore,
  type StateBefore,
} from './dry-run-batch';
import { type DryRunState } from '../../group/dry-run/dry-run-state';
import { type Limits } from '../../group/limits';
import { type ReadPosition } from './reads';
import { checkCount } from './submit-items';

const INITIAL_CAPACITY = 1024;

export class DryRunCopy {
  private readonly before: StateBefore;
  private readonly touched = new TouchedAccounts();
  private reported = 0;

  constructor(
    private readonly copy: DryRunState,
    private readonly limits: Limits,
    /** Position of the state that was copied. */
    private readonly position: ReadPosition,
  ) {
    this.before = stateBefore(copy.nextOffset, copy.reader.counts().accounts);
  }

  /**
   * Applies the next batch of writes, which sees the effects of the earlier ones. Rejects with an ApiError, without
   * applying anything, if the batch exceeds the limits.
   */
  async applyBatch(items: DryRunItems): Promise<DryRunResult> {
    checkCount(items.accounts.length + items.transfers.length, this.limits, 'transfers');
    const batch = dryRunBatch(items, this.copy.reader, this.limits);
    const rows = batch.chunk ? await this.copy.apply(batch.chunk, batch.records) : Buffer.alloc(0);
    const outcomes = outcomesOf(batch, rows);
    for (const handle of handlesIn(outcomes)) this.touched.add(handle);
    return { ...splitOutcomes(batch, outcomes, this.before), balances: [], position: this.position };
  }

  /** Returns the next page of balances of the affected accounts, or undefined after the last page. */
  nextBalances(): DryRunResult | undefined {
    const { touched, reported, copy, before, position } = this;
    if (reported >= touched.count) return undefined;
    this.reported = Math.min(reported + this.limits.pageItems, touched.count);
    const balances = balancesOf(touched.between(reported, this.reported), copy.reader, before);
    return { accounts: [], transfers: [], groups: [], balances, position };
  }
}

/** A set of handles in insertion order. It uses five bytes per existing account, however large the dry run is. */
class TouchedAccounts {
  private order = new Uint32Array(INITIAL_CAPACITY);
  private isKnown = new Uint8Array(INITIAL_CAPACITY);
  private used = 0;

  get count(): number {
    return this.used;
  }

  add(handle: number): void {
    if (handle >= this.isKnown.length) {
      const larger = new Uint8Array(Math.max(handle + 1, this.isKnown.length * 2));
      larger.set(this.isKnown);
      this.isKnown = larger;
    }
    if (this.isKnown[handle] === 1) return;
    this.isKnown[handle] = 1;
    if (this.used === this.order.length) {
      const larger = new Uint32Array(this.order.length * 2);
      larger.set(this.order);
      this.order = larger;
    }
    this.order[this.used++] = handle;
  }

  between(from: number, to: number): Uint32Array {
    return this.order.subarray(from, to);
  }
}
