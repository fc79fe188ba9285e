import { type DeliveryWindow, FixedWindow, PacedWindow } from './delivery-window';

/**
 * How long a revoked partition waits for a silent member that does not confirm assignments. Such a member may have
 * stopped without reporting its last records.
 */
export const UNCONFIRMED_RELEASE_MS = 30_000;

export interface MemberProgressOptions {
  /** Whether the member says when it has stopped processing revoked partitions. */
  readonly confirmsAssignments: boolean;
  /** Monotonic clock in milliseconds. */
  readonly now: () => number;
}

interface Revocation {
  /** Number of the first assignment without the partition. */
  readonly assignment: number;
  readonly at: number;
  /** The value that `processedCount` has once the member has processed all that was sent before that assignment. */
  readonly processedCount: number;
}

interface PartitionProgress {
  /** Offset after the last record that was sent. */
  nextOffset: number;
  /** Offsets of the records that were sent, but have not been reported as processed. */
  readonly unprocessed: number[];
  revocation?: Revocation;
  readonly release: () => void;
}

/**
 * Compares what a member of a named consumer was sent with what it has reported. This determines whether it may be sent
 * more, when a revoked partition may go to another member, and for how long the member has been stalled.
 */
export class MemberProgress {
  private readonly partitions = new Map<number, PartitionProgress>();
  private readonly window: DeliveryWindow;
  private unprocessedCount = 0;
  private processedCount = 0;
  private confirmedAssignment = 0;
  /** When the member last reported progress, or was sent a record while it had none. */
  private progressAt: number;

  constructor(private readonly options: MemberProgressOptions) {
    this.progressAt = options.now();
    this.window = options.confirmsAssignments ? new FixedWindow() : new PacedWindow(options.now());
  }

  /** Starts to track a partition. `release` is called once it is revoked and the member has stopped processing it. */
  assign(partition: number, nextOffset: number, release: () => void): void {
    this.partitions.set(partition, { nextOffset, unprocessed: [], release });
  }

  /** Notes that the assignment with this number takes the partition from the member. */
  revoke(partition: number, assignment: number): void {
    const processedCount = this.processedCount + this.unprocessedCount;
    this.partitions.get(partition)!.revocation = { assignment, at: this.options.now(), processedCount };
  }

  hasRoom(partition?: number): boolean {
    const isFirst = partition !== undefined && this.partitions.get(partition)?.unprocessed.length === 0;
    return this.window.hasRoom(this.options.now(), isFirst);
  }

  /** Counts the next record of an assigned partition as sent. Give its offset if the offsets can have gaps. */
  sent(partition: number, bytes: number, offset = this.partitions.get(partition)!.nextOffset): void {
    if (this.unprocessedCount === 0) this.progressAt = this.options.now();
    const progress = this.partitions.get(partition)!;
    progress.unprocessed.push(offset);
    progress.nextOffset = offset + 1;
    this.unprocessedCount += 1;
    this.window.add(partition, bytes);
  }

  /** Counts the records before `nextOffset` as processed. Repeating a position is not progress. */
  done(partition: number, nextOffset: number): void {
    const progress = this.partitions.get(partition);
    if (!progress) return;
    let count = 0;
    while ((progress.unprocessed[count] ?? Infinity) < nextOffset) count++;
    if (count === 0) return;
    this.remove(partition, progress, count);
    this.processedCount += count;
    this.progressAt = this.options.now();
  }

  confirm(assignment: number): void {
    this.confirmedAssignment = Math.max(this.confirmedAssignment, assignment);
  }

  /** Releases the revoked partitions that the member has stopped processing. */
  releaseStopped(): void {
    for (const [partition, progress] of this.partitions) {
      if (!this.hasStopped(progress)) continue;
      this.remove(partition, progress, progress.unprocessed.length);
      this.partitions.delete(partition);
      progress.release();
    }
  }

  /** Returns for how many milliseconds a report or a confirmation has been due. */
  stalledMs(): number {
    const now = this.options.now();
    let since = this.unprocessedCount > 0 ? this.progressAt : now;
    if (this.options.confirmsAssignments) {
      for (const { revocation } of this.partitions.values()) since = Math.min(since, revocation?.at ?? now);
    }
    return now - since;
  }

  private hasStopped({ revocation, unprocessed }: PartitionProgress): boolean {
    if (!revocation) return false;
    if (this.options.confirmsAssignments) return this.confirmedAssignment >= revocation.assignment;
    const hasPassedRevocation = this.processedCount >= revocation.processedCount;
    return unprocessed.length === 0 || hasPassedRevocation || this.stalledMs() >= UNCONFIRMED_RELEASE_MS;
  }

  private remove(partition: number, progress: PartitionProgress, count: number): void {
    progress.unprocessed.splice(0, count);
    this.unprocessedCount -= count;
    this.window.remove(partition, count);
  }
}
