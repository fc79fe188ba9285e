/** The sends that sweep one grant, for histories and answers that a real ledger gives only in a race. */
import { GrantSweeper, type ListedAccount } from '../../../src/cli/ledger/grant-sweeper';
import { type LedgerClient, LedgerError, type SendInput } from '../../../src/client';

const EXPIRY = 100;

interface Situation {
  /** What the list showed. */
  readonly posted: number;
  readonly held?: number;
  readonly account?: object;
  /** The changes since the expiry, by effective time. */
  readonly changes?: readonly (readonly [time: number, change: number])[];
  /** The posted balance that a second read finds. */
  readonly now?: number;
  readonly closedBefore?: number;
  readonly force?: boolean;
  readonly dryRun?: boolean;
  /** The answers to the first sends. The others succeed. */
  readonly answers?: readonly (string | Error)[];
  readonly historyError?: Error;
}

const failure = (reason: LedgerError['reason']) => new LedgerError('UNKNOWN', reason, 'It failed.');
const lookAlike = (reason: string) => Object.assign(new Error('It failed.'), { reason });

function setUp(situation: Situation) {
  const { posted, held = 0, changes = [], now = posted, closedBefore = 0, force = false, answers = [] } = situation;
  const sends: string[] = [];
  const iterateTransfers = jest.fn(function* () {
    if (situation.historyError) throw situation.historyError;
    // A transfer without an effective time counts from its timestamp.
    for (const [i, [time, change]] of changes.entries()) {
      const times = i % 2 ? { effectiveTime: 0, timestamp: time } : { effectiveTime: time, timestamp: 999 };
      yield { entry: { change: `${change}` }, ...times };
    }
  });
  const requests: SendInput[] = [];
  const send = async (request: SendInput) => {
    const { from, effectiveTime = 'now' } = request;
    const result = answers[requests.push(request) - 1] ?? 'ok';
    const id = `send ${sends.push(`${from[0]!.max} keep ${from[0]!.keep} at ${String(effectiveTime)}`)}`;
    if (result instanceof Error) throw result;
    return { id, result, message: '' };
  };
  const grantWith = (amount: number, version: number) =>
    ({
      account: { name: 'c7:may', grant: { of: 'c7', expiresAt: EXPIRY }, ...situation.account },
      balance: { posted: `${amount}`, debitsPending: `${held}`, version },
    }) as ListedAccount;
  const client = {
    iterateTransfers,
    send,
    account: async () => grantWith(now, 20),
  } as unknown as LedgerClient<'return'>;
  const sweeper = new GrantSweeper(client, { dryRun: situation.dryRun ?? false, force });
  const sweep = () => sweeper.sweep(grantWith(posted, 10), { account: 'expired', scale: 0, closedBefore });
  return { sends, requests, iterateTransfers, sweep };
}

const REFUNDED = {
  posted: 55,
  changes: [
    [110, 30],
    [120, 5],
  ],
} as const;

test.each<[string, Situation, string[]]>([
  ['no later change', { posted: 20, held: 5 }, ['15 keep 0 at 99']],
  ['two refunds', REFUNDED, ['20 keep 35 at 99', '30 keep 5 at 110', '5 keep 0 at 120']],
  [
    'two refunds at one time',
    {
      posted: 55,
      changes: [
        [110, 30],
        [110, 5],
      ],
    },
    ['20 keep 35 at 99', '35 keep 0 at 110'],
  ],
  ['a refund to an empty grant', { posted: 30, changes: [[110, 30]] }, ['30 keep 0 at 110']],
  [
    'a capture of more than it had at its expiry',
    {
      posted: 15,
      changes: [
        [110, 30],
        [120, 5],
        [130, -40],
      ],
    },
    ['10 keep 5 at 110', '5 keep 0 at 120'],
  ],
  [
    'a capture after two refunds',
    {
      posted: 50,
      changes: [
        [110, 30],
        [120, 5],
        [130, -5],
      ],
    },
    ['15 keep 35 at 99', '30 keep 5 at 110', '5 keep 0 at 120'],
  ],
  [
    'two refunds at one time after another',
    {
      posted: 55,
      changes: [
        [105, 10],
        [110, 20],
        [110, 5],
      ],
    },
    ['20 keep 35 at 99', '10 keep 25 at 105', '25 keep 0 at 110'],
  ],
  [
    'a refund after such a capture',
    {
      posted: 60,
      changes: [
        [110, 30],
        [120, 5],
        [130, -40],
        [140, 45],
      ],
    },
    ['10 keep 50 at 110', '5 keep 45 at 120', '45 keep 0 at 140'],
  ],
  ['a hold', { ...REFUNDED, held: 25 }, ['25 keep 5 at 110', '5 keep 0 at 120']],
  [
    'a refund that was swept while the rest was on hold',
    {
      posted: 50,
      changes: [
        [110, 30],
        [110, -30],
      ],
    },
    ['50 keep 0 at 99'],
  ],
  ['a close before the expiry', { posted: 20, closedBefore: 50 }, ['20 keep 0 at 99']],
  ['a close at the time of a refund', { ...REFUNDED, closedBefore: 110 }, ['50 keep 5 at 110', '5 keep 0 at 120']],
  ['a close after a refund', { ...REFUNDED, closedBefore: 111 }, ['50 keep 5 at 111', '5 keep 0 at 120']],
  ['a close during the sweep', { posted: 20, answers: ['period_closed'] }, ['20 keep 0 at 99', '20 keep 0 at now']],
  [
    'a refusal of its last date',
    { ...REFUNDED, answers: ['ok', 'ok', 'period_closed'] },
    ['20 keep 35 at 99', '30 keep 5 at 110', '5 keep 0 at 120', '5 keep 0 at now'],
  ],
  ['a freeze of credits', { posted: 20, account: { frozen: 'credits' } }, ['20 keep 0 at 99']],
  ['a freeze and --force', { posted: 20, account: { frozen: 'all' }, force: true }, ['20 keep 0 at 99']],
])('the sends for a grant with %s', async (_, situation, expected) => {
  const { sends, sweep } = setUp(situation);
  const parts = await sweep();
  expect(sends).toEqual(expected);
  const moved = parts.reduce((sum, { minor }) => sum + Number(minor), 0);
  expect(moved).toBe(situation.posted - (situation.held ?? 0));
});

test.each<[string, Situation, object[]]>([
  [
    'a closed grant',
    { posted: 20, held: 5, account: { closed: true } },
    [{ result: 'debit_account_closed', minor: 15n }],
  ],
  ...['debits', 'all'].map((frozen): [string, Situation, object[]] => [
    `a freeze of ${frozen}`,
    { posted: 20, held: 5, account: { frozen } },
    [{ result: 'debit_account_frozen', minor: 15n }],
  ]),
  [
    'a refusal of the second send',
    { ...REFUNDED, answers: ['ok', 'exceeds_max_balance'] },
    [
      { result: 'ok', minor: 20n, effectiveTime: 99, id: 'send 1' },
      { result: 'exceeds_max_balance', minor: 35n, id: 'send 2' },
    ],
  ],
  [
    'a refusal of the last send',
    { posted: 20, answers: ['period_closed', 'period_closed'] },
    [{ result: 'period_closed', minor: 20n }],
  ],
  ['a grant that another sweep has emptied', { posted: 20, now: 0, answers: ['condition_failed'] }, []],
  [
    'a grant that keeps changing',
    { posted: 20, answers: Array(5).fill('condition_failed') },
    [{ result: 'condition_failed', minor: 20n, id: 'send 5' }],
  ],
  [
    'a lack of permission',
    { posted: 20, answers: ['period_closed', failure('NOT_PERMITTED')] },
    [{ result: 'not_permitted', message: 'It failed.', minor: 20n }],
  ],
])('the report of %s', async (_, situation, expected) => {
  expect(await setUp(situation).sweep()).toMatchObject(expected);
});

test.each<Partial<Situation>>([
  { answers: [failure('OUTCOME_UNKNOWN')] },
  { answers: [lookAlike('NOT_PERMITTED')] },
  { historyError: failure('NOT_PERMITTED') },
  { historyError: lookAlike('NO_PROJECTION') },
])('any other error ends the sweep (%#)', async (situation) => {
  await expect(setUp({ posted: 20, ...situation }).sweep()).rejects.toThrow('It failed.');
});

test('each send expects the version that the earlier ones leave, and a changed grant is read again', async () => {
  const versionsOf = ({ requests }: ReturnType<typeof setUp>) => requests.map((request) => request.if![0]!.version);
  const raced = setUp({ ...REFUNDED, now: 35, answers: ['ok', 'condition_failed'] });
  expect((await raced.sweep()).map(({ minor }) => minor)).toEqual([20n, 30n, 5n]);
  expect(versionsOf(raced)).toEqual([10, 11, 20, 21]);
  const dryRun = setUp({ ...REFUNDED, dryRun: true });
  await dryRun.sweep();
  expect(versionsOf(dryRun)).toEqual([10, 10, 10]);
});

test('a debt is moved to the owner with force, even if the grant is frozen', async () => {
  const { requests, sweep } = setUp({ posted: -25, held: 5, account: { frozen: 'all' } });
  expect(await sweep()).toMatchObject([{ result: 'ok', minor: -30n }]);
  const parties = { from: [{ account: 'c7' }], to: [{ account: 'c7:may' }] };
  expect(requests).toEqual([
    { amount: '30', ...parties, if: [{ account: 'c7:may', version: 10 }], dryRun: false, force: true },
  ]);
});

test('without a projection, everything is dated before the expiry, and the history is asked for only once', async () => {
  const { sends, sweep, iterateTransfers } = setUp({ ...REFUNDED, historyError: failure('NO_PROJECTION') });
  for (let round = 0; round < 2; round++) await sweep();
  expect(sends).toEqual(['55 keep 0 at 99', '55 keep 0 at 99']);
  expect(iterateTransfers.mock.calls).toEqual([[{ account: 'c7:may', by: 'effective', fromTime: EXPIRY }]]);
});
