import { type Turn } from '../partitions/admission';
import { type Access } from '../security/access';
import { type Caller } from '../security/caller';
import { type CallTrace } from './call-trace';
import { type Budget, remainingWorkMs } from './deadline';

/** Per-call information that a handler receives along with the request. */
export interface CallContext {
  readonly caller: Caller;
  /** Identifies all attempts of a change that has no id of its own; see ledger/repeated-changes.ts. */
  readonly idempotencyKey?: string | undefined;
  /** Whether the caller has stopped waiting. Undefined if the API cannot tell. */
  readonly isCancelled?: (() => boolean) | undefined;
  /** The caller's permissions. */
  readonly access: Access;
  /**
   * Key of the refusal quota that the call counts against: the caller's subject, or its address if it has no subject.
   */
  readonly quotaOwner: string;
  readonly budget: Budget;
  /** Arrival time of the call, from `performance.now()`. */
  readonly receivedAt: number;
  /** The call's trace. Present only if the caller marked the call as sampled. */
  readonly trace?: CallTrace | undefined;
  /** The call's place among the writes of its stream. Undefined for a call that arrived alone. */
  readonly turn?: Turn | undefined;
  /** The key of the turn of an import or a reconciliation that the call belongs to; see docs/internals/imports.md. */
  readonly importTurn?: string | undefined;
}

/** Calls `Access.confirm`, and records the wait. */
export function confirmAccess({ access, budget }: Pick<CallContext, 'access' | 'budget'>): Promise<void> | undefined {
  const confirmation = access.confirm(remainingWorkMs(budget));
  budget.timeline?.record('permissions', confirmation);
  return confirmation;
}
