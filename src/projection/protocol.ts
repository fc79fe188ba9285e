/**
 * The messages between the node and the projection's process, over Node's IPC channel (with advanced serialization, so
 * that buffers travel as bytes). The process asks for batches, so it never gets more than it can take. The node asks
 * about history, a bounded number of questions at a time ({@link AskedQuestions}).
 */
import { type AsOf, type HistoryQuestion } from '../ledger/history';
import { type ProjectorIdentity } from './checkpoint';
import { type ProjectionTarget } from './database';
import { type HistoryRefusalReason } from './history/history-desk';
import { type ReadAnswer, type ReadFailure, type ReadRequest } from './read-rows';
import { type Fetched, type ProjectionStatus } from './source';

export interface ProjectionConfig extends ProjectorIdentity {
  readonly target: ProjectionTarget;
  /** Of the ledger. If there are several, each has a process of its own, and the target is a server. */
  readonly partitions: number;
}

export type ToChild =
  /** First of all. Not in the arguments or the environment: a URL may hold a password. */
  | ({ readonly type: 'configure' } & ProjectionConfig)
  | ({ readonly type: 'fetched'; readonly request: number } & Fetched)
  | { readonly type: 'fetchFailed'; readonly request: number; readonly message: string }
  /** A user's statement. The process refuses more than it can take. {@link Cancellations} cancels one. */
  | ({ readonly type: 'read'; readonly number: number } & ReadRequest)
  | {
      readonly type: 'ask';
      readonly request: number;
      readonly question: HistoryQuestion;
      readonly needs: AsOf;
      /** Milliseconds from now on. */
      readonly deadlineMs: number;
    }
  /** Finish the transaction that is in flight, close, exit. */
  | { readonly type: 'stop' };

export type FromChild =
  /** One outstanding at a time. */
  | {
      readonly type: 'fetch';
      readonly request: number;
      readonly group: number;
      readonly fromIndex: number;
      readonly maxBytes: number;
    }
  | ({ readonly type: 'readDone'; readonly number: number } & ReadAnswer)
  | { readonly type: 'readFailed'; readonly number: number; readonly reason: ReadFailure; readonly message: string }
  /** On every change, and every few seconds as a sign of life. */
  | { readonly type: 'status'; readonly status: ProjectionStatus }
  /** An answer as JSON, which costs the node less than a structure would. */
  | { readonly type: 'answered'; readonly request: number; readonly answer: string }
  | {
      readonly type: 'notAnswered';
      readonly request: number;
      readonly reason: HistoryRefusalReason;
      readonly message: string;
    }
  /**
   * The process ends as planned. Either it has created the embedded folder, which takes four times the memory that a
   * fresh process needs, or it has shut Postgres down to end a statement.
   */
  | { readonly type: 'startAgain' };

/** Milliseconds between signs of life. */
export const HEARTBEAT = 5_000;
