/** Converts errors that are passed from one node to another. */
import { isReason } from '../../errors/catalogue';
import { NodeError } from '../../errors/node-error';
import { ReplicaError, WriteRefusedError } from '../../raft/replica/errors';
import { CallError } from '../../raft/transport';

/**
 * Rethrows an error from the handler of a peer call as a CallError, so that the calling node learns the reason.
 * Unexpected errors are rethrown unchanged.
 */
export function throwAsCallError(error: unknown): never {
  if (error instanceof ReplicaError) throw new CallError('UNAVAILABLE', error.reason, error.message, { sent: true });
  if (error instanceof NodeError || error instanceof WriteRefusedError) {
    throw new CallError(error.code, error.reason, error.message, { sent: true });
  }
  throw error;
}

/** Returns the error for a change of membership or leadership that the leader has refused. */
export function membershipRefusedError(reason: string, message: string): NodeError {
  return new NodeError(isReason(reason) ? reason : 'MEMBERSHIP_REFUSED', message);
}

/** Whether a leader may have acted on a call that failed. A node that no longer leads says so before it acts. */
export function leaderMayHaveActed({ sent, remote, reason }: CallError): boolean {
  return sent && !(remote && reason === 'NOT_LEADER');
}
