import { EntryKind } from '../core';
import type { AppendCheck, LogProgress } from './append-check';
import { ReplicaError } from './errors';
import { rejectProposal, type Proposal } from './proposal-queue';

interface CheckedWritesOptions {
  readonly check: AppendCheck | undefined;
  readonly progress: () => LogProgress;
  /** Resolves when this replica's state includes every write that any node had acknowledged before this call. */
  readonly upToDate: (deadlineAt: number) => Promise<void>;
  /** Requeues proposals so that they are checked again. */
  readonly requeue: (proposals: readonly Proposal[]) => void;
}

/**
 * Keeps duplicate writes out of the log. If the outcome of the original write is known, the duplicate is answered at
 * once. Otherwise the duplicate waits until that outcome is known.
 */
export class CheckedWrites {
  private waitingProposals: Proposal[] = [];
  /**
   * The proposals for which this node has already confirmed that its state is up to date. If the check refuses such a
   * proposal, the refusal is final.
   */
  private readonly confirmedProposals = new WeakSet<Proposal>();

  constructor(private readonly options: CheckedWritesOptions) {}

  get isIdle(): boolean {
    return this.waitingProposals.length === 0;
  }

  /** Returns the proposals that should be appended now. The caller must call `appended` or `dropped` next. */
  admit(proposals: readonly Proposal[]): readonly Proposal[] {
    const { check } = this.options;
    // Only record entries start with a chunk type. The first byte of other entries, such as a version entry, means
    // something else.
    const isChecked = ({ kind, chunk }: Proposal): boolean =>
      kind === EntryKind.records && check?.appliesTo(chunk) === true;
    if (!check || !proposals.some(isChecked)) return proposals;
    return proposals.filter((proposal) => !isChecked(proposal) || this.isNew(check, proposal));
  }

  appended(index: number): void {
    this.options.check?.appended(index);
  }

  dropped(): void {
    this.options.check?.dropped();
  }

  /** Called after an entry was applied, so that the waiting proposals are checked again. */
  applied(): void {
    if (this.waitingProposals.length > 0) this.options.requeue(this.waitingProposals.splice(0));
  }

  expire(now: number): void {
    if (this.waitingProposals.length === 0) return;
    for (const proposal of this.waitingProposals)
      if (proposal.deadlineAt <= now) rejectProposal(proposal, outcomeUnknownError());
    this.waitingProposals = this.waitingProposals.filter(({ settled }) => !settled);
  }

  rejectAll(error: ReplicaError): void {
    for (const proposal of this.waitingProposals.splice(0)) rejectProposal(proposal, error);
  }

  private isNew(check: AppendCheck, proposal: Proposal): boolean {
    const progress = this.options.progress();
    const decision = check.decide(proposal.chunk, progress);
    if (decision === 'append') return true;
    if (decision === 'wait') this.waitingProposals.push(proposal);
    else if ('replayed' in decision) resolveAsReplayed(proposal, decision.replayed, progress);
    else if (this.confirmedProposals.has(proposal)) rejectProposal(proposal, decision.refused);
    else this.confirm(proposal);
    return false;
  }

  /**
   * Brings the state up to date before a write is refused. This node may have lost its leadership without noticing, and
   * may be missing writes that would make the refused write valid.
   */
  private confirm(proposal: Proposal): void {
    this.options.upToDate(proposal.deadlineAt).then(
      () => {
        this.confirmedProposals.add(proposal);
        this.options.requeue([proposal]);
      },
      (error: unknown) => {
        if (!(error instanceof ReplicaError)) throw error;
        rejectProposal(proposal, error);
      },
    );
  }
}

function resolveAsReplayed(proposal: Proposal, baseOffset: number, { appliedIndex, appliedTerm }: LogProgress): void {
  if (proposal.settled) return;
  proposal.settled = true;
  const outcomes = Buffer.alloc(0);
  proposal.resolve({ index: appliedIndex, term: appliedTerm, baseOffset, time: 0, outcomes, replayed: true });
}

function outcomeUnknownError(): ReplicaError {
  return new ReplicaError(
    'OUTCOME_UNKNOWN',
    'The write may repeat an earlier one, whose outcome was not known before the deadline. Send it again unchanged.',
  );
}
