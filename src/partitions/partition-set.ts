import { decodePositions, encodePositions, invalidTokenError } from '../placement/consistency-token';
import { type Consistency, type GroupPort, type GroupPosition } from '../group/node-port';
import { type LedgerReader } from '../ledger/reader';
import { PartitionedReader, type PartitionStates } from './ledger-reader';
import { type Timeouts } from '../platform/timers';
import { type Attempt, QueryAttempts, resultOf } from './reads/query-attempts';
import { RecentAccounts } from './reads/recent-accounts';
import { type RulesSource, ServedRules } from './served-rules';

/** How a node reaches the partitions of the ledger. */
export interface PartitionSource extends RulesSource {
  /** The number of partitions. It is 1 until the node belongs to a cluster. */
  readonly partitionCount: number;
  readonly clusterId: string;
  /** Returns a partition, which need not be on this node. Throws a NodeError if it is not available. */
  port(partition: number): GroupPort;
  /** False if this node reads some partitions from other nodes. This can change at any time. */
  readonly holdsAll?: boolean;
  /**
   * Whether this node has a replica of the partition. If not, the partition's `reader` cannot read accounts or
   * transfers.
   */
  holds?(partition: number): boolean;
  /** Whether the partition has a ledger, as far as this node knows. If this method is omitted, `reader` is asked. */
  hasLedgers?(partition: number): boolean;
}

/** The partitions of a ledger. Also handles the positions and consistency tokens that cover several partitions. */
export class PartitionSet {
  /** A view of all partitions in which account handles are global. */
  readonly combinedReader: PartitionedReader;
  /** The per-partition states that `combinedReader` reads from. */
  readonly states: PartitionStates;
  readonly recentAccounts = new RecentAccounts(
    (partition, nextOffset) => this.port(partition).hasSameAccountsAs?.(nextOffset) === true,
  );
  readonly servedRules: ServedRules = new ServedRules(this);
  private allHaveLedgers = false;
  private isKnownToClaim = false;
  /** The ledgers that each partition is known to have. */
  private readonly ledgerCodes: (Set<string> | undefined)[] = [];
  /** The answers fetched from other nodes for the current read. Set only while an attempt at that read is running. */
  attempts: QueryAttempts | undefined;

  constructor(
    readonly source: PartitionSource,
    readonly time: Timeouts,
  ) {
    this.states = {
      get partitionCount() {
        return source.partitionCount;
      },
      reader: (partition) => this.reader(partition),
      onUnknownPlacement: () => source.onUnknownPlacement?.(),
      hasUniqueIds: () => this.hasOnlyClaimedIds,
      lacksAnswers: (partition) => this.attempts?.incomplete.some((one) => one.partition === partition) === true,
    };
    this.combinedReader = new PartitionedReader(this.states);
  }

  get holdsAll(): boolean {
    return this.source.holdsAll !== false;
  }

  /** Whether it is known that every id that is used outside its home partition has a claim. */
  get hasOnlyClaimedIds(): boolean {
    return (this.isKnownToClaim ||= this.source.reader(0).inFlight.hasOnlyClaimedIds(this.source.clusterId));
  }

  get placesIds(): boolean {
    return this.count > 1 && this.combinedReader.placesIds();
  }

  get count(): number {
    return this.source.partitionCount;
  }

  get all(): readonly number[] {
    return Array.from({ length: this.count }, (_, partition) => partition);
  }

  /** The state of the whole ledger. A single partition is read directly, because its handles are already global. */
  get wholeReader(): LedgerReader {
    return this.count === 1 ? this.source.reader(0) : this.combinedReader;
  }

  port(partition: number): GroupPort {
    return this.source.port(partition);
  }

  reader(partition: number): LedgerReader {
    return this.attempts ? this.attempts.reader(partition) : this.source.reader(partition);
  }

  /** Calls `read` once. During the call, all readers of this set answer from the data that `attempts` has fetched. */
  attempt<T>(attempts: QueryAttempts, read: () => T): Attempt<T> | undefined {
    this.attempts = attempts;
    try {
      return attempts.attempt(read);
    } finally {
      this.attempts = undefined;
    }
  }

  /** Calls `read`, and fetches the data that it needs from other nodes. See `Ledger.lookUp`. */
  async lookUp<T>(timeoutMs: number, read: () => T): Promise<T> {
    if (this.holdsAll) return read();
    const { time, recentAccounts } = this;
    const deadline = time.now() + timeoutMs;
    const attempts = new QueryAttempts(this.source, recentAccounts);
    recentAccounts.expire(time.now());
    for (;;) {
      const attempt = this.attempt(attempts, read);
      if (attempt) return resultOf(attempt);
      await attempts.fetch(attempts.incomplete, deadline - time.now());
    }
  }

  /** Fetches all the data that `touch` reads in one go. See `Ledger.prefetch`. */
  prefetch(touch: (reader: PartitionedReader) => void): void {
    if (!this.attempts) return;
    touch(this.combinedReader);
    this.attempts.endIfIncomplete();
  }

  /** Whether partition 0 has a ledger while another partition has none, as in the first moments of a cluster. */
  lacksFirstLedger(): boolean {
    if (this.allHaveLedgers) return false;
    const hasLedgers = (partition: number): boolean =>
      this.source.hasLedgers?.(partition) ?? this.reader(partition).ledgers().length > 0;
    this.allHaveLedgers = this.all.every(hasLedgers);
    return !this.allHaveLedgers && hasLedgers(0);
  }

  /** Whether this node knows, without asking another node, that the partition has the ledger. */
  hasLedger(partition: number, code: string): boolean {
    if (this.ledgerCodes[partition]?.has(code) === true) return true;
    const isFound =
      this.source.holds?.(partition) !== false && this.source.reader(partition).ledger(code) !== undefined;
    if (isFound) this.noteLedger(partition, code);
    return isFound;
  }

  noteLedger(partition: number, code: string): void {
    (this.ledgerCodes[partition] ??= new Set()).add(code);
  }

  appliedPositions(partitions = this.all): readonly GroupPosition[] {
    return partitions.map((group) => ({ group, index: this.port(group).position().appliedIndex }));
  }

  /** Returns a consistency token that covers all the positions. `positions` must not be empty. */
  tokenOf(positions: readonly GroupPosition[]): string {
    const [first] = positions;
    if (first && positions.length === 1) return this.port(first.group).tokenFor(first.index);
    return encodePositions(this.source.clusterId, newestOf(positions));
  }

  /**
   * Waits until these partitions are recent enough. If a consistency token does not cover a partition, there is no wait
   * for that partition.
   */
  async barrier(partitions: readonly number[], consistency: Consistency, timeoutMs: number): Promise<void> {
    if (this.count === 1) return this.port(0).barrier(consistency, timeoutMs);
    const ports = partitions.map((partition) => this.port(partition));
    if (consistency.level === 'AT_LEAST') {
      const positions = this.positionsIn(consistency.token).filter(({ group }) => partitions.includes(group));
      return this.reach(positions, timeoutMs);
    }
    await Promise.all(ports.map((port) => port.barrier(consistency, timeoutMs)));
  }

  /** Waits until this node has applied everything that any partition has committed. */
  catchUp(timeoutMs: number): Promise<void> {
    return this.barrier(this.all, { level: 'LINEARIZABLE' }, timeoutMs);
  }

  /** Waits until this node has applied the logs up to these positions. */
  async reach(positions: readonly GroupPosition[], timeoutMs: number): Promise<void> {
    const waits = newestOf(positions).map(async ({ group, index }) => {
      const port = this.port(group);
      await port.barrier({ level: 'AT_LEAST', token: port.tokenFor(index) }, timeoutMs);
    });
    await Promise.all(waits);
  }

  private positionsIn(token: string): readonly GroupPosition[] {
    const positions = decodePositions(this.source.clusterId, token);
    if (typeof positions === 'string') {
      throw invalidTokenError('consistency.token', `The AT_LEAST read is impossible: ${positions}.`);
    }
    const foreignPosition = positions.find(({ group }) => group >= this.count);
    if (!foreignPosition) return positions;
    const message = `The token belongs to group ${foreignPosition.group}, which is not a partition of the ledger.`;
    throw invalidTokenError('consistency.token', message);
  }
}

/** Keeps the highest position in each partition. */
function newestOf(positions: readonly GroupPosition[]): readonly GroupPosition[] {
  const newest = new Map<number, number>();
  for (const { group, index } of positions) newest.set(group, Math.max(index, newest.get(group) ?? 0));
  return Array.from(newest, ([group, index]) => ({ group, index }));
}
