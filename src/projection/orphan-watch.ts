import { join } from 'node:path';
import { type MessagePort, Worker } from 'node:worker_threads';

export interface OrphanWatchData {
  /** File descriptor of a pipe whose other end only the node has. */
  readonly lifeline: number;
  /** Milliseconds from the node's end to that of this process. */
  readonly graceMs: number;
  /** Receives what the node writes to the pipe, and its end. See {@link Cancellations}. */
  readonly cancellations?: MessagePort;
}

/**
 * Kills this process if it outlives its node. A thread of its own watches, since a crashed WebAssembly machine can keep
 * the main thread in a loop for ever.
 */
export function endWithNode(data: OrphanWatchData): void {
  const watch = new Worker(join(__dirname, 'orphan-watch-main.js'), {
    workerData: data,
    transferList: data.cancellations ? [data.cancellations] : [],
    resourceLimits: { maxOldGenerationSizeMb: 8, maxYoungGenerationSizeMb: 1 },
    name: 'orphan watch',
  });
  watch.unref();
}
