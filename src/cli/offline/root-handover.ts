import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { parseArchiveUrl } from '../../archive/store/archive-url';
import { KEPT_NAME } from '../../offline/directory-swap';
import { type Owner, ownerOf, prepareHandover } from '../../offline/file-ownership';
import { errorCode, reasonOf } from '../../platform/error-text';

/** The options of all offline commands that name a place where the command writes. */
export interface WrittenPlaces {
  readonly dataDir?: string | readonly string[];
  readonly partitionsFrom?: readonly string[];
  /** The directory of the certificates. */
  readonly dir?: string;
  /** A backup file. */
  readonly to?: string;
  /** The source of a restore. It is only read, but may show who the node's user is. */
  readonly from?: unknown;
}

const CLUSTER_FOLDER_PATTERN = /^[0-9a-f]{32}$/;
/** NFS gives the files of root to this user. */
const NOBODY = 65_534;

/** Returns the user whose nodes have written an archive in a folder, if there is exactly one. */
function archiveWriter(from: unknown): Owner | undefined {
  const location = typeof from === 'string' ? parseArchiveUrl(from) : undefined;
  if (typeof location !== 'object' || location.kind !== 'folder') return undefined;
  try {
    const [first, ...others] = readdirSync(location.path)
      .filter((name) => CLUSTER_FOLDER_PATTERN.test(name))
      .map((name) => lstatSync(join(location.path, name)));
    return first && first.uid !== NOBODY && others.every(({ uid }) => uid === first.uid) ? first : undefined;
  } catch (error) {
    // The source is a backup, or the command itself will report that it cannot be read.
    if (errorCode(error) !== undefined) return undefined;
    throw error;
  }
}

/** Returns the user who gets the files that a command creates in `directory`, given the command's `--from`. */
export function nodeUserOf(directory: string, from: unknown): Owner {
  const owner = ownerOf(directory);
  // The parent of a new directory, such as /var/lib, often belongs to root although the node runs as another user.
  return owner.uid === 0 && !existsSync(directory) ? (archiveWriter(from) ?? owner) : owner;
}

/** Makes a command that runs as root hand its files over, whether it succeeds, fails or is interrupted. */
export function handOverAtExit({ dataDir = [], partitionsFrom = [], dir, to, from }: WrittenPlaces): void {
  const userOf = (path: string): Owner => nodeUserOf(path, from);
  const directories = [dataDir, partitionsFrom, dir ?? []].flat().filter((path) => userOf(path).uid !== 0);
  if (directories[0] === undefined) return;
  const handovers = new Map(directories.map((path) => [path, prepareHandover(path, userOf(path))]));
  const owner = userOf(directories[0]);
  const keptByRecovery = `${resolve(directories[0])}.${KEPT_NAME}`;
  handovers.set(keptByRecovery, prepareHandover(keptByRecovery, owner));
  // A backup has all data and secrets, so it goes only to the user who has them already.
  if (to !== undefined && ownerOf(dirname(to)).uid === owner.uid) handovers.set(to, prepareHandover(to, owner));
  const handOver = (): void => {
    for (const [path, run] of handovers) {
      try {
        run();
      } catch (error) {
        // The command cannot have written to a read-only disk.
        if (errorCode(error) === 'EROFS') continue;
        const advice = "Give them to the node's user with chown -R";
        process.stderr.write(`ledger-node: files in ${path} still belong to root: ${reasonOf(error)}. ${advice}\n`);
        process.exitCode ||= 1;
      }
    }
  };
  process.once('exit', handOver);
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => {
      handOver();
      process.kill(process.pid, signal);
    });
  }
}
