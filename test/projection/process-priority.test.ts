import { execFileSync, spawnSync } from 'node:child_process';
import { trySetPriority } from '../../src/projection/process-priority';
import { compiled } from './compiled';

describe('trySetPriority', () => {
  test('lowers the priority, and keeps it if the user may not raise it', () => {
    const script = `
      const { trySetPriority } = require(process.argv[1]);
      if (process.getuid() === 0) process.setuid(65534);
      trySetPriority(process.pid, 19);
      trySetPriority(process.pid, -20);
      process.stdout.write(String(require('node:os').getPriority()));`;
    expect(execFileSync(process.execPath, ['-e', script, compiled('process-priority')], { encoding: 'utf8' })).toBe(
      '19',
    );
  });

  test('accepts a process that has ended', () => {
    const { pid } = spawnSync(process.execPath, ['--version']);
    expect(() => trySetPriority(pid, 10)).not.toThrow();
  });

  test('reports other errors', () => {
    expect(() => trySetPriority(process.pid, 100)).toThrow('out of range');
  });
});
