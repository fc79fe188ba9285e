/**
 * Tests what each call allows a caller with permissions on some accounts to do, both with those accounts and with
 * others.
 */
import { type Client, Metadata, type MethodDefinition } from '@grpc/grpc-js';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { clientDefinition } from '../../src/proto/load';
import { decodeRpcStatus } from '../../src/proto/rpc-status';
import { systemClock } from '../../src/platform/environment';
import { Admission } from '../../src/security/admission';
import { Authentication } from '../../src/security/authentication';
import { Policy } from '../../src/security/permissions/policy';
import { Permissions } from '../../src/security/permissions/permissions';
import { encodePackedRows } from '../support/record-bytes';
import { call, failureOf, GrpcTestServer, HttpTestServer } from '../support/api-servers';
import { SingleNodePort } from '../support/single-node-port';
import { follow, openStream } from './grpc/streams';
import { submitCommands } from '../support/ledger-writes';

const POLICY = `
p, shop, debit/USD/shop:*, transfer
p, shop, credit/USD/*, transfer
p, shop, account/USD/shop:*, read
p, shop, account/USD/shop:*, open
p, root, *, transfer
p, root, *, read
p, root, *, open
p, root, *, consume
`;
const KEYS = new Map(['shop', 'root'].map((subject) => [subject, { subject, by: 'key' } as const]));
const LEDGER = clientDefinition('ledger.v1.Ledger');

let port: SingleNodePort;
let granted: Permissions;
let onConfirm: (() => void) | undefined;
let grpc: GrpcTestServer;
let http: HttpTestServer;
const clients: Partial<Record<'shop' | 'root', Client>> = {};
/** Account handles, in the order in which the accounts were opened. */
const [SHOP_1, SHOP_2, BANK, ALICE] = [1, 2, 3, 4];

/** A client that sends a key with every call. */
function as(who: string): Client {
  const client = grpc.client('ledger.v1.Ledger');
  const withKey = (metadata: Metadata): Metadata => {
    metadata.set('authorization', `Bearer ${who}`);
    return metadata;
  };
  for (const method of ['makeUnaryRequest', 'makeServerStreamRequest', 'makeBidiStreamRequest'] as const) {
    const make = client[method].bind(client) as (...args: unknown[]) => unknown;
    client[method] = ((...args: unknown[]) =>
      make(...args.map((arg) => (arg instanceof Metadata ? withKey(arg) : arg)))) as never;
  }
  return client;
}

const pay = (id: string, from: string, to: string, more: object = {}) => ({
  id,
  debit_account: from,
  credit_account: to,
  amount: '1.00',
  ...more,
});

type AnyMethod = MethodDefinition<any, any>;

async function ask(who: 'shop' | 'root', method: AnyMethod, request: object): Promise<any> {
  return (await call(clients[who]!, method, request)).response;
}

const shop = (method: AnyMethod, request: object): Promise<any> => ask('shop', method, request);
const root = (method: AnyMethod, request: object): Promise<any> => ask('root', method, request);

/** Returns the error that the shop gets for a request that it may not make. */
async function refusal(method: AnyMethod, request: object): Promise<string> {
  const { code, message, reason } = await failureOf(shop(method, request));
  expect([code, reason]).toEqual([7, 'NOT_PERMITTED']);
  return message;
}

async function get(path: string, who = 'shop', init: RequestInit = {}): Promise<{ status: number; body: any }> {
  const response = await fetch(`${http.url}/api/v1${path}`, { headers: { authorization: `Bearer ${who}` }, ...init });
  return { status: response.status, body: await response.json() };
}

const post = (path: string, body: object): ReturnType<typeof get> =>
  get(path, 'shop', {
    method: 'POST',
    headers: { authorization: 'Bearer shop' },
    body: JSON.stringify(body),
  });

const resultsOf = ({ results, transfers }: any): string[] =>
  (results ?? transfers).map(({ result }: any) => result.result);

describe('account permissions', () => {
  beforeEach(async () => {
    onConfirm = undefined;
    port = new SingleNodePort();
    port.createUsd({ noMinimum: true });
    granted = new Permissions(await Policy.read(POLICY));
    const authentication = new Authentication({
      tls: false,
      isRequired: () => true,
      keys: { find: (key) => KEYS.get(key) },
    });
    const admission = new Admission({
      authentication,
      policy: { permissions: () => granted, ensureCaughtUp: () => undefined, confirm: () => void onConfirm?.() },
      clock: systemClock,
      log: { warn: () => undefined },
    });
    grpc = await new GrpcTestServer(port, { admission }).listen();
    http = await new HttpTestServer(port, { admission }).listen();
    for (const who of ['shop', 'root'] as const) clients[who] = as(who);
    const accounts = ['shop:1', 'shop:2', 'bank', 'alice'].map((name) => ({ name, ledger: 'USD' }));
    await root(LEDGER.OpenAccounts, { accounts });
    await root(LEDGER.CreateTransfers, { transfers: [pay('t1', 'bank', 'shop:1'), pay('t2', 'bank', 'alice')] });
  });

  afterEach(async () => {
    await Promise.all([grpc.close(), http.close()]);
    expect(grpc.unexpectedErrors.errors).toEqual([]);
    expect(http.unexpectedErrors.errors).toEqual([]);
  });

  describe('calls in one message', () => {
    /** Returns the result of each call, or the reason why it failed. */
    async function together(method: AnyMethod, requests: object[]): Promise<string[]> {
      const stream = openStream(clients.shop!, LEDGER.BatchCalls as AnyMethod);
      const calls = requests.map((one, id) => ({ id, method: method.path, request: method.requestSerialize(one) }));
      stream.call.end({ calls });
      expect(await stream.ending()).toBe('OK');
      const results = stream.received.flatMap((message) => message.results).sort((a, b) => a.id - b.id);
      return results.map(({ status, response }) => {
        if (status.length > 0) return decodeRpcStatus(status)?.errorInfo?.reason;
        const message = method.responseDeserialize(response);
        return (message.results?.[0] ?? message).result.result;
      });
    }

    test('a send that is not permitted fails alone, and the others are written at once and in order', async () => {
      const send = (id: string, from: string, conditions: object[] = []) => ({
        id,
        amount: '1',
        from: [{ account: from }],
        to: [{ account: 'alice' }],
        labels: [{ key: 'città', value: id }],
        conditions,
      });
      const written = port.submitted.length;
      const results = await together(LEDGER.Send, [
        send('a', 'shop:2'),
        send('b', 'bank'),
        send('c', 'shop:2', [{ account: 'bank', posted_lte: '0' }]),
        send('d', 'shop:2', [{ account: 'shop:2', posted_gte: '-1' }]),
        send('e', 'shop:2', [{ account: 'shop:unknown', posted_gte: '0' }]),
      ]);
      expect(results).toEqual(['ok', 'NOT_PERMITTED', 'NOT_PERMITTED', 'condition_failed', 'condition_failed']);
      expect(port.submitted).toHaveLength(written + 1);
    });

    test("transfers are checked for each call, and reveal nothing about another caller's id", async () => {
      const calls = [
        [pay('a', 'shop:1', 'bank')],
        [pay('b', 'bank', 'shop:1')],
        [pay('t2', 'shop:1', 'bank', { balancing: true })],
        [pay('c', 'shop:1', 'bank', { amount: 'x' })],
        [],
      ];
      expect(
        await together(
          LEDGER.CreateTransfers,
          calls.map((transfers) => ({ transfers })),
        ),
      ).toEqual(['ok', 'NOT_PERMITTED', 'exists_with_different_debit_account', 'amount_invalid', 'BATCH_EMPTY']);
    });

    test('labels and conditions of transfers are authorized, also when the decisions are cached', async () => {
      await root(LEDGER.CreateTransfers, { transfers: [pay('held', 'alice', 'bank', { kind: 1 })] });
      const requests = [
        pay('a', 'shop:1', 'bank', { labels: [{ key: 'città', value: 'x' }] }),
        pay('b', 'bank', 'shop:1'),
        pay('c', 'shop:1', 'bank', { labels: [{ key: 'reconciled:bank', value: 'x' }] }),
        pay('d', 'shop:1', 'bank', { conditions: [{ account: 'bank', posted_lte: '0' }] }),
        pay('e', 'shop:1', 'bank', { group: 'g', group_conditions: [{ account: 'alice', version: 1 }] }),
        pay('held', 'shop:1', 'bank'),
      ].map((transfer) => ({ transfers: [transfer] }));
      const expected = ['ok', ...Array<string>(4).fill('NOT_PERMITTED'), 'exists_with_different_debit_account'];
      expect(await together(LEDGER.CreateTransfers, requests)).toEqual(expected);
      expect(await together(LEDGER.CreateTransfers, requests)).toEqual(expected);
    });

    test.each([false, true])(
      "a payer cannot store the payee's match (return_balances: %s)",
      async (return_balances) => {
        const options = { labels: [{ key: 'reconciled:bank', value: 'x' }], return_balances };
        const send = { id: 's', amount: '1', from: [{ account: 'shop:1' }], to: [{ account: 'bank' }], ...options };
        for (const [method, request] of [
          [LEDGER.CreateTransfers, { transfers: [pay('a', 'shop:1', 'bank', options)] }],
          [LEDGER.Send, send],
        ] as const)
          await expect(shop(method, request)).rejects.toThrow('PERMISSION_DENIED');
      },
    );

    test("a payee can store its own match on another tenant's payment, and no other label", async () => {
      await root(LEDGER.CreateTransfers, { transfers: [pay('in', 'alice', 'shop:1')] });
      const labels = [{ key: 'reconciled:shop:1', value: 'line-1' }];
      const { transfer } = await shop(LEDGER.LabelTransfer, { id: 'in', labels });
      expect(JSON.stringify(transfer)).toContain('line-1');
      for (const key of ['reconciled:alice', 'reconciled:', 'order'])
        await expect(shop(LEDGER.LabelTransfer, { id: 'in', labels, delete_labels: [key] })).rejects.toThrow(
          'PERMISSION_DENIED',
        );
    });

    test('a batch of transfers names the condition that failed', async () => {
      const stream = openStream(clients.shop!, LEDGER.SubmitBatches as AnyMethod);
      stream.call.end({
        transfers: [pay('a', 'shop:1', 'bank', { conditions: [{ account: 'shop:2', posted_gte: '5' }] })],
      });
      const [{ results }] = await stream.first(1);
      expect(results[0].result.message).toBe('The condition posted_gte 5 on the account "shop:2" was not met.');
    });

    test('a transfer is not written if its permission is withdrawn while it waits', async () => {
      const written = port.submitted.length;
      onConfirm = () => granted.change(Policy.parse(POLICY.replace('debit/USD/shop:*', 'debit/USD/shop:2')));
      expect(await together(LEDGER.CreateTransfers, [{ transfers: [pay('a', 'shop:1', 'bank')] }])).toEqual([
        'POLICY_CHANGED',
      ]);
      expect(port.submitted).toHaveLength(written);
    });
  });

  describe('transfers', () => {
    test('need permission for both the payer and the payee', async () => {
      const done = await shop(LEDGER.CreateTransfers, { transfers: [pay('a', 'shop:1', 'bank')] });
      expect(done.results[0].result.result).toBe('ok');
      const written = port.submitted.length;
      const both = [pay('b', 'shop:1', 'bank'), pay('c', 'bank', 'shop:1')];
      expect(await refusal(LEDGER.CreateTransfers, { transfers: both })).toBe(
        'shop not permitted to transfer to debit/USD/bank',
      );
      expect(port.submitted).toHaveLength(written);
    });

    test("pass the caller's subject to the node", async () => {
      await shop(LEDGER.CreateTransfers, { transfers: [pay('a', 'shop:1', 'bank')] });
      expect(port.submitted.at(-1)?.subject).toBe('shop');
    });

    test('by handle are authorized the same way, without revealing the account name', async () => {
      const by = (debit: number, credit: number) => ({
        id: 'h',
        amount: '1',
        debit_handle: debit,
        credit_handle: credit,
      });
      expect((await shop(LEDGER.CreateTransfers, { transfers: [by(SHOP_1, ALICE)] })).results[0].result.result).toBe(
        'ok',
      );
      for (const handle of [BANK, 999]) {
        expect(await refusal(LEDGER.CreateTransfers, { transfers: [by(handle, ALICE)] })).toBe(
          `shop not permitted to transfer to debit/#${handle}`,
        );
      }
    });

    test('that refer to another transfer are authorized by its accounts', async () => {
      const hold = (id: string, from: string) => pay(id, from, 'bank', { kind: 1 });
      await root(LEDGER.CreateTransfers, { transfers: [hold('mine', 'shop:1'), hold('theirs', 'alice')] });
      const settle = (id: string, pending: string) => ({ transfers: [{ id, kind: 2, pending_id: pending }] });
      expect((await shop(LEDGER.CreateTransfers, settle('p1', 'mine'))).results[0].result.result).toBe('ok');
      const unknown = await refusal(LEDGER.CreateTransfers, settle('p3', 'nothing'));
      expect(unknown).toContain('Name the accounts');
      expect(await refusal(LEDGER.CreateTransfers, settle('p2', 'theirs'))).toBe(unknown);
      // t1 paid the shop from the bank, so the shop may reverse it. The money of t2 belongs to Alice.
      const reverse = (id: string, of: string) => ({ transfers: [{ id, reverses: of }] });
      expect((await shop(LEDGER.CreateTransfers, reverse('r1', 't1'))).results[0].result.result).toBe('ok');
      expect(await refusal(LEDGER.CreateTransfers, reverse('r2', 't2'))).toBe(unknown);
      const atOnce = [hold('new', 'shop:2'), { id: 'p4', kind: 2, pending_id: 'new' }];
      expect((await shop(LEDGER.CreateTransfers, { transfers: atOnce })).results[1].result.result).toBe('ok');
    });

    test('in a packed batch are refused as a whole, and the stream continues', async () => {
      const stream = openStream(clients.shop!, LEDGER.SubmitBatches);
      const row = (id: number, debitHandle: number) => ({
        id: Buffer.alloc(16, id),
        debitHandle,
        creditHandle: ALICE,
        amount: 1n,
        userData: 0n,
        code: 0,
        flags: 0,
      });
      stream.call.write({ sequence: '1', rows: encodePackedRows([row(1, SHOP_1), row(2, BANK)]) });
      stream.call.write({ sequence: '2', rows: encodePackedRows([row(1, SHOP_1), row(2, SHOP_2)]) });
      const [refused, done] = (await stream.first(2)) as any[];
      expect(refused.error).toMatchObject({ code: 7, reason: 'NOT_PERMITTED' });
      expect(done).toMatchObject({ error: null, count: 2, refused: [] });
      stream.call.end();
      expect(await stream.ending()).toBe('OK');
    });

    test('over HTTP', async () => {
      const body = (from: string) => ({
        from,
        to: 'bank',
        amount: '0.5',
        request_id: 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11',
      });
      expect((await post('/transfers', body('alice'))).status).toBe(403);
      expect((await post('/transfers', body('shop:1'))).status).toBe(201);
      expect(
        (await post('/transactions', { id: 'g', transfers: [{ ...body('alice'), request_id: 'x' }] })).status,
      ).toBe(403);
    });
  });

  test('accounts are opened and changed only where that is permitted', async () => {
    const open = (name: string) => ({ accounts: [{ name, ledger: 'USD' }] });
    expect((await shop(LEDGER.OpenAccounts, open('shop:3'))).results[0].result.result).toBe('ok');
    expect(await refusal(LEDGER.OpenAccounts, open('bank:2'))).toContain('open to account/USD/bank:2');
    expect(await refusal(LEDGER.UpdateAccounts, { accounts: [{ account: 'bank', closed: true }] })).toContain(
      'USD/bank',
    );
    const ledgers = [{ code: 'EUR', scale: 2 }];
    expect(await refusal(LEDGER.CreateLedgers, { ledgers })).toContain('open to ledger/EUR');
    expect((await post('/accounts', { name: 'bank:2' })).status).toBe(403);
  });

  describe('reads', () => {
    test('of an account need permission for that account', async () => {
      expect((await shop(LEDGER.GetBalance, { account: 'shop:1' })).balance.posted).toBe('1.00');
      for (const method of [LEDGER.GetBalance, LEDGER.GetAccount, LEDGER.GetBalances, LEDGER.ListTransfers]) {
        const request = { account: 'bank', name: 'bank', accounts: ['shop:1', 'bank'] };
        const named = method === LEDGER.GetBalances ? { accounts: request.accounts } : request;
        expect(
          await refusal(method, { ...named, ...(method === LEDGER.ListTransfers && { accounts: undefined }) }),
        ).toBe('shop not permitted to read to account/USD/bank');
      }
      for (const path of ['', '/balance', '/statement', '/events']) {
        expect((await get(`/accounts/bank${path}`)).status).toBe(403);
      }
      expect((await get('/balances?account=shop:1&account=bank')).status).toBe(403);
    });

    test('report a missing account only if the caller could read it', async () => {
      expect((await failureOf(shop(LEDGER.GetBalance, { account: 'shop:9' }))).reason).toBe('ACCOUNT_NOT_FOUND');
      expect(await refusal(LEDGER.GetBalance, { account: 'carol' })).toContain('account/USD/carol');
    });

    test('list only the accounts that the caller may read', async () => {
      const { accounts } = await shop(LEDGER.ListAccounts, {});
      expect(accounts.map(({ account }: any) => account.name)).toEqual(['shop:1', 'shop:2']);
      const listed = await get('/accounts');
      expect(listed.body.accounts.map(({ name }: any) => name)).toEqual(['shop:1', 'shop:2']);
      expect((await get('/accounts', 'root')).body.accounts).toHaveLength(4);
    });

    test('of a transfer are allowed for either party', async () => {
      expect((await shop(LEDGER.GetTransfer, { id: 't1' })).transfer.debit_account).toBe('bank');
      for (const method of [LEDGER.GetTransfer, LEDGER.GetProof]) {
        const [foreign, unknown] = await Promise.all(['t2', 'none'].map((id) => failureOf(shop(method, { id }))));
        expect([foreign!.reason, foreign!.message]).toEqual(['TRANSFER_NOT_FOUND', unknown!.message]);
      }
      expect(await get('/transfers/t2')).toEqual(await get('/transfers/none'));
    });

    test('a dry run hides balances that the caller may not read', async () => {
      const dryRun = (from: string, to: string) => ({ transfers: [pay('d', from, to)] });
      expect((await shop(LEDGER.DryRun, dryRun('shop:1', 'shop:2'))).transfers[0].result.result).toBe('ok');
      expect(await refusal(LEDGER.DryRun, dryRun('shop:1', 'bank'))).toContain('read to account/USD/bank');
      expect(await refusal(LEDGER.DryRun, dryRun('bank', 'shop:1'))).toContain('transfer to debit/USD/bank');
    });
  });

  describe("the id of another tenant's transfer", () => {
    beforeEach(() => root(LEDGER.CreateTransfers, { transfers: [pay('held', 'alice', 'bank', { kind: 1 })] }));

    test.each([
      ['reverses', 't2', { reverses: 't2' }, 'reversed_transfer_has_different_accounts'],
      ['posts', 'held', { kind: 2, pending_id: 'held' }, 'pending_transfer_has_different_accounts'],
      ['voids', 'held', { kind: 3, pending_id: 'held' }, 'pending_transfer_has_different_accounts'],
    ])('grants no permission to a later item that %s it', async (_, id, refers, result) => {
      const request = { transfers: [pay(id, 'shop:1', 'shop:2'), { id: 'later', ...refers }] };
      const expected = ['exists_with_different_debit_account', result];
      expect(resultsOf(await shop(LEDGER.DryRun, request))).toEqual(expected);
      expect(resultsOf(await shop(LEDGER.CreateTransfers, request))).toEqual(expected);
      const { balance } = await root(LEDGER.GetBalance, { account: 'alice' });
      expect([balance.posted, balance.debits_pending]).toEqual(['1.00', '1.00']);
    });

    test.each([
      ['a reversal', 'reverses', 't2', {}],
      ['a post', 'pending_id', 'held', { kind: 2 }],
      ['a void', 'pending_id', 'held', { kind: 3 }],
      ['an adjustment', 'pending_id', 'held', { kind: 5, amount: '2.00' }],
    ])('counts as unknown for %s that names only its payer', async (_, field, foreignId, more) => {
      const refusalFor = (id: string): Promise<string> =>
        refusal(LEDGER.CreateTransfers, { transfers: [{ id: 'x', debit_account: 'shop:1', [field]: id, ...more }] });
      expect(await refusalFor(foreignId)).toBe(await refusalFor('none'));
    });

    test("supplies the payee if it paid one of the caller's accounts", async () => {
      const transfers = ['shop:2', 'shop:1'].map((name) => ({ id: name, reverses: 't1', debit_account: name }));
      const results = resultsOf(await shop(LEDGER.CreateTransfers, { transfers }));
      expect(results).toEqual(['reversed_transfer_has_different_accounts', 'ok']);
    });

    test('does not reveal the kind of that transfer unless the caller may read it', async () => {
      const named = { debit_account: 'shop:1', credit_account: 'shop:2' };
      const transfers = [
        pay('t2', 'shop:1', 'shop:2', { kind: 1 }),
        { id: 'p', kind: 2, pending_id: 't2', ...named },
        { id: 'r', reverses: 'held', ...named },
        pay('t1', 'shop:1', 'shop:2', { kind: 1 }),
      ];
      expect(resultsOf(await shop(LEDGER.CreateTransfers, { transfers }))).toEqual([
        'exists_with_different_debit_account',
        'pending_transfer_has_different_accounts',
        'reversed_transfer_has_different_accounts',
        'exists_with_different_flags',
      ]);
      expect(resultsOf(await root(LEDGER.CreateTransfers, { transfers }))[0]).toBe('exists_with_different_flags');
    });

    test('does not reveal the kind in a packed row either', async () => {
      const id = '11111111-1111-1111-1111-111111111111';
      await root(LEDGER.CreateTransfers, { transfers: [pay(id, 'alice', 'bank', { kind: 1 })] });
      const stream = openStream(clients.shop!, LEDGER.SubmitBatches);
      const row = {
        id: Buffer.alloc(16, 0x11),
        debitHandle: SHOP_1,
        creditHandle: SHOP_2,
        amount: 1n,
        userData: 0n,
        code: 0,
        flags: 0,
      };
      stream.call.end({ rows: encodePackedRows([row]) });
      const [{ refused }] = (await stream.first(1)) as any[];
      expect(refused).toMatchObject([{ result: ResultCode.EXISTS_WITH_DIFFERENT_DEBIT_ACCOUNT }]);
    });
  });

  test('a transaction that refers to its own transfer gets the same results when it is repeated', async () => {
    const posting = (group: string, amount: string) => [
      pay(`${group}-hold`, 'shop:1', 'alice', { kind: 1 }),
      { id: `${group}-post`, kind: 2, pending_id: `${group}-hold`, group },
      pay(`${group}-fee`, 'shop:1', amount === '1' ? 'bank' : 'missing', { group }),
    ];
    for (const [transfers, last] of [
      [posting('done', '1'), 'ok'],
      [posting('refused', '0'), 'credit_account_not_found'],
    ]) {
      const first = resultsOf(await shop(LEDGER.CreateTransfers, { transfers }));
      expect(first[2]).toBe(last);
      expect(resultsOf(await shop(LEDGER.CreateTransfers, { transfers }))).toEqual(first);
    }
  });

  describe('a foreign account looks like a missing one', () => {
    const patch = (name: string) =>
      get(`/accounts/${name}`, 'shop', { method: 'PATCH', body: JSON.stringify({ max_balance: '0.001' }) });
    const asks: Record<string, (name: string) => Promise<unknown>> = {
      'a balance': (account) => refusal(LEDGER.GetBalance, { account }),
      'a payment': (name) => refusal(LEDGER.CreateTransfers, { transfers: [pay('x', name, 'shop:1')] }),
      'a payment in a ledger': (name) =>
        refusal(LEDGER.CreateTransfers, { transfers: [pay('x', name, 'shop:1', { ledger: 'USD' })] }),
      'an amount with too many digits': (name) =>
        refusal(LEDGER.CreateTransfers, { transfers: [pay('x', name, 'shop:1', { amount: '0.001' })] }),
      'a refund with too many digits': (name) =>
        post('/transfers', {
          request_id: 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11',
          reverses: 't1',
          from: name,
          amount: '0.001',
        }),
      'a limit with too many digits': patch,
      'a dry run': (name) => refusal(LEDGER.DryRun, { transfers: [pay('x', 'shop:1', name, { ledger: 'USD' })] }),
    };

    test.each(Object.keys(asks))('in the refusal of %s', async (what) => {
      const missing = await asks[what]!('carol');
      await root(LEDGER.CreateLedgers, { ledgers: [{ code: 'EUR', scale: 2 }] });
      const missingInTwo = await asks[what]!('dora');
      await root(LEDGER.OpenAccounts, { accounts: [{ name: 'dora', ledger: 'EUR' }] });
      // The shop may pay any account in USD, so it learns that the name is taken in another ledger.
      if (what !== 'a dry run') expect(await asks[what]!('dora')).toEqual(missingInTwo);
      expect(JSON.stringify(missing)).toContain('not permitted');
    });

    test('when its name would be readable in another ledger', async () => {
      await root(LEDGER.CreateLedgers, { ledgers: [{ code: 'EUR', scale: 2 }] });
      const missing = await get('/accounts/shop:9');
      await root(LEDGER.OpenAccounts, { accounts: [{ name: 'shop:9', ledger: 'EUR' }] });
      expect(await get('/accounts/shop:9')).toEqual(missing);
    });

    test('except to a caller that may read a whole ledger', async () => {
      await root(LEDGER.CreateLedgers, { ledgers: [{ code: 'EUR', scale: 2 }] });
      granted = new Permissions(await Policy.read('p, shop, account/EUR/*, read'));
      expect([(await get('/accounts/alice')).status, (await get('/accounts/nobody')).status]).toEqual([403, 404]);
    });

    test('when a dry run gives its handle', async () => {
      for (const handle of [ALICE, 999]) {
        const transfers = [{ id: 'x', amount: '1', debit_handle: SHOP_1, credit_handle: handle }];
        expect(await refusal(LEDGER.DryRun, { transfers })).toMatch(
          new RegExp(`^shop not permitted to \\w+ to \\w+/#${handle}$`),
        );
      }
    });
  });

  describe('a strict chart and a closed period', () => {
    const BEFORE = 1_600_000_000_000_000;
    const late = { effective_time: String(BEFORE - 1) };
    const results = async (...transfers: object[]) => resultsOf(await shop(LEDGER.CreateTransfers, { transfers }));

    beforeEach(async () => {
      granted.change(await Policy.read(POLICY.replace('credit/USD/*', 'credit/USD/shop:*')));
      await root(LEDGER.OpenAccounts, { accounts: [{ name: 'other:1', ledger: 'USD' }] });
      await root(LEDGER.CreateTransfers, { transfers: [pay('held', 'alice', 'other:1', { kind: 1 })] });
      const entry = { type: 'asset', autoOpen: true, defaultMinBalance: 0n, defaultMaxBalance: undefined } as const;
      await submitCommands(
        port.backend.ledger,
        [
          { kind: 'set_chart', ledger: 'USD', strict: true, entries: [{ pattern: 'other:*', ...entry }], revision: 0 },
          { kind: 'close_period', ledger: 'USD', before: BEFORE, salt: Buffer.alloc(32) },
        ],
        { subject: 'root', timeoutMs: 60_000 },
      );
    });

    test("refuse the caller's own transfers with their results", async () => {
      const transfers = [pay('a', 'shop:1', 'shop:typo', { ledger: 'USD' }), pay('b', 'shop:1', 'shop:2', late)];
      expect(await results(...transfers)).toEqual(['account_not_in_chart', 'period_closed']);
    });

    test('do not reveal whether a foreign account exists or is in the chart', async () => {
      const more = { ledger: 'USD', ...late };
      const refusalsFor = async (name: string) => {
        const send = { id: 's', amount: '1', from: [{ account: name }], to: [{ account: 'shop:1' }], ...more };
        const messages = [
          await refusal(LEDGER.CreateTransfers, { transfers: [pay('x', name, 'shop:1', more)] }),
          await refusal(LEDGER.CreateTransfers, { transfers: [pay('x', 'shop:1', name, more)] }),
          await refusal(LEDGER.DryRun, { transfers: [pay('x', 'shop:1', name, more)] }),
          await refusal(LEDGER.OpenAccounts, { accounts: [{ name, ledger: 'USD' }] }),
          await refusal(LEDGER.Send, send),
        ];
        return messages.map((message) => message.replaceAll(name, 'NAME'));
      };
      const existing = await refusalsFor('other:1');
      for (const missing of ['other:2', 'uncharted']) expect(await refusalsFor(missing)).toEqual(existing);
    });

    test('do not reveal the kind or the state of a foreign transfer', async () => {
      const own = { debit_account: 'shop:1', credit_account: 'shop:2', ...late };
      for (const id of ['held', 't2']) {
        expect(await results({ id: 'p', kind: 2, pending_id: id, ...own }, { id: 'r', reverses: id, ...own })).toEqual([
          'pending_transfer_has_different_accounts',
          'reversed_transfer_has_different_accounts',
        ]);
      }
    });
  });

  test('changing an account shows its balance only with the permission to read it', async () => {
    const close = () => get('/accounts/alice', 'shop', { method: 'PATCH', body: '{"closed": false}' });
    granted.change(await Policy.read('p, shop, *, open'));
    expect((await close()).body).toEqual(expect.not.objectContaining({ balance: expect.anything() }));
    granted.change(await Policy.read('p, shop, *, open\np, shop, *, read'));
    expect((await close()).body.balance.posted).toBe('1.00');
  });

  test('a caller who may not read an account gets back only the labels and data that it sent', async () => {
    const write = async (who: 'shop' | 'root', method: string, path: string, body: object): Promise<unknown[]> => {
      const { labels, metadata, user_data } = (await get(path, who, { method, body: JSON.stringify(body) })).body;
      return [labels, metadata, user_data];
    };
    granted.change(await Policy.read(`${POLICY}p, shop, *, open`));
    const opening = { name: 'bob', labels: { tier: '1' }, metadata: 'aGk=', user_data: '7' };
    await write('root', 'POST', '/accounts', opening);
    await write('root', 'PATCH', '/accounts/bob', { labels: { tier: '2', risk: 'high' } });
    expect(await write('shop', 'POST', '/accounts', opening)).toEqual([{ tier: '1' }, 'aGk=', '7']);
    const change = { labels: { seen: 'yes', tier: null } };
    expect(await write('shop', 'PATCH', '/accounts/bob', change)).toEqual([{ seen: 'yes' }, '', '0']);
    expect(await write('root', 'PATCH', '/accounts/bob', change)).toEqual([{ risk: 'high', seen: 'yes' }, 'aGk=', '7']);
  });

  test.each(['*', 'debit/USD/*'])(
    'a refused dry run names no account to a caller with transfer on %s',
    async (object) => {
      const transfers = [pay('paid', 'bank', 'alice', { group: 'order' })];
      await root(LEDGER.CreateTransfers, { transfers });
      const dryRun = () =>
        get('/transactions/order/reverse', 'shop', { method: 'POST', body: '{"id": "r", "dry_run": true}' });
      const policy = `${POLICY}p, shop, ${object}, transfer`;
      granted.change(await Policy.read(policy));
      expect((await dryRun()).body).toEqual({
        code: 'not_permitted',
        message: expect.not.stringMatching(/bank|alice/),
      });
      granted.change(await Policy.read(`${policy}\np, shop, account/USD/*, read`));
      expect((await dryRun()).body.result).toBe('ok');
    },
  );

  test('a payment opens a new account unless the policy gives its name to another caller', async () => {
    await root(LEDGER.CreateLedgers, {
      ledgers: [{ code: 'PTS', scale: 0, auto_open: true, default_no_min_balance: true }],
    });
    granted.change(
      await Policy.read(
        `${POLICY}p, shop, debit/PTS/shop:*, transfer\np, shop, credit/PTS/*, transfer\np, other, account/USD/other:*, open`,
      ),
    );
    const points = (to: string) => ({
      transfers: [pay(`to ${to}`, 'shop:points', to, { ledger: 'PTS', amount: '1' })],
    });
    expect(resultsOf(await shop(LEDGER.CreateTransfers, points('customer:1')))).toEqual(['ok']);
    expect(await refusal(LEDGER.CreateTransfers, points('other:1'))).toContain(
      'open to account/PTS/other:1. The payment would open',
    );
    await root(LEDGER.OpenAccounts, { accounts: [{ name: 'other:1', ledger: 'PTS' }] });
    expect(resultsOf(await shop(LEDGER.CreateTransfers, points('other:1')))).toEqual(['ok']);
  });

  describe('events', () => {
    const idsOf = async (query: string): Promise<string[]> =>
      (await get(`/events${query}`)).body.events.map(({ data }) => data.id ?? data.name);

    test('show only readable accounts and transfers, and a filter does not reveal the others', async () => {
      const group = { group: 'order' };
      await root(LEDGER.CreateTransfers, {
        transfers: [
          pay('fee', 'bank', 'alice', group),
          pay('price', 'bank', 'shop:1', group),
          pay('lost', 'alice', 'nobody'),
        ],
      });
      expect(await idsOf('')).toEqual(['shop:1', 'shop:2', 't1', 'order']);
      expect(await idsOf('?account=alice')).toEqual([]);
      expect(JSON.stringify(await get('/events'))).not.toMatch(/alice|fee/);
    });

    test('a named consumer, which gets all events, needs more than the permission to read', async () => {
      const member = openStream(clients.shop!, clientDefinition('log.v1.Log').JoinConsumer);
      member.call.write({ consumer: 'mailer', filter: { types: [2], accounts: ['shop:1'] } });
      expect(await member.ending()).toMatchObject({ reason: 'NOT_PERMITTED' });
    });

    test('a stream follows the current policy', async () => {
      const stream = follow(clients.shop!, clientDefinition('ledger.v1.Events').WatchEvents, { after: 'latest' });
      await stream.first(1);
      granted.change(await Policy.read('p, shop, account/USD/shop:2, read\np, root, *, transfer'));
      await root(LEDGER.CreateTransfers, {
        transfers: [pay('hidden', 'bank', 'shop:1'), pay('shown', 'bank', 'shop:2')],
      });
      await stream.first(2);
      granted.change(await Policy.read('p, root, *, transfer'));
      expect(await stream.ending()).toMatchObject({ reason: 'NOT_PERMITTED' });
      expect(stream.received.flatMap(({ events }) => events.map(({ transfer }) => transfer!.id))).toEqual(['shown']);
    });
  });

  describe('a changed policy', () => {
    test('ends a watch', async () => {
      const stream = follow(clients.shop!, LEDGER.WatchBalances, { accounts: ['shop:1'] });
      await stream.first(1);
      granted.change(await Policy.read('p, root, *, transfer'));
      await root(LEDGER.CreateTransfers, { transfers: [pay('later', 'bank', 'shop:1')] });
      expect(await stream.ending()).toMatchObject({ code: 7, reason: 'NOT_PERMITTED' });
      expect(stream.received).toHaveLength(1);
    });

    test('ends streams that have nothing to send', async () => {
      const watch = follow(clients.shop!, LEDGER.WatchBalances, { accounts: ['shop:1'] });
      const records = follow(clients.root!, clientDefinition('log.v1.Log').ConsumeStream, { offset: 0 });
      const events = await fetch(`${http.url}/api/v1/records/events`, { headers: { authorization: 'Bearer root' } });
      await Promise.all([watch.first(1), records.first(6)]);
      granted.change(await Policy.read('p, shop, account/USD/shop:2, read\np, root, stream/orders, consume'));
      for (const stream of [watch, records]) expect(await stream.ending()).toMatchObject({ reason: 'NOT_PERMITTED' });
      expect(await events.text()).toContain('"code":"not_permitted"');
    });

    test('ends a stream of batches', async () => {
      const stream = openStream(clients.shop!, LEDGER.SubmitBatches);
      granted.change(await Policy.read('p, root, *, transfer'));
      stream.call.write({ sequence: '1', rows: Buffer.alloc(64) });
      expect(await stream.ending()).toMatchObject({ code: 7, reason: 'NOT_PERMITTED' });
    });
  });

  test('a caller can ask whether it may make a payment, and both accounts are checked', async () => {
    const may = async (from: string, to: string, ledger = 'USD') =>
      (await get(`/access?${new URLSearchParams({ ledger, from, to }).toString()}`)).body.transfer;
    expect(await may('shop:1', 'alice')).toBe(true);
    expect(await may('alice', 'shop:1')).toBe(false);
    expect(await may('shop:1', 'alice', 'EUR')).toBe(false);
  });

  describe('money flows', () => {
    const order = (from: string[], more: object = {}) => ({
      id: 'order',
      amount: '0.60',
      from: from.map((account) => ({ account })),
      to: [
        { account: 'shop:2', share: '1/2' },
        { account: 'alice', share: 'remaining' },
      ],
      ...more,
    });

    test('a send needs every source, also one that it would not use, and a condition needs `read`', async () => {
      expect(await refusal(LEDGER.Send, order(['shop:1', 'bank']))).toContain('bank');
      expect(await refusal(LEDGER.Send, order(['shop:1'], { dry_run: true }))).toContain('alice');
      const conditions = [{ account: 'alice', posted_gte: '1' }];
      expect(await refusal(LEDGER.Send, order(['shop:1'], { conditions }))).toContain('alice');
      expect(
        await refusal(LEDGER.CreateTransfers, { transfers: [pay('t3', 'shop:1', 'alice', { conditions })] }),
      ).toContain('alice');
      expect((await shop(LEDGER.Send, order(['shop:1']))).result.result).toBe('ok');
    });

    test('a refund of a transaction needs the accounts that it debits', async () => {
      await shop(LEDGER.Send, order(['shop:1']));
      expect(await refusal(LEDGER.ReverseTransaction, { id: 'refund', transaction: 'order' })).not.toContain('alice');
      expect((await root(LEDGER.ReverseTransaction, { id: 'refund', transaction: 'order' })).result.result).toBe('ok');
    });

    test('a transaction shows only the transfers that the caller may read, and a foreign one is not found', async () => {
      await root(LEDGER.Send, order(['bank']));
      expect(await shop(LEDGER.GetTransaction, { id: 'order' })).toMatchObject({
        totals: { posted: '0.30' },
        transfers: [{}],
      });
      await root(LEDGER.Send, order(['bank'], { id: 'foreign', to: [{ account: 'alice' }] }));
      for (const id of ['foreign', 'unknown']) {
        expect((await failureOf(shop(LEDGER.GetTransaction, { id }))).reason).toBe('TRANSACTION_NOT_FOUND');
        expect((await failureOf(shop(LEDGER.ReverseTransaction, { id: 'r', transaction: id }))).reason).toBe(
          'TRANSACTION_NOT_FOUND',
        );
      }
    });

    test('labels can be changed only by a caller who could make the transfer', async () => {
      const labels = [{ key: 'seen', value: 'yes' }];
      await shop(LEDGER.CreateTransfers, { transfers: [pay('t3', 'shop:1', 'alice')] });
      expect((await shop(LEDGER.LabelTransfer, { id: 't3', labels })).transfer.labels).toEqual(labels);
      await refusal(LEDGER.LabelTransfer, { id: 't1', labels });
      expect((await failureOf(shop(LEDGER.LabelTransfer, { id: 't2', labels }))).reason).toBe('TRANSFER_NOT_FOUND');
    });
  });
});
