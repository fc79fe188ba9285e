import { execFile, type ExecFileOptions, spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { missingProgram } from '../support/optional-tests';

export const ROOT = resolve(__dirname, '..', '..');
export const CLIENTS_SCRIPT = join(ROOT, 'scripts', 'clients');

export const MISSING_GO = missingProgram('go');
export const MISSING_PYTHON =
  spawnSync('python3', ['-c', 'import ensurepip, sys; assert sys.version_info >= (3, 11)']).status === 0
    ? undefined
    : 'there is no Python 3.11 or later with venv';

/** Resolves to a program's output. The error also includes stdout, where linters report. */
export function run(program: string, args: readonly string[], options: ExecFileOptions = {}): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(program, args, { ...options, encoding: 'utf8' }, (error, stdout) =>
      error ? reject(new Error(`${error.message}\n${stdout}`)) : resolve(stdout),
    );
  });
}
