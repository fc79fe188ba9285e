import type { Tags } from '../../src/discovery/member';
import { RulesVersionError } from '../../src/ledger/rules-versions';
import { FileSystemError } from '../../src/platform/files';
import { LogDamageError } from '../../src/log/log-errors';
import { DiskFullError } from '../../src/platform/disk-space';
import type { GroupRuntime } from '../../src/group/group-runtime';
import { IdFileDamageError } from '../../src/ids/run-format';
import type { ConsumerDesk } from '../../src/partitions/consumer-desk';
import type { NodeGroups } from '../../src/node/groups/node-groups';
import type { NodeService } from '../../src/node/node-service';
import { StartupError } from '../../src/platform/startup-error';
import type { WriteForwarding } from '../../src/group/write-forwarding';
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
import type { SimDoor } from './sim-door';
import { OLD_RULES } from './sim-rules';
import { MILLISECOND } from './virtual-time';

/** How repairs are counted, and the words by which the program logs them. A test holds that it still uses these words. */
export const REPAIRS = [
  ['log repaired', 'was repaired'],
  ['log set aside', 'is set aside'],
  ['node starts over', 'starts over'],
] as const;
/** Runs of old transfers, by which ids are looked up. */
const ROWS_ON_DISK = /\/ids\//;
const NAMES_A_FILE = /\/(node|db)(\/|:)/;

const DAMAGE = [
  LogDamageError,
  SnapshotError,
  IdFileDamageError,
  NoUsableSnapshotError,
  StableStoreError,
  StartupError,
] as const;

/** What a running process holds. Its storage, replica and writes are those of group 0. */
export interface Running extends OpenGroup {
  readonly first: GroupRuntime;
  /** Undefined if the ledger has one partition. */
  readonly others: NodeGroups | undefined;
  readonly writes: WriteForwarding;
  readonly service: NodeService;
  readonly door: SimDoor;
  readonly consumers: ConsumerDesk;
}

/**
 * What the operator has in mind for a machine. `spare`: stands by, empty. `serving`: is to be a member. `leaving`: is being
 * removed. `removed`: is no member any more, and runs on because nobody has stopped it.
 */
export type Duty = 'spare' | 'serving' | 'leaving' | 'removed';

/** One machine: a disk, a clock, and at most one process of the real program, which can be killed at any moment. */
export class SimNode {
  disk = new FaultyFiles();
  /** The id of its disk; empty while that holds nothing. */
  id: NodeId = '';
  /** What its process says it belongs to. */
  clusterId = '';
  duty: Duty = 'spare';
  /** What the program that is installed here knows. */
  rules = OLD_RULES;
  /** The program ended itself because it does not know the rules that hold. */
  needsUpgrade = false;
  /** Its gossip says that it is gone for good. */
  saysFarewell = false;
  /** Of the address at which its peers find it. */
  port = 1;
  /** Machines that its gossip wrongly holds for failed. */
  readonly doubts = new Set<string>();
  /** Microseconds that this machine's wall clock is ahead. */
  skewMicros = 0;
  /** Each operation on the disk takes up to so long, in microseconds. */
  diskMicros = 300;
  /** Each read of the rows of old transfers takes up to so much longer: applying waits for it, and nothing else does. */
  lookUpMicros = 0;
  /** The next sync fails, and with it everything that was not synced is gone. */
  failNextSync = false;
  /** Asked before each operation on the disk; true: the machine has failed, and the operation never happens. */
  ambush: ((operation: FileOperation, path: string) => boolean) | undefined;
  /** Nobody starts it before, unless everything is healed. */
  awayUntil = 0;
  /** The write to the log that was the last until now went astray: nothing on the disk shows that it was ever made. */
  lastWriteLost = false;
  life: ProcessLife | undefined;
  running: Running | undefined;
  transport: SimTransport | undefined;
  /** Its part in each partition of the ledger. */
  readonly members: readonly GroupMember[];
  readonly random: SeededRandom;
  private bootedAt = 0;
  /** Peers whose machines refused a connection, and to which there was none since. */
  private readonly ended = new Set<NodeId>();

  constructor(
    private readonly world: SimWorld,
    readonly name: string,
    seed: number,
  ) {
    this.random = new SeededRandom(seed);
    this.members = Array.from({ length: world.partitions }, (_, group) => new GroupMember(this, group));
  }

  runtimeOf(group: number): GroupRuntime | undefined {
    return group === 0 ? this.running?.first : this.running?.others?.get(group);
  }

  get rpcAddr(): string {
    return `${this.name}:${this.port}`;
  }

  newId(): NodeId {
    return this.random.bytes(8).toString('hex');
  }

  /** What its gossip says about it. */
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

  /** Makes the data directory of a member of a new cluster, before any fault. */
  async format(configuration: Configuration): Promise<void> {
    this.duty = 'serving';
    await formatMember(this.world, this, configuration);
  }

  /** Starts the process; it is up when `running` is set. */
  boot(): void {
    const { time, trace } = this.world;
    const life = new ProcessLife(this.name, time, trace, {
      skewMicros: () => this.skewMicros,
      logged: (message) => this.logged(message),
      ran: () => this.world.touched.add(this),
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

  /** Ends the process. What it wrote stays in the system's memory, unsynced, for the next one to find. */
  kill(): void {
    if (this.life) this.world.processEnded(this);
    this.end();
  }

  private end(): void {
    this.life?.kill();
    this.life = undefined;
    this.running = undefined;
    this.transport = undefined;
    for (const member of this.members) member.running = undefined;
    // What this process still asks of the disk, in the very step in which it ends, is never done.
    this.disk.intercept = () => new Promise<never>(() => undefined);
    this.disk.astray = undefined;
    this.ambush = undefined;
    if (this.lastWriteLost) this.loseDisk();
  }

  /** Ends the process and takes from the disk what was not synced, as far as `survival` says. */
  losePower(survival: Survival): void {
    this.end();
    this.disk = this.disk.afterPowerLoss(survival);
  }

  /** The machine of peer `gone` answers that nobody listens there. */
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

  /** A connection to the peer stands, or does no longer. */
  linkChanged(peer: NodeId): void {
    const { life } = this;
    if (this.world.isLinked(this, peer)) this.ended.delete(peer);
    life?.run(() => {
      this.running?.replica.linkChanged(peer);
      this.running?.others?.linkChanged(peer);
    });
  }

  /** Ends the process and puts an empty disk in the place of the one it had. */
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

  private logged(message: string): void {
    for (const [kind, words] of REPAIRS) {
      if (!message.includes(words)) continue;
      this.world.counts.add(kind);
      // A crash leaves nothing that would have to be mended.
      if (!this.world.isHurt(this))
        this.world.fail(new Violation('durability', `${this.name}, whose disk is whole, says: ${message}`));
    }
  }

  /** One operation on the disk takes its time, and may fail. */
  private async operation(
    life: ProcessLife,
    operation: FileOperation,
    path: string,
    file: FaultyInode | undefined,
  ): Promise<void> {
    const isLookUp = operation === 'read' && this.lookUpMicros > 0 && ROWS_ON_DISK.test(path);
    await life.sleep(1 + this.random.below(this.diskMicros) + (isLookUp ? this.random.below(this.lookUpMicros) : 0));
    if (this.ambush?.(operation, path)) await new Promise<never>(() => undefined);
    if (!this.failNextSync || !file || !(operation === 'datasync' || operation === 'sync')) return;
    this.failNextSync = false;
    this.world.counts.add('failed fsync');
    this.world.trace.add(this.name, `a sync of ${path} fails`);
    file.dropUnsynced();
    throw new FileSystemError(operation, path, 'EIO');
  }

  /** A call ended with an error that nobody expects: right where the disk failed or is damaged, and a bug anywhere else. */
  unforeseen(error: unknown): void {
    this.world.trace.add(this.name, `answers with an internal error: ${String(error)}`);
    if (!isDiskFault(error) && !(this.world.isHurt(this) && isDamage(error))) this.world.fail(error);
  }

  /**
   * The program could not open, create or place a group, and will try again. That helps after a failure of the disk. For damage
   * or an outdated program, the operator has to do what a failed start would need.
   */
  groupFailed(life: ProcessLife, error: unknown): void {
    if (isDiskFault(error) || isDiskFullError(error)) return;
    this.running = undefined;
    this.fatal(life, error);
  }

  /** The program ended itself: right where its disk failed, or is damaged, and a bug anywhere else. */
  private fatal(life: ProcessLife, error: unknown): void {
    if (!life.isAlive || this.life !== life) return;
    this.world.trace.add(this.name, `ends itself: ${error instanceof Error ? error.message : String(error)}`);
    if (isDiskFault(error)) this.endedByItsDisk();
    else if (this.disk.capacityBytes < Infinity && isDiskFullError(error)) this.kill();
    else if (this.rules === OLD_RULES && isAboutRules(error)) {
      this.world.counts.add('program too old');
      this.needsUpgrade = true;
      this.kill();
    } else if (this.world.isHurt(this) && isDamage(error)) this.endedByDamage(error);
    else this.world.fail(error);
  }

  /**
   * Its supervisor starts it again, on a machine that runs on or on one that is switched off and on. In the first case it can
   * read what the failed sync has forgotten, and another sync does not bring it to the disk.
   */
  private endedByItsDisk(): void {
    if (this.random.chance(0.5)) this.losePower('nothing');
    else this.kill();
  }

  /** A process that met damage is started again; where it does not even start, its operator puts in an empty disk. */
  private endedByDamage(error: Error): void {
    if (!NAMES_A_FILE.test(error.message)) {
      this.world.fail(new Violation('damage is named', `${this.name} refuses, and names no file: ${error.message}`));
    }
    if (this.running) this.kill();
    else {
      this.loseDisk();
      this.world.counts.add('disk given up');
      this.world.trace.add(this.name, 'gets an empty disk');
    }
  }
}

function isDiskFault(error: unknown): boolean {
  return isOrComesOf(error, (cause) => cause instanceof FileSystemError && cause.code === 'EIO');
}

/** A write into the log that does not fit is fatal, and so is a start that cannot make what it needs. */
function isDiskFullError(error: unknown): boolean {
  return isOrComesOf(
    error,
    (cause) =>
      cause instanceof DiskFullError ||
      (cause instanceof FileSystemError && cause.code === 'ENOSPC') ||
      ((cause instanceof StableStoreError || cause instanceof SnapshotError) && cause.code === 'DISK_FULL'),
  );
}

/** A program that is older than the rules that hold must stop, and not go by those that it knows. */
function isAboutRules(error: unknown): boolean {
  return isOrComesOf(error, (cause) => cause instanceof RulesVersionError);
}

/** What the program says of a disk that does not hold what was written to it: with the file, for its operator. */
function isDamage(error: unknown): error is Error {
  return isOrComesOf(error, (cause) => DAMAGE.some((kind) => cause instanceof kind));
}

/** Tells errors by their types and causes, never by their texts: those may be reworded at any time. */
function isOrComesOf(error: unknown, test: (cause: Error) => boolean): boolean {
  return error instanceof Error && (test(error) || isOrComesOf(error.cause, test));
}
