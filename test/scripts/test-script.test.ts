import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

const ROOT = join(__dirname, '..', '..');
const COPIED = [
  'scripts/test',
  'scripts/run/report-tests.mjs',
  'test/support/tier-filter.cjs',
  'test/support/tiers.cjs',
  'test/support/time-budget.cjs',
];
const project = mkdtempSync(join(tmpdir(), 'ledger-test-script-'));

function write(path: string, text: string): void {
  mkdirSync(dirname(join(project, path)), { recursive: true });
  writeFileSync(join(project, path), text);
}

function run(...args: string[]): { status: number | null; stdout: string; last: string | undefined } {
  const env = { ...process.env, LEDGER_TEST_NIGHTLY: undefined };
  const { status, stdout } = spawnSync('bash', ['scripts/test', ...args], { cwd: project, env, encoding: 'utf8' });
  return { status, stdout, last: stdout.trimEnd().split('\n').at(-1) };
}

/** A small project with the real script and the real jest. Its lint step fails. */
beforeAll(() => {
  for (const path of COPIED) cpSync(join(ROOT, path), join(project, path));
  const testEnvironment = join(ROOT, 'test/support/jest-environment.cjs');
  const scripts = { lint: 'exit 1', 'format:check': 'exit 0', depcruise: 'exit 0' };
  write('package.json', JSON.stringify({ scripts, jest: { transform: {}, maxWorkers: 1, testEnvironment } }));
  write('node_modules/.package-lock.json', '');
  symlinkSync(join(ROOT, 'node_modules', 'jest'), join(project, 'node_modules', 'jest'));
  write('scripts/build.mjs', '');
  write('test/support/durations.json', JSON.stringify({ deleted: [1, 1], long: [600, 600], slow: [700, 800] }));
  write('test/long.test.ts', "test('passes', () => {}); if (process.env.LEDGER_TEST_NIGHTLY) test('too', () => {});");
  write('test/slow.test.ts', "test('passes', () => {});");
  write('test/unit.test.ts', "test('passes', () => {}); test.skip('needs a program', () => {});");
  write('test/integration/broken.test.ts', "throw new Error('It cannot be loaded.');");
});

afterAll(() => rmSync(project, { recursive: true }));

test('the quick tier passes with a skipped test, and names it', () => {
  const { status, stdout, last } = run();
  expect({ status, last }).toEqual({ status: 0, last: '1 passed, 0 failed, 1 skipped' });
  expect(stdout).toMatch(/^skipped: test\/unit.test.ts: needs a program$/m);
});

test('as CI calls it, it counts a failed check, a broken file and skips as failures', () => {
  const { status, stdout, last } = run('--all', '--fail-on-skip');
  expect({ status, last }).toEqual({ status: 1, last: '3 passed, 3 failed, 1 skipped' });
  expect(stdout.match(/^failed: .*/gm)).toEqual([
    expect.stringContaining('test/integration/broken.test.ts'),
    'failed: the step "lint"',
    'failed: --fail-on-skip allows no skipped test',
  ]);
  expect(stdout).toMatch(/^first error in test\/integration\/broken.test.ts: It cannot be loaded\./m);
});

test('a file beyond the time budget fails a run of all files, but not at night', () => {
  const path = join(project, 'test/support/time-budget.cjs');
  const budget = readFileSync(path, 'utf8');
  writeFileSync(path, budget.replace(/FILE_SECONDS = \d+/, 'FILE_SECONDS = -1'));
  const [day, night] = [run('--all', 'test/long'), run('--all', 'test/long', '--nightly')];
  writeFileSync(path, budget);
  expect(day.stdout).toMatch(/^failed: long uses \d+ processor seconds/m);
  expect([day.last, night.last]).toEqual(['1 passed, 2 failed, 0 skipped', '2 passed, 1 failed, 0 skipped']);
});

test('--record-durations updates the files that passed completely, with the time of their programs', () => {
  const compute = 'while (process.cpuUsage().user < 500_000);';
  write('test/long.test.ts', `test('computes', () => void require('child_process').execSync('node -e "${compute}"'));`);
  run('--record-durations', 'test/long', 'test/unit', 'test/integration');
  const { long, ...others } = JSON.parse(readFileSync(join(project, 'test/support/durations.json'), 'utf8'));
  expect(long[0]).toBeGreaterThanOrEqual(0.5);
  expect(Math.max(...long)).toBeLessThan(600);
  expect(others).toEqual({ slow: [700, 800] });
});

test('a file that ends its worker fails, although it passes when jest repeats it', () => {
  const once = "if (!fs.existsSync('ended')) { fs.writeFileSync('ended', ''); process.exit(1); }";
  write('test/slow.test.ts', `const fs = require('fs'); test('ends', () => { ${once} });`);
  // With this limit, jest uses a worker even for one file.
  const { stdout, last } = run('test/slow', '--workerIdleMemoryLimit=1GB');
  expect(stdout).toMatch(/^failed: test\/slow.test.ts: its process ended/m);
  expect(last).toBe('1 passed, 1 failed, 0 skipped');
});

test('a worker is replaced if it keeps too much memory outside its heap', () => {
  const keep =
    "nativeRequire('os').kept = Buffer.alloc(500e6, 1); require('fs').appendFileSync('pids', process.pid + ' ');";
  for (const name of ['long', 'slow']) write(`test/${name}.test.ts`, `test('keeps', () => { ${keep} });`);
  expect(run('test/long', 'test/slow', '--workerIdleMemoryLimit=400MB').last).toBe('2 passed, 0 failed, 0 skipped');
  expect(new Set(readFileSync(join(project, 'pids'), 'utf8').trim().split(' ')).size).toBe(2);
});

test('a run without a report fails', () => {
  expect(run('test/slow', '--showConfig')).toMatchObject({ status: 1, last: '0 passed, 1 failed, 0 skipped' });
});

test('a failed build ends the run', () => {
  write('scripts/build.mjs', 'process.exit(1)');
  expect(run()).toMatchObject({ status: 1, last: '0 passed, 1 failed, 0 skipped' });
});
