import { csvLine, escapedRowsOf } from '../../src/console/format/csv';
import { formatAmount, negate, parseAmount, sum } from '../../src/console/format/money';
import { decodeBase64 } from '../../src/console/format/text';
import { formatDuration } from '../../src/console/format/time';
import { sampleTimes } from '../../src/console/operations/sample-times';

test('amounts beyond the precision of a float are added and grouped exactly', () => {
  expect(sum(['90071992547409930.01', '0.02', '-1'])).toBe('90071992547409929.03');
  expect(sum(['0.10', negate('0.15')])).toBe('-0.05');
  expect(formatAmount('-90071992547409930.012345')).toBe('−90,071,992,547,409,930.012345');
});

test('the rows of a file are split only at line breaks outside quotes', () => {
  expect(escapedRowsOf('name,closing\n"a\nb, ""c""\r\n",1.00\n"",\ncut,off')).toEqual([
    ['name', 'closing'],
    ['"a\nb, ""c""\r\n"', '1.00'],
    ['""', ''],
  ]);
});

test('a printed amount is read back, and a decimal comma is not taken for a separator', () => {
  for (const amount of ['0.05', '999', '1200.00', '90071992547409930.012345']) {
    expect(parseAmount(amount)).toEqual({ amount });
    expect(parseAmount(`${formatAmount(amount)} USD`)).toEqual({ amount, ledger: 'USD' });
  }
  expect(['12,50', '0,125', '1.200,00', '1,2000', '1 200', '-5', ''].filter(parseAmount)).toEqual([]);
});

test('a CSV line keeps text from becoming a formula, and leaves negative amounts alone', () => {
  expect(csvLine(['=1+1', '-2.50', '-2+3', 'a,"b"', null])).toBe(`'=1+1,-2.50,'-2+3,"a,""b""",\n`);
  expect(csvLine(['a;=1+1'])).toBe(`"a;'=1+1"\n`);
});

test('bytes are shown as text only if they are text', () => {
  expect([decodeBase64('R3LDvMOfZQ=='), decodeBase64('AP8=')]).toEqual(['Grüße', '0x00ff']);
});

test('a chart of metrics has a place for the samples that no node took, for at most an hour', () => {
  expect(sampleTimes([20e6, 5e6, 20e6])).toEqual([5e6, 10e6, 15e6, 20e6]);
  expect(sampleTimes([0, 86_400e6])).toHaveLength(720);
  expect(sampleTimes([])).toEqual([]);
});

test('a duration is shown exactly, in the largest unit that fits', () => {
  expect([604_800_000, 3_600_000, 90_000, 1_500].map(formatDuration)).toEqual([
    '7 days',
    '1 hour',
    '90 seconds',
    '1,500 milliseconds',
  ]);
});
