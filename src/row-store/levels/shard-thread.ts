import { Worker } from 'node:worker_threads';
import { deserializeError, type Failure, type ShardWorkerData } from '../run-thread-protocol';

/**
 * Writes a shard in a thread of its own, so that neither batches nor new runs wait for it. The thread ends with the job,
 * which returns its memory to the system.
 */
export async function writeShardInThread(entry: string, data: ShardWorkerData, signal?: AbortSignal): Promise<void> {
  signal?.throwIfAborted();
  const worker = new Worker(entry, { workerData: data, name: 'levels of ids' });
  const { promise, resolve, reject } = Promise.withResolvers<Failure | undefined>();
  const onAbort = (): void => reject(signal?.reason);
  signal?.addEventListener('abort', onAbort);
  worker.on('message', resolve);
  worker.on('error', reject);
  worker.on('exit', (status) => reject(new Error(`The thread that writes levels of ids ended with status ${status}.`)));
  try {
    const failure = await promise;
    if (failure) throw deserializeError(failure);
  } finally {
    signal?.removeEventListener('abort', onAbort);
    await worker.terminate();
  }
}
