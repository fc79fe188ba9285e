/** The interfaces through which the projection gets its batches and reports its progress. */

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

export interface ProjectionSource {
  /**
   * Returns committed and applied batches totalling about `maxBytes`, but at least one batch. If no batch is available
   * yet, waits for a while (a long poll). Rejects if neither this node nor a peer has the batches.
   */
  fetch(fromIndex: number, maxBytes: number): Promise<FetchResult>;
}

/** The logs of all ledger partitions. */
export interface PartitionLogs {
  /** Like {@link ProjectionSource.fetch}, for the log of one partition. */
  fetch(fromIndex: number, maxBytes: number, partition: number): Promise<FetchResult>;
}

export function sourceOf(logs: PartitionLogs, partition: number): ProjectionSource {
  return { fetch: (fromIndex, maxBytes) => logs.fetch(fromIndex, maxBytes, partition) };
}

export interface ProjectionStatus {
  /** `paused` means that nothing is being written, for the reason in `why`. The projector retries automatically. */
  readonly state: 'starting' | 'running' | 'paused';
  /** An explanation of the state for the operator; empty while the projection is running. */
  readonly why: string;
  /** Index of the last projected batch, or 0 if there is none. */
  readonly checkpointIndex: number;
  /** Offset of the last projected record, or -1 if there is none. */
  readonly checkpointOffset: number;
  /** Records written per second, measured over roughly the last second. */
  readonly rowsPerSecond: number;
}

/** The pause reason of a standby projector. The projection still advances, because another node writes the rows. */
export const STANDBY_REASON = 'another node projects into this database';
