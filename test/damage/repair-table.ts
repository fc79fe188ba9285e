import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { LedgerClient } from '../../src/client';
import { BATCH_HEADER_BYTES } from '../../src/log/batch';
import { FLUSH_MARK_BYTES } from '../../src/log/flush-mark';
import { SEGMENT_HEADER_BYTES } from '../../src/log/segment-header';
import { verifyDirectory } from '../../src/offline/verify';
import { systemScheduler } from '../../src/platform/environment';
import { NodeFiles } from '../../src/platform/node-files';
import { isCompressedFile, middleOfBlock } from '../row-store/stored-blocks';
import { testSize } from '../support/test-size';
import { DamagedCluster, until } from './damaged-cluster';
import { type Fault, FAULTS, FileFaults } from './file-faults';

export const ALL = [0, 1, 2];
export const TIMEOUT_MS = 90_000;
/** This byte belongs to a segment's first entry, however short that is. A later one may be padding that is never read. */
export const IN_FIRST_ENTRY = SEGMENT_HEADER_BYTES + FLUSH_MARK_BYTES + BATCH_HEADER_BYTES - 1;
const FLAGS = { 'election-timeout': '500ms-1s', 'heartbeat-interval': '150ms' };
const RUNS = { runRows: 192, keptRows: 0, keptExtras: 0 };
const SCRUB_SPEED_UP = 25;
const WALLETS = 16;
/** A block of a run has 64 rows, so the retries still read every block. */
const RETRY_STRIDE = testSize(13, 1);

export const payment = (n: number) => ({
  id: `pay-${n}`,
  ledger: 'EUR',
  debitAccount: `wallet-${n % WALLETS}`,
  creditAccount: `shop-${n % 5}`,
  amount: '1',
  metadata: Buffer.alloc(300, n),
});

/** Gives each test its own copy of three stopped nodes with a trimmed log, two snapshots and compressed runs. */
export class RepairFixture {
  cluster!: DamagedCluster;
  faults!: FileFaults;
  folder = '';
  isScrubbing = false;
  readonly payments: ReturnType<typeof payment>[];
  private template!: DamagedCluster;
  private clients: LedgerClient<'return'>[] = [];

  constructor(readonly partitions: number) {
    this.payments = Array.from({ length: partitions === 1 ? 1_000 : 400 * partitions }, (_, n) => payment(n));
    beforeAll(() => this.makeTemplate());
    beforeEach(async () => {
      this.cluster = this.template.movedTo(join(this.folder, 'case'));
      await this.template.copyTo(this.cluster.folder);
      this.isScrubbing = false;
      const every = (ms: number, task: () => void) =>
        systemScheduler.every(ms / SCRUB_SPEED_UP, () => this.isScrubbing && task());
      this.cluster.parts = { ids: RUNS, scrubScheduler: { every } };
    });
    afterEach(async () => {
      await this.stop();
      this.cluster.remove();
    });
    afterAll(() => rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 }));
  }

  /** The files of a kind, oldest first. */
  files(node: number, group: number, folder: string, suffix: string): string[] {
    const path = join(this.cluster.dataDir(node), 'groups', String(group), folder);
    const names = readdirSync(path).filter((name) => name.endsWith(suffix));
    return names.sort((a, b) => parseInt(a, 10) - parseInt(b, 10)).map((name) => join(path, name));
  }

  async client(nodes = ALL): Promise<LedgerClient<'return'>> {
    const client = await this.cluster.client(nodes, TIMEOUT_MS);
    this.clients.push(client);
    return client;
  }

  async start(): Promise<LedgerClient<'return'>> {
    expect(await Promise.all(ALL.map((n) => this.cluster.start(n)))).toEqual(ALL.map(() => undefined));
    const client = await this.client();
    for (const n of ALL)
      await this.eventually(() =>
        expect(this.cluster.members[n]!.node['backend'].cluster.readiness().ready).toBe(true),
      );
    await this.untilEqual();
    return client;
  }

  async stop(): Promise<void> {
    for (const client of this.clients.splice(0)) await client.close();
    await this.cluster.stopAll();
  }

  /** Repeats the assertions until they pass. A failure shows what the nodes have logged. */
  async eventually(assertions: () => unknown): Promise<void> {
    await until('the assertions', TIMEOUT_MS, async () => (await assertions(), true)).catch((error: Error) => {
      const lines = this.cluster.members.flatMap((member, n) =>
        (member?.events.all ?? [])
          .filter(({ level }) => level === 'warn' || level === 'error')
          .slice(-12)
          .map(({ message, fields }) => `node-${n + 1}: ${message} ${String(fields['err'] ?? fields['file'])}`),
      );
      throw new Error(
        [String(error.cause), ...this.cluster.fatal.map((end) => String(end.error)), ...lines].join('\n'),
      );
    });
  }

  /**
   * The payments are replayed, a new one is made, and all nodes have the same state.
   * @param stride retries only some payments, so that retention does not drop the damaged segments
   */
  async expectWholeLedger(
    client: LedgerClient<'return'>,
    stride = this.partitions === 1 ? RETRY_STRIDE : 13,
  ): Promise<void> {
    const outcomes = await client.transfers(this.payments.filter((_, n) => n % stride === 0));
    expect(outcomes.filter(({ result, replayed }) => result !== 'ok' || !replayed)).toEqual([]);
    expect(await client.transfer(payment(this.payments.length))).toMatchObject({ result: 'ok' });
    expect((await client.balance('shop-0')).posted).toBe(`${this.payments.length / 5 + 1}.00`);
    await this.untilEqual();
    expect(this.cluster.fatal).toEqual([]);
  }

  async damageReports(client: LedgerClient<'return'>) {
    return (await client.health()).problems.filter(({ cause }) => cause.endsWith('_damaged'));
  }

  async expectCleanDirectories(nodes: readonly number[]): Promise<void> {
    await this.stop();
    for (const n of nodes) {
      const damage: unknown[] = [];
      const onFinding = (finding: { kind: string }) => void (finding.kind === 'damage' && damage.push(finding));
      await verifyDirectory({
        dataDir: this.cluster.dataDir(n),
        files: new NodeFiles(),
        onFinding,
        onProgress: () => undefined,
      });
      expect(damage).toEqual([]);
    }
  }

  private untilEqual(): Promise<void> {
    return this.eventually(async () => {
      const byNode = this.cluster.members.map(async (member) => {
        const { cluster } = member!.node['backend'];
        const [{ groups }, hashes] = [cluster.status({ allGroups: true }), await cluster.stateHashes()];
        return groups.map(({ appliedIndex, group }) => `${appliedIndex} ${hashes.get(group)}`);
      });
      const states = (await Promise.all(byNode)).flat();
      expect(states).toHaveLength(ALL.length * this.partitions);
      expect(new Set(states).size).toBe(this.partitions);
    });
  }

  private async makeTemplate(): Promise<void> {
    this.folder = mkdtempSync(join(tmpdir(), 'ledger-repair-'));
    this.faults = new FileFaults(this.folder);
    const flags = { ...FLAGS, partitions: String(this.partitions), 'bootstrap-expect': '3' };
    // The partitions after the first share one retention budget.
    const sizes = {
      segmentBytes: 16 << 10,
      retentionBytes: (this.partitions === 1 ? 200 : 150 * (this.partitions - 1)) << 10,
    };
    this.cluster = this.template = await DamagedCluster.at(join(this.folder, 'template'), flags, sizes);
    this.cluster.parts = { ids: RUNS };
    await Promise.all(ALL.map((n) => this.cluster.start(n)));
    const client = await this.client();
    await client.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    for (let left = this.payments.length; left > 0; left -= 20) {
      await client.transfers(this.payments.slice(left - 20, left));
      if (left !== 60 && left !== 100) continue;
      await this.untilEqual();
      for (const n of ALL) await client.takeSnapshot(`node-${n + 1}`);
    }
    await this.untilEqual();
    const groups = Array.from({ length: this.partitions }, (_, group) => group);
    const runs = () => ALL.flatMap((n) => groups.flatMap((group) => this.files(n, group, 'ids', '.rows')));
    await this.eventually(() => expect(runs().filter((path) => !isCompressedFile(path))).toEqual([]));
    await this.stop();
    expect(this.files(0, this.partitions - 1, 'log', '.log')[0]).not.toMatch(/0{19}1\.log$/);
  }
}

interface Target {
  readonly path: string;
  readonly position: number;
  /** `same`: the bytes come back. `rewritten`: the file comes back with another layout. `replaced`: another file may take its place. */
  readonly repair: 'same' | 'rewritten' | 'replaced';
}

/** One file of each kind. The nodes get their damage in different blocks, so that each block keeps a good copy. */
function targetsOf(fixture: RepairFixture, node: number, group: number, fault: Fault, isRunning: boolean): Target[] {
  const files = (folder: string, suffix: string) => fixture.files(node, group, folder, suffix);
  const isLocal = fault === 'a flipped bit' || fault === 'EIO';
  const [index] = files('ids', '.index');
  const run = files('ids', '.rows')[isLocal ? 0 : node]!;
  const snapshots = files('snapshots', '.snap');
  const dataDir = fixture.cluster.dataDir(node);
  return [
    { path: files('log', '.log').at(-2 - 2 * node)!, position: IN_FIRST_ENTRY, repair: 'rewritten' },
    { path: files('log', '.outcomes').at(-3 - 2 * node)!, position: 20, repair: 'same' },
    { path: run, position: middleOfBlock(run, node), repair: 'same' },
    { path: index!, position: node === 1 ? 100 : statSync(index!).size - 4_000, repair: 'replaced' },
    // The first node loses both snapshots.
    ...[snapshots, snapshots.slice(1), snapshots.slice(0, 1)][node]!.map((path): Target => ({
      path,
      position: statSync(path).size - 100,
      repair: 'replaced',
    })),
    // Only a running node knows what these two files contained.
    ...(isRunning
      ? [{ path: join(dataDir, 'groups', String(group), 'vote'), position: 35, repair: 'rewritten' } as const]
      : []),
    ...(isRunning && group === 0 ? [{ path: join(dataDir, 'node.key'), position: 70, repair: 'same' } as const] : []),
  ];
}

/** Damages a file, and returns an assertion that it has been repaired. */
function inject({ faults }: RepairFixture, fault: Fault, { path, position, repair }: Target): () => void {
  const read = () => (existsSync(path) ? readFileSync(path) : undefined);
  const intact = read()!;
  faults.inject(fault, path, position);
  const damaged = fault === 'EIO' ? undefined : read();
  return () => {
    const now = read();
    const isChanged = now && (repair === 'same' ? now.equals(intact) : damaged?.equals(now) !== true);
    if (!(isChanged ?? repair === 'replaced') || faults.isUnreadable(path)) throw new Error(`${path} is not repaired.`);
  };
}

type RepairCase = readonly [fault: Fault, title: string, nodes: readonly number[]];

/** @param isReduced runs each fault only once: on all nodes, which are running for every other fault */
export function describeRepairTable(fixture: RepairFixture, isReduced = false): void {
  const groups = [...new Set([0, fixture.partitions - 1])];
  describe.each(['running', 'stopped'])('every kind of file is repaired if the nodes are %s', (state) => {
    const cases = FAULTS.flatMap((fault, i): RepairCase[] => {
      const onOne = [fault, 'one node', [0]] as const;
      const onAll = [fault, 'all nodes', ALL] as const;
      const hasTurn = i % 2 === Number(state === 'running');
      if (isReduced) return hasTurn ? [onAll] : [];
      // The first node gets the same damage in both cases, so by day each fault strikes it alone in only one state.
      return hasTurn || testSize(1, 2) === 2 ? [onOne, onAll] : [onAll];
    });
    test.each<RepairCase>(cases)('after %s on %s', async (fault, _, nodes) => {
      const early = state === 'running' ? await fixture.start() : undefined;
      const targets = nodes.flatMap((n) =>
        groups.flatMap((group) => targetsOf(fixture, n, group, fault, state === 'running')),
      );
      const assertions = targets.map((target) => inject(fixture, fault, target));
      const client = early ?? (await fixture.start());
      // After a start, requests meet the damage first. On running nodes, only the scrub can find it.
      if (!early) await fixture.expectWholeLedger(client, 31);
      fixture.isScrubbing = true;
      await fixture.eventually(async () => {
        for (const assertRepaired of assertions) assertRepaired();
        for (const n of nodes) {
          const { stable } = fixture.cluster.members[n]!.node['data']!;
          for (const group of groups)
            expect(fixture.files(n, group, 'snapshots', '.snap').at(-1)).toContain(stable.snapshot(group)!.file);
        }
        expect(await fixture.damageReports(client)).toEqual([]);
      });
      fixture.isScrubbing = false;
      await fixture.expectWholeLedger(client);
      await fixture.expectCleanDirectories(nodes);
    });
  });
}
