import { once } from 'node:events';
import { connect } from 'node:net';
import { messageOf } from '../../platform/error-text';
import { systemNamesOfAllFamilies } from '../../platform/name-lookup';
import { ClientReason, LedgerError } from '../errors';

/**
 * Resolves if `host:port` accepts a TCP connection in time, and otherwise rejects with NOT_CONNECTED. grpc-js cannot
 * cancel an attempt to connect, so an address that drops packets would keep the process alive for minutes.
 */
export async function checkPort(address: string, timeoutMs: number, signal: AbortSignal): Promise<void> {
  const colon = address.lastIndexOf(':');
  const host = address.slice(0, colon).replace(/^\[|\]$/g, '');
  const { socketOptions } = systemNamesOfAllFamilies;
  const socket = connect({ host, port: Number(address.slice(colon + 1)), timeout: timeoutMs, ...socketOptions });
  socket.once('timeout', () => socket.destroy(new Error(`no connection within ${timeoutMs} ms`)));
  try {
    await once(socket, 'connect', { signal });
  } catch (cause) {
    throw new LedgerError('UNAVAILABLE', ClientReason.NOT_CONNECTED, `${address}: ${messageOf(cause)}.`, {
      address,
      cause,
    });
  } finally {
    // A failure that is reported after the check was aborted no longer matters.
    socket.on('error', () => undefined).destroy();
  }
}
