/** Tests the errors that the client reports when a server rejects its credentials or permissions. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { Authority } from '../../src/security/authority';
import { type GuardedCluster, guardedCluster } from './guarded-cluster';

const PAYMENT = { debitAccount: 'Alice', creditAccount: 'Bob', amount: '1', ledger: 'USD' };
let cluster: GuardedCluster;

beforeEach(async () => {
  cluster = await guardedCluster();
});

afterEach(async () => {
  await cluster.apiCluster.close();
  expect(cluster.apiCluster.unexpectedErrors).toEqual([]);
});

const connect = (accessToken?: string) =>
  cluster.apiCluster.connect({ ...(accessToken !== undefined && { accessToken }) });

test('a client without credentials, or with unknown ones, does not connect', async () => {
  await expect(connect()).rejects.toMatchObject({ code: 'UNAUTHENTICATED', reason: 'CREDENTIALS_REQUIRED' });
  await expect(connect('lnkey_unknown')).rejects.toMatchObject({
    code: 'UNAUTHENTICATED',
    reason: 'CREDENTIALS_INVALID',
  });
});

test('a transfer that is not permitted was certainly not done', async () => {
  const client = await connect(cluster.keys.nobody);
  const refused = { code: 'PERMISSION_DENIED', reason: 'NOT_PERMITTED', outcomeUnknown: false };
  await expect(client.transfer(PAYMENT)).rejects.toMatchObject(refused);
  await client.close();
});

test('revoking a key stops a connected client, and its acknowledged writes remain', async () => {
  const [root, leaver] = [await connect(cluster.keys.root), await connect(cluster.keys.leaver)];
  expect(await leaver.transfer(PAYMENT)).toMatchObject({ result: 'ok' });
  await root.revokeAccessKey('leaver');
  const refused = { code: 'UNAUTHENTICATED', reason: 'CREDENTIALS_INVALID', outcomeUnknown: false };
  await expect(leaver.transfer(PAYMENT)).rejects.toMatchObject(refused);
  await expect(leaver.balance('Bob')).rejects.toMatchObject(refused);
  await expect(leaver.produce('value')).rejects.toMatchObject(refused);
  expect(await root.balance('Bob')).toMatchObject({ posted: '1.00' });
  await Promise.all([root.close(), leaver.close()]);
});

test('each batched call is authorized by its own method and objects', async () => {
  await cluster.apiCluster.close();
  cluster = await guardedCluster(['p, nobody, account/USD/Alice, read']);
  const [root, reader] = [await connect(cluster.keys.root), await connect(cluster.keys.nobody)];
  await root.transfer(PAYMENT);
  const results = await Promise.allSettled([
    reader.balance('Alice'),
    reader.balance('Bob'),
    reader.produce('value'),
    reader.transaction({ transfers: [PAYMENT] }),
    reader.consume(0),
  ]);
  const refused = { status: 'rejected', reason: { reason: 'NOT_PERMITTED', outcomeUnknown: false } };
  expect(results).toMatchObject([{ value: { posted: '-1.00' } }, refused, refused, refused, refused]);
  await Promise.all([root.close(), reader.close()]);
});

test('a client with TLS is told that the server has none', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'authority-'));
  const caFile = join(folder, 'ca.crt');
  writeFileSync(caFile, (await Authority.create('clients', 1)).pair.cert);
  await expect(
    LedgerClient.connect({ addresses: cluster.apiCluster.addresses, caFile, timeoutMs: 3_000, refusals: 'return' }),
  ).rejects.toMatchObject({ reason: 'NO_CLUSTER', message: expect.stringContaining('The server does not use TLS.') });
  rmSync(folder, { recursive: true });
});
