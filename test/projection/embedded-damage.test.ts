import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { POSTGRES_VERSION } from '../../src/projection/embedded/embedded-backend';
import { EmbeddedDatabase } from '../../src/projection/embedded/embedded-database';
import { EmbeddedOpener } from '../../src/projection/embedded/embedded-opener';

jest.setTimeout(600_000);
const root = mkdtempSync(join(tmpdir(), 'ledger-damage-'));
const dir = join(root, 'projection');
const LAST_INDEX = 5;
let tableFile: string;

beforeAll(async () => {
  const database = await EmbeddedDatabase.open(join(root, 'intact'));
  await database.script(`CREATE UNLOGGED TABLE history AS SELECT 'the only copy' AS note`);
  tableFile = (await database.table(`SELECT pg_relation_filepath('history')`)).rows[0]![0]!;
  await database.close();
});
beforeEach(() => {
  rmSync(dir, { recursive: true, force: true });
  cpSync(join(root, 'intact'), dir, { recursive: true });
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** @param missing the entry of partition 1 that cannot be fetched */
function openerWith(missing: { index: number }): EmbeddedOpener {
  const fetch = async (index: number, _maxBytes: number, partition: number) => {
    if (partition === 1 && index === missing.index) throw new Error(`no entry ${index}`);
    return { batches: [{}], commitIndex: LAST_INDEX };
  };
  return new EmbeddedOpener(dir, 2, { fetch, updateStatus: jest.fn() } as never, new AbortController().signal);
}

const expectRowsIn = (folder: string) =>
  expect(readFileSync(join(dir, folder, tableFile)).includes('the only copy')).toBe(true);

test('the version of Postgres is the one that new folders have', () => {
  expect([readFileSync(join(dir, 'data/PG_VERSION'), 'utf8').trim(), POSTGRES_VERSION]).toEqual(['19', '19']);
});

test('a database that Postgres refuses is set aside only once the log has every entry', async () => {
  const control = readFileSync(join(dir, 'data/global/pg_control'));
  writeFileSync(join(dir, 'data/global/pg_control'), control.fill(7, 100, 110));
  mkdirSync(join(dir, 'set-aside/older'), { recursive: true });
  const missing = { index: 0 };
  const opener = openerWith(missing);
  for (missing.index of [1, 3, LAST_INDEX]) {
    await expect(opener.open()).rejects.toThrow(
      /is damaged: incorrect checksum.*It is kept.*no entry.*replace the folder/,
    );
    expectRowsIn('data');
    expect(readdirSync(join(dir, 'set-aside'))).toEqual(['older']);
  }
  missing.index = 0;
  const database = await opener.open();
  expect((await database.table(`SELECT to_regclass('history')`)).rows).toEqual([[null]]);
  await database.close();
  expectRowsIn('set-aside');
  expect(existsSync(join(dir, 'set-aside/older'))).toBe(false);
});

test.each(['PG_VERSION', 'global/pg_control'])('a database without %s is kept', async (file) => {
  rmSync(join(dir, 'data', file));
  await expect(openerWith({ index: 1 }).open()).rejects.toThrow(/is damaged.*It is kept/);
  expectRowsIn('data');
});

test.each([
  ['data/PG_VERSION', '20\n', 'the format of Postgres 20'],
  ['clean', 'closed cleanly, layout 2\n', 'the layout of another release'],
])('a folder with another %s is left untouched', async (file, text, message) => {
  writeFileSync(join(dir, file), text);
  const before = readdirSync(dir, { recursive: true });
  const opener = openerWith({ index: 0 });
  expect(await opener.makeClean()).toBe(false);
  await expect(opener.open()).rejects.toThrow(message);
  expect(readdirSync(dir, { recursive: true })).toEqual(before);
});
