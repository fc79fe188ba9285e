import { Use } from '../../ledger/commands/access-set';
import { EVERYTHING_KEY } from '../../ledger/locks/lock-keys';

/** With more keys than this in one partition, a request locks the whole partition, so that its record stays small. */
export const MAX_KEYS = 4_096;

/** Lock keys by partition, each with the flags of `Use`. */
export class LockSet {
  readonly byPartition = new Map<number, Map<string, number>>();

  add(partition: number, key: string, use: number = Use.EXCLUSIVE): void {
    let keys = this.byPartition.get(partition);
    if (!keys) this.byPartition.set(partition, (keys = new Map<string, number>()));
    keys.set(key, use | (keys.get(key) ?? 0));
  }

  addAll(other: LockSet): void {
    for (const [partition, keys] of other.byPartition) {
      if (keys.size > MAX_KEYS) this.add(partition, EVERYTHING_KEY);
      else for (const [key, use] of keys) this.add(partition, key, use);
    }
  }

  get partitions(): number[] {
    return [...this.byPartition.keys()];
  }

  get isFull(): boolean {
    return [...this.byPartition.values()].some(({ size }) => size >= MAX_KEYS);
  }

  overlaps(other: LockSet): boolean {
    return [...other.byPartition].some(([partition, keys]) => {
      const own = this.byPartition.get(partition);
      return own !== undefined && (own.has(EVERYTHING_KEY) || [...keys.keys()].some((key) => own.has(key)));
    });
  }
}

export type Keys = ReadonlyMap<string, number>;

export function includesKeys(held: Keys, needed: Keys): boolean {
  if (held.has(EVERYTHING_KEY)) return true;
  for (const [key, use] of needed) if (!held.has(key) || (use & ~(held.get(key) ?? 0)) !== 0) return false;
  return true;
}
