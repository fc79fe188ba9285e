import { type Command } from '../../../src/ledger/commands/commands';
import { ResultCode } from '../../../src/ledger/commands/result-codes';
import { adjust, createLedger, LedgerUnderTest, openAccount, pending, post, voids } from '../ledger-under-test';

const CHANGE = { id: 'change', to: 'hold' };

test.each([
  ['post', post(CHANGE)],
  ['void', voids(CHANGE)],
  ['new timeout', { ...adjust(CHANGE), timeoutMs: 60_000 }],
])('a %s without an amount that failed its condition is recognised after the hold has changed', (_, change) => {
  const ledger = new LedgerUnderTest();
  ledger.do(createLedger('USD'), openAccount('bank', { min: 'none' }), openAccount('shop'));
  ledger.do(pending({ id: 'hold', from: 'bank', to: 'shop', amount: '5' }));
  const conditions = [{ account: 'bank', test: 'posted_gte', value: '1', number: 1 }];
  const command = { ...change, conditions } as Command;
  expect(ledger.do(command)).toMatchObject([{ result: ResultCode.CONDITION_FAILED, replayed: false }]);
  expect(ledger.do(adjust({ id: 'more', to: 'hold', amount: '9' }))).toMatchObject([{ result: ResultCode.OK }]);
  expect(ledger.do(command)).toMatchObject([{ result: ResultCode.CONDITION_FAILED, replayed: true }]);
});
