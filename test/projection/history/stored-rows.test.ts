/** The forms in which a window's parameters reach Postgres, and its rows come back. */
import { type Database } from '../../../src/projection/database';
import { formatAtScale } from '../../../src/projection/history/number-parsing';
import { escapedSql, parseRows, rowsTextSql } from '../../../src/projection/history/row-text';
import { INFINITE_TIME, timestampSql } from '../../../src/projection/history/sql-fragments';
import { asText, Parameters } from '../../../src/projection/history/sql-parameters';
import { integerIn, timeIn } from '../../../src/projection/history/transfer-row';
import { makeTestDatabase, type TestDatabase } from '../databases';

let place: TestDatabase;
let database: Database;

beforeAll(async () => {
  place = await makeTestDatabase('postgres');
  database = await place.open();
}, 120_000);

afterAll(async () => {
  await database?.close();
  await place?.remove();
});

test('packed rows keep any text, and get the usual values if their rare ones are left out', async () => {
  const pieces = ['\t', ',', 't', '+', '"', '\\', '\n', '😀'];
  const texts = pieces.flatMap((a) => [a, ...pieces.flatMap((b) => [a + b, ...pieces.map((c) => a + b + c)])]);
  const rows = texts.flatMap((text) => [
    [text, null, text, null],
    [null, text, null, text],
    [text, text, 'usual', null],
  ]);
  const values = [0, 1, 2, 3].map((i) => escapedSql(`r ->> ${i}`));
  const common = values.slice(0, 2).map((value) => `coalesce(${value}, '')`);
  const aggregate = rowsTextSql({ common, rare: values.slice(2), isUsual: `r ->> 2 = 'usual'` });
  const sql = `SELECT ${aggregate} AS rows FROM jsonb_array_elements($1::text::jsonb) r`;
  const [answer] = (await database.prepared('packed', sql, [JSON.stringify(rows)])).rows;
  const parse = (text: string): unknown => parseRows(text, 2, [null, null, 'usual', null]);
  expect(answer!['rows']).not.toContain('usual');
  expect(parse(answer!['rows']!)).toEqual(rows);
  for (const cut of ['a', 'a\t,b', 'a\t,b\t,c', 'a\t,b\t,+\t,c'])
    expect(() => parse(cut)).toThrow('too few or too many');
});

test('a whole number of a row is read exactly, or refused', () => {
  for (const value of [0, 7, -1, 999_999_999_999_999, 2 ** 53 - 1]) expect(integerIn([String(value)], 0)).toBe(value);
  for (const text of [null, '', '1.5', 'a', String(2 ** 53)])
    expect(() => integerIn([text], 0)).toThrow('whole number');
});

test.each([1, 946_684_799_999_999, 946_684_800_000_000, 1_798_815_295_123_457, INFINITE_TIME - 1, INFINITE_TIME])(
  'the time %d is read exactly',
  async (micros) => {
    const { rows } = await database.table(`SELECT encode(timestamptz_send(${timestampSql('$1')}), 'hex')`, [
      String(micros),
    ]);
    expect(timeIn(rows[0]!, 0)).toBe(micros);
  },
);

test('a statement gets one parameter for each type of each value that it uses', () => {
  const parameters = new Parameters<{ count: number; ids?: string[] }>();
  parameters.declare('unused', 'boolean', () => true);
  const ids = parameters.declare('ids', 'jsonb', (input) => input.ids);
  const count = parameters.declare('count', 'bigint', (input) => input.count);
  const { sql, valuesOf } = parameters.build(`SELECT ${count}, ${ids}, ${asText(count)} IS NULL, ${count}`);
  expect(sql).toBe('SELECT $1::bigint, $2::jsonb, $3::text IS NULL, $1::bigint');
  expect(valuesOf({ count: 7, ids: ['a'] })).toEqual(['7', '["a"]', '7']);
  expect(valuesOf({ count: 0 })).toEqual(['0', null, '0']);
  expect(() => new Parameters().build(count)).toThrow('belongs to another statement');
});

test.each([
  ['5', 0, '5'],
  ['5', 1, '5.0'],
  ['0', 2, '0.00'],
  ['-1.5', 2, '-1.50'],
  ['-1.50', 2, '-1.50'],
  ['1500', 2, '1500.00'],
  [null, 3, '0.000'],
])('%s at the scale %d is %s', (text, scale, expected) => {
  expect(formatAtScale(text, scale)).toBe(expected);
});

test.each([0, 1, 2])('an amount with more places than the scale %d is refused', (scale) => {
  expect(() => formatAtScale('1.505', scale)).toThrow('digits after its point');
});
