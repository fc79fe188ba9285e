import type { GroupRuntime } from '../../group/group-runtime';
import type { CatalogReader } from '../../ledger/reader';
import { FIRST_STREAM_GROUP, type CatalogPartition } from '../../ledger/metadata/catalog-table';
import type { EventLog } from '../../platform/environment';
import { EMPTY_CONFIGURATION, type Configuration, type NodeId, type Server } from '../../raft/core';
import { FIRST_GROUP, type DataDirectory } from '../data/data-directory';

interface GroupSetOptions {
  readonly data: Pick<DataDirectory, 'stable' | 'nodeId' | 'createGroup' | 'emptyGroup' | 'isEmptyGroup'>;
  /**
   * Returns the catalog in this node's applied state of group 0. Don't cache the result, because installing a snapshot
   * replaces the catalog.
   */
  readonly catalog: () => CatalogReader;
  /** The members of the cluster. */
  readonly servers: () => readonly Server[];
  /** Resolves when this node has applied every entry of group 0 that was committed before the call. */
  readonly caughtUp: () => Promise<void>;
  /** Opens a group that exists in the stable store. */
  readonly open: (group: number) => Promise<GroupRuntime>;
  /**
   * Resolves to true if the group has committed a configuration without this node. Resolves to false if the group does
   * not respond.
   */
  readonly hasLeft: (group: number) => Promise<boolean>;
  /** Milliseconds on a monotonic clock. */
  readonly now: () => number;
  readonly events: EventLog;
}

type Task = 'open' | 'create' | 'leave' | 'delete';

/** Maximum number of groups that are opened concurrently. Opening a group mostly waits for the disk. */
const MAX_CONCURRENT_TASKS = 8;
/** Delay before a retry after a failure, such as a full disk. */
const RETRY_DELAY_MS = 5_000;
const LEAVE_RETRY_DELAY_MS = 1_000;

/**
 * The groups that this node hosts, other than group 0. The catalog in this node's state of group 0 determines which
 * groups these are.
 *
 * After a restart, that state may be older than the groups on disk. A group is therefore deleted only if the catalog
 * shows that the group once existed. A group is created only when the catalog is up to date. A group that has moved to
 * other nodes is kept until its members confirm the move.
 */
export class GroupSet {
  private readonly runningGroups = new Map<number, GroupRuntime>();
  /** Groups that exist in the stable store. */
  private readonly storedGroups: Set<number>;
  /** Stored groups that have moved to other nodes. Only their votes remain. */
  private readonly emptiedGroups = new Set<number>();
  private readonly tasksInProgress = new Map<number, Promise<void>>();
  private readonly retryAt = new Map<number, number>();
  private waitingGroups: number[] = [];
  private isCaughtUp = false;
  private isStopped = false;

  constructor(private readonly options: GroupSetOptions) {
    this.storedGroups = new Set(options.data.stable.groups());
    this.storedGroups.delete(FIRST_GROUP);
  }

  get(group: number): GroupRuntime | undefined {
    return this.runningGroups.get(group);
  }

  all(): IterableIterator<GroupRuntime> {
    return this.runningGroups.values();
  }

  /**
   * Opens, creates and deletes groups until they match the catalog. Called when the catalog changes, and periodically.
   */
  reconcile(): void {
    const placed = this.options.catalog().groups();
    const now = this.options.now();
    for (const [group, at] of this.retryAt) if (at <= now) this.retryAt.delete(group);
    this.waitingGroups = [...new Set([...this.storedGroups, ...placed.map(({ group }) => group)])].reverse();
    this.startTasks();
  }

  /** Closes all groups, and resolves when they are closed. */
  async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.all(this.tasksInProgress.values());
    await Promise.all([...this.runningGroups.values()].map((group) => group.stop()));
    this.runningGroups.clear();
  }

  private startTasks(): void {
    while (this.tasksInProgress.size < MAX_CONCURRENT_TASKS && !this.isStopped) {
      const group = this.waitingGroups.pop();
      if (group === undefined) return;
      const task = this.tasksInProgress.has(group) || this.retryAt.has(group) ? undefined : this.taskOf(group);
      if (!task) continue;
      const work = this.runTask(group, task).finally(() => {
        this.tasksInProgress.delete(group);
        this.startTasks();
      });
      this.tasksInProgress.set(group, work);
    }
  }

  private taskOf(group: number): Task | undefined {
    const { data, catalog } = this.options;
    // Don't touch the group during a backup, because that would abort the backup.
    if (this.runningGroups.get(group)?.backup.isRunning === true) return undefined;
    const placed = catalog().group(group);
    const isMember = placed?.members.includes(data.nodeId) === true;
    if (!this.storedGroups.has(group) || this.emptiedGroups.has(group)) {
      if (isMember) return 'create';
      if (!this.storedGroups.has(group)) return undefined;
    }
    if (!placed && group >= FIRST_STREAM_GROUP && group < catalog().nextGroup) return 'delete';
    if (this.runningGroups.has(group)) return placed && !isMember ? 'leave' : undefined;
    return this.emptiedGroups.has(group) ? undefined : 'open';
  }

  private async runTask(group: number, task: Task): Promise<void> {
    try {
      if (task === 'delete') await this.delete(group);
      else if (task === 'create') await this.create(group);
      else if (task === 'leave') await this.leave(group);
      else await this.open(group);
    } catch (error) {
      this.retryAt.set(group, this.options.now() + RETRY_DELAY_MS);
      this.options.events.error({ group, err: error }, `could not ${task} a group; trying again`);
    }
  }

  private async open(group: number): Promise<void> {
    // The group is empty if its creation was interrupted by a crash, or if it has moved to other nodes.
    if (await this.options.data.isEmptyGroup(group)) return this.create(group);
    await this.start(group);
  }

  private async start(group: number): Promise<void> {
    const runtime = await this.options.open(group);
    this.runningGroups.set(group, runtime);
  }

  private async create(group: number): Promise<void> {
    const { data, catalog, caughtUp, events } = this.options;
    if (!this.isCaughtUp) await caughtUp();
    this.isCaughtUp = true;
    const placed = catalog().group(group);
    if (this.isStopped) return;
    if (placed?.members.includes(data.nodeId) !== true) {
      if (this.storedGroups.has(group)) this.emptiedGroups.add(group);
      return;
    }
    await data.createGroup(group, this.firstConfiguration(placed));
    this.storedGroups.add(group);
    this.emptiedGroups.delete(group);
    events.debug({ group, stream: placed.stream, partition: placed.partition }, 'created a group');
    await this.start(group);
  }

  /** Frees the group's disk space after the group has moved to other nodes. */
  private async leave(group: number): Promise<void> {
    const { data, hasLeft, now, events } = this.options;
    this.retryAt.set(group, now() + LEAVE_RETRY_DELAY_MS);
    if (!(await hasLeft(group))) return;
    await this.close(group);
    // Check again: this node may have been re-added and acknowledged entries before the group was closed. Now that the
    // group is closed, this node cannot acknowledge any more entries.
    if (!(await hasLeft(group))) return;
    await data.emptyGroup(group);
    this.emptiedGroups.add(group);
    events.info({ group }, 'a group has moved to other nodes; its files are removed');
  }

  private async delete(group: number): Promise<void> {
    await this.close(group);
    await this.options.data.stable.deleteGroup(group);
    this.storedGroups.delete(group);
    this.emptiedGroups.delete(group);
    this.options.events.debug({ group }, 'deleted a group');
  }

  private async close(group: number): Promise<void> {
    const runtime = this.runningGroups.get(group);
    await runtime?.stop();
    this.runningGroups.delete(group);
    // Wake the readers that are waiting for the group's next record, so that they notice that the group is gone.
    runtime?.appliedSignal.notify();
  }

  /**
   * Returns the configuration with which this node creates a group. All initial members start with the same
   * configuration. A member that joins later starts with an empty configuration, and gets the real configuration from
   * the leader.
   */
  private firstConfiguration({ members, isBootstrap }: CatalogPartition): Configuration {
    if (!isBootstrap) return EMPTY_CONFIGURATION;
    const serversById = new Map(this.options.servers().map((server) => [server.id, server]));
    const serverOf = (id: NodeId): Server => serversById.get(id) ?? { id, name: id, rpcAddr: '' };
    return { voters: members, votersOutgoing: [], learners: [], servers: members.map(serverOf) };
  }
}
