/** An import compares its file with the ledger before it sends, so it cannot see what another one is about to send. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { interruptedError } from '../../../books/import-files/file-passes';
import { errorCode } from '../../../platform/error-text';
import { sleep } from '../../../platform/waiting';
import { type Session } from '../session';

const RETRY_MS = 100;

/**
 * Runs `work` when no other import of this machine has its turn on the cluster. The turn is the name of an abstract
 * socket, which the kernel frees even if the process is killed. Only Linux has those.
 */
export async function inTurn(session: Session, clusterId: string, work: () => Promise<void>): Promise<void> {
  if (process.platform !== 'linux') return work();
  const { signal } = session.terminal;
  let holder = await tryToTake(clusterId);
  if (!holder) session.output.printError('waiting until another import of a journal or statement has finished');
  while (!holder) {
    await sleep(RETRY_MS, signal);
    if (signal.aborted) throw interruptedError();
    holder = await tryToTake(clusterId);
  }
  try {
    await work();
  } finally {
    await once(holder.close(), 'close');
  }
}

async function tryToTake(clusterId: string): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy());
  try {
    await once(server.listen({ path: `\0ledger-import-${clusterId}`, exclusive: true }), 'listening');
    return server;
  } catch (error) {
    if (errorCode(error) === 'EADDRINUSE') return undefined;
    throw error;
  }
}
