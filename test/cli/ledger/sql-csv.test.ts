import { csvLines } from '../../../src/cli/ledger/output';

test('CSV rows keep numbers, escape formulas and distinguish NULL from empty text', () => {
  const rows = [
    ['=HYPERLINK("x")', '-12.50', undefined],
    ['@SUM(A1), b', '2024-05-31 12:00:00+00', ''],
  ];
  expect(csvLines(['name', '+x', 'memo'], rows)).toEqual([
    "name,'+x,memo",
    `"'=HYPERLINK(""x"")",-12.50,`,
    `"'@SUM(A1), b",2024-05-31 12:00:00+00,""`,
  ]);
});
