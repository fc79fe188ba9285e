import fs, {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import { CheckpointCopy } from '../../src/projection/embedded/checkpoint-copy';
import { convertFolder } from '../../src/projection/embedded/conversion';
import { EmbeddedDatabase } from '../../src/projection/embedded/embedded-database';
import { EmbeddedFolder } from '../../src/projection/embedded/embedded-folder';
import { backUpHistory, restoreHistory } from '../../src/projection/embedded/history-backup';
import { dropPreparedSchema } from '../../src/projection/schema/prepared-schema';
import { ByteQueue } from '../../src/raft/backup/backup-reader';
import { mountSmallDisk, sayNotRun } from '../support/small-disk';

jest.setTimeout(600_000);
const root = mkdtempSync(join(tmpdir(), 'ledger-conversion-'));
const OPTIONS = { reserveBytes: 0, signal: new AbortController().signal };

/** The ledger's own schema is converted in integration/embedded-conversion. These objects have what it lacks. */
const OBJECTS_SQL = String.raw`
  CREATE SCHEMA "My Books";
  CREATE VIEW "My Books".total AS SELECT 0::numeric AS total;
  CREATE UNLOGGED TABLE "My Books".lines (n integer PRIMARY KEY CHECK (n > 0), gone text, piece text, owner integer);
  CREATE TABLE owners (n integer PRIMARY KEY, note text DEFAULT 'none', data bytea, at timestamptz, share float8);
  ALTER TABLE "My Books".lines DROP COLUMN gone, ADD FOREIGN KEY (owner) REFERENCES owners;
  CREATE VIEW summed AS SELECT sum(n)::numeric AS total FROM "My Books".lines;
  CREATE OR REPLACE VIEW "My Books".total AS TABLE summed;
  CREATE FUNCTION totals() RETURNS SETOF summed LANGUAGE sql AS 'TABLE "My Books".total';
  COMMENT ON COLUMN owners.note IS 'It''s a note.';
  INSERT INTO owners VALUES (1, E'a\tb\n\\.\n\\N é😀', '\x00ff5c', '2024-02-29 23:59:59.999999+05', 0.1::float8 + 0.2), (2, '', NULL, 'infinity', 'NaN');
  INSERT INTO "My Books".lines SELECT n, repeat(md5(n::text), CASE WHEN n % 100 = 0 THEN 10000 ELSE 20 END), 1 FROM generate_series(1, 4000) n;
  DELETE FROM "My Books".lines WHERE n % 7 = 0`;
const CONTENT_SQL = `
  SELECT (SELECT md5(string_agg(l::text, '' ORDER BY n)) FROM "My Books".lines l), (SELECT json_agg(o ORDER BY n) FROM owners o),
         (SELECT total FROM totals()), col_description('owners'::regclass, 2)`;
let content: unknown;

async function query(dir: string, sql: string): Promise<unknown> {
  const database = await EmbeddedDatabase.open(dir);
  return (await database.table(sql).finally(() => database.close())).rows;
}

function copyOfOld(dir: string): string {
  cpSync(join(root, 'old'), dir, { recursive: true });
  return dir;
}

async function expectIntact(dir: string, version: string): Promise<void> {
  expect([basename(dir), await query(dir, CONTENT_SQL)]).toEqual([basename(dir), content]);
  expect(EmbeddedFolder.versionOf(dir)).toBe(version);
  expect(readdirSync(dir).sort()).toEqual([...(version === '19' ? ['before-conversion'] : []), 'clean', 'data']);
}

/** Calls `act` before and after each step of a conversion that changes the folder, and before each piece of rows and each close. */
function watchSteps(act: (step: string) => void): void {
  const [{ renameSync }, { close, importRows }] = [fs, EmbeddedDatabase.prototype];
  jest.spyOn(fs, 'renameSync').mockImplementation((from, to) => {
    const name = /projection\/(.*)/.exec(String(to))?.[1];
    act(`before ${name}`);
    renameSync(from, to);
    act(`after ${name}`);
  });
  jest.spyOn(EmbeddedDatabase.prototype, 'importRows').mockImplementation(function (this: EmbeddedDatabase, ...args) {
    act('rows');
    return importRows.apply(this, args);
  });
  jest.spyOn(EmbeddedDatabase.prototype, 'close').mockImplementation(function (this: EmbeddedDatabase) {
    act('close');
    return close.call(this);
  });
}

beforeAll(async () => {
  const database = await EmbeddedDatabase.open(join(root, 'old'), undefined, { newVersion: '18' });
  await dropPreparedSchema(database);
  await database.script(OBJECTS_SQL);
  content = (await database.table(CONTENT_SQL)).rows;
  await database.close();
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => rmSync(root, { recursive: true, force: true }));

describe('a conversion', () => {
  /** The version that a start finds after a kill at each step. */
  const KILLS = {
    'before conversion/data/undo': '18',
    rows: '18',
    'after conversion/clean': '18',
    'before converted': '18',
    'after converted': '18',
    'after before-conversion': '19',
    'after data': '19',
  };
  const dir = join(root, 'whole', 'projection');
  const killedAt = (step: string) => join(root, 'killed', step.replaceAll('/', ' '));
  let pieceSizes: number[];
  let overtakenBackup: () => Promise<unknown>;

  beforeAll(async () => {
    const backup = new CheckpointCopy(copyOfOld(dir), false);
    const listing = (await backup.start()).filter(([path]) => path === 'PG_VERSION');
    overtakenBackup = () => Array.fromAsync(backup.read(listing));
    // A kill leaves the files as they are at that moment. The last copy of a repeated step stays.
    watchSteps((step) => {
      if (!(step in KILLS)) return;
      rmSync(killedAt(step), { recursive: true, force: true });
      cpSync(dir, killedAt(step), { recursive: true });
    });
    await convertFolder(dir, OPTIONS);
    pieceSizes = jest.mocked(EmbeddedDatabase.prototype.importRows).mock.calls.map(([, { size }]) => size);
    jest.restoreAllMocks();
  });

  test('keeps every row and object, and the old database', async () => {
    await expectIntact(dir, '19');
    expect(readFileSync(join(dir, 'before-conversion', 'PG_VERSION'), 'utf8')).toBe('18\n');
  });

  test('moves a large table with long values in pieces of at most 8 MiB', () => {
    expect(pieceSizes.reduce((sum, size) => sum + size)).toBeGreaterThan(12 << 20);
    expect(Math.max(...pieceSizes)).toBeLessThan(8 << 20);
  });

  test('fails a backup that it overtakes', async () => {
    await expect(overtakenBackup()).rejects.toThrow('it was replaced during the backup');
  });

  test('that was killed between its renames is in the backup of the stopped node', async () => {
    const { bytes } = await backUpHistory(killedAt('after before-conversion'), { isLive: false });
    const restored = join(root, 'restored');
    await restoreHistory(new ByteQueue(Readable.from(bytes)), restored);
    expect(await query(restored, CONTENT_SQL)).toEqual(content);
  });

  test.each(Object.entries(KILLS))('loses nothing if it is killed at the step "%s"', async (step, version) => {
    expect(EmbeddedFolder.hasData(killedAt(step))).toBe(true);
    await expectIntact(killedAt(step), version);
    rmSync(killedAt(step), { recursive: true });
  });
});

describe('the old database stays', () => {
  const dir = join(root, 'refused', 'projection');
  beforeEach(() => {
    rmSync(dir, { recursive: true, force: true });
    copyOfOld(dir);
  });

  test('if a new row differs in one character', async () => {
    const { importRows } = EmbeddedDatabase.prototype;
    jest.spyOn(EmbeddedDatabase.prototype, 'importRows').mockImplementation(async function (
      this: EmbeddedDatabase,
      table,
      rows,
    ) {
      return importRows.call(this, table, new Blob([(await rows.text()).replace('é', 'e')]));
    });
    await expect(convertFolder(dir, OPTIONS)).rejects.toThrow('the 2 new rows of owners differ from the 2 old ones');
    await expectIntact(dir, '18');
  });

  test('if it has an object that cannot be copied', async () => {
    await query(dir, 'CREATE SEQUENCE invoices');
    await expect(convertFolder(dir, OPTIONS)).rejects.toThrow('would lack the sequence public.invoices');
    expect([EmbeddedFolder.versionOf(dir), readdirSync(dir).sort()]).toEqual(['18', ['clean', 'data']]);
  });

  test('if the node stops', async () => {
    await expect(convertFolder(dir, { ...OPTIONS, signal: AbortSignal.abort() })).rejects.toThrow('has stopped');
    expect([EmbeddedFolder.versionOf(dir), readdirSync(dir).sort()]).toEqual(['18', ['clean', 'data']]);
  });

  test('if an earlier one is still kept', async () => {
    mkdirSync(join(dir, 'before-conversion'));
    await expect(convertFolder(dir, OPTIONS)).rejects.toThrow('Move or delete it');
  });
});

const disk = mountSmallDisk(320 << 20);
if (typeof disk === 'string') sayNotRun('a conversion on a full disk', disk);
else {
  describe('a conversion on a full disk', () => {
    const [dir, filler] = [join(disk.path, 'projection'), join(disk.path, 'filler')];
    const fillDisk = (leftBytes = 0) => {
      const { bavail, bsize } = statfsSync(disk.path);
      writeFileSync(filler, Buffer.alloc(bavail * bsize - leftBytes), { flag: 'a' });
    };
    beforeEach(() => {
      for (const path of [dir, filler]) rmSync(path, { recursive: true, force: true });
      copyOfOld(dir);
    });
    afterAll(() => disk.unmount());

    test.each([
      ['after data/undo', /the disk is too full. Free at least \d+ MiB|ENOSPC/],
      ['rows', /No space left|failed/],
      ['close', /ENOSPC|No space left|could not be closed/],
    ])('loses nothing at the step "%s"', async (fullAt, message) => {
      watchSteps((step) => step === fullAt && fillDisk());
      await expect(convertFolder(dir, OPTIONS)).rejects.toThrow(message);
      jest.restoreAllMocks();
      rmSync(filler);
      await expectIntact(dir, '18');
    });

    test('gives up before it takes the room that the log needs', async () => {
      const reserveBytes = 32 << 20;
      watchSteps((step) => step === 'rows' && fillDisk(reserveBytes));
      await expect(convertFolder(dir, { ...OPTIONS, reserveBytes })).rejects.toThrow('the disk is too full');
      expect(readdirSync(dir).sort()).toEqual(['clean', 'data']);
    });

    test('needs no room to put the new database into its place', async () => {
      watchSteps((step) => step === 'before converted' && fillDisk());
      await convertFolder(dir, OPTIONS);
      jest.restoreAllMocks();
      rmSync(filler);
      await expectIntact(dir, '19');
    });
  });
}
