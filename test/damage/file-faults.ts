import { linkSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FileSystemError } from '../../src/platform/files';
import { NodeFiles } from '../../src/platform/node-files';

export const FAULTS = ['a flipped bit', 'truncation', 'deletion', 'EIO'] as const;
export type Fault = (typeof FAULTS)[number];

/** Damages real files. A bad sector belongs to an inode, and stays unreadable whatever is written to it. */
export class FileFaults {
  private readonly badBytes = new Map<number, number>();

  /** @param folder keeps the damaged inodes, so that the file system does not give their numbers to new files */
  constructor(private readonly folder: string) {
    const { open, readSync } = NodeFiles.prototype;
    const check = (path: string, inode: number | undefined, position: number, length: number): void => {
      const bad = this.badBytes.get(inode ?? -1);
      if (bad !== undefined && position <= bad && bad < position + length)
        throw new FileSystemError('read', path, 'EIO');
    };
    NodeFiles.prototype.open = async function (path, mode) {
      const file = await open.call(this, path, mode);
      const [inode, read] = [inodeOf(path), file.read.bind(file)];
      file.read = async (into, position) => {
        check(path, inode, position, into.length);
        return read(into, position);
      };
      return file;
    };
    NodeFiles.prototype.readSync = function (path, into, position) {
      check(path, inodeOf(path), position, into.length);
      return readSync.call(this, path, into, position);
    };
  }

  inject(fault: Fault, path: string, position: number): void {
    if (position < 0 || position >= statSync(path).size) throw new Error(`${path} has no byte ${position}.`);
    if (fault === 'deletion') rmSync(path);
    else if (fault === 'truncation') truncateSync(path, position);
    else if (fault === 'EIO') {
      linkSync(path, join(this.folder, `inode-${inodeOf(path)}`));
      this.badBytes.set(inodeOf(path)!, position);
    } else {
      const bytes = readFileSync(path);
      bytes[position]! ^= 4;
      writeFileSync(path, bytes.subarray(0, position + 1), { flag: 'r+' });
    }
  }

  isUnreadable(path: string): boolean {
    return this.badBytes.has(inodeOf(path) ?? -1);
  }
}

function inodeOf(path: string): number | undefined {
  return statSync(path, { throwIfNoEntry: false })?.ino;
}
