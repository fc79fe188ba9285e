import { type Command } from '../../../src/ledger/commands/commands';
import { normaliseId } from '../../../src/ledger/commands/identifiers';
import { resultName } from '../../../src/ledger/commands/result-codes';
import { type Destination } from '../../../src/ledger/commands/split-command';
import { Tables } from '../../../src/ledger/tables/tables';
import { createLedger, LedgerUnderTest, NO_BYTES, openAccount, transfer } from '../ledger-under-test';
import { recordsOf } from './flow-drawer';

const PAYEES = ['a', 'b', 'c', 'd', 'e'];

/**
 * @param from account names, each with an optional `=max`
 * @param parts the fixed amount or share of each of the payees
 */
function send(amount: string | undefined, from: readonly string[], parts: readonly string[]): Command[] {
  const sources = from.map((text) => text.split('=')).map(([account = '', max]) => ({ account, max }));
  const destinations = parts.map((part, i): Destination => {
    const isFixed = /^[\d.]+$/.test(part);
    return { account: PAYEES[i]!, amount: isFixed ? part : undefined, share: isFixed ? undefined : part };
  });
  const order = { action: 'send', sources, destinations, isPending: false, timeoutMs: 0 } as const;
  const rest = { ledger: '', code: 0, userData: 0n, metadata: NO_BYTES, effectiveTime: undefined, labels: undefined };
  return recordsOf({ id: normaliseId('send')!, order, amount, conditions: [], ...rest });
}

function funded(): LedgerUnderTest {
  const ledger = LedgerUnderTest.withAccounts('empty', 'ten', ...PAYEES);
  ledger.transfer({ id: 'funds', from: 'bank', to: 'ten', amount: '10' });
  return ledger;
}

test.each<[string | undefined, string[], string[], number[]]>([
  ['100', ['bank'], ['1/3', '1/3', '1/3'], [3334, 3333, 3333]],
  ['0.1', ['bank'], ['17/20', '3/25', '3/100'], [9, 1, 0]],
  ['0.99', ['bank'], ['1/5', '1/5', '1/5', '1/5', '1/5'], [20, 20, 20, 20, 19]],
  ['0.01', ['bank'], ['0/1', '1/2', 'remaining'], [0, 1, 0]],
  ['15', ['empty', 'ten', 'bank'], ['1/2', '5', 'remaining'], [500, 500, 500]],
  [undefined, ['ten', 'bank=0.01'], ['1/2', '1/2'], [501, 500]],
  [undefined, ['empty'], ['remaining'], [0]],
])('a send of %s from %j in the parts %j pays %j', (amount, from, parts, expected) => {
  const ledger = funded();
  const [first] = ledger.results(...send(amount, from, parts));
  expect([first, parts.map((_, i) => Number(ledger.posted(PAYEES[i]!)))]).toEqual(['ok', expected]);
});

test.each<[string, boolean, string | undefined, string[], string[]]>([
  ['insufficient_funds', true, '10.01', ['empty', 'ten'], ['remaining']],
  ['insufficient_funds', true, undefined, ['ten'], ['11', 'remaining']],
  ['debit_account_not_found', true, '1', ['ten', 'nobody'], ['remaining']],
  ['source_unlimited', false, undefined, ['bank'], ['remaining']],
  ['send_amounts_mismatch', false, '5', ['ten'], ['6', 'remaining']],
  ['send_amounts_mismatch', false, '5', ['ten'], ['4']],
  ['amount_precision', false, '0.001', ['ten'], ['remaining']],
])('a send is refused with %s, which burns its id: %s', (result, burns, amount, from, parts) => {
  const ledger = funded();
  const records = send(amount, from, parts);
  expect(ledger.results(...records)).toEqual(records.map((_, i) => (i === 0 ? result : 'record_unused')));
  const [again] = ledger.do(...records);
  expect([resultName(again!.result), again!.replayed, ledger.posted('ten')]).toEqual([result, burns, 1000n]);
});

test('the records of an incomplete send are malformed', () => {
  const ledger = funded();
  const [first, second] = send('1', ['ten'], ['1/2', '1/2']);
  expect([...ledger.results(first!), ...ledger.results(second!)]).toEqual(['malformed_record', 'malformed_record']);
  expect(ledger.posted('ten')).toBe(1000n);
});

test('rules version 3 refuses sends and labels as malformed', () => {
  const ledger = new LedgerUnderTest(new Tables(0), 3);
  ledger.do(createLedger('USD'), openAccount('bank', { min: 'none' }), openAccount('a'));
  const labelled = { ...transfer({ id: 't', from: 'bank', to: 'a', amount: '1' }), labels: { order: '1' } } as Command;
  expect(ledger.results(...send('1', ['bank'], ['remaining']), labelled)).toEqual([
    'malformed_record',
    'malformed_record',
  ]);
});
