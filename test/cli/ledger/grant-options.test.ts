/** What the options for grants, `up_to` and the ledger of an amount send and print. Each test has its own owner. */
import { LedgerClient } from '../../../src/client';
import { type EmbeddedLedger } from '../../../src/embedded';
import { startLedger } from '../../support/embedded-ledger';
import { ledger, matching } from './run-command';

const JUNE = Date.UTC(2099, 5, 1) * 1000;
let node: EmbeddedLedger<'return'>;
let number = 0;
let owner = '';

/** Runs the command with `@` for the owner's name, and with single spaces in the output. */
async function run(words: string) {
  const result = await ledger(['--addr', node.address, ...words.replaceAll('@', owner).split(' ')]);
  return { ...result, stdout: result.stdout.replaceAll(owner, '@').replaceAll(/ +/g, ' ') };
}

async function print(words: string): Promise<string> {
  const result = await run(words);
  expect(result).toMatchObject({ exitCode: 0 });
  return result.stdout;
}

beforeAll(async () => {
  node = await startLedger({ inMemory: true });
  await node.client.openAccounts(['bank', 'used'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
}, 60_000);

beforeEach(async () => {
  owner = `c${++number}x`;
  const grants = { old: { expiresAt: '2020-01-01' }, june: { expiresAt: JUNE, priority: 3 }, bonus: {} };
  const accounts = Object.entries(grants).map(([name, terms]) => ({
    name: `${owner}:${name}`,
    grant: { of: owner, ...terms },
  }));
  const all = [{ name: owner }, ...accounts];
  await node.client.openAccounts(all.map((account) => ({ ledger: 'USD', ...account })));
  await node.client.transfers(all.map(({ name }) => ({ debitAccount: 'bank', creditAccount: name, amount: '10' })));
});

afterEach(() => jest.restoreAllMocks());
afterAll(() => node.stop());

test.each([
  ['--grant-of @', 'grant of @\nexpires at never\nexpired no\npriority 50\n'],
  [
    '--grant-of @ --priority 0 --expires-at 2020-06-01 --time-zone Europe/Berlin',
    'grant of @\nexpires at 2020-05-31T22:00:00.000000Z\nexpired yes\npriority 0\n',
  ],
  ['--max-balance 5', /^(?![^]*grant of)/],
])('account open %s', async (flags, expected) => {
  await print(`account open @:new ${flags}`);
  expect(await print('account get @:new')).toMatch(expected);
});

test.each([
  ['account open @:new --priority 0', 'give --grant-of too'],
  ['account open @:new --expires-at 2099-06-01', 'give --grant-of too'],
  ['account open @:new --grant-of @ --expires-at 0', '--expires-at: 0 is no expiry'],
  ['account open @:new --grant-of @ --priority 101', '--priority'],
  ['send 1 --from @ --grants bank --to used', '--grants: "bank" is not an account in --from'],
  ['send 1 --from @ --to used --up-to used', '--up-to: "used" has no amount'],
  ['send 1 --from @ --to used --max bank=1', '--max: "bank" is not an account in --to'],
  ['balance @ --grants --before 2020-01-01', '--grants is only for the current balance'],
])('%s is a usage error', async (words, message) => {
  expect(await run(words)).toMatchObject({ exitCode: 2, stderr: matching(message) });
});

test('a send spends the grants only of the source that --grants names', async () => {
  const send = jest.spyOn(LedgerClient.prototype, 'send');
  await print('send all --from @ --from bank=1 --grants @ --to used --up-to used=9999 --max used=2 --dry-run');
  expect(send.mock.calls[0]![0]).toMatchObject({ to: [{ upTo: '9999', max: '2' }] });
  expect(send.mock.calls[0]![0].from.map(({ grants }) => grants)).toEqual([true, undefined]);
});

test.each([
  ['--dry-run', 'held', 'USD 9.00 9.00 0.00', 'USD 10.00 10.00 0.00 29.00'],
  ['--return-balances', 'available', '9.00 9.00', '10.00 10.00 29.00'],
])(
  'the balances of a send with %s have what is spendable only with --grants',
  async (flag, last, plain, withGrants) => {
    const send = `send 1 --from @ --to used ${flag}`;
    const spent = await print(`${send} --grants @ --return-balances`);
    expect([spent, spent]).toEqual([matching(`${last} spendable\n`), matching(`\n@ ${withGrants}\n`)]);
    expect(await print(send)).toMatch(new RegExp(`^account .* ${last}\n(.*\n)*@ ${plain}\n`, 'm'));
  },
);

test('a balance has the grants only with --grants, and their table only beside another table', async () => {
  await node.client.hold({ debitAccount: `${owner}:june`, creditAccount: 'used', amount: '4' });
  const table = await print('balance @ --grants');
  expect(table).toContain('\nspendable 26.00\n');
  expect(table.split('\n\n')[1]).toBe(
    'grant priority expires at posted spendable\n@:june 3 2099-06-01T00:00:00.000000Z 10.00 6.00\n@:bonus 50 never 10.00 10.00\n',
  );
  expect(await print('balance bank --grants')).toMatch(/spendable no limit\n(.+\n)+$/);
  expect(await print('--output csv balance @ --grants')).not.toContain(':june');
  expect(JSON.parse(await print('--output json balance bank --grants'))).toMatchObject({ spendable: null });
  for (const format of ['table', 'json'])
    expect(await print(`--output ${format} balance @`)).not.toContain('spendable');
});

test('a past balance is read without grants', async () => {
  const current = await node.client.balance(owner);
  const balance = jest.spyOn(LedgerClient.prototype, 'balance').mockResolvedValue(current);
  await print('balance @ --at 2020-01-01T00:00:00Z');
  expect(balance.mock.calls.map(([, options]) => JSON.stringify(options))).toEqual([matching(/"grants":false/)]);
});

test('the ledger and the division of a refund are sent as they are given', async () => {
  await print('send 4 --from @ --grants @ --to used --id @');
  const reverse = jest.spyOn(LedgerClient.prototype, 'reverseTransaction');
  await print('reverse-transaction @ 1 --ledger USD --divide per_payee');
  expect(reverse.mock.calls).toMatchObject([[owner, { amount: '1', ledger: 'USD', divide: 'per_payee' }]]);
});

describe('account list', () => {
  const list = (flags: string) => `--output csv account list ${flags}`.trim();
  const lastCells = (csv: string) =>
    csv
      .trimEnd()
      .split(/\r?\n/)
      .map((line) => line.split(',').slice(-3).join());

  /** Makes the list end a page after each account. */
  function usePagesOfOne() {
    const listAccounts = Object.getOwnPropertyDescriptor(LedgerClient.prototype, 'listAccounts');
    return jest
      .spyOn(LedgerClient.prototype, 'listAccounts')
      .mockImplementation((query) =>
        (listAccounts!.value as LedgerClient['listAccounts']).call(node.client, { ...query, pageSize: 1 }),
      );
  }

  test.each(['', '--limit 9'])('a file with grants has their terms (%s)', async (flags) => {
    if (flags === '') usePagesOfOne();
    expect(lastCells(await print(list(`--prefix @ ${flags}`)))).toEqual([
      'grant_of,grant_expires_at,grant_priority',
      ',,',
      '@,2020-01-01T00:00:00.000000Z,50',
      '@,2099-06-01T00:00:00.000000Z,3',
      '@,,50',
    ]);
  });

  test.each(['', '--limit 9', '--details', '--details --limit 9'])(
    'a file without grants has the columns of version 0.6 (%s)',
    async (flags) => {
      const [header, row] = (await print(list(`--prefix used ${flags}`))).split(/\r?\n/);
      expect(header).toMatch(flags.includes('--details') ? /description,locked$/ : /spending_limits,locked$/);
      expect(row!.split(',')).toHaveLength(header!.split(',').length);
    },
  );

  test('--unswept leaves the expired grants', async () => {
    expect(await print('account list --prefix @ --unswept')).toMatch(
      /^account handle ledger posted available\n@:old \d+ USD 10.00 10.00\n$/,
    );
  });

  test('a grant that is opened during the export ends it', async () => {
    const empty = await node.client.listAccounts({ prefix: 'nobody' });
    jest.spyOn(LedgerClient.prototype, 'listAccounts').mockResolvedValueOnce(empty);
    expect(await run(list('--prefix @'))).toMatchObject({
      exitCode: 1,
      stderr: matching('a grant was opened meanwhile'),
    });
  });

  test('the search for a grant goes through all pages', async () => {
    usePagesOfOne();
    expect(await run(list('--prefix @'))).toMatchObject({ exitCode: 0 });
  });
});

test.each([
  [7, undefined, '7 of 8 '],
  [7, 8, '7 of 8 '],
  [7, 7, '7 of 8, held at 7 '],
  [6, 7, '6 of 8, held at 7 '],
  [8, 7, '8 of 8, too late to hold at 7 '],
])('the status shows the rules %i with the hold %s', async (rulesVersion, maxRulesVersion, text) => {
  const [server] = await node.client.status();
  Object.assign(server!.status!.groups[0]!, { rulesVersion, maxRulesVersion, rulesKnown: 8 });
  jest.spyOn(LedgerClient.prototype, 'status').mockResolvedValue([server!]);
  expect(await print('status')).toContain(text);
});

test.each([0, 1])('the dry run of a close with %i unswept grants', async (count) => {
  const preview = {
    alreadyClosed: false,
    accounts: 2,
    uncoveredAccounts: 0,
    totals: [],
    ...(count > 0 && { unsweptGrants: count }),
  };
  jest
    .spyOn(Object.getPrototypeOf(node.client.accounting) as LedgerClient['accounting'], 'previewClose')
    .mockResolvedValue(preview);
  const close = 'period close --ledger USD --before 2020-06-01 --dry-run';
  const { stdout, stderr } = await run(close);
  expect([stdout.includes(`expired grants to sweep ${count}\n`), stderr.includes('ledger sweep')]).toEqual([
    count > 0,
    count > 0,
  ]);
  expect((await run(`--output json ${close}`)).json()).toMatchObject([
    { ledger: 'USD', dryRun: true, unsweptGrants: count },
  ]);
});
