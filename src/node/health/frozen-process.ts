import { connect } from 'node:net';
import { parseAddress } from '../../discovery/address';

/**
 * Whether a node's process exists but does not run, as when its main thread waits for a hung disk. The kernel then still
 * accepts a connection, but nothing notices that it has ended.
 */
export function isFrozen(rpcAddr: string, timeoutMs: number): Promise<boolean> {
  const address = parseAddress(rpcAddr);
  if (!address) return Promise.resolve(false);
  return new Promise((resolve) => {
    const socket = connect(address).end().resume();
    const finish = (result: boolean): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(result);
    };
    const timer = setTimeout(() => finish(!socket.connecting), timeoutMs);
    socket.on('error', () => finish(false)).on('close', () => finish(false));
  });
}
