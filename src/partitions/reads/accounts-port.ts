import { NodeError } from '../../errors/node-error';
import { type Consistency, type NodePosition, type ReadResult, type WatchPort } from '../../group/node-port';
import { type LedgerReader } from '../../ledger/reader';
import { exponentialDelay } from '../../platform/exponential-delay';
import { pause } from '../../platform/timers';
import { type PartitionSet } from '../partition-set';
import { CommittedView } from './committed-view';
import { RemoteRead, STALE_WAIT_MS } from './remote-read';

const MIN_LOOKUP_PAUSE_MS = 2;
const MAX_LOOKUP_PAUSE_MS = 50;

/**
 * Reads some partitions of the ledger as one state. The port waits only for those partitions, and for any partition
 * that decides an in-flight transfer of the accounts being read.
 */
export class AccountsPort implements WatchPort {
  /** The last offset in each partition, as of the most recent read. */
  private reportedOffsets: readonly number[] = [];

  /**
   * Creates a port for the given partitions.
   * @param partitions in ascending order; at least one
   * @param names returns the accounts that are read. Set only if `partitions` was chosen for just these accounts.
   */
  constructor(
    private readonly set: PartitionSet,
    private readonly partitions: readonly number[],
    private readonly names: () => readonly string[] = () => [],
    private readonly newView = () => new CommittedView(set.states),
  ) {}

  async read<T>(
    consistency: Consistency,
    timeoutMs: number,
    read: (reader: LedgerReader) => T,
    caller?: string,
  ): Promise<ReadResult<T>> {
    const { set, partitions } = this;
    const deadline = set.time.now() + timeoutMs;
    const remainingMs = (): number => Math.max(1, deadline - set.time.now());
    // The policy that decides who may read these accounts is in partition 0.
    const needsPolicy =
      consistency.level === 'LINEARIZABLE' && partitions[0] !== 0 && set.reader(0).accessPolicy() !== '';
    await set.barrier(needsPolicy ? [0, ...partitions] : partitions, consistency, timeoutMs);
    if (set.count === 1) return { position: this.position(), value: read(set.reader(0)) };
    if (!set.holdsAll) return this.readRemotely(consistency, remainingMs, read, caller);
    const involvedPartitions = this.involved().filter((partition) => !partitions.includes(partition));
    if (involvedPartitions.length > 0) await set.barrier(involvedPartitions, consistency, remainingMs());
    /** For each partition, the offset up to which this read has already waited. */
    const awaited = new Map<number, number>();
    for (let tries = 0; ; tries++) {
      const pauseMs = exponentialDelay(MIN_LOOKUP_PAUSE_MS, MAX_LOOKUP_PAUSE_MS, tries);
      if (!set.holdsAll) return this.readRemotely(consistency, remainingMs, read, caller);
      const involved = this.involved();
      const lagging = this.lagging(involved, awaited);
      if (lagging.length === 0) {
        const result = this.tryRead(involved, read);
        if (result) return result;
        if (remainingMs() <= pauseMs) throw stillInFlightError();
        await pause(set.time, pauseMs);
      } else if (set.time.now() >= deadline) throw stillLaggingError();
      else await this.catchUp(lagging, awaited, consistency, remainingMs());
    }
  }

  private async readRemotely<T>(
    consistency: Consistency,
    remainingMs: () => number,
    read: (reader: LedgerReader) => T,
    caller?: string,
  ): Promise<ReadResult<T>> {
    const { set, partitions } = this;
    const remote = new RemoteRead({
      set,
      awaited: partitions,
      consistency,
      remainingMs,
      caller,
      newView: this.newView,
    });
    for (let tries = 0; ; tries++) {
      const pauseMs = exponentialDelay(MIN_LOOKUP_PAUSE_MS, MAX_LOOKUP_PAUSE_MS, tries);
      const result = await remote.run(read);
      if (result) {
        const positions = partitions.map((partition) => remote.position(partition));
        this.reportedOffsets = positions.map(({ offset }) => offset);
        const token = set.tokenOf(remote.positions(partitions));
        return { value: result.value, position: { ...(positions[0] as NodePosition), token } };
      }
      if (remainingMs() <= pauseMs + MAX_LOOKUP_PAUSE_MS) throw stillInFlightError();
      await pause(set.time, pauseMs);
    }
  }

  /**
   * Returns the current position. The position's offset refers to the first partition, and the consistency token covers
   * all involved partitions.
   */
  position(involved = this.partitions): NodePosition {
    const { partitions, set } = this;
    const positions = partitions.map((partition) => set.port(partition).position());
    this.reportedOffsets = positions.map(({ offset }) => offset);
    const first = positions[0] as NodePosition;
    return involved.length === 1 ? first : { ...first, token: set.tokenOf(set.appliedPositions(involved)) };
  }

  /**
   * Resolves when any of the partitions has a record that is newer than the most recent read. The offset argument is
   * ignored.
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

  /**
   * Runs `read` once. Returns undefined if `read` looked up a transfer that is in flight, in which case the result or
   * error of `read` is discarded.
   */
  private tryRead<T>(involved: readonly number[], read: (reader: LedgerReader) => T): ReadResult<T> | undefined {
    const view = this.newView();
    try {
      const result = { position: this.position(involved), value: read(view) };
      return view.mustWait ? undefined : result;
    } catch (error) {
      if (!view.mustWait) throw error;
      return undefined;
    }
  }

  /** Returns the partitions whose state determines the balances of the accounts. */
  private involved(): readonly number[] {
    const { set, partitions } = this;
    if (partitions.length === set.count) return partitions;
    const involved = new Set(partitions);
    for (const name of this.names()) {
      const reader = set.reader(set.combinedReader.partitionOf(name));
      // Partition 0 has the commit points of the coordinator's rounds.
      if (reader.rounds.isLocked(name)) involved.add(0);
      const handle = reader.account(name)?.handle ?? 0;
      // A pending credit or a multi-payer transaction may be decided by any partition. A ledger that places ids never
      // ran the older protocols, so another partition can only have a hold here.
      const mayBeIncoming = !set.placesIds || reader.rounds.hasIncomingHolds();
      if (mayBeIncoming && (reader.balance(handle)?.creditsPending ?? 0n) > 0n) return set.all;
      for (const { to, multiPayer } of reader.inFlight.outgoing(handle)) {
        if (multiPayer) return set.all;
        involved.add(to);
      }
    }
    return [...involved];
  }

  /**
   * Returns the partitions whose local replica lacks records that another replica depends on. Adds these dependencies
   * to `awaited`. If a dependency is still missing after the wait, its records were lost in a forced recovery, so the
   * dependency is ignored.
   */
  private lagging(involved: readonly number[], awaited: Map<number, number>): readonly number[] {
    const { set } = this;
    return involved.filter((partition) => {
      const needed = Math.max(...involved.map((other) => set.reader(other).inFlight.dependencies.get(partition) ?? 0));
      if (needed <= Math.max(set.reader(partition).nextOffset, awaited.get(partition) ?? 0)) return false;
      awaited.set(partition, needed);
      return true;
    });
  }

  /**
   * Waits until each lagging replica has the needed records, or has everything that its partition has committed. Under
   * load, the needed records usually arrive much sooner than a full catch-up. The read can then continue before the
   * other replicas advance again.
   */
  private async catchUp(
    lagging: readonly number[],
    needed: ReadonlyMap<number, number>,
    { level }: Consistency,
    timeoutMs: number,
  ): Promise<void> {
    const { set } = this;
    const isStale = level === 'STALE';
    const controller = new AbortController();
    try {
      const applyWaits = lagging.map(async (partition) =>
        set.port(partition).waitForOffset((needed.get(partition) ?? 0) - 1, controller.signal),
      );
      const waitMs = isStale ? Math.min(STALE_WAIT_MS, timeoutMs / 2) : timeoutMs;
      await Promise.race([Promise.all(applyWaits), set.barrier(lagging, { level: 'LINEARIZABLE' }, waitMs)]);
    } catch (error) {
      // A stale read is answered even if this node cannot reach a leader.
      if (!isStale || !(error instanceof NodeError)) throw error;
    } finally {
      controller.abort();
    }
  }
}

function stillInFlightError(): NodeError {
  const message = 'The transfer is in flight between two partitions and may still succeed. Look it up again.';
  return new NodeError('OUTCOME_UNKNOWN', message, { retryAfterMs: 200 });
}

function stillLaggingError(): NodeError {
  const message = 'One partition of the ledger lags behind the others on this node. Try again, or ask another node.';
  return new NodeError('STALE_READ', message, { retryAfterMs: 200 });
}
