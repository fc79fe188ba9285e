import { LedgerClient } from '../../src/client';
import { GrpcTestServer, HttpTestServer } from '../support/api-servers';
import { SingleNodePort } from '../support/single-node-port';

const PAYMENT = { debitAccount: 'a', creditAccount: 'b', amount: '1', ledger: 'USD' };
const SEND = { amount: '1', ledger: 'USD', from: [{ account: 'a' }], to: [{ account: 'b', share: 'remaining' }] };
const LIMITS = [{ count: 1, per: 'day' }] as const;

const port = new SingleNodePort(4);
let grpc: GrpcTestServer;
let http: HttpTestServer;
let client: LedgerClient;

beforeAll(async () => {
  port.createUsd({ autoOpen: true, noMinimum: true });
  grpc = await new GrpcTestServer(port).listen();
  http = await new HttpTestServer(port).listen();
  port.servers = () => [{ id: 'node-1', rpcAddr: grpc.address, isLeader: true }];
  client = await LedgerClient.connect({ addresses: [grpc.address] });
  await client.send({ ...SEND, id: 'old' });
});

afterAll(async () => {
  await client.close();
  await Promise.all([grpc.close(), http.close()]);
});

test.each<[string, () => Promise<unknown>]>([
  ['a dry run', () => client.dryRun({ transfers: [{ ...PAYMENT, force: true }] })],
  ['a streamed dry run', () => client.dryRunStream().send({ transfers: [{ ...PAYMENT, force: true }] })],
])('the client does not send %s to a cluster that may have older nodes', async (_, call) => {
  await expect(call()).rejects.toMatchObject({ reason: 'RULES_TOO_OLD', message: expect.stringContaining('not sent') });
});

test.each([
  ['POST', '/transfers', { id: 't', from: 'a', to: 'b', amount: '1', force: true }],
  ['POST', '/transactions', { id: 't', send: SEND, return_balances: true, dry_run: true }],
  ['POST', '/transactions', { id: 't', transfers: [{ from: 'a', to: 'b', amount: '1' }], force: true, dry_run: true }],
  ['PATCH', '/transactions/old', { labels: { a: 'b' } }],
  ['PATCH', '/accounts/a', { frozen: 'all' }],
  ['POST', '/ledgers/USD/chart', { accounts: [{ pattern: 'a', type: 'asset', spending_limits: LIMITS }] }],
])('older rules refuse the controls in %s %s', async (method, path, body) => {
  const response = await fetch(`${http.url}/api/v1${path}`, { method, body: JSON.stringify(body) });
  expect(await response.json()).toMatchObject({ code: 'rules_too_old' });
});

test('the same client sends controls as soon as the rules have switched', async () => {
  port.switchRules(5);
  const { balances } = await client.transfer({ ...PAYMENT, returnBalances: true });
  expect(balances?.map(({ posted }) => posted)).toEqual(['-2.00', '2.00']);
});

test('a forced post that names both accounts needs no hold', async () => {
  port.switchRules(6);
  expect(await client.post('unknown', { ...PAYMENT, force: true })).toMatchObject({ result: 'ok' });
  const body = JSON.stringify({ id: 'clearing', from: 'a', to: 'b', amount: '1', force: true });
  const response = await fetch(`${http.url}/api/v1/transfers/unknown/post`, { method: 'POST', body });
  expect(await response.json()).toMatchObject({ amount_moved: '1.00' });
});
