/** Lists of accounts by balance and totals with holds, through HTTP, the client and the command of real nodes. */
import { LedgerClient, type ListOptions } from '../../src/client';
import { ACTIONS } from '../../src/security/permissions/objects';
import { ledger } from '../cli/ledger/run-command';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { pinnedClient } from '../support/pinned-client';
import { start, type TestPostgres } from '../support/postgres';

const POLICY = [
  ...ACTIONS.map((action) => `p, root, *, ${action}`),
  'p, tenant, account/EUR/sellers:a*, read',
  'p, tenant, account/EUR/{c1}, read',
];
const PAYABLE = { ledger: 'EUR', pattern: 'sellers:*:payable' };
const keys: Record<string, string> = {};
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let postgres: TestPostgres;

async function http(path: string, who = 'root', node = -1): Promise<any> {
  const response = await fetch(`http://${cluster.nodes.at(node)!.addresses.http}/api/v1${path}`, {
    headers: { authorization: `Bearer ${keys[who]}` },
  });
  return { status: response.status, ...((await response.json()) as object) };
}

async function command(line: string): Promise<string> {
  const { stdout, stderr } = await ledger(['--addr', cluster.addresses[0]!, ...line.split(' ')], {
    environment: { LEDGER_ACCESS_TOKEN: keys.root! },
  });
  return stdout + stderr;
}

async function listed(options: ListOptions): Promise<string[]> {
  const accounts = await Array.fromAsync(client.iterateAccounts({ pageSize: 2, ...options }));
  return accounts.map(({ account, funds }) => `${account.name} ${funds!.posted} ${funds!.available}`);
}

const move = (debitAccount: string, creditAccount: string, amount: string) => ({ debitAccount, creditAccount, amount });
const seller = (name: string): string => `sellers:${name}:payable`;

async function openBooks(): Promise<void> {
  await client.createLedgers([{ code: 'EUR', scale: 2 }]);
  await client.openAccounts(
    [
      ...['bank', seller('al'), seller('debtor')].map((name) => ({ name, minBalance: null })),
      ...[seller('overdraft'), seller('owing')].map((name) => ({ name, minBalance: '-100' })),
      ...[seller('ann'), seller('bob'), 'sellers:ann:bonus', '{c1}', '{c2}'].map((name) => ({ name })),
    ].map((account) => ({ ...account, ledger: 'EUR' })),
  );
  await client.openAccounts([{ name: '{c1}:gift', ledger: 'EUR', grant: { of: '{c1}' } }]);
  const credits = { [seller('al')]: '60', [seller('ann')]: '200', [seller('bob')]: '90', [seller('overdraft')]: '10' };
  const others = { 'sellers:ann:bonus': '500', '{c1}': '1', '{c1}:gift': '30', '{c2}': '20' };
  for (const [name, amount] of Object.entries({ ...credits, ...others }))
    await client.transfer(move('bank', name, amount));
  await client.transfer(move(seller('debtor'), 'bank', '7'));
  await client.transfer(move(seller('owing'), 'bank', '8'));
  await client.hold(move(seller('ann'), 'bank', '130'));
  for (const name of ['al', 'bob', 'owing']) await client.hold(move('bank', seller(name), '5'));
}

jest.setTimeout(300_000);

// The client and HTTP use a node that does not lead.
describe.each([
  ['with one partition, through a follower', ['--partitions', '1']],
  ['with partitions on another node', ['--partitions', '4', '--partition-replicas', '3']],
])('%s', (_, flags) => {
  beforeAll(async () => {
    postgres = await start();
    cluster = await ClusterInProcess.start({
      nodes: 2,
      nonVoters: 1,
      database: postgres.url,
      flags: [...flags, ...STEADY],
    });
    const first = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
    keys.root = await first.createAccessKey('root');
    await first.close();
    client = await pinnedClient(cluster.addresses[1]!, { accessToken: keys.root });
    keys.tenant = await client.createAccessKey('tenant');
    await client.setAccessPolicy(POLICY.join('\n'));
    await openBooks();
  });

  afterAll(async () => {
    await client?.close();
    await cluster?.close();
    await postgres?.stop();
  });

  test('a payout list offers no overdraft, and a list of debtors has accounts with one or without a minimum', async () => {
    const payable = [
      'sellers:bob:payable 90.00 90.00',
      'sellers:ann:payable 200.00 70.00',
      'sellers:al:payable 60.00 60.00',
    ];
    expect(await listed({ ...PAYABLE, minAvailable: '50', order: '-available' })).toEqual(payable);
    expect((await listed({ ...PAYABLE, minAvailable: '50' })).sort()).toEqual(payable.toSorted());
    expect(await listed({ ...PAYABLE, maxPosted: '-0.01', order: 'posted' })).toEqual([
      'sellers:owing:payable -8.00 -8.00',
      'sellers:debtor:payable -7.00 -7.00',
    ]);
  });

  test('grants count towards their owners on request', async () => {
    const query = { ledger: 'EUR', prefix: '{', order: '-posted' } as const;
    expect(await listed(query)).toEqual(['{c1}:gift 30.00 30.00', '{c2} 20.00 20.00', '{c1} 1.00 1.00']);
    expect(await listed({ ...query, grants: true })).toEqual(['{c1} 31.00 31.00', '{c2} 20.00 20.00']);
  });

  test('a job that pays while it pages through alternating nodes sees each account once', async () => {
    const names = Array.from({ length: 9 }, (_, i) => `job:${i}`);
    await client.openAccounts(names.map((name) => ({ name, ledger: 'EUR' })));
    await client.transfers(names.map((name, i) => move('bank', name, `${200 - i}`)));
    const seen: string[] = [];
    for (let [page, token] = [0, '']; page === 0 || token !== ''; page++) {
      const query = 'ledger=EUR&pattern=job:*&min_available=50&order=-available&page_size=2';
      const answer = await http(`/accounts?${query}&page_token=${token}`, 'root', page % 2);
      for (const { name } of answer.accounts) {
        seen.push(name);
        // The account still qualifies, and now belongs behind the cursor.
        await client.transfer(move(name, 'bank', '100'));
      }
      // One account overtakes the cursor, and another stops qualifying.
      if (page === 0) await client.transfers([move('bank', 'job:8', '999'), move('job:5', 'bank', '190')]);
      token = answer.next_page_token;
    }
    expect(seen).toEqual(names.filter((name) => name !== 'job:5'));
  });

  test('a tenant gets only its own accounts, and no sum with a grant that it may not read', async () => {
    const first = await http('/accounts?ledger=EUR&pattern=*:*:payable&order=-posted&page_size=1', 'tenant');
    expect(first.accounts).toMatchObject([{ name: seller('ann'), funds: { posted: '200.00', available: '70.00' } }]);
    const next = `/accounts?ledger=EUR&pattern=*:*:payable&order=-posted&page_token=${first.next_page_token}`;
    expect(await http(next, 'tenant', 0)).toMatchObject({ accounts: [{ name: seller('al') }], next_page_token: '' });
    expect(await http(next, 'root')).toMatchObject({ status: 400 });
    for (const query of ['min_posted=1', 'min_posted=9999', 'min_posted=9999&order=posted'])
      expect(await http(`/accounts?ledger=EUR&grants=true&${query}`, 'tenant')).toMatchObject({ status: 403 });
  });

  test.each([
    ['min_posted=1', 'give its code'],
    ['ledger=EUR&order=name', 'one of posted, -posted, available, -available'],
    ['ledger=EUR&min_balance=1', 'min_available'],
    ['ledger=EUR&min_available=0.001', 'the 2 decimal places of EUR'],
    ['ledger=EUR&min_available=much', 'must be a decimal'],
    ['ledger=EUR&min_posted=2&max_posted=1', 'no account can match'],
    ['pattern=sell*', 'a whole segment'],
  ])('%s is refused with advice', async (query, advice) => {
    const answer = await http(`/accounts?${query}`);
    expect([answer.status, JSON.stringify(answer)]).toEqual([400, expect.stringContaining(advice)]);
  });

  test('the current totals have the amounts on hold, whether the holds are few or many', async () => {
    const totals = {
      accounts: 6,
      posted: '345.00',
      debitsPending: '130.00',
      creditsPending: '15.00',
      available: '215.00',
    };
    expect(await client.accounting.totals('EUR', PAYABLE.pattern)).toMatchObject(totals);
    const holds = Array.from({ length: 1_001 }, () => ({ ...move('bank', '{c2}', '1'), kind: 'pending' as const }));
    await client.transfers(holds.slice(1));
    await client.transfers(holds.slice(0, 1));
    expect(await client.accounting.totals('EUR', PAYABLE.pattern)).toMatchObject(totals);
    expect(await http('/totals?ledger=EUR&pattern=sellers:ann&subaccounts=true', 'tenant', 0)).toMatchObject({
      posted: '700.00',
      debits_pending: '130.00',
      credits_pending: '0.00',
      available: '570.00',
    });
    expect(await command('totals {c2} --ledger EUR')).toMatch(/credits on hold +1001.00\n/);
    const past = await client.accounting.totals('EUR', PAYABLE.pattern, { at: { time: new Date() } });
    expect(past).not.toHaveProperty('available');
  });

  test('the command prints the funds, as a table and as CSV', async () => {
    const line = 'account list --ledger EUR --pattern sellers:*:payable --max-posted=-0.01 --order posted';
    expect(await command(line)).toMatch(/owing:payable +\d+ +EUR +-8.00 +-8.00\nsellers:debtor:payable/);
    expect(
      await command('account list --ledger EUR --prefix sellers:o --min-available 0 --order=-available --output csv'),
    ).toMatch(/^account,handle,ledger,posted,available\r?\nsellers:overdraft:payable,\d+,EUR,10.00,10.00\r?\n$/);
  });
});
