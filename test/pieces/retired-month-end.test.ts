/** The work of a month end goes on after earlier periods were retired, and books nothing twice. */
import '../support/small-pieces';
import { writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inheritedLabels } from '../../src/node/history-retention';
import { type RetiredClose } from '../../src/projection/retirement/retirer';
import { retirableCloses, sealedCloses } from '../../src/service/accounting/retirable-closes';
import { ledger } from '../cli/ledger/run-command';
import { until } from '../support/until';
import { nameIn, ProjectedNode, Projection } from './projected-node';

const OWNER = nameIn(0, 'user');
const PLAN = nameIn(0, `${OWNER}:plan`);

let node: ProjectedNode;
let whole: Projection;
let retiring: Projection;
let folder: string;

const micros = (day: string): number => Date.parse(day) * 1_000;
const setClock = (day: string): void => void (node.partitions.groups[0]!['time'] = micros(day));
const pay = (id: string, debitAccount: string, amount: string, creditAccount = 'sales') =>
  node.client.transfer({ id, debitAccount, creditAccount, amount });

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'retired-month-end-'));
  node = await ProjectedNode.start(micros('2024-03-01'));
  whole = node.projection;
  const { client, partitions } = node;
  let closes: readonly RetiredClose[] = [];
  retiring = await Projection.start(partitions, (partition) => ({
    partOffsets: 48,
    retirement: { closes: () => closes, labelsOf: (heirs) => inheritedLabels(partitions.ledger, partition, heirs) },
  }));
  node.projection = retiring;
  await client.createLedgers([{ code: 'L', scale: 2, defaultMinBalance: null }]);
  await client.accounting.setChart('L', {
    accounts: [
      { pattern: 'bank:*', type: 'asset' },
      { pattern: '*', type: 'income' },
      { pattern: '*:*', type: 'income' },
    ],
  });
  await client.openAccounts(['bank:a', 'bank:b', 'bank:c', 'sales', OWNER].map((name) => ({ name, ledger: 'L' })));
  await client.openAccounts([{ name: PLAN, ledger: 'L', grant: { of: OWNER, expiresAt: new Date('2024-04-01') } }]);
  await pay('granted', 'sales', '40', PLAN);
  await pay('first', 'bank:b', '100');
  await pay('earlier', 'bank:c', '12');
  setClock('2025-03-01');
  await pay('INV-1001', 'bank:a', '250');
  setClock('2026-03-01');
  for (const day of ['2025-06-01', '2026-02-01'])
    await client.accounting.closePeriod('L', new Date(day), { accept: ['unswept_grants'] });
  ({ closes } = await retirableCloses(partitions.ledger, sealedCloses(partitions.ledger, Infinity)));
  await retiring.catchUp();
  await until('the periods are retired', () =>
    retiring.partitions.every(({ projector }) => projector.status?.retirement?.before === micros('2026-02-01')),
  );
});

afterAll(async () => {
  node.projection = whole;
  await Promise.all([node.close(), retiring.close(), rm(folder, { recursive: true })]);
});

async function call(path: string, body?: string): Promise<unknown> {
  return (await fetch(`${node.http.url}/api/v1/${path}`, body === undefined ? {} : { method: 'POST', body })).json();
}

const run = (...words: string[]) => ledger(['--addr', node.grpc.address, ...words]);
const postedOf = async (account: string): Promise<string> => (await node.client.balance(account)).posted;

function fileWith(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

test('a balance sheet at a retired close of an earlier year has the earnings of that year', async () => {
  const path = 'reports/balance-sheet?ledger=L&to=2025-06-01';
  const sheet = (await call(path)) as { earnings: object };
  expect(Object.values(sheet.earnings)).toEqual(expect.arrayContaining(['112.00', '250.00']));
});

test('a statement is reconciled, and a line that may be a retired transfer is not booked', async () => {
  await pay('INV-2001', 'bank:a', '31');
  const lines = 'Date,Description,Amount\n2026-03-01,Payment INV-2001,31.00\n2026-03-02,Payment INV-1001,250.00\n';
  expect(await call('accounts/bank:a/reconcile?apply=true&book=sales', lines)).toMatchObject({
    matched: [{ transfer: 'INV-2001' }],
    only_at_bank: [{ amount: '250.00', doubt: 'possible_match' }],
    report: { is_earlier_partial: true },
  });
  expect(await postedOf('bank:a')).toBe('-281.00');
});

test('a line that the balance shows to be new is booked once', async () => {
  const lines = 'Date,Description,Amount,Balance\n2026-03-10,Gift,7.00,107.00\n2026-03-11,Gift,2.00,109.00\n';
  for (const booked of [2, 0])
    expect(await call('accounts/bank:b/reconcile?apply=true&book=sales', lines)).toMatchObject({ applied: { booked } });
  expect(await postedOf('bank:b')).toBe('-109.00');
});

test('long after the horizon, the search for unmatched transfers ends there', async () => {
  const lines = 'Date,Description,Amount\n2028-03-02,Payment INV-1001,250.00\n';
  expect(await call('accounts/bank:a/reconcile', lines)).toMatchObject({
    only_at_bank: [{ doubt: 'possible_match' }],
    report: { is_earlier_partial: true },
  });
});

test('a statement of retired days is refused', async () => {
  const lines = 'Date,Description,Amount\n2025-03-01,Payment INV-1001,250.00\n';
  expect(await call('accounts/bank:a/reconcile', lines)).toMatchObject({ code: 'history_retired' });
});

test('a grant that expired before the horizon is swept', async () => {
  expect(await run('sweep', '--to', 'sales')).toMatchObject({ exitCode: 0 });
  expect(await postedOf(PLAN)).toBe('0.00');
});

test('an imported statement needs its closing balance', async () => {
  const file = fileWith('bank.csv', 'Date,Description,Amount\n2026-03-20,Shop,12.00\n');
  const words = `--profile bank --own-account bank:c --set counter_account=sales --ledger L --derive-ids c`.split(' ');
  const stopped = await run('import', file, ...words);
  expect(stopped).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('--closing-balance') });
  expect(await run('import', file, ...words, '--closing-balance', '24')).toMatchObject({ exitCode: 0 });
  expect(await postedOf('bank:c')).toBe('-24.00');
});

test('an imported journal stops at a transaction that may have been moved from retired days', async () => {
  const rows = 'date,transaction,account,debit,credit\n2026-03-25,J1,bank:c,5.00,\n2026-03-25,J1,sales,,5.00\n';
  const words = ['import', fileWith('journal.csv', rows), '--ledger', 'L'];
  expect(await run(...words)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('--trial-balance') });
  expect(await run(...words, '--overlap', 'take=2')).toMatchObject({ exitCode: 0 });
  expect(await postedOf('bank:c')).toBe('-29.00');
});
