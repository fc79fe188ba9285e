/** Entry point of the worker thread that compresses one run. See `compressInThread`. */
import { parentPort, workerData } from 'node:worker_threads';
import { NodeFiles } from '../platform/node-files';
import { lowerPriority } from '../platform/tuning/thread-priority';
import { writeCompressedCopy } from './compressed-writer';
import type { CompressionJob, CompressionResult } from './compression-thread';
import { serializeError } from './run-thread-protocol';

if (parentPort) {
  const { directory, name } = workerData as CompressionJob;
  const send = (result: CompressionResult): void => parentPort?.postMessage(result);
  lowerPriority();
  writeCompressedCopy({ files: new NodeFiles(), directory }, name).then(
    () => send({}),
    (error: unknown) => send({ failure: serializeError(error) }),
  );
}
