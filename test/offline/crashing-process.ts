import { promises } from 'node:fs';
import type { FileSystem, OpenMode, RandomAccessFile } from '../../src/platform/files';
import { LevelStableStore } from '../../src/raft/stable';

/** Thrown by every operation after the simulated process has been killed. */
export class Killed extends Error {
  override readonly name = 'Killed';
}

const OF_THE_STORE = [
  'initialise',
  'createGroup',
  'saveSnapshot',
  'saveHardState',
  'saveLogEnd',
  'joinCluster',
] as const;
const OF_FOLDERS = ['rename', 'rmdir', 'rm'] as const;

/**
 * Simulates a process that is killed after a given number of disk changes. Earlier changes persist, and no later change
 * takes effect, even in a `catch` block. A change is a write to a file or directory entry, a whole write to the stable
 * store, or a rename or removal of a directory that bypasses `FileSystem`. A sync counts as a change, but is not
 * carried out, because a killed process loses nothing that it has written.
 */
export class CrashingProcess implements FileSystem {
  changes = 0;

  constructor(
    private readonly files: FileSystem,
    private readonly killedAfter: number,
  ) {}

  /**
   * Runs `work` as this process.
   * @returns whether it finished before being killed
   */
  async run(work: () => Promise<unknown>): Promise<boolean> {
    this.putInPlace();
    try {
      await work();
      return true;
    } catch (error) {
      if (error instanceof Killed || (error instanceof Error && error.cause instanceof Killed)) return false;
      throw error;
    } finally {
      jest.restoreAllMocks();
    }
  }

  async open(path: string, mode: OpenMode): Promise<RandomAccessFile> {
    if (mode === 'create') this.change();
    return this.doomed(await this.files.open(path, mode));
  }

  list(directory: string): Promise<string[]> {
    return this.files.list(directory);
  }

  exists(path: string): Promise<boolean> {
    return this.files.exists(path);
  }

  async makeDirectory(directory: string): Promise<void> {
    if (await this.files.exists(directory)) return;
    this.change();
    await this.files.makeDirectory(directory);
  }

  async syncDirectory(): Promise<void> {
    this.change();
  }

  readSync(path: string, into: Buffer, position: number): number {
    return this.files.readSync(path, into, position);
  }

  async rename(from: string, to: string): Promise<void> {
    this.change();
    await this.files.rename(from, to);
  }

  async unlink(path: string): Promise<void> {
    this.change();
    await this.files.unlink(path);
  }

  async removeFolder(directory: string): Promise<void> {
    this.change();
    await this.files.removeFolder(directory);
  }

  freeBytes(directory: string): Promise<number> {
    return this.files.freeBytes(directory);
  }

  private change(): void {
    if (this.changes === this.killedAfter) throw new Killed(`Killed after ${this.changes} changes.`);
    this.changes += 1;
  }

  private doomed(file: RandomAccessFile): RandomAccessFile {
    const change = (): void => this.change();
    return {
      path: file.path,
      read: (into, position) => file.read(into, position),
      write: async (parts, position) => {
        change();
        await file.write(parts, position);
      },
      datasync: async () => change(),
      sync: async () => change(),
      truncate: async (length) => {
        change();
        await file.truncate(length);
      },
      size: () => file.size(),
      isStillAtPath: () => file.isStillAtPath(),
      close: () => file.close(),
    };
  }

  private putInPlace(): void {
    const counted = (owner: object, name: string): void => {
      const target = owner as Record<string, (...args: unknown[]) => Promise<unknown>>;
      const real = target[name]!;
      const change = (): void => this.change();
      jest.spyOn(target, name).mockImplementation(async function (this: unknown, ...args: unknown[]) {
        change();
        return real.apply(this, args);
      });
    };
    for (const name of OF_FOLDERS) counted(promises, name);
    for (const name of OF_THE_STORE) counted(LevelStableStore.prototype, name);
  }
}
