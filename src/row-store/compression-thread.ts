import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { RunName } from './run-format';
import { deserializeError, type serializeError } from './run-thread-protocol';

export interface CompressionJob {
  readonly directory: string;
  readonly name: RunName;
}

export interface CompressionResult {
  readonly failure?: ReturnType<typeof serializeError>;
}

const HEAP_LIMIT_MIB = 64;

/**
 * Runs `writeCompressedCopy` in a thread with a low priority. Each run gets a new thread, because a start costs little
 * beside a run, and there is often an hour between two runs.
 * @param entry path of the thread's entry point
 */
export function compressInThread(
  { directory }: Pick<CompressionJob, 'directory'>,
  name: RunName,
  signal?: AbortSignal,
  entry = join(__dirname, 'compression-thread-main.js'),
): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const worker = new Worker(entry, {
      workerData: { directory, name } satisfies CompressionJob,
      resourceLimits: { maxOldGenerationSizeMb: HEAP_LIMIT_MIB },
      name: 'compression of runs',
    });
    const abort = (): void => void worker.terminate();
    let error: Error | undefined = new Error('The thread that compresses a run has ended without a result.');
    signal?.addEventListener('abort', abort);
    worker.on('message', ({ failure }: CompressionResult) => (error = failure && deserializeError(failure)));
    worker.on('error', (cause: Error) => (error = cause));
    worker.on('exit', () => {
      signal?.removeEventListener('abort', abort);
      if (error) reject(error);
      else resolve();
    });
  });
}
