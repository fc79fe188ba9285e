/**
 * A node with an empty data directory cannot tell its first start from a start after it has lost its data. If it began
 * a cluster alone, its clients would pay in a second ledger. So beyond loopback, flags never suffice for that, because
 * they outlive the disk.
 */
import { join } from 'node:path';
import type { EventLog } from '../../platform/environment';
import { unlinkIfExists } from '../../platform/files';
import { isLoopback } from '../../platform/loopback';
import { StartupError } from '../../platform/startup-error';
import type { NodeConfig } from '../config/node-config';
import type { DataDirectory } from '../data/data-directory';

/** The file in the data directory with which an operator confirms that a ledger begins on this node alone. */
const CONFIRMATION_FILE = 'new-ledger';

export function listensBeyondLoopback({ bindAddr, rpcAddr, httpAddr }: NodeConfig): boolean {
  return [bindAddr, rpcAddr, httpAddr].some((address) => address && !isLoopback(address.host));
}

/**
 * Returns a function that tells whether the operator has confirmed a new ledger. It deletes the file when it finds it,
 * so that one confirmation begins at most one ledger.
 */
export function confirmationCheck(
  { files, path }: Pick<DataDirectory, 'files' | 'path'>,
  events: EventLog,
): () => Promise<boolean> {
  const file = join(path, CONFIRMATION_FILE);
  let hasAsked = false;
  let isConfirmed = false;
  return async () => {
    if (!isConfirmed && (await files.exists(file))) {
      await unlinkIfExists(files, file);
      isConfirmed = true;
    }
    if (!isConfirmed && !hasAsked) {
      hasAsked = true;
      events.warn(
        { file },
        `${path} has no ledger. If this is the node's first start, begin one with: touch ${file}. ` +
          'Otherwise, mount its volume, restore a backup, or start the other members of its cluster',
      );
    }
    return isConfirmed;
  };
}

export function bootstrapBeyondLoopbackError(dataDir: string): StartupError {
  return new StartupError(
    `--bootstrap refused: ${dataDir} has no ledger, and beyond loopback this flag could begin a second one after a lost disk. ` +
      'If the node belonged to a cluster, correct --data-dir, or rejoin with --start-join-addrs instead of --bootstrap. ' +
      'For a new cluster, give all N nodes --bootstrap-expect N, --data-dir and their addresses in --start-join-addrs; ' +
      'for a single node, N is 1',
    2,
  );
}

export function defaultDataDirError(dataDir: string): StartupError {
  return new StartupError(
    `--bootstrap-expect needs --data-dir beyond loopback: the default, ${dataDir}, has no ledger, and depends on the working ` +
      'directory, so a start in another one would begin a second ledger. Give the absolute path of the data directory',
    2,
  );
}
