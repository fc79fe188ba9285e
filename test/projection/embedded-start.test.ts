/** Rows that the log cannot rebuild survive a kill, a lack of memory and a full disk at each step of the start. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { EmbeddedDatabase } from '../../src/projection/embedded/embedded-database';
import { EmbeddedFolder } from '../../src/projection/embedded/embedded-folder';
import { describeUnless } from '../support/optional-tests';
import { mountSmallDisk, type SmallDisk } from '../support/small-disk';
import { testSize } from '../support/test-size';

const TEST_MS = 1_800_000;
/** How many of the steps get each fault. They are spread evenly. */
const STEPS_PER_FAULT = testSize(2, Infinity);
const FAULTS = ['kill', 'memory', 'disk'];
const mounted = mountSmallDisk(256 << 20);

describeUnless(typeof mounted === 'string' ? mounted : undefined, 'the start of the embedded Postgres', () => {
  const disk = mounted as SmallDisk;
  const at = (name: string): string => join(disk.path, name);
  /** The digests of the checkpoints in which Postgres has found the rows. */
  const checked = new Set<string>();
  let steps: string[];

  function start(...fault: string[]) {
    rmSync(at('projection'), { recursive: true, force: true });
    cpSync(at('crashed'), at('projection'), { recursive: true });
    const program = [join(__dirname, 'faulty-start.cjs'), at('projection'), ...fault];
    const ended = spawnSync(process.execPath, program, { encoding: 'utf8', timeout: 120_000, killSignal: 'SIGKILL' });
    rmSync(at('filler'), { force: true });
    return ended;
  }

  async function expectRows(): Promise<void> {
    (await EmbeddedFolder.open(at('projection'))).release();
    const digest = digestOf(at('projection/data'));
    if (checked.has(digest)) return;
    const database = await EmbeddedDatabase.open(at('projection'));
    const { rows } = await database.table('SELECT count(*), sum(n) FROM history').finally(() => database.close());
    expect(rows).toEqual([['1000', '500500']]);
    checked.add(digest);
  }

  beforeAll(async () => {
    const database = await EmbeddedDatabase.open(at('projection'));
    const write = (sql: string) => database.transaction((transaction) => transaction.script(sql));
    await write('CREATE UNLOGGED TABLE history AS SELECT generate_series(1, 1000) n; CREATE TABLE logged AS SELECT 1');
    await database.saveRows();
    await write('UPDATE history SET n = 0; DROP TABLE logged');
    for (const sql of ['VACUUM FULL history', 'CHECKPOINT']) await database.script(sql);
    cpSync(at('projection'), at('crashed'), { recursive: true });
    rmSync(at('crashed/lock'));
    await database.close();
    const { status, stdout, stderr } = start();
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    steps = stdout.trim().split('\n');
    expect(steps.length).toBeGreaterThan(30);
  }, TEST_MS);

  afterAll(() => disk.unmount());

  test.each(FAULTS)(
    'keeps the rows after the fault "%s"',
    async (fault) => {
      const stride = Math.max(1, Math.ceil(steps.length / STEPS_PER_FAULT));
      const first = Math.floor((stride * (FAULTS.indexOf(fault) + 1)) / (FAULTS.length + 1));
      let failures = 0;
      for (const step of steps.filter((_, i) => i % stride === first)) {
        const { status, stdout, stderr } = start(fault, step);
        expect(stdout).toContain(`${step}\n`);
        expect(`${step}: ${stderr}`).not.toContain('damaged');
        expect(existsSync(at('projection/set-aside'))).toBe(false);
        await expectRows();
        if (status !== 0) failures++;
      }
      expect(failures).toBeGreaterThan(0);
    },
    TEST_MS,
  );
});

function digestOf(dir: string): string {
  const hash = createHash('md5');
  for (const path of readdirSync(dir, { recursive: true, encoding: 'utf8' }).sort())
    if (statSync(join(dir, path)).isFile()) hash.update(path).update(readFileSync(join(dir, path)));
  return hash.digest('hex');
}
