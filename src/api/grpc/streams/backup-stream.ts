/** `cluster.v1.Cluster.Backup`: streams the node's data, with back-pressure. */
import { type ServerWritableStream } from '@grpc/grpc-js';
import { type BackupChunkOut } from '../../../proto/generated/cluster-v1';
import { shuttingDownError } from '../../../service/errors';
import { requireDecoded, type GrpcApi, failStream } from '../grpc-api';
import { waitForDrain, lifetimeOf, StreamEnded } from '../calls/stream-writer';

type Call = ServerWritableStream<object, BackupChunkOut>;

/** Chunk size, well below the 4 MiB limit of a gRPC message. */
const CHUNK_BYTES = 1024 * 1024;

export function backupStream(api: GrpcApi): (call: Call) => void {
  return (call) => {
    const endCall = api.calls.enter();
    const lifetime = lifetimeOf(call, api.calls.stopSignal);
    sendBackup(api, call, lifetime.signal)
      .then(() => call.end())
      .catch((error: unknown) => {
        if (call.cancelled) return;
        failStream(call, api.failure(api.calls.stopping ? shuttingDownError() : error, 'Backup'));
      })
      .finally(() => {
        lifetime.release();
        endCall();
      });
  };
}

async function sendBackup(api: GrpcApi, call: Call, signal: AbortSignal): Promise<void> {
  requireDecoded(call.request);
  // The start has no timeout as a whole, because it verifies the snapshots, which can have any size.
  const backup = await api.node.cluster.backup(api.stepBudget(call).stepMs);
  try {
    call.sendMetadata(api.leaderMetadata());
    let expectedBytesToAnnounce = backup.expectedBytes;
    for await (const piece of backup.bytes) {
      for (let at = 0; at < piece.length; at += CHUNK_BYTES) {
        if (signal.aborted) throw new StreamEnded();
        api.accessOf(call).revalidate();
        const message = { data: piece.subarray(at, at + CHUNK_BYTES), expected_bytes: expectedBytesToAnnounce };
        expectedBytesToAnnounce = 0;
        if (!call.write(message)) await waitForDrain(call, signal);
      }
    }
  } finally {
    await backup.close();
  }
}
