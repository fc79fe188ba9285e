import { type Consistency, type NodePosition, type WatchPort } from '../group/node-port';
import { type LedgerReader } from '../ledger/reader';
import { type PartitionSet } from './partition-set';

/** A port for reading specific accounts. It waits only for the partitions that contain them. */
export class AccountsPort implements WatchPort {
  /** The last offset in each partition, as of the most recent call of `position`. */
  private reportedOffsets: readonly number[] = [];

  /** @param partitions the partitions of the accounts, in ascending order; at least one */
  constructor(
    private readonly set: PartitionSet,
    private readonly partitions: readonly number[],
  ) {}

  get reader(): LedgerReader {
    return this.set.wholeReader;
  }

  barrier(consistency: Consistency, deadlineMs: number): Promise<void> {
    const { partitions } = this;
    // The policy that decides who may read these accounts is in partition 0.
    const needsPolicy =
      consistency.level === 'LINEARIZABLE' && partitions[0] !== 0 && this.reader.accessPolicy() !== '';
    return this.set.barrier(needsPolicy ? [0, ...partitions] : partitions, consistency, deadlineMs);
  }

  /** The offset refers to the first of the partitions. The consistency token covers all of them. */
  position(): NodePosition {
    const { partitions, set } = this;
    const positions = partitions.map((partition) => set.port(partition).position());
    this.reportedOffsets = positions.map(({ offset }) => offset);
    const first = positions[0] as NodePosition;
    if (positions.length === 1) return first;
    const indexes = partitions.map((group, i) => ({ group, index: positions[i]?.appliedIndex ?? 0 }));
    return { ...first, token: set.tokenOf(indexes) };
  }

  /**
   * Resolves when any of the partitions has a record after the position that `position` last returned. The offset
   * argument is ignored.
   */
  async waitForOffset(_offset: number, signal: AbortSignal): Promise<void> {
    const controller = new AbortController();
    const onAbort = (): void => controller.abort(signal.reason);
    signal.addEventListener('abort', onAbort, { once: true });
    try {
      signal.throwIfAborted();
      const waits = this.partitions.map((partition, i) =>
        this.set.port(partition).waitForOffset((this.reportedOffsets[i] ?? -1) + 1, controller.signal),
      );
      await Promise.race(waits);
    } finally {
      signal.removeEventListener('abort', onAbort);
      controller.abort();
    }
  }
}
