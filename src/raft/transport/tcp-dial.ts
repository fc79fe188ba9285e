import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { systemNames } from '../../platform/name-lookup';

const KEEP_ALIVE_MS = 10_000;

/** Splits `host:port`, with an IPv6 host in brackets. Throws RangeError for anything else. */
export function splitAddress(address: string): { readonly host: string; readonly port: number } {
  const match = /^(?:\[([^\]]+)\]|([^:[\]]+)):([0-9]{1,5})$/.exec(address);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  if (host === undefined || !(port >= 1 && port <= 65_535)) {
    throw new RangeError(`"${address}" is not an address of the form host:port.`);
  }
  return { host, port };
}

/**
 * Disables Nagle's algorithm so that heartbeats are sent without delay, and enables keep-alive so that the kernel
 * notices a peer that lost power.
 */
export function tuneSocket(socket: Socket): void {
  socket.setNoDelay(true);
  socket.setKeepAlive(true, KEEP_ALIVE_MS);
}

/**
 * Whether the peer's machine refused the connection on all its addresses, which means that the peer's process has
 * exited. With a slow, suspended or disconnected peer, the attempt times out instead.
 */
export function isConnectionRefused(failure: Error): boolean {
  // If a host name resolves to several addresses, `errors` has one error for each address.
  const { code, errors } = failure as NodeJS.ErrnoException & { readonly errors?: readonly Error[] };
  return errors === undefined ? code === 'ECONNREFUSED' : errors.length > 0 && errors.every(isConnectionRefused);
}

/** Opens a TCP connection. Rejects with the operating system's error, or when `signal` is aborted. */
export async function dialTcp(address: string, signal: AbortSignal): Promise<Socket> {
  const { host, port } = splitAddress(address);
  const socket = connect({ host, port, signal, ...systemNames.socketOptions });
  await once(socket, 'connect');
  tuneSocket(socket);
  return socket;
}
