/** Tracing of calls whose caller sends a W3C Trace Context with the sampled flag set. */
import { type WriteTrace } from '../group/node-port';

/** What the spans of a finished call say about it. */
export interface CallSummary {
  readonly ids: readonly string[];
  readonly result: string;
  /** The times are milliseconds since the start of the call. */
  readonly waits: readonly { readonly name: string; readonly from: number; readonly to: number }[];
}

/** The trace of one call in flight. */
export interface CallTrace extends WriteTrace {
  /**
   * Ends the trace.
   * @param error name of the error, if the call failed
   */
  end(error?: string, summary?: CallSummary): void;
}
