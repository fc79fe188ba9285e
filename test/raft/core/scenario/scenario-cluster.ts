import {
  EMPTY_CONFIGURATION,
  EntryKind,
  RaftCore,
  type Configuration,
  type CoreOptions,
  type HardState,
  type Message,
  type NodeId,
  type Ready,
  type SnapshotMeta,
  type StorageAck,
} from '../../../../src/raft/core';
import { id, MemoryLog, sealForTest } from '../memory-log';

/** The writes of one Ready. They complete in order, when the script says so. */
interface Write {
  readonly ready: Ready;
  readonly ack: StorageAck | undefined;
}

/** The state that survives a crash. */
interface Disk {
  hardState: HardState;
  snapshot: SnapshotMeta;
  log: MemoryLog;
}

/** A node whose every step (Ready, storage, state machine, network) is triggered explicitly by the script. */
export class ScenarioNode {
  core!: RaftCore;
  log!: MemoryLog;
  isUp = true;
  /** Writes that have been started but are not durable yet. */
  readonly writes: Write[] = [];
  /** The last indexes of committed ranges that have not been applied yet. */
  readonly applying: number[] = [];
  /** Peers that wait for a snapshot, or for entries that are not in memory. */
  readonly snapshotsFor: NodeId[] = [];
  readonly loads: { readonly peer: NodeId; readonly from: number }[] = [];
  /** Values of proposals in the order in which they were applied. */
  applied: string[] = [];
  private appliedTo = 0;

  constructor(
    readonly number: number,
    private readonly disk: Disk,
    private readonly options: Partial<CoreOptions>,
  ) {
    this.start();
  }

  static fresh(number: number, configuration: Configuration, options: Partial<CoreOptions>): ScenarioNode {
    const snapshot = { index: 0, term: 0, configuration };
    return new ScenarioNode(
      number,
      { hardState: { term: 0, vote: '' }, snapshot, log: new MemoryLog(snapshot) },
      options,
    );
  }

  get id(): NodeId {
    return id(this.number);
  }

  /** Simulates a power loss, which discards unfinished writes and everything in memory. */
  crash(): void {
    this.isUp = false;
    for (const list of [this.writes, this.applying, this.snapshotsFor, this.loads]) list.length = 0;
  }

  start(): void {
    this.isUp = true;
    this.log = this.disk.log.copy();
    this.applied = [];
    this.appliedTo = this.disk.snapshot.index;
    this.core = new RaftCore({
      id: this.id,
      log: this.log,
      hardState: this.disk.hardState,
      snapshotMeta: this.disk.snapshot,
      configurations: this.log.entries.flatMap(({ index, config }) =>
        config ? [{ index, configuration: config }] : [],
      ),
      electionTicks: [10, 20],
      heartbeatTicks: 3,
      // Each node has a longer election timeout than the previous one, so that the script controls which node
      // campaigns.
      random: { next: () => this.number / 10 },
      maxInflightMessages: 8,
      maxInflightBytes: 1 << 20,
      maxUncommittedBytes: 1 << 20,
      maxMessageBytes: 1 << 20,
      seal: sealForTest,
      ...this.options,
    });
  }

  /** Takes one Ready. Executes its immediate work, and queues the work for storage and the state machine. */
  takeReady(send: (message: Message) => void): Ready | undefined {
    const ready = this.core.ready();
    if (!ready) return undefined;
    if (ready.truncateFrom !== undefined) this.log.truncateSuffix(ready.truncateFrom);
    for (const entry of ready.entries) this.log.append(entry);
    ready.messages.forEach(send);
    if (ready.ack || ready.messagesAfterSync.length > 0 || ready.installSnapshot) {
      this.writes.push({ ready, ack: ready.ack });
    }
    if (ready.committed) this.applying.push(ready.committed.to);
    this.snapshotsFor.push(...ready.snapshotsToSend.map(({ to }) => to));
    this.loads.push(...ready.reads);
    return ready;
  }

  /** Makes the oldest write durable, then runs the work that waited for it. Returns false if there is no write. */
  writeOne(send: (message: Message) => void): boolean {
    const write = this.writes.shift();
    if (!write) return false;
    const { ready, ack } = write;
    if (ready.truncateFrom !== undefined) this.disk.log.truncateSuffix(ready.truncateFrom);
    for (const entry of ready.entries) this.disk.log.append(entry);
    if (ready.hardState) this.disk.hardState = ready.hardState;
    ready.messagesAfterSync.forEach(send);
    if (ack) this.core.appended(ack);
    if (ready.installSnapshot) this.install(ready.installSnapshot);
    return true;
  }

  applyOne(): boolean {
    const to = this.applying.shift();
    if (to === undefined) return false;
    for (let index = this.appliedTo + 1; index <= to; index += 1) {
      const entry = this.log.at(index);
      if (!entry) throw new Error(`Node ${this.number} is to apply entry ${index}, which it does not have.`);
      if (entry.kind === EntryKind.records) this.applied.push(entry.data.toString('latin1').split(':')[1] ?? '');
    }
    this.appliedTo = to;
    this.core.applied(to);
    return true;
  }

  /** Takes a snapshot of the applied state, and drops the log that it covers. */
  compact(): SnapshotMeta {
    const index = this.appliedTo;
    const term = this.log.termAt(index);
    if (term === undefined) throw new Error(`Node ${this.number} has no entry ${index} to take a snapshot at.`);
    this.disk.snapshot = { index, term, configuration: this.core.configurationAt(index) };
    if (index >= this.log.firstIndex) this.log.truncatePrefix(index);
    if (index >= this.disk.log.firstIndex) this.disk.log.truncatePrefix(index);
    return this.disk.snapshot;
  }

  /** Evicts the entries below this index from memory, so that a peer that needs them has to wait for a load. */
  forgetUnder(index: number): void {
    this.log.inMemoryFrom = index;
  }

  get snapshot(): SnapshotMeta {
    return this.disk.snapshot;
  }

  private install(meta: SnapshotMeta): void {
    this.disk.snapshot = meta;
    this.disk.log.reset(meta);
    this.log.reset(meta);
    this.applying.length = 0;
    this.appliedTo = meta.index;
    this.core.snapshotInstalled(meta);
  }
}

/** Nodes and the messages between them, which move only when the script says so. */
export class ScenarioCluster {
  readonly nodes = new Map<NodeId, ScenarioNode>();
  /** Messages in flight, oldest first. */
  network: Message[] = [];

  add(
    number: number,
    configuration: Configuration = EMPTY_CONFIGURATION,
    options: Partial<CoreOptions> = {},
  ): ScenarioNode {
    if (this.nodes.has(id(number))) throw new Error(`There is a node ${number} already.`);
    const node = ScenarioNode.fresh(number, configuration, options);
    this.nodes.set(node.id, node);
    return node;
  }

  node(number: number): ScenarioNode {
    const node = this.nodes.get(id(number));
    if (!node) throw new Error(`There is no node ${number}.`);
    return node;
  }

  readonly send = (message: Message): void => {
    this.network.push(message);
  };

  /** Removes the messages that match `which` from the network, and returns them in order. */
  take(which: (message: Message) => boolean): Message[] {
    const taken = this.network.filter(which);
    this.network = this.network.filter((message) => !which(message));
    return taken;
  }
}
