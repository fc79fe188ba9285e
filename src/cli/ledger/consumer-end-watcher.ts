/**
 * Tells a member of a named consumer when it can stop: when all records that were in the stream at the start have been
 * consumed.
 */
import { type AssignedPartition, type ConsumedRecord, type StreamDescription } from '../../client';
import { sleep } from '../../platform/waiting';

const POLL_INTERVAL_MS = 1_000;

export class ConsumerEndWatcher {
  /** Next offset to read in each partition assigned to this member. */
  private readonly positions = new Map<number, number>();
  private readonly endReachedController = new AbortController();

  private constructor(
    private readonly endOffsets: readonly number[],
    private readonly group: string,
    private readonly describe: () => Promise<StreamDescription>,
  ) {}

  /** Creates a watcher whose end offsets are the current ends of the partitions. */
  static async find(group: string, describe: () => Promise<StreamDescription>): Promise<ConsumerEndWatcher> {
    const { partitions } = await describe();
    const endOffsets = partitions.map(({ nextOffset }) => nextOffset);
    return new ConsumerEndWatcher(endOffsets, group, describe);
  }

  /** Signal that is aborted once the end offsets are reached. */
  get signal(): AbortSignal {
    return this.endReachedController.signal;
  }

  onAssigned(partitions: readonly AssignedPartition[]): void {
    this.positions.clear();
    for (const { partition, nextOffset } of partitions) this.positions.set(partition, nextOffset);
    this.check();
  }

  onPrinted({ partition, offset }: ConsumedRecord): void {
    this.positions.set(partition, offset + 1);
    this.check();
  }

  /** Call this when the member has stopped reading. */
  stop(): void {
    this.endReachedController.abort();
  }

  /**
   * While this member has no partitions, polls the cluster for the consumer's positions. The member has no other way to
   * see the progress of the other members. Resolves when `signal` is aborted.
   */
  async watch(signal: AbortSignal): Promise<void> {
    for (;;) {
      await sleep(POLL_INTERVAL_MS, signal);
      if (signal.aborted) return;
      if (this.positions.size === 0 && (await this.isDoneByOthers())) this.endReachedController.abort();
    }
  }

  private check(): void {
    const isAtEnd = [...this.positions].every(([partition, next]) => next >= (this.endOffsets[partition] ?? 0));
    if (this.positions.size > 0 && isAtEnd) this.endReachedController.abort();
  }

  private async isDoneByOthers(): Promise<boolean> {
    const { positions } = await this.describe();
    const groupPositions = positions.filter(({ consumer }) => consumer === this.group);
    return this.endOffsets.every((end, partition) => {
      const position = groupPositions.find((candidate) => candidate.partition === partition);
      return (position?.nextOffset ?? 0) >= end;
    });
  }
}
