/** What `ledger sweep` checks, counts and prints, with a stand-in for the client. `grants.test.ts` runs it on real nodes. */
import { LedgerClient, LedgerError, type ListOptions, type SendInput } from '../../../src/client';
import { type CommandOptions, ledger, matching } from './run-command';

interface Stored {
  readonly ledger?: string;
  readonly posted?: string;
  readonly held?: string;
  readonly closed?: boolean;
  readonly frozen?: string;
  readonly grant?: object;
  readonly laterTransfers?: object[];
  /** The answers to the sends from this account. After `condition_failed`, another sweep has emptied it. */
  readonly answers?: (string | Error)[];
}

const TARGETS = { expired: {}, yen: { ledger: 'JPY', posted: '0' } };
const EXPIRY = Date.UTC(2020, 5, 1) * 1000;
const DATE = 'dated 2020-05-31T23:59:59.999999Z';

afterEach(() => jest.restoreAllMocks());

/** Runs the command on a ledger whose list has two grants on each page. */
async function sweep(words: string, grants: Record<string, Stored>, targets = {}, options?: CommandOptions) {
  const accounts: Record<string, Stored> = { ...TARGETS, ...targets, ...grants };
  const view = (name: string) => {
    const { ledger = 'USD', posted = '0.00', held = '0', ...fields } = accounts[name]!;
    const grant = name in grants && { grant: { of: 'c7', expiresAt: EXPIRY } };
    return { account: { name, ledger, ...grant, ...fields }, balance: { posted, debitsPending: held, version: 1 } };
  };
  const [sends, queries]: [SendInput[], ListOptions[]] = [[], []];
  const client = {
    newestToken: '',
    close: async () => undefined,
    accounting: { ledgers: async () => [{ code: 'USD' }, { code: 'JPY', closedBefore: EXPIRY + 1 }] },
    account: async (given: string) => view(given === '#1' ? 'expired' : given),
    iterateTransfers: ({ account }: { account: string }) => accounts[account]!.laterTransfers ?? [],
    async listAccounts(query: ListOptions) {
      queries.push(query);
      const [names, start] = [Object.keys(grants), Number(query.pageToken)];
      const nextPageToken = start + 2 < names.length ? `${start + 2}` : '';
      return { accounts: names.slice(start, start + 2).map(view), nextPageToken };
    },
    async send(send: SendInput) {
      sends.push(send);
      const { account } = send.force && send.amount !== 'all' ? send.to[0]! : send.from[0]!;
      const result = accounts[account]!.answers?.shift() ?? 'ok';
      if (result instanceof Error) throw result;
      if (result === 'condition_failed') accounts[account] = {};
      return { id: `from ${account}`, result, message: 'Why.' };
    },
  };
  jest.spyOn(LedgerClient, 'connect').mockResolvedValue(client as unknown as LedgerClient<'return'>);
  const result = await ledger(words.split(' '), options);
  return { ...result, lines: result.stdout.trimEnd().replaceAll(/ +/g, ' ').split('\n'), sends, queries };
}

test('each grant goes to the account of its ledger, after the last closed period of that ledger', async () => {
  const grants = { a: { posted: '1.50' }, b: { ledger: 'JPY', posted: '7' }, c: { posted: '3.00', held: '1.00' } };
  const { exitCode, stderr, lines, sends, queries } = await sweep('sweep --to #1 --to yen --prefix p', grants);
  expect([exitCode, stderr]).toEqual([0, '']);
  const rest = { amount: 'all', dryRun: false, force: false, if: [expect.objectContaining({ version: 1 })] };
  expect(sends).toEqual([
    {
      from: [{ account: 'a', max: '1.50', keep: '0.00' }],
      to: [{ account: 'expired' }],
      effectiveTime: EXPIRY - 1,
      ...rest,
    },
    { from: [{ account: 'b', max: '7', keep: '0' }], to: [{ account: 'yen' }], effectiveTime: EXPIRY + 1, ...rest },
    {
      from: [{ account: 'c', max: '2.00', keep: '0.00' }],
      to: [{ account: 'expired' }],
      effectiveTime: EXPIRY - 1,
      ...rest,
    },
  ]);
  expect(queries).toMatchObject(['', '2'].map((pageToken) => ({ unswept: true, prefix: 'p', pageToken })));
  expect(lines).toEqual([
    `a 1.50 USD ${DATE}`,
    'b 7 JPY dated 2020-06-01T00:00:00.000001Z',
    `c 2.00 USD ${DATE}`,
    'ledger to grants moved grants left amount left',
    'USD expired 2 3.50 0 0.00',
    'JPY yen 1 7 0 0',
  ]);
});

const mixedGrants = (): Record<string, Stored> => ({
  moved: { posted: '1.00' },
  overtaken: { posted: '2.00', answers: ['condition_failed'] },
  refused: { posted: '4.00', answers: ['exceeds_max_balance'] },
  undated: { posted: '8.00', answers: ['period_closed'] },
  closed: { posted: '16.00', closed: true },
  other: { ledger: 'JPY', posted: '7', held: '2' },
  another: { ledger: 'JPY', posted: '1' },
});

test('the report has what moved and what is left, and the first refusal', async () => {
  const { exitCode, stderr, lines } = await sweep('sweep --to expired', mixedGrants());
  expect([exitCode, ...stderr.trimEnd().split('\n')]).toEqual([
    1,
    matching('The ledger JPY has expired grants too'),
    matching('exceeds_max_balance: some grants were not swept'),
  ]);
  expect(lines).toEqual([
    `moved 1.00 USD ${DATE}`,
    'refused 4.00 USD exceeds_max_balance: Why.',
    'undated 8.00 USD dated now',
    'closed 16.00 USD debit_account_closed: Reopen the grant first.',
    'ledger to grants moved grants left amount left',
    'USD expired 2 9.00 2 20.00',
    'JPY - 0 0 2 6',
  ]);
});

test('the report in JSON has the same', async () => {
  const documents = (await sweep('--output json sweep --to expired', mixedGrants())).json();
  const part = { ledger: 'USD', result: 'ok', message: 'Why.', effectiveTime: EXPIRY - 1 };
  expect(documents).toMatchObject([
    { ...part, grant: 'moved', amount: '1.00', id: 'from moved' },
    { ...part, grant: 'refused', result: 'exceeds_max_balance' },
    { grant: 'undated', effectiveTime: null },
    { grant: 'closed', id: null },
    {
      dryRun: false,
      ledgers: [
        { ledger: 'USD', to: 'expired', grants: 2, amount: '9.00', grantsLeft: 2, amountLeft: '20.00' },
        { ledger: 'JPY', to: null, grants: 0, amount: '0', grantsLeft: 2, amountLeft: '6' },
      ],
    },
  ]);
});

test('a grant that is swept in part counts as both swept and left', async () => {
  const laterTransfers = [{ entry: { balance: '3.00', change: '2.00' }, timestamp: EXPIRY + 5 }];
  const { lines } = await sweep('sweep --to expired', {
    a: { posted: '3.00', laterTransfers, answers: ['ok', 'refused'] },
  });
  expect(lines).toEqual([
    `a 1.00 USD ${DATE}`,
    'a 2.00 USD refused: Why.',
    matching('^ledger'),
    'USD expired 1 1.00 1 2.00',
  ]);
});

test('a debt goes to its owner in any ledger, and is not among the sums', async () => {
  const grants = { a: { posted: '-3.00' }, b: { ledger: 'JPY', posted: '-7', answers: ['debit_account_closed'] } };
  const { exitCode, lines } = await sweep('sweep --to expired', grants);
  expect([exitCode, ...lines]).toEqual([
    1,
    'a -3.00 USD debt moved to c7',
    'b -7 JPY debit_account_closed: Why.',
    matching('^ledger'),
    'USD expired 0 0.00 0 0.00',
  ]);
});

test('each ledger without an account is named', async () => {
  const { stderr } = await sweep('sweep --to expired', { a: { ledger: 'EUR' }, b: { ledger: 'GBP' } });
  expect(stderr).toMatch(/EUR has expired grants[^]*GBP has expired grants/);
});

test('a terminal shows the progress, and a reader that closes the pipe does not end the sweep', async () => {
  const options = { isTerminal: true, continueIfStdoutCloses: jest.fn() };
  const { stderr } = await sweep('sweep --to expired', mixedGrants(), {}, options);
  expect(stderr).toMatch(/(?<!-)2 grants/);
  expect(options.continueIfStdoutCloses).toHaveBeenCalled();
});

test('a dry run says so, and has no ids', async () => {
  const { stderr, stdout, sends } = await sweep('sweep --to expired --dry-run', mixedGrants());
  expect([stdout, stderr]).toEqual([matching('would move'), matching(/nothing was done[^]*would not be swept/)]);
  expect(sends[0]).toMatchObject({ dryRun: true, force: false });
  const documents = (await sweep('--output json sweep --to expired --dry-run', mixedGrants())).json();
  expect([documents[0], documents.at(-1)]).toMatchObject([{ id: null }, { dryRun: true }]);
});

test.each<[string, Stored, number, string]>([
  ['--to expired --to #1', {}, 2, 'expired and expired are both in the ledger USD'],
  ['--to expired --to other', {}, 2, 'expired and other are both in the ledger USD'],
  ['--to other', { grant: { expired: true } }, 2, 'other is an expired grant itself'],
  ['--to other --force', { closed: true }, 1, 'credit_account_closed: other is closed'],
  ['--to other', { frozen: 'credits' }, 1, 'credit_account_frozen: other is frozen'],
  ['--to other', { frozen: 'all' }, 1, 'credit_account_frozen: other is frozen'],
  ['--to other', { frozen: 'debits', grant: { expired: false } }, 0, ''],
  ['--to other --force', { frozen: 'all' }, 0, ''],
])('sweep %s with the account %j', async (words, other, exitCode, message) => {
  expect(await sweep(`sweep ${words}`, { a: { posted: '1.00' } }, { other })).toMatchObject({
    exitCode,
    stderr: matching(message),
    sends: exitCode === 0 ? [{ force: words.endsWith('--force') }] : [],
  });
});

test('an interruption ends the sweep after its page', async () => {
  const controller = new AbortController();
  const options = { signal: controller.signal, onOutput: () => controller.abort() };
  const result = await sweep('sweep --to expired', mixedGrants(), {}, options);
  expect(result).toMatchObject({ exitCode: 1, stderr: matching('interrupted: further grants'), sends: { length: 2 } });
});

test.each([
  ['OUTCOME_UNKNOWN', 'outcome_unknown: A send got no answer. Run the command again'],
  ['NOT_CONNECTED', 'not_connected: It failed.'],
] as const)('the error %s ends the sweep after the other sends of its page', async (reason, message) => {
  const failing = { posted: '1.00', answers: [new LedgerError('UNAVAILABLE', reason, 'It failed.')] };
  const { stderr, lines } = await sweep('sweep --to expired', { failing, ...mixedGrants() });
  expect([stderr, lines]).toEqual([matching(message), [`moved 1.00 USD ${DATE}`]]);
});
