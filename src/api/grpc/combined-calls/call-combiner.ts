/**
 * A combination is a run of consecutive calls in a BatchCalls message that one handler answers together. The calls
 * share one permission check for the method, one timer, and one wait for the leader. Each call still has its own
 * result.
 */
import { type Limits } from '../../../group/limits';
import { type Destination } from '../../../partitions/ledger';
import { type Access } from '../../../security/access';
import { type CallContext } from '../../../service/call-context';
import { type CallResult } from '../../../service/ledger/submit-items';
import { type EncodedRequest } from '../../../service/ledger/transfer-writes';

/**
 * Size limits of a combination. They ensure that the combination's records fit in one chunk, and that handling the
 * combination blocks the event loop only briefly.
 */
export const MAX_COMBINED_CALLS = 256;
export const MAX_COMBINED_REQUEST_BYTES = 1024;

/**
 * Only small writes are combined, so that a full combination stays within the batch limits and no call fails because of
 * the others.
 */
export function isSmallWrite({ count, records }: EncodedRequest, limits: Limits): boolean {
  return count * MAX_COMBINED_CALLS <= limits.batchItems && records.length * MAX_COMBINED_CALLS <= limits.batchBytes;
}

/** The error of one call in a combination. */
export class FailedCall {
  constructor(readonly error: unknown) {}
}

/** A promise stands for a call that is answered later than the rest of its combination. */
export type CallAnswer<Response> = Response | FailedCall | Promise<Response | FailedCall>;

export interface CallCombiner<Request, Response> {
  /**
   * An optional custom decoder. Every request decoded here is passed to `handle`, even if the request ends up alone in
   * its combination. Returns undefined if the request should be decoded in the usual way.
   * @param access the permissions of the stream
   */
  decode?(bytes: Buffer, access: Access): Request | undefined;
  /** With several partitions, returns those that the request needs. Each destination has its own combinations. */
  destinationOf?(request: Request): Destination | undefined;
  /** Whether `next` may be in the combination that begins with `first`. */
  canJoin(first: Request, next: Request): boolean;
  /**
   * Resolves to one result for each request. A Buffer is a response that is already encoded. If the promise rejects,
   * all calls fail with that error.
   */
  handle(requests: readonly Request[], context: CallContext): Promise<readonly CallAnswer<Response>[]>;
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

/** Builds the response to each call that has succeeded. */
export function mapSettledCalls<Value, Response>(
  results: readonly CallResult<Value>[],
  respond: (value: Value, index: number) => CallAnswer<Response>,
): CallAnswer<Response>[] {
  const answer = (result: PromiseSettledResult<Value>, i: number): CallAnswer<Response> =>
    result.status === 'fulfilled' ? respond(result.value, i) : new FailedCall(result.reason);
  return results.map((result, i) =>
    result instanceof Promise
      ? result.then((late) => answer(late, i)).catch((error: unknown) => new FailedCall(error))
      : answer(result, i),
  );
}
