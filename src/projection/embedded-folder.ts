import {
  closeSync,
  fsyncSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { mkdir, readFile, realpath, rm, unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** The content of the mark `clean`. A folder with another layout would have another mark, and be made again. */
const CLEAN = 'closed cleanly, layout 1\n';
const LOCK_ATTEMPTS = 3;

/**
 * The folder of the embedded Postgres, which itself neither locks it nor ever syncs a file:
 *
 * ```
 * lock     who has it open: process id, start of that process
 * clean    there only while nobody has it open and every file of `data` is on the disk
 * data/    Postgres' own
 * ```
 * Opening removes `clean` before anything in `data` is touched, closing syncs `data` before `clean` is there again. So a
 * folder without `clean` was left in the middle of something (a crash, a kill, a power loss) and is made again from the
 * log; one with it is whole. Every step is followed by a sync of the folder.
 */
export class EmbeddedFolder {
  /** The lock file keeps other processes out, this the same process. */
  private static readonly openHere = new Set<string>();

  /** @param onDisk what {@link statesBelow} said of `data` when everything in it was synced */
  private constructor(
    private readonly dir: string,
    private readonly onDisk: ReadonlyMap<string, string>,
  ) {}

  get dataDir(): string {
    return join(this.dir, 'data');
  }

  /** @returns whether {@link open} would find what was kept; else it starts with nothing */
  static async isClean(dir: string): Promise<boolean> {
    return (await textOf(join(dir, 'clean'))) === CLEAN;
  }

  /** Rejects if another process has the folder open. Removes data that was not closed cleanly. */
  static async open(path: string): Promise<EmbeddedFolder> {
    await mkdir(path, { recursive: true });
    const dir = await realpath(path);
    if (EmbeddedFolder.openHere.has(dir)) throw inUse(dir, process.pid);
    EmbeddedFolder.openHere.add(dir);
    try {
      await lock(dir);
    } catch (error) {
      EmbeddedFolder.openHere.delete(dir);
      throw error;
    }
    const data = join(dir, 'data');
    let onDisk: ReadonlyMap<string, string> = new Map();
    if (await EmbeddedFolder.isClean(dir)) {
      onDisk = statesBelow(data);
      await unlink(join(dir, 'clean'));
    } else {
      await rm(join(dir, 'clean'), { force: true });
      await rm(data, { recursive: true, force: true });
    }
    syncPath(dir);
    return new EmbeddedFolder(dir, onDisk);
  }

  /** Only once Postgres has shut down. It is synchronous, because it may be called from within a statement. */
  closeCleanly(): void {
    for (const [path, state] of statesBelow(this.dataDir)) {
      if (this.onDisk.get(path) !== state) syncPath(path);
    }
    const mark = join(this.dir, 'clean');
    writeFileSync(`${mark}.new`, CLEAN, { flush: true });
    renameSync(`${mark}.new`, mark);
    syncPath(this.dir);
    unlinkSync(join(this.dir, 'lock'));
    EmbeddedFolder.openHere.delete(this.dir);
  }

  /** Gives the folder up. Unless it was closed cleanly before, whoever opens it next starts with nothing. */
  async leaveDirty(): Promise<void> {
    await unlink(join(this.dir, 'lock'));
    EmbeddedFolder.openHere.delete(this.dir);
  }
}

async function lock(dir: string): Promise<void> {
  const path = join(dir, 'lock');
  for (let attempt = 1; attempt <= LOCK_ATTEMPTS; attempt++) {
    try {
      await writeFile(path, `${process.pid} ${startOf(process.pid)}\n`, { flag: 'wx' });
      return;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
    const [pid, start] = ((await textOf(path)) ?? '').trim().split(' ');
    if (isAlive(Number(pid), start ?? '')) {
      throw inUse(dir, Number(pid));
    }
    // Left by a process that was killed.
    await rm(path, { force: true });
  }
  throw new Error(`The lock of ${dir} could not be taken: another process keeps taking it and letting it go.`);
}

function inUse(dir: string, pid: number): Error {
  return new Error(`The folder ${dir} is in use by process ${pid}; only one at a time may have it.`);
}

function isAlive(pid: number, start: string): boolean {
  // In a container that was started again, numbers come back: this very process may have the number of the one before
  // it.
  if (!Number.isInteger(pid) || pid <= 0 || pid === process.pid) return false;
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
  }
  const now = startOf(pid);
  return start === '' || now === '' || now === start;
}

/** When the process was started, in ticks since the machine was (Linux, proc(5), field 22); empty where nobody says. */
function startOf(pid: number): string {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // The second field is the program's name in parentheses and may contain anything.
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? '';
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'EACCES' || code === 'ESRCH') return '';
    throw error;
  }
}

async function textOf(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

/**
 * Size and time of change of a folder and all that is in it. Postgres has a thousand files, of which a session changes
 * a few; to sync the others again could take longer than a node has to stop.
 */
function statesBelow(dir: string, states = new Map<string, string>()): Map<string, string> {
  const state = (path: string): void => {
    const { size, mtimeNs, ino } = statSync(path, { bigint: true });
    states.set(path, `${ino} ${size} ${mtimeNs}`);
  };
  for (const entry of readdirSync(dir, { withFileTypes: true })) {
    const path = join(dir, entry.name);
    if (entry.isDirectory()) statesBelow(path, states);
    else if (entry.isFile()) state(path);
  }
  state(dir);
  return states;
}

function syncPath(path: string): void {
  // Windows syncs only files that are open for writing, and no folders.
  const isWindows = process.platform === 'win32';
  if (isWindows && statSync(path).isDirectory()) return;
  const descriptor = openSync(path, isWindows ? 'r+' : 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
