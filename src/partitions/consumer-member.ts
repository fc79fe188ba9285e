import { type ChangeSignal } from '../group/change-signal';
import { type AssignedPartition, type ConsumerMembership, NodeError } from '../group/node-port';
import { type PartitionPosition } from '../ledger/commands/commands';
import { type BeatAnswer } from './consumer-sessions';
import { type Beat } from './consumer-sharing';

export interface ConsumerMemberOptions {
  readonly consumer: string;
  readonly stream: string;
  /** A random name that is unique to this member. */
  readonly name: string;
  /** Sends a heartbeat to the leader of group 0. Rejects with a NodeError. */
  readonly beat: (beat: Beat, deadlineMs: number) => Promise<BeatAnswer>;
  /** Session timeout: if the leader gets no heartbeat for this long, it reassigns the member's partitions. */
  readonly sessionMillis: number;
  /** Monotonic clock in milliseconds. */
  readonly now: () => number;
  readonly signal: () => Pick<ChangeSignal, 'next' | 'notify'>;
}

const BEAT_DEADLINE_MILLIS = 2_000;
const SOON_MILLIS = 200;
const LONG_MILLIS = 60_000;
/** Error codes that are not retried, because the same heartbeat would fail again. */
const FINAL: ReadonlySet<string> = new Set<NodeError['code']>([
  'NOT_FOUND',
  'RESOURCE_EXHAUSTED',
  'FAILED_PRECONDITION',
  'INVALID_ARGUMENT',
]);

/** A member of a named consumer, on the node that its client is connected to. It sends heartbeats until it leaves. */
export class ConsumerMember implements ConsumerMembership {
  private held: readonly AssignedPartition[] = [];
  /** Partitions that this member has stopped reading, but has not yet reported to the leader as released. */
  private gaveBack: readonly AssignedPartition[] = [];
  /** For each assignment, the offset before which all records are processed. */
  private readonly reached = new WeakMap<AssignedPartition, number>();
  private round = 0;
  private createdAt = 0;
  private againMillis = 0;
  /** When the last acknowledged heartbeat was sent. */
  private heardAt: number;
  private ended: Error | undefined;
  private isLeaving = false;
  private beating: Promise<void> | undefined;
  private readonly changes: Pick<ChangeSignal, 'next' | 'notify'>;
  private readonly leaving: Pick<ChangeSignal, 'next' | 'notify'>;

  private constructor(private readonly options: ConsumerMemberOptions) {
    this.changes = options.signal();
    this.leaving = options.signal();
    this.heardAt = options.now();
  }

  /** Rejects with a NodeError if the cluster does not accept the member before the deadline. */
  static async join(options: ConsumerMemberOptions, deadlineMs: number): Promise<ConsumerMember> {
    const member = new ConsumerMember(options);
    const until = options.now() + deadlineMs;
    for (;;) {
      try {
        await member.beat(Math.min(BEAT_DEADLINE_MILLIS, until - options.now()));
        break;
      } catch (error) {
        if (isFinal(error) || options.now() + SOON_MILLIS >= until) throw error;
        await member.leaving.next(SOON_MILLIS);
      }
    }
    member.beating = member.keepBeating();
    return member;
  }

  /** Whether the member has left, or was ended by an error. */
  get isOver(): boolean {
    return this.isLeaving || this.ended !== undefined;
  }

  /** Returns the member's state, for a new leader. */
  report(): Beat {
    const { consumer, stream, name: member } = this.options;
    const holds = this.held.map((assigned) => ({ ...assigned, nextOffset: this.reachedIn(assigned) }));
    return {
      consumer,
      stream,
      createdAt: this.createdAt,
      member,
      round: this.round,
      holds,
      gaveBack: [],
      leaves: false,
    };
  }

  async assigned(
    known: readonly AssignedPartition[] | undefined,
    signal: AbortSignal,
  ): Promise<readonly AssignedPartition[]> {
    while (this.held === known) {
      signal.throwIfAborted();
      if (this.ended !== undefined) throw this.ended;
      await this.changes.next(LONG_MILLIS, signal);
    }
    return this.held;
  }

  done(partition: number, nextOffset: number): void {
    const assigned = [...this.held, ...this.gaveBack].find((one) => one.partition === partition);
    if (assigned) this.reached.set(assigned, Math.max(this.reachedIn(assigned), nextOffset));
  }

  async leave(): Promise<void> {
    this.isLeaving = true;
    this.leaving.notify();
    await this.beating;
    if (this.ended !== undefined) return;
    this.giveUpAll();
    try {
      await this.beat(BEAT_DEADLINE_MILLIS);
    } catch (error) {
      // If this heartbeat fails, the partitions are reassigned after the session timeout, and the new owners reprocess
      // the uncommitted records.
      if (!(error instanceof NodeError)) throw error;
    }
  }

  /** Sends heartbeats until the member leaves or is ended by an error. */
  private async keepBeating(): Promise<void> {
    while (!this.isLeaving && this.ended === undefined) {
      await this.leaving.next(this.gaveBack.length > 0 ? SOON_MILLIS : this.againMillis);
      if (this.isLeaving) return;
      const left = this.heardAt + this.options.sessionMillis - this.options.now();
      try {
        await this.beat(Math.max(1, Math.min(BEAT_DEADLINE_MILLIS, left)));
      } catch (error) {
        this.againMillis = SOON_MILLIS;
        if (this.options.now() >= this.heardAt + this.options.sessionMillis) this.giveUpAll();
        if (isFinal(error)) this.end(error);
      }
    }
  }

  private async beat(deadlineMs: number): Promise<void> {
    const { consumer, stream, name: member, now } = this.options;
    const { createdAt, isLeaving: leaves } = this;
    const sentAt = now();
    const round = (this.round += 1);
    const position = (assigned: AssignedPartition): PartitionPosition => ({
      ...assigned,
      nextOffset: this.reachedIn(assigned),
    });
    const [holds, gaveBack] = [this.held.map(position), this.gaveBack.map(position)];
    const beat = { consumer, stream, createdAt, member, round, holds, gaveBack, leaves };
    const answer = await this.options.beat(beat, deadlineMs);
    this.heardAt = sentAt;
    this.createdAt = answer.createdAt;
    this.againMillis = answer.againMillis;
    this.gaveBack = [];
    if (!leaves) this.take(answer.partitions);
  }

  private take(partitions: readonly PartitionPosition[]): void {
    const { held } = this;
    const keeps = (one: AssignedPartition): boolean =>
      partitions.some(({ partition, epoch }) => partition === one.partition && epoch === one.epoch);
    const kept = held.filter(keeps);
    if (kept.length === held.length && kept.length === partitions.length) return;
    this.gaveBack = held.filter((one) => !keeps(one));
    const added = partitions.filter(({ partition }) => kept.every((one) => one.partition !== partition));
    this.hold([...kept, ...added]);
  }

  private reachedIn(assigned: AssignedPartition): number {
    return this.reached.get(assigned) ?? assigned.nextOffset;
  }

  /** Releases all partitions, because the leader may reassign them from now on. */
  private giveUpAll(): void {
    this.gaveBack = [...this.gaveBack, ...this.held];
    this.hold([]);
  }

  private hold(held: readonly AssignedPartition[]): void {
    if (held.length === 0 && this.held.length === 0) return;
    this.held = held;
    this.changes.notify();
  }

  private end(error: unknown): void {
    this.ended = error instanceof Error ? error : new Error(String(error));
    this.hold([]);
    this.changes.notify();
  }
}

function isFinal(error: unknown): boolean {
  return !(error instanceof NodeError) || FINAL.has(error.code);
}
