import { type StreamRetention } from './stream-retention';

/**
 * The first group number for streams. Lower numbers are reserved for ledger partitions, whose numbers are fixed when
 * the cluster is created.
 */
export const FIRST_STREAM_GROUP = 65_536;

/** The default stream. Its single partition is the log of group 0. */
const DEFAULT_STREAM = '';

/** One partition of a stream: a Raft group with a log of its own. */
export interface CatalogPartition {
  /** Number of the Raft group. Group numbers are never reused. */
  readonly group: number;
  /** Name of the stream. Empty for a ledger partition, whose partition number equals its group number. */
  readonly stream: string;
  /** Zero-based number of the partition within its stream. */
  readonly partition: number;
  /** Sorted ids of the nodes that host the partition. Empty until the partition has been placed. */
  readonly members: readonly string[];
  /**
   * Whether `members` is the group's initial placement. If so, each member may bootstrap the group. After a later
   * placement, a member without the group's data must wait for the leader. Otherwise, new members could start a second,
   * conflicting log.
   */
  readonly isBootstrap: boolean;
}

export interface CatalogStream extends StreamRetention {
  readonly name: string;
  /** The stream's partitions in order, beginning with partition 0. */
  readonly partitions: readonly CatalogPartition[];
  /** Microseconds since the Unix epoch. */
  readonly createdAt: number;
}

export interface StreamEntry extends StreamRetention {
  readonly name: string;
  readonly createdAt: number;
  readonly firstGroup: number;
  readonly partitions: number;
}

/**
 * The streams, and the nodes that host their partitions. Only group 0 has a catalog. Every node watches the catalog to
 * open and close its own groups.
 */
export class CatalogTable {
  /** The group number for the next stream partition that is created. */
  nextGroup = FIRST_STREAM_GROUP;
  /** Increases with every change. It is not replicated state, and only serves to invalidate derived data. */
  revision = 0;
  private readonly byName = new Map<string, StreamEntry>();
  private readonly byGroup = new Map<number, CatalogPartition>();

  /**
   * Whether the catalog has always been empty. A catalog whose streams were all deleted does not count as empty,
   * because its `nextGroup` must be preserved.
   */
  get isEmpty(): boolean {
    return this.nextGroup === FIRST_STREAM_GROUP && this.byGroup.size === 0;
  }

  get streamCount(): number {
    return this.byName.size;
  }

  get groupCount(): number {
    return this.byGroup.size;
  }

  stream(name: string): CatalogStream | undefined {
    const entry = this.byName.get(name);
    return entry && this.viewOf(entry);
  }

  /** Returns the stream's number of partitions, or undefined if there is no such stream. */
  partitionsOf(name: string): number | undefined {
    return name === DEFAULT_STREAM ? 1 : this.byName.get(name)?.partitions;
  }

  /** Returns the streams in the order of creation. */
  streams(): readonly CatalogStream[] {
    return Array.from(this.byName.values(), (entry) => this.viewOf(entry));
  }

  group(number: number): CatalogPartition | undefined {
    return this.byGroup.get(number);
  }

  /** Returns the groups in the order in which they were added to the catalog. */
  groups(): readonly CatalogPartition[] {
    return [...this.byGroup.values()];
  }

  /** Adds a stream and assigns the next group numbers to its partitions. The partitions are not placed yet. */
  create(name: string, partitions: number, createdAt: number): void {
    this.restoreStream({ name, partitions, createdAt, firstGroup: this.nextGroup });
    for (let partition = 0; partition < partitions; partition++) {
      this.setGroup({ group: this.nextGroup++, stream: name, partition, members: [], isBootstrap: false });
    }
  }

  /** Replaces the limits of a stream. Returns false if there is no such stream. */
  setRetention(name: string, { retentionBytes, retentionMs }: StreamRetention): boolean {
    const entry = this.byName.get(name);
    if (entry) this.restoreStream({ ...entry, retentionBytes, retentionMs });
    return entry !== undefined;
  }

  delete(name: string): void {
    const entry = this.byName.get(name);
    if (!entry) return;
    for (let i = 0; i < entry.partitions; i++) this.byGroup.delete(entry.firstGroup + i);
    this.byName.delete(name);
    this.revision++;
  }

  /** Adds a group, or replaces the existing group that has the same number. */
  setGroup(group: CatalogPartition): void {
    this.byGroup.set(group.group, group);
    this.revision++;
  }

  /** Adds a stream from a snapshot. The caller then adds its groups with `setGroup`. */
  restoreStream(entry: StreamEntry): void {
    this.byName.set(entry.name, entry);
    this.revision++;
  }

  /** Returns the stream entries for a snapshot, in the order of creation. */
  entries(): readonly StreamEntry[] {
    return [...this.byName.values()];
  }

  private viewOf({ firstGroup, partitions, ...rest }: StreamEntry): CatalogStream {
    const groups = Array.from({ length: partitions }, (_, i) => this.byGroup.get(firstGroup + i) as CatalogPartition);
    return { ...rest, partitions: groups };
  }
}
