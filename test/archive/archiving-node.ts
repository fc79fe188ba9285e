/** A node's real archiver on a manual clock, with scripted groups and a store in memory. */
import { Archive } from '../../src/archive/archive';
import { ArchiveGuard } from '../../src/archive/archive-guard';
import { ArchivedLog } from '../../src/archive/archived-log';
import { KnownArchives } from '../../src/archive/known-archives';
import { NodeArchiver } from '../../src/archive/node-archiver';
import { verifyArchive } from '../../src/archive/verify-archive';
import { type GroupRuntime } from '../../src/group/group-runtime';
import { type StoredEntry } from '../../src/group/storage/stored-entries';
import { OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import { readHeader } from '../../src/log/batch';
import { type LogBoundary } from '../../src/log/log-store';
import { MemoryFiles } from '../../src/platform/memory-files';
import { yieldToEventLoop } from '../../src/platform/waiting';
import { type Attachment } from '../../src/raft/snapshot';
import { BatchChain, boundaryAfter, type NextBatch } from '../support/batch-chain';
import { MemoryStore } from './memory-store';

export const INTERVAL_MS = 10_000;
export const WEEK_MS = 7 * 86_400_000;

/** What an archiver uses of a `GroupRuntime`. */
export class ScriptedGroup {
  readonly batches: Buffer[] = [];
  /** No node has the entries before this one. */
  firstIndex = 1;
  openReaders = 0;
  readonly quarantine: { reason?: string } = {};
  readonly machine = { reader: { catalog: { streams: () => [] } } };
  readonly replica = {
    isLeader: true,
    appliedIndex: 0,
    logMicros: () => this.end.time + 500,
    linearizable: jest.fn(async (): Promise<void> => undefined),
  };
  readonly log = {
    stats: () => ({ bytes: this.batches.reduce((sum, { length }) => sum + length, 0) }),
    segmentViews: () => this.batches.map((_, i) => ({ lastIndex: i + 1 })),
  };
  readonly attachments = { checkChecksums: jest.fn(), read: async (name: string) => Buffer.from(name) };
  readonly snapshots = {
    newest: undefined as { meta: LogBoundary & { attachments: Attachment[] } } | undefined,
    newestValid: async () => this.snapshots.newest,
    read: async (index: number) => {
      this.openReaders++;
      return {
        ...this.snapshots.newest,
        bytes: 1,
        read: async () => Buffer.of(index),
        close: async () => this.openReaders--,
      };
    },
  };

  constructor(readonly id = 0) {
    this.append(1);
  }

  get end(): LogBoundary {
    return boundaryAfter(this.batches.at(-1)!);
  }

  append(count: number, options: NextBatch = {}): void {
    const chain = new BatchChain(this.batches.length > 0 ? this.end : undefined, this.id);
    this.replica.appliedIndex = this.batches.push(...chain.many(count, { count: 2, ...options }));
  }

  takeSnapshot(): void {
    this.snapshots.newest = { meta: { ...this.end, attachments: [{ name: 'run', bytes: 3 }] } };
  }

  async firstAvailableIndex(): Promise<number> {
    return this.firstIndex;
  }

  async storedEntries(from: number): Promise<StoredEntry[]> {
    if (from < this.firstIndex) throw new Error(`No node has entry ${from}.`);
    return this.batches.slice(from - 1, from + 1).map((batch) => {
      const { baseOffset, count } = readHeader(batch);
      return { batch, runs: [{ offset: baseOffset, rows: Buffer.alloc(count * OUTCOME_ROW_BYTES, 255) }] };
    });
  }
}

export class ArchivingNode {
  readonly events = { debug: jest.fn(), info: jest.fn(), warn: jest.fn(), error: jest.fn() };
  readonly archive: Archive;
  readonly log: ArchivedLog;
  readonly archiver: NodeArchiver;
  readonly group: ScriptedGroup;
  peerAnswers: { matchingPartitions?: number[] } = {};
  readonly tellPeers = jest.fn(async (_confirmedIndexes: readonly number[]) => undefined);
  private time = 1_000_000;
  private tick: (() => void) | undefined;

  constructor(
    readonly groups = [new ScriptedGroup()],
    readonly store = new MemoryStore(),
    readonly clusterId = 'a'.repeat(32),
    hasRetention = false,
    partitions = 1,
    parts: Pick<ConstructorParameters<typeof NodeArchiver>[0], 'moments' | 'historySource'> = {},
  ) {
    this.group = groups[0]!;
    this.archive = new Archive(store, 'memory/', undefined);
    this.log = new ArchivedLog(this.archive, clusterId, 0);
    const shared = { archive: this.archive, clusterId, intervalMs: INTERVAL_MS, now: () => this.time };
    const files = new MemoryFiles(1 << 20);
    const guard = new ArchiveGuard({
      ...shared,
      copyCheck: {
        step: () => files.makeDirectory('/data'),
        isOriginal: true,
        request: undefined,
        writer: { clusterName: '', machine: 'machine', directory: 'data' },
      },
      knownArchives: new KnownArchives(files, '/data'),
      askPeers: async () => ({ ids: [], isMajority: true }),
      leadsFirstGroup: () => this.group.replica.isLeader,
    });
    const every = (_: number, tick: () => void): (() => void) => {
      this.tick = tick;
      return () => (this.tick = undefined);
    };
    this.archiver = new NodeArchiver({
      ...shared,
      ...parts,
      guard,
      hasRetention,
      events: this.events,
      owner: { clusterName: '', nodeName: 'a', nodeId: 'a', partitions },
      askPeers: async () => ({ matchingPartitions: [], ...this.peerAnswers }),
      tellPeers: this.tellPeers,
      groups: () => groups as unknown as GroupRuntime[],
      scheduler: { every },
    });
    this.archiver.start();
  }

  /** Returns a node that has archived 13 entries in four objects, with snapshots after entries 4, 7 and 10. */
  static async withHistory(): Promise<ArchivingNode> {
    const node = new ArchivingNode();
    for (let round = 0; round < 4; round++) {
      node.group.append(3);
      if (round < 3) node.group.takeSnapshot();
      await node.pass(INTERVAL_MS, 2);
    }
    return node;
  }

  /** Advances the clock, and runs the jobs that become due. They use no real I/O, so they end within a turn. */
  async pass(millis: number, times = 1): Promise<void> {
    for (let turn = 0; turn < 4 * times; turn++) {
      if (turn % 4 === 0) this.time += millis;
      this.tick?.();
      await yieldToEventLoop();
    }
  }

  keys(pattern: RegExp): string[] {
    return [...this.store.objects.keys()].filter((key) => pattern.test(key)).sort();
  }

  archivedIndex(group = this.group): number {
    return this.archiver
      .opener(group.id)(() => group.end)
      .archivedIndex();
  }

  async damage(archive = this.archive): Promise<string[]> {
    const found: string[] = [];
    await verifyArchive(archive, this.clusterId, { onDamage: (text) => found.push(text), onProgress: () => undefined });
    return found;
  }
}
