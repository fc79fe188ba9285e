import { mkdtempSync, rmSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type EmbeddedLedger } from '../../../../src/embedded';
import { startLedger } from '../../../support/embedded-ledger';
import { ledger, matching } from '../run-command';

const JUNE = Date.UTC(2099, 5, 1) * 1000;
const folder = mkdtempSync(join(tmpdir(), 'ledger-grants-'));
const refused = join(folder, 'refused');
let target: EmbeddedLedger<'return'>;
let number = 0;

beforeAll(async () => {
  target = await startLedger({ inMemory: true });
  await target.client.openAccounts([{ name: 'c', ledger: 'USD' }]);
}, 60_000);

afterAll(async () => {
  await target.stop();
  rmSync(folder, { recursive: true });
});

function importText(stdin: string, ...options: string[]) {
  rmSync(refused, { force: true });
  return ledger(['--addr', target.address, 'import', '-', '--refused', refused, ...options], { stdin });
}

async function termsOf(...names: string[]): Promise<unknown[]> {
  const grants = await Promise.all(names.map(async (name) => (await target.client.account(name)).account.grant));
  return grants.map((grant) => grant && [grant.of, grant.expiresAt, grant.priority]);
}

test('a table opens owners and their grants, with dates in its own format and zone', async () => {
  const table = 'Name;Grant of;Grant expires at;Grant priority\nt;;;\nt:a;t;01.06.2099;0\nt:b;t;;\n';
  for (let round = 0; round < 2; round++)
    expect(await importText(table, '--time-zone', 'Europe/Berlin')).toMatchObject({ exitCode: 0 });
  expect(await termsOf('t', 't:a', 't:b')).toEqual([undefined, ['t', JUNE - 7_200e6, 0], ['t', undefined, 50]]);
});

test('a JSON row has the columns, or the object of the HTTP API', async () => {
  const rows = [
    { name: 'c:flat', grant_of: 'c', grant_expires_at: JUNE, grant_priority: 100 },
    { name: 'c:nested', grant: { of: 'c', expires_at: '2099-06-01T00:00:00Z', priority: 3 } },
    { name: 'c:forever', grant: { of: 'c', expires_at: null } },
    { name: 'c:plain', grant: null },
  ];
  expect(await importText(JSON.stringify(rows))).toMatchObject({ exitCode: 0 });
  expect(await termsOf(...rows.map(({ name }) => name))).toEqual([
    ['c', JUNE, 100],
    ['c', JUNE, 3],
    ['c', undefined, 50],
    undefined,
  ]);
});

test.each<[object, string]>([
  [{ grant_priority: 0 }, 'grant_of is missing'],
  [{ grant_expires_at: JUNE }, 'grant_of is missing'],
  [{ grant: {} }, 'grant must be an object such as'],
  [{ grant: { priority: 1 } }, 'grant must be an object such as'],
  [{ grant: 'c' }, 'grant must be an object such as'],
  [{ grant: { of: 'c', expires: JUNE } }, 'is not a known column'],
  [{ grant: { of: 'c', priority: 101 } }, 'grant_priority must be from 0 to 100'],
  [{ grant: { of: 'c', expires_at: 0 } }, 'grant_expires_at must not be 0'],
  [{ grant: { of: 'c', expires_at: 'soon' } }, 'is not a valid time'],
  [{ grant: { of: 'c' }, grant_of: 'c' }, 'another column already sets this field'],
  [{ grant_of: 'c:bad:owner' }, 'grant_invalid'],
])('a row with %j opens no account', async (fields, message) => {
  const name = `c:bad-${++number}`;
  expect(await importText(`${JSON.stringify({ name, ...fields })}\n`)).toMatchObject({ exitCode: 1 });
  expect(await readFile(refused, 'utf8')).toContain(message);
  expect(await target.client.accountHandles([name])).toEqual([]);
});

test('a transfer has no grant', async () => {
  const row = { id: 'paid', from: 'c', to: 'other', amount: '1', grant: 'c' };
  expect(await importText(`${JSON.stringify(row)}\n`)).toMatchObject({ exitCode: 1 });
  expect(await readFile(refused, 'utf8')).toContain('is not a known column');
});

test('a grant that precedes its owner is refused, and can be imported from the refused rows', async () => {
  expect(await importText('name,grant_of,grant_priority\nd:1,d,7\nd,,\n')).toMatchObject({
    exitCode: 1,
    stdout: matching('grant_invalid'),
  });
  expect(await importText(await readFile(refused, 'utf8'))).toMatchObject({ exitCode: 0 });
  expect(await termsOf('d:1')).toEqual([['d', undefined, 7]]);
});

test.each([
  ['unused', '--unused', 'grant_of', '--unused', 'grant_priority'],
  ['mapped', '--map', 'metadata_text=grant_of', '--map', 'user_data=grant_priority'],
])('columns that are %s by the options open an ordinary account', async (name, ...options) => {
  expect(await importText(`name,grant_of,grant_priority\nc:${name},c,7\n`, ...options)).toMatchObject({ exitCode: 0 });
  expect(await termsOf(`c:${name}`)).toEqual([undefined]);
});

test.each([
  ['grant_of', '--only', 'grant_of=c', '--only', 'grant_priority=7', '--ignore-columns'],
  ['customer', '--map', 'grant_of=customer', '--ignore-columns'],
  ['other', '--set', 'grant_of=c', '--ignore-columns', '--unused', 'other'],
])('a table that opens grants with a column %s loses no term to its options', async (column, ...options) => {
  const table = `name,${column},grant_expires_at,grant_priority\nc:${column},c,2099-06-01,7\n`;
  expect(await importText(table, ...options)).toMatchObject({ exitCode: 0 });
  expect(await termsOf(`c:${column}`)).toEqual([['c', JUNE, 7]]);
});

test('a table without owners can use the title of a term for another field', async () => {
  const table = 'name,grant_priority\nc:ranked,7\n';
  expect(await importText(table, '--map', 'user_data=grant_priority')).toMatchObject({ exitCode: 0 });
  expect(await termsOf('c:ranked')).toEqual([undefined]);
});

test('a table that opens grants can declare its other columns unused', async () => {
  const table = 'name,customer,labels\nc:unlabelled,c,none\n';
  expect(await importText(table, '--map', 'grant_of=customer', '--unused', 'labels')).toMatchObject({ exitCode: 0 });
  expect(await termsOf('c:unlabelled')).toEqual([['c', undefined, 50]]);
});

test.each([[[]], [['--details']]])('an export with the options %j opens its grants again', async (options) => {
  const owner = `exported-${++number}x`;
  const grant = { of: owner, expiresAt: JUNE + 7, priority: 0 };
  await target.client.openAccounts(
    [{ name: owner }, { name: `${owner}:a`, grant }].map((one) => ({ ledger: 'USD', ...one })),
  );
  const list = ['account', 'list', '--prefix', owner, ...options];
  const { stdout } = await ledger(['--addr', target.address, '--output', 'csv', ...list]);
  expect(await importText(stdout.replaceAll(owner, `new-${owner}`))).toMatchObject({ exitCode: 0 });
  expect(await termsOf(`new-${owner}:a`)).toEqual([[`new-${owner}`, JUNE + 7, 0]]);
});

test('an export of version 0.6 is still recognized', async () => {
  const header =
    'account,handle,ledger,posted,available,min_balance,max_balance,closed,user_data,metadata,imported_time';
  const text = `${header},labels,frozen,spending_limits,locked\nold,1,USD,0.00,5.00,-5.00,,false,0,,,,,,\n`;
  expect(await importText(text)).toMatchObject({ exitCode: 0 });
  expect((await target.client.account('old')).account).toMatchObject({ minBalance: '-5.00' });
});
