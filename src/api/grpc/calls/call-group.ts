/**
 * Consecutive calls of a BatchCalls message that one handler answers together. They share one check of the caller's
 * permission for the method, one timer, and one wait for the leader. Each call still has its own result.
 */
import { type CallContext } from '../../../service/call-context';

/** The error of one call in a group. */
export class FailedCall {
  constructor(readonly error: unknown) {}
}

export interface GroupHandler<Request, Response> {
  /** Whether `next` may be in the group that begins with `first`. */
  canJoin(first: Request, next: Request): boolean;
  /** Resolves to one result for each request. If it rejects, all calls fail with that error. */
  handle(requests: readonly Request[], context: CallContext): Promise<readonly (Response | FailedCall)[]>;
}

/** Like `items.map(work)`, but an exception fails only the call that caused it. */
export function mapCalls<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Result,
): readonly (Result | FailedCall)[] {
  return items.map((item) => {
    try {
      return work(item);
    } catch (error) {
      return new FailedCall(error);
    }
  });
}
