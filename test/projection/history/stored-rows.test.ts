/** The forms in which a window's parameters reach Postgres, and its rows come back. */
import { type Database } from '../../../src/projection/database';
import { formatAtScale } from '../../../src/projection/history/number-parsing';
import { parseRowLiterals, rowLiteralSql } from '../../../src/projection/history/row-literals';
import { INFINITE_TIME, timestampSql } from '../../../src/projection/history/sql-fragments';
import { asText, Parameters } from '../../../src/projection/history/sql-parameters';
import { timeIn } from '../../../src/projection/history/transfer-row';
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

test('row literals keep any text, and tell null from an empty text', async () => {
  const pieces = ['', '"', '\\', ',', '(', ')', ' ', '\n', 'a', '😀'];
  const texts = pieces.flatMap((a) => pieces.flatMap((b) => pieces.map((c) => a + b + c)));
  const rows = texts.flatMap((text) => [
    [text, null, text, JSON.stringify(text)],
    [null, text, null, null],
  ]);
  const literal = rowLiteralSql(['r ->> 0', 'r ->> 1', 'r ->> 2'], '(r ->> 3)::jsonb');
  const sql = `SELECT string_agg(${literal}, chr(10)) AS rows FROM jsonb_array_elements($1::text::jsonb) r`;
  const [answer] = (await database.prepared('literals', sql, [JSON.stringify(rows)])).rows;
  expect(parseRowLiterals(answer!['rows']!)).toEqual(rows);
  for (const cut of ['(1,"a)', '(1,a']) expect(() => parseRowLiterals(cut)).toThrow('does not end');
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
