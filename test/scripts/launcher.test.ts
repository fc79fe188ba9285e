import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = join(__dirname, '../..');

function evaluate(script: string) {
  const launcher = "const { PROGRAMS, run } = require('./scripts/run/launcher.cjs');";
  return spawnSync(process.execPath, ['-e', launcher + script], { cwd: ROOT, encoding: 'utf8' });
}

test('every program has an entry module and a command in scripts/', () => {
  const programs: Record<string, { entry: string }> = JSON.parse(
    evaluate('console.log(JSON.stringify(PROGRAMS))').stdout,
  );
  for (const [name, { entry }] of Object.entries(programs)) {
    expect([entry, existsSync(join(ROOT, entry))]).toEqual([entry, true]);
    expect(readFileSync(join(ROOT, 'scripts', name.split(' ')[0]!), 'utf8')).toContain(`'${name}'`);
  }
});

test('the benchmark loads the built client, and its exit status is passed on', () => {
  const { status, stdout, stderr } = evaluate(`
    process.on('exit', () => console.log(Object.keys(require.cache).join('\\n')));
    run('bench', ['--seconds', 'many']);`);
  expect(stderr).toContain('--seconds: "many" is not');
  expect(status).toBe(2);
  expect(stdout).toContain(join('dist', 'client', 'ledger-client.js'));
  expect(stdout).not.toContain(join('src', 'client', 'ledger-client.ts'));
});
