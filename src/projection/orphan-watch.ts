import { join } from 'node:path';
import { type MessagePort, Worker } from 'node:worker_threads';

export interface OrphanWatchData {
  /**
   * File descriptor of the control pipe. Only the node holds the other end of the pipe, so the pipe closes when the
   * node exits.
   */
  readonly controlPipe: number;
  /** How long after the node's exit this process is killed. */
  readonly graceMs: number;
  /** A temporary folder that is removed before the process is killed. */
  readonly folder?: string;
  /**
   * Receives the messages that the node writes to the pipe, and a notice when the pipe closes. See
   * {@link Cancellations}.
   */
  readonly cancellations?: MessagePort;
}

/**
 * Kills this process if it outlives its node. The check runs on a separate thread, since a crashed WebAssembly module
 * can keep the main thread in an endless loop.
 */
export function exitWithNode(data: OrphanWatchData): void {
  const watchWorker = new Worker(join(__dirname, 'orphan-watch-main.js'), {
    workerData: data,
    transferList: data.cancellations ? [data.cancellations] : [],
    resourceLimits: { maxOldGenerationSizeMb: 8, maxYoungGenerationSizeMb: 1 },
    name: 'orphan watch',
  });
  watchWorker.unref();
}
