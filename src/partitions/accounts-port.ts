import { type Consistency, type GroupPort, type NodePosition, type WatchPort } from '../group/node-port';
import { encodePositions } from '../group/consistency-token';
import { type LedgerReader } from '../ledger/reader';

interface AccountsPortOptions {
  /** The partitions of the accounts, in ascending order; at least one. */
  readonly partitions: readonly number[];
  /** The state of the whole ledger. */
  readonly ledger: LedgerReader;
  readonly clusterId: () => string;
  readonly port: (partition: number) => GroupPort;
  /** Resolves when the state of a partition is recent enough. */
  readonly waitForPartition: (partition: number, consistency: Consistency, deadlineMs: number) => Promise<void>;
}

/** A port for reading specific accounts. It waits only for the partitions that contain them. */
export class AccountsPort implements WatchPort {
  readonly ledger: LedgerReader;
  /** The last offset in each partition, as of the most recent call of `position`. */
  private reportedOffsets: readonly number[] = [];

  constructor(private readonly options: AccountsPortOptions) {
    this.ledger = options.ledger;
  }

  async barrier(consistency: Consistency, deadlineMs: number): Promise<void> {
    const { partitions, waitForPartition } = this.options;
    // The policy that decides who may read these accounts is in partition 0.
    const needsPolicy =
      consistency.level === 'LINEARIZABLE' && partitions[0] !== 0 && this.ledger.accessPolicy() !== '';
    const required = needsPolicy ? [0, ...partitions] : partitions;
    await Promise.all(required.map((partition) => waitForPartition(partition, consistency, deadlineMs)));
  }

  /** The offset refers to the first of the partitions. The consistency token covers all of them. */
  position(): NodePosition {
    const { partitions, port, clusterId } = this.options;
    const positions = partitions.map((partition) => ({ group: partition, ...port(partition).position() }));
    this.reportedOffsets = positions.map(({ offset }) => offset);
    const indexes = positions.map(({ group, appliedIndex: index }) => ({ group, index }));
    return { ...(positions[0] as NodePosition), token: encodePositions(clusterId(), indexes) };
  }

  /**
   * Resolves when any of the partitions has a record after the position that `position` last returned. The offset
   * argument is ignored.
   */
  async waitForOffset(_offset: number, signal: AbortSignal): Promise<void> {
    const { partitions, port } = this.options;
    const controller = new AbortController();
    const onAbort = (): void => controller.abort(signal.reason);
    signal.addEventListener('abort', onAbort, { once: true });
    try {
      signal.throwIfAborted();
      const waits = partitions.map((partition, i) =>
        port(partition).waitForOffset((this.reportedOffsets[i] ?? -1) + 1, controller.signal),
      );
      await Promise.race(waits);
    } finally {
      signal.removeEventListener('abort', onAbort);
      controller.abort();
    }
  }
}
