/**
 * An operator often runs an offline command as root, while the node runs as another user. The command needs root's rights
 * to read its input, so it keeps them, and hands its files over when it ends.
 */
import {
  closeSync,
  constants,
  existsSync,
  fchownSync,
  fstatSync,
  openSync,
  readdirSync,
  type Stats,
  statSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { errorCode } from '../platform/error-text';

export type Owner = Pick<Stats, 'uid' | 'gid'>;

/** The clock of a file system may be coarser than that of the process. */
const CLOCK_SLACK_MS = 1_000;
/** The files of a node are less deep than this, and symbolic links may form a cycle. */
const MAX_DEPTH = 12;
const UNOPENABLE = new Set(['ENOENT', 'ENOTDIR', 'ELOOP', 'ENXIO']);

/** Returns the owner of a directory's node, or else of the directory, or of the one in which it will be created. */
export function ownerOf(directory: string): Owner {
  // A mount point may belong to root, and be writable for the node's group.
  const groups = join(directory, 'groups');
  if (existsSync(groups) && statSync(groups).uid !== 0) return statSync(groups);
  let path = resolve(directory);
  while (!existsSync(path)) path = dirname(path);
  return statSync(path);
}

/**
 * Call this as root before writing to `path`. The returned function gives the files that root has created there meanwhile
 * to `owner`. In a data directory, it includes those that a killed command has left.
 */
export function prepareHandover(path: string, owner = ownerOf(path)): () => void {
  if (owner.uid === 0) return () => undefined;
  let top = resolve(path);
  while (!existsSync(dirname(top))) top = dirname(top);
  const isDataDirectory = ['groups', 'stable'].every((name) => existsSync(join(top, name)));
  const since = isDataDirectory ? -Infinity : Date.now() - CLOCK_SLACK_MS;
  const before = existsSync(top) ? statSync(top) : undefined;
  const isHandedOver = ({ uid, ino, dev, birthtimeMs, ctimeMs }: Stats): boolean =>
    uid === 0 && (birthtimeMs || ctimeMs) >= since && !(before?.uid === 0 && ino === before.ino && dev === before.dev);

  /** The owner can replace any name with a link to a file of root, so all decisions are about open files. */
  const visit = (name: string, depth: number): void => {
    const direct = openIfPossible(name, constants.O_NOFOLLOW);
    const descriptor = direct ?? openIfPossible(name, constants.O_DIRECTORY);
    if (descriptor === undefined) return;
    try {
      const stats = fstatSync(descriptor);
      const isNamedByOperator = depth === 0 && stats.ino === before?.ino;
      if (direct === undefined && stats.uid !== owner.uid && !isNamedByOperator) return;
      if (isHandedOver(stats) && (stats.isDirectory() || (stats.isFile() && stats.nlink === 1)))
        fchownSync(descriptor, owner.uid, owner.gid);
      if (!stats.isDirectory() || depth === MAX_DEPTH) return;
      const opened = existsSync('/proc/self/fd') ? `/proc/self/fd/${descriptor}` : name;
      for (const child of readdirSync(opened)) if (child !== 'lost+found') visit(join(opened, child), depth + 1);
    } finally {
      closeSync(descriptor);
    }
  };
  return () => visit(top, 0);
}

function openIfPossible(path: string, flags: number): number | undefined {
  try {
    return openSync(path, constants.O_RDONLY | constants.O_NONBLOCK | flags);
  } catch (error) {
    if (UNOPENABLE.has(errorCode(error) ?? '')) return undefined;
    throw error;
  }
}
