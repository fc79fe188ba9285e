/** Follows the grants of a ledger with four partitions into SQL, the log, an export, a backup and the archive. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from 'pg';
import { decodeLedgerRecord, LedgerClient, partitionOfKey } from '../../src/client';
import { restoreInto, TIMEOUT_MS, withNode } from '../archive/restored-node';
import { ledger } from '../cli/ledger/run-command';
import { runOffline } from '../offline/run-offline';
import { type CreditHistory, JUNE, makeCreditHistory } from '../offline/credit-history';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { start, type TestPostgres } from '../support/postgres';

jest.setTimeout(TIMEOUT_MS);

const KEYS = ['--partitions', '4', '--placement-keys'];
const NO_ROWS = ['--database-url', 'off'];
const OWNERS_PARTITION = partitionOfKey('c7', 4);
const TERMS = `ledger_${OWNERS_PARTITION}.grant_terms`;
const IS_NAMED_SQL = `account = (SELECT handle FROM ledger_${OWNERS_PARTITION}.accounts WHERE name = $1)`;
const folder = mkdtempSync(join(tmpdir(), 'ledger-grants-'));
const archive = join(folder, 'archive');

let postgres: TestPostgres;
let sql: Client;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let history: CreditHistory;

beforeAll(async () => {
  mkdirSync(archive);
  postgres = await start();
  const flags = [...STEADY, ...KEYS, '--archive-url', archive, '--audit-interval', 'off'];
  cluster = await ClusterInProcess.start({ nodes: 1, database: postgres.url, flags });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS, refusals: 'return' });
  history = await makeCreditHistory(client);
  sql = new Client(postgres.url);
  await sql.connect();
});

afterAll(async () => {
  await sql?.end();
  await client?.close();
  await cluster?.close();
  await postgres?.stop();
  rmSync(folder, { recursive: true, force: true });
});

async function command(address: string, words: string[], stdin = ''): Promise<string> {
  const result = await ledger(['--addr', address, '--timeout', '2m', ...words], { stdin });
  expect(result).toEqual({ ...result, exitCode: 0 });
  return result.stdout;
}

test('the view of grants has the terms, by which SQL finds the order of spending', async () => {
  await client.listTransfers();
  const { rows } = await sql.query(`
    SELECT account, (extract(epoch FROM grant_expires_at) * 1e6)::float8 AS expiry, grant_priority AS priority
      FROM ledger.grant_balances WHERE grant_of IN ('{c7}', '{c8}') AND coalesce(grant_expires_at > now(), true)
     ORDER BY grant_of, grant_priority, grant_expires_at, handle`);
  const owners = await Promise.all(['{c7}', '{c8}'].map((name) => client.balance(name, { grants: true })));
  const grants = owners.flatMap((owner) => owner.grants ?? []);
  expect(rows).toEqual(
    grants.map(({ account, expiresAt = null, priority }) => ({ account, expiry: expiresAt, priority })),
  );
});

test('the record of an opening has the terms, for consumers and over HTTP', async () => {
  const fields = { name: '{c7}:june', grant_of: '{c7}', grant_expires_at: String(JUNE), grant_priority: 50 };
  const filter = { accounts: [fields.name], commands: ['open_account'] };
  for await (const { value } of client.stream().consume({ from: 0, partition: OWNERS_PARTITION, filter })) {
    expect(decodeLedgerRecord(value).fields).toMatchObject(fields);
    break;
  }
  const query = new URLSearchParams({ from: '0', partition: String(OWNERS_PARTITION), account: fields.name });
  const response = await fetch(`http://${cluster.node(0).addresses.http}/api/v1/records/events?${query.toString()}`);
  let text = '';
  for await (const part of response.body!.pipeThrough(new TextDecoderStream()))
    if (/data: .+\n/.test((text += part))) break;
  expect(JSON.parse(/data: (.+)\n/.exec(text)![1]!).fields).toMatchObject(fields);
});

test('the audit notices each wrong term', async () => {
  const changes = [
    ['{c7}:june', 'grant_of', `'{c8}'`],
    ['{c7}:june', 'grant_expires_at', `grant_expires_at + interval '1 millisecond'`],
    ['{c7}:bonus', 'grant_expires_at', 'now()'],
    ['{c7}:bonus', 'grant_priority', '0'],
  ];
  for (const [name, column, value] of changes) {
    const { rows } = await sql.query(`SELECT ${column}::text AS saved FROM ${TERMS} WHERE ${IS_NAMED_SQL}`, [name]);
    await sql.query(`UPDATE ${TERMS} SET ${column} = ${value} WHERE ${IS_NAMED_SQL}`, [name]);
    const { differences } = await client.audit();
    await sql.query(`UPDATE ${TERMS} SET ${column} = $2 WHERE ${IS_NAMED_SQL}`, [name, rows[0].saved]);
    expect(differences).toMatchObject([{ message: expect.stringContaining(`accounts for ${name} differs`) }]);
  }
  expect(await client.audit()).toMatchObject({ differences: [], unchecked: [] });
});

test('a copy has the grants in their order, although their owner has had more than 100', async () => {
  const exported = (...words: string[]) => command(cluster.addresses[0]!, ['--output', 'csv', ...words]);
  const [accounts, transfers] = [await exported('account', 'list'), await exported('transfers')];
  const detailed = await exported('account', 'list', '--details');
  await withNode(folder, 'copy', ['--bootstrap', ...KEYS, ...NO_ROWS], async (copy, { addresses }) => {
    const importText = (text: string, ...options: string[]) =>
      command(addresses.rpc, ['import', '-', '--refused', join(folder, 'refused'), ...options], text);
    await copy.createLedgers([{ code: 'JPY', scale: 0 }]);
    await importText(accounts, '--dry-run');
    for (const text of [accounts, transfers, detailed]) await importText(text, '--yes');
    await history.expectSameState(copy);
  });
});

test('a backup and the archive restore the grants and the answers, also from a snapshot', async () => {
  const backup = join(folder, 'backup');
  await client.takeSnapshot();
  expect(await runOffline(['backup', '--addr', cluster.addresses[0]!, '--to', backup])).toMatchObject({ code: 0 });
  await cluster.stop(0);
  for (const [name, source] of Object.entries({ restored: backup, archived: archive })) {
    await restoreInto(folder, name, ['--from', source]);
    await withNode(folder, name, NO_ROWS, async (restored) => {
      await history.expectSameAnswers(restored);
      await history.expectSameState(restored);
    });
  }
});

test('verify compares the terms with the log, and a rebuild corrects them', async () => {
  await cluster.stop(0);
  const place = ['--data-dir', cluster.node(0).dataDir, '--database-url', postgres.url];
  await sql.query(`UPDATE ${TERMS} SET grant_priority = 7 WHERE ${IS_NAMED_SQL}`, ['{c7}:june']);
  const { code, stdout } = await runOffline(['verify', '--projection', '--json', ...place]);
  expect([code, stdout.split('\n').filter((line) => line.includes('"damage"'))]).toEqual([
    1,
    [expect.stringContaining('has grant_priority 7 in the rows; the state has grant_priority 50')],
  ]);
  expect(await runOffline(['rebuild-projection', ...place])).toMatchObject({ code: 0 });
  const { rows } = await sql.query(`SELECT grant_priority FROM ledger.grant_balances WHERE account = '{c7}:june'`);
  expect(rows).toEqual([{ grant_priority: 50 }]);
});
