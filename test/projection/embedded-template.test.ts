import { appendFileSync, cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type Database } from '../../src/projection/database';
import { type EmbeddedDatabase } from '../../src/projection/embedded/embedded-database';
import { EmbeddedFolder } from '../../src/projection/embedded/embedded-folder';
import { EmbeddedOpener } from '../../src/projection/embedded/embedded-opener';
import { templatePathOf, unpackTemplate } from '../../src/projection/embedded/embedded-template';
import { migrate } from '../../src/projection/schema/migrate';
import { claimPreparedSchema, prepareSchema } from '../../src/projection/schema/prepared-schema';
import { DEFINITIONS_SQL } from './current-schema';

const TEMPLATE_PATH = templatePathOf('19');
const root = mkdtempSync(join(tmpdir(), 'ledger-template-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const SCHEMAS_SQL = `SELECT nspname FROM pg_namespace WHERE nspname !~ '^(pg_|public|information_schema)'`;
const PROPERTIES_SQL = `
  SELECT relname, relpersistence, relreplident, reloptions, relacl, obj_description(c.oid, 'pg_class'),
         (SELECT array_agg(pg_get_constraintdef(k.oid) ORDER BY conname) FROM pg_constraint k WHERE conrelid = c.oid),
         CASE WHEN relkind = 'r' AND relname !~ 'migrations' THEN query_to_xml('TABLE ' || c.oid::regclass, true, true, '') END
    FROM pg_class c WHERE relnamespace = 'ledger'::regnamespace ORDER BY relname`;
const MIGRATIONS_SQL = '(TABLE ledger.migrations UNION ALL TABLE ledger.compatible_migrations) m';

const rowsOf = async (database: Database, sql: string) => (await database.table(sql)).rows;
const contentOf = (database: Database) =>
  Promise.all(
    [DEFINITIONS_SQL, PROPERTIES_SQL, `SELECT tableoid::regclass::text, version, name FROM ledger.migrations`]
      .concat(`SELECT version, name FROM ${MIGRATIONS_SQL} ORDER BY version`)
      .map((sql) => rowsOf(database, sql)),
  );

function openerOf(name: string, partitions: number): EmbeddedOpener {
  const node: any = { fetch: () => Promise.reject(new Error('The log was trimmed.')) };
  return new EmbeddedOpener(join(root, name), partitions, node, new AbortController().signal);
}

describe('a new embedded Postgres', () => {
  const startedAt = new Date().toISOString();
  let database: EmbeddedDatabase;

  beforeAll(async () => {
    // The creation of this folder was interrupted.
    const folder = await EmbeddedFolder.open(join(root, 'new'));
    unpackTemplate(folder.dataDir);
    truncateSync(join(folder.dataDir, 'global', 'pg_control'));
    folder.release();
    const opener = openerOf('new', 1);
    expect(await opener.makeClean()).toBe(false);
    database = await opener.open();
    cpSync(join(root, 'new'), join(root, 'crashed'), { recursive: true });
  });
  afterAll(() => database.close());

  test('has the schema that the migrations create from nothing, with its own times', async () => {
    expect(await rowsOf(database, SCHEMAS_SQL)).toEqual([['ledger']]);
    expect(await rowsOf(database, `SELECT name FROM ${MIGRATIONS_SQL} WHERE applied_at < '${startedAt}'`)).toEqual([]);
    const fromTemplate = await contentOf(database);
    await database.script('DROP SCHEMA ledger CASCADE');
    await migrate(database);
    expect(fromTemplate).toEqual(await contentOf(database));
  });

  test('takes over no schema of other migrations, and replaces none that exists', async () => {
    await database.script('DROP SCHEMA ledger CASCADE; CREATE SCHEMA prepared_0123');
    await claimPreparedSchema(database, 1);
    expect(await rowsOf(database, SCHEMAS_SQL)).toEqual([]);
    await prepareSchema(database);
    await database.script('CREATE SCHEMA ledger; CREATE TABLE ledger.kept AS SELECT 42');
    await claimPreparedSchema(database, 1);
    expect(await rowsOf(database, `${SCHEMAS_SQL} UNION ALL SELECT k::text FROM ledger.kept k`)).toEqual([
      ['ledger'],
      ['(42)'],
    ]);
  });

  test('returns to the template after a crash, and then suits several partitions too', async () => {
    const reopened = await openerOf('crashed', 2).open();
    expect(await rowsOf(reopened, SCHEMAS_SQL).finally(() => reopened.close())).toEqual([]);
    expect(existsSync(join(root, 'crashed', 'set-aside'))).toBe(false);
  });
});

test('a database uses UTC, whichever zone the machine had that built its template', async () => {
  const dataDir = join(root, 'pacific', 'data');
  mkdirSync(dataDir, { recursive: true, mode: 0o700 });
  unpackTemplate(dataDir);
  appendFileSync(join(dataDir, 'postgresql.conf'), `timezone = 'Etc/GMT+8'\nlog_timezone = 'Etc/GMT+8'\n`);
  const database = await openerOf('pacific', 1).open();
  const sql = `SELECT date_trunc('month', timestamptz '2025-06-01T00:00Z'), current_setting('log_timezone')`;
  expect(await rowsOf(database, sql).finally(() => database.close())).toEqual([['2025-06-01 00:00:00+00', 'UTC']]);
});

test.each(['missing', 'truncated'])('a %s template is named, with the remedy', (state) => {
  const path = join(root, `${state}.gz`);
  if (state === 'truncated') {
    cpSync(TEMPLATE_PATH, path);
    truncateSync(path, 100_000);
  }
  expect(() => unpackTemplate(root, path)).toThrow(
    new RegExp(`${state}.gz cannot be read .* Install the package again`),
  );
});

test('the build leaves nothing beside the templates and the programs that would be published', () => {
  const files = readdirSync(dirname(TEMPLATE_PATH), { withFileTypes: true }).filter((entry) => entry.isFile());
  expect(files.map(({ name }) => name).filter((name) => !/\.(js|ts|map)$/.test(name))).toEqual([
    'postgres-18-template.gz',
    'postgres-19-template.gz',
  ]);
});
