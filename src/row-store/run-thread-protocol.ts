import type { MessagePort } from 'node:worker_threads';
import { FileSystemError } from '../platform/files';
import type { FilterParts } from './id-filter';
import type { ShardJob } from './levels/shard-job';
import { IdFileDamageError, type RunName } from './run-format';
import type { RunSource } from './run-writer';

export interface RunThreadData {
  readonly directory: string;
  readonly seed: number;
}

export interface RunWorkerData extends RunThreadData {
  /** The thread's end of the channel of a ThreadHasher. */
  readonly hashPort: MessagePort;
}

/** A thread that is started with this data writes one shard, and answers with a Failure or with undefined. */
export interface ShardWorkerData extends RunThreadData {
  readonly job: ShardJob;
}

export type MessageToThread =
  | ({ readonly type: 'write' } & Omit<RunSource, 'unit' | 'chainBefore'> & { readonly chainBefore: Uint8Array })
  /**
   * The requested rows, in order and in whole units of CHAIN_ROWS rows, together with the rows' concatenated extras.
   * `words` is shared memory, which the main thread leaves unchanged until it comes back as `used`.
   */
  | { readonly type: 'rows'; readonly words: Uint32Array; readonly extras: Uint8Array }
  | { readonly type: 'merge'; readonly names: readonly RunName[] };

export type MessageFromThread =
  /**
   * Requests the next rows. `used` is a buffer to reuse for those rows, because allocating a new buffer costs as much
   * as copying the rows.
   */
  | { readonly type: 'more'; readonly used?: Uint32Array }
  | { readonly type: 'done'; readonly name: RunName; readonly filter: FilterParts }
  | { readonly type: 'failed'; readonly failure: Failure };

/**
 * A serialized error. An error loses its class when it is sent between threads. This form preserves the kind of error,
 * because the receiver handles each kind differently.
 */
export type Failure =
  | { readonly kind: 'damage'; readonly file: string; readonly position: number; readonly problem: string }
  | { readonly kind: 'files'; readonly operation: string; readonly path: string; readonly code: string }
  | { readonly kind: 'other'; readonly message: string };

export function serializeError(error: unknown): Failure {
  if (error instanceof IdFileDamageError) {
    return { kind: 'damage', file: error.file, position: error.position, problem: error.problem };
  }
  if (error instanceof FileSystemError) {
    return { kind: 'files', operation: error.operation, path: error.path, code: error.code };
  }
  return { kind: 'other', message: error instanceof Error ? (error.stack ?? error.message) : String(error) };
}

export function deserializeError(failure: Failure): Error {
  switch (failure.kind) {
    case 'damage':
      return new IdFileDamageError(failure.file, failure.position, failure.problem);
    case 'files':
      return new FileSystemError(failure.operation, failure.path, failure.code);
    case 'other':
      return new Error(`The thread that writes runs of ids failed: ${failure.message}`);
  }
}
