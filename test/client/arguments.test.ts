import { LedgerClient, packTransfers } from '../../src/client';
import { InMemoryCluster } from './in-memory-cluster';

let cluster;
let client;

beforeAll(async () => {
  cluster = await InMemoryCluster.start(1);
  client = await cluster.connect();
  await client.openAccounts([
    { name: 'Alice', ledger: 'USD', minBalance: null },
    { name: 'Bob', ledger: 'USD' },
  ]);
  await client.transfer({ id: 'done', debitAccount: 'Alice', creditAccount: 'Bob', amount: '5' });
  await client.hold({ id: 'held', debitAccount: 'Alice', creditAccount: 'Bob', amount: '5' });
});

afterAll(async () => {
  await client.close();
  await cluster.close();
  expect(cluster.unexpectedErrors).toEqual([]);
});

const pay = { debitAccount: 'Alice', creditAccount: 'Bob', amount: '1' };
const list = (transfer) => client.transfers([pay, pay, transfer]);

/** Each case has an invalid call, the field that the error names, and part of the expected message. */
const REFUSED = [
  // Unknown fields. Ignoring one would make a different transfer than the caller intended.
  [() => client.transfer({ ...pay, pending: true }), 'transfer.pending', 'hold()'],
  [() => client.transfer({ ...pay, idempotencyKey: 'k' }), 'transfer.idempotencyKey', 'Did you mean id?'],
  [() => client.transfer({ ...pay, request_id: 'k' }), 'transfer.request_id', 'Did you mean id?'],
  [() => client.hold({ ...pay, expiresIn: 5 }), 'transfer.expiresIn', 'Did you mean timeoutMs?'],
  [() => client.post('held', { ammount: '1' }), 'transfer.ammount', 'Did you mean amount?'],
  [() => client.reverse('done', { Amount: '1' }), 'transfer.Amount', 'Did you mean amount?'],
  [() => client.transfer({ ...pay, hold: true }), 'transfer.hold', 'is not a field'],
  [() => client.transfer({ ...pay, transaction: 'sale' }), 'transfer.transaction', 'is not a field'],
  [() => client.openAccounts([{ name: 'x', ledger: 'USD', closed: true }]), 'accounts[0].closed', 'is not a field'],
  [() => client.void('held', { note: 'x' }), 'transfer.note', 'is not a field of a transfer'],
  [() => list({ ...pay, ammount: '1' }), 'transfers[2].ammount', 'Did you mean amount?'],
  [() => client.transaction({ dryRun: true, transfers: [pay] }), 'transaction.dryRun', 'dryRun()'],
  [() => client.transaction({ transfers: [{ ...pay, pending: true }] }), 'transaction.transfers[0].pending', 'hold()'],
  [() => client.dryRun({ transfer: [pay] }), 'items.transfer', 'Did you mean transfers?'],
  [
    () => client.openAccounts([{ name: 'x', ledger: 'USD', min_balance: null }]),
    'accounts[0].min_balance',
    'minBalance',
  ],
  [() => client.updateAccounts([{ name: 'Bob', closed: true }]), 'changes[0].name', 'Did you mean account?'],
  [() => client.createLedgers([{ code: 'EUR', scale: 2, autoopen: true }]), 'ledgers[0].autoopen', 'autoOpen'],
  [() => client.transfer(pay, { timeout: 5 }), 'options.timeout', 'Did you mean timeoutMs?'],
  [() => client.balance('Bob', { asOf: 5 }), 'options.asOf', 'not a field'],
  [() => client.balances(['Bob'], { at: { offset: 1 } }), 'options.at', 'not a field'],
  [() => client.listTransfers({ acount: 'Bob' }), 'options.acount', 'Did you mean account?'],
  [() => client.listAccounts({ limit: 5 }), 'options.limit', 'not a field'],
  [() => client.produce('x', { idempotent: true }), 'options.idempotent', 'not a field'],
  [
    () => LedgerClient.connect({ addresses: ['a:1'], timeoutMS: 5, refusals: 'return' }),
    'options.timeoutMS',
    'Did you mean timeoutMs?',
  ],
  // Text fields must be strings, and ids and names must not be empty.
  [() => client.transfer({ ...pay, amount: 10 }), 'transfer.amount', 'must be text, such as "0.50"'],
  [() => client.transaction({ transfers: [{ ...pay, amount: 2 ** 53 }] }), 'transaction.transfers[0].amount', 'text'],
  [() => client.transfer({ ...pay, id: 7 }), 'transfer.id', 'not the number 7'],
  [() => client.transfer({ ...pay, id: '' }), 'transfer.id', 'not an empty text'],
  [() => client.transaction({ id: '', transfers: [pay] }), 'transaction.id', 'not an empty text'],
  [() => client.reverse('', pay), 'id', 'not an empty text'],
  [() => client.reverse(undefined, pay), 'id', 'not undefined'],
  [() => client.post(''), 'pendingId', 'not an empty text'],
  [() => client.post('held', { amount: '' }), 'transfer.amount', 'is empty'],
  [() => client.void(null), 'pendingId', 'not null'],
  [() => client.getTransfer(''), 'id', 'not an empty text'],
  [() => client.balance(5), 'name', 'not the number 5'],
  [() => client.transfer({ ...pay, metadata: 'text' }), 'transfer.metadata', 'Buffer.from(text)'],
  [
    () => client.transaction({ transfers: [{ ...pay, metadata: 'text' }] }),
    'transaction.transfers[0].metadata',
    'bytes',
  ],
  [() => client.openAccounts([{ name: 'x', ledger: 'USD', metadata: 'text' }]), 'accounts[0].metadata', 'bytes'],
  [() => client.transfer({ ...pay, debitAccount: 'A\ud800' }), 'transfer.debitAccount', 'well-formed'],
  [() => client.openAccounts([{ name: 'A\ud800', ledger: 'USD' }]), 'accounts[0].name', 'well-formed'],
  // Numbers and flags.
  [() => client.transfer({ ...pay, code: -1 }), 'transfer.code', 'whole number'],
  [() => client.transfer({ ...pay, userData: 2n ** 64n }), 'transfer.userData', 'whole number'],
  [() => client.transfer({ ...pay, balancing: 'yes' }), 'transfer.balancing', 'true or false'],
  [() => client.transfer({ ...pay, kind: 'PENDING' }), 'transfer.kind', 'plain, pending, post, void or adjust'],
  [() => client.createLedgers([{ code: 'EUR', scale: 2.5 }]), 'ledgers[0].scale', 'whole number'],
  [() => client.createLedgers([{ code: 'EUR' }]), 'ledgers[0].scale', 'is missing'],
  [() => client.balance('Bob', { consistency: 'strong' }), 'options.consistency', 'linearizable'],
  [() => client.balance('Bob', { consistency: {} }), 'options.consistency', 'exactly one of'],
  [() => client.balance('Bob', { at: { offset: 1, time: 1 } }), 'options.at', 'exactly one of'],
  [() => client.consume('5'), 'offset', 'whole number'],
  // The wrong kind of object.
  [() => client.post('held', Promise.resolve({ amount: '1' })), 'transfer', 'an object of class Promise'],
  [() => client.transfers(pay), 'transfers', 'must be a list'],
  [() => client.transfers([pay, undefined]), 'transfers[1]', 'not undefined'],
  [() => client.transfer(), 'transfer', 'not undefined'],
  [() => client.hold({ ...pay, kind: 'plain' }), 'transfer.kind', 'hold() makes it "pending"'],
  [() => client.post('held', { pendingId: 'other' }), 'transfer.pendingId', 'post() makes it "held"'],
];

test.each(REFUSED)('%s is refused by name, and nothing is sent', async (call, field, words) => {
  const [api] = cluster.apis;
  const before = [api.writes, api.reads];
  const refusal = await call().catch((error) => error);
  expect(refusal).toMatchObject({ code: 'INVALID_ARGUMENT', outcomeUnknown: false, details: { field } });
  expect(refusal.message).toContain(words);
  expect([api.writes, api.reads]).toEqual(before);
});

test('streams refuse invalid arguments at the call', () => {
  expect(() => client.consumeStream(0, { filter: { account: ['Bob'] } })).toThrow('options.filter.account');
  expect(() => client.watchBalances('Bob')).toThrow('names must be a list');
});

test('packed transfers are validated like other transfers', () => {
  const id = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11';
  const row = { id, debitHandle: 1, creditHandle: 2n, amountMinor: 50n };
  expect(() => packTransfers([{ ...row, amountMinor: 50 }])).toThrow('transfers[0].amountMinor must be a bigint');
  expect(() => packTransfers([{ ...row, amount: '0.50' }])).toThrow('Did you mean amountMinor?');
  expect(packTransfers([{ ...row, userData: 7 }])).toEqual(packTransfers([{ ...row, userData: 7n }]));
});

describe('values that the client returns can be passed back', () => {
  const repeat = { result: 'ok', replayed: true };

  test('a transfer of each kind is replayed', async () => {
    await client.transfer({ ...pay, id: 'v-plain', code: 7, metadata: Buffer.from('x'), effectiveTime: 1.7e15 });
    await client.transfer({ id: 'v-all', debitAccount: 'Bob', creditAccount: 'Alice', amount: '999', balancing: true });
    for (const id of ['v-h1', 'v-h2', 'v-h3']) await client.hold({ ...pay, id, timeoutMs: 3_600_000 });
    await client.post('v-h1', { id: 'v-post' });
    await client.post('v-h2', { id: 'v-part', amount: '0.5' });
    await client.void('v-h3', { id: 'v-void' });
    await client.reverse('v-post', { id: 'v-back' });
    for (const id of ['v-plain', 'v-all', 'v-h1', 'v-post', 'v-part', 'v-void', 'v-back']) {
      const view = await client.getTransfer(id);
      const { amount, creditAccount, debitAccount, kind, pendingId, reverses } = view;
      expect(await client.transfer(view)).toMatchObject({ id, ...repeat });
      expect((await client.dryRun({ transfers: [view] })).transfers).toMatchObject([repeat]);
      if (['v-plain', 'v-all', 'v-h1'].includes(id)) continue;
      const fields = { id, amount, creditAccount, debitAccount, kind, pendingId, reverses };
      expect(await client.transfer(fields)).toMatchObject({ id, ...repeat });
    }
    expect(await client.post('v-h1', await client.getTransfer('v-post'))).toMatchObject(repeat);
    expect(await client.void('v-h3', await client.getTransfer('v-void'))).toMatchObject(repeat);
  });

  test('the transfers of a transaction are replayed, together and alone', async () => {
    const outcome = await client.transaction({ id: 'v-sale', transfers: [pay, pay] });
    const transfers = await Promise.all(outcome.transfers.map(({ id }) => client.getTransfer(id)));
    expect(await client.transaction({ ...outcome, transfers })).toMatchObject(repeat);
    expect(await client.transfers(transfers)).toMatchObject([repeat, repeat]);
  });

  test('an account is replayed, even without a minimum, and can be changed', async () => {
    const { account } = await client.account('Alice');
    expect(await client.openAccounts([account])).toMatchObject([repeat]);
    expect(await client.updateAccounts([{ ...account, maxBalance: '1000000' }])).toMatchObject([{ result: 'ok' }]);
    expect((await client.account('Alice')).account).toEqual({ ...account, maxBalance: '1000000.00' });
  });

  test('null counts as omitted, as in database rows', async () => {
    const row = { ...pay, id: null, ledger: null, code: null, metadata: null, pendingId: null };
    expect(await client.transfer(row, { timeoutMs: null })).toMatchObject({ result: 'ok' });
    expect(await client.transaction({ transfers: [row] })).toMatchObject({ result: 'ok' });
  });
});

describe('accepted argument forms', () => {
  const done = { result: 'ok' };

  test('a field that is undefined counts as omitted, even an unknown one', async () => {
    const { amount, ...accounts } = pay;
    const sparse = { ...accounts, amount, id: undefined, metadata: undefined, note: undefined };
    expect(await client.transfer(sparse, { timeoutMs: undefined })).toMatchObject(done);
    expect(await client.transaction({ id: undefined, transfers: [sparse] })).toMatchObject(done);
  });

  test('a class instance with extra fields and accessors', async () => {
    class Payment {
      debitAccount = 'Alice';
      creditAccount = 'Bob';
      createdAt = new Date();
      #cents = 150;
      get amount() {
        return (this.#cents / 100).toFixed(2);
      }
      describe() {
        return 'a payment';
      }
    }
    expect(await client.transfer(new Payment())).toMatchObject({ ...done, amountMoved: '1.50' });
    expect(await client.hold(new Payment())).toMatchObject({ ...done, amountHeld: '1.50' });
    expect(await client.transaction({ transfers: [new Payment()] })).toMatchObject(done);
    // An extra field is rejected if it looks like a misspelling of a field that the object lacks.
    class Refund {
      ammount = '1';
    }
    await expect(client.reverse('done', new Refund())).rejects.toThrow('Did you mean amount?');
  });

  test('bigint integers, any kind of byte array, and an infinite timeout', async () => {
    const numbers = { userData: 2n ** 64n - 1n, effectiveTime: 1_700_000_000_000_000n, metadata: new Uint8Array(3) };
    expect(await client.transfer({ ...pay, ...numbers }, { timeoutMs: Infinity })).toMatchObject(done);
  });

  test('one options object for all calls', async () => {
    const options = { timeoutMs: 60_000, consistency: 'linearizable', signal: new AbortController().signal };
    expect(await client.transfer(pay, options)).toMatchObject(done);
    expect(await client.balance('Bob', options)).toMatchObject({ account: 'Bob' });
    expect(await client.logRange(options)).toMatchObject({ firstOffset: 0 });
  });
});
