/** Reads the events of all partitions between two cursors, merged by the times of their records. */
import { type Ledger } from '../../partitions/ledger';
import { type Budget, remainingWorkMs } from '../deadline';
import { type IndexedRange } from './account-index';
import { type EventMessage } from './event-content';
import { type PositionRange, offsetOf, positionOf } from './event-cursor';
import { eventsNotRetained } from './event-start';
import { type PlacedEvent } from './page-events';
import { PartitionScan, type ScanOptions } from './partition-scan';

/** Bytes of records that are read ahead, in all partitions together. */
const READ_AHEAD_BYTES = 256 * 1024;
/** A page ends once its events have about this size. */
export const MAX_PAGE_BYTES = 1024 * 1024;
/** Even a busy node takes this many steps after it has read a page of each partition, so that every page makes progress. */
const MIN_STEPS = 8;

export interface MergedEvent extends Pick<PlacedEvent, 'event' | 'bytes'> {
  readonly partition: number;
  /** For each partition, the position at which the later events begin. */
  readonly positions: readonly number[];
}

interface MergeOptions extends Pick<ScanOptions, 'accounts' | 'newestFirst' | 'budget' | 'buffer'> {
  readonly indexes?: readonly IndexedRange[] | undefined;
  readonly readAheadBytes?: number;
}

export class MergedLogs {
  /** For each partition, the border between what has been read and what has not. */
  readonly positions: number[];
  private readonly scans: readonly PartitionScan[];

  constructor(
    ledger: Ledger,
    { starts, ends }: PositionRange,
    private readonly options: MergeOptions,
  ) {
    const { indexes, newestFirst, readAheadBytes = READ_AHEAD_BYTES } = options;
    this.positions = [...(newestFirst ? ends : starts)];
    this.scans = starts.map((start, partition) => {
      const end = ends[partition]!;
      return new PartitionScan(ledger, partition, offsetOf(start), start < end ? offsetOf(end - 1) + 1 : 0, {
        ...options,
        index: indexes?.[partition],
        pageBytes: Math.ceil(readAheadBytes / starts.length),
        notRetained: () => eventsNotRetained(partition),
      });
    });
  }

  get hasMore(): boolean {
    return this.scans.some((scan) => !scan.isDone);
  }

  /**
   * @param select returns what the reader gets of an event, if anything
   * @param deadline the page ends at this time of `performance.now`, even if it is empty
   */
  async nextPage(
    select: (event: EventMessage) => EventMessage | undefined,
    pageSize: number,
    deadline: number,
  ): Promise<MergedEvent[]> {
    const page: MergedEvent[] = [];
    for (let bytes = 0, steps = 0; page.length < pageSize && bytes < MAX_PAGE_BYTES; steps++) {
      const partition = this.nextPartition();
      const scan = this.scans[partition];
      if (!scan || (steps >= MIN_STEPS + 2 * this.scans.length && performance.now() > deadline)) break;
      if (!scan.record) {
        await scan.load();
        this.catchUpWithScan(partition);
        continue;
      }
      const events = scan.events();
      const placed = this.take(partition, events instanceof Promise ? await events : events);
      const event = placed && select(placed.event);
      if (!event) continue;
      const positions = this.positions.map((position, i) =>
        i === partition ? Math.max(position, placed.next) : position,
      );
      page.push({ event, bytes: placed.bytes, partition, positions });
      bytes += placed.bytes;
    }
    return page;
  }

  /** Advances past the next event of the partition's current record, and past the record if it has no more. */
  private take(partition: number, events: readonly PlacedEvent[]): PlacedEvent | undefined {
    const { newestFirst } = this.options;
    const position = this.positions[partition]!;
    const placed = newestFirst
      ? events.findLast(({ next }) => next <= position)
      : events.find(({ next }) => next > position);
    if (placed && (newestFirst ? placed !== events[0] : offsetOf(placed.next) === offsetOf(position))) {
      this.positions[partition] = newestFirst ? placed.next - 1 : placed.next;
    } else {
      this.scans[partition]!.advance();
      this.catchUpWithScan(partition);
    }
    return placed;
  }

  private catchUpWithScan(partition: number): void {
    const [position, { offset }] = [this.positions[partition]!, this.scans[partition]!];
    this.positions[partition] = this.options.newestFirst
      ? Math.min(position, positionOf(offset + 1))
      : Math.max(position, positionOf(offset));
  }

  /** Returns a partition whose next record is unknown, or else the one whose record is next, or -1 at the end. */
  private nextPartition(): number {
    const { newestFirst } = this.options;
    let [next, nextTime] = [-1, newestFirst ? -Infinity : Infinity];
    for (let partition = 0; partition < this.scans.length; partition++) {
      const { isDone, record } = this.scans[partition]!;
      if (isDone) continue;
      if (!record) return partition;
      if (newestFirst ? record.timestamp < nextTime : record.timestamp >= nextTime) continue;
      next = partition;
      nextTime = record.timestamp;
    }
    return next;
  }
}

/** Asks the leaders, because the order would otherwise depend on which of this node's replicas is ahead. */
export function endsOf(ledger: Ledger, budget: Budget): Promise<number[]> {
  return Promise.all(
    Array.from({ length: ledger.partitionCount }, async (_, partition) =>
      positionOf(await ledger.partition(partition).leaderOffset(remainingWorkMs(budget))),
    ),
  );
}
