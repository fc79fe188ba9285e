/** What the readers make of the cells of one column, for generated values and in any order. */
import { rowsOfOtherParties } from '../../../src/cli/ledger/import/statement/other-parties';
import { type StatementRow } from '../../../src/cli/ledger/import/statement/statement-rows';
import { type TransferView } from '../../../src/client';
import { RowError } from '../../../src/books/import-files/row-values';
import { JSON_COLUMNS } from '../../../src/books/import-files/row-columns';
import { ColumnShape } from '../../../src/books/import-files/statement/column-shape';
import { contentId } from '../../../src/books/import-files/statement/statement-ids';

const pairsOf = <T>(values: readonly T[]): T[][] => values.flatMap((first) => values.map((second) => [first, second]));

function shapeOf(cells: readonly string[], payment: string): ColumnShape {
  const shape = new ColumnShape(false);
  for (const [line, cell] of cells.entries()) shape.learn(cell, new Map([['amount', payment]]), line);
  return shape;
}

test('every column either reads a JSON value or refuses its row', () => {
  const simple = [null, true, 0, -1, 1.5, 2 ** 64, '', 'x', [], {}];
  const values = simple
    .flatMap((value) => [value, [value], { key: value }])
    .flatMap((value) => [value, JSON.stringify(value)]);
  const crashes: unknown[] = [];
  for (const [column, [, read]] of [...JSON_COLUMNS.accounts, ...JSON_COLUMNS.transfers])
    for (const value of values)
      try {
        read(value);
      } catch (error) {
        if (!(error instanceof RowError)) crashes.push({ column, value, error });
      }
  expect(crashes).toEqual([]);
});

test.each(['800', '800.5', '800.25'])(
  'beside payments of %s, one cell that is written like money is enough',
  (payment) => {
    const money = ['7.25', '$7', '-7', '7 EUR', payment.replace('800', '7')];
    for (const cells of pairsOf([...money, '7', '7.5', '7.1234']))
      expect([cells, shapeOf(cells, payment).hasFormatOfAmounts]).toEqual([
        cells,
        cells.some((cell) => money.includes(cell)),
      ]);
  },
);

test('a whole number is an identifier only with a leading zero, or with six digits and above the payment', () => {
  for (const cell of ['7', '07', '99999', '100000', '999999'])
    for (const payment of ['5', '500000']) {
      const isIdentifier = cell === '07' || (cell.length === 6 && Number(cell) > Number(payment));
      expect([cell, payment, shapeOf([cell], payment).otherAmountLines]).toEqual([
        cell,
        payment,
        isIdentifier ? [] : [0],
      ]);
    }
});

test('of equal payments, as many are new as the history lacks for their parties', () => {
  const lists = [['a'], ['b'], ...pairsOf(['a', 'b', 'c'])];
  for (const [paid = [], listed = []] of pairsOf(lists)) {
    const history = paid.map(
      (party, i) => ({ id: contentId('key', i + 1), labels: { party } }) as unknown as TransferView,
    );
    const rows = listed.map(
      (party, i) => ({ contentKey: 'key', isPaid: i < paid.length, labels: { party } }) as unknown as StatementRow,
    );
    const countIn = (list: string[], party: string): number => list.filter((one) => one === party).length;
    const lacking = ['a', 'b', 'c'].reduce(
      (sum, party) => sum + Math.max(0, countIn(listed, party) - countIn(paid, party)),
      0,
    );
    const unpaid = [...rowsOfOtherParties(rows, history, 'party'), ...rows.filter(({ isPaid }) => !isPaid)];
    expect([paid, listed, unpaid.length]).toEqual([paid, listed, lacking]);
  }
});
