/** Limits the records that a member of a named consumer has been sent, but has not reported as processed. */

/** Two of the client's batches, so that the next batch can arrive while one is being processed. */
export const MAX_RECORDS_AHEAD = 2_000;
export const MAX_BYTES_AHEAD = 8 << 20;
/** The smallest size of a PacedWindow, in records. */
export const MIN_PACED_RECORDS = 128;
const PACE_PERIOD_MS = 1_000;

export interface DeliveryWindow {
  /**
   * Whether another record may be sent.
   * @param now a monotonic time in milliseconds
   * @param isFirst whether the member has no record of that partition
   */
  hasRoom(now: number, isFirst: boolean): boolean;
  add(partition: number, bytes: number): void;
  /** Removes the oldest `count` records of a partition. */
  remove(partition: number, count: number): void;
}

/**
 * The window of a member that confirms assignments. The last record may exceed the limit on bytes. The first record of each
 * partition may exceed that on records, so that it does not wait for the backlog of another.
 */
export class FixedWindow implements DeliveryWindow {
  private readonly sizesByPartition = new Map<number, number[]>();
  private records = 0;
  private bytes = 0;

  hasRoom(_now: number, isFirst: boolean): boolean {
    return (isFirst || this.records < MAX_RECORDS_AHEAD) && this.bytes < MAX_BYTES_AHEAD;
  }

  add(partition: number, bytes: number): void {
    const sizes = this.sizesByPartition.get(partition) ?? [];
    this.sizesByPartition.set(partition, sizes);
    sizes.push(bytes);
    this.records += 1;
    this.bytes += bytes;
  }

  remove(partition: number, count: number): void {
    for (const bytes of this.sizesByPartition.get(partition)?.splice(0, count) ?? []) {
      this.records -= 1;
      this.bytes -= bytes;
    }
  }
}

/**
 * The window of a member that does not confirm assignments. Such a member processes all that it was sent before it
 * gives up a partition, so the window holds about two seconds of its work. The member may also be waiting for more
 * records before it reports any, so a full window doubles after each second without a report. The flow control of
 * HTTP/2 limits the bytes.
 */
export class PacedWindow implements DeliveryWindow {
  private records = 0;
  private limit = MIN_PACED_RECORDS;
  private removedInPeriod = 0;

  constructor(private periodStartedAt: number) {}

  hasRoom(now: number): boolean {
    if (now - this.periodStartedAt >= PACE_PERIOD_MS) {
      if (this.removedInPeriod > 0) this.limit = Math.max(MIN_PACED_RECORDS, 2 * this.removedInPeriod);
      else if (this.records >= this.limit) this.limit *= 2;
      this.periodStartedAt = now;
      this.removedInPeriod = 0;
    }
    return this.records < Math.max(this.limit, 2 * this.removedInPeriod);
  }

  add(): void {
    this.records += 1;
  }

  remove(_partition: number, count: number): void {
    this.records -= count;
    this.removedInPeriod += count;
  }
}
