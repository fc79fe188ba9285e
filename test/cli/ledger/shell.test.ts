import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { SCRIPTS } from '../../../src/cli/ledger/completion';
import { wordsOf } from '../../../src/cli/ledger/command-line';
import { InMemoryCluster } from '../../client/in-memory-cluster';
import { ROOT } from '../../docs/documents';
import { ledger, matching } from './run-command';

describe('with a cluster', () => {
  let cluster;
  beforeEach(async () => {
    cluster = await InMemoryCluster.start(1);
  });
  afterEach(async () => {
    await cluster.close();
    expect(cluster.unexpectedErrors).toEqual([]);
  });
  const run = (args, stdin) => ledger(['--addr', cluster.addresses.join(','), ...args], { stdin });

  test('the shell runs commands, and transactions over several lines', async () => {
    const lines = [
      'account open bank --min-balance none',
      "account open Alice 'Bob Smith'",
      '',
      '# all or none',
      'begin',
      'bank Alice 5',
      'transfer Alice "Bob Smith" 2.50 USD',
      'commit',
      'begin',
      'bank Alice 100',
      'rollback',
      '--output json balance Alice',
    ];
    const { exitCode, stdout } = await run(['shell'], lines.join('\n'));
    expect(exitCode).toBe(0);
    expect(stdout).toContain('"posted":"2.50"');
    expect((await run(['--output', 'csv', 'balance', 'Bob Smith'])).stdout).toMatch(/Bob Smith.*2\.50/s);
  });

  test('top refreshes the requested number of times', async () => {
    const { exitCode, stdout } = await run(['top', '--count', '2', '--interval', '100ms']);
    expect(exitCode).toBe(0);
    expect(stdout.match(/ leads, /g)).toHaveLength(2);
    expect((await run(['--output', 'json', 'top', '--count', '1'])).json()).toMatchObject([{ recordsPerSecond: null }]);
  });

  test('lists can be printed as CSV, and a command that cannot be printed is not run', async () => {
    await run(['account', 'open', '=1+1']);
    expect((await run(['--output', 'csv', 'account', 'list'])).stdout).toMatch(
      /^account,handle,ledger,posted,available,.*\n'=1\+1,1,USD,0\.00,/,
    );
    expect(await run(['--output', 'csv', 'account', 'open', 'Bob'])).toMatchObject({
      exitCode: 2,
      stderr: matching('--output csv: not for "account open"'),
    });
    expect((await run(['balance', 'Bob'])).exitCode).toBe(1);
  });
});

test.each([
  ['balance  Alice', ['balance', 'Alice']],
  [`a 'b c' "d'e" f\\ g ''`, ['a', 'b c', "d'e", 'f g', '']],
  ['a "b', undefined],
  ['a \\', undefined],
  ['  ', []],
  ['a \\\nb', ['a', 'b']],
  [`a;b ';' #1 # it's a comment`, ['a;b', ';', '#1']],
])('%j has the words %j', (line, words) => {
  expect(wordsOf(line)).toEqual(words);
});

test.each([
  [['acc'], ['account']],
  [
    ['account', ''],
    ['close', 'freeze', 'get', 'label', 'limits', 'list', 'lock', 'open', 'reopen', 'unfreeze', 'unlock'],
  ],
  [
    ['--addr', 'account', 'mem'],
    ['member', 'members'],
  ],
  [
    ['--output', ''],
    ['csv', 'json', 'table'],
  ],
  [['balance', '--cons'], ['--consistency']],
])('%j completes to %j', async (words, found) => {
  const { stdout } = await ledger(['__complete', '--', ...words]);
  expect(stdout.split('\n').filter((line) => line !== '')).toEqual(found);
});

test('bash completes the command', async () => {
  expect((await ledger(['completion', 'tcsh'])).exitCode).toBe(2);
  const { stdout: script } = await ledger(['completion', 'bash']);
  expect(script).toBe(SCRIPTS.bash);
  const program = `ledger() { '${process.execPath}' '${join(ROOT, 'dist', 'cli', 'ledger.js')}' "$@"; }`;
  const typed = 'COMP_WORDS=(ledger account o); COMP_CWORD=2; _ledger; echo "${COMPREPLY[@]}"';
  expect(execFileSync('bash', ['-c', `${program}\n${script}\n${typed}`], { encoding: 'utf8' })).toBe('open\n');
});
