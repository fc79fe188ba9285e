import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { read, ROOT } from '../docs/documents';
import { describeWith, succeed } from './program';

const PROGRAM = join(ROOT, 'dist', 'cli', 'ledger-node.js');
const UNIT = read('deploy/systemd/ledger-node.service');

test('a wrong setting ends the command of the systemd unit with the status that prevents a restart', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ledger-unit-'));
  writeFileSync(join(folder, 'ledger-node.yaml'), 'segment-bytes: plenty\n');
  const [, ...flags] = /^ExecStart=(.*)$/m.exec(UNIT)[1].split(' ');
  const here = flags.map((flag) => flag.replace(/^\/(etc|var\/lib)\/ledger-node/, folder));
  const { status, stderr } = spawnSync(process.execPath, [PROGRAM, ...here], { encoding: 'utf8' });
  rmSync(folder, { recursive: true });
  expect(stderr).toContain('plenty');
  expect(UNIT).toContain(`\nRestartPreventExitStatus=${status}\n`);
});

describeWith('systemd-analyze', 'the systemd unit', () => {
  test('is correct', () => {
    const folder = mkdtempSync(join(tmpdir(), 'ledger-unit-'));
    const unit = join(folder, 'ledger-node.service');
    writeFileSync(unit, UNIT.replace('/usr/bin/ledger-node', PROGRAM));
    expect(succeed('systemd-analyze', 'verify', '--man=no', unit)).toBe('');
    rmSync(folder, { recursive: true });
  });
});

describeWith('docker-compose', 'the Compose files', () => {
  test.each(['compose.yaml', 'compose-tls.yaml'])('%s is correct', (name) => {
    succeed('docker-compose', '--file', join(ROOT, 'docker', name), 'config', '--quiet');
  });
});
