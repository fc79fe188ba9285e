import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { resultName } from '../../src/ledger/commands/result-codes';
import { LedgerState } from '../../src/ledger/state';
import { Tables } from '../../src/ledger/tables/tables';
import { encodeRows, encodeValues, withSubject } from '../../src/log/chunk';
import { encodePackedRows } from '../support/record-bytes';
import { createLedger, LedgerUnderTest, openAccount, packed, pending, transfer, uuid } from './ledger-under-test';

function ledgerWithAccounts(rules?: number): LedgerUnderTest {
  const ledger = new LedgerUnderTest(new Tables(0), rules);
  ledger.do(createLedger('USD'), openAccount('bank', { min: 'none' }), openAccount('a'));
  return ledger;
}

const subjectOf = ({ reader }: LedgerState, id: string): string | undefined => {
  const bytes = Buffer.from(id.replaceAll('-', ''), 'hex');
  return reader.transferById(id.length === 36 ? { kind: 'uuid', bytes } : { kind: 'text', text: id })?.subject;
};

/** Writes each kind of row: packed, with extras, and without extras. */
function write(ledger: LedgerUnderTest, subject: string, from: number): string[] {
  const rows = encodeRows(encodePackedRows([packed(from, 1, 2, 5n), packed(from + 1, 1, 2, 5n, { flags: 1 })]));
  const messages = [
    transfer({ id: uuid(from + 2), from: 'bank', to: 'a', amount: '1' }),
    transfer({ id: `text ${from}`, from: 'bank', to: 'a', amount: '1', metadata: Buffer.from('why') }),
    pending({ id: `hold ${from}`, from: 'bank', to: 'a', amount: '1' }),
  ];
  const chunks = [rows, encodeValues(1, messages.map(encodeCommand))];
  const payload = Buffer.concat(chunks.map((chunk) => (subject === '' ? chunk : withSubject(chunk, subject))));
  expect(ledger.apply(payload).map(({ result }) => resultName(result))).toEqual(Array(5).fill('ok'));
  return [uuid(from), uuid(from + 1), uuid(from + 2), `text ${from}`, `hold ${from}`];
}

test('every transfer records its caller, and a retry by another caller does not change it', () => {
  const ledger = ledgerWithAccounts();
  const ids = { shop: write(ledger, 'shop', 1), nobody: write(ledger, '', 11), zoe: write(ledger, 'zoë ☃', 21) };
  const check = (state: LedgerState): void => {
    expect(ids.shop.map((id) => subjectOf(state, id))).toEqual(Array(5).fill('shop'));
    expect(ids.nobody.map((id) => subjectOf(state, id))).toEqual(Array(5).fill(''));
    expect(ids.zoe.map((id) => subjectOf(state, id))).toEqual(Array(5).fill('zoë ☃'));
  };
  check(ledger.state);
  const [repeat] = ledger.apply(withSubject(encodeRows(encodePackedRows([packed(1, 1, 2, 5n)])), 'zoë ☃'));
  expect(repeat).toMatchObject({ result: 0, replayed: true });
  check(ledger.state);
  check(LedgerState.restore(ledger.state.snapshot()));
  check(ledger.replayed());
  ledger.state.assertInvariants();
});

test('the hash tells subjects apart, and is the same on every node', () => {
  const [one, same, other] = ['shop', 'shop', 'till'].map((subject) => {
    const ledger = ledgerWithAccounts();
    write(ledger, subject, 1);
    return ledger.state;
  }) as [LedgerState, LedgerState, LedgerState];
  expect(one.hash()).toBe(same.hash());
  expect(one.hash()).not.toBe(other.hash());
  expect(LedgerState.restore(one.snapshot()).hash()).toBe(one.hash());
});

test('without subjects the state has its earlier format', () => {
  const [older, newer] = [ledgerWithAccounts(2), ledgerWithAccounts(3)];
  write(older, '', 1);
  write(newer, '', 1);
  older.state.switchRules(3);
  expect(newer.state.hash()).toBe(older.state.hash());
});

test('older rules refuse a whole payload with a subject as malformed', () => {
  const ledger = ledgerWithAccounts(2);
  const chunk = encodeRows(encodePackedRows([packed(1, 1, 2, 5n)]));
  const batch = { time: ledger.time + 1, baseOffset: ledger.offset, kind: 'records', count: 2 } as const;
  const rows = ledger.state.apply(batch, Buffer.concat([chunk, withSubject(chunk, 'shop')]));
  expect([rows[0], rows[64]]).toEqual([21, 21]);
  expect(ledger.posted('a')).toBe(0n);
});
