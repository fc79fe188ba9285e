import type { Scheduler } from '../../platform/environment';

/** Number of groups that are notified at a time. Most nodes have fewer groups than this. */
const AT_ONCE = 64;
const PAUSE_MILLIS = 20;

interface Round<T> {
  left: T[];
  readonly tell: (group: T) => void;
  /** True if the event happened again during this round, possibly after some groups were already notified. */
  again: boolean;
}

/**
 * Notifies all groups of an event concerning a peer, a few groups at a time. A node that fails may have led a thousand
 * groups. If they all held elections at once, the ledger would have to wait for them, even though its own election
 * started first.
 */
export class GroupRounds<T> {
  private readonly rounds = new Map<string, Round<T>>();
  private stopTimer: (() => void) | undefined;
  private isStopped = false;

  constructor(
    private readonly groups: () => Iterable<T>,
    private readonly scheduler: Pick<Scheduler, 'every'>,
  ) {}

  /** @param event identifies the event; repetitions during a round are merged into one further round */
  tell(event: string, tell: (group: T) => void): void {
    if (this.isStopped) return;
    const running = this.rounds.get(event);
    if (running) {
      running.again = true;
      return;
    }
    const round = { left: [...this.groups()], tell, again: false };
    this.rounds.set(event, round);
    this.go(event, round);
    if (this.rounds.size > 0) this.stopTimer ??= this.scheduler.every(PAUSE_MILLIS, () => this.goOn());
  }

  stop(): void {
    this.isStopped = true;
    this.rounds.clear();
    this.rest();
  }

  private rest(): void {
    this.stopTimer?.();
    this.stopTimer = undefined;
  }

  private goOn(): void {
    for (const [event, round] of this.rounds) this.go(event, round);
    if (this.rounds.size === 0) this.rest();
  }

  private go(event: string, round: Round<T>): void {
    if (round.left.length === 0) {
      round.left = [...this.groups()];
      round.again = false;
    }
    for (const group of round.left.splice(0, AT_ONCE)) round.tell(group);
    if (round.left.length === 0 && !round.again) this.rounds.delete(event);
  }
}
