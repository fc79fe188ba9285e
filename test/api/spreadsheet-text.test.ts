import { escapeFormula, escapeUnlessNumber, jsonCell, unescapeFormula } from '../../src/text/spreadsheet-text';
import { csvEntry } from '../../src/service/history/statement-csv';

test.each(['=1+1', '+49 30', '-x', '@SUM(A1)', "'=x", "''-x", '\t=x', 'Alice', "O'Neil", "'quoted'", ''])(
  '%j round-trips, and is never written as a formula',
  (text) => {
    expect(escapeFormula(text)).not.toMatch(/^[=+\-@\t\r]/);
    expect(unescapeFormula(escapeFormula(text))).toBe(text);
  },
);

test.each(['-12.50', '+5', '-1.234,56', '0.30'])('the number %s stays a number', (text) => {
  expect(escapeUnlessNumber(text)).toBe(text);
  expect(unescapeFormula(text)).toBe(text);
});

test.each(['-1+1', '=5', "'-5", '+49 30'])('%j is not a number', (text) => {
  expect(escapeUnlessNumber(text)).toBe(`'${text}`);
  expect(unescapeFormula(escapeUnlessNumber(text))).toBe(text);
});

test('a statement escapes formulas in user text, and its amounts stay numbers', () => {
  const times = { offset: 1, timestamp: 0, effectiveTime: 0 };
  const rest = { kind: 'plain', side: 'debit', pendingChange: '0.00', balance: '-5.00', code: 0, userData: '0' };
  const line = csvEntry({ ...times, ...rest, id: '=1+1', otherAccounts: ['@SUM(A1)'], change: '-5.00' });
  expect(line.split(',').slice(3, 10)).toEqual(["'=1+1", 'plain', 'debit', "'@SUM(A1)", '-5.00', '0.00', '-5.00']);
});

test('a list of accounts can still be split at its separator', () => {
  expect(escapeFormula(['fees', '@ann', '+4930', 'tax'].join('; ')).split('; ')).toEqual([
    'fees',
    "'@ann",
    "'+4930",
    'tax',
  ]);
});

test('the quotes that version 0.6 put before the spaces are removed too', () => {
  expect(["a;' @b", "a;' '@b"].map(unescapeFormula)).toEqual(['a; @b', "a; '@b"]);
});

test('no part of any short text becomes a formula where cells are split at semicolons, tabs or line breaks', () => {
  let texts = [''];
  for (let length = 1; length <= 4; length++) {
    texts = texts.flatMap((text) => [...`a;=-'" \t\n`].map((character) => text + character));
    expect(texts.filter((text) => /[;\t\n][" ]*[=-]/.test(escapeFormula(text) + jsonCell({ text })))).toEqual([]);
    expect(texts.map((text) => unescapeFormula(escapeFormula(text)))).toEqual(texts);
    expect(texts.map((text) => JSON.parse(escapeFormula(jsonCell({ text }))).text)).toEqual(texts);
  }
});
