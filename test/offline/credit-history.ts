/** A ledger with grants, `up_to` and a refund in one currency, for the tests of everything that stores or copies it. */
import { type FlowOutcome, type LedgerClient, type SendInput } from '../../src/client';
import { eventually } from '../support/until';

export const JUNE = Date.UTC(2099, 5, 1) * 1000 + 7;
const PAST = Date.UTC(2020, 0, 1) * 1000;
const MAX_LIFETIME_MS = 64_000;

type Request = (client: LedgerClient<'return'>) => Promise<FlowOutcome>;

export interface CreditHistory {
  /** Checks that another ledger has the same accounts, terms and balances, and spends the grants in the same order. */
  expectSameState(client: LedgerClient<'return'>): Promise<void>;
  /** Checks that each request gets its first answer again. */
  expectSameAnswers(client: LedgerClient<'return'>): Promise<void>;
}

/** The first payee shares the owner's placement key, and the others need the coordinator with most numbers of partitions. */
const PAYEES = ['{c7}:used', '{a}:used', '{b}:used'];

function usage(id: string, amount: string, payee: string, more: Partial<SendInput> = {}): Request {
  const from = [{ account: '{c7}', grants: true }];
  return (client) => client.send({ id, amount, from, to: [{ account: payee }], returnBalances: true, ...more });
}

async function openAccounts(client: LedgerClient<'return'>): Promise<void> {
  await client.createLedgers([{ code: 'JPY', scale: 0 }]);
  // The names descend, so that only the order of opening explains the order of these grants. Every fourth has expired.
  const many = Array.from({ length: 133 }, (_, i) => ({
    name: `{c8}:${999 - i}`,
    grant: { of: '{c8}', expiresAt: i % 4 === 3 ? PAST : JUNE },
  }));
  const outcomes = await client.openAccounts(
    [
      ...['bank', 'debt', 'fx:usd'].map((name) => ({ name, minBalance: null })),
      ...['{c7}', '{c8}', 'buyer:usd', ...PAYEES].map((name) => ({ name })),
      { name: '{c7}:june', grant: { of: '{c7}', expiresAt: JUNE } },
      { name: '{c7}:bonus', grant: { of: '{c7}', priority: 100 } },
      ...many,
      { name: '{c8}:late', grant: { of: '{c8}', expiresAt: PAST } },
      { name: 'fx:jpy', ledger: 'JPY', minBalance: null },
      { name: 'buyer:jpy', ledger: 'JPY' },
    ].map((account) => ({ ledger: 'USD', ...account })),
  );
  expect(outcomes.filter(({ result }) => result !== 'ok')).toEqual([]);
  for (const creditAccount of ['{c7}', '{c7}:june', '{c7}:bonus', '{c8}:999', '{c8}:996', 'buyer:usd'])
    await client.transfer({ debitAccount: 'bank', creditAccount, amount: '100' });
  await client.transfer({ debitAccount: 'debt', creditAccount: 'bank', amount: '15' });
  const transfers = [
    { debitAccount: 'buyer:usd', creditAccount: 'fx:usd', amount: '100' },
    { debitAccount: 'fx:jpy', creditAccount: 'buyer:jpy', amount: '15000' },
  ];
  expect(await client.transaction({ id: 'exchange', transfers })).toMatchObject({ result: 'ok' });
}

/** Spends from a grant, and waits for its expiry. On a slow machine, it tries again with a grant that lasts longer. */
async function spendBeforeExpiry(
  client: LedgerClient<'return'>,
  run: (request: Request) => Promise<FlowOutcome>,
): Promise<void> {
  for (let lifetimeMs = 1_000; lifetimeMs <= MAX_LIFETIME_MS; lifetimeMs *= 4) {
    const name = `{c7}:trial-${lifetimeMs}`;
    const grant = { of: '{c7}', priority: 0, expiresAt: new Date(Date.now() + lifetimeMs) };
    await client.openAccounts([{ name, ledger: 'USD', grant }]);
    await client.transfer({ debitAccount: 'bank', creditAccount: name, amount: '10' });
    const payers = new Set<string | undefined>();
    for (const payee of PAYEES) payers.add((await run(usage(`${name} ${payee}`, '2', payee))).transfers[0]?.from);
    const hasExpired = async () => (await client.account(name)).account.grant?.expired;
    await eventually('the expiry of a grant', hasExpired, 2 * MAX_LIFETIME_MS);
    if (payers.size === 1 && payers.has(name)) return;
  }
  throw new Error('Every grant expired before it could be spent.');
}

function repayment(id: string, amount: string, to: SendInput['to']): Request {
  return (client) => client.send({ id, amount, from: [{ account: 'bank' }], to });
}

/** The first payer, whose partition stores the send, is not the owner. */
const sharedUsage = (payer: string): Request =>
  usage(`shared with ${payer}`, '2', '{c7}:used', {
    from: [
      { account: payer, max: '1' },
      { account: '{c7}', grants: true },
    ],
  });

const LATER_REQUESTS: readonly (readonly [string, Request])[] = [
  ['ok', usage('job', '120', '{c7}:used', { pending: true })],
  ['ok', (client) => client.postTransaction('job', { id: 'job done', amount: '110' })],
  ...['bank', '{a}:used', '{b}:used'].map((payer) => ['ok', sharedUsage(payer)] as const),
  ['ok', usage('mixed', '95', '{a}:used')],
  ['insufficient_funds', usage('too much', '500', '{c7}:used')],
  ['insufficient_funds', usage('too much elsewhere', '500', '{b}:used')],
  ['ok', repayment('refill', 'all', [{ account: '{c7}:june', upTo: '40' }])],
  ['ok', repayment('full already', 'all', [{ account: '{c7}:june', upTo: '40' }])],
  [
    'ok',
    repayment('repay', '20', [
      { account: 'debt', upTo: '0' },
      { account: '{c7}:bonus', share: 'remaining' },
    ]),
  ],
  ['ok', (client) => client.reverseTransaction('exchange', { id: 'refund', amount: '5000', ledger: 'JPY' })],
];

async function stateOf(client: LedgerClient<'return'>): Promise<object> {
  const { accounts } = await client.listAccounts({ pageSize: 1000 });
  const own = accounts.filter(({ account }) => !account.name.startsWith('in-transit:'));
  const owners = await Promise.all(['{c7}', '{c8}'].map((name) => client.balance(name, { grants: true })));
  return {
    accounts: Object.fromEntries(own.map(({ account, balance }) => [account.name, [account.grant, balance.posted]])),
    owners: owners.map(({ spendable, grants }) => ({ spendable, grants })),
  };
}

function answerOf({ result, transfers, balances }: FlowOutcome): object {
  return {
    result,
    legs: transfers.map(({ id, from, to, amountMoved, amountHeld }) => [id, from, to, amountMoved, amountHeld]),
    balances: balances.map(({ account, posted, available, spendable }) => [account, posted, available, spendable]),
  };
}

export async function makeCreditHistory(client: LedgerClient<'return'>): Promise<CreditHistory> {
  const answers = new Map<Request, FlowOutcome>();
  const run = async (request: Request) => answers.set(request, await request(client)).get(request)!;
  await openAccounts(client);
  await spendBeforeExpiry(client, run);
  for (const [result, request] of LATER_REQUESTS) expect(await run(request)).toMatchObject({ result });
  // No earlier send has listed this grant.
  await client.openAccounts([{ name: '{c7}:new', ledger: 'USD', grant: { of: '{c7}', priority: 1 } }]);
  await client.transfer({ debitAccount: 'bank', creditAccount: '{c7}:new', amount: '900' });
  await eventually('all transfers to finish', async () => (await client.sagas()).length === 0);
  const state = await stateOf(client);
  expect(state).toMatchObject({ owners: [{}, { spendable: '100.00', grants: { length: 100 } }] });
  return {
    expectSameState: async (other) => expect(await stateOf(other)).toEqual(state),
    async expectSameAnswers(other) {
      for (const [request, first] of answers) {
        const retry = await request(other);
        expect({ id: retry.id, replayed: retry.replayed, ...answerOf(retry) }).toEqual({
          id: first.id,
          replayed: true,
          ...answerOf(first),
        });
      }
    },
  };
}
