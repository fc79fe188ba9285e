import type { SeededRandom } from './seeded-random';

/** The unit that a disk writes atomically. */
export const SECTOR_BYTES = 512;

type PendingChange =
  | { readonly kind: 'write'; readonly position: number; readonly bytes: Buffer }
  | { readonly kind: 'truncate'; readonly length: number };

/** How much unsynced data survives a power loss: a random choice per sector, nothing or everything. */
export type Survival = SeededRandom | 'nothing' | 'everything';

/** The contents of one file, both as programs see them and as they are durable on disk. */
export class FaultyInode {
  private current: Buffer;
  private durable: Buffer;
  private pending: PendingChange[] = [];
  /** True if programs can see data that will never reach the disk. */
  private hasForgotten = false;
  /** True if the visible and durable contents differ by more than the pending writes. */
  private differsElsewhere = false;

  constructor(bytes: Buffer = Buffer.alloc(0)) {
    this.current = Buffer.from(bytes);
    this.durable = Buffer.from(bytes);
  }

  get size(): number {
    return this.current.length;
  }

  /** A copy of the contents that programs see. */
  get bytes(): Buffer {
    return Buffer.from(this.current);
  }

  read(into: Buffer, position: number): number {
    return this.current.copy(into, 0, Math.min(position, this.current.length));
  }

  write(bytes: Buffer, position: number): void {
    this.pending.push({ kind: 'write', position, bytes: Buffer.from(bytes) });
    this.current = written(this.current, bytes, position);
  }

  truncate(length: number): void {
    this.differsElsewhere = true;
    this.pending.push({ kind: 'truncate', length });
    this.current = resized(this.current, length);
  }

  sync(): void {
    if (this.hasForgotten || this.differsElsewhere) this.durable = this.whatASyncLeaves();
    else this.syncWrites();
    this.differsElsewhere = false;
    this.pending = [];
  }

  /** Copies only the written ranges, because files are large and syncs are frequent. */
  private syncWrites(): void {
    this.durable = resized(this.durable, this.current.length);
    for (const change of this.pending) {
      if (change.kind !== 'write') continue;
      this.current.copy(this.durable, change.position, change.position, change.position + change.bytes.length);
    }
  }

  /**
   * Simulates a failed fsync: the kernel marks the unwritten pages as clean. Programs still see the data, and the next
   * fsync succeeds without writing it.
   */
  dropUnsynced(): void {
    this.hasForgotten ||= this.pending.length > 0;
    this.pending = [];
  }

  /** Flips bits in the durable contents, to simulate bit rot. */
  rot(position: number, mask: number): void {
    this.differsElsewhere = true;
    for (const buffer of [this.current, this.durable]) buffer[position] = buffer[position]! ^ mask;
  }

  /** Returns the byte at `position`, or undefined past the end. */
  byteAt(position: number): number | undefined {
    return this.current[position];
  }

  /** Applies a misdirected write. It is truncated at the end of the file, and is durable immediately. */
  strike(position: number, bytes: Buffer): void {
    this.differsElsewhere = true;
    for (const buffer of [this.current, this.durable]) bytes.copy(buffer, Math.min(position, buffer.length));
  }

  private whatASyncLeaves(): Buffer {
    return this.hasForgotten ? this.pending.reduce(after, Buffer.from(this.durable)) : Buffer.from(this.current);
  }

  /**
   * Returns what survives a power loss. Length changes are ordered, so a prefix of them is kept. Any subset of the
   * written sectors may be kept.
   */
  afterPowerLoss(survival: Survival): FaultyInode {
    if (survival === 'nothing') return new FaultyInode(this.durable);
    if (survival === 'everything') return new FaultyInode(this.whatASyncLeaves());
    const kept = survival.below(this.pending.length + 1);
    let left: Buffer = Buffer.from(this.durable);
    for (const [i, change] of this.pending.entries()) {
      const inOrder = i < kept;
      if (change.kind === 'truncate') {
        if (!inOrder) break;
        left = resized(left, change.length);
      } else {
        if (inOrder) left = resized(left, Math.max(left.length, change.position + change.bytes.length));
        writeSomeSectors(left, change.bytes, change.position, survival);
      }
    }
    return new FaultyInode(left);
  }
}

function after(buffer: Buffer, change: PendingChange): Buffer {
  return change.kind === 'truncate' ? resized(buffer, change.length) : written(buffer, change.bytes, change.position);
}

function written(buffer: Buffer, bytes: Buffer, position: number): Buffer {
  const grown = resized(buffer, Math.max(buffer.length, position + bytes.length));
  bytes.copy(grown, position);
  return grown;
}

/**
 * Allocations with spare zeroed capacity after the single buffer that uses them, so that a growing file is rarely
 * copied.
 */
const withSpareCapacity = new WeakSet<ArrayBufferLike>();

function resized(buffer: Buffer, length: number): Buffer {
  if (buffer.length === length) return buffer;
  const isGrowing = length > buffer.length;
  if (isGrowing && withSpareCapacity.has(buffer.buffer) && length <= buffer.buffer.byteLength) {
    return Buffer.from(buffer.buffer, 0, length);
  }
  const other = Buffer.alloc(isGrowing && buffer.length > 0 ? Math.max(length, 2 * buffer.length) : length);
  buffer.copy(other);
  withSpareCapacity.add(other.buffer);
  return other.subarray(0, length);
}

function writeSomeSectors(target: Buffer, bytes: Buffer, position: number, random: SeededRandom): void {
  // Sometimes keep all sectors or none, which an independent coin flip per sector would almost never do.
  const probability = [0, 0.5, 0.9, 1][random.below(4)]!;
  const end = Math.min(position + bytes.length, target.length);
  for (let at = position; at < end;) {
    const next = Math.min((Math.floor(at / SECTOR_BYTES) + 1) * SECTOR_BYTES, end);
    if (random.chance(probability)) bytes.copy(target, at, at - position, next - position);
    at = next;
  }
}
