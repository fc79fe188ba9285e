import type { BatchHeader } from '../../log/batch';
import { ReplicaError } from './errors';
import { rejectProposal, type Proposal } from './proposal-queue';
import { OUTCOME_ROW_BYTES } from '../../log/outcome-size';

interface WaitingProposals {
  readonly term: number;
  readonly proposals: readonly Proposal[];
}

/**
 * The callers that wait for a proposed batch to be applied.
 *
 * An entry that was overwritten in this node's log may still be committed: another node may hold the entry and be
 * elected (figure 8 of the Raft paper). Only the entry that is *applied* at the proposal's index decides whether a
 * proposal was committed.
 */
export class ProposalWaiters {
  private readonly waitersByIndex = new Map<number, WaitingProposals[]>();

  get size(): number {
    return this.waitersByIndex.size;
  }

  add(index: number, term: number, proposals: readonly Proposal[]): void {
    const waiting = { term, proposals };
    const existingWaiters = this.waitersByIndex.get(index);
    if (existingWaiters) existingWaiters.push(waiting);
    else this.waitersByIndex.set(index, [waiting]);
  }

  /**
   * Answers the proposals in the applied batch. Rejects the proposals whose own batch was replaced by the applied
   * batch.
   */
  applied(header: BatchHeader, outcomes: Buffer): void {
    const waitersAtIndex = this.waitersByIndex.get(header.index);
    if (!waitersAtIndex) return;
    this.waitersByIndex.delete(header.index);
    for (const waiting of waitersAtIndex) {
      if (waiting.term === header.term) this.answer(waiting.proposals, header, outcomes);
      else this.reject(waiting.proposals, notCommittedError());
    }
  }

  private answer(proposals: readonly Proposal[], header: BatchHeader, outcomes: Buffer): void {
    let ordinal = 0;
    for (const proposal of proposals) {
      const first = ordinal;
      ordinal += proposal.count;
      if (proposal.settled) continue;
      proposal.settled = true;
      proposal.resolve({
        index: header.index,
        term: header.term,
        baseOffset: header.baseOffset + first,
        time: header.time,
        outcomes: outcomes.subarray(first * OUTCOME_ROW_BYTES, ordinal * OUTCOME_ROW_BYTES),
      });
    }
  }

  /**
   * Rejects the proposals whose deadline has passed. The error is OUTCOME_UNKNOWN, because these proposals may still be
   * committed.
   */
  expire(now: number): void {
    for (const waitersAtIndex of this.waitersByIndex.values()) {
      for (const waiting of waitersAtIndex) {
        for (const proposal of waiting.proposals) {
          if (proposal.deadlineAt <= now) rejectProposal(proposal, outcomeUnknownError());
        }
      }
    }
  }

  /**
   * Rejects the proposals whose entries will never be applied here, because an installed snapshot covers their indexes.
   * It is unknown whether the snapshot includes the effects of these proposals.
   */
  skipped(upTo: number): void {
    for (const [index, waitersAtIndex] of this.waitersByIndex) {
      if (index > upTo) continue;
      this.waitersByIndex.delete(index);
      for (const waiting of waitersAtIndex) this.reject(waiting.proposals, outcomeUnknownError());
    }
  }

  rejectAll(): void {
    this.skipped(Number.MAX_SAFE_INTEGER);
  }

  private reject(proposals: readonly Proposal[], error: ReplicaError): void {
    for (const proposal of proposals) rejectProposal(proposal, error);
  }
}

function notCommittedError(): ReplicaError {
  return new ReplicaError(
    'NOT_COMMITTED',
    'The write was proposed, but a new leader overwrote it before it was committed. Nothing happened.',
  );
}

function outcomeUnknownError(): ReplicaError {
  return new ReplicaError(
    'OUTCOME_UNKNOWN',
    'The write was proposed, but its outcome was not known before the deadline. It may still be committed; retry with the same id.',
  );
}
