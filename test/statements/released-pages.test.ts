/** After an upgrade, a node gives the same pages of a random history as the release did, also to concurrent readers. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { LedgerClient } from '../../src/client';
import { ClusterProcess } from '../support/cluster-process';
import { describeUnless } from '../support/optional-tests';
import { start, type TestPostgres } from '../support/postgres';
import { buildRelease, missingCommit } from '../support/released-build';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';

const RELEASE = '46b5804';
const SEED = testSeed('LEDGER_TEST_SEED');
const TIMEOUT_MS = 300_000;
const WALLETS = ['wallet:1', 'wallet:2', 'wallet:3'];
const SHARES = [
  { account: 'seller', share: '85%' },
  { account: 'fees', share: 'remaining' },
];
const NOTES = ['plain', 'a "b", (c)', '\\"\\\\', 'é 💶'];
const LISTS = [
  ...[...WALLETS, 'fees', 'empty'].flatMap((name) => [
    `transfers?account=${name}`,
    `transfers?account=${name}&result=any`,
    `transfers?account=${name}&side=credit`,
    `accounts/${name}/statement?by=posting`,
    `accounts/${name}/statement?by=effective`,
  ]),
  ...NOTES.map((note) => `transfers?label=note=${encodeURIComponent(note)}`),
  ...['result=any', 'result=refused', 'kind=reversal', 'min_amount=50'].map((filter) => `transfers?${filter}`),
].flatMap((list) => [`${list}&page_size=50`, `${list}&page_size=20&newest_first=true`]);

interface Page extends Partial<Record<'transfers' | 'entries', Record<string, unknown>[]>> {
  readonly opening?: object;
  readonly closing?: object;
  readonly next_page_token: string;
}

async function writeRandomRequest(client: LedgerClient, random: SeededRandom, id: string): Promise<void> {
  const [wallet, kind] = [random.pick(WALLETS), random.below(9)];
  const common = { id, amount: `${2 + random.below(98)}.90`, labels: { note: random.pick(NOTES) } };
  const dated = random.chance(0.3) ? { effectiveTime: `2024-05-${10 + random.below(20)}` } : {};
  if (kind < 2) {
    const debitAccount = random.pick(['bank', 'bank', 'empty', 'unknown']);
    const metadata = Buffer.from(random.pick(NOTES));
    await client.transfer({ ...common, ...dated, debitAccount, creditAccount: wallet, code: kind, metadata });
    return;
  }
  const order = { ...common, ledger: 'EUR', from: [{ account: kind === 8 ? 'frozen' : wallet }], to: SHARES };
  await client.send({ ...order, ...(kind < 5 ? { pending: true, timeoutMs: 3_600_000 } : dated) });
  if (kind === 2) await client.postTransaction(id, { id: `capture-${id}`, amount: '1.50' });
  if (kind === 3) await client.voidTransaction(id, { id: `void-${id}` });
  if (kind === 5) await client.reverseTransaction(id, { id: `refund-${id}` });
}

async function writeHistory({ addresses }: ClusterProcess): Promise<void> {
  const client = await LedgerClient.connect({ addresses, timeoutMs: TIMEOUT_MS });
  try {
    await client.createLedgers([{ code: 'EUR', scale: 2 }]);
    const names = ['bank', 'seller', 'fees', 'frozen', ...WALLETS];
    await client.openAccounts(names.map((name) => ({ name, ledger: 'EUR', minBalance: null })));
    await client.openAccounts([{ name: 'empty', ledger: 'EUR' }]);
    await client.updateAccounts([{ account: 'frozen', frozen: 'debits' }]);
    const random = new SeededRandom(SEED);
    for (let n = 0; n < testSize(80, 800); n++) await writeRandomRequest(client, random, `order-${n}`);
  } finally {
    await client.close();
  }
}

/** Leaves out positions, which the upgrade moves, and the amounts that the release listed in minor units. */
async function pagesOf(url: string): Promise<object[]> {
  const pages: object[] = [];
  let token = '';
  do {
    const response = await fetch(`${url}&page_token=${token}`);
    if (!response.ok) throw new Error(`${url}: ${await response.text()}`);
    const { transfers, entries, opening, closing, next_page_token } = (await response.json()) as Page;
    const rows = entries ?? transfers!.map((row) => (row['ledger'] === null ? { ...row, amount: undefined } : row));
    // Whether a list ends with an empty page depends on how far the previous page has looked ahead.
    if (rows.length > 0 || token === '') pages.push({ url, rows, opening, closing });
    token = next_page_token;
  } while (token !== '');
  return pages;
}

async function readLists(cluster: ClusterProcess): Promise<object[][]> {
  const api = `http://${cluster.node(0).addresses.http}/api/v1`;
  await cluster.node(0).until('the projection', TIMEOUT_MS, async () => (await fetch(`${api}/transfers?id=none`)).ok);
  const lists: object[][] = [];
  for (let at = 0; at < LISTS.length; at += 16)
    lists.push(...(await Promise.all(LISTS.slice(at, at + 16).map((list) => pagesOf(`${api}/${list}`)))));
  return lists;
}

describeUnless(missingCommit(RELEASE), `an upgrade from ${RELEASE}`, () => {
  let folder: string;
  let postgres: TestPostgres;
  let cluster: ClusterProcess;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-release-'));
    postgres = await start();
    cluster = await ClusterProcess.start({ nodes: 1, database: postgres.url, program: buildRelease(RELEASE, folder) });
  }, TIMEOUT_MS);

  afterAll(async () => {
    await cluster?.close();
    await postgres?.stop();
    rmSync(folder, { recursive: true, force: true });
  }, TIMEOUT_MS);

  test(
    `keeps all pages (LEDGER_TEST_SEED=${SEED} npm test -- released-pages)`,
    async () => {
      await writeHistory(cluster);
      const released = await readLists(cluster);
      expect(released.flat().length).toBeGreaterThan(LISTS.length);
      await cluster.stop(0);
      cluster.node(0).program = resolve(__dirname, '../../dist/cli/ledger-node.js');
      await cluster.restart(0);
      for (const [i, pages] of (await readLists(cluster)).entries()) expect(pages).toEqual(released[i]);
    },
    TIMEOUT_MS,
  );
});
