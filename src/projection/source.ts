/** Where the projection gets its batches from, and how it reports its progress. */

export interface FetchedBatch {
  /** The sealed batch, as it is in the log. */
  readonly batch: Buffer;
  /** What apply decided: 64 bytes a record for a batch of records, empty for any other. */
  readonly outcomes: Buffer;
}

export interface Fetched {
  /** Consecutive, beginning with the one asked for. Empty if nothing came while the source waited. */
  readonly batches: readonly FetchedBatch[];
  /** What the node knows to be committed. */
  readonly commitIndex: number;
  /** The offset that the next record of the log will have. */
  readonly nextOffset: number;
}

export interface ProjectionSource {
  /**
   * Batches that are committed and applied: about `maxBytes`, but at least one. If there is none yet, it waits for a
   * while (a long poll). Rejects if neither this node nor a peer has them.
   */
  fetch(fromIndex: number, maxBytes: number): Promise<Fetched>;
}

export interface ProjectionStatus {
  /** `paused`: nothing is being written, for the reason in `why`. It tries again by itself. */
  readonly state: 'starting' | 'running' | 'paused';
  /** A sentence for the operator; empty while it runs. */
  readonly why: string;
  /** The last batch that the rows reflect; 0: none. */
  readonly checkpointIndex: number;
  /** The last record that the rows reflect; -1: none. */
  readonly checkpointOffset: number;
  /** Records written in the last second or so. */
  readonly rowsPerSecond: number;
}

/** Why a projection is paused while the rows advance all the same. */
export const STANDING_BY = 'another node projects into this database';
