import type { Place } from '../support/faulty-files';
import { basename, dirname, extname } from 'node:path';
import { parsePageFile } from '../../src/group/pages/page-format';
import { beginsCompressed } from '../../src/row-store/compressed-format';
import { BLOCK_ROWS, parseRunFileName } from '../../src/row-store/run-format';
import { BATCH_HEADER_BYTES, BATCH_MAGIC, BatchFormatError, type BatchHeader, readHeader } from '../../src/log/batch';
import { FLUSH_MARK_MAGIC } from '../../src/log/flush-mark';
import { SEGMENT_HEADER_BYTES } from '../../src/log/segment-header';
import { storedBlock } from '../row-store/stored-blocks';
import { SECTOR_BYTES } from '../support/faulty-inode';
import { FaultInjector } from './fault-injector';
import type { SimNode } from './sim-node';
import { MILLISECOND } from './virtual-time';

const SEGMENT = /\.log$/;
/** The files that are written once. Outcomes are left out, because those of retries cannot prove where they belong. */
const WRITTEN_ONCE = /\.(rows|index|pages|crc|snap|summary|tree|trees|runs)$/;
const MAX_MISPLACED_SECTORS = 40;
/** Roughly the size of one flush. */
const END_BYTES = 400;
/** A repair may wait for a peer for seconds, and snapshots are expensive. */
const MAX_SNAPSHOTS = 10;

/** Silent disk corruption: data that was durable changes without any error being reported. */
export class DiskFaults extends FaultInjector {
  /** Flips bits in any file of a running or stopped machine. */
  rot(): void {
    const node = this.mayBeHurt();
    const path = node && this.any(node.disk.paths());
    const inode = node && path !== undefined ? node.disk.find(path) : undefined;
    if (!node || path === undefined || !inode || inode.size === 0) return;
    if (path.includes('/ids.levels/')) this.targets.counts.add('level of ids damaged');
    const places = Array.from({ length: 1 + this.random.below(3) }, () => this.random.below(inode.size));
    for (const position of new Set(places)) {
      const mask = 1 << this.random.below(8);
      const value = inode.byteAt(position)! ^ mask;
      this.targets.damage.hurts(node, [{ path, position, value }]);
      inode.rot(position, mask);
      this.targets.trace.add(node.name, `byte ${position} of ${path} is ${value} now`);
    }
    this.report(node.name, node.life ? 'bits flipped while it runs' : 'bits flipped at rest');
  }

  /** Damages a log entry and a block of rows on every replica of a group. No two replicas lose the same one. */
  rotEverywhere(): void {
    const { damage } = this.targets;
    const { group } = this.anyGroup();
    const nodes = this.inService.filter(({ members }) => members[group]!.running);
    if (nodes.length < 3 || !damage.isWhole || !nodes.every((node) => node.duty === 'serving' && damage.mayHurt(node)))
      return;
    for (const blocksOf of [committedEntries, rowBlocks]) {
      const blocks = nodes.map((node) => blocksOf(node, group));
      const shared = [...blocks[0]!.keys()].filter((key) => blocks.every((own) => own.has(key)));
      if (shared.length < nodes.length) continue;
      for (const [i, node] of nodes.entries())
        this.flipBitIn(node, blocks[i]!.get(shared.splice(this.random.below(shared.length), 1)[0]!)!);
      damage.isHurtEverywhere = true;
      this.report('all', blocksOf === rowBlocks ? 'rows damaged on all replicas' : 'log damaged on all replicas');
    }
    // The replicas must then repair each other before any of them has opened its log.
    if (damage.isHurtEverywhere && this.random.chance(0.5)) for (const node of nodes) node.losePower(this.random);
  }

  /** Damages a log entry and a block of rows of a running replica, which then takes snapshots while it repairs them. */
  rotDuringSnapshot(): void {
    const node = this.mayBeHurt();
    const { group } = this.anyGroup();
    const storage = node?.members[group]!.running?.storage;
    const life = node?.life;
    if (!node?.running || !storage || !life || life.isPaused) return;
    const blocks = [committedEntries, rowBlocks].flatMap((of) => this.any([...of(node, group).values()]) ?? []);
    if (blocks.length === 0) return;
    for (const block of blocks) this.flipBitIn(node, block);
    this.report(node.name, 'bits flipped before a snapshot');
    const isOpen = (): boolean => !storage.repairs.isStopped;
    const takeSnapshots = async (): Promise<void> => {
      for (let left = MAX_SNAPSHOTS; left > 0 && isOpen() && storage.repairs.list().length > 0; left--) {
        await storage.snapshotter.take();
        await life.sleep(this.random.below(10 * node.diskMicros));
      }
    };
    // The node's own scrub would rarely get to these files before the run ends.
    const scrub = async (): Promise<void> => {
      const pace = (): Promise<void> => Promise.resolve();
      for (const check of [
        ...storage.log.scrubPass(pace),
        ...storage.ids.scrubPasses().flatMap((pass) => [...pass(pace)]),
      ]) {
        const { found } = storage.repairs;
        if (isOpen()) await check();
        if (storage.repairs.found > found) await takeSnapshots();
      }
    };
    // Other faults can make a check or a snapshot fail, which a node only logs too.
    scrub().catch((error: unknown) => this.targets.trace.add(node.name, `the scrub ends early: ${String(error)}`));
  }

  /** Damages a page. The node then scrubs its pages, or loses power and meets the damage at its start. */
  rotPage(): void {
    const node = this.mayBeHurt();
    const { group } = this.anyGroup();
    const path = this.any(node?.disk.paths().filter((name) => name.includes(`/groups/${group}/pages/`)) ?? []);
    const page = path === undefined ? undefined : parsePageFile(basename(path));
    if (!node || path === undefined || !page) return;
    this.flipBitIn(node, { path, position: 0, bytes: node.disk.inode(path).size });
    this.report(node.name, page.kind === 'tree' ? 'tree page damaged' : 'list damaged');
    const storage = node.members[group]!.running?.storage;
    if (!storage || !node.life || node.life.isPaused) return;
    if (this.random.chance(0.3)) return node.losePower(this.random);
    const scrub = async (): Promise<void> => {
      for (const check of storage.pages.scrubPasses().flatMap((pass) => [...pass(() => Promise.resolve())]))
        if (!storage.repairs.isStopped) await check();
    };
    scrub().catch((error: unknown) => this.targets.trace.add(node.name, `the scrub ends early: ${String(error)}`));
  }

  private flipBitIn(node: SimNode, { path, position: start, bytes }: Block): void {
    const [position, mask] = [start + this.random.below(bytes), 1 << this.random.below(8)];
    const value = node.disk.inode(path).byteAt(position)! ^ mask;
    if (beginsCompressed(node.disk.inode(path).bytes)) this.targets.counts.add('compressed run damaged');
    this.targets.damage.hurts(node, [{ path, position, value }]);
    node.disk.inode(path).rot(position, mask);
    this.targets.trace.add(node.name, `byte ${position} of ${path} is ${value} now`);
  }

  /** Stops a machine and corrupts its last log write, so that no later durable entry reveals the corruption. */
  rotAtTheEnd(): void {
    const node = this.mayBeHurt();
    if (!node) return;
    node.losePower(this.random);
    // The machine may have no segment left, if ending its process has already cost it its disk.
    const path = node.disk.paths().findLast((name) => SEGMENT.test(name));
    const inode = path === undefined ? undefined : node.disk.find(path);
    if (path === undefined || !inode) return;
    let end = inode.size;
    while (end > 0 && inode.byteAt(end - 1) === 0) end -= 1;
    if (end <= SEGMENT_HEADER_BYTES) return;
    const position = Math.max(SEGMENT_HEADER_BYTES, end - 1 - this.random.below(END_BYTES));
    const mask = 1 << this.random.below(8);
    const value = inode.byteAt(position)! ^ mask;
    this.targets.damage.hurts(node, [{ path, position, value }]);
    inode.rot(position, mask);
    this.targets.trace.add(node.name, `byte ${position} of ${path}, near its end, is ${value} now`);
    this.report(node.name, 'bits flipped at the end of the log');
    this.targets.time.after(this.random.below(100 * MILLISECOND), () => {
      if (!node.life && node.duty !== 'spare') node.boot();
    });
  }

  /**
   * Puts sectors of another file of the same kind at the same position of a file, where their checksums may be valid.
   * A log only loses applied entries in this way.
   */
  misplaceBlocks(): void {
    const node = this.mayBeHurt();
    const target = node && this.durableRange(node, WRITTEN_ONCE);
    if (!node || !target) return;
    const { path, position, bytes } = target;
    const sources = this.targets.nodes.flatMap(({ disk }) =>
      disk
        .paths()
        .filter((other) => extname(other) === extname(path) && other !== path)
        .map((other) => disk.inode(other)),
    );
    const source = this.any(sources.filter(({ size }) => size > position));
    if (source) this.overwrite(node, target, source.bytes.subarray(position, position + bytes), 'blocks misplaced');
  }

  /** Undoes a write to a file, whose sectors then have zeros again, as if the disk had dropped it. */
  loseEarlierWrite(): void {
    const node = this.mayBeHurt();
    const target = node && this.durableRange(node, new RegExp(`${WRITTEN_ONCE.source}|\\.outcomes$`));
    if (node && target) this.overwrite(node, target, Buffer.alloc(target.bytes), 'earlier write lost');
  }

  private durableRange(node: SimNode, kinds: RegExp): Block | undefined {
    const { group } = this.anyGroup();
    if (node.members[group]!.running && this.random.chance(0.25))
      return this.any([...committedEntries(node, group).values()]);
    const path = this.any(node.disk.paths().filter((name) => kinds.test(name)));
    const size = path === undefined ? 0 : node.disk.inode(path).size;
    if (path === undefined || size === 0) return undefined;
    const position = this.random.chance(0.4) ? 0 : this.random.below(Math.ceil(size / SECTOR_BYTES)) * SECTOR_BYTES;
    const bytes = (1 + this.random.below(MAX_MISPLACED_SECTORS)) * SECTOR_BYTES;
    return { path, position, bytes: Math.min(bytes, size - position) };
  }

  private overwrite(node: SimNode, { path, position }: Place, bytes: Buffer, fault: string): void {
    const inode = node.disk.inode(path);
    const changed = bytes.findLastIndex((byte, at) => inode.byteAt(position + at) !== byte);
    if (changed < 0) return;
    this.targets.damage.hurts(node, [{ path, position: position + changed, value: bytes[changed]! }]);
    inode.strike(position, Buffer.from(bytes));
    this.targets.trace.add(node.name, `${bytes.length} bytes of ${path} from ${position} on are others now`);
    this.report(node.name, fault);
  }

  /** Misdirects the next segment write to another position, in the same file or a different one, or drops it. */
  misdirect(isDropped = false): void {
    const node = this.mayBeHurt();
    // Only one lost write is tracked. A write to another group's log must not count as revealing it.
    if (!node?.life || node.lastWriteLost) return;
    node.disk.astray = (meant, bytes) => {
      if (!SEGMENT.test(meant.path)) return undefined;
      node.disk.astray = undefined;
      const beyondTheEnd = { path: meant.path, position: node.disk.inode(meant.path).size };
      const place = isDropped ? beyondTheEnd : this.elsewhere(node, meant, bytes);
      if (!place || !this.targets.damage.mayHurt(node)) return undefined;
      this.goAstray(node, meant, bytes, place);
      return place;
    };
  }

  private goAstray(node: SimNode, meant: Place, bytes: Buffer, place: Place): void {
    const { damage, trace } = this.targets;
    const missing = node.disk.inode(meant.path).byteAt(meant.position) ?? 0;
    const struck = node.disk.inode(place.path);
    const changed = bytes.findIndex((byte, at) => struck.byteAt(place.position + at) !== byte);
    const wrong = [{ path: meant.path, position: meant.position, value: missing }];
    const isDropped = place.position >= struck.size;
    if (changed >= 0 && !isDropped)
      wrong.push({ path: place.path, position: place.position + changed, value: bytes[changed]! });
    damage.hurts(node, wrong);
    trace.add(
      node.name,
      `${bytes.length} bytes for ${meant.path} ${meant.position} go to ${place.path} ${place.position}`,
    );
    this.report(node.name, isDropped ? 'write lost' : 'write misdirected');
    node.lastWriteLost = true;
    // The next write to the same group's log reveals that this one is missing, but only once it is durable. The log
    // syncs a flush before it begins another.
    let laterWrites = 0;
    node.disk.astray = ({ path }) => {
      if (SEGMENT.test(path) && dirname(path) === dirname(meant.path) && ++laterWrites === 2) {
        node.lastWriteLost = false;
        node.disk.astray = undefined;
      }
      return undefined;
    };
  }

  private elsewhere(node: SimNode, meant: Place, bytes: Buffer): Place | undefined {
    const path = this.random.chance(0.6) ? meant.path : this.any(node.disk.paths())!;
    const sectors = Math.floor((node.disk.inode(path).size - bytes.length) / SECTOR_BYTES);
    if (sectors < 1) return undefined;
    const position = this.random.below(sectors) * SECTOR_BYTES + (meant.position % SECTOR_BYTES);
    return path === meant.path && position === meant.position ? undefined : { path, position };
  }

  private mayBeHurt(): SimNode | undefined {
    const { nodes, damage } = this.targets;
    return this.any(nodes.filter((node) => node.duty === 'serving' && node.id !== '' && damage.mayHurt(node)));
  }
}

type Block = Place & { readonly bytes: number };
type Blocks = Map<number, Block>;

/** The applied entries by index. The last two flushes are left out, because a crash can make either the end of the log. */
function committedEntries(node: SimNode, group: number): Blocks {
  const { storage, replica } = node.members[group]!.running!;
  const flushes: Blocks[] = [];
  for (const { path } of storage.log.segmentViews()) {
    const bytes = node.disk.find(path)?.bytes ?? Buffer.alloc(0);
    for (let position = SEGMENT_HEADER_BYTES; position + BATCH_HEADER_BYTES <= bytes.length;) {
      const magic = bytes.readUInt32LE(position);
      const header = magic === BATCH_MAGIC ? intactHeader(bytes, position) : undefined;
      if (magic === FLUSH_MARK_MAGIC) flushes.push(new Map());
      if (header && header.index <= replica.appliedIndex)
        flushes.at(-1)?.set(header.index, { path, position, bytes: header.length });
      position += header?.length ?? 8;
    }
  }
  return new Map(
    flushes
      .filter(({ size }) => size > 0)
      .slice(0, -2)
      .flatMap((flush) => [...flush]),
  );
}

/** Returns undefined if an earlier fault has damaged the header. */
function intactHeader(bytes: Buffer, position: number): BatchHeader | undefined {
  try {
    const header = readHeader(bytes, position);
    return position + header.length <= bytes.length ? header : undefined;
  } catch (error) {
    if (error instanceof BatchFormatError) return undefined;
    throw error;
  }
}

/** The blocks of the runs, by their first row. */
function rowBlocks({ disk }: SimNode, group: number): Blocks {
  const blocks: Blocks = new Map();
  for (const path of disk.paths().filter((name) => name.includes(`/groups/${group}/`))) {
    const name = parseRunFileName(basename(path));
    if (!name) continue;
    const { bytes } = disk.inode(path);
    for (let row = 0; row < name.count; row += BLOCK_ROWS) {
      const block = storedBlock(bytes, name, row / BLOCK_ROWS);
      if (block) blocks.set(name.first + row, { path, ...block });
    }
  }
  return blocks;
}
