/** Sends with two of each kind of source and destination. The amounts follow docs/rules-of-money.md, "Send". */
import {
  type Destination,
  type Send,
  type Source,
  type SplitRequest,
} from '../../../src/ledger/commands/split-command';
import { encodeCommands } from '../../../src/ledger/codecs/command-codec';
import { type SendFields } from '../../../src/ledger/codecs/split-fields';
import { sendLegs } from '../../../src/ledger/splits/send-legs';
import { splitRecordsAt } from '../../../src/ledger/splits/split-rules';
import { weightsOf } from '../../../src/ledger/splits/shares';
import { createLedger, LedgerUnderTest, openAccount, pending, transfer } from '../ledger-under-test';
import { recordsOf, sendOf } from './flow-drawer';

const PAYEES = ['a', 'b', 'c', 'd', 'e'];

/**
 * The ledger has no decimal places. `ten` and `six` have those amounts. `card` has 30, of which 8 are on hold, and may
 * go down to -5, so 27 are available. `overdrawn` is 4 below its minimum.
 */
function funded(): LedgerUnderTest {
  const ledger = new LedgerUnderTest();
  ledger.do(
    createLedger('USD', { scale: 0 }),
    openAccount('bank', { min: 'none' }),
    openAccount('card', { min: '-5' }),
    ...['ten', 'six', 'overdrawn', ...PAYEES].map((name) => openAccount(name)),
    ...Object.entries({ ten: '10', six: '6', card: '33' }).map(([to, amount]) =>
      transfer({ id: to, from: 'bank', to, amount }),
    ),
    transfer({ id: 'fee', from: 'card', to: 'bank', amount: '3' }),
    pending({ id: 'out', from: 'card', to: 'bank', amount: '8' }),
    pending({ id: 'in', from: 'bank', to: 'card', amount: '100' }),
    { ...transfer({ id: 'debt', from: 'overdrawn', to: 'bank', amount: '4' }), force: true } as never,
  );
  return ledger;
}

// The weights of the last send are cached, and no case may rely on those of another.
beforeEach(() => void weightsOf([]));

/** Reads `card keep 3 max 9`. */
function sourceOf(text: string): Source {
  return { account: text.split(' ')[0]!, max: /max (\S+)/.exec(text)?.[1], keep: /keep (\S+)/.exec(text)?.[1] };
}

/** Reads `4`, `1/2` or `remaining`, each of which may be followed by `max 3`, or `max 3` alone. */
function destinationOf(text: string, index: number): Destination {
  const [amount, share] = [/^[\d.]+(?= |$)/.exec(text)?.[0], /^(\d+\/\d+|remaining)/.exec(text)?.[0]];
  return { account: PAYEES[index]!, amount, share, max: /max (\S+)/.exec(text)?.[1] };
}

/** Returns the refusal, or what each source has paid and each destination has received. A retry must change nothing. */
function send(amount: string, from: string, to: string, fields: Partial<SplitRequest> = {}): string {
  const ledger = funded();
  const [sources, destinations] = [from.split(', ').map(sourceOf), to.split(', ').map(destinationOf)];
  const records = recordsOf({
    ...sendOf('', '', amount),
    order: { action: 'send', sources, destinations, isPending: false, timeoutMs: 0 },
    amount: amount === 'all' ? undefined : amount,
    ...fields,
  });
  const before = sources.map(({ account }) => ledger.posted(account));
  const [result] = ledger.results(...records);
  expect(ledger.results(...records)[0]).toBe(result);
  const paid = sources.map(({ account }, i) => before[i]! - ledger.posted(account));
  if (result === 'ok')
    return `${paid.join(' ')} → ${destinations.map(({ account }) => ledger.posted(account)).join(' ')}`;
  expect(paid).toEqual(sources.map(() => 0n));
  return result!;
}

test.each([
  ['10', 'max 8, max 8, remaining', '10 → 8 2 0'],
  ['20', 'max 8, max 7, remaining', '20 → 8 7 5'],
  ['15', 'remaining, max 8, max 7', '15 → 0 8 7'],
  ['7', 'max 8, max 7, remaining', '7 → 7 0 0'],
  ['12', 'max 5, max 5, max 5, remaining', '12 → 5 5 2 0'],
  ['20', 'max 8, 9, max 7, remaining', '20 → 8 9 3 0'],
  ['30', '1/2, max 4, remaining, max 6, 2', '30 → 9 4 9 6 2'],
  ['100', '1/2 max 30, 1/4 max 20, remaining', '100 → 30 20 50'],
  ['100', '1/2 max 50, remaining, 1/4 max 24', '100 → 50 26 24'],
  ['100', '1/2 max 51, 1/4 max 0, remaining', '100 → 50 0 50'],
  ['20', '9 max 4, 5 max 6, remaining', '20 → 4 5 11'],
  ['10', '1/3 max 3, 1/3 max 3, remaining', '10 → 3 3 4'],
  ['20', '3, 1/2, 4, 1/2', '20 → 3 7 4 6'],
  ['7', '3, remaining, 4', '7 → 3 0 4'],
  ['7', '3, 0, 4', '7 → 3 0 4'],
  ['12', '1/4, 1/6, remaining', '12 → 3 2 7'],
  ['12', '1/4, remaining, 3/4', '12 → 3 0 9'],
  ['11', '0/1, 1/4, 1/4, 1/4, 1/4', '11 → 0 3 3 3 2'],
  ['6', '3, 4, remaining', 'send_amounts_mismatch'],
  ['8', '3, 4', 'send_amounts_mismatch'],
  ['8', '1/2, 1/4', 'send_amounts_mismatch'],
  ['8', '1/2, 3/4, remaining', 'send_amounts_mismatch'],
  ['8', 'remaining, remaining', 'send_amounts_mismatch'],
  ['8', '1/2, 3/2', 'send_amounts_mismatch'],
  ['8', '1/2, 1/2 max 3', 'send_amounts_mismatch'],
  ['8', '1/2, remaining max 3', 'send_amounts_mismatch'],
  ['8', '4, 4 max 3', 'send_amounts_mismatch'],
  ['8', '4, 0.5, remaining', 'amount_precision'],
  ['8', 'max 4, max 0.5, remaining', 'amount_precision'],
])('a send of %s to %s: %s', (amount, to, expected) => {
  expect(send(amount, 'bank max 1000', to)).toBe(expected);
});

test.each([
  ['16', 'ten, six', '10 6 → 16'],
  ['17', 'ten, six', 'insufficient_funds'],
  ['11', 'overdrawn, ten, six', '0 10 1 → 11'],
  ['9', 'ten max 4, six max 5, bank', '4 5 0 → 9'],
  ['20', 'ten max 11, six max 2, bank', '10 2 8 → 20'],
  ['all', 'six, card', 'source_may_overdraw'],
  ['all', 'card max 99, overdrawn max 99, six', '27 0 6 → 33'],
  ['all', 'bank max 7, ten max 3', '7 3 → 10'],
  ['all', 'ten keep 3, six keep 1', '7 5 → 12'],
  ['all', 'ten keep 11, six keep 6', '0 0 → 0'],
  ['all', 'card keep 2, ten max 4, six keep 0', '20 4 6 → 30'],
  ['all', 'card keep -3, ten keep -3', '25 10 → 35'],
  ['all', 'ten keep 3 max 5, six keep 3 max 5', '5 3 → 8'],
  ['all', 'ten, bank', 'source_unlimited'],
  ['5', 'ten, six max 0.5', 'amount_precision'],
  ['5', 'ten keep 1, six keep 0.5', 'amount_precision'],
  ['5', 'ten keep 1, six keep 1 max 0.5', 'amount_precision'],
  ['all', `bank max ${'9'.repeat(38)}, ten`, 'amount_too_large'],
])('a send of %s from %s: %s', (amount, from, expected) => {
  expect(send(amount, from, 'remaining')).toBe(expected);
});

test.each([
  ['20', 'ten, six', '10 10 → 20'],
  ['12', 'ten, six', '10 2 → 12'],
  ['20', 'ten, six max 7', '13 7 → 20'],
  ['20', 'ten, six keep 2', '16 4 → 20'],
  ['30', 'overdrawn, ten max 12, six max 7', '11 12 7 → 30'],
  ['20', 'ten max 15, six max 7', '13 7 → 20'],
  ['19', 'ten max 12, six max 7', '12 7 → 19'],
  ['20', 'ten max 12, six max 7', 'insufficient_funds'],
  ['all', 'ten, six', '10 6 → 16'],
])('a forced send of %s from %s: %s', (amount, from, expected) => {
  expect(send(amount, from, 'remaining', { force: true })).toBe(expected);
});

test('a send of everything is no error if nothing is available for its fixed amounts', () => {
  expect(send('all', 'overdrawn', '3, remaining')).toBe('0 → 0 0');
});

test('rules version 4 can ask what a send would do if each source had its own extra amount', () => {
  const ledger = funded();
  const order = {
    ...(sendOf('', '', '').order as Send),
    sources: ['ten', 'six'].map(sourceOf),
    destinations: [destinationOf('remaining', 0)],
  };
  const request = splitRecordsAt(
    encodeCommands(recordsOf({ ...sendOf('', '', ''), order, amount: undefined })),
    0,
    2,
  )![0]!.request!;
  const legs = sendLegs(ledger.tables, request, request.order as SendFields, 0, (handle) =>
    handle === ledger.handle('six') ? 2n : 1n,
  );
  expect(legs).toMatchObject([{ amount: 11n }, { amount: 8n }]);
});

test('a forced send keeps the limits of the accounts that the caller may not force', () => {
  const forced = (...names: string[]) =>
    send('20', 'six, ten', 'remaining', { force: true, unforcedAccounts: new Set(names) });
  expect([forced('six', 'a'), forced('a', 'ten')]).toEqual(['6 14 → 20', 'linked_transfer_failed']);
});

test.each([
  ['16', '7, 3, remaining', '10 6 → 7 3 6'],
  ['15', '4, 8, remaining', '10 5 → 4 8 3'],
  ['15', 'max 9, max 7, remaining', '10 5 → 9 6 0'],
  ['all', '9, 7', '10 6 → 9 7'],
  ['all', '9, 8, remaining', 'insufficient_funds'],
  ['all', '9, 6', 'send_amounts_mismatch'],
])('a send of %s from two sources to %s: %s', (amount, to, expected) => {
  expect(send(amount, 'ten, six', to)).toBe(expected);
});
