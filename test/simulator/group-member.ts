import type { GroupStorage } from '../../src/group/storage/group-storage';
import type { NodeId } from '../../src/raft/core';
import type { Replica } from '../../src/raft/replica/replica';

/** The objects that a process has for a Raft group that it has opened. */
export interface OpenGroup {
  readonly storage: GroupStorage;
  readonly replica: Replica;
}

/** One machine's membership in one Raft group, which persists across restarts and disk replacements. */
export class GroupMember {
  readonly name: string;
  /** Undefined while no process has the group open. */
  running: OpenGroup | undefined;

  constructor(
    private readonly machine: { readonly name: string; readonly id: NodeId },
    readonly group: number,
  ) {
    this.name = nameInGroup(machine.name, group);
  }

  get id(): NodeId {
    return this.machine.id;
  }
}

/** Returns a machine's name in the trace, such as `n1` in group 0 and `n1/2` in group 2. */
export function nameInGroup(name: string, group: number): string {
  return group === 0 ? name : `${name}/${group}`;
}
