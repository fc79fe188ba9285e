import { FaultInjector } from './fault-injector';
import type { SimNode } from './sim-node';
import { MILLISECOND, SECOND } from './virtual-time';

const USUAL_DISK_MICROS = 300;
const MAX_SKEW_MICROS = 4_000_000;
const MAX_LOOK_UP = 600 * MILLISECOND;
const MAX_FREE_BYTES_ON_FULL_DISK = 2 * 1024 * 1024;
const MAX_HUNG = 8 * SECOND;
const MAX_FULL = 4 * SECOND;

/** Faults of a machine or its process, and operator actions on it. */
export class MachineFaults extends FaultInjector {
  private active = true;

  /** Restores all clocks and disks, and resumes paused processes. */
  heal(): void {
    this.active = false;
    for (const node of this.targets.nodes) node.hungUntil = 0;
    for (const node of this.inService) {
      node.skewMicros = 0;
      node.diskMicros = USUAL_DISK_MICROS;
      node.lookUpMicros = 0;
      node.failNextSync = false;
      node.disk.capacityBytes = Infinity;
      if (!node.lastWriteLost) node.disk.astray = undefined;
      node.life?.resume();
    }
  }

  /** Crashes a node and restarts it immediately, so that it is back before or during the next election. */
  bounce(): void {
    const node = this.victim();
    if (!node) return;
    this.report(node.name, 'crash and restart');
    if (this.random.chance(0.5)) node.kill();
    else node.losePower(this.random);
    this.targets.time.after(this.random.below(150 * MILLISECOND), () => {
      if (this.active && !node.life && node.duty !== 'spare') node.boot();
    });
  }

  killProcess(): void {
    const node = this.victim();
    node?.kill();
    if (node) this.report(node.name, 'process killed');
  }

  losePower(): void {
    const node = this.victim();
    if (!node) return;
    this.report(node.name, 'power lost');
    node.losePower(this.random.chance(0.3) ? 'nothing' : this.random);
  }

  losePowerEverywhere(): void {
    this.report('world', 'power lost everywhere');
    for (const node of this.up) node.losePower(this.random.chance(0.5) ? 'nothing' : this.random);
  }

  /** @param start starts a process on the node */
  restart(start: (node: SimNode) => void): void {
    const node = this.any(this.inService.filter(({ life, awayUntil }) => !life && awayUntil <= this.targets.time.now));
    if (node) start(node);
  }

  pause(): void {
    const node = this.victim();
    if (!node?.life || node.life.isPaused) return;
    node.life.pause();
    this.report(node.name, 'process paused');
  }

  resume(): void {
    const node = this.any(this.up.filter(({ life }) => life?.isPaused));
    if (!node) return;
    this.targets.trace.add(node.name, 'resumes');
    node.life?.resume();
  }

  skewClock(): void {
    const node = this.any(this.inService)!;
    node.skewMicros = this.random.below(2 * MAX_SKEW_MICROS) - MAX_SKEW_MICROS;
    this.report(node.name, 'clock set');
  }

  slowDisk(): void {
    const node = this.any(this.inService)!;
    node.diskMicros = this.random.chance(0.5) ? USUAL_DISK_MICROS : 1 + this.random.below(60 * MILLISECOND);
    this.report(node.name, 'disk speed');
  }

  /** Blocks all syncs of a machine for a while. Its process keeps sending and receiving messages. */
  hangDisk(): void {
    const node = this.victim();
    if (!node) return;
    node.hungUntil = this.targets.time.now + this.random.below(MAX_HUNG);
    this.report(node.name, 'disk hung');
  }

  /** Slows down the disk reads for id lookups, while the log runs at normal speed. */
  slowLookUps(): void {
    const node = this.any(this.inService)!;
    node.lookUpMicros = this.random.chance(0.4) ? 0 : 1 + this.random.below(MAX_LOOK_UP);
    this.report(node.name, 'speed of look-ups');
  }

  /** Fills a disk, usually to below the node's reserve of free space, and sometimes completely. */
  fillDisk(): void {
    const node = this.any(this.inService);
    if (!node) return;
    const freeBytes = this.random.chance(0.3) ? 0 : this.random.below(MAX_FREE_BYTES_ON_FULL_DISK);
    node.disk.capacityBytes = node.disk.usedBytes + freeBytes;
    this.report(node.name, 'disk full');
    this.targets.time.after(this.random.below(MAX_FULL), () => (node.disk.capacityBytes = Infinity));
  }

  /** Makes the next sync fail. The fault is counted only when the sync happens. */
  failSync(): void {
    const node = this.any(this.up);
    if (node) node.failNextSync = true;
  }

  handOver(): void {
    const { group, leaders } = this.anyGroup();
    const leader = this.any(leaders);
    const target = this.any(this.inService);
    if (!leader?.running || !target || leader === target || leader.life?.isPaused) return;
    this.report(leader.name, 'leadership handed over');
    leader.runtimeOf(group)?.replica.transferLeadership(target.id);
  }

  takeSnapshot(): void {
    const node = this.any(this.up);
    const running = node?.running && this.any(node.members)!.running;
    if (!running || node.life?.isPaused || running.replica.appliedIndex === 0) return;
    this.report(node.name, 'snapshot taken');
    running.storage.snapshotter.take().catch(() => undefined);
  }
}
