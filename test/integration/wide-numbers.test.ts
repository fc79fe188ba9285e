/** A whole node whose rows, holds and transactions pass 2^32, or about 190 billion, with real runs and Postgres. */
import { join } from 'node:path';
import { type LedgerClient, verifyProof } from '../../src/client';
import { Rules } from '../../src/ledger/rules-versions';
import { PostgresDatabase } from '../../src/projection/postgres/postgres-database';
import { expectEventsToGiveBalances } from '../events/event-ledger';
import { portOf } from '../node/groups/streams';
import { NodesInProcess } from '../node/node-in-process';
import { runOffline } from '../offline/run-offline';
import { start, type TestPostgres } from '../support/postgres';
import { forkInProcess } from '../support/projection-in-process';
import { DRY_RUN_PROGRAM } from '../support/single-node-port';
import { eventually } from '../support/until';

const PARTS = {
  alone: true,
  ids: { runRows: 64, keptRows: 0 },
  dryRuns: { program: DRY_RUN_PROGRAM },
  forkProjection: forkInProcess,
};
const PAYEES = ['b', 'c', 'd'];
const PARTIES = { from: [{ account: 'a' }], to: PAYEES.map((account) => ({ account, share: '1/3' })) };
/** The last orders have numbers above the boundary, and the first ones below it. */
const ORDERS = 48;
const OLD_AND_NEW = [0, 1, ORDERS - 2, ORDERS - 1];

let postgres: TestPostgres;
beforeAll(async () => void (postgres = await start()));
afterAll(() => postgres.stop());
afterEach(() => jest.restoreAllMocks());

function reserve(client: LedgerClient<'return'>, id: string) {
  return client.send({ id, amount: '9', ...PARTIES, labels: { id }, pending: true });
}

/** Captures 6 of each order's 9 and refunds 3 of them. Each also leaves another reservation open. */
async function trade(client: LedgerClient<'return'>): Promise<void> {
  await client.createLedgers([{ code: 'USD', scale: 2 }]);
  await client.openAccounts(['a', ...PAYEES].map((name) => ({ name, ledger: 'USD', minBalance: null })));
  for (let first = 0; first < ORDERS; first += 8) {
    const orders = Array.from({ length: 8 }, async (_, i) => {
      const n = first + i;
      const outcomes = [
        await reserve(client, `order-${n}`),
        await client.postTransaction(`order-${n}`, { id: `capture-${n}`, amount: '6' }),
        await client.reverseTransaction(`order-${n}`, { id: `refund-${n}`, amount: '3' }),
        await reserve(client, `open-${n}`),
      ];
      expect(outcomes.map(({ result }) => result)).toEqual(['ok', 'ok', 'ok', 'ok']);
    });
    await Promise.all(orders);
  }
}

async function expectUsable(client: LedgerClient<'return'>, n: number): Promise<void> {
  const id = `order-${n}`;
  expect(await reserve(client, id)).toMatchObject({ result: 'ok', replayed: true });
  const [leg] = (await client.getTransaction(`capture-${n}`)).transfers;
  expect((await client.labelTransfer(leg!.id, { late: 'yes' })).labels).toEqual({ id, late: 'yes' });
  const { nodeId, publicKey } = (await client.status())[0]!.status!;
  const published = { clusterId: client.clusterId, keys: new Map([[nodeId, Buffer.from(publicKey, 'base64')]]) };
  for (const wholeBatch of [false, true]) {
    const proven = verifyProof(await client.proof(leg!.id, { wholeBatch }), published);
    expect(proven).toMatchObject({ id: leg!.id, result: 'ok', amount: '2.00' });
  }
  const trial = client.dryRunStream();
  const tried = await trial
    .send({ transfers: ['1.01', '1'].map((amount) => ({ reverses: leg!.id, amount })) })
    .finally(() => trial.cancel());
  expect(tried.transfers.map(({ result }) => result)).toEqual(['reversed_transfer_amount_exceeded', 'ok']);
  const refund = async (amount: string) =>
    (await client.reverseTransaction(id, { id: `${amount}-${n}`, amount })).result;
  expect([await refund('3.01'), await refund('3')]).toEqual(['reversed_transfer_amount_exceeded', 'ok']);
  expect(await client.settle(`open-${n}`, { cost: '3', ...PARTIES })).toMatchObject({ result: 'ok' });
}

async function openHoldsOf(client: LedgerClient<'return'>, account: string): Promise<string[]> {
  const ids: string[] = [];
  for (let pageToken: string | undefined; pageToken !== '' && ids.length < 1_000;) {
    const page = await client.listHolds(account, { pageSize: 50, pageToken: pageToken ?? '' });
    ids.push(...page.transfers.map(({ id }) => id));
    pageToken = page.nextPageToken;
  }
  return ids;
}

async function firstAndLastHold(url: string): Promise<number[]> {
  const database = await PostgresDatabase.connect(url);
  const { rows } = await database
    .table('SELECT min(number), max(number) FROM ledger.holds', [])
    .finally(() => database.close());
  return rows[0]!.map(Number);
}

test.each([
  [4, 2 ** 32],
  [1, 45 * 2 ** 32],
])('orders stay usable while %i partitions pass the number %i', async (partitions, boundary) => {
  jest.replaceProperty(jest.requireActual<any>('../../src/ledger/tables/first-number'), 'FIRST_NUMBER', boundary - 64);
  const url = await postgres.createDatabase();
  const nodes = new NodesInProcess({ partitions: `${partitions}`, 'database-url': url });
  const runNode = async (work: (client: LedgerClient<'return'>) => Promise<unknown>): Promise<void> => {
    await nodes.start('n', new Rules(), PARTS);
    const client = await nodes.client('n');
    // A new partition begins under older rules, whose limit of rows it has already passed.
    await eventually('the higher limit', () => !portOf(nodes.node('n')).ledger.memoryShortage());
    await work(client).finally(() => client.close());
    await nodes.stop('n');
  };
  try {
    await runNode((client) => trade(client).then(() => client.takeSnapshot()));
    await runNode(async (client) => {
      for (const n of OLD_AND_NEW) await expectUsable(client, n);
      const open = await openHoldsOf(client, 'a');
      expect([open.length, new Set(open).size]).toEqual(Array(2).fill(3 * (ORDERS - OLD_AND_NEW.length)));
      expect(await client.balance('b')).toMatchObject({ posted: `${ORDERS}.00` });
      await expectEventsToGiveBalances(client);
      expect(await client.audit()).toMatchObject({ passed: true, differences: [], unchecked: [] });
    });
    const [first, last] = await firstAndLastHold(url);
    expect([first, last! > boundary]).toEqual([boundary - 63, true]);
    const verify = ['verify', '--projection', '--data-dir', join(nodes.folder, 'n'), '--database-url', url];
    const { code, stdout, stderr } = await runOffline(verify);
    expect(code === 0 ? 'ok' : stdout + stderr).toBe('ok');
  } finally {
    await nodes.close();
  }
});
