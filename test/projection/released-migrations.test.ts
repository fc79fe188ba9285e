import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventsViewSql } from '../../src/projection/schema/events';
import { schemaSteps } from '../../src/projection/schema/schema';
import { CURRENT_SCHEMA_PATH, currentSchemaSql } from './current-schema';

const HASHES_PATH = join(__dirname, 'released-migrations.json');

test('released migrations keep their order and their text, so a change needs a new migration', () => {
  const released = Object.entries(JSON.parse(readFileSync(HASHES_PATH, 'utf8')));
  const hashOf = (sql: string): string => createHash('sha256').update(sql).digest('hex').slice(0, 16);
  const current = schemaSteps('LOGGED').map(({ name, sql }) => [name, hashOf(sql)]);
  expect(current.slice(0, released.length)).toEqual(released);
  if (process.env['RECORD_SURFACE'] === '1')
    writeFileSync(HASHES_PATH, `${JSON.stringify(Object.fromEntries(current), null, 2)}\n`);
});

test('a migration gives one partition the same view of events as several partitions get', () => {
  const view = eventsViewSql('(SELECT min(partition) FROM ledger.checkpoint)').replace(/^.*?VIEW/s, '');
  expect(schemaSteps('LOGGED').some(({ sql }) => sql.includes(view))).toBe(true);
});

test('current.sql is up to date (npm run generate:sql)', async () => {
  expect(readFileSync(CURRENT_SCHEMA_PATH, 'utf8')).toBe(await currentSchemaSql());
});
