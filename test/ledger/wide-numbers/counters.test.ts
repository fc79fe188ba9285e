/** The counters of one account or one transfer, which only a history of more than 2^32 rows can exhaust. */
import type { Command } from '../../../src/ledger/commands/commands';
import { allowancesOf } from '../../../src/ledger/spending/allowances';
import { timeZoneOf } from '../../../src/text/time-zones';
import { noteKey, NoteOwner } from '../../../src/ledger/tables/note-rows';
import { NoteKind } from '../../../src/ledger/tables/note-table';
import { LedgerUnderTest, openAccount, pending, reversal, transfer, voids } from '../ledger-under-test';

test('a payment that stays open while 2^32 others pass keeps its own usage', () => {
  const ledger = LedgerUnderTest.withAccounts('shop');
  const spendingLimits = [{ per: 'day', zone: timeZoneOf('UTC', 0), amount: '100', count: 9 }];
  ledger.do({ ...openAccount('card', { min: 'none' }), spendingLimits } as Command);
  const hold = (id: string, amount: string): Command => pending({ id, from: 'card', to: 'shop', amount });
  const left = (): unknown[] =>
    allowancesOf(ledger.state.reader.account('card')!, ledger.time).flatMap((one) => [one.amountLeft, one.countLeft]);
  ledger.do(hold('old', '30'), hold('older', '5'));
  ledger.tables.spending.set(ledger.handle('card'), 0, 0, { period: 0, count: 2 ** 32 - 1, amount: 0n });
  expect(ledger.results(hold('new', '20'), voids({ id: 'end-new', to: 'new' }))).toEqual(['ok', 'ok']);
  expect(left()).toEqual([6_500n, 7]);
  ledger.do(voids({ id: 'end-old', to: 'old' }), voids({ id: 'end-older', to: 'older' }));
  expect(left()).toEqual([10_000n, 9]);
});

test('the notes of one transfer can have more than 2^32 versions', () => {
  const { tables } = LedgerUnderTest.withAccounts();
  const { noteRows } = tables;
  const write = (text: string, version?: number): void => {
    noteRows.add(NoteOwner.TRANSFER, noteKey(0), NoteKind.FURTHER_POSTS, Buffer.from(text));
    if (version !== undefined) noteRows['changes'][0]!.versions = version;
    noteRows.flush();
  };
  // The search for the newest version visits only these.
  for (let bits = 0; bits <= 32; bits++) write('earlier', 2 ** bits - 1);
  for (const text of ['next', 'newest']) {
    write(text);
    expect(tables.notes.find(NoteKind.FURTHER_POSTS, noteKey(0))?.toString()).toBe(text);
  }
});

test('a transfer with 2^32 reversals still lists the newest one', () => {
  const ledger = LedgerUnderTest.withAccounts('shop');
  const { noteRows, reversals } = ledger.tables;
  ledger.do(transfer({ id: 'paid', from: 'bank', to: 'shop', amount: '9' }));
  ledger.do(reversal({ id: 'first', to: 'paid', amount: '1' }));
  const entry = Buffer.from(noteRows.find(NoteOwner.TRANSFER, noteKey(0), NoteKind.REVERSALS)!);
  entry.writeUInt32LE(2 ** 32 - 1, 24);
  noteRows.add(NoteOwner.TRANSFER, noteKey(0), NoteKind.REVERSALS, entry);
  const row = ledger.tables.transfers.count;
  ledger.do(reversal({ id: 'last', to: 'paid', amount: '1' }));
  expect([reversals.newest(0), reversals.sum(0)]).toEqual([row, 200n]);
});
