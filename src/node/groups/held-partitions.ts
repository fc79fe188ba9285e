import type { GroupRuntime } from '../../group/group-runtime';
import type { RemoteGroupOptions } from '../../group/peers/remote-group';
import { RemotePartition } from '../../group/peers/remote-partition';
import type { LedgerReader } from '../../ledger/reader';
import type { NodeId } from '../../raft/core';

interface HeldPartitionsOptions {
  /** Number of partitions of the ledger. */
  readonly count: number;
  readonly self: NodeId;
  /** Returns this node's state of group 0. */
  readonly first: () => LedgerReader;
  /** Returns a ledger partition, or undefined if it is not open on this node. */
  readonly open: (partition: number) => GroupRuntime | undefined;
  readonly remoteOptions: (partition: number) => RemoteGroupOptions;
}

/**
 * Decides whether this node serves a ledger partition from its own replica or from other nodes. Having a replica is not
 * enough: a new replica starts empty, and a replica that is being moved away no longer receives the log.
 */
export class HeldPartitions {
  /**
   * False while every node holds every partition. In that case, a partition that is not open is reported as not ready.
   */
  private mayLackPartitions = false;
  private isAssignedByPartition: readonly boolean[] = [];
  private readonly remotes: RemotePartition[] = [];
  /** The local replicas whose configuration has listed this node as a member at some point. */
  private readonly joinedReplicas = new WeakSet<GroupRuntime>();

  constructor(private readonly options: HeldPartitionsOptions) {}

  get areAllHeld(): boolean {
    if (!this.mayLackPartitions) return true;
    for (let partition = 1; partition < this.options.count; partition++)
      if (this.remotePartition(partition)) return false;
    return true;
  }

  /** If this node does not serve the partition itself, returns the port that reaches the partition on other nodes. */
  remotePartition(partition: number): RemotePartition | undefined {
    const mayBeElsewhere = this.mayLackPartitions && partition > 0 && partition < this.options.count;
    return mayBeElsewhere && !this.servingReplica(partition) ? this.remote(partition) : undefined;
  }

  onOpen(group: GroupRuntime): void {
    if (group.id < this.options.count) this.remote(group.id).onOpen(group);
  }

  /** Updates which partitions are assigned to this node. Called when the catalog has changed, and every second. */
  step(): void {
    const { count, self, first } = this.options;
    const reader = first();
    this.mayLackPartitions = count > 1 && reader.replication() !== undefined;
    if (!this.mayLackPartitions) return;
    this.isAssignedByPartition = Array.from(
      { length: count },
      (_, group) => !!reader.catalog.group(group)?.members.includes(self),
    );
    for (let partition = 1; partition < count; partition++) void this.remotePartition(partition)?.refresh();
  }

  /** Wakes all readers that are waiting for a record. */
  wake(): void {
    this.remotes.forEach((remote) => remote.notify());
  }

  private servingReplica(partition: number): GroupRuntime | undefined {
    const { self, open } = this.options;
    const group = this.isAssignedByPartition[partition] === true ? open(partition) : undefined;
    if (!group || group.replica.appliedIndex < this.remote(partition).reportedIndex) return undefined;
    if (this.joinedReplicas.has(group)) return group;
    if (!group.replica.status().configuration.servers.some(({ id }) => id === self)) return undefined;
    this.joinedReplicas.add(group);
    return group;
  }

  private remote(partition: number): RemotePartition {
    const { remoteOptions, first } = this.options;
    return (this.remotes[partition] ??= new RemotePartition(
      { ...remoteOptions(partition), local: () => this.servingReplica(partition) },
      first,
    ));
  }
}
