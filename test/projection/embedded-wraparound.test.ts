import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EmbeddedDatabase } from '../../src/projection/embedded/embedded-database';

const dir = mkdtempSync(join(tmpdir(), 'ledger-wraparound-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** Postgres assigns no transaction id that is this much newer than the oldest unfrozen one. */
const STOP_AGE = 2 ** 31 - 1 - 3_000_000;
const WAL_SEGMENT_BYTES = 16 << 20;

function crc32c(...parts: Buffer[]): number {
  let sum = -1;
  for (const byte of Buffer.concat(parts)) {
    sum ^= byte;
    for (let bit = 0; bit < 8; bit++) sum = (sum >>> 1) ^ (sum & 1 ? 0x82f63b78 : 0);
  }
  return ~sum >>> 0;
}

/** Sets the next transaction id of the closed folder, in pg_control and in its checkpoint record (catalog/pg_control.h). */
function ageFolder(age: number): void {
  const hex = (value: number, digits: number) => Math.floor(value).toString(16).toUpperCase().padStart(digits, '0');
  const controlPath = join(dir, 'data/global/pg_control');
  const control = readFileSync(controlPath);
  let crcAt = 200;
  while (crc32c(control.subarray(0, crcAt)) !== control.readUInt32LE(crcAt)) crcAt += 4;
  const position = Number(control.readBigUInt64LE(32));
  const walPath = join(dir, `data/pg_wal/00000001${hex(position / WAL_SEGMENT_BYTES, 16)}`);
  const [wal, at] = [readFileSync(walPath), position % WAL_SEGMENT_BYTES];
  const record = wal.subarray(at, at + wal.readUInt32LE(at));
  const next = control.readUInt32LE(84) + age;
  record.writeBigUInt64LE(BigInt(next), 50);
  record.writeUInt32LE(crc32c(record.subarray(24), record.subarray(0, 20)), 20);
  control.writeBigUInt64LE(BigInt(next), 64);
  control.writeUInt32LE(crc32c(control.subarray(0, crcAt)), crcAt);
  writeFileSync(walPath, wal);
  writeFileSync(controlPath, control);
  appendFileSync(join(dir, `data/pg_xact/${hex((next % 2 ** 32) / 2 ** 20, 4)}`), Buffer.alloc(256 << 10));
}

// The ages of each version together pass 2^32. Only a folder of the older version can have no transaction id left.
test.each([
  ['18', [100_000_000, STOP_AGE, STOP_AGE - 2]],
  ['19', [100_000_000, 2_100_000_000, 2_100_000_000]],
] as const)(
  'Postgres %s: old rows are frozen by maintenance, and very old ones at the start',
  async (newVersion, ages) => {
    rmSync(dir, { recursive: true });
    const first = await EmbeddedDatabase.open(dir, undefined, { newVersion });
    await first.script('CREATE SCHEMA ledger');
    for (const table of ['balances', 'group_totals', 'checkpoint', 'transfers'])
      await first.script(`CREATE UNLOGGED TABLE ledger.${table} AS SELECT 0 AS n`);
    await first.close();
    for (const [round, age] of ages.entries()) {
      ageFolder(age);
      const database = await EmbeddedDatabase.open(dir);
      const value = async (sql: string) => Number((await database.table(sql)).rows[0]?.[0]);
      const oldestAge = () => value('SELECT max(age(datfrozenxid)) FROM pg_database');
      // One call of the maintenance has a limit on its time.
      for (let i = 0; round === 0 && i < 100 && (await oldestAge()) > 1_000; i++) await database.maintain();
      for (let i = 0; i < 5; i++) await database.script('INSERT INTO ledger.transfers VALUES (1)');
      expect(await oldestAge()).toBeLessThan(1_000);
      expect(await value('SELECT count(*) FROM ledger.transfers')).toBe(6 + 5 * round);
      await database.close();
    }
  },
  600_000,
);
