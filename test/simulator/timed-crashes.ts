import type { FileOperation } from '../support/faulty-files';
import { FaultInjector } from './fault-injector';
import type { SimNode } from './sim-node';
import { MILLISECOND } from './virtual-time';

/** Returns true if the machine should crash just before this disk operation. */
type CrashCondition = (operation: FileOperation, path: string, node: SimNode) => boolean;

const SEGMENT = /\.log$/;
const COMPRESSED_COPY = /\.compressed\.tmp$/;
/** The temporary file of a page, or its folder. */
const PAGE_WRITE = /\/pages(\/.*\.new)?$/;
const LEVELS = '/ids.levels/';
const MAX_WAIT_MS = 3_000;

/**
 * Crashes at critical moments that random timing rarely hits: between a write and its sync, between two renames, or
 * during a snapshot installation. The process restarts immediately, before the other nodes notice.
 */
export class TimedCrashes extends FaultInjector {
  private active = true;

  heal(): void {
    this.active = false;
    for (const node of this.targets.nodes) node.ambush = undefined;
  }

  lay(): void {
    const node = this.victim();
    if (node) this.layAt(node, this.drawMoment());
  }

  /** Crashes the node while it replaces its state and log with the leader's snapshot. */
  layAtInstallation(node: SimNode): void {
    let countdown = 1 + this.random.below(16);
    this.layAt(node, (operation, _path, { running }) => {
      if (operation === 'read' || !running?.replica.status().installingSnapshot) return false;
      countdown -= 1;
      return countdown <= 0;
    });
  }

  /** Crashes the node between the removal of two log segments. */
  layAtRemoval(node: SimNode): void {
    this.layAt(node, (operation, path) => operation === 'unlink' && SEGMENT.test(path) && this.random.chance(0.4));
  }

  /** Crashes a node while it writes a page of its own, from a peer, or for a repair. */
  layAtPage(): void {
    const node = this.victim();
    if (!node) return;
    this.layAt(node, (operation, path) => operation !== 'read' && PAGE_WRITE.test(path) && this.random.chance(0.3));
  }

  private layAt(node: SimNode, moment: CrashCondition): void {
    if (!node.ambush) this.arm(node, moment, () => this.strike(node, moment));
  }

  private arm(node: SimNode, moment: CrashCondition, strike: () => void): void {
    const ambush = (operation: FileOperation, path: string): boolean => {
      if (!moment(operation, path, node)) return false;
      this.report(node.name, 'crash before a file operation');
      if (COMPRESSED_COPY.test(path)) this.targets.counts.add('crash during a compression');
      if (path.includes(LEVELS)) this.targets.counts.add('crash while a level of ids is written');
      if (PAGE_WRITE.test(path)) this.targets.counts.add('crash while a page is written');
      this.targets.trace.add(node.name, `crashes before the ${operation} of ${path}`);
      strike();
      return true;
    };
    node.ambush = ambush;
    this.targets.time.after(MAX_WAIT_MS * MILLISECOND, () => {
      if (node.ambush === ambush) node.ambush = undefined;
    });
  }

  /** Keeps a machine down until the others have moved so far ahead that it needs a snapshot when it returns. */
  stayAway(): void {
    const { nodes, time } = this.targets;
    if (nodes.some(({ awayUntil }) => awayUntil > time.now)) return;
    const node = this.any(this.up);
    if (!node) return;
    this.report(node.name, 'node down until it needs a snapshot');
    node.losePower('nothing');
    node.awayUntil = time.now + (1_500 + this.random.below(4_000)) * MILLISECOND;
  }

  private drawMoment(): CrashCondition {
    let countdown = 1 + this.random.below(200);
    const unsynced: CrashCondition = (operation, path) => operation === 'datasync' && SEGMENT.test(path);
    // The log is written constantly, so most of the critical moments involve it.
    const moments: readonly CrashCondition[] = [
      unsynced,
      unsynced,
      unsynced,
      (operation, path) => operation === 'datasync' && path.endsWith('/vote'),
      (operation, path) => operation === 'unlink' && SEGMENT.test(path) && this.random.chance(0.5),
      (operation, path) => operation !== 'read' && path.includes('/snapshots') && this.random.chance(0.2),
      (_operation, _path, { members }) =>
        members.some(({ running }) => running?.replica.status().installingSnapshot === true) && this.random.chance(0.1),
      // The last step of a compression is the sync of the folder.
      (operation, path) =>
        (COMPRESSED_COPY.test(path) || (operation === 'sync folder' && path.endsWith('/ids'))) &&
        this.random.chance(0.1),
      (operation, path) => operation !== 'read' && path.includes(LEVELS) && this.random.chance(0.05),
      () => (countdown -= 1) <= 0,
    ];
    return this.any(moments)!;
  }

  private strike(node: SimNode, moment: CrashCondition): void {
    if (this.random.chance(0.5)) {
      node.losePower(this.random);
      this.bootSoon(node);
      return;
    }
    // The next process can read the killed process's unsynced writes, which are then lost.
    node.kill();
    const again = (): void => {
      node.losePower('nothing');
      this.bootSoon(node);
    };
    const sameMoment = this.random.chance(0.6);
    this.bootSoon(node, () => {
      if (sameMoment) this.arm(node, moment, again);
    });
    if (sameMoment) return;
    this.targets.time.after(this.random.below(200 * MILLISECOND), () => {
      if (this.active && node.life) again();
    });
  }

  private bootSoon(node: SimNode, booted: () => void = () => undefined): void {
    this.targets.time.after(this.random.below(10 * MILLISECOND), () => {
      if (!this.active || node.life || node.duty === 'spare') return;
      node.boot();
      booted();
    });
  }
}
