import type { Scheduler } from '../../platform/environment';

/** Number of groups that are notified at a time. Most nodes have fewer groups than this. */
const GROUPS_PER_BATCH = 64;
const BATCH_INTERVAL_MS = 20;

interface Round<T> {
  remaining: T[];
  readonly notify: (group: T) => void;
  /** True if the event happened again during this round, possibly after some groups were already notified. */
  isRepeated: boolean;
}

/**
 * Notifies all groups of an event concerning a peer, a few groups at a time. A node that fails may have led a thousand
 * groups. If all those groups held elections at once, they would delay the ledger's election, even though the ledger's
 * election started first.
 */
export class GroupNotifier<T> {
  private readonly rounds = new Map<string, Round<T>>();
  private stopTimer: (() => void) | undefined;
  private isStopped = false;

  constructor(
    private readonly groups: () => Iterable<T>,
    private readonly scheduler: Pick<Scheduler, 'every'>,
  ) {}

  /**
   * Calls `notify` for every group.
   * @param event identifies the event. If the event happens again during a round of notifications, one more round
   *   follows, however many repetitions there were
   */
  notify(event: string, notify: (group: T) => void): void {
    if (this.isStopped) return;
    const runningRound = this.rounds.get(event);
    if (runningRound) {
      runningRound.isRepeated = true;
      return;
    }
    const round = { remaining: [...this.groups()], notify, isRepeated: false };
    this.rounds.set(event, round);
    this.notifyNextBatch(event, round);
    if (this.rounds.size > 0) this.stopTimer ??= this.scheduler.every(BATCH_INTERVAL_MS, () => this.continueRounds());
  }

  stop(): void {
    this.isStopped = true;
    this.rounds.clear();
    this.cancelTimer();
  }

  private cancelTimer(): void {
    this.stopTimer?.();
    this.stopTimer = undefined;
  }

  private continueRounds(): void {
    for (const [event, round] of this.rounds) this.notifyNextBatch(event, round);
    if (this.rounds.size === 0) this.cancelTimer();
  }

  private notifyNextBatch(event: string, round: Round<T>): void {
    if (round.remaining.length === 0) {
      round.remaining = [...this.groups()];
      round.isRepeated = false;
    }
    for (const group of round.remaining.splice(0, GROUPS_PER_BATCH)) round.notify(group);
    if (round.remaining.length === 0 && !round.isRepeated) this.rounds.delete(event);
  }
}
