/** The sends that sweep one grant, for histories and answers that a real ledger gives only in a race. */
import { GrantSweeper, type ListedAccount } from '../../../src/cli/ledger/grant-sweeper';
import { type LedgerClient, LedgerError, type SendInput } from '../../../src/client';

const EXPIRY = 100;

interface Situation {
  /** What the list showed. */
  readonly posted: number;
  readonly held?: number;
  readonly account?: object;
  /** The changes since the expiry, by effective time. They end with the balance `now`, or else with `posted`. */
  readonly changes?: readonly (readonly [time: number, change: number])[];
  readonly now?: number;
  readonly closedBefore?: number;
  readonly force?: boolean;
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
    let balance = changes.reduce((rest, [, change]) => rest - change, now);
    // A transfer without an effective time counts from its timestamp.
    for (const [i, [time, change]] of changes.entries()) {
      const times = i % 2 ? { effectiveTime: 0, timestamp: time } : { effectiveTime: time, timestamp: 999 };
      yield { entry: { balance: `${(balance += change)}`, change: `${change}` }, ...times };
    }
  });
  const send = async ({ from: [source], effectiveTime = 'now' }: SendInput) => {
    const result = answers[sends.length] ?? 'ok';
    const id = `send ${sends.push(`${source!.max} keep ${source!.keep} at ${String(effectiveTime)}`)}`;
    if (result instanceof Error) throw result;
    if (result === 'nothing') return { id, result: 'ok', message: '', transfers: [] };
    return { id, result, message: '', transfers: result === 'ok' ? [{ amountMoved: source!.max }] : [] };
  };
  const sweeper = new GrantSweeper({ iterateTransfers, send } as unknown as LedgerClient, { dryRun: false, force });
  const grant = {
    account: { name: 'c7:may', grant: { expiresAt: EXPIRY }, ...situation.account },
    balance: { posted: `${posted}`, debitsPending: `${held}` },
  } as ListedAccount;
  return { sends, iterateTransfers, sweep: () => sweeper.sweep(grant, { account: 'expired', scale: 0, closedBefore }) };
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
    'a capture of both refunds',
    {
      posted: 15,
      changes: [
        [110, 30],
        [120, 5],
        [130, -40],
      ],
    },
    ['15 keep 0 at 99'],
  ],
  [
    'a capture of one refund',
    {
      posted: 50,
      changes: [
        [110, 30],
        [120, 5],
        [130, -5],
      ],
    },
    ['20 keep 30 at 99', '30 keep 0 at 110'],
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
    ['15 keep 45 at 99', '45 keep 0 at 140'],
  ],
  ['a hold', { ...REFUNDED, held: 25 }, ['25 keep 5 at 110', '5 keep 0 at 120']],
  ['a refund after the listing', { posted: 20, now: 50, changes: [[110, 30]] }, ['20 keep 0 at 99']],
  ['a capture after the listing', { posted: 100, held: 30, now: 70, changes: [[110, -30]] }, ['70 keep 0 at 99']],
  [
    'a hold, and a refund after the listing',
    { posted: 20, held: 5, now: 50, changes: [[110, 30]] },
    ['15 keep 0 at 99'],
  ],
  ['another sweep after the listing', { posted: 20, now: 0, changes: [[110, -20]] }, ['20 keep 0 at now']],
  ['a close before the expiry', { posted: 20, closedBefore: 50 }, ['20 keep 0 at 99']],
  [
    'a close at the time of a refund',
    { ...REFUNDED, closedBefore: 110 },
    ['20 keep 35 at 110', '30 keep 5 at 110', '5 keep 0 at 120'],
  ],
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
  ['a send that finds nothing', { posted: 20, answers: ['nothing'] }, [{ result: 'ok', minor: 0n }]],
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

test('without a projection, everything is dated before the expiry, and the history is asked for only once', async () => {
  const { sends, sweep, iterateTransfers } = setUp({ ...REFUNDED, historyError: failure('NO_PROJECTION') });
  for (let round = 0; round < 2; round++) await sweep();
  expect(sends).toEqual(['55 keep 0 at 99', '55 keep 0 at 99']);
  expect(iterateTransfers.mock.calls).toEqual([[{ account: 'c7:may', by: 'effective', fromTime: EXPIRY }]]);
});
