/** The JSON and the validation of `up_to`, grants, `per_payee`, and `ledger` beside an amount. */
import { recordJson } from '../../../src/api/http/json/record-json';
import { HttpTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';
import { fetch } from './documented-fetch';

let port: SingleNodePort;
let server: HttpTestServer;
let ids = 0;

async function call(path: string, body?: object): Promise<any> {
  const response = await fetch(`${server.url}/api/v1/${path}`, body && { method: 'POST', body: JSON.stringify(body) });
  return { status: response.status, ...((await response.json()) as object) };
}

const open = (name: string, fields: object = {}) => call('accounts', { name, ...fields });
const send = (fields: object, outer: object = {}) =>
  call('transactions', {
    id: `id ${ids++}`,
    send: { amount: '1', from: [{ account: 'bank' }], to: [{ account: 'shop' }], ...fields },
    ...outer,
  });
const moved = ({ transfers, code }: any) => code ?? transfers.map(({ amount_moved }) => amount_moved).join(' ');
const REST = { account: 'shop', share: 'remaining' };
const FILLED = { account: 'debt', up_to: '0' };
const OWNER = { account: 'c7', grants: true };

beforeEach(async () => {
  port = new SingleNodePort();
  port.createUsd();
  server = await new HttpTestServer(port).listen();
  for (const name of ['bank', 'debt']) await open(name, { min_balance: null });
  for (const name of ['shop', 'c7']) await open(name);
});

afterEach(async () => {
  await server.close();
  expect(server.unexpectedErrors.errors).toEqual([]);
});

test.each<[object, string, RegExp]>([
  [{ to: [FILLED] }, 'send_invalid', /^to\[0\]\.up_to: Add .*"remaining".* send "all"\.$/],
  [{ amount: 'all', to: [FILLED, { account: 'shop', max: '1' }] }, 'send_invalid', /^to\[1\]\.max: Add .*excess\.$/],
  [{ amount: 'all', to: [{ ...FILLED, share: '100%' }] }, 'send_invalid', /^to\[0\]\.up_to: Add/],
  [{ amount: 'all', to: [{ ...FILLED, amount: '1' }] }, 'send_invalid', /^to\[0\]\.up_to: Add/],
  [{ to: [{ ...REST, up_to: '1' }] }, 'send_invalid', /^to\[0\]\.up_to: .* cannot have up_to/],
  [{ to: [FILLED, { ...REST, max: '1' }] }, 'send_invalid', /^to\[1\]\.max: .* cannot have a max/],
  [{ to: [FILLED, { ...REST, account: ' debt' }] }, 'send_invalid', /^to\[1\]\.account: .* only once/],
  [{ to: [{ account: 'debt', amount: '1' }, FILLED, REST] }, 'send_invalid', /^to\[1\]\.account: .* only once/],
  [{ to: [{ ...FILLED, up_to: '1e3' }, REST] }, 'amount_invalid', /^to\[0\]\.up_to: /],
  [{ to: [{ ...FILLED, up_to: '-0.001' }, REST] }, 'amount_precision', /^to\[0\]\.up_to: /],
  [{ to: [{ ...FILLED, share: '1%', up_to: null }, REST] }, 'amount_invalid', /up_to is null/],
  [{ from: [{ ...OWNER, max: '1' }] }, 'send_invalid', /^from\[0\]\.grants: .* have max/],
  [{ from: [OWNER, { account: 'bank', grants: true }] }, 'send_invalid', /^from\[1\]\.grants: Only one/],
])('the send %j is refused with %s', async (fields, code, message) => {
  expect(await send(fields)).toMatchObject({ code, message: expect.stringMatching(message) });
});

test('up_to may be negative, and a send of all needs no remaining destination', async () => {
  await send({ amount: '9', from: [{ account: 'debt', grants: false, max: '9' }] });
  expect(moved(await send({ amount: '5', to: [{ ...FILLED, up_to: '-6.5' }, REST] }))).toBe('2.50 2.50');
  expect(moved(await send({ amount: 'all', to: [{ ...FILLED, max: '4' }] }))).toBe('4.00');
  expect(moved(await send({ amount: 'all', to: [FILLED] }))).toBe('2.50');
});

test.each<[object, string, RegExp]>([
  [{}, 'account_name_invalid', /^grant\.of: /],
  [{ of: 'c7', expires_at: 1_900_000_000 }, 'json_invalid', /grant\.expires_at .* did you mean 2030/],
  [{ of: 'c7', expires_at: 0 }, 'json_invalid', /expires_at must not be 0/],
  [{ of: 'c7', expires_at: '0' }, 'json_invalid', /expires_at must not be 0/],
  [{ of: 'c7', expires_at: 'soon' }, 'json_invalid', /expires_at must be a time/],
  [{ of: 'c7', priority: 101 }, 'json_invalid', /priority must be .* 0 to 100/],
  [{ of: 'c7', expires: 1 }, 'field_unknown', /"expires" in grant/],
  [{ of: 'shop' }, 'grant_invalid', /owner/],
])('the terms %j are refused with %s', async (grant, code, message) => {
  const { detail = '', ...answer } = await open('c7:refused', { grant });
  expect([answer.code, answer.message + detail]).toEqual([code, expect.stringMatching(message)]);
});

test("a grant appears in its account, in its owner's balance and in the balances of a send", async () => {
  const expires_at = Date.parse('2090-06-01T00:00:00+09:00') * 1_000;
  const may = await open('c7:may', { grant: { of: 'c7', expires_at: '2090-06-01' }, time_zone: 'Asia/Tokyo' });
  expect(may).toMatchObject({ status: 201, grant: { of: 'c7', expires_at, priority: 50 } });
  expect((await open('c7:plan', { grant: { of: 'c7', expires_at: null, priority: 0 } })).grant).toEqual({
    of: 'c7',
    expires_at: null,
    priority: 0,
  });
  expect(await open('c7:old', { grant: { of: 'c7', expires_at: '2020-01-01' } })).toMatchObject({
    grant_expired: true,
  });
  for (const account of ['c7', 'c7:may', 'c7:plan', 'c7:old']) await send({ amount: '5', to: [{ account }] });
  for (const dry_run of [true, false]) {
    const { balances } = await send({ amount: '6', from: [OWNER] }, { return_balances: true, dry_run });
    expect(balances.filter((one) => 'spendable' in one)).toMatchObject([
      { account: 'c7', posted: '5.00', spendable: '9.00' },
    ]);
  }
  const balance = await call('accounts/c7/balance?grants=true');
  expect([balance.spendable, balance.grants]).toEqual([
    '9.00',
    [
      { account: 'c7:plan', expires_at: null, priority: 0, posted: '0.00', spendable: '0.00' },
      { account: 'c7:may', expires_at, priority: 50, posted: '4.00', spendable: '4.00' },
    ],
  ]);
  expect(await call('accounts/bank/balance?grants=true')).toMatchObject({ spendable: null, grants: [] });
  expect(await call('accounts/c7/balance?grants=false')).not.toHaveProperty('grants');
  for (const query of ['grants=yes', 'grants=true&before=2026-01-01'])
    expect(await call(`accounts/c7/balance?${query}`)).toMatchObject({ status: 400, code: 'query_invalid' });
});

test('an account that is no grant has no terms, and only an expired grant with money is unswept', async () => {
  const terms = { 'c7:old': '2020-01-01', 'c7:empty': '2020-01-01', 'c7:new': '2090-01-01' };
  for (const [name, expires_at] of Object.entries(terms)) await open(name, { grant: { of: 'c7', expires_at } });
  await open('c7:plain', { time_zone: 'Asia/Tokyo' });
  for (const account of ['c7', 'c7:old', 'c7:new']) await send({ to: [{ account }] });
  const list = async (query: string) =>
    (await call(`accounts?prefix=c7&${query}`)).accounts.map((one) => [one.name, 'grant' in one, one.grant_expired]);
  expect(await list('unswept=true')).toEqual([['c7:old', true, true]]);
  expect(await list('unswept=false')).toEqual([
    ['c7', false, undefined],
    ['c7:old', true, true],
    ['c7:empty', true, true],
    ['c7:new', true, undefined],
    ['c7:plain', false, undefined],
  ]);
});

test('the record of an opening has the terms as flat fields', async () => {
  const from = port.position().offset;
  await open('c7:may', { grant: { of: 'c7', expires_at: 1_900_000_000_000_000, priority: 7 } });
  await open('c7:plan', { grant: { of: 'c7' } });
  const { records } = await port.readRecords(from, Infinity, 1_000);
  const termsOf = ({ fields }: any) => Object.entries(fields).filter(([name]) => name.startsWith('grant'));
  expect(records.map((record) => Object.fromEntries(termsOf(recordJson(record))))).toEqual([
    {},
    { grant_of: 'c7', grant_expires_at: '1900000000000000', grant_priority: 7 },
    { grant_of: 'c7', grant_priority: 50 },
  ]);
});

test.each([
  ['per_payee', 'debt>shop 40.00, bank>c7 10.00'],
  ['in_order', 'debt>shop 50.00'],
  ['proportional', 'debt>shop 20.00, bank>shop 20.00, bank>c7 10.00'],
])('a capture with the division %s moves %s', async (divide, expected) => {
  const transfers = [
    { from: 'debt', to: 'shop', amount: '80', kind: 'pending' },
    { from: 'bank', to: 'shop', amount: '80', kind: 'pending' },
    { from: 'bank', to: 'c7', amount: '40', kind: 'pending' },
  ];
  await call('transactions', { id: 'job', transfers });
  await call('transactions/job/post', { id: 'capture', amount: '50', divide, keep_rest: true });
  const legs = (await call('transactions/capture')).transfers;
  expect(legs.map(({ from, to, amount_moved }) => `${from}>${to} ${amount_moved}`).join(', ')).toBe(expected);
});

test('the amount of a refund has the scale of its ledger', async () => {
  await call('ledgers', { code: 'JPY', scale: 0, auto_open: true, default_min_balance: null });
  const transfers = [
    { from: 'fx', to: 'yen', amount: '15000', ledger: 'JPY' },
    { from: 'bank', to: 'shop', amount: '100' },
  ];
  await call('transactions', { id: 'exchange', transfers });
  const refund = async (fields: object) =>
    moved(await call('transactions/exchange/reverse', { id: `id ${ids++}`, ...fields }));
  expect(await refund({ amount: '0.50', ledger: 'USD' })).toBe('75 0.50');
  expect(await refund({ amount: '0.50', ledger: 'JPY' })).toBe('amount_precision');
  expect(await refund({ amount: '0.50', ledger: 'GBP' })).toBe('accounts_must_have_the_same_ledger');
  expect(await refund({ amount: '1', ledger: '' })).toBe('accounts_must_have_the_same_ledger');
  expect(await refund({ amount: '1', ledger: 'U S' })).toBe('ledger_code_invalid');
  for (const fields of [{}, { share: '50%' }])
    expect(await refund({ ledger: 'USD', ...fields })).toBe('amount_invalid');
});
