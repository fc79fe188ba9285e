/** A copy of an open directory is what a crash leaves behind. */
import { hash } from 'node:crypto';
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EmbeddedDatabase } from '../../src/projection/embedded/embedded-database';
import { rollBack, UndoFile } from '../../src/projection/embedded/undo-file';
import { until } from '../support/until';

const MINUTES = 600_000;
const root = mkdtempSync(join(tmpdir(), 'ledger-checkpoint-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

function contentOf(dir: string): string[] {
  return readdirSync(dir, { recursive: true, encoding: 'utf8' })
    .filter((path) => path !== 'undo')
    .sort()
    .map((path) =>
      statSync(join(dir, path)).isFile() ? `${path} ${hash('md5', readFileSync(join(dir, path)))}` : path,
    );
}

function crashedCopy(dir: string, name: string): string {
  cpSync(dir, join(root, name), { recursive: true });
  return join(root, name);
}

test(
  'after a crash the embedded Postgres has exactly the rows of its last checkpoint',
  async () => {
    const dir = join(root, 'live');
    const first = await EmbeddedDatabase.open(dir);
    await first.script(`
    CREATE UNLOGGED TABLE kept AS SELECT n, repeat('x', 1000) AS filler FROM generate_series(1, 3000) n;
    CREATE INDEX ON kept (n); CREATE TABLE dropped AS SELECT 1; CREATE TABLE emptied AS SELECT 1`);
    await first.close();
    const closed = contentOf(join(dir, 'data'));
    const limits = { workMs: Infinity, ageMs: MINUTES, idleMs: MINUTES };
    const database = await EmbeddedDatabase.open(dir, undefined, { limits });
    const write = (sql: string) => database.transaction((transaction) => transaction.script(sql));
    // These rows exceed the page cache, so Postgres overwrites pages of the checkpoint.
    const spill = () =>
      write(`UPDATE kept SET n = -n; CREATE UNLOGGED TABLE big (LIKE kept);
    INSERT INTO big SELECT k.* FROM kept k, generate_series(1, 14); DROP TABLE big`);
    await write('DROP TABLE dropped; DELETE FROM emptied');
    await spill();
    for (const sql of ['VACUUM emptied', 'CHECKPOINT']) await database.script(sql);
    const early = join(crashedCopy(dir, 'early'), 'data');
    expect([rollBack(early), rollBack(early)]).toEqual([true, true]);
    expect(contentOf(early)).toEqual(closed);

    limits.workMs = 0;
    const [, during] = await Promise.all([
      write('DELETE FROM kept WHERE n < -2000'),
      database.table('SELECT count(*) FROM kept'),
    ]);
    expect(during.rows).toEqual([['2000']]);
    const undoFile = (): number => statSync(join(dir, 'data', 'undo')).ino;
    const previous = undoFile();
    Object.assign(limits, { workMs: Infinity, idleMs: 0 });
    await write('DELETE FROM kept WHERE n < -1000');
    await until('the idle database has a new checkpoint', () => undoFile() !== previous);
    limits.idleMs = MINUTES;
    await spill();
    const late = crashedCopy(dir, 'late');
    await database.close();
    const resumed = await EmbeddedDatabase.open(late);
    expect((await resumed.table('SELECT count(*), sum(n) FROM kept')).rows).toEqual([['1000', '-500500']]);
    // The recovery of Postgres can be interrupted too.
    const again = await EmbeddedDatabase.open(crashedCopy(late, 'again'));
    await resumed.close();
    const throughIndex = await again.prepared('sum', 'SELECT sum(n) FROM kept WHERE n < $1::text::integer', ['0']);
    expect(throughIndex.rows).toEqual([{ sum: '-500500' }]);
    await again.close();
  },
  MINUTES,
);

test('an incomplete last record of the undo file is ignored, but a damaged earlier one is not', () => {
  const dir = join(root, 'files');
  mkdirSync(dir);
  for (const name of 'ab') writeFileSync(join(dir, name), `old ${name}`);
  const [before, undo] = [contentOf(dir), new UndoFile(dir)];
  for (const name of 'ab') {
    undo.preserve(join(dir, name), 0, Infinity);
    writeFileSync(join(dir, name), 'new and longer');
  }
  const bytes = readFileSync(join(dir, 'undo'));
  for (const [i, tail] of [Buffer.alloc(4096), bytes.subarray(-21, -2), Buffer.alloc(3, 255)].entries()) {
    const copy = crashedCopy(dir, `torn-${i}`);
    appendFileSync(join(copy, 'undo'), tail);
    expect([rollBack(copy), contentOf(copy)]).toEqual([true, before]);
  }
  bytes.write('bad', bytes.indexOf('old a'));
  writeFileSync(join(dir, 'undo'), bytes);
  expect(rollBack(dir)).toBe(false);
});
