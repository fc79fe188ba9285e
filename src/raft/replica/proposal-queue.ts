import { MAX_PAYLOAD_BYTES } from '../../log/batch';
import { peekSubject } from '../../log/chunk';
import { EntryKind } from '../core';
import { ReplicaError, WriteRefusedError } from './errors';
import { type ReplicaLimits } from './replica-options';

/** The answer to a proposal that was committed and applied. */
export interface Applied {
  readonly index: number;
  readonly term: number;
  /** Offset of the proposal's first record. */
  readonly baseOffset: number;
  /** The log time of the batch that holds the proposal, in microseconds since the Unix epoch. */
  readonly time: number;
  /**
   * The state machine's outcomes: one fixed-size row per record. The buffer is empty in the `Committed` result for
   * values that a producer wrote.
   */
  readonly outcomes: Buffer;
  /**
   * True if nothing was appended because the records were already in the log, at or before `index`. The records'
   * original time is no longer known, so `time` is 0.
   */
  readonly replayed?: boolean;
}

export interface Proposal {
  /** Batch kind: records or system records. */
  readonly kind: number;
  readonly chunk: Buffer;
  readonly count: number;
  /** The deadline, on the monotonic clock. */
  readonly deadlineAt: number;
  readonly resolve: (applied: Applied) => void;
  readonly reject: (error: ReplicaError | WriteRefusedError) => void;
  /**
   * True if the caller has already been answered, for example because the deadline passed. The proposal's records still
   * remain in their batch.
   */
  settled: boolean;
}

type QueueLimits = Pick<ReplicaLimits, 'sharedQueue' | 'batchBytes' | 'batchRecords' | 'queueBytes' | 'queueProposals'>;

/**
 * A full queue may grow by an eighth for subjects that have at most 1/64 of its bytes. So the subject that filled the
 * queue is refused, and the others can still write.
 */
const RESERVE = { limitFactor: 9 / 8, subjectShare: 1 / 64 };

const RECORD_KINDS: ReadonlySet<number> = new Set([EntryKind.records, EntryKind.system]);

/**
 * The queue of proposals, in order of arrival. For group commit, each batch takes as many proposals of one kind as will
 * fit.
 */
export class ProposalQueue {
  private waiting: Proposal[] = [];
  private head = 0;
  private bytes = 0;
  private readonly bytesBySubject = new Map<string, number>();

  constructor(private readonly limits: QueueLimits) {}

  get queuedBytes(): number {
    return this.bytes;
  }

  get size(): number {
    return this.waiting.length - this.head;
  }

  /** Adds a proposal. Throws OVERLOADED if the queue is full, and BATCH_TOO_LARGE if no entry could hold the chunk. */
  push(proposal: Proposal): void {
    // The APIs have a lower limit, but routing adds to a request, and a chunk that cannot be sealed would end the leader.
    if (proposal.chunk.length > MAX_PAYLOAD_BYTES) {
      const message = `The write takes ${proposal.chunk.length} bytes in the log; at most ${MAX_PAYLOAD_BYTES} fit. Send fewer items at a time.`;
      throw new WriteRefusedError('FAILED_PRECONDITION', 'BATCH_TOO_LARGE', message);
    }
    if (this.isFull(proposal, 1) && !this.fitsReserve(proposal)) {
      throw new ReplicaError(
        'OVERLOADED',
        `The queue for writes is full: ${this.size} writes with ${this.bytes} bytes are waiting. Try again later.`,
      );
    }
    this.waiting.push(proposal);
    this.count(proposal, 1);
  }

  /**
   * Removes and returns the proposals for the next batch. Proposals of records and proposals of system records may
   * overtake each other, because no queued proposal has been answered yet. Without this reordering, a queue in which
   * the two kinds alternate would need one batch and one sync per proposal.
   */
  take(): Proposal[] {
    const takenProposals: Proposal[] = [];
    const overtakenProposals: Proposal[] = [];
    let bytes = 0;
    let recordCount = 0;
    for (let next = this.waiting[this.head]; next; next = this.waiting[this.head]) {
      const first = takenProposals[0];
      const isOtherKind = first !== undefined && next.kind !== first.kind;
      if (isOtherKind && !(RECORD_KINDS.has(first.kind) && RECORD_KINDS.has(next.kind))) break;
      const fits =
        bytes + next.chunk.length <= this.limits.batchBytes && recordCount + next.count <= this.limits.batchRecords;
      if (first && !isOtherKind && !fits) break;
      this.head += 1;
      this.count(next, -1);
      if (next.settled) continue;
      if (isOtherKind) {
        overtakenProposals.push(next);
        continue;
      }
      takenProposals.push(next);
      bytes += next.chunk.length;
      recordCount += next.count;
    }
    if (overtakenProposals.length > 0) this.putBack(overtakenProposals);
    this.compact();
    return takenProposals;
  }

  /** Puts proposals back at the front of the queue after `take` has removed them. */
  putBack(proposals: readonly Proposal[]): void {
    this.waiting = [...proposals, ...this.waiting.slice(this.head)];
    this.head = 0;
    for (const proposal of proposals) this.count(proposal, 1);
  }

  rejectAll(error: ReplicaError): void {
    const rejectedProposals = this.waiting.slice(this.head);
    this.waiting = [];
    this.head = 0;
    for (const proposal of rejectedProposals) this.count(proposal, -1);
    for (const proposal of rejectedProposals) rejectProposal(proposal, error);
  }

  /**
   * Rejects the queued proposals whose deadline has passed. These proposals never reached the log, so they had no
   * effect.
   */
  expire(now: number): void {
    for (let at = this.head; at < this.waiting.length; at += 1) {
      const proposal = this.waiting[at];
      if (proposal && !proposal.settled && proposal.deadlineAt <= now) {
        rejectProposal(
          proposal,
          new ReplicaError('NO_LEADER', 'The write was not proposed before its deadline. Nothing happened.'),
        );
      }
    }
  }

  private count({ chunk }: Proposal, sign: 1 | -1): void {
    const bytes = sign * chunk.length;
    this.bytes += bytes;
    const { sharedQueue } = this.limits;
    if (sharedQueue) sharedQueue.bytes += bytes;
    const subject = peekSubject(chunk);
    if (subject === '') return;
    const subjectBytes = (this.bytesBySubject.get(subject) ?? 0) + bytes;
    if (subjectBytes > 0) this.bytesBySubject.set(subject, subjectBytes);
    else this.bytesBySubject.delete(subject);
  }

  private isFull({ chunk }: Proposal, limitFactor: number): boolean {
    const { queueBytes, queueProposals, sharedQueue: shared } = this.limits;
    return (
      this.size >= queueProposals * limitFactor ||
      (this.size > 0 && this.bytes + chunk.length > queueBytes * limitFactor) ||
      (shared !== undefined && shared.bytes > 0 && shared.bytes + chunk.length > shared.maxBytes * limitFactor)
    );
  }

  private fitsReserve(proposal: Proposal): boolean {
    const subject = peekSubject(proposal.chunk);
    const subjectBytes = (this.bytesBySubject.get(subject) ?? 0) + proposal.chunk.length;
    const hasSmallShare = subject !== '' && subjectBytes <= this.limits.queueBytes * RESERVE.subjectShare;
    return hasSmallShare && !this.isFull(proposal, RESERVE.limitFactor);
  }

  private compact(): void {
    if (this.head === this.waiting.length) {
      this.waiting = [];
      this.head = 0;
    } else if (this.head > 1_024 && this.head * 2 > this.waiting.length) {
      this.waiting = this.waiting.slice(this.head);
      this.head = 0;
    }
  }
}

export function rejectProposal(proposal: Proposal, error: ReplicaError | WriteRefusedError): void {
  if (proposal.settled) return;
  proposal.settled = true;
  proposal.reject(error);
}
