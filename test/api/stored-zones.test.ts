/** Version 0.3 stored spending limits under any abbreviation that Intl knows, and programs write back what they read. */
import { type LedgerClient } from '../../src/client';
import { type Command, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { timeZoneOf } from '../../src/text/time-zones';
import { InMemoryCluster } from '../client/in-memory-cluster';
import { Deadline } from '../../src/platform/deadline';

let cluster: InMemoryCluster;
let client: LedgerClient<'return'>;

const zone = { ...timeZoneOf('Asia/Dhaka', Date.now())!, name: 'BST' };
const STORED = [{ amount: '100', count: undefined, per: 'day', zone }] as const;
const limits = (timeZone: string, amount = '100') => [{ amount, per: 'day', timeZone }] as const;
const open = async (name: string, timeZone: string) =>
  (await client.openAccounts([{ name, ledger: 'USD', spendingLimits: limits(timeZone) }]))[0]!.result;
const update = async (account: string, timeZone: string) =>
  (await client.updateAccounts([{ account, spendingLimits: limits(timeZone, '70') }]))[0]!.result;
const limitOf = async (name: string) => (await client.account(name)).account.spendingLimits![0]!;

async function store(command: Command): Promise<void> {
  const chunk = encodeValues(RecordType.Ledger, [encodeCommand(command)]);
  await cluster.shared.submit(
    { type: 1, kind: 'records', chunk, count: 1, subject: '' },
    new Deadline(performance, 60_000),
  );
}

beforeAll(async () => {
  cluster = await InMemoryCluster.start(1);
  client = await cluster.connect({ timeoutMs: 60_000 });
});

afterAll(async () => {
  await client.close();
  await cluster.close();
});

test.each(['IST', 'CST', 'EST'])('a new limit cannot be in %s', async (name) => {
  expect(await open(name, name)).toBe('limits_invalid');
});

test('only an account that has BST accepts it', async () => {
  const [min, max] = [{ kind: 'default' }, { kind: 'default' }] as const;
  const fields = { ledger: 'USD', min, max, userData: 0n, metadata: Buffer.alloc(0), spendingLimits: STORED };
  await store({ kind: 'open_account', name: 'old', ...fields });
  const { resetsAt } = await limitOf('old');
  expect([await open('old', 'BST'), await update('old', 'BST')]).toEqual(['ok', 'ok']);
  expect(await limitOf('old')).toMatchObject({ amount: '70.00', timeZone: 'BST', resetsAt });

  await open('new', 'UTC');
  const refusals = [await open('newer', 'BST'), await update('new', 'BST'), await update('old', 'AST')];
  expect(refusals).toEqual(Array(3).fill('limits_invalid'));
});

test('only a chart entry that has BST accepts it', async () => {
  const entry = { type: 'liability', autoOpen: true, defaultMinBalance: 0n, defaultMaxBalance: undefined } as const;
  const entries = [{ ...entry, pattern: 'cards:*', spendingLimits: STORED }];
  await store({ kind: 'set_chart', ledger: 'USD', strict: false, entries, revision: 0 });
  const set = (pattern: string) =>
    client.accounting.setChart('USD', { accounts: [{ pattern, type: 'liability', spendingLimits: limits('BST') }] });
  await expect(set('wallets:*')).rejects.toThrow('Europe/London');
  expect(await set('cards:*')).toMatchObject({ accounts: [{ spendingLimits: [{ timeZone: 'BST' }] }] });
});
