/** Where a data directory is, as far as a process can find that out, and the files in which a node remembers it. */
import { createHash, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir, readFile, stat, statfs } from 'node:fs/promises';
import { hostname, networkInterfaces, release } from 'node:os';
import { join, resolve } from 'node:path';
import { z } from 'zod';
import { ArchiveError } from '../../archive/archive-error';
import { KnownArchives } from '../../archive/known-archives';
import { errorCode } from '../../platform/error-text';
import { type FileSystem, readFileStart, replaceFile, undefinedIfMissing, unlinkIfExists } from '../../platform/files';
import { tryParseJson } from '../../platform/values';

const MACHINE_SCHEMA = z.object({ id: z.string(), hardware: z.array(z.string()) });
const PLACE_SCHEMA = z.object({
  /** The inode and the time of creation, or 0. They differ in a copy of the files, but not in an image of the disk. */
  directory: z.string(),
  path: z.string(),
  /** Differs on another machine and in a new container, but also after harmless changes of the network. */
  host: z.string(),
  /** Omitted where a new machine is routine, as for a container. */
  machine: MACHINE_SCHEMA.optional(),
});
const DOUBT_KINDS = ['directory', 'machine', 'domain', 'duplicate', 'name', 'host', 'archive', 'restore'] as const;
const RECORD_SCHEMA = z.object({
  /** Where the node last ran as the original. The `host` is empty while the archive has yet to show that. */
  place: PLACE_SCHEMA,
  clusterName: z.string(),
  /** The advertised host name without its first label. On Kubernetes, it contains the namespace. */
  domain: z.string(),
  /** What waits for an operator, with the value of `--confirm` that is valid in `directory`. */
  doubt: z.object({ kind: z.enum(DOUBT_KINDS), code: z.string(), directory: z.string() }).optional(),
});

export type Place = z.output<typeof PLACE_SCHEMA>;
export type PlaceRecord = z.output<typeof RECORD_SCHEMA>;
export type DoubtKind = (typeof DOUBT_KINDS)[number];
type Machine = z.output<typeof MACHINE_SCHEMA>;

export const PLACE_FILE = 'place.json';
/** Written by `ledger-node confirm`, and deleted by the node. */
const CONFIRMED_FILE = 'confirmed.json';
/** Written by a restore that may have revived credentials. It has no content, so damage cannot lift it. */
export const RESTORE_MARK_FILE = 'unconfirmed-restore';
const MAX_FILE_BYTES = 64 << 10;

const CONTAINER_MARKS = ['/.dockerenv', '/run/.containerenv', '/run/systemd/container'];
const OVERLAY_FILE_SYSTEM = 0x794c7630;
const NETWORK_DEVICES = '/sys/class/net';
/** The value of `addr_assign_type` for an address that belongs to the hardware. */
const PERMANENT_ADDRESS = '0';

export async function placeOf(dataDir: string): Promise<Place> {
  const path = resolve(dataDir);
  const { directory, ino } = await identityOf(path);
  // Release 0.8.0 has stored the same hash with its archive.
  const host = sha256(JSON.stringify([hostname(), interfaceAddresses(), ino]));
  const machine = await thisMachine();
  return { directory, path, host, ...(machine && { machine }) };
}

/** Says what shows that `now` is not the place at which the directory was `before`. */
export async function moveBetween(before: Place, now: Place): Promise<'directory' | 'machine' | undefined> {
  if (!isSameDirectory(before.directory, now.directory) || (await hasTwinAt(before, now))) return 'directory';
  return before.machine && now.machine && !isSameMachine(before.machine, now.machine) ? 'machine' : undefined;
}

export function isSameDirectory(one: string, other: string): boolean {
  const [[inode, birth], [otherInode, otherBirth]] = [one.split(' '), other.split(' ')];
  if (birth === '0' || otherBirth === '0') return inode === otherInode;
  // Some file systems number their inodes anew at each mount. Only on Linux can no copy keep the time of creation.
  return birth === otherBirth && (inode === otherInode || process.platform === 'linux');
}

/** A snapshot of a file system looks like a remounted directory, unless the original is still at its path. */
async function hasTwinAt(before: Place, now: Place): Promise<boolean> {
  if (before.path === now.path) return false;
  const [old, own] = await Promise.all([ifReadable(identityOf(before.path)), identityOf(now.path)]);
  return old?.directory === own.directory && old.dev !== own.dev && existsSync(join(before.path, PLACE_FILE));
}

/** An image usually keeps the machine's id, and a reinstalled machine keeps its hardware, so the hardware decides. */
function isSameMachine(one: Machine, other: Machine): boolean {
  if (one.hardware.length === 0 || other.hardware.length === 0) return one.id === other.id;
  return one.hardware.some((address) => other.hardware.includes(address));
}

async function identityOf(path: string): Promise<{ directory: string; ino?: number; dev?: number }> {
  // A data directory in memory has no inode.
  const stats = await stat(path).catch(undefinedIfMissing);
  if (!stats) return { directory: '0 0' };
  const { ino, dev, birthtimeMs, ctimeMs } = stats;
  // Where the time of creation is unknown, Node.js may report the time of the last change instead.
  return { directory: `${ino} ${birthtimeMs === ctimeMs ? 0 : birthtimeMs}`, ino, dev };
}

async function thisMachine(): Promise<Machine | undefined> {
  const id = await textOf('/etc/machine-id');
  // The Linux of Windows gets a new network card at each start.
  if (!id || /microsoft/i.test(release()) || CONTAINER_MARKS.some((mark) => existsSync(mark))) return undefined;
  if ((await ifReadable(statfs('/')))?.type === OVERLAY_FILE_SYSTEM) return undefined;
  const cards = (await ifReadable(readdir(NETWORK_DEVICES))) ?? [];
  const addresses = await Promise.all(cards.map((card) => permanentAddress(join(NETWORK_DEVICES, card))));
  // machine-id(5) asks programs to store only a hash of the id.
  return { id: sha256(`ledger-node ${id}`), hardware: addresses.flatMap((address) => address ?? []).sort() };
}

/** Bridges, tunnels and the interfaces of containers have no device, and get new addresses at each boot. */
async function permanentAddress(card: string): Promise<string | undefined> {
  const isHardware = existsSync(join(card, 'device'));
  if (!isHardware || (await textOf(join(card, 'addr_assign_type'))) !== PERMANENT_ADDRESS) return undefined;
  return textOf(join(card, 'address'));
}

function interfaceAddresses(): string[] {
  try {
    return Object.values(networkInterfaces())
      .flatMap((addresses) => addresses?.[0]?.mac ?? [])
      .sort();
  } catch (error) {
    if (errorCode(error) !== 'ERR_SYSTEM_ERROR') throw error;
    // Some sandboxes forbid the call. Each start then counts as a new container.
    return [randomUUID()];
  }
}

async function textOf(path: string): Promise<string | undefined> {
  return (await ifReadable(readFile(path, 'utf8')))?.trim();
}

/** What the system lacks or hides is no evidence either way. */
function ifReadable<T>(read: Promise<T>): Promise<T | undefined> {
  return read.catch((error: unknown) => {
    if (errorCode(error) === undefined) throw error;
    return undefined;
  });
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/** The files of a data directory that say where it belongs, and what an operator has confirmed. */
export class PlaceFiles {
  constructor(
    private readonly files: FileSystem,
    private readonly dataDir: string,
  ) {}

  /** The record has a checksum, because a damaged byte would otherwise look like a move. */
  async record(): Promise<PlaceRecord | 'damaged' | undefined> {
    const text = await this.read(PLACE_FILE);
    if (text === undefined) return undefined;
    const stored = z.object({ record: z.unknown(), checksum: z.string() }).safeParse(tryParseJson(text)).data;
    if (stored?.checksum !== sha256(JSON.stringify(stored?.record ?? null))) return 'damaged';
    return RECORD_SCHEMA.safeParse(stored.record).data ?? 'damaged';
  }

  save(record: PlaceRecord): Promise<void> {
    return this.write(PLACE_FILE, { record, checksum: sha256(JSON.stringify(record)) });
  }

  /** Release 0.8.0 has recorded its place only with an archive, and earlier ones have recorded no directory. */
  async recordOfOlderRelease(): Promise<PlaceRecord | undefined> {
    const known = await new KnownArchives(this.files, this.dataDir).lastWritten().catch((error: unknown) => {
      // The archiver reports a damaged file, and writes nothing until it is deleted.
      if (!(error instanceof ArchiveError)) throw error;
      return undefined;
    });
    const { machine: host = '', directory } = known?.vouchedAt ?? known?.writer ?? {};
    if (!known?.writer || directory === undefined) return undefined;
    const place = { directory, path: resolve(this.dataDir), host };
    const doubt = known.isClone === true && { kind: 'archive' as const, code: known.takeoverCode ?? '', directory };
    return { place, clusterName: known.writer.clusterName, domain: '', ...(doubt && { doubt }) };
  }

  hasRestoreMark(): Promise<boolean> {
    return this.files.exists(join(this.dataDir, RESTORE_MARK_FILE));
  }

  markRestore(): Promise<void> {
    return replaceFile(this.files, join(this.dataDir, RESTORE_MARK_FILE), Buffer.alloc(0));
  }

  deleteRestoreMark(): Promise<void> {
    return this.delete(RESTORE_MARK_FILE);
  }

  /** The confirmation names its place, so that it is worthless in a copy that is made before the node has used it. */
  confirm(place: Place): Promise<void> {
    return this.write(CONFIRMED_FILE, place);
  }

  /** Deletes the confirmation, and resolves to whether there was one for this place. */
  async takeConfirmation(place: Place): Promise<boolean> {
    if (!(await this.files.exists(join(this.dataDir, CONFIRMED_FILE)))) return false;
    const isConfirmed = await this.hasConfirmation(place);
    await this.delete(CONFIRMED_FILE);
    return isConfirmed;
  }

  async hasConfirmation(place: Place): Promise<boolean> {
    const text = await this.read(CONFIRMED_FILE);
    if (text === undefined) return false;
    const confirmed = PLACE_SCHEMA.safeParse(tryParseJson(text)).data;
    return confirmed !== undefined && (await moveBetween(confirmed, place)) === undefined;
  }

  private async read(name: string): Promise<string | undefined> {
    const path = join(this.dataDir, name);
    if (!(await this.files.exists(path))) return undefined;
    return (await readFileStart(this.files, path, MAX_FILE_BYTES)).toString();
  }

  private write(name: string, content: unknown): Promise<void> {
    return replaceFile(this.files, join(this.dataDir, name), Buffer.from(JSON.stringify(content)));
  }

  private async delete(name: string): Promise<void> {
    await unlinkIfExists(this.files, join(this.dataDir, name));
    await this.files.syncDirectory(this.dataDir);
  }
}
