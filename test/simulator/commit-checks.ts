import type { Configuration, CoreStatus, NodeId } from '../../src/raft/core';
import type { SegmentedLog } from '../../src/log/segmented-log';
import type { GroupMember } from './group-member';
import { violated } from './violation';

/** The state of one process when it was last checked. */
interface Before {
  readonly replica: object;
  readonly commit: number;
  readonly configuration: Configuration;
  readonly configurationIndex: number;
  /** The last durable entry of its log. */
  readonly durable: number;
}

/**
 * Checks each node's durable and commit indexes against all disks. A miscounted majority is therefore detected
 * immediately, and not only if the right nodes happen to fail later.
 */
export class CommitChecks {
  /** For each node, the term of every entry that has been durable on it and not truncated since, by index. */
  private readonly durable = new Map<NodeId, number[]>();
  /** The term of every entry that some node considered committed, by index. */
  private readonly committed: number[] = [];
  private readonly before = new Map<GroupMember, Before>();

  /** Called when a node reports its durable entries to its leader. */
  acknowledging(node: GroupMember): void {
    const { running } = node;
    if (!running) return;
    const before = this.before.get(node);
    this.recordDurable(node.id, running.storage.log, before?.replica === running.replica ? before : undefined);
  }

  /** Checks a node after an event has occurred on it. */
  look(node: GroupMember, status: CoreStatus): void {
    const { running, name } = node;
    if (!running) return;
    const { replica } = running;
    const { log } = running.storage;
    const before = this.before.get(node);
    const sameProcess = before?.replica === replica;
    this.recordDurable(node.id, log, sameProcess ? before : undefined);
    if (!status.installingSnapshot) {
      if (status.durable > log.durableIndex) {
        violated('durable is durable', `${name} takes ${status.durable} for durable, its disk has ${log.durableIndex}`);
      }
      if (replica.appliedIndex > log.durableIndex) {
        violated('applied is durable', `${name} has applied ${replica.appliedIndex}, its disk has ${log.durableIndex}`);
      }
    }
    if (!sameProcess || status.commit > before.commit) {
      const from = sameProcess ? before.commit + 1 : Math.max(1, log.firstIndex);
      const configurations = this.inForce(status, log, sameProcess ? before : undefined);
      this.advanced(name, status, log, from, configurations);
    }
    const { commit, configuration, configurationIndex } = status;
    if (
      sameProcess &&
      commit === before.commit &&
      configuration === before.configuration &&
      log.durableIndex === before.durable
    )
      return;
    this.before.set(node, { replica, commit, configuration, configurationIndex, durable: log.durableIndex });
  }

  /**
   * Returns the configurations under which a commit may have been decided. A joint configuration ends only when both of
   * its halves have committed it (4.3). The new half alone may then commit later entries in the same step.
   */
  private inForce(
    { configuration: now, term, commit }: CoreStatus,
    log: SegmentedLog,
    before?: Before,
  ): Configuration[] {
    if (!before) return [now];
    const { configuration } = before;
    if (configuration.votersOutgoing.length === 0) return [now, configuration];
    let deciding = before.configurationIndex;
    while (deciding < commit && log.termAt(deciding) !== term) deciding++;
    return this.isOnQuorum(configuration, deciding, term) ? [now, configuration] : [configuration];
  }

  /** Called when a node's commit index has advanced, so that it considers the entries from `from` onward committed. */
  private advanced(
    name: string,
    status: CoreStatus,
    log: SegmentedLog,
    from: number,
    configurations: readonly Configuration[],
  ): void {
    const { commit, role, term } = status;
    if (role === 'leader' && commit >= this.committed.length)
      this.expectQuorum(name, commit, term, log, configurations);
    for (let index = Math.max(from, log.firstIndex); index <= commit; index += 1) {
      const here = log.termAt(index);
      if (here === undefined) continue;
      const known = (this.committed[index] ??= here);
      if (known === here) continue;
      violated(
        'committed is committed',
        `${name} commits entry ${index} of term ${here}; that of term ${known} is committed`,
      );
    }
  }

  /**
   * Section 3.6.2: a leader may commit by counting replicas only an entry of its own term that is on the disks of a
   * majority.
   */
  private expectQuorum(
    name: string,
    index: number,
    term: number,
    log: SegmentedLog,
    configurations: readonly Configuration[],
  ): void {
    const here = log.termAt(index);
    if (here !== term) {
      violated('commit of the own term', `${name} leads term ${term} and commits ${index} of term ${here} by counting`);
    }
    if (configurations.some((one) => this.isOnQuorum(one, index, term))) return;
    violated('commit is on a majority', `${name} commits ${index} of term ${term}, which no majority has on its disks`);
  }

  private isOnQuorum({ voters, votersOutgoing }: Configuration, index: number, term: number): boolean {
    return [voters, votersOutgoing].every((half) => {
      const holding = half.filter((id) => this.durable.get(id)?.[index] === term).length;
      return half.length === 0 || 2 * holding > half.length;
    });
  }

  /**
   * Records a node's durable entries. Entries that a running process truncates are forgotten, but entries missing after
   * a restart are not, because the disk should have kept them.
   */
  private recordDurable(id: NodeId, log: SegmentedLog, before: Before | undefined): void {
    let terms = this.durable.get(id);
    if (!terms) this.durable.set(id, (terms = []));
    const end = log.durableIndex;
    if (before && end < before.durable && terms.length > end + 1) terms.length = end + 1;
    // Walk backward until an entry is already known: if index and term match, all earlier entries match too.
    for (let index = end; index >= log.firstIndex && terms[index] !== log.termAt(index); index -= 1) {
      terms[index] = log.termAt(index)!;
    }
  }
}
