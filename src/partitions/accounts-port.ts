import { type Consistency, type GroupPort, type NodePosition, type WatchPort } from '../group/node-port';
import { encodePositions } from '../group/token';
import { type LedgerReader } from '../ledger/reader';

interface AccountsPortOptions {
  /** The partitions of the accounts, in ascending order; at least one. */
  readonly partitions: readonly number[];
  /** The state of the whole ledger. */
  readonly ledger: LedgerReader;
  readonly clusterId: () => string;
  readonly port: (partition: number) => GroupPort;
  /** Resolves when the state of a partition is recent enough. */
  readonly reached: (partition: number, consistency: Consistency, deadlineMs: number) => Promise<void>;
}

/** A port for reading specific accounts. It waits only for the partitions that contain them. */
export class AccountsPort implements WatchPort {
  readonly ledger: LedgerReader;
  /** The last offset in each partition, as of the most recent call of `position`. */
  private told: readonly number[] = [];

  constructor(private readonly options: AccountsPortOptions) {
    this.ledger = options.ledger;
  }

  async barrier(consistency: Consistency, deadlineMs: number): Promise<void> {
    const { partitions, reached } = this.options;
    // The policy that decides who may read these accounts is in partition 0.
    const needsPolicy =
      consistency.level === 'LINEARIZABLE' && partitions[0] !== 0 && this.ledger.accessPolicy() !== '';
    const waited = needsPolicy ? [0, ...partitions] : partitions;
    await Promise.all(waited.map((partition) => reached(partition, consistency, deadlineMs)));
  }

  /** The offset refers to the first of the partitions. The consistency token covers all of them. */
  position(): NodePosition {
    const { partitions, port, clusterId } = this.options;
    const positions = partitions.map((partition) => ({ group: partition, ...port(partition).position() }));
    this.told = positions.map(({ offset }) => offset);
    const indexes = positions.map(({ group, appliedIndex: index }) => ({ group, index }));
    return { ...(positions[0] as NodePosition), token: encodePositions(clusterId(), indexes) };
  }

  /**
   * Resolves when any of the partitions has a record after the position that `position` last returned. The offset
   * argument is ignored.
   */
  async waitForOffset(_offset: number, signal: AbortSignal): Promise<void> {
    const { partitions, port } = this.options;
    const others = new AbortController();
    const end = (): void => others.abort(signal.reason);
    signal.addEventListener('abort', end, { once: true });
    try {
      signal.throwIfAborted();
      const waits = partitions.map((partition, i) =>
        port(partition).waitForOffset((this.told[i] ?? -1) + 1, others.signal),
      );
      await Promise.race(waits);
    } finally {
      signal.removeEventListener('abort', end);
      others.abort();
    }
  }
}
