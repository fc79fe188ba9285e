import type { NodeId, RaftCore } from '../core';
import { CheckedWrites } from './checked-writes';
import { ReplicaError } from './errors';
import { rejectProposal, type Applied, type Proposal, type ProposalQueue } from './proposal-queue';
import type { ProposalWaiters } from './proposal-waiters';
import type { ReadyLoop } from './ready-loop';
import type { ReplicaOptions } from './replica-options';

/**
 * Implements group commit. While the leader's disk writes a batch, new writes accumulate for the next batch, so that
 * one fdatasync per node covers all of these writes. Once `eagerBytes` are queued, the next batch is proposed without
 * waiting for the disk.
 */
export class Proposer {
  private pumpDeferred = false;
  private pauses = 0;
  private readonly checkedWrites: CheckedWrites;
  /** Index and term of the last applied entry. */
  private appliedPosition = { index: 0, term: 0 };

  constructor(
    private readonly core: RaftCore,
    private readonly loop: ReadyLoop,
    private readonly waiters: ProposalWaiters,
    private readonly queue: ProposalQueue,
    private readonly options: ReplicaOptions,
    private readonly clockAllows: () => boolean,
    upToDate: (deadlineAt: number) => Promise<void>,
  ) {
    this.checkedWrites = new CheckedWrites({
      check: options.appendCheck,
      progress: () => ({
        term: core.term,
        appliedIndex: this.appliedPosition.index,
        appliedTerm: this.appliedPosition.term,
      }),
      upToDate,
      requeue: (proposals) => {
        this.queue.putBack(proposals);
        this.deferPump();
      },
    });
  }

  get queuedBytes(): number {
    return this.queue.queuedBytes;
  }

  get isIdle(): boolean {
    return this.queue.size === 0 && this.checkedWrites.isIdle;
  }

  submit(kind: number, chunk: Buffer, count: number, deadlineAt: number): Promise<Applied> {
    if (this.options.diskFull?.()) return Promise.reject(diskFullError());
    return new Promise((resolve, reject) => {
      this.queue.push({ kind, chunk, count, deadlineAt, resolve, reject, settled: false });
      this.deferPump();
    });
  }

  /** Proposes batches until the queue is empty, the disk falls behind, or the core refuses more. */
  pump(): void {
    if (this.options.diskFull?.()) this.queue.rejectAll(diskFullError());
    while (this.queue.size > 0 && this.pauses === 0) {
      const { log, limits } = this.options;
      if (log.durableIndex < log.lastIndex && this.queue.queuedBytes < limits.eagerBytes) return;
      const proposals = this.queue.take();
      if (proposals.length === 0) continue;
      if (!this.clockAllows()) {
        rejectAll(proposals, clockAheadError());
        continue;
      }
      const admittedProposals = this.checkedWrites.admit(proposals);
      if (admittedProposals.length > 0 && !this.propose(admittedProposals)) return;
    }
  }

  /** Keeps new writes in the queue until the returned function is called, which must happen exactly once. */
  pause(): () => void {
    this.pauses += 1;
    return () => {
      this.pauses -= 1;
      if (this.queue.size > 0) this.deferPump();
    };
  }

  /** Called after each applied entry. */
  entryApplied(index: number, term: number): void {
    this.appliedPosition = { index, term };
    this.checkedWrites.applied();
  }

  expire(now: number): void {
    this.queue.expire(now);
    this.checkedWrites.expire(now);
  }

  rejectAll(error: ReplicaError): void {
    this.queue.rejectAll(error);
    this.checkedWrites.rejectAll(error);
  }

  /** Defers `pump`, so that all writes from one turn of the event loop go into one batch. */
  private deferPump(): void {
    if (this.pumpDeferred) return;
    this.pumpDeferred = true;
    this.options.scheduler.defer(() => {
      this.pumpDeferred = false;
      this.pump();
    });
  }

  /** Proposes one batch. Returns false if the core refused it. */
  private propose(proposals: readonly Proposal[]): boolean {
    let wasAccepted = false;
    this.loop.runOrStop(() => {
      let count = 0;
      for (const proposal of proposals) count += proposal.count;
      const kind = (proposals[0] as Proposal).kind;
      const answer = this.core.propose(
        kind,
        proposals.map((proposal) => proposal.chunk),
        kind === 0 ? count : 0,
      );
      if (typeof answer === 'string') {
        this.checkedWrites.dropped();
        this.handleRefusal(proposals, answer);
        return;
      }
      this.checkedWrites.appended(answer.index);
      this.waiters.add(answer.index, answer.term, proposals);
      wasAccepted = true;
      this.loop.drain();
    });
    return wasAccepted;
  }

  private handleRefusal(proposals: readonly Proposal[], reason: string): void {
    // The proposals go back into the queue until a majority has caught up. The queue's size limits and the proposals'
    // deadlines still apply.
    if (reason === 'too_much_uncommitted') this.queue.putBack(proposals);
    else
      rejectAll(
        proposals,
        new ReplicaError('NOT_LEADER', `This node accepts no writes now (${reason}).`, this.leader()),
      );
  }

  private leader(): NodeId {
    return this.core.status().leader;
  }
}

function rejectAll(proposals: readonly Proposal[], error: ReplicaError): void {
  for (const proposal of proposals) rejectProposal(proposal, error);
}

function diskFullError(): ReplicaError {
  return new ReplicaError(
    'DISK_FULL',
    "The leader's disk is full. Writes are refused until there is free space or another node leads; reads still work.",
  );
}

function clockAheadError(): ReplicaError {
  return new ReplicaError(
    'CLOCK_AHEAD',
    "The leader's clock is ahead of a majority of the cluster. It accepts no writes until the clocks agree; check the time service on its machine.",
  );
}
