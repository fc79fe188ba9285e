import { isSameTransfer } from '../../src/audit/history/ledger-rows';
import { type TransferView } from '../../src/ledger/reader';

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
