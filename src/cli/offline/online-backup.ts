import type { ClientReadableStream } from '@grpc/grpc-js';
import { Connection } from '../../client/transport/connection';
import { ClientCredentials } from '../../client/transport/credentials';
import { fromServiceError, LedgerError } from '../../client/errors';
import { StartupError } from '../../platform/startup-error';
import { clientDefinition } from '../../proto/load';
import type { BackupChunk } from '../../proto/generated/cluster-v1';
import { type ConnectOptions, settingsOf } from '../ledger/connect';

const CONNECT_TIMEOUT_MS = 5_000;

/**
 * Streams the backup of a running node. There is no deadline, because the duration depends on the size of the log.
 * @throws StartupError if the node rejects the request or fails
 */
export async function* onlineBackup(
  address: string,
  onExpected: (bytes: number) => void,
  options: ConnectOptions = {},
): AsyncGenerator<Buffer, void, undefined> {
  const events = {
    leaderNamed: () => undefined,
    // Accept any cluster id, since there is no expected cluster to compare it with.
    admit: () => undefined,
  };
  const connection = new Connection(address, events, credentialsFor(address, options));
  let stream: ClientReadableStream<BackupChunk> | undefined;
  try {
    await connection.untilReady(CONNECT_TIMEOUT_MS);
    stream = connection.openServerStream(clientDefinition('cluster.v1.Cluster').Backup, {});
    for await (const chunk of stream as AsyncIterable<BackupChunk>) {
      const expectedBytes = Number(chunk.expected_bytes);
      if (expectedBytes > 0) onExpected(expectedBytes);
      yield chunk.data;
    }
  } catch (error) {
    const ledgerError = error instanceof LedgerError ? error : toLedgerError(error, address);
    if (!ledgerError) throw error;
    throw new StartupError(`no backup from ${address}: ${ledgerError.reason.toLowerCase()}: ${ledgerError.message}`, 1);
  } finally {
    stream?.cancel();
    connection.close();
  }
}

/** Finds the credentials as `ledger` does, because a node that refuses a call advises the options of that command. */
function credentialsFor(address: string, options: ConnectOptions): ClientCredentials {
  try {
    return new ClientCredentials(settingsOf({ ...options, addr: address }, process.env));
  } catch (error) {
    throw new StartupError((error as Error).message, 2);
  }
}

function toLedgerError(error: unknown, address: string): LedgerError | undefined {
  if (!(error instanceof Error) || !('code' in error) || !('details' in error)) return undefined;
  return fromServiceError(error as Parameters<typeof fromServiceError>[0], address);
}
