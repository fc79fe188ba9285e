/** Snapshots are considered once a second and take time to write, so a restart replays up to about 5 s of work. */
const MAX_REPLAY_MS = 3_500;
/** A group writes at most this much snapshot per millisecond of work, so that a large state is saved less often. */
const SNAPSHOT_BYTES_PER_MS = 64_000;

/**
 * Decides when a snapshot should shorten the next restart. The cost of replaying a batch is taken to be the time that
 * applying it took. The ledger's partitions share one budget, because one thread replays them all.
 */
export class ReplayBudget {
  /** The work of each group since its last snapshot, in milliseconds. */
  private readonly work = new Map<number, number>();

  add(group: number, ms: number): void {
    this.work.set(group, ms + (this.work.get(group) ?? 0));
  }

  clear(group: number): void {
    this.work.delete(group);
  }

  /** @param snapshotBytes the size of the group's last snapshot */
  isSnapshotDue(group: number, snapshotBytes: number): boolean {
    const [own, all] = [this.work.get(group) ?? 0, [...this.work.values()]];
    const total = all.reduce((sum, ms) => sum + ms, 0);
    // A group with a small part of the work would save little.
    return total >= MAX_REPLAY_MS && 2 * own >= Math.max(...all) && own * SNAPSHOT_BYTES_PER_MS >= snapshotBytes;
  }
}
