/**
 * Restores from archives that nodes in this process have written, with settings that the command line does not have.
 */
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { setTimeout } from 'node:timers/promises';
import { Archive } from '../../src/archive/archive';
import { ArchivedLog } from '../../src/archive/archived-log';
import { planRestore, type RestorePlan, RestoreSource } from '../../src/archive/restore-source';
import { type RestoreLimit } from '../../src/archive/restore-point';
import { type ArchiveRestoreOptions, restoreFromArchive } from '../../src/cli/offline/archive-restore';
import { printArchiveCheck } from '../../src/cli/offline/archive-verify';
import { Printer } from '../../src/cli/offline/printer';
import { type LedgerClient, partitionOfKey, uuidForPartition } from '../../src/client';
import { Rules } from '../../src/ledger/rules-versions';
import { restore } from '../../src/offline/restore';
import { NodeFiles } from '../../src/platform/node-files';
import { NodesInProcess } from '../node/node-in-process';
import { eventually } from '../support/until';

const NAMES = Array.from({ length: 20 }, (_, i) => `account-${i}`);
const [PAYER = '', PAYEE = ''] = [0, 1].map((partition) => NAMES.find((name) => partitionOfKey(name, 2) === partition));
/** The first round fills a run of ids. The later rounds are short, because every restore replays them. */
const [PAYMENTS, LATER_PAYMENTS] = [80, 5];
const ALL_PAYMENTS = PAYMENTS + 2 * LATER_PAYMENTS;
/** Partition 1 uses this id, so it has to claim the id from partition 0. */
const CLAIMED = { id: uuidForPartition(0), debitAccount: 'b', creditAccount: 'd', amount: '1' };

const folder = mkdtempSync(join(tmpdir(), 'ledger-archive-'));
const [live, lagging] = [mkdtempSync(join(folder, 'live-')), mkdtempSync(join(folder, 'lagging-'))];
const open = (path: string): Promise<Archive> =>
  Archive.open({ location: { kind: 'folder', path }, keyFile: undefined }, {});
let clusterId: string;
let stoppedAt: number;
let beforeDeletion: number;
let streamCreatedAt: number;

async function pay(client: LedgerClient<'return'>, round: number): Promise<boolean[]> {
  const payment = (_: unknown, i: number) => ({
    id: `${round}/${i}`,
    debitAccount: PAYER,
    creditAccount: PAYEE,
    amount: '1',
  });
  const outcomes = await client.transfers(Array.from({ length: round === 1 ? PAYMENTS : LATER_PAYMENTS }, payment));
  expect(outcomes.filter(({ result }) => result !== 'ok')).toEqual([]);
  return [...new Set(outcomes.map(({ replayed }) => replayed))];
}

beforeAll(async () => {
  const nodes = new NodesInProcess({ partitions: '2', 'archive-url': live, 'archive-interval': '1s' });
  await nodes.start('a', new Rules(), { alone: true, ids: { runRows: 64, keptRows: 8 } });
  const client = await nodes.client('a');
  clusterId = client.clusterId!;
  const archive = await open(live);
  const logs = [0, 1].map((group) => new ArchivedLog(archive, clusterId, group));
  const untilArchived = async (): Promise<void> => {
    const now = Date.now() * 1_000;
    for (const log of logs) {
      await eventually('the archive', async () => {
        await setTimeout(100);
        return (await log.heads.newest())!.completeUntil > now;
      });
    }
  };
  try {
    const accounts = [PAYER, PAYEE, 'b', 'd'].map((name) => ({ name, ledger: 'USD', minBalance: null }));
    expect(await client.openAccounts(accounts)).toMatchObject(accounts.map(() => ({ result: 'ok' })));
    for (const name of ['kept', 'deleted']) {
      await client.createStream(name);
      await client.stream(name).produce(name);
    }
    await untilArchived();
    streamCreatedAt = (await new ArchivedLog(archive, clusterId, 0).extent())!.streams[0]!.createdAt;
    await client.takeSnapshot();
    await eventually('a snapshot', async () => (await planRestore(archive, clusterId, undefined))[0].snapshot);
    await pay(client, 1);
    await eventually('a run of ids in the archive', async () => {
      await client.produce('so that there is something new to take a snapshot of');
      await client.takeSnapshot();
      await untilArchived();
      return (await planRestore(archive, clusterId, undefined))[0].snapshot!.attachments.length > 0;
    });
    beforeDeletion = Date.now() * 1_000;
    await client.deleteStream('deleted');
    await untilArchived();
    const lagsBehind = join(clusterId, '0');
    const earlyNames = new Set(readdirSync(join(live, lagsBehind), { recursive: true, encoding: 'utf8' }));
    expect((await client.transfer(CLAIMED)).result).toBe('ok');
    for (const round of [2, 3]) {
      await pay(client, round);
      await untilArchived();
    }
    // The replay after the snapshot has to find these ids in its runs.
    expect(await pay(client, 1)).toEqual([true]);
    stoppedAt = Date.now() * 1_000;
    await nodes.stop('a');
    cpSync(live, lagging, { recursive: true });
    for (const name of readdirSync(join(lagging, lagsBehind), { recursive: true, encoding: 'utf8' })) {
      if (name === 'head' || !earlyNames.has(name)) rmSync(join(lagging, lagsBehind, name));
    }
    // Each test of damage copies the archive, and most of its files would be old heads.
    for (const { heads } of logs)
      for await (const key of heads.supersededKeys(Infinity)) await archive.store.delete(key);
  } finally {
    await client.close();
    await nodes.close();
  }
}, 600_000);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function withRestored(
  path: string,
  until: RestoreLimit | 'end' | undefined,
  work: (client: LedgerClient<'return'>, plan: RestorePlan) => Promise<void>,
  givenUp: readonly number[] = [],
): Promise<void> {
  const plan = await planRestore(await open(path), clusterId, until, givenUp);
  const nodes = new NodesInProcess();
  try {
    const quiet = { files: new NodeFiles(), onProgress: () => undefined, expectedBytes: 0 };
    await restore({ ...quiet, source: new RestoreSource(plan), dataDir: join(nodes.folder, 'r'), nodeName: 'r' });
    await nodes.start('r', new Rules());
    const client = await nodes.client('r');
    await work(client, plan).finally(() => client.close());
    expect(nodes.failures).toEqual([]);
  } finally {
    await nodes.close();
  }
}

const balances = (client: LedgerClient<'return'>): Promise<string[]> =>
  Promise.all([PAYER, PAYEE].map(async (name) => (await client.balance(name)).posted));

test('ids on disk and streams come back, up to the moment of a clean stop', async () => {
  await withRestored(live, { time: stoppedAt }, async (client) => {
    expect(await pay(client, 1)).toEqual([true]);
    expect(await balances(client)).toEqual([`-${ALL_PAYMENTS}.00`, `${ALL_PAYMENTS}.00`]);
    expect((await client.streams()).map(({ name }) => name)).not.toContain('deleted');
    expect(await client.stream('kept').produce('next')).toMatchObject({ offset: 1 });
  });
}, 600_000);

test("credits are left out if the payer's partition was not archived that far", async () => {
  expect(readdirSync(join(lagging, clusterId, '1', 'log')).length).toBeGreaterThan(2);
  await withRestored(lagging, undefined, async (client, [, payee]) => {
    expect(payee!.end.lastIndex).toBeLessThan(payee!.head.last.index);
    expect(await balances(client)).toEqual([`-${PAYMENTS}.00`, `${PAYMENTS}.00`]);
    expect(await pay(client, 2)).toEqual([false]);
  });
  await expect(planRestore(await open(lagging), clusterId, { time: stoppedAt })).rejects.toThrow(
    'Partition 0 is archived only until',
  );
}, 600_000);

test('an id is not paid again if its transfer was archived and its claim was not', async () => {
  await withRestored(lagging, 'end', async (client) => {
    const { result } = await client.transfer({ ...CLAIMED, debitAccount: PAYER });
    expect(result).toBe('exists_with_different_debit_account');
    expect(await client.transfer(CLAIMED)).toMatchObject({ result: 'ok', replayed: true });
  });
}, 600_000);

test('a stream that was created just before the restore point is restored empty', async () => {
  await withRestored(live, { time: streamCreatedAt + 1 }, async (client) => {
    expect(await client.stream('kept').produce('first')).toMatchObject({ offset: 0 });
  });
}, 600_000);

test('a stream that was left out can be deleted and created again', async () => {
  const recreate = async (client: LedgerClient<'return'>): Promise<void> => {
    await client.deleteStream('kept');
    await client.createStream('kept');
    expect(await client.stream('kept').produce('first')).toMatchObject({ offset: 0 });
  };
  await withRestored(live, undefined, recreate, [65_536]);
}, 600_000);

const STREAM = '65536';
const DAMAGE: Record<string, (path: string) => void> = {
  missing: (path) => rmSync(path),
  truncated: (path) => truncateSync(path, statSync(path).size - 1),
  altered: (path) => {
    const bytes = readFileSync(path);
    bytes[bytes.length >> 1]! ^= 1;
    writeFileSync(path, bytes);
  },
};

/** Runs `verify` and `restore` on a copy of the archive, after `damage` has changed the cluster's folder in it. */
async function afterDamage(damage: (cluster: string) => void, options: Partial<ArchiveRestoreOptions> = {}) {
  const from = mkdtempSync(join(folder, 'damaged-'));
  cpSync(live, from, { recursive: true });
  damage(join(from, clusterId));
  const printed = { verify: '', restore: '' };
  const printer = (command: keyof typeof printed): Printer => {
    const write = (text: Buffer, _: unknown, done: () => void): void => ((printed[command] += String(text)), done());
    return new Printer({ json: false, quiet: true }, new Writable({ write }));
  };
  const isClean = await printArchiveCheck(from, {}, printer('verify'));
  const dataDir = `${from}-restored`;
  const restored = await restoreFromArchive({ from, dataDir, ...options }, printer('restore')).then(
    ({ groups }) => groups.map(({ group, lastIndex }) => [group, lastIndex]),
    (error: Error) => void (printed.restore += error.message),
  );
  expect([existsSync(dataDir), existsSync(`${dataDir}.restoring`)]).toEqual([restored !== undefined, false]);
  return { isClean, restored, ...printed };
}

describe('damage to each kind of object', () => {
  const namesIn = (below: string): string[] => readdirSync(join(live, clusterId, below)).sort();
  const object = (below: string, at: number) => () => join(below, namesIn(below).at(at)!);
  const part = (pattern: () => string) => () =>
    join(
      '0/files',
      namesIn('0/files').find((name) => new RegExp(pattern()).test(name))!,
    );
  const snapshotPart = (at: number) => part(() => `^${Number(namesIn('0/snapshots').at(at))}-.*snap`);
  let intact: unknown;

  beforeAll(async () => {
    const { isClean, restored, restore } = await afterDamage(() => undefined);
    expect([isClean, restored?.length, restore]).toEqual([true, 4, '']);
    intact = restored;
  }, 600_000);

  /** The last column lists the damage with which a restore still succeeds, because it does not need the object. */
  describe.each([
    ['the only head of partition 0', () => '0/head', []],
    ['the only head of another partition', () => '1/head', []],
    ['the only head of a stream', () => `${STREAM}/head`, []],
    ['the last log object', object('0/log', -1), []],
    ['a log object in the middle', object('0/log', -2), []],
    ['a log object of another partition', object('1/log', -1), []],
    ['a log object of a stream', object(`${STREAM}/log`, 0), []],
    ['a part of the newest snapshot', snapshotPart(-1), []],
    ['a part of a run of ids', part(() => '^0-.*rows'), []],
    ['the newest manifest', object('0/snapshots', -1), ['missing']],
    ['an older manifest', object('0/snapshots', 0), Object.keys(DAMAGE)],
    ['a part of an older snapshot', snapshotPart(0), Object.keys(DAMAGE)],
    ['a log object before the snapshot', object('0/log', 0), Object.keys(DAMAGE)],
  ])('%s', (_, choose, survived: string[]) => {
    test.each(Object.keys(DAMAGE))(
      '%s',
      async (kind) => {
        const key = choose();
        const found = await afterDamage((cluster) => {
          // An older release's archive has no other head.
          if (key.endsWith('/head')) rmSync(join(cluster, `${key}s`), { recursive: true });
          DAMAGE[kind]!(join(cluster, key));
        });
        // Of a missing log object, only the beginning of the name is known.
        const named: unknown = expect.stringContaining(join(clusterId, key.replace(/(log\/\d+)-.*/, '$1')));
        expect(found).toEqual({
          isClean: false,
          verify: named,
          restored: survived.includes(kind) ? intact : undefined,
          restore: survived.length === Object.keys(DAMAGE).length ? '' : named,
        });
      },
      600_000,
    );
  });

  test('a restore needs neither the copy of a head nor the newest head', async () => {
    const newest = object('0/heads', 0)();
    const found = await afterDamage(
      (cluster) => {
        for (const key of ['0/head', newest]) DAMAGE['altered']!(join(cluster, key));
        for (const group of ['1', STREAM]) rmSync(join(cluster, group, 'head'));
      },
      { until: 'end' },
    );
    expect(found).toEqual({ isClean: false, verify: expect.stringContaining(newest), restored: intact, restore: '' });
  });

  test.each(['0', '1', STREAM])('the whole folder of group %s', async (group) => {
    const named: unknown = expect.stringContaining(`${clusterId}/${group}/head is missing`);
    const found = await afterDamage((cluster) => rmSync(join(cluster, group), { recursive: true }));
    expect(found).toEqual({ isClean: false, verify: named, restored: undefined, restore: named });
  });

  test('a lost stream is left out only if the operator names its group', async () => {
    const lose = (group: string) => (cluster: string) => {
      for (const name of ['head', 'heads']) rmSync(join(cluster, group, name), { recursive: true });
    };
    expect((await afterDamage(lose(STREAM))).restore).toContain(`add --accept-loss ${STREAM}`);
    const { restored } = await afterDamage(lose(STREAM), { acceptLoss: STREAM });
    expect(restored?.map(([group]) => group)).toEqual([0, 1, 65537]);
    await expect(async () => afterDamage(lose('1'), { acceptLoss: '1' })).rejects.toThrow('cannot be left out');
    // The head no longer lists the stream that was deleted after this point, so only the replay misses it.
    const until = String(beforeDeletion);
    expect((await afterDamage(lose('65537'), { until })).restore).toContain('65537/head is missing');
  }, 600_000);
});
