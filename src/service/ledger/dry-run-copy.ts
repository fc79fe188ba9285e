/** Applies a series of writes to a copy of the state, which is then discarded. */
import { dryRunCommands } from '../../partitions/ledger-dry-run';
import {
  balancesOf,
  type DryRunResult,
  dryRunBatch,
  type DryRunItems,
  handlesIn,
  splitOutcomes,
  stateBefore,
  type StateBeforeDryRun,
} from './dry-run-batch';
import { type DryRunState } from '../../group/dry-run/dry-run-state';
import { type Limits } from '../../group/limits';
import { type Command } from '../../ledger/commands/commands';
import { localHandle, partitionOfHandle } from '../../placement/account-placement';
import { PartitionedReader } from '../../partitions/ledger-reader';
import { chunkOf } from '../../partitions/requests';
import { withReleases } from './delayed-refunds';
import { ItemError } from './item-error';
import { type ReadPosition } from './reads';
import { checkCount, mergeOutcomes } from '../encode';

const INITIAL_CAPACITY = 1024;

export class DryRunCopy {
  private readonly reader: PartitionedReader;
  private readonly before: StateBeforeDryRun;
  private readonly touched = new TouchedAccounts();
  private reported = 0;

  constructor(
    private readonly partitions: readonly DryRunState[],
    private readonly limits: Limits,
    /** Position of the state that was copied. */
    private readonly position: ReadPosition,
  ) {
    const readers = partitions.map(({ reader }) => reader);
    this.reader = new PartitionedReader({ partitionCount: readers.length, reader: (number) => readers[number]! });
    this.before = stateBefore(readers);
  }

  /**
   * Applies the next batch of writes. The batch sees the effects of earlier batches. Throws an ApiError, without
   * applying anything, if the batch exceeds the limits.
   */
  applyBatch(items: DryRunItems): DryRunResult {
    checkCount(items.accounts.length + items.transfers.length, this.limits, 'transfers');
    const { partitions, reader } = this;
    const batch = dryRunBatch(items, reader, this.limits);
    const candidates: readonly (Command | ItemError)[] = [...batch.openings, ...batch.commands];
    const commands = candidates.filter((item): item is Command => !(item instanceof ItemError));
    const plan = withReleases(commands, reader);
    const chunk = plan?.commands.length ? chunkOf(plan.commands) : batch.chunk;
    if (chunk) for (const partition of partitions) partition.prepare(chunk);
    const results = dryRunCommands(plan?.commands ?? commands, partitions, reader);
    const outcomes = mergeOutcomes(candidates, plan?.outcomesOf(results) ?? results, 'transfers');
    for (const handle of handlesIn(outcomes)) this.touched.add(handle);
    return { ...splitOutcomes(batch, outcomes, this.before), balances: [], position: this.position };
  }

  /** Returns the next page of balances of the affected accounts, or undefined after the last page. */
  nextBalances(): DryRunResult | undefined {
    const { touched, reported, reader, before, position } = this;
    if (reported >= touched.count) return undefined;
    this.reported = Math.min(reported + this.limits.pageItems, touched.count);
    const balances = balancesOf(touched.between(reported, this.reported), reader, before);
    return { accounts: [], transfers: [], groups: [], balances, position };
  }
}

/**
 * A set of handles in insertion order. It uses nine bytes per existing account at most, however large the dry run is.
 */
class TouchedAccounts {
  private handlesInOrder = new Float64Array(INITIAL_CAPACITY);
  /** Whether each account is in the set. There is one array per partition, with one byte per local handle. */
  private readonly seenFlags: Uint8Array[] = [];
  private handleCount = 0;

  get count(): number {
    return this.handleCount;
  }

  add(handle: number): void {
    const [partition, local] = [partitionOfHandle(handle), localHandle(handle)];
    let seenFlags = this.seenFlags[partition] ?? new Uint8Array(0);
    if (local >= seenFlags.length) {
      const larger = new Uint8Array(Math.max(local + 1, seenFlags.length * 2));
      larger.set(seenFlags);
      this.seenFlags[partition] = seenFlags = larger;
    }
    if (seenFlags[local] === 1) return;
    seenFlags[local] = 1;
    if (this.handleCount === this.handlesInOrder.length) {
      const larger = new Float64Array(this.handlesInOrder.length * 2);
      larger.set(this.handlesInOrder);
      this.handlesInOrder = larger;
    }
    this.handlesInOrder[this.handleCount++] = handle;
  }

  between(from: number, to: number): Float64Array {
    return this.handlesInOrder.subarray(from, to);
  }
}
