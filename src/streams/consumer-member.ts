import { type ChangeSignal } from '../platform/change-signal';
import { NodeError } from '../errors/node-error';
import { type AssignedPartition, type ConsumerMembership } from '../group/node-port';
import { type ConsumerFilter, type PartitionPosition } from '../ledger/commands/commands';
import { asError } from '../platform/error-text';
import { type HeartbeatResponse } from './consumer-sessions';
import { type ConsumerHeartbeat } from './partition-assignor';

export interface ConsumerMemberOptions {
  readonly consumer: string;
  readonly stream: string;
  readonly filter?: ConsumerFilter | undefined;
  /** A random name that is unique to this member. */
  readonly name: string;
  /** Sends a heartbeat to the leader of group 0. Rejects with a NodeError. */
  readonly heartbeat: (heartbeat: ConsumerHeartbeat, timeoutMs: number) => Promise<HeartbeatResponse>;
  /** Session timeout: if the leader gets no heartbeat for this long, it reassigns the member's partitions. */
  readonly sessionTimeoutMs: number;
  /** Monotonic clock in milliseconds. */
  readonly now: () => number;
  readonly signal: () => Pick<ChangeSignal, 'next' | 'notify'>;
}

const HEARTBEAT_DEADLINE_MS = 2_000;
const RETRY_DELAY_MS = 200;
const WAIT_SLICE_MS = 60_000;
/** Error codes that are not retried, because the same heartbeat would fail again. */
const NON_RETRYABLE_CODES: ReadonlySet<string> = new Set<NodeError['code']>([
  'NOT_FOUND',
  'RESOURCE_EXHAUSTED',
  'FAILED_PRECONDITION',
  'INVALID_ARGUMENT',
]);

/** A member of a named consumer, on the node that its client is connected to. It sends heartbeats until it leaves. */
export class ConsumerMember implements ConsumerMembership {
  isAlone = false;
  private heldPartitions: readonly AssignedPartition[] = [];
  /** Partitions that have left the assignment. Heartbeats list them as held for as long as they are retained. */
  private revoked: readonly AssignedPartition[] = [];
  private readonly retained = new Set<AssignedPartition>();
  /** Partitions that this member has stopped reading, but has not yet reported to the leader as released. */
  private gaveBack: readonly AssignedPartition[] = [];
  /** For each assigned partition, the offset up to which (exclusive) all records have been processed. */
  private readonly processedOffsets = new WeakMap<AssignedPartition, number>();
  private round = 0;
  private createdAt = 0;
  private nextHeartbeatDelayMs = 0;
  /** When the last acknowledged heartbeat was sent. */
  private lastAckedHeartbeatAt: number;
  private endError: Error | undefined;
  private isLeaving = false;
  private heartbeatLoop: Promise<void> | undefined;
  private readonly changeSignal: Pick<ChangeSignal, 'next' | 'notify'>;
  private readonly leaveSignal: Pick<ChangeSignal, 'next' | 'notify'>;

  private constructor(private readonly options: ConsumerMemberOptions) {
    this.changeSignal = options.signal();
    this.leaveSignal = options.signal();
    this.lastAckedHeartbeatAt = options.now();
  }

  /**
   * Joins a consumer as a new member. Rejects with a NodeError if the cluster does not accept the member before the
   * deadline.
   */
  static async join(options: ConsumerMemberOptions, timeoutMs: number): Promise<ConsumerMember> {
    const member = new ConsumerMember(options);
    const deadline = options.now() + timeoutMs;
    for (;;) {
      try {
        await member.heartbeat(Math.min(HEARTBEAT_DEADLINE_MS, deadline - options.now()));
        break;
      } catch (error) {
        if (isNonRetryable(error) || options.now() + RETRY_DELAY_MS >= deadline) throw error;
        await member.leaveSignal.next(RETRY_DELAY_MS);
      }
    }
    member.heartbeatLoop = member.runHeartbeatLoop();
    return member;
  }

  /** Whether the member has left, or was ended by an error. */
  get hasEnded(): boolean {
    return this.isLeaving || this.endError !== undefined;
  }

  /** Returns the member's current state, so that a new leader of group 0 can restore the member. */
  report(): ConsumerHeartbeat {
    const { consumer, stream, name: member, filter } = this.options;
    const { createdAt, round } = this;
    return {
      consumer,
      stream,
      createdAt,
      member,
      filter,
      round,
      holds: this.positionsOf([...this.heldPartitions, ...this.revoked]),
      gaveBack: [],
      leaves: false,
    };
  }

  async assigned(
    currentAssignment: readonly AssignedPartition[] | undefined,
    signal: AbortSignal,
  ): Promise<readonly AssignedPartition[]> {
    while (this.heldPartitions === currentAssignment) {
      signal.throwIfAborted();
      if (this.endError !== undefined) throw this.endError;
      await this.changeSignal.next(WAIT_SLICE_MS, signal);
    }
    return this.heldPartitions;
  }

  done(partition: number, nextOffset: number): void {
    const assigned = [...this.heldPartitions, ...this.revoked, ...this.gaveBack].find(
      (assignment) => assignment.partition === partition,
    );
    if (assigned) this.processedOffsets.set(assigned, Math.max(this.processedOffsetOf(assigned), nextOffset));
  }

  retain(assignment: AssignedPartition): () => void {
    this.retained.add(assignment);
    return () => void this.retained.delete(assignment);
  }

  async leave(): Promise<void> {
    this.isLeaving = true;
    this.leaveSignal.notify();
    await this.heartbeatLoop;
    if (this.endError !== undefined) return;
    this.retained.clear();
    this.releaseAll();
    try {
      await this.heartbeat(HEARTBEAT_DEADLINE_MS);
    } catch (error) {
      // If this heartbeat fails, the partitions are reassigned after the session timeout, and the new owners reprocess
      // the uncommitted records.
      if (!(error instanceof NodeError)) throw error;
    }
  }

  /** Sends heartbeats until the member leaves or is ended by an error. */
  private async runHeartbeatLoop(): Promise<void> {
    while (!this.isLeaving && this.endError === undefined) {
      const isReleasing = this.revoked.length + this.gaveBack.length > 0;
      await this.leaveSignal.next(isReleasing ? RETRY_DELAY_MS : this.nextHeartbeatDelayMs);
      if (this.isLeaving) return;
      const remainingMs = this.lastAckedHeartbeatAt + this.options.sessionTimeoutMs - this.options.now();
      try {
        await this.heartbeat(Math.max(1, Math.min(HEARTBEAT_DEADLINE_MS, remainingMs)));
      } catch (error) {
        this.nextHeartbeatDelayMs = RETRY_DELAY_MS;
        if (this.options.now() >= this.lastAckedHeartbeatAt + this.options.sessionTimeoutMs) this.releaseAll();
        if (isNonRetryable(error)) this.end(error);
      }
    }
  }

  private async heartbeat(timeoutMs: number): Promise<void> {
    const leaves = this.isLeaving;
    const sentAt = this.options.now();
    this.round += 1;
    this.giveBackUnretained();
    const heartbeat = { ...this.report(), gaveBack: this.positionsOf(this.gaveBack), leaves };
    const response = await this.options.heartbeat(heartbeat, timeoutMs);
    this.lastAckedHeartbeatAt = sentAt;
    this.createdAt = response.createdAt;
    this.isAlone = response.isAlone;
    this.nextHeartbeatDelayMs = response.againMillis;
    this.gaveBack = [];
    if (!leaves) this.applyAssignment(response.partitions);
  }

  private giveBackUnretained(): void {
    this.gaveBack = [...this.gaveBack, ...this.revoked.filter((assignment) => !this.retained.has(assignment))];
    this.revoked = this.revoked.filter((assignment) => this.retained.has(assignment));
  }

  private applyAssignment(partitions: readonly PartitionPosition[]): void {
    const { heldPartitions } = this;
    const isKept = (assignment: AssignedPartition): boolean =>
      partitions.some(({ partition, epoch }) => partition === assignment.partition && epoch === assignment.epoch);
    const keptPartitions = heldPartitions.filter(isKept);
    this.revoked = [...this.revoked, ...heldPartitions.filter((assignment) => !isKept(assignment))];
    // A new leader may assign a revoked partition to this member again. Reading resumes only after the partition has
    // been given back, because its position is not final until then.
    const inUse = new Set([...keptPartitions, ...this.revoked].map(({ partition }) => partition));
    const addedPartitions = partitions.filter(({ partition }) => !inUse.has(partition));
    if (keptPartitions.length === heldPartitions.length && addedPartitions.length === 0) return;
    this.setHeldPartitions([...keptPartitions, ...addedPartitions]);
  }

  private processedOffsetOf(assigned: AssignedPartition): number {
    return this.processedOffsets.get(assigned) ?? assigned.nextOffset;
  }

  private positionsOf(partitions: readonly AssignedPartition[]): PartitionPosition[] {
    return partitions.map((assigned) => ({ ...assigned, nextOffset: this.processedOffsetOf(assigned) }));
  }

  /** Releases all partitions, because the leader may reassign these partitions from now on. */
  private releaseAll(): void {
    this.revoked = [...this.revoked, ...this.heldPartitions];
    this.setHeldPartitions([]);
  }

  private setHeldPartitions(heldPartitions: readonly AssignedPartition[]): void {
    if (heldPartitions.length === 0 && this.heldPartitions.length === 0) return;
    this.heldPartitions = heldPartitions;
    this.changeSignal.notify();
  }

  private end(error: unknown): void {
    this.endError = asError(error);
    this.setHeldPartitions([]);
    this.changeSignal.notify();
  }
}

function isNonRetryable(error: unknown): boolean {
  return !(error instanceof NodeError) || NON_RETRYABLE_CODES.has(error.code);
}
