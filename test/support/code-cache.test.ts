import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { scratchFolder } from '../raft/stable/scratch-folder';

test('cached modules keep import() and their line numbers, and a changed module is compiled again', () => {
  const root = scratchFolder();
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  for (const name of ['code-cache.cjs', 'short-lived-programs.cjs'])
    cpSync(join(__dirname, name), join(root, 'test/support', name));
  write('node_modules/.package-lock.json', '');
  write('dist/node/run.js', "(async () => console.log((await import('../text.js')).text, new Error().stack))();");
  const args = ['--require', './test/support/short-lived-programs.cjs', 'dist/node/run.js'];
  for (const text of ['old', 'old', 'new']) {
    write('dist/text.js', `exports.text = '${text}';`);
    const output = execFileSync(process.execPath, args, { cwd: root, encoding: 'utf8' });
    expect(output).toMatch(new RegExp(`^${text} Error\n.*run.js:1:61`));
  }
  expect(existsSync(join(root, 'node_modules/.cache/ledger-node-bytecode'))).toBe(process.version.startsWith('v20.'));
});
