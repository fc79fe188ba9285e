/** A trial balance of more rows than a report may have, on three nodes with four partitions. The tests build on each other. */
import { parse } from 'csv-parse/sync';
import { LedgerClient } from '../../src/client';
import { fetchHistory } from '../support/fetch-history';
import { BooksSite } from './books-site';

const SELLERS = 10_010;
const HEADER = 'account,type,opening,debits,credits,closing';
const END = `(end of ${SELLERS + 1} rows),,0.00,0.00,0.00,0.00`;
const site = new BooksSite({ partitions: 4, nodes: 3 });
const sellerName = (i: number): string => `shop:${i}`;

function csvOverHttp(query: string, key?: string): Promise<Response> {
  return fetchHistory(`http://${site.node.addresses.http}/api/v1/reports/trial-balance?format=csv&${query}`, {
    headers: key ? { authorization: `Bearer ${key}` } : {},
  });
}

async function command(...flags: string[]): Promise<string> {
  const { stdout, stderr, exitCode } = await site.run('report', 'trial-balance', '--quiet', '--output=csv', ...flags);
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
  return stdout;
}

beforeAll(async () => {
  const { client } = site;
  await client.createLedgers([{ code: 'USD', scale: 2, autoOpen: true, defaultMinBalance: null }]);
  await client.accounting.setChart('USD', { accounts: [{ pattern: 'shop:*', type: 'liability', autoOpen: true }] });
  await client.openAccounts([
    { name: '=cash', ledger: 'USD', minBalance: null, metadata: Buffer.from('@till, "main"'), labels: { shop: '+a' } },
  ]);
  const transfers = Array.from({ length: SELLERS }, (_, i) => ({
    ledger: 'USD',
    debitAccount: '=cash',
    creditAccount: sellerName(i),
    amount: '1.25',
  }));
  const outcomes = await Promise.all(transfers.map((transfer) => client.transfer(transfer)));
  expect(outcomes.find(({ result }) => result !== 'ok')).toBeUndefined();
});

test('the report is refused with the way out, and the command, HTTP and the client give the same whole file', async () => {
  await expect(site.client.accounting.trialBalance('USD')).rejects.toThrow('--output csv');
  const file = await command('--ledger=USD');
  const sellers = Array.from({ length: SELLERS }, (_, i) => sellerName(i)).sort();
  expect(file.split('\n')).toEqual([
    HEADER,
    "'=cash,,0.00,12512.50,0.00,-12512.50",
    ...sellers.map((name) => `${name},liability,0.00,0.00,1.25,1.25`),
    END,
    '',
  ]);
  const response = await csvOverHttp('ledger=USD');
  expect(response.headers.get('content-type')).toBe('text/csv; charset=utf-8');
  expect(await response.text()).toBe(file);
  expect((await Array.fromAsync(site.client.accounting.trialBalanceCsv('USD'))).join('')).toBe(file);
  const firstAndLast = site.file('ends.csv', [...file.split('\n', 3), END, ''].join('\n'));
  const compared = await site.run('compare-balances', firstAndLast, '--only-listed', '--map', 'amount=closing');
  expect(compared).toMatchObject({ exitCode: 0 });
});

test('the export has the lines of a small report, also with details and in a base currency', async () => {
  const small = await command('--base=EUR', '--rates=USD:0.5', '--prefix==', '--details');
  expect(parse(small)[1]).toEqual([
    "'=cash",
    '',
    '0.00',
    '6256.25',
    '0.00',
    '-6256.25',
    `'@till, "main"`,
    '{"shop":"+a"}',
    'EUR',
    'EUR:1,USD:0.5',
  ]);
  const exported = await csvOverHttp('base=EUR&rates=USD:0.5&prefix=%3D&details=true');
  expect(await exported.text()).toBe(`${small}(end of 1 rows),,0.00,0.00,0.00,0.00,,,EUR,"EUR:1,USD:0.5"\n`);
});

test('options that the format cannot honour are refused', async () => {
  expect(await site.http('reports/trial-balance?ledger=USD&depth=1&details=true')).toMatchObject({ status: 400 });
  expect((await csvOverHttp('ledger=USD&depth=1&expand=a')).status).toBe(400);
  expect((await csvOverHttp('ledger=NONE')).status).toBe(404);
});

test('a tenant exports its own accounts, and nothing of the others', async () => {
  const { client, cluster } = site;
  await client.openAccounts([{ name: 'shop', ledger: 'USD', metadata: Buffer.from('secret') }]);
  const accessToken = await client.createAccessKey('root');
  const admin = await LedgerClient.connect({
    addresses: cluster.addresses,
    accessToken,
    timeoutMs: 120_000,
    refusals: 'return',
  });
  const key = await admin.createAccessKey('shop');
  await admin.setAccessPolicy('p, root, *, admin\np, shop, account/USD/shop:*, read\n').finally(() => admin.close());
  const own = await csvOverHttp('ledger=USD&prefix=shop:', key);
  expect((await own.text()).split('\n').slice(-2)).toEqual([`(end of ${SELLERS} rows),,0.00,0.00,0.00,0.00`, '']);
  const shortened = await csvOverHttp('ledger=USD&prefix=shop:9999&depth=1&details=true', key);
  expect((await shortened.text()).split('\n')[1]).toBe('shop,liability,0.00,0.00,1.25,1.25,,');
  expect((await csvOverHttp('ledger=USD', key)).status).toBe(403);
});
