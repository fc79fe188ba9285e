import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

const ROOT = join(__dirname, '..', '..');
const COPIED = [
  'scripts/test',
  'scripts/report-tests.mjs',
  'test/support/quick-tier.cjs',
  'test/support/full-tier.cjs',
  'test/support/tiers.cjs',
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
  const scripts = { lint: 'exit 1', 'format:check': 'exit 0', depcruise: 'exit 0' };
  write('package.json', JSON.stringify({ scripts, jest: { transform: {}, maxWorkers: 1 } }));
  write('node_modules/.package-lock.json', '');
  symlinkSync(join(ROOT, 'node_modules', 'jest'), join(project, 'node_modules', 'jest'));
  write('scripts/build.mjs', '');
  write('test/support/slow-files.json', '["slow"]');
  write('test/support/nightly-files.cjs', "module.exports = ['long'];");
  write('test/long.test.ts', "test('passes', () => {}); if (process.env.LEDGER_TEST_NIGHTLY) test('too', () => {});");
  write('test/slow.test.ts', "test('passes', () => {});");
  write('test/unit.test.ts', "test('passes', () => {}); test.skip('needs a program', () => {});");
  write('test/integration/broken.test.ts', "throw new Error('It cannot be loaded.');");
});

afterAll(() => rmSync(project, { recursive: true }));

test('the quick tier passes with a skipped test, and names it', () => {
  const { status, stdout, last } = run();
  expect({ status, last }).toEqual({ status: 0, last: '1 passed, 0 failed, 1 skipped' });
  expect(stdout).toMatch(/^skipped: test\/unit.test.ts .*: needs a program$/m);
});

test('as CI calls it, it adds up all runs, and counts a failed check, a broken file and skips as failures', () => {
  const { status, stdout, last } = run('--all', '--fail-on-skip', '--also-node', dirname(process.execPath));
  expect({ status, last }).toEqual({ status: 1, last: '3 passed, 3 failed, 2 skipped' });
  expect(stdout.match(/^failed: .*/gm)).toEqual([
    expect.stringContaining('test/integration/broken.test.ts'),
    'failed: the step "lint"',
    'failed: --fail-on-skip allows no skipped test',
  ]);
  expect(stdout).toMatch(/^first error in test\/integration\/broken.test.ts: It cannot be loaded\./m);
});

test('a nightly file runs with --nightly, or if it is named', () => {
  expect(run('--all', '--nightly').last).toBe('4 passed, 2 failed, 1 skipped');
  expect(run('test/long').last).toBe('1 passed, 0 failed, 0 skipped');
});

test('--record-slow-files lists no file if all fit into the quick tier', () => {
  expect(run('--record-slow-files').status).toBe(2);
  run('--all', '--record-slow-files');
  expect(readFileSync(join(project, 'test/support/slow-files.json'), 'utf8')).toBe('[]\n');
});

test('a failed build ends the run', () => {
  write('scripts/build.mjs', 'process.exit(1)');
  expect(run()).toMatchObject({ status: 1, last: '0 passed, 1 failed, 0 skipped' });
});
