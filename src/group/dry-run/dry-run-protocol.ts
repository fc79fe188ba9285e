/** Messages between a node and its dry-run worker thread, and the errors that both sides use. */
import type { MessagePort } from 'node:worker_threads';
import type { Limits } from '../limits';
import { NodeError } from '../../errors/node-error';
import type { FoundRows } from './found-rows';
import { type Reason } from '../../errors/catalogue';

/** The description of a partition that the worker thread needs before it receives the partition's state. */
export interface PartitionSetup {
  readonly hashSeed: number;
  /** Number of spilled transfer rows, which are not copied. `chain` is the chained hash of those rows. */
  readonly spilled: number;
  readonly chain: Uint8Array;
}

/** Parameters that the worker thread receives before the state. */
export interface DryRunSetup {
  readonly partitions: readonly PartitionSetup[];
  /** Position of the copied state. */
  readonly position: { readonly token: string; readonly offset: number };
  readonly limits: Limits;
  /** The thread stops when it uses more memory than this. */
  readonly memoryBytes: number;
}

/**
 * The channel through which the worker thread reads spilled rows from the node. The thread blocks meanwhile, because
 * the ledger's rules are synchronous.
 */
export interface SpillStoreChannel {
  /** Carries the node's responses. */
  readonly responses: MessagePort;
  /** A flag in memory that both threads share. The node sets its first element to 1 after each response. */
  readonly hasResponse: Int32Array;
}

/** A request to the spill store of a partition. See SpillStore. */
export type SpillStoreRequest =
  | { readonly read: 'ids'; readonly ids: Uint32Array }
  | { readonly read: 'row' | 'extras'; readonly row: number };

export interface SpillStoreResponses {
  readonly ids: FoundRows;
  readonly row: Uint32Array;
  readonly extras: Uint8Array;
}

export type MessageToWorker =
  /** The first message. */
  | { readonly type: 'begin'; readonly setup: DryRunSetup; readonly spillStore: SpillStoreChannel }
  /** The next part of a partition's snapshot. */
  | { readonly type: 'state'; readonly partition: number; readonly bytes: Uint8Array }
  /** All snapshots are complete. */
  | { readonly type: 'complete' }
  /** An encoded request, exactly as the client sent it. */
  | { readonly type: 'decide'; readonly request: Uint8Array }
  | { readonly type: 'balances' };

export type MessageFromWorker =
  /** Acknowledges that the worker has consumed this many bytes of the snapshot. */
  | { readonly type: 'taken'; readonly bytes: number }
  | { readonly type: 'ready' }
  | { readonly type: 'readSpillStore'; readonly partition: number; readonly request: SpillStoreRequest }
  /** An encoded response for the client. `bytes` is absent when there are no more pages of balances. */
  | { readonly type: 'answer'; readonly bytes?: Uint8Array }
  | { readonly type: 'failed'; readonly reason: Reason; readonly message: string };

/**
 * Error for a dry run that exceeds its memory limit. The code isn't RESOURCE_EXHAUSTED, because a retry wouldn't help.
 */
export function dryRunTooLargeError(detail: string): NodeError {
  const message = `${detail} Nothing was done. Try a part of it, or ask a node with a smaller state.`;
  return new NodeError('DRY_RUN_TOO_LARGE', message);
}

/** Error for a dry run whose thread has exited, or whose source state was replaced by a snapshot. */
export function dryRunEndedError(reason: string, cause?: unknown): NodeError {
  const message = `The dry run has ended: ${reason}. Nothing was done; begin it again.`;
  return new NodeError('DRY_RUN_ENDED', message, { cause });
}
