import { asError } from '../platform/error-text';
import { endingOfReason } from './endings';
import { isOverloaded, type NodeError } from './node-error';

/**
 * Waits until all concurrent writes of a call have ended. A doubt takes precedence over refusals, and OVERLOADED is last.
 * The caller must still turn a refusal into a doubt if another write was committed.
 */
export async function settleWrites(writes: readonly Promise<unknown>[]): Promise<void> {
  const errors = (await Promise.allSettled(writes)).flatMap((write) =>
    write.status === 'rejected' ? [asError(write.reason)] : [],
  );
  const error = errors.find((one) => !isRefusal(one)) ?? errors.find((one) => !isOverloaded(one)) ?? errors[0];
  if (error) throw error;
}

/** An error without a reason and a code becomes INTERNAL, which promises nothing. */
function isRefusal({ reason, code }: Partial<NodeError>): boolean {
  return reason !== undefined && code !== undefined && endingOfReason(reason, code) === 'not done';
}
