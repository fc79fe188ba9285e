/** What the readers make of the cells of one column, for generated values and in any order. */
import { rowsOfOtherParties } from '../../../src/cli/ledger/import/statement/account-books';
import { type StatementRow } from '../../../src/cli/ledger/import/statement/statement-rows';
import { type TransferView } from '../../../src/client';
import { RowError } from '../../../src/books/import-files/row-values';
import { JSON_COLUMNS } from '../../../src/books/import-files/row-columns';
import { contentId } from '../../../src/books/import-files/ids/derived-ids';

const pairsOf = <T>(values: readonly T[]): T[][] => values.flatMap((first) => values.map((second) => [first, second]));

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
