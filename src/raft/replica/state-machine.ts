import type { BatchHeader } from '../../log/batch';
import type { HashStream } from '../../platform/thread-hasher';
import type { Attachment } from '../snapshot';

/** The log position of a snapshot, and the files that the snapshot refers to. */
export interface RestorePoint {
  readonly index: number;
  readonly nextOffset: number;
  readonly attachments?: readonly Attachment[] | undefined;
}

/**
 * The state machine that a Raft group replicates. It must be deterministic: the same batches give the same state and
 * the same outcomes on every node and in every replay. A state machine therefore has no clock, randomness or I/O of its
 * own.
 */
export interface StateMachine {
  /**
   * Loads from disk the data that `apply` will need for this batch. Returns undefined if everything is in memory,
   * otherwise a promise that resolves when the batch can be applied. This method is called only for the next batch to
   * apply, and is called again for the same batch after the promise has resolved. A state machine that keeps everything
   * in memory can omit this method.
   */
  prepare?(batch: Buffer, header: BatchHeader): Promise<void> | undefined;
  /**
   * Applies one committed batch. `batch` holds the header and payload exactly as they are stored in the log. Returns
   * one 64-byte outcome row per record, in order. Raft's own entries produce no rows. This method never fails, because
   * every payload has an outcome.
   */
  apply(batch: Buffer, header: BatchHeader): Buffer;
  /**
   * Provides backpressure. Returns a promise if too much output of `apply` is still waiting to be written. Nothing is
   * applied until the promise resolves, so that memory stays bounded on a slow or full disk.
   */
  backlog?(): Promise<void> | undefined;
  /**
   * Returns the whole state, as of the last applied batch, as a sequence of chunks. Later calls of `apply` don't change
   * what the iterator returns.
   */
  snapshot(): Iterable<Buffer>;
  /** Returns a SHA-256 for a snapshot's file if the state machine has another thread to compute it. */
  openSnapshotHash?(): HashStream | undefined;
  /**
   * The immutable, durable files that a snapshot refers to. Call this method in the same turn of the event loop as
   * `snapshot`.
   */
  attachments?(): readonly Attachment[];
  /**
   * Replaces the state with `chunks`. The chunks are what `snapshot` returned when the log was applied up to the
   * position `at`.
   */
  restore(chunks: AsyncIterable<Buffer>, at: RestorePoint): Promise<void>;
  /**
   * Flushes the data that was derived from applied batches and is stored outside the log. The replica waits for this
   * flush before a snapshot is written, because replay could not derive that data again from a trimmed log.
   */
  flush(): Promise<void>;
}
