/** `cluster.v1.Cluster.Backup`: streams the node's data, with back-pressure. */
import { type ServerWritableStream } from '@grpc/grpc-js';
import { type BackupChunkOut } from '../../proto/cluster-v1';
import { withTimeout } from '../../service/deadline';
import { shuttingDown } from '../../service/errors';
import { requireDecoded, type GrpcApi, failStream } from './grpc-api';
import { drained, lifetimeOf, StreamEnded } from './calls/stream-writer';

type Call = ServerWritableStream<object, BackupChunkOut>;

/** Chunk size, well below the 4 MiB limit of a gRPC message. */
const CHUNK_BYTES = 1024 * 1024;

export function backupStream(api: GrpcApi): (call: Call) => void {
  return (call) => {
    const endCall = api.calls.enter();
    const lifetime = lifetimeOf(call, api.calls.stopSignal);
    send(api, call, lifetime.signal)
      .then(() => call.end())
      .catch((error: unknown) => {
        if (call.cancelled) return;
        failStream(call, api.failure(api.calls.stopping ? shuttingDown() : error, 'Backup'));
      })
      .finally(() => {
        lifetime.release();
        endCall();
      });
  };
}

async function send(api: GrpcApi, call: Call, signal: AbortSignal): Promise<void> {
  requireDecoded(call.request);
  const budget = api.stepBudget(call);
  const backup = await withTimeout(api.node.cluster.backup(budget.workMs), budget.timeoutMs, 'read');
  try {
    call.sendMetadata(api.leaderMetadata());
    let expected = backup.expectedBytes;
    for await (const piece of backup.bytes) {
      for (let at = 0; at < piece.length; at += CHUNK_BYTES) {
        if (signal.aborted) throw new StreamEnded();
        api.accessOf(call).revalidate();
        const message = { data: piece.subarray(at, at + CHUNK_BYTES), expected_bytes: expected };
        expected = 0;
        if (!call.write(message)) await drained(call, signal);
      }
    }
  } finally {
    await backup.close();
  }
}
