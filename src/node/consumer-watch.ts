/** Measures how long records have been waiting for named consumers and webhooks, for health and the metrics. */
import { NodeError } from '../errors/node-error';
import type { GroupRuntime } from '../group/group-runtime';
import { type ConsumerPositions, firstUnprocessed } from '../ledger/metadata/position-table';
import { errorText } from '../platform/error-text';
import type { Backend } from '../service/backend';
import type { StepBudget } from '../service/deadline';
import { ApiError } from '../service/errors';
import { queryPartitions } from '../service/streams/streams';
import { unprocessedAgeMs } from '../service/streams/unprocessed-age';

/** The oldest unprocessed record of a consumer in one partition. */
export interface WaitingRecord {
  readonly positions: ConsumerPositions;
  readonly partition: number;
  readonly ageMs: number;
}

interface Measurement extends WaitingRecord {
  /** The consumer's position at the time. */
  readonly offset: number | undefined;
  /** Monotonic time in milliseconds. */
  readonly at: number;
}

const READ_BUDGET: StepBudget = { stepMs: 5_000, graceMs: 1_000 };
/** For this long, a measurement still counts although the consumer has moved on. */
const RECENT_MS = 5_000;

/** Each node measures the partitions that it leads, and only when it is asked, so an idle node stays idle. */
export class ConsumerWatch {
  /** An unexpected error of the last measuring, such as one of the disk. It must not make health and the metrics fail. */
  failure: string | undefined;
  private measurements: readonly Measurement[] = [];
  private running: Promise<void> | undefined;

  constructor(private readonly node: Backend) {}

  /**
   * Measures again, or joins the measuring that is under way. It reads the disk, so limit the wait.
   * @param groups the groups on this node
   */
  measure(groups: readonly GroupRuntime[]): Promise<void> {
    return (this.running ??= this.measureAll(groups).finally(() => (this.running = undefined)));
  }

  /** Returns the oldest record of each consumer for which one is waiting, according to the last measuring. */
  oldest(): WaitingRecord[] {
    const { catalog } = this.node.ledger.reader;
    const oldest = new Map<ConsumerPositions, WaitingRecord>();
    for (const { positions: measured, partition, ageMs: ageThen, offset, at } of this.measurements) {
      const positions = catalog.consumer(measured.consumer, measured.stream);
      const sinceMs = performance.now() - at;
      if (!positions || (positions.offsets[partition] !== offset && sinceMs > RECENT_MS)) continue;
      const ageMs = ageThen + sinceMs;
      if (ageMs > (oldest.get(positions)?.ageMs ?? 0)) oldest.set(positions, { positions, partition, ageMs });
    }
    return [...oldest.values()];
  }

  private async measureAll(groups: readonly GroupRuntime[]): Promise<void> {
    const { catalog } = this.node.ledger.reader;
    const lagging = groups.flatMap(({ id: group, replica, records: { firstOffset }, machine: { nextOffset } }) => {
      if (!replica.isLeader) return [];
      // A group that the catalog lacks is group 0, or belongs to a stream that has just been deleted.
      const listed = group === 0 ? { stream: '', partition: 0 } : catalog.group(group);
      if (!listed) return [];
      const range = { group, partition: listed.partition, firstOffset, nextOffset };
      return catalog
        .consumers(listed.stream)
        .filter((positions) => firstUnprocessed(positions, range.partition, firstOffset) < nextOffset)
        .map((positions) => ({ positions, range }));
    });
    let failure: string | undefined;
    const measured = await queryPartitions(lagging, async ({ positions, range }): Promise<Measurement[]> => {
      const { partition } = range;
      const offset = positions.offsets[partition];
      try {
        const ageMs = await unprocessedAgeMs(this.node, positions, range, READ_BUDGET);
        return ageMs === 0 ? [] : [{ positions, partition, ageMs, offset, at: performance.now() }];
      } catch (error) {
        // Other checks report why a partition is unavailable. Meanwhile, its last measurement stands.
        if (!(error instanceof NodeError || error instanceof ApiError)) failure ??= errorText(error);
        return this.measurements.filter((last) => last.positions === positions && last.partition === partition);
      }
    });
    this.measurements = measured.flat();
    this.failure = failure;
  }
}
