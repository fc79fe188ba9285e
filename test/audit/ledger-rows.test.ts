import { findWrongAccount, isSameTransfer } from '../../src/audit/history/ledger-rows';
import { type PartitionRows } from '../../src/audit/history/partition-rows';
import { type TransferView } from '../../src/ledger/reader';
import { createLedger, LedgerUnderTest, openAccount } from '../ledger/ledger-under-test';
import { openGrant } from '../ledger/money-flows/send-texts';

const ROW = ['leg', '2', '0', '0', 'order', null, null, 'post', 'hold', 'false', 'false', null];
const VIEW = {
  id: 'leg',
  moved: 2n,
  code: 0,
  userData: 0n,
  group: 'order',
  subject: '',
  kind: 'post',
  refersTo: 'hold',
  balancing: false,
  metadata: Buffer.alloc(0),
} as TransferView;

test('a leg whose transaction rules version 3 has not stored is no difference', () => {
  const view = { ...VIEW, group: undefined };
  expect(isSameTransfer(ROW, view, true)).toBe(true);
  expect(isSameTransfer(ROW, view, false)).toBe(false);
});

test('every column is compared', () => {
  expect(isSameTransfer(ROW, VIEW, true)).toBe(true);
  for (const column of ROW.keys()) expect(isSameTransfer(ROW.with(column, '{"a":"b"}'), VIEW, true)).toBe(false);
});

describe('the row of an account', () => {
  /** Postgres may round the times after this one. */
  const LAST_EXACT = 4e15;
  const ledger = new LedgerUnderTest();
  const expiries = { never: undefined, exact: LAST_EXACT, late: LAST_EXACT + 10 };
  ledger.do(createLedger('USD'), openAccount('c7'));
  for (const [name, expiresAt] of Object.entries(expiries)) ledger.do(openGrant(`c7:${name}`, { expiresAt }));

  test.each<[string, boolean, object]>([
    ['c7', true, {}],
    ['c7', false, { owner: 'c7' }],
    ['c7', false, { priority: 50 }],
    ['c7', false, { min: '1.00' }],
    ['c7', false, { code: 'EUR' }],
    ['c7', false, { name: 'c8' }],
    ['c7:never', true, {}],
    ['c7:never', false, { owner: 'c8' }],
    ['c7:never', false, { owner: null }],
    ['c7:never', false, { priority: 49 }],
    ['c7:never', false, { expiry: 0 }],
    ['c7:exact', true, { expiry: LAST_EXACT }],
    ['c7:exact', false, { expiry: LAST_EXACT - 1 }],
    ['c7:exact', false, { expiry: null }],
    ['c7:late', true, { expiry: LAST_EXACT + 12 }],
    ['c7:late', false, { expiry: LAST_EXACT + 7 }],
  ])('%s passes the audit: %s, with %j', async (name, passes, changes) => {
    const { reader } = ledger.state;
    const { handle, grant } = reader.account(name)!;
    const terms = { owner: grant?.owner, expiry: null, priority: grant?.priority };
    const row = { handle, name, code: 'USD', min: '0.00', max: null, ...terms, ...changes };
    const rows = {
      context: { ledger: { lookUp: async (_: number, read: () => unknown) => read(), readerOf: () => reader } },
      read: async () => [Object.values(row).map((value) => value?.toString() ?? null)],
    } as unknown as PartitionRows;
    const difference = await findWrongAccount(rows, { first: handle, last: handle }, 1);
    expect(difference).toEqual(passes ? undefined : expect.stringContaining('differs'));
  });
});
