import { type ProjectionStatus } from './source';

/**
 * Tracks which rows of the embedded Postgres survive a crash. The others are written again from the log, so retention
 * asks for a checkpoint before it deletes their entries.
 */
export class SavedRows {
  private saved: ReadonlyMap<number, ProjectionStatus> = new Map();
  /** The statuses at the time of the request that is in flight. */
  private requested: ReadonlyMap<number, ProjectionStatus> | undefined;

  /**
   * @param statuses the current status of each partition
   * @param request asks for a checkpoint
   */
  constructor(
    private readonly statuses: ReadonlyMap<number, ProjectionStatus>,
    private readonly request: () => void,
  ) {}

  /** Returns how far the entries up to `index` may be deleted now, and asks for a checkpoint that covers the rest. */
  release(partition: number, index: number): number {
    // No checkpoint can replace entries that were never projected.
    if (index > (this.statuses.get(partition)?.checkpointIndex ?? 0)) return index;
    return this.covers(partition, index) ? index : this.savedIndex(partition);
  }

  /** Whether the rows up to `index` survive a crash. If they do not, this asks for a checkpoint. */
  covers(partition: number, index: number): boolean {
    if (index <= this.savedIndex(partition)) return true;
    if (!this.requested) {
      this.requested = new Map(this.statuses);
      this.request();
    }
    return false;
  }

  private savedIndex(partition: number): number {
    return this.saved.get(partition)?.checkpointIndex ?? 0;
  }

  onAnswer(isSaved: boolean): void {
    if (isSaved && this.requested) this.saved = this.requested;
    this.requested = undefined;
  }

  /** Call this when the process starts, and when its rows turn out to be fewer than before. */
  forget(): void {
    this.saved = new Map();
    this.requested = undefined;
  }
}
