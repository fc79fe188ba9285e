/** Restores from archives that nodes in this process have written, with settings that the command line does not have. */
import { cpSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Archive } from '../../src/archive/archive';
import { ArchivedLog } from '../../src/archive/archived-log';
import { planRestore, type RestorePlan, RestoreSource } from '../../src/archive/restore-source';
import { type Until } from '../../src/archive/restore-point';
import { type LedgerClient, partitionOfKey } from '../../src/client';
import { Rules } from '../../src/ledger/rules-versions';
import { restore } from '../../src/offline/restore';
import { NodeFiles } from '../../src/platform/node-files';
import { eventually } from '../node/groups/streams';
import { NodesInProcess } from '../node/node-in-process';

const NAMES = Array.from({ length: 20 }, (_, i) => `account-${i}`);
const [PAYER = '', PAYEE = ''] = [0, 1].map((partition) => NAMES.find((name) => partitionOfKey(name, 2) === partition));
const PAYMENTS = 300;

const folder = mkdtempSync(join(tmpdir(), 'ledger-archive-'));
const [live, lagging] = [mkdtempSync(join(folder, 'live-')), mkdtempSync(join(folder, 'lagging-'))];
const open = (path: string): Promise<Archive> =>
  Archive.open({ location: { kind: 'folder', path }, keyFile: undefined }, {});
let clusterId: string;
let stoppedAt: number;

async function pay(client: LedgerClient, round: number): Promise<boolean[]> {
  const payment = (_: unknown, i: number) => ({
    id: `${round}/${i}`,
    debitAccount: PAYER,
    creditAccount: PAYEE,
    amount: '1',
  });
  const outcomes = await client.transfers(Array.from({ length: PAYMENTS }, payment));
  expect(outcomes.filter(({ result }) => result !== 'ok')).toEqual([]);
  return [...new Set(outcomes.map(({ replayed }) => replayed))];
}

beforeAll(async () => {
  const nodes = new NodesInProcess({ partitions: '2', 'archive-url': live, 'archive-interval': '1s' });
  await nodes.start('a', new Rules(), { ids: { runRows: 128, keptRows: 128 } });
  const client = await nodes.client('a');
  clusterId = client.clusterId!;
  const archive = await open(live);
  const untilArchived = async (): Promise<void> => {
    const now = Date.now() * 1_000;
    for (const group of [0, 1]) {
      await eventually(
        'the archive',
        async () => (await new ArchivedLog(archive, clusterId, group).head())!.completeUntil > now,
      );
    }
  };
  try {
    const accounts = [PAYER, PAYEE].map((name) => ({ name, ledger: 'USD', minBalance: null }));
    expect(await client.openAccounts(accounts)).toMatchObject([{ result: 'ok' }, { result: 'ok' }]);
    for (const name of ['kept', 'deleted']) {
      await client.createStream(name);
      await client.stream(name).produce(name);
    }
    await pay(client, 1);
    await eventually('a run of ids in the archive', async () => {
      await client.produce('so that there is something new to take a snapshot of');
      await client.takeSnapshot();
      await untilArchived();
      return (await planRestore(archive, clusterId, undefined))[0].snapshot!.attachments.length > 0;
    });
    await client.deleteStream('deleted');
    await untilArchived();
    const lagsBehind = join(clusterId, '0');
    cpSync(join(live, lagsBehind, 'head'), join(folder, 'head'));
    for (const round of [2, 3]) {
      await pay(client, round);
      await untilArchived();
    }
    stoppedAt = Date.now() * 1_000;
    await nodes.stop('a');
    cpSync(live, lagging, { recursive: true });
    cpSync(join(folder, 'head'), join(lagging, lagsBehind, 'head'));
  } finally {
    await client.close();
    await nodes.close();
  }
}, 600_000);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function withRestored(
  path: string,
  until: Until | undefined,
  work: (client: LedgerClient, plan: RestorePlan) => Promise<void>,
): Promise<void> {
  const plan = await planRestore(await open(path), clusterId, until);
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

const balances = (client: LedgerClient): Promise<string[]> =>
  Promise.all([PAYER, PAYEE].map(async (name) => (await client.balance(name)).posted));

test('ids on disk and streams come back, up to the moment of a clean stop', async () => {
  await withRestored(live, { time: stoppedAt }, async (client) => {
    expect(await pay(client, 1)).toEqual([true]);
    expect(await balances(client)).toEqual([`-${3 * PAYMENTS}.00`, `${3 * PAYMENTS}.00`]);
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
