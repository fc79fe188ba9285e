/** Tracing of calls whose caller sends a W3C Trace Context with the sampled flag set. */

import { NodeError } from '../errors/node-error';
import { type WriteTrace } from '../group/node-port';
import { errorText } from '../platform/error-text';
import { ApiError } from './errors';

/** The trace of one call in flight. */
export interface CallTrace extends WriteTrace {
  /**
   * Ends the trace.
   * @param error name of the error, if the call failed
   */
  end(error?: string): void;
}

export interface CallTracer {
  /**
   * Starts the trace of a call.
   * @param name name of the call, such as `ledger.v1.Ledger/SubmitBatches`
   * @param parents the `traceparent` values
   * @returns undefined if none of the parents is sampled
   */
  begin(name: string, parents: readonly string[]): CallTrace | undefined;
}

/** Runs a call and ends its trace when the call finishes. Without a trace, it only runs the call. */
export async function runTraced<T>(trace: CallTrace | undefined, work: () => Promise<T> | T): Promise<T> {
  if (trace === undefined) return work();
  try {
    const result = await work();
    trace.end();
    return result;
  } catch (error) {
    trace.end(error instanceof NodeError || error instanceof ApiError ? error.reason : errorText(error));
    throw error;
  }
}
