import { readdirSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient, verifyBalanceProof } from '../../src/client';
import { ClusterInProcess } from '../support/cluster-process';
import { start, type TestPostgres } from '../support/postgres';
import { day } from './random-books';

const CLOSES = [day('2024-02-01'), day('2024-03-01')];
const nameOf = (i: number): string => `c:${String(i).padStart(3, '0')}`;

let postgres: TestPostgres;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;

/** Of 900 accounts, every third is paid in January, and all are paid in February. */
beforeAll(async () => {
  postgres = await start();
  cluster = await ClusterInProcess.start({ nodes: 1, database: postgres.url, flags: ['--partitions', '2'] });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
  await client.createLedgers([{ code: 'EUR', scale: 0, autoOpen: true, defaultMinBalance: null }]);
  for (const [month, before] of CLOSES.entries()) {
    const payees = [...Array(900).keys()].filter((i) => month === 1 || i % 3 === 0);
    await client.transfers(
      payees.map((i) => ({
        ledger: 'EUR',
        debitAccount: 'bank',
        creditAccount: nameOf(i),
        amount: String(i + 1),
        effectiveTime: before - 1,
      })),
    );
    await client.accounting.closePeriod('EUR', before, { accept: ['uncovered_accounts'] });
  }
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  await postgres?.stop();
});

function outlineFiles(): string[] {
  const folder = join(cluster.node(0).dataDir, 'seals');
  return readdirSync(folder).map((name) => join(folder, name));
}

async function expectProofs(): Promise<void> {
  const { nodeId, publicKey } = await client.head();
  const keys = { clusterId: client.clusterId, keys: new Map([[nodeId, publicKey]]) };
  // In January, 378 ends the first block and 381 begins the second.
  for (const i of [0, 378, 381, 897]) {
    for (const [month, before] of CLOSES.entries()) {
      const proof = await client.accounting.balanceProof(nameOf(i), { before });
      expect(verifyBalanceProof(proof, keys)).toMatchObject({ before, balance: String((i + 1) * (month + 1)) });
    }
  }
  for (const i of [1, 899])
    await expect(client.accounting.balanceProof(nameOf(i), { before: CLOSES[0] })).rejects.toMatchObject({
      reason: 'BALANCE_NOT_SEALED',
    });
}

test('balances of several closes are proved without building their trees again, also after a restart', async () => {
  // Every build replaces a file.
  const writeTimes = () => outlineFiles().map((file) => statSync(file).mtimeMs);
  const before = writeTimes();
  await cluster.stop(0);
  await cluster.restart(0);
  await expectProofs();
  expect([before.length, writeTimes()]).toEqual([2, before]);
});

test('a damaged outline is built again', async () => {
  const sizes = () => outlineFiles().map((file) => statSync(file).size);
  const before = sizes();
  for (const file of outlineFiles()) truncateSync(file, 100);
  await expectProofs();
  expect(sizes()).toEqual(before);
});
