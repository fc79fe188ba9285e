/** Destinations with `up_to`. The amounts follow docs/rules-of-money.md, "Send". */
import { Use } from '../../../src/ledger/commands/access-set';
import { type Command } from '../../../src/ledger/commands/commands';
import { accessOf, versionOf } from '../../../src/ledger/commands/definitions';
import { type SplitRequest } from '../../../src/ledger/commands/split-command';
import { createLedger, LedgerUnderTest, openAccount, pending, transfer } from '../ledger-under-test';
import { recordsOf } from './flow-drawer';
import { sendRequest, submitSend } from './send-texts';

const BALANCES = { fees: -5, interest: -10, principal: -1000, advance: -15, plan: 30, full: 120, eight: 8, forty: 40 };
const NINES = '9'.repeat(38);

/** `busy` has paid 12 and received 7, and has 3 on their way in and 100 on their way out. */
function funded(autoOpen = false): LedgerUnderTest {
  const ledger = new LedgerUnderTest();
  ledger.do(
    createLedger('USD', { scale: 0, min: undefined, autoOpen }),
    createLedger('EUR'),
    openAccount('euro', { ledger: 'EUR' }),
    ...['bank', 'rest', 'other', 'busy'].map((name) => openAccount(name)),
    ...Object.entries(BALANCES).flatMap(([name, balance]) => {
      const [from, to] = balance < 0 ? [name, 'bank'] : ['bank', name];
      const payment = transfer({ id: name, from, to, amount: String(Math.abs(balance)) });
      return [openAccount(name, { min: balance < 0 ? 'none' : '0' }), payment];
    }),
    transfer({ id: 'paid', from: 'busy', to: 'bank', amount: '12' }),
    transfer({ id: 'received', from: 'bank', to: 'busy', amount: '7' }),
    pending({ id: 'in', from: 'bank', to: 'busy', amount: '3' }),
    pending({ id: 'out', from: 'busy', to: 'bank', amount: '100' }),
  );
  return ledger;
}

const send = (text: string, fields?: Partial<SplitRequest>, ledger = funded()): string =>
  submitSend(ledger, sendRequest('send', text, fields));

test.each([
  ['12: bank → fees up to 0, interest up to 0, principal up to 0, rest', 'bank>fees 5, bank>interest 7'],
  ['20: bank → fees up to 0, interest up to 0, rest', 'bank>fees 5, bank>interest 10, bank>rest 5'],
  ['100: bank → advance 1/5 up to 0, rest', 'bank>advance 15, bank>rest 85'],
  ['50: bank → advance 1/5 up to 0, rest', 'bank>advance 10, bank>rest 40'],
  ['10: bank → fees 7 up to 0, rest', 'bank>fees 5, bank>rest 5'],
  ['10: bank → fees 3 up to 0, rest', 'bank>fees 3, bank>rest 7'],
  ['10: bank → busy up to 0, rest', 'bank>busy 2, bank>rest 8'],
  ['hold 10: bank → fees up to 0, rest', 'bank>fees 5, bank>rest 5'],
  ['10: bank → fees max 4 up to 0, rest', 'bank>fees 4, bank>rest 6'],
  ['10: bank → fees max 6 up to 0, rest', 'bank>fees 5, bank>rest 5'],
  ['10: bank → interest up to -7, other max 2, rest', 'bank>interest 3, bank>other 2, bank>rest 5'],
  ['10: bank → fees up to -5, interest up to -11, rest', 'bank>rest 10'],
  ['10: eight keep 2, bank → fees up to 2, rest', 'eight>fees 6, bank>fees 1, bank>rest 3'],
  ['all: forty → fees up to 0, rest', 'forty>fees 5, forty>rest 35'],
  ['all: eight → fees up to 0, interest up to 0', 'eight>fees 5, eight>interest 3'],
  ['all: forty → fees up to 0, interest up to 0', 'forty>fees 5, forty>interest 10'],
  ['all: forty → fees max 1 up to 0, interest up to 0', 'forty>fees 1, forty>interest 10'],
  ['all: eight, forty max 1 → fees up to 0, interest up to 0', 'eight>fees 5, eight>interest 3, forty>interest 1'],
  ['all: eight, bank → plan up to 100', 'eight>plan 8, bank>plan 62'],
  ['all: bank → plan up to 100', 'bank>plan 70'],
  [`all: bank max ${NINES}, other max 1 → plan up to 100`, 'bank>plan 70'],
  ['all: bank → full up to 100', 'nothing'],
  ['all: eight keep 8 → fees up to 0', 'nothing'],
  ['all: bank → fees up to 0, rest', 'source_unlimited'],
  ['all: bank → fees up to 0, rest max 5', 'source_unlimited'],
  ['all: bank → fees 1/1 up to 0', 'source_unlimited'],
  ['all: bank → fees 5 up to 0', 'source_unlimited'],
  ['5: bank → fees up to 0', 'send_amounts_mismatch'],
  ['5: bank → fees remaining up to 0', 'send_amounts_mismatch'],
  ['9: eight → fees up to 0, rest', 'insufficient_funds'],
  ['1: bank → fees up to 0, typo up to 0, rest', 'credit_account_not_found'],
  ['1: bank → fees up to 0, euro up to 0, rest', 'accounts_must_have_the_same_ledger'],
  ['1: bank → fees up to -0.5, rest', 'amount_precision'],
  ['1: bank → fees max 0.5 up to 0, rest', 'amount_precision'],
  ['1: eight keep 0.5 → typo up to 0, rest', 'credit_account_not_found'],
  [`all: bank → rest up to ${NINES}, other up to 1`, 'amount_too_large'],
  [`all: other → rest up to ${NINES}`, `other>rest ${NINES}`],
  [`5: bank → fees up to ${NINES}, rest`, 'bank>fees 5'],
  ['1: bank → fees up to 0, fees up to 0, rest', 'malformed_record'],
  ['all: bank → fees up to 0, fees up to 0', 'malformed_record'],
  ['9: bank → fees 1, fees up to 0, rest', 'malformed_record'],
  ['9: bank → rest 1, fees up to 0, rest', 'bank>rest 1, bank>fees 5, bank>rest 3'],
])('%s gives %s', (text, expected) => {
  expect(send(text)).toBe(expected);
});

test.each([
  ['10: eight → fees up to 0, rest', 'eight>fees 5, eight>rest 5'],
  ['all: eight → fees up to 0, interest up to 0', 'eight>fees 5, eight>interest 3'],
])('with force, %s gives %s', (text, expected) => {
  expect(send(text, { force: true })).toBe(expected);
});

test('a missing account counts as empty only if the send could open it', () => {
  const text = '10: bank → new up to 4, rest';
  const withChart = (pattern: string): LedgerUnderTest => {
    const ledger = funded(true);
    const entry = { pattern, type: 'asset', autoOpen: true, defaultMinBalance: 0n, defaultMaxBalance: undefined };
    ledger.do({ kind: 'set_chart', ledger: 'USD', strict: true, revision: 0, entries: [entry] } as Command);
    return ledger;
  };
  for (const ledger of [funded(true), withChart('new')])
    expect(send(text, { ledger: 'USD' }, ledger)).toBe('bank>new 4, bank>rest 6');
  for (const ledger of [funded(), withChart('listed')])
    expect(send(text, { ledger: 'USD' }, ledger)).toBe('credit_account_not_found');
  expect(send(text, {}, funded(true))).toBe('credit_account_not_found');
});

test('a retry gets its first legs, and must repeat up_to', () => {
  const ledger = funded();
  const repay = (id: string, amount: number, level = 0): string =>
    submitSend(
      ledger,
      sendRequest(id, `${amount}: bank → fees up to ${level}, interest up to 0, principal up to 0, rest`),
    );
  expect(repay('first', 12)).toBe('bank>fees 5, bank>interest 7');
  expect(repay('second', 1100)).toBe('bank>interest 3, bank>principal 1000, bank>rest 97');
  expect(repay('first', 12)).toBe('bank>fees 5, bank>interest 7 again');
  expect(repay('first', 12, 1)).toBe('exists_with_different_transfers');
});

test('an account with up_to is used exclusively, and depends on its incoming holds', () => {
  const accessTo = (level: string) => accessOf(recordsOf(sendRequest('send', `5: bank → fees up to ${level}, rest`)));
  const { accounts, creditChecks, hasLargeAmount } = accessTo('0');
  expect(accounts.map(({ use }) => use)).toEqual([Use.DEBIT, Use.EXCLUSIVE, Use.CREDIT]);
  expect(creditChecks.map(({ isExact }) => isExact)).toEqual([true, undefined]);
  expect([hasLargeAmount, accessTo(NINES).hasLargeAmount]).toEqual([false, true]);
});

test('the other accounts of a send are exclusive only with keep or return_balances', () => {
  const accessTo = (text: string, fields = {}) => accessOf(recordsOf(sendRequest('send', text, fields)));
  const text = 'all: eight max 3, forty keep 1 → rest';
  expect(accessTo(text).accounts.map(({ use, amount }) => [use, amount])).toEqual([
    [Use.DEBIT, { text: '3' }],
    [Use.EXCLUSIVE, undefined],
    [Use.CREDIT, undefined],
  ]);
  expect(accessTo(text, { returnBalances: true }).accounts.map(({ use }) => use)).toEqual(Array(3).fill(Use.EXCLUSIVE));
  expect(accessTo(`all: bank max ${NINES} → rest`).hasLargeAmount).toBe(true);
});

test.each([
  ['1: bank, eight → fees 1, rest', 4],
  ['1: bank, eight → rest, fees up to 0', 8],
  ['1: bank, eight grants → rest', 8],
])('%s needs rules version %i', (text, version) => {
  expect(versionOf(recordsOf(sendRequest('send', text))[0]!)).toBe(version);
});

test('a follow-up needs rules version 8 only with the ledger of its amount, and uses the accounts of its targets', () => {
  const send = sendRequest('refund', '1: bank → rest');
  const targets = [{ id: send.id, debit: 'rest', credit: 'bank', leg: 0 }];
  const refund = (amountLedger?: string): Command[] =>
    recordsOf({ ...send, order: { action: 'reverse', transaction: send.id, keepRest: false, targets, amountLedger } });
  expect([refund(), refund('USD')].map(([first]) => versionOf(first!))).toEqual([4, 8]);
  expect(accessOf(refund()).references).toHaveLength(1);
});
