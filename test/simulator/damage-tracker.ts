import type { Configuration } from '../../src/raft/core';
import type { GroupMember } from './group-member';
import type { SimNode } from './sim-node';

/** A corrupted byte in a file. */
export interface CorruptByte {
  readonly path: string;
  readonly position: number;
  readonly value: number;
}

interface Harm {
  /** For each group, the highest index that may have been on the machine's disk. */
  readonly upTo: readonly number[];
  readonly wrong: readonly CorruptByte[];
}

/**
 * Tracks which machines have lost data. As long as a majority is intact, every committed entry survives on enough
 * disks. A run that damaged more machines would blame the server for a loss that no algorithm could prevent.
 */
export class DamageTracker {
  private readonly hurt = new Map<SimNode, Harm>();
  /** Until all replicas have repaired their blocks, any further loss could take the last good copy of one. */
  isHurtEverywhere = false;
  private readonly everHurt = new Set<SimNode>();
  private readonly abandoned = new Set<GroupMember>();

  constructor(
    private readonly world: {
      readonly nodes: readonly SimNode[];
      /** Returns, for each group, every configuration that may be in effect on some node. */
      readonly configurations: () => readonly (readonly Configuration[])[];
      /** Whether partitions are moved to three nodes. Damage must then stay within what three voters tolerate. */
      readonly spread: boolean;
    },
  ) {}

  get isWhole(): boolean {
    this.look();
    return this.hurt.size === 0;
  }

  wasHurt(node: SimNode): boolean {
    return this.everHurt.has(node);
  }

  isHurt(node: SimNode): boolean {
    return this.hurt.has(node);
  }

  /** Whether the node still has a damaged replica of a group that had moved away before the replica was repaired. */
  hasAbandoned(member: GroupMember): boolean {
    return this.abandoned.has(member);
  }

  /** Returns true if `node` can lose data now without endangering a majority. */
  mayHurt(node: SimNode): boolean {
    const { nodes, configurations, spread } = this.world;
    this.look();
    if (this.isHurtEverywhere || nodes.some(({ duty }) => duty === 'leaving')) return false;
    const tolerated = Math.min(spread ? 1 : Infinity, ...configurations().flat().map(spare));
    return this.hurt.has(node) || this.hurt.size + 1 <= tolerated;
  }

  /**
   * Must be called before any of the node's data is destroyed.
   * @param wrong the corrupted bytes that stay on its disk until they are repaired
   */
  hurts(node: SimNode, wrong: readonly CorruptByte[] = []): void {
    this.everHurt.add(node);
    const before = this.hurt.get(node);
    const upTo = node.members.map(({ group }) => {
      const ends = this.world.nodes.map(({ members }) => members[group]!.running?.storage.log.lastIndex ?? 0);
      return Math.max(before?.upTo[group] ?? 0, ...ends);
    });
    this.hurt.set(node, { upTo, wrong: [...(before?.wrong ?? []), ...wrong] });
  }

  /**
   * Called when a process has opened a group.
   */
  opened(node: SimNode, group: number, mayHaveLost: boolean): void {
    if (!mayHaveLost) this.abandoned.delete(node.members[group]!);
  }

  /** Removes the machines that have fully recovered. */
  private look(): void {
    for (const [node, harm] of this.hurt) {
      if (!this.isBack(node, harm)) continue;
      this.hurt.delete(node);
      for (const member of node.members) if (!this.holds(node, member.group)) this.abandoned.add(member);
    }
    if (this.hurt.size === 0) this.isHurtEverywhere = false;
  }

  private holds({ name }: SimNode, group: number): boolean {
    const isListed = ({ servers }: Configuration): boolean => servers.some((server) => server.name === name);
    return group === 0 || !this.world.spread || this.world.configurations()[group]!.some(isListed);
  }

  private isBack(node: SimNode, { upTo, wrong }: Harm): boolean {
    if (node.duty === 'spare') return true;
    // Such a machine loses its disk when its process ends, even if the scrub has repaired the write since.
    if (node.lastWriteLost) return false;
    const configurations = this.world.configurations();
    const held = node.members.filter(({ group }) => this.holds(node, group));
    for (const { group, running } of held) {
      if (!running || running.replica.appliedIndex < upTo[group]! || running.replica.status().mayHaveLost) return false;
    }
    if (wrong.some((byte) => isOnDisk(node, byte))) return false;
    if (held.some(({ running }) => running!.storage.repairs.list().length > 0)) return false;
    // A node may learn late that it was removed, but it cannot become a member again without knowing.
    return held
      .flatMap(({ group }) => configurations[group]!)
      .every(({ voters, servers }) => {
        const namesakes = servers.filter(({ name }) => name === node.name);
        return voters.includes(node.id) && namesakes.length === 1;
      });
  }
}

function isOnDisk({ disk }: SimNode, { path, position, value }: CorruptByte): boolean {
  return disk.find(path)?.byteAt(position) === value;
}

/** Returns the number of voters whose loss the configuration can tolerate. */
function spare({ voters, votersOutgoing }: Configuration): number {
  const halves = votersOutgoing.length > 0 ? [voters, votersOutgoing] : [voters];
  return Math.min(...halves.map(({ length }) => Math.floor((length - 1) / 2)));
}
