import { type Reason } from '../../errors/catalogue';

/** Why a replica rejected a call. */
export type ReplicaErrorReason =
  /** This replica is not the leader; nothing happened. `leader` names the leader if it is known. */
  | 'NOT_LEADER'
  /** There is no leader, or no majority answered in time; nothing happened. */
  | 'NO_LEADER'
  /** The limit on queued or uncommitted bytes is reached; nothing happened. */
  | 'OVERLOADED'
  /** This leader's disk is full; nothing happened. */
  | 'DISK_FULL'
  /** The write was proposed, but it is unknown whether it will be committed. */
  | 'OUTCOME_UNKNOWN'
  /** The write was proposed and then overwritten by another leader; nothing happened. */
  | 'NOT_COMMITTED'
  /** This leader's wall clock is ahead of the clocks of a majority of the voters; nothing happened. */
  | 'CLOCK_AHEAD'
  /** The membership cannot be changed now; nothing happened. */
  | 'MEMBERSHIP_BUSY'
  /** The replica is stopping; nothing happened. */
  | 'STOPPING';

export class ReplicaError extends Error {
  override readonly name = 'ReplicaError';

  constructor(
    readonly reason: ReplicaErrorReason,
    message: string,
    readonly leader?: string,
  ) {
    super(message);
  }
}

/**
 * The write was refused because of its content; see AppendCheck. Nothing happened, and the same write will be refused
 * again.
 */
export class WriteRefusedError extends Error {
  override readonly name = 'WriteRefusedError';

  constructor(
    readonly code: 'FAILED_PRECONDITION' | 'RESOURCE_EXHAUSTED',
    readonly reason: Reason,
    message: string,
  ) {
    super(message);
  }
}
