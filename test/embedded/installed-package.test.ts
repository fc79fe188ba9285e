import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../docs/documents';

const folder = mkdtempSync(join(tmpdir(), 'ledger-package-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const run = (command, args, cwd, env = process.env) =>
  execFileSync(command, args, { cwd, env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

test('the example runs with the package as it is published', () => {
  const [{ filename }] = JSON.parse(
    run('npm', ['pack', '--json', '--ignore-scripts', '--pack-destination', folder], ROOT),
  );
  const example = join(folder, 'example');
  cpSync(join(ROOT, 'examples', 'embedded'), example, { recursive: true });
  const manifest = JSON.parse(readFileSync(join(example, 'package.json'), 'utf8'));
  manifest.dependencies['ledger-node'] = `file:${join(folder, filename)}`;
  writeFileSync(join(example, 'package.json'), JSON.stringify(manifest));
  run('npm', ['install', '--omit=dev', '--prefer-offline', '--no-audit', '--no-fund', '--no-package-lock'], example, {
    ...process.env,
    NODE_EXTRA_CA_CERTS: process.env['LEDGER_TEST_EXTRA_CA_CERTS'],
  });
  const jest = join(ROOT, 'node_modules', 'jest', 'bin', 'jest.js');
  const results = JSON.parse(run(process.execPath, [jest, '--json', '--rootDir', example], example));
  expect(results).toMatchObject({ success: true, numPassedTests: 2 });

  const asModule = "import { startLedger } from 'ledger-node/embedded'; const l = await startLedger(); await l.stop();";
  run(process.execPath, ['--input-type=module', '--eval', asModule], example);
  const deep = "require('ledger-node/dist/client'); require('ledger-node/dist/client/index.js')";
  run(process.execPath, ['--eval', `${deep}; require('ledger-node/package.json')`], example);
});
