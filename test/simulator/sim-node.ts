import type { Tags } from '../../src/discovery/member';
import { type Rules, RulesVersionError } from '../../src/ledger/rules-versions';
import { FileSystemError } from '../../src/platform/files';
import { LogDamageError } from '../../src/log/log-errors';
import { DiskFullError } from '../../src/platform/disk-space';
import type { GroupRuntime } from '../../src/group/group-runtime';
import { IdFileDamageError } from '../../src/row-store/run-format';
import type { ConsumerCoordinator } from '../../src/streams/consumer-coordinator';
import type { NodeGroups } from '../../src/node/groups/node-groups';
import type { NodeBackend } from '../../src/node/backend/node-backend';
import { StartupError } from '../../src/platform/startup-error';
import type { WriteForwarding } from '../../src/group/write';
import type { Configuration, Message, NodeId } from '../../src/raft/core';
import { NoUsableSnapshotError } from '../../src/raft/replica/snapshotter';
import { SnapshotError } from '../../src/raft/snapshot';
import { StableStoreError } from '../../src/raft/stable';
import { FaultyFiles, type FileOperation } from '../support/faulty-files';
import type { FaultyInode, Survival } from '../support/faulty-inode';
import { SeededRandom } from '../support/seeded-random';
import { GroupMember, type OpenGroup } from './group-member';
import { ProcessLife } from './process-life';
import { formatMember, SimProcess } from './sim-process';
import type { SimTransport } from './sim-transport';
import type { SimWorld } from './sim-world';
import { Violation } from './violation';
import type { SimServer } from './sim-server';
import { MILLISECOND } from './virtual-time';

/**
 * The counter for each kind of repair, and the text with which the server logs it. A test verifies that the server
 * still uses this text.
 */
export const REPAIRS = [
  ['log repaired', 'was repaired'],
  ['log set aside', 'log is quarantined'],
  ['node starts over', 'starts over'],
] as const;
/** Matches the files of old transfers that are used for id lookups. */
const ROWS_ON_DISK = /\/ids(\.levels)?\//;
const HUNG_DISK_POLL = 50 * MILLISECOND;
const NAMES_A_FILE = /\/(node|db)(\/|:)/;

const DAMAGE = [
  LogDamageError,
  SnapshotError,
  IdFileDamageError,
  NoUsableSnapshotError,
  StableStoreError,
  StartupError,
] as const;

/** The objects of a running process. Its storage, replica and writes belong to group 0. */
export interface Running extends OpenGroup {
  readonly first: GroupRuntime;
  /** Undefined if the ledger has one partition. */
  readonly others: NodeGroups | undefined;
  readonly writes: WriteForwarding;
  readonly service: NodeBackend;
  readonly door: SimServer;
  readonly consumers: ConsumerCoordinator;
}

/**
 * The operator's intended role for a machine. `spare`: empty and on standby. `serving`: should be a member. `leaving`:
 * is being removed. `removed`: is no longer a member, but has not been stopped yet.
 */
export type Duty = 'spare' | 'serving' | 'leaving' | 'removed';

/** One machine: a disk, a clock, and at most one process of the real server, which can be killed at any moment. */
export class SimNode {
  /** The groups whose log this node has removed. If one moves back, the node withholds its vote until it has caught up. */
  readonly leftGroups = new Set<unknown>();
  disk = new FaultyFiles();
  /** The node id stored on the disk. Empty while the disk is blank. */
  id: NodeId = '';
  /** The cluster id that the process reports. */
  clusterId = '';
  duty: Duty = 'spare';
  /** The rules versions that the installed server supports. */
  rules: Rules;
  /** True if the server exited because it does not support the active rules version. */
  needsUpgrade = false;
  /** True if the node announces through gossip that it has left permanently. */
  saysFarewell = false;
  /** The address at which peers reach the node. */
  rpcAddr: string;
  /** Machines that this node's gossip wrongly considers failed. */
  readonly doubts = new Set<string>();
  /** Microseconds that this machine's wall clock is ahead. */
  skewMicros = 0;
  /** Maximum duration of a disk operation, in microseconds. */
  diskMicros = 300;
  /** No sync finishes before this time, unless the value is lowered. */
  hungUntil = 0;
  /** Maximum extra delay when reading the rows of old transfers. It delays only the applying of entries. */
  lookUpMicros = 0;
  /** If true, the next sync fails and all unsynced data is lost. */
  failNextSync = false;
  /** Called before each disk operation. If it returns true, the machine has crashed and the operation never happens. */
  ambush: ((operation: FileOperation, path: string) => boolean) | undefined;
  /** The machine is not restarted before this time, unless all faults are healed. */
  awayUntil = 0;
  /** True if the most recent log write was misdirected, so that nothing on the disk shows that it happened. */
  lastWriteLost = false;
  life: ProcessLife | undefined;
  running: Running | undefined;
  transport: SimTransport | undefined;
  /** The machine's membership in each partition of the ledger. */
  readonly members: readonly GroupMember[];
  readonly random: SeededRandom;
  private bootedAt = 0;
  private port = 1;
  /** Peers whose machines refused a connection and have not accepted one since. */
  private readonly ended = new Set<NodeId>();

  constructor(
    private readonly world: SimWorld,
    readonly name: string,
    seed: number,
  ) {
    this.rules = world.oldRules;
    this.rpcAddr = `${name}:${this.port}`;
    this.random = new SeededRandom(seed);
    this.members = Array.from({ length: world.partitions }, (_, group) => new GroupMember(this, group));
  }

  runtimeOf(group: number): GroupRuntime | undefined {
    return group === 0 ? this.running?.first : this.running?.others?.get(group);
  }

  changeAddress(): void {
    this.rpcAddr = `${this.name}:${++this.port}`;
  }

  newId(): NodeId {
    return this.random.bytes(8).toString('hex');
  }

  /** Returns what the node announces about itself through gossip. */
  announcement(): { readonly tags: Tags; readonly incarnation: number } {
    const { id, name, rpcAddr, clusterId, bootedAt } = this;
    const role = clusterId === '' ? 'joining' : 'member';
    const tags: Tags = {
      clusterId,
      nodeId: id,
      name,
      rpcAddr,
      role,
      nonVoter: false,
      formatVersion: this.rules.newest,
    };
    return { tags, incarnation: Math.floor(bootedAt / MILLISECOND) };
  }

  /** Creates the data directory of a bootstrap member, before any faults are injected. */
  async format(configuration: Configuration): Promise<void> {
    this.duty = 'serving';
    await formatMember(this.world, this, configuration);
  }

  /** Starts the process. It is up once `running` is set. */
  boot(): void {
    const { time, touched, trace } = this.world;
    const life = new ProcessLife(this.name, time, trace, {
      skewMicros: () => this.skewMicros,
      logged: (message, group) => this.logged(message, group),
      ran: () => touched.includes(this) || touched.push(this),
    });
    this.life = life;
    this.bootedAt = time.now;
    this.ended.clear();
    this.disk.intercept = (operation, path, file) => this.operation(life, operation, path, file);
    trace.add(this.name, 'boot');
    const started = new SimProcess(this.world, this, life, (error) => this.fatal(life, error));
    this.transport = started.transport;
    started.start().catch((error: unknown) => {
      if (life.isAlive) this.fatal(life, error);
    });
  }

  /** Kills the process. Its unsynced writes stay in the page cache, where the next process can read them. */
  kill(): void {
    if (this.life) this.world.processEnded(this);
    this.end();
  }

  private get isWritingSnapshot(): boolean {
    return this.members.some(({ running }) => running?.storage.snapshotter['snapshotInProgress'] !== undefined);
  }

  private end(): void {
    if (this.isWritingSnapshot) this.world.states.mark('crash during a snapshot');
    this.life?.kill();
    this.life = undefined;
    this.running = undefined;
    this.transport = undefined;
    for (const member of this.members) member.running = undefined;
    // Disk operations that the process requests during its final step never complete.
    this.disk.intercept = () => new Promise<never>(() => undefined);
    this.disk.astray = undefined;
    this.ambush = undefined;
    if (this.lastWriteLost) this.loseDisk();
  }

  /** Kills the process and discards unsynced data, except for the part that `survival` keeps. */
  losePower(survival: Survival): void {
    this.end();
    this.disk = this.disk.afterPowerLoss(survival);
  }

  /** Called when the machine of peer `gone` refuses a connection. */
  refused(gone: NodeId): void {
    const { life } = this;
    this.ended.add(gone);
    life?.run(() => {
      this.running?.replica.peerGone(gone);
      this.running?.others?.peerGone(gone);
    });
  }

  knowsEnded(peer: NodeId): boolean {
    return this.ended.has(peer);
  }

  /** Called when the connection to a peer goes up or down. */
  linkChanged(peer: NodeId): void {
    const { life } = this;
    if (this.world.isLinked(this, peer)) this.ended.delete(peer);
    life?.run(() => {
      this.running?.replica.linkChanged(peer);
      this.running?.others?.linkChanged(peer);
    });
  }

  /** Kills the process and replaces the disk with an empty one. */
  loseDisk(): void {
    this.lastWriteLost = false;
    this.kill();
    this.disk = new FaultyFiles();
    this.id = '';
    this.clusterId = '';
  }

  receive(group: number, message: Message): void {
    const { life } = this;
    life?.run(() => {
      if (this.life !== life) return;
      this.world.received(this.members[group]!, message);
      this.runtimeOf(group)?.replica.receive(message);
    });
  }

  private logged(message: string, group: unknown): void {
    if (message.includes('has moved to other nodes')) this.leftGroups.add(group);
    for (const [kind, words] of REPAIRS) {
      if (!message.includes(words)) continue;
      this.world.counts.add(kind);
      if (this.isWritingSnapshot) this.world.states.mark('repair during a snapshot');
      // A crash alone must never leave anything that needs repair.
      if (!this.world.isHurt(this))
        this.world.fail(new Violation('durability', `${this.name}, whose disk is whole, says: ${message}`));
    }
  }

  /** Simulates the delay and possible failure of one disk operation. */
  private async operation(
    life: ProcessLife,
    operation: FileOperation,
    path: string,
    file: FaultyInode | undefined,
  ): Promise<void> {
    const isLookUp = operation === 'read' && this.lookUpMicros > 0 && ROWS_ON_DISK.test(path);
    await life.sleep(1 + this.random.below(this.diskMicros) + (isLookUp ? this.random.below(this.lookUpMicros) : 0));
    const isSync = operation === 'datasync' || operation === 'sync';
    while (isSync && this.world.time.now < this.hungUntil) await life.sleep(HUNG_DISK_POLL);
    if (this.ambush?.(operation, path)) await new Promise<never>(() => undefined);
    if (!this.failNextSync || !file || !isSync) return;
    this.failNextSync = false;
    this.world.counts.add('failed fsync');
    this.world.trace.add(this.name, `a sync of ${path} fails`);
    file.dropUnsynced();
    throw new FileSystemError(operation, path, 'EIO');
  }

  /**
   * Handles an unexpected error in a call. It is acceptable after a disk failure or corruption, and is a bug otherwise.
   */
  unforeseen(error: unknown): void {
    this.world.trace.add(this.name, `answers with an internal error: ${String(error)}`);
    if (!isDiskFault(error) && !(this.world.isHurt(this) && isDamage(error))) this.world.fail(error);
  }

  /**
   * Called when the server could not open, create or place a group, and will retry. Retrying helps after a disk
   * failure. After corruption or with an outdated version, the operator must take the same action as after a failed
   * start.
   */
  groupFailed(life: ProcessLife, error: unknown): void {
    if (isDiskFault(error) || isDiskFullError(error)) return;
    this.running = undefined;
    this.fatal(life, error);
  }

  /**
   * Handles a fatal exit of the server. It is acceptable after a disk failure or corruption, and is a bug otherwise.
   */
  private fatal(life: ProcessLife, error: unknown): void {
    if (!life.isAlive || this.life !== life) return;
    this.world.trace.add(this.name, `ends itself: ${error instanceof Error ? error.message : String(error)}`);
    if (isDiskFault(error)) this.endedByItsDisk();
    else if (this.disk.capacityBytes < Infinity && isDiskFullError(error)) this.kill();
    else if (this.rules === this.world.oldRules && isRulesVersionError(error)) {
      this.world.counts.add('program too old');
      this.needsUpgrade = true;
      this.kill();
    } else if (this.world.isHurt(this) && isDamage(error)) this.endedByDamage(error);
    else this.world.fail(error);
  }

  /**
   * Restarts the process after a disk failure, with or without a reboot. Without one, the new process can still read
   * the data that the failed sync dropped, and another sync does not make that data durable.
   */
  private endedByItsDisk(): void {
    if (this.random.chance(0.5)) this.losePower('nothing');
    else this.kill();
  }

  /** Restarts a process that detected corruption. If it cannot even start, the operator replaces the disk. */
  private endedByDamage(error: Error): void {
    if (!NAMES_A_FILE.test(error.message)) {
      this.world.fail(new Violation('damage is named', `${this.name} refuses, and names no file: ${error.message}`));
    }
    if (this.running) this.kill();
    else {
      this.loseDisk();
      this.world.counts.add('disk replaced after damage');
      this.world.trace.add(this.name, 'gets an empty disk');
    }
  }
}

function isDiskFault(error: unknown): boolean {
  return isOrCausedBy(error, (cause) => cause instanceof FileSystemError && cause.code === 'EIO');
}

/** A full disk is fatal during a log write, and during startup if the required files cannot be created. */
function isDiskFullError(error: unknown): boolean {
  return isOrCausedBy(
    error,
    (cause) =>
      cause instanceof DiskFullError ||
      (cause instanceof FileSystemError && cause.code === 'ENOSPC') ||
      ((cause instanceof StableStoreError || cause instanceof SnapshotError) && cause.code === 'DISK_FULL'),
  );
}

/** A server that does not support the active rules version must stop rather than apply older rules. */
function isRulesVersionError(error: unknown): boolean {
  return isOrCausedBy(error, (cause) => cause instanceof RulesVersionError);
}

/** Returns true for the errors with which the server reports corruption. They name the file for the operator. */
function isDamage(error: unknown): error is Error {
  return isOrCausedBy(error, (cause) => DAMAGE.some((kind) => cause instanceof kind));
}

/** Classifies errors by their types and causes, never by their messages, which may be reworded at any time. */
function isOrCausedBy(error: unknown, test: (cause: Error) => boolean): boolean {
  return error instanceof Error && (test(error) || isOrCausedBy(error.cause, test));
}
