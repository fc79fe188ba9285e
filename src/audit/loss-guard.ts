/**
 * Keeps a node from writing to a ledger in which a partition has lost entries. New records would take the lost offsets,
 * after which neither the audit nor `ledger-node recover` could see the loss. So a node that starts holds its writes back
 * until it has checked the partitions, and refuses them from the moment that it knows of a loss.
 */
import { NodeError } from '../errors/node-error';
import { type LeaderWrite } from '../group/write';
import { type Timeouts, pause } from '../platform/timers';
import { type Ledger } from '../partitions/ledger';
import { ChangeSignal } from '../platform/change-signal';
import { type EventLog } from '../platform/environment';
import { ReplicaError, WriteRefusedError } from '../raft/replica/errors';
import { partitionsOf } from './audit-context';
import { type Difference } from './difference';
import { lossesSeenBy } from './lost-entries';
import { type Deadline } from '../platform/deadline';

interface LossGuardOptions {
  readonly ledger: Ledger;
  readonly time: Timeouts;
  readonly hasLeader: (partition: number) => boolean;
  /** How long an election may take. Writes wait no longer for a partition without a leader, which may stay down. */
  readonly electionMs: number;
  readonly events: EventLog;
}

const RETRY_MS = 20;
const LEADER_POLL_MS = 100;
/** Once writes go on, nobody waits for the check. */
const LATE_RETRY_MS = 1_000;
/** The longest wait for partitions that have leaders, but that this node is still replaying. */
const MAX_WAIT_MS = 30_000;

export class LossGuard {
  /** By the partition that reveals them. They are never removed, because only a new cluster undoes a loss. */
  private readonly lossesByWitness = new Map<number, readonly Difference[]>();
  private readonly unchecked = new Set<number>();
  private readonly opened: ChangeSignal;
  private isWaiting = true;
  private isStopped = false;

  constructor(private readonly options: LossGuardOptions) {
    this.opened = new ChangeSignal((ms, task) => options.time.after(ms, task));
  }

  get losses(): Difference[] {
    return [...this.lossesByWitness.values()].flat();
  }

  get allowsWrites(): boolean {
    return !this.isWaiting && this.lossesByWitness.size === 0;
  }

  /** Begins the check. Call it once the node can read its partitions. */
  start(): void {
    const partitions = partitionsOf(this.options.ledger);
    for (const partition of partitions) this.unchecked.add(partition);
    for (const partition of partitions) void this.checkAtStart(partition);
    void this.limitWait();
  }

  stop(): void {
    this.isStopped = true;
    this.opened.notify();
  }

  /** See `lossesSeenBy`. */
  async check(witness: number, catchesUp: boolean): Promise<void> {
    const losses = await lossesSeenBy(this.options.ledger, witness, catchesUp);
    if (losses.length === 0) return;
    if (this.lossesByWitness.size === 0) {
      const text = 'a partition has lost entries, so this node refuses writes to the ledger; see docs/recovery.md';
      this.options.events.error({ why: losses[0]?.message }, text);
    }
    this.lossesByWitness.set(witness, losses);
    this.open();
  }

  /** Wraps the leader's write function of a ledger partition. System records take no offsets, so they always pass. */
  guard(write: LeaderWrite): LeaderWrite {
    return (request, deadline) =>
      this.allowsWrites || request.kind === 'system'
        ? write(request, deadline)
        : this.afterCheck(deadline, () => write(request, deadline));
  }

  private async afterCheck<T>(deadline: Deadline, write: () => Promise<T>): Promise<T> {
    if (this.isWaiting && !this.isStopped) await this.opened.next(deadline.remainingMs());
    const [loss] = this.losses;
    if (loss)
      throw new WriteRefusedError('FAILED_PRECONDITION', 'ENTRIES_LOST', `${loss.message} Nothing was written.`);
    if (this.isStopped) throw new ReplicaError('STOPPING', 'This node is stopping.');
    if (this.isWaiting)
      throw new ReplicaError('NO_LEADER', 'The leader has just started and is checking the partitions.');
    return write();
  }

  /** Never rejects. */
  private async checkAtStart(witness: number): Promise<void> {
    const { time, events, hasLeader } = this.options;
    while (!this.isStopped) {
      try {
        if (hasLeader(witness)) {
          await this.check(witness, true);
          this.unchecked.delete(witness);
          if (this.unchecked.size === 0) this.open();
          return;
        }
      } catch (error) {
        const text = 'a partition was not checked for lost entries yet; trying again';
        events[error instanceof NodeError ? 'debug' : 'error']({ partition: witness, err: error }, text);
      }
      await pause(time, this.isWaiting ? RETRY_MS : LATE_RETRY_MS);
    }
  }

  /** Lets writes go on without the check if a partition is down, so that it does not take the others with it. */
  private async limitWait(): Promise<void> {
    const { ledger, time, hasLeader, electionMs } = this.options;
    // The other nodes may start much later than this one.
    while (this.isWaiting && !this.isStopped && !partitionsOf(ledger).some(hasLeader))
      await pause(time, LEADER_POLL_MS);
    const startedAt = time.now();
    if (this.isWaiting) await this.opened.next(electionMs);
    while (this.isWaiting && !this.isStopped) {
      if (!partitionsOf(ledger).every(hasLeader) || time.now() - startedAt >= MAX_WAIT_MS) this.open();
      else await this.opened.next(LATE_RETRY_MS);
    }
  }

  private open(): void {
    this.isWaiting = false;
    this.opened.notify();
  }
}
