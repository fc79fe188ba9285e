/** Each check of a posting at its boundary. Through the rules, the general path would hide a fast path that declines. */
import { fromBigInt128 } from '../../src/ledger/codecs/words';
import { MAX_MINOR } from '../../src/ledger/commands/amounts';
import { InvariantViolation } from '../../src/ledger/invariant';
import { Posting } from '../../src/ledger/rules/posting';
import { type AccountOptions, createLedger, LedgerUnderTest, openAccount } from './ledger-under-test';

const BANK = 1;
const PAYER = 2;
const PAYEE = 3;

function words(amount: bigint): Uint32Array {
  const result = new Uint32Array(4);
  fromBigInt128(result, 0, amount);
  return result;
}

function accountsWith(payer: AccountOptions = { min: 'none' }, payee: AccountOptions = {}) {
  const ledger = LedgerUnderTest.withAccounts();
  ledger.do(createLedger('EUR'), openAccount('payer', payer), openAccount('payee', payee));
  return { ledger, tables: ledger.tables, posting: new Posting(ledger.tables) };
}

test.each([
  ['payer', { min: '-0.10' }, {}, 13],
  ['payee', undefined, { max: '0.10' }, 14],
])('the fast path fills the limit of a %s exactly', (_, payer, payee, room) => {
  const { posting, ledger } = accountsWith(payer, payee);
  expect([posting.postSmall(BANK, PAYER, 3), posting.postSmall(PAYER, PAYEE, 5)]).toEqual([true, true]);
  posting.post(PAYEE, BANK, words(4n));
  expect([room - 4, room - 5].map((amount) => posting.postSmall(PAYER, PAYEE, amount))).toEqual([false, true]);
  expect([ledger.posted('payer'), ledger.posted('payee')]).toEqual([BigInt(3 - room), BigInt(room - 4)]);
});

test.each([
  [PAYER, BANK],
  [BANK, PAYER],
  [PAYEE, BANK],
  [BANK, PAYEE],
])('the fast path declines after a hold or a large transfer from account %i to %i', (from, to) => {
  for (const change of ['hold', 'post'] as const) {
    const { posting } = accountsWith();
    posting[change](from, to, words(2n ** 52n));
    expect(posting.postSmall(PAYER, PAYEE, 1)).toBe(false);
  }
});

test('the fast path declines two ledgers, and only those payers that a chart limits', () => {
  expect(accountsWith(undefined, { ledger: 'EUR' }).posting.postSmall(PAYER, PAYEE, 1)).toBe(false);
  const { posting, tables } = accountsWith();
  tables.accounting.mayLimitSpending = true;
  tables.spendingPolicies.isLimited = (handle) => handle === PAYER;
  expect([PAYER, BANK].map((from) => posting.postSmall(from, PAYEE, 1))).toEqual([false, true]);
});

test('during a snapshot, the fast path copies the pages of both accounts', () => {
  const { posting, tables } = accountsWith();
  const copy = jest.spyOn(tables.accounts.hot, 'writablePageOf');
  posting.postSmall(BANK, PAYEE, 1);
  tables.accounts.hot.freeze();
  posting.postSmall(PAYER, PAYEE, 1);
  expect(copy.mock.calls).toEqual([[PAYER], [PAYEE]]);
});

test.each([
  [PAYER, BANK],
  [BANK, PAYEE],
])('a hold from account %i to %i counts towards the largest total, and only its amount can be released', (from, to) => {
  const { posting } = accountsWith();
  posting.hold(from, to, words(MAX_MINOR - 1n));
  expect([1n, 2n].map((amount) => posting.overflows(PAYER, PAYEE, words(amount)))).toEqual([false, true]);
  expect(() => posting.release(PAYER, PAYEE, words(1n), true)).toThrow(InvariantViolation);
});

test('a hold and its release change both accounts equally', () => {
  const { posting, ledger } = accountsWith();
  const held = () => [ledger.balance('payer').debitsPending, ledger.balance('payee').creditsPending];
  posting.hold(PAYER, PAYEE, words(5n));
  posting.hold(PAYEE, BANK, words(9n));
  posting.release(PAYER, PAYEE, words(2n), true);
  expect([held(), ledger.balance('payer').version]).toEqual([[3n, 3n], 2]);
  posting.release(PAYER, PAYEE, words(3n), true);
  expect(held()).toEqual([0n, 0n]);
});

test.each([0, 1])('the fast path notices if its write %i went to a page that has left the table', (lost) => {
  const { posting, tables } = accountsWith();
  const { hot } = tables.accounts;
  const page = hot.pageOf(PAYER);
  let reads = 0;
  Object.defineProperty(hot.pages, 0, { get: () => (reads++ === lost ? page.slice() : page) });
  expect(() => posting.postSmall(PAYER, PAYEE, 1)).toThrow(InvariantViolation);
});
