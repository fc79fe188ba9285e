/** Applies a series of writes to a copy of the state, which is then discarded. */
import {
  balancesOf,
  type DryRunAnswer,
  dryRunBatch,
  type DryRunItems,
  handlesIn,
  outcomesOf,
  shownOutcomes,
  stateBefore,
  type StateBefore,
} from './dry-run-batch';
import { type DryRunState } from '../group/dry-run/dry-run-state';
import { type Limits } from '../group/limits';
import { type ReadPosition } from './reads';
import { checkCount } from './submit-items';

const FIRST_HANDLES = 1024;

export class DryRunCopy {
  private readonly before: StateBefore;
  private readonly touched = new TouchedAccounts();
  private told = 0;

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
  async take(items: DryRunItems): Promise<DryRunAnswer> {
    checkCount(items.accounts.length + items.transfers.length, this.limits, 'transfers');
    const batch = dryRunBatch(items, this.copy.reader, this.limits);
    const rows = batch.chunk ? await this.copy.apply(batch.chunk, batch.records) : Buffer.alloc(0);
    const outcomes = outcomesOf(batch, rows);
    for (const handle of handlesIn(outcomes)) this.touched.add(handle);
    return { ...shownOutcomes(batch, outcomes, this.before), balances: [], position: this.position };
  }

  /** Returns the next page of balances of the affected accounts, or undefined after the last page. */
  nextBalances(): DryRunAnswer | undefined {
    const { touched, told, copy, before, position } = this;
    if (told >= touched.count) return undefined;
    this.told = Math.min(told + this.limits.pageItems, touched.count);
    const balances = balancesOf(touched.between(told, this.told), copy.reader, before);
    return { accounts: [], transfers: [], groups: [], balances, position };
  }
}

/** A set of handles in insertion order. It uses five bytes per existing account, however large the dry run is. */
class TouchedAccounts {
  private order = new Uint32Array(FIRST_HANDLES);
  private isKnown = new Uint8Array(FIRST_HANDLES);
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
