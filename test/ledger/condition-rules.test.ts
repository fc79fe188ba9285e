/** Every kind of condition, at its boundary, on every party of every kind of request and state of a hold. */
import { formatMinor } from '../../src/ledger/commands/amounts';
import { type Command } from '../../src/ledger/commands/commands';
import { type Condition, CONDITION_TESTS, type ConditionTest } from '../../src/ledger/commands/conditions';
import { resultName } from '../../src/ledger/commands/result-codes';
import { type SplitRequest } from '../../src/ledger/commands/split-command';
import { TransferFlag } from '../../src/ledger/codecs/transfer-fields';
import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { encodeValues, RecordType } from '../../src/log/chunk';
import {
  adjust,
  createLedger,
  decodeRows,
  EXPIRE,
  LedgerUnderTest,
  openAccount,
  pending,
  post,
  reversal,
  transfer,
  voids,
} from './ledger-under-test';
import { recordsOf, sendOf } from './money-flows/flow-drawer';

type Draft = Omit<Condition, 'number'>;

const PAYMENT = { id: 'request', from: 'payer', to: 'payee', amount: '3' };
const ON_HOLD = { id: 'request', to: 'hold' };
const having = (command: Command, fields: object): Command => ({ ...command, ...fields });

/** No two totals, limits or versions are equal, so a condition that reads the wrong one gets another result. */
function prepared(...earlier: Command[]): LedgerUnderTest {
  const ledger = new LedgerUnderTest();
  ledger.do(
    ...['JPY', 'KRW'].map((code) => createLedger(code, { scale: 0 })),
    createLedger('USD', { autoOpen: true, min: -900n }),
    openAccount('bank', { min: 'none' }),
    ...Object.entries({ payer: '-7', payee: '-11', other: '-13' }).map(([name, min]) =>
      openAccount(name, { min, max: '200' }),
    ),
    transfer({ id: 'funds', from: 'bank', to: 'payer', amount: '100' }),
    transfer({ id: 'paid', from: 'payer', to: 'payee', amount: '17' }),
    pending({ id: 'a', from: 'payer', to: 'other', amount: '1.25' }),
    pending({ id: 'b', from: 'payee', to: 'bank', amount: '2.5' }),
    pending({ id: 'c', from: 'other', to: 'payer', amount: '0.75' }),
    pending({ id: 'hold', from: 'payer', to: 'payee', amount: '10', timeoutMs: 1_000 }),
  );
  if (earlier.includes(EXPIRE)) ledger.wait(2_000_000);
  if (earlier.length > 0) ledger.do(...earlier);
  return ledger;
}

/** Returns the result without keeping it, and the number of the failed condition if there is one. */
function tried(ledger: LedgerUnderTest, request: Command | SplitRequest, ...drafts: Draft[]): string {
  const conditions = drafts.map((draft, i) => ({ ...draft, number: i + 1 }));
  const commands = 'kind' in request ? [having(request, { conditions })] : recordsOf({ ...request, conditions });
  const payload = encodeValues(RecordType.Ledger, commands.map(encodeCommand));
  const rows = ledger.state.dryRun(ledger.time, payload, decodeRows);
  const row = rows.find(({ result }) => resultName(result) !== 'linked_transfer_failed')!;
  return `${resultName(row.result)} ${row.condition || ''}`.trim();
}

function expectExactBounds(start: () => LedgerUnderTest, request: Command | SplitRequest, accounts: string[]): void {
  const [before, after] = [start(), start()];
  expect(after.results(...('kind' in request ? [request] : recordsOf(request)))[0]).toBe('ok');
  const results = accounts.flatMap((account) => {
    const { posted, debitsPending, available } = after.balance(account);
    const exact: Record<ConditionTest, bigint> = {
      version: BigInt(before.state.reader.account(account) ? before.balance(account).version : 0),
      available_gte: available ?? posted - debitsPending,
      posted_gte: posted,
      posted_lte: posted,
      posted_less_holds_gte: posted - debitsPending,
    };
    return CONDITION_TESTS.map((test) => {
      const values = [-1n, 0n, 1n].map((step) => formatMinor(exact[test] + step, test === 'version' ? 0 : 2));
      return [account, test, ...values.map((value) => tried(before, request, { account, test, value }))];
    });
  });
  const failsIf = (fails: boolean): string => (fails ? 'condition_failed 1' : 'ok');
  const expected = accounts.flatMap((account) =>
    CONDITION_TESTS.map((test) => [
      account,
      test,
      failsIf(!test.endsWith('gte')),
      'ok',
      failsIf(test !== 'posted_lte'),
    ]),
  );
  expect(results).toEqual(expected);
}

const PARTIES = ['payer', 'payee', 'other'];
const halves = ['payee', 'other'].map((account) => ({ account, amount: undefined, share: '1/2' }));
const sendFrom = (max: string | undefined, amount: string | undefined): SplitRequest => ({
  ...sendOf('', '', ''),
  order: { action: 'send', sources: [{ account: 'payer', max }], destinations: halves, isPending: false, timeoutMs: 0 },
  amount,
});

test.each<[string, Command | SplitRequest]>([
  ['a payment', transfer(PAYMENT)],
  ['a balancing payment', transfer({ ...PAYMENT, amount: '150', flags: TransferFlag.BALANCING })],
  ['a new hold', pending(PAYMENT)],
  ['a balancing hold', pending({ ...PAYMENT, amount: '150', flags: TransferFlag.BALANCING })],
  ['a reversal', reversal({ id: 'request', to: 'paid', amount: '3' })],
  ['a post', post(ON_HOLD)],
  ['a post of a part', post({ ...ON_HOLD, amount: '3' })],
  ['a post that keeps the rest', having(post({ ...ON_HOLD, amount: '3' }), { keepRest: true })],
  ['a forced post above the hold', having(post({ ...ON_HOLD, amount: '14' }), { force: true, keepRest: true })],
  ['a void', voids(ON_HOLD)],
  ['a void that keeps the rest', having(voids({ ...ON_HOLD, amount: '3' }), { keepRest: true })],
  ['a higher adjustment', adjust({ ...ON_HOLD, amount: '14' })],
  ['a lower adjustment', adjust({ ...ON_HOLD, amount: '3' })],
  ['a send with two legs', sendFrom(undefined, '3')],
  ['a send without legs', sendFrom('0', undefined)],
])('conditions see the exact balances after %s', (_, request) => {
  expectExactBounds(prepared, request, PARTIES);
});

describe.each<[string, () => LedgerUnderTest]>([
  ['open', prepared],
  ['partly posted', () => prepared(having(post({ id: 'part', to: 'hold', amount: '4' }), { keepRest: true }))],
  ['posted', () => prepared(post({ id: 'end', to: 'hold', amount: '4' }))],
  ['voided', () => prepared(voids({ id: 'end', to: 'hold' }))],
  ['expired', () => prepared(EXPIRE)],
  ['overdue, but not released', () => Object.assign(prepared(), { time: 5_000_000 })],
])('with a hold that is %s', (_, start) => {
  test.each([false, true])('conditions see the exact balances after a forced post (keep_rest: %s)', (keepRest) => {
    expectExactBounds(start, having(post({ ...ON_HOLD, amount: '3' }), { force: true, keepRest }), ['payer', 'payee']);
  });
});

test('conditions see the accounts that a transfer opens, and fail on any other missing account', () => {
  const request = transfer({ ...PAYMENT, from: 'new payer', to: 'new payee', ledger: 'USD' });
  expectExactBounds(prepared, request, ['new payer', 'new payee']);
  for (const one of [request, transfer(PAYMENT), sendFrom('0', undefined)])
    expect(tried(prepared(), one, { account: 'nobody', test: 'version', value: '0' })).toBe('condition_failed 1');
});

test('a condition has the scale of its own account, and its value may have more digits', () => {
  const ledger = prepared(openAccount('mint', { ledger: 'JPY', min: 'none' }), openAccount('yen', { ledger: 'JPY' }));
  ledger.transfer({ id: 'yen', from: 'mint', to: 'yen', amount: '5' });
  const passes = (account: string, value: string): boolean =>
    tried(ledger, transfer(PAYMENT), { account, test: 'posted_gte', value }) === 'ok';
  expect(['5', '4.999', '5.001', '6'].map((value) => passes('yen', value))).toEqual([true, true, false, false]);
  expect(['20', '20.000', '20.001', '21'].map((value) => passes('payee', value))).toEqual([true, true, false, false]);
});

test('without a minimum, what is available counts from zero', () => {
  expectExactBounds(prepared, pending({ ...PAYMENT, from: 'bank' }), ['bank']);
});

describe('of several conditions', () => {
  const met: Draft = { account: 'payer', test: 'posted_gte', value: '0' };
  const unmet: Draft = { account: 'payee', test: 'posted_lte', value: '0' };
  const current: Draft = { account: 'other', test: 'version', value: '2' };
  const stale: Draft = { account: 'payer', test: 'version', value: '0' };

  test.each<[string, Command | SplitRequest, string]>([
    ['succeeds', transfer(PAYMENT), 'ok'],
    ['succeeds with two legs', sendFrom(undefined, '3'), 'ok'],
    ['has nothing to send', sendFrom('0', undefined), 'ok'],
    ['lacks funds', transfer({ ...PAYMENT, amount: '150' }), 'insufficient_funds'],
    ['lacks funds to send', sendFrom(undefined, '150'), 'insufficient_funds'],
    ['exceeds a maximum', transfer({ ...PAYMENT, from: 'bank', amount: '500' }), 'exceeds_max_balance'],
  ])('a stale version is reported first, and a balance only after success, if the request %s', (_, request, result) => {
    const ledger = prepared();
    expect(tried(ledger, request, met, current, met, current)).toBe(result);
    expect(tried(ledger, request, met, unmet, current, stale, stale)).toBe('condition_failed 4');
    expect(tried(ledger, request, current, met, unmet, unmet)).toBe(result === 'ok' ? 'condition_failed 3' : result);
  });

  test('none hides another refusal', () => {
    for (const request of [transfer({ ...PAYMENT, amount: '0.001' }), sendFrom(undefined, '0.001')])
      expect(tried(prepared(), request, stale, unmet)).toBe('amount_precision');
  });

  test('the last of 32 counts, and 33 are malformed', () => {
    const results = [31, 32].map((count) => tried(prepared(), transfer(PAYMENT), ...Array(count).fill(met), unmet));
    expect(results).toEqual(['condition_failed 32', 'malformed_record']);
  });
});
