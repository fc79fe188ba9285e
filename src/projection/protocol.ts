/**
 * The messages between the node and the projection process. The messages use Node's IPC channel with advanced
 * serialization, so that buffers are sent as bytes. The process pulls batches, which provides backpressure. The node
 * sends a bounded number of history queries at a time ({@link PendingHistoryQueries}).
 */
import { type AsOf, type HistoryQuery } from '../partitions/history';
import { type ProjectorIdentity } from './checkpoint';
import { type ProjectionTarget } from './database';
import { type PostgresVersion } from './embedded/embedded-backend';
import { type HistoryRefusalReason } from './history/history-service';
import { type ReadResult, type ReadFailure, type ReadRequest } from './read-rows';
import { type FetchResult, type TrimmedStart } from '../log/fetched-batches';
import { type ProjectionStatus } from './source';
import { type Labels } from '../ledger/labels/labels';
import { type LabelHeir, type RetiredClose } from './retirement/retirer';

export interface ProjectionConfig extends ProjectorIdentity {
  readonly target: ProjectionTarget;
  /** Number of ledger partitions. */
  readonly partitions: number;
  /** Maximum number of connections to a Postgres server for reads, in the node and this process together. */
  readonly readConnections?: number;
  /** Whether the embedded Postgres is deleted when the node stops. */
  readonly isTemporary?: boolean;
  /** The version of a new embedded Postgres; the current one by default. */
  readonly newVersion?: PostgresVersion | undefined;
  /** If set, the process only converts the embedded Postgres, and leaves this many bytes of the disk free. */
  readonly conversion?: { readonly reserveBytes: number } | undefined;
}

/**
 * Returns the partitions that a process projects. On a Postgres server, each partition has its own process. Only one
 * process can open the embedded database, so that process projects all partitions.
 */
export function projectedPartitions({ group, partitions, target }: ProjectionConfig): number[] {
  return target.kind === 'embedded' && partitions > 1 ? Array.from({ length: partitions }, (_, i) => i) : [group];
}

export type ToChild =
  /**
   * The configuration, which is always the first message. The database URL may contain a password, so the configuration
   * is not passed in arguments or environment variables.
   */
  | ({ readonly type: 'configure' } & ProjectionConfig)
  | ({ readonly type: 'fetched'; readonly request: number } & FetchResult)
  | {
      readonly type: 'fetchFailed';
      readonly request: number;
      readonly message: string;
      readonly logStart?: TrimmedStart | undefined;
    }
  /** Asks the embedded Postgres to make its committed rows survive a crash. The answer is `rowsSaved`. */
  | { readonly type: 'saveRows' }
  /**
   * A user's statement. The process refuses the statement if too many statements are waiting. See {@link Cancellations}
   * for cancelling.
   */
  | ({ readonly type: 'read'; readonly number: number } & ReadRequest)
  | {
      readonly type: 'ask';
      readonly request: number;
      /** The partition to query. */
      readonly group: number;
      readonly query: HistoryQuery;
      readonly needs: AsOf;
      /** The timeout, in milliseconds from now. */
      readonly deadlineMs: number;
    }
  /** The status of a partition that another process projects, and whose queries this process answers. */
  | { readonly type: 'otherStatus'; readonly group: number; readonly status: ProjectionStatus }
  /** The position up to which another node says that it has written a partition's rows. */
  | { readonly type: 'projected'; readonly group: number; readonly position: AsOf }
  /** The node holds records back for this long, unless the process answers with `sqlReaderWaits`. */
  | { readonly type: 'collecting'; readonly durationMs: number }
  /** The closed periods of a partition that may leave the database. */
  | { readonly type: 'retire'; readonly group: number; readonly closes: readonly RetiredClose[] }
  /** The answer to `findLabels`: the labels, or why they were not found. */
  | { readonly type: 'labels'; readonly group: number; readonly found: readonly Labels[] | string }
  /** Tells the process to finish the transaction in flight, close the database and exit. */
  | { readonly type: 'stop' };

export type FromChild =
  /** Requests batches. At most one request per partition is in flight at a time. */
  | {
      readonly type: 'fetch';
      readonly request: number;
      readonly group: number;
      readonly fromIndex: number;
      readonly maxBytes: number;
      readonly isCheck?: boolean | undefined;
    }
  | ({ readonly type: 'readDone'; readonly number: number } & ReadResult)
  | { readonly type: 'readFailed'; readonly number: number; readonly reason: ReadFailure; readonly message: string }
  | { readonly type: 'rowsSaved'; readonly isSaved: boolean }
  | { readonly type: 'sqlReaderWaits' }
  /** The server has refused a connection for a read, so the node should give up its own. */
  | { readonly type: 'serverFull' }
  /** Asks for the labels that these transfers took from retired ones. A partition waits for the answer. */
  | { readonly type: 'findLabels'; readonly group: number; readonly heirs: readonly LabelHeir[] }
  /** The heartbeat until there is a status, because opening the embedded Postgres can take long. */
  | { readonly type: 'alive' }
  /** Says how the conversion of the embedded Postgres has ended. */
  | { readonly type: 'converted'; readonly problem: string | undefined }
  /** Sent on every status change, and every few seconds as a heartbeat. */
  | { readonly type: 'status'; readonly group: number; readonly status: ProjectionStatus }
  /** The result of a history query as JSON, which is cheaper for the node to decode than a structured clone. */
  | {
      readonly type: 'answered';
      readonly request: number;
      readonly answer: string;
      /** The result's field of this name, which is kept apart so that it needs no escaping. */
      readonly json?: string | undefined;
    }
  | {
      readonly type: 'notAnswered';
      readonly request: number;
      readonly reason: HistoryRefusalReason;
      readonly retiredBefore?: number | undefined;
      readonly message: string;
    }
  /**
   * Announces a planned exit, after which the node restarts the process at once. The process exits for one of two
   * reasons. It has just recovered or converted the embedded database, whose memory only an exit returns, or it
   * has shut Postgres down to stop a statement.
   */
  | { readonly type: 'startAgain' };

/** Interval between heartbeats from the projection process. */
export const HEARTBEAT_INTERVAL_MS = 5_000;
/**
 * Time allowed for closing the database after the node has stopped or exited. Another process has to wait at most this
 * long before it can open the database.
 */
export const ORPHAN_GRACE_MS = 30_000;
