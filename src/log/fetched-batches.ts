/** Committed batches with their outcomes, as the projection, the archive and peers fetch them. */
import type { LogBoundary } from './log-store';

export interface FetchedBatch {
  /** The sealed batch, exactly as it is stored in the log. */
  readonly batch: Buffer;
  /** The state machine's outcomes: 64 bytes per record for a batch of records, and empty for any other batch. */
  readonly outcomes: Buffer;
}

export interface FetchResult {
  /** Consecutive batches, starting with the requested batch. Empty if no batch arrived while the source waited. */
  readonly batches: readonly FetchedBatch[];
  /** The node's commit index. */
  readonly commitIndex: number;
  /** The offset that the next record of the log will have. */
  readonly nextOffset: number;
}

export interface FetchSource {
  /**
   * Returns committed and applied batches totalling about `maxBytes`, but at least one batch. If no batch is available
   * yet, waits for a while (a long poll). Rejects if neither this node nor a peer has the batches.
   */
  fetch(fromIndex: number, maxBytes: number): Promise<FetchResult>;
}

export interface TrimmedStart extends LogBoundary {
  /** How many ledgers the partition has now. Entries without records change the projection only by adding ledgers. */
  readonly ledgerCount?: number;
}

/** The requested batches precede the local log, which begins after `logStart`, and could not be read elsewhere. */
export class TrimmedLogError extends Error {
  constructor(
    message: string,
    readonly logStart: TrimmedStart,
  ) {
    super(message);
  }
}
