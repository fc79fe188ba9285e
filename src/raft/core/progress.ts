import { Inflights } from './inflights';

export type ProgressState = 'probe' | 'replicate' | 'snapshot';

/**
 * The leader's view of one peer (etcd's `tracker.Progress`). The peer's state decides how the leader sends entries:
 * - probe: it is unknown where the logs match. Appends are sent one at a time until one is accepted.
 * - replicate: the logs match. Appends are sent without waiting for responses, up to the limits of Inflights.
 * - snapshot: the entries that the peer needs were trimmed. Nothing is sent until the snapshot has arrived.
 *
 * Responses may be late, duplicated or out of order, so `match` only grows and `next` stays above `match`.
 */
export class Progress {
  match = 0;
  state: ProgressState = 'probe';
  /**
   * Whether the peer has responded since the last quorum check. The flag starts as true, because a new peer has had no
   * chance to respond.
   */
  heardThisPeriod = true;
  /**
   * Whether the peer responded between the last two quorum checks. This flag is needed because `heardThisPeriod` is
   * false for every peer just after a check.
   */
  private heardLastPeriod = true;
  /**
   * In the probe state, true while an append is in flight. A heartbeat response clears this flag, so that a lost append
   * is resent.
   */
  probeSent = false;
  /** Forces an append even without new entries, to find out whether an earlier append was lost. */
  mustSend = false;
  /** True while the replica is loading entries for this peer from disk. */
  loading = false;
  /** The highest commit index that was sent in an append. */
  sentCommit = 0;
  /** Whether the newest commit index was reached without this peer, so that writes need not wait for the peer. */
  isSpare = false;
  /** While true, new entries for this spare peer accumulate until the next `announceCommit`; see `flushToPeer`. */
  isDeferred = false;
  /** Whether the peer's last response said that a caller there waits for commits. */
  awaitsCommits = false;
  /** The number of ticks since the last heartbeat, or since the last append that replaced a heartbeat. */
  heartbeatElapsed = 0;
  /** The read round of the last heartbeat. */
  askedRound = 0;
  /** The newest read round that this peer has confirmed. */
  readRound = 0;
  /** True if the peer is quiescent. The peer stays quiescent until it receives another message. */
  quiescent = false;
  /** In the `snapshot` state, the lowest index that the snapshot being sent to the peer can have. */
  snapshotIndex = 0;
  /** The number of ticks since the core asked the replica to load entries or send a snapshot for this peer. */
  waitedTicks = 0;
  readonly inflights: Inflights;

  constructor(
    public next: number,
    maxInflightMessages: number,
    maxInflightBytes: number,
  ) {
    this.inflights = new Inflights(maxInflightMessages, maxInflightBytes);
  }

  get recentActive(): boolean {
    return this.heardThisPeriod || this.heardLastPeriod;
  }

  /** Starts a new period for tracking whether the peer responds. Called after each quorum check. */
  beginPeriod(): void {
    this.heardLastPeriod = this.heardThisPeriod;
    this.heardThisPeriod = false;
  }

  /** Marks the peer as inactive, because there is no connection to it. */
  markInactive(): void {
    this.heardThisPeriod = false;
    this.heardLastPeriod = false;
  }

  becomeProbe(): void {
    // After a snapshot was sent, the peer probably has the entries that the snapshot covers, although the peer has not
    // confirmed that yet.
    this.next = Math.max(this.match, this.state === 'snapshot' ? this.snapshotIndex : 0) + 1;
    this.enter('probe');
  }

  becomeReplicate(): void {
    this.next = this.match + 1;
    this.enter('replicate');
  }

  becomeSnapshot(index: number): void {
    this.snapshotIndex = index;
    this.enter('snapshot');
    this.waitedTicks = 0;
  }

  /** Called when the commit index has advanced. */
  commitAdvanced(commit: number): void {
    this.isSpare = this.match < commit;
    if (!this.isSpare) this.isDeferred = false;
  }

  /** Records an append that was sent and ends at `lastIndex`. */
  sent(lastIndex: number, bytes: number, entryCount: number, commit: number): void {
    this.sentCommit = Math.max(this.sentCommit, commit);
    this.mustSend = false;
    this.quiescent = false;
    if (this.state === 'probe') {
      this.probeSent = true;
    } else if (entryCount > 0) {
      this.inflights.add(lastIndex, bytes);
      this.next = lastIndex + 1;
    }
  }

  /** Records that the peer has the leader's log up to `index`. Returns false if that was already known. */
  accepted(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    return true;
  }

  /**
   * Records that the peer does not have the entry at `rejected`, and that the logs may match at `hint`. Returns false
   * for a stale response. In the replicate state, a response is stale if the peer has since accepted the rejected
   * entries. In the probe state, only the response to the current append is not stale.
   */
  rejected(rejected: number, hint: number): boolean {
    if (this.state === 'snapshot') return false;
    if (this.state === 'replicate') {
      if (rejected <= this.match) return false;
      this.becomeProbe();
      return true;
    }
    if (rejected !== this.next - 1) return false;
    this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
    this.probeSent = false;
    return true;
  }

  /**
   * Lowers `match` to `index`, because the peer has lost later entries that it had acknowledged. The lost entries must
   * no longer count towards a majority.
   */
  regress(index: number): void {
    this.match = Math.min(this.match, index);
    this.snapshotIndex = 0;
    this.becomeProbe();
  }

  private enter(state: ProgressState): void {
    this.state = state;
    this.probeSent = false;
    this.isDeferred = false;
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
    this.inflights.reset();
  }
}
