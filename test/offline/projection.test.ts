import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type BatchHeader, readHeader } from '../../src/log/batch';
import { auditLog, listSegments } from '../../src/offline/log-audit';
import { NodeFiles } from '../../src/platform/node-files';
import { EmbeddedFolder } from '../../src/projection/embedded/embedded-folder';
import { PostgresDatabase } from '../../src/projection/postgres/postgres-database';
import { checkProjection, rebuildProjection } from '../../src/offline/projection';
import { runOffline } from './run-offline';
import { start, type TestPostgres } from '../support/postgres';
import { filesBelow, flipBit, WrittenDirectory } from './written-directory';
import { until } from '../support/until';

const MINUTES = 180_000;

describe('the rows of a stopped node', () => {
  let written: WrittenDirectory;
  let server: TestPostgres;

  beforeAll(async () => {
    written = await WrittenDirectory.make();
    server = await start();
  }, MINUTES);

  afterAll(async () => {
    await server.stop();
    written.remove();
  }, MINUTES);

  const options = (dataDir: string, url?: string) => ({
    dataDir,
    files: new NodeFiles(),
    database: url === undefined ? ({ kind: 'embedded' } as const) : ({ kind: 'postgres', url } as const),
    onProgress: () => undefined,
  });

  test(
    'are rebuilt from its log on a server, and verified against it',
    async () => {
      const progress: number[] = [];
      const rebuilt = await rebuildProjection({
        ...options(written.dataDir, server.url),
        onProgress: (done, total) => progress.push(done / total),
      });
      expect(rebuilt.offset).toBeGreaterThan(1_000);
      expect(progress.length).toBeGreaterThan(10);
      const report = await checkProjection(options(written.dataDir, server.url));
      expect(report).toMatchObject({ index: rebuilt.index, accounts: 2, differences: [], found: 0, comparedFrom: 0 });
      expect(report?.transfers).toBeGreaterThanOrEqual(59);

      const database = await PostgresDatabase.connect(server.url);
      await database.script(`UPDATE ledger.balances SET credits_posted = 0 WHERE account = 2`);
      const wrong = await checkProjection(options(written.dataDir, server.url));
      expect(wrong?.differences).toEqual([
        expect.stringContaining('Account "Alice" has credits_posted 0'),
        expect.stringContaining('Account "Alice" has posted 0'),
      ]);
      await database.script(`UPDATE ledger.checkpoint SET cluster_id = 'other'`);
      const foreign = await checkProjection(options(written.dataDir, server.url));
      expect(foreign?.differences[0]).toContain('The rows belong to cluster other');
      await database.script('DROP SCHEMA ledger CASCADE');
      await database.close();
    },
    MINUTES,
  );

  test(
    'keep the last entry in a rebuild, but only if the rows prove that it is committed',
    async () => {
      const rebuildRows = () => rebuildProjection(options(written.dataDir, server.url));
      const headers: BatchHeader[] = [];
      const files = new NodeFiles();
      const { segments } = await listSegments(files, join(written.dataDir, 'groups/0/log'));
      for await (const item of auditLog({ files, group: 0, segments }))
        if (item.kind === 'batch') headers.push(readHeader(Buffer.from(item.bytes)));
      const last = headers.at(-1)!;
      const database = await PostgresDatabase.connect(server.url);
      const moveCheckpoint = (index: number, hash: Buffer) =>
        database.script(`UPDATE ledger.checkpoint SET raft_index = ${index}, batch_hash = '\\x${hash.toString('hex')}',
                                log_offset = ${last.baseOffset + last.count - 1}`);
      expect((await rebuildRows()).index).toBe(last.commitIndex);

      await moveCheckpoint(last.index, last.hash);
      expect(await rebuildRows()).not.toHaveProperty('warning');
      const balanceSql = `SELECT posted FROM ledger.account_balances WHERE account = 'Alice'`;
      expect((await database.query(balanceSql)).rows).toEqual([{ posted: '60.00' }]);
      expect(await checkProjection(options(written.dataDir, server.url))).toMatchObject({
        index: last.index,
        found: 0,
      });

      await moveCheckpoint(last.index, last.previousHash);
      expect((await rebuildRows()).index).toBe(last.commitIndex);
      await database.script('DROP SCHEMA ledger CASCADE');
      await database.close();
    },
    MINUTES,
  );

  test(
    'are verified against the retained log, and by their sums before that',
    async () => {
      await rebuildProjection(options(written.dataDir, server.url));
      const log = (dataDir: string): string[] =>
        filesBelow(dataDir)
          .filter((name) => /^groups\/0\/log\/\d+\.log$/.test(name))
          .map((name) => join(dataDir, name));
      const shortened = written.copy();
      rmSync(log(shortened)[0]!);
      const torn = written.copy();
      flipBit(log(torn)[1]!, 700);
      const database = await PostgresDatabase.connect(server.url);
      const begins: number[] = [];
      for (const dataDir of [shortened, torn]) {
        const whole = await checkProjection(options(dataDir, server.url));
        expect(whole).toMatchObject({ differences: [], found: 0 });
        const from = whole?.comparedFrom ?? 0;
        expect(from).toBeGreaterThan(0);
        begins.push(from);
        const ends = await database.query(
          'SELECT min(log_offset) AS first, max(log_offset) AS last FROM ledger.transfers',
        );
        const { first, last } = ends.rows[0] ?? {};
        expect([Number(first) < from, Number(last) > from]).toEqual([true, true]);
        await database.script(
          `UPDATE ledger.transfers SET code = 7, amount_moved = 7 WHERE log_offset IN (${first}, ${last})`,
        );
        const wrong = await checkProjection(options(dataDir, server.url));
        expect(wrong?.differences).toEqual([
          expect.stringContaining(`The transfer at offset ${first} has payer_debits 1.00`),
          expect.stringContaining(`The transfer at offset ${first} has payee_credits 1.00`),
          `The transfer at offset ${last} has amount_moved 7 in the rows; the log has 1.00.`,
          `The transfer at offset ${last} has code 7 in the rows; the log has 0.`,
        ]);
        await database.script(`UPDATE ledger.transfers SET code = 0, amount_moved = 1.00 WHERE code = 7`);
      }
      // The replay starts at the older of two snapshots if the log continues from it, and at the newer one if there is
      // a gap.
      expect(begins[0]).toBeLessThan(begins[1]!);
      await database.close();
    },
    MINUTES,
  );

  test(
    "are found through the node's variable, with the node's name in the URL",
    async () => {
      const verify = ['verify', '--projection', '--data-dir', written.copy()];
      const rebuild = ['rebuild-projection', ...verify.slice(2)];
      const refusal = { code: 2, stderr: expect.stringContaining('repeat the command with its --database-url') };
      for (const words of [rebuild, verify]) expect(await runOffline(words)).toMatchObject(refusal);

      const env = { LEDGER_NODE_DATABASE_URL: new URL('/of-$(NODE_NAME)', server.url).href };
      const name = /^node (\S+) of/.exec((await runOffline(['verify', '--data-dir', written.dataDir])).stdout)?.[1];
      const database = await PostgresDatabase.connect(server.url);
      await database.script(`CREATE DATABASE "of-${name}"`);
      await database.close();
      const possibleCopy = { code: 2, stderr: expect.stringMatching(/may be a copy.*ledger-node confirm/) };
      expect(await runOffline(rebuild, { env })).toMatchObject(possibleCopy);
      expect(await runOffline(['confirm', ...verify.slice(2)])).toMatchObject({ code: 0 });
      expect(await runOffline(rebuild, { env })).toMatchObject({ code: 0, stderr: '' });
      expect(await runOffline(verify, { env })).toMatchObject({ code: 0, stdout: expect.stringContaining('equal') });
    },
    MINUTES,
  );

  test(
    'are rebuilt from its log in the embedded Postgres, and verified once that is closed',
    async () => {
      const dataDir = written.copy();
      expect(await checkProjection(options(dataDir))).toBeUndefined();
      const { index } = await rebuildProjection(options(dataDir));
      expect(existsSync(join(dataDir, 'projection', 'rebuild'))).toBe(false);

      // The folder looks like this while the process of a stopped node is still closing it.
      const [clean, lock] = ['clean', 'lock'].map((name) => join(dataDir, 'projection', name)) as [string, string];
      renameSync(clean, `${clean}.new`);
      writeFileSync(lock, `${process.ppid}\n`);
      const waitForRelease = EmbeddedFolder.waitForRelease.bind(EmbeddedFolder);
      const waits = jest
        .spyOn(EmbeddedFolder, 'waitForRelease')
        .mockImplementationOnce((dir) => waitForRelease(dir, 0));
      await expect(rebuildProjection(options(dataDir))).rejects.toThrow(`process ${process.ppid} still has`);
      const report = checkProjection(options(dataDir));
      await until('the check waits', () => waits.mock.calls.length === 2);
      waits.mockRestore();
      renameSync(`${clean}.new`, clean);
      rmSync(lock);
      expect(await report).toMatchObject({ index, differences: [] });
    },
    MINUTES,
  );
});
