import type { Place } from '../support/faulty-files';
import { dirname } from 'node:path';
import { SEGMENT_HEADER_BYTES } from '../../src/log/segment-header';
import { SECTOR_BYTES } from '../support/faulty-inode';
import { FaultInjector } from './fault-injector';
import type { SimNode } from './sim-node';
import { MILLISECOND } from './virtual-time';

const SEGMENT = /\.log$/;
/** Roughly the size of one flush. */
const END_BYTES = 400;

/** Silent disk corruption: data that was durable changes without any error being reported. */
export class DiskFaults extends FaultInjector {
  /** Flips bits in any file of a running or stopped machine. */
  rot(): void {
    const node = this.mayBeHurt();
    const path = node && this.any(node.disk.paths());
    const inode = node && path !== undefined ? node.disk.find(path) : undefined;
    if (!node || path === undefined || !inode || inode.size === 0) return;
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

  /** Misdirects the next segment write to another position, in the same file or a different one. */
  misdirect(): void {
    const node = this.mayBeHurt();
    // Only one lost write is tracked. A write to another group's log must not count as revealing it.
    if (!node?.life || node.lastWriteLost) return;
    node.disk.astray = (meant, bytes) => {
      if (!SEGMENT.test(meant.path)) return undefined;
      node.disk.astray = undefined;
      const place = this.elsewhere(node, meant, bytes);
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
    if (changed >= 0) wrong.push({ path: place.path, position: place.position + changed, value: bytes[changed]! });
    damage.hurts(node, wrong);
    trace.add(
      node.name,
      `${bytes.length} bytes for ${meant.path} ${meant.position} go to ${place.path} ${place.position}`,
    );
    this.report(node.name, 'write misdirected');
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
