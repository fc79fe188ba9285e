import type { Scheduler } from '../../platform/environment';
import type { RaftCore } from '../core';

/**
 * How long the leader waits for new entries before it sends a new commit index to the followers in a separate message.
 * Under a steady stream of writes, this avoids waking a follower just for the commit index. That extra work would
 * compete with sending the response to the client. Linearizable reads are not delayed, because their heartbeat round
 * carries the commit index. Neither is a follower on which a caller waits; see CommitDemand.
 */
const ANNOUNCE_DELAY_MS = 5;
/**
 * How many announcements in a row are skipped while commits keep coming. The entries then carry the commit index, and
 * an announcement only sends the small entries that have accumulated for a follower that the majority does not need.
 */
const MAX_SKIPPED_ANNOUNCEMENTS = 1;

/** Announces a leader's commit index to its followers when there are no new entries to carry it. */
export class CommitAnnouncer {
  private cancelAnnounceTimer: (() => void) | undefined;
  private pendingCommit = 0;
  private skippedAnnouncements = 0;

  constructor(
    private readonly core: Pick<RaftCore, 'announceCommit' | 'unannouncedCommit'>,
    private readonly scheduler: Scheduler,
    private readonly send: () => void,
  ) {}

  /** Schedules an announcement if one is needed. Must be called whenever the commit index may have advanced. */
  check(): void {
    if (this.cancelAnnounceTimer !== undefined) return;
    this.pendingCommit = this.core.unannouncedCommit();
    if (this.pendingCommit > 0)
      this.cancelAnnounceTimer = this.scheduler.every(ANNOUNCE_DELAY_MS, () => this.announce());
  }

  stop(): void {
    this.cancelAnnounceTimer?.();
    this.cancelAnnounceTimer = undefined;
  }

  private announce(): void {
    const commit = this.core.unannouncedCommit();
    if (commit > this.pendingCommit && this.skippedAnnouncements < MAX_SKIPPED_ANNOUNCEMENTS) {
      this.pendingCommit = commit;
      this.skippedAnnouncements += 1;
      return;
    }
    this.skippedAnnouncements = 0;
    this.core.announceCommit(this.pendingCommit);
    this.send();
    this.pendingCommit = this.core.unannouncedCommit();
    if (this.pendingCommit === 0) this.stop();
  }
}
