import { type Output } from '../../../src/cli/ledger/output';
import { printSums } from '../../../src/cli/ledger/sums-output';
import { type Sums } from '../../../src/client';

test('a value that reads "(no label)" differs from the missing label', () => {
  const total = { count: 1, debits: '0', credits: '1', change: '1' };
  const rows = ['(no label)', null].map((value) => ({ ...total, values: [value] }));
  const list = jest.fn<void, [unknown, string[], unknown[][]]>();
  printSums({ format: 'csv', list } as unknown as Output, ['product'], { rows, total } as unknown as Sums);
  expect(list.mock.calls[0]![2].map(([value]) => value)).toEqual(["'(no label)", '(no label)']);
});
