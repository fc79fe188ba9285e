import { NodeError } from '../../errors/node-error';
import { type Consistency, type GroupPosition, type NodePosition } from '../../group/node-port';
import { type StateVersion } from '../../group/queries/state-queries';
import { type LedgerReader } from '../../ledger/reader';
import { SlotQueue } from '../../platform/slot-queue';
import { pause } from '../../platform/timers';
import { type PartitionSet } from '../partition-set';
import { type CommittedView } from './committed-view';
import { QueryAttempts, resultOf } from './query-attempts';
import { fetchCut, isConsistent, isTemporary } from './recorded-cut';

/**
 * How long a stale read waits for partitions that lag behind the others. After this time, the read uses the lagging
 * partitions as they are.
 */
export const STALE_WAIT_MS = 500;
const RETRY_PAUSE_MS = 20;
/** A replica keeps only 256 recordings for all nodes together, so one caller must not start that many. */
const CUT_LIMITS = { maxRunning: 128, maxRunningPerCaller: 32, maxWaiting: 4096 };
const cutSlots = new WeakMap<PartitionSet, SlotQueue>();

function busyError(): NodeError {
  return new NodeError('OVERLOADED', 'Too many reads of several partitions are waiting; try again.', {
    retryAfterMs: 200,
  });
}

interface RemoteReadOptions {
  readonly set: PartitionSet;
  /** The partitions that are already recent enough. */
  readonly awaited: readonly number[];
  readonly consistency: Consistency;
  readonly remainingMs: () => number;
  readonly newView: () => CommittedView;
  readonly caller?: string | undefined;
}

/** A read of one consistent state of the ledger, made by a node that does not hold every partition. */
export class RemoteRead {
  private readonly attempts: QueryAttempts;
  private readonly awaited: Set<number>;

  constructor(private readonly options: RemoteReadOptions) {
    this.attempts = new QueryAttempts(options.set.source);
    this.awaited = new Set(options.awaited);
  }

  /** Returns the position at which a partition was read, or its current position if it was not read. */
  position(partition: number): NodePosition {
    const port = this.options.set.port(partition);
    const cachedVersion = this.versions().get(partition);
    if (!cachedVersion) return port.position();
    const { appliedIndex, nextOffset } = cachedVersion;
    return { appliedIndex, offset: nextOffset - 1, token: port.tokenFor(appliedIndex) };
  }

  /** Returns the positions of the given partitions and of all partitions that were read. */
  positions(partitions: readonly number[]): readonly GroupPosition[] {
    const groups = new Set([...partitions, ...this.versions().keys()]);
    return Array.from(groups, (group) => ({ group, index: this.position(group).appliedIndex }));
  }

  /**
   * Runs `read` on a consistent state. Resolves to undefined if `read` looked up a transfer that is in flight. Each
   * call reads a newer state.
   */
  async run<T>(read: (reader: LedgerReader) => T): Promise<{ readonly value: T } | undefined> {
    const { attempts } = this;
    const { set, remainingMs } = this.options;
    if (attempts.answered.length > 0) await attempts.fetch(attempts.answered, remainingMs());
    for (let hasConsistentCut = false; ;) {
      const view = this.options.newView();
      const attempt = set.attempt(attempts, () => read(view));
      if (!attempt) {
        await this.fetchMissing();
        hasConsistentCut = false;
      } else if (view.mustWait) return undefined;
      // A dry run is only a prediction, so it may see each partition at a slightly different moment.
      else if (
        hasConsistentCut ||
        attempts.answered.some(({ hasDryRun }) => hasDryRun) ||
        isConsistent(this.versions())
      )
        return { value: resultOf(attempt) };
      else hasConsistentCut = await this.fetchCutInTurn();
    }
  }

  private async fetchMissing(): Promise<void> {
    const { set, consistency, remainingMs } = this.options;
    const { incomplete } = this.attempts;
    const addedPartitions = incomplete
      .map(({ partition }) => partition)
      .filter((partition) => !this.awaited.has(partition));
    if (addedPartitions.length > 0) await set.barrier(addedPartitions, consistency, remainingMs());
    for (const partition of addedPartitions) this.awaited.add(partition);
    await this.attempts.fetch(incomplete, remainingMs());
  }

  private fetchCutInTurn(): Promise<boolean> {
    const { set, caller, remainingMs } = this.options;
    if (caller === undefined) return this.fetchConsistentCut();
    const slots = cutSlots.getOrInsertComputed(
      set,
      () => new SlotQueue({ ...CUT_LIMITS, queueFull: busyError, abandoned: busyError }),
    );
    return slots.runWithin(remainingMs(), () => this.fetchConsistentCut(), caller);
  }

  /** Fetches answers that form a consistent cut. Resolves to false if the caller has to try again. */
  private async fetchConsistentCut(): Promise<boolean> {
    const { set, consistency, remainingMs } = this.options;
    const isStale = consistency.level === 'STALE';
    const staleMs = (): number => Math.min(STALE_WAIT_MS, remainingMs() / 2);
    try {
      await fetchCut(this.attempts.answered, isStale ? staleMs : remainingMs);
      return true;
    } catch (error) {
      if (!isTemporary(error)) throw error;
      // A stale read is answered even if a partition has no leader.
      if (isStale) return true;
      if (remainingMs() <= RETRY_PAUSE_MS) throw error;
      await pause(set.time, RETRY_PAUSE_MS);
      return false;
    }
  }

  private versions(): ReadonlyMap<number, StateVersion> {
    return new Map(
      this.attempts.answered.flatMap(({ partition, known: cachedVersion }) =>
        cachedVersion ? [[partition, cachedVersion]] : [],
      ),
    );
  }
}
