import { normaliseId } from '../../src/ledger/commands/identifiers';
import { NO_PARTS } from '../../src/ledger/transfer-parts';
import { LedgerUnderTest, linked, pending, post, reversal, transfer, uuid } from './ledger-under-test';

const pay = (id: string, to: string) => ({ id, from: 'bank', to, amount: '5' });

test.each([4, 7])('the outline of a transaction agrees with its view under rules version %i', (rules) => {
  const ledger = LedgerUnderTest.underRules(rules, 'a', 'b');
  ledger.do(
    ...linked('order', transfer(pay('t1', 'a')), transfer(pay(uuid(1), 'b'))),
    ...linked(uuid(2), pending(pay('h1', 'a')), pending(pay('h2', 'b'))),
    ...linked('changes', post({ id: 'p1', to: 'h1', amount: '2' }), reversal({ id: 'r1', to: 't1' })),
    ...linked('refused', transfer(pay('t2', 'a')), transfer({ id: 't3', from: 'b', to: 'a', amount: '99' })),
  );
  const { reader } = ledger.state;
  const sizes = ['order', uuid(2), 'changes', 'refused'].map((text) => {
    const id = normaliseId(text)!;
    const outline = reader.transactionOutline!(id)!;
    expect(reader.transactionById(id, NO_PARTS)).toMatchObject(outline);
    return outline.members.length;
  });
  expect(sizes).toEqual([2, 2, 2, 1]);
  expect(reader.transactionOutline!(normaliseId('unknown')!)).toBeUndefined();
});
