import { spawnSync } from 'node:child_process';
import { describeUnless, missingProgram } from '../support/optional-tests';

/** Declares tests that need an external program. They are skipped if it is not installed. */
export function describeWith(program: string, what: string, tests: () => void): void {
  describeUnless(missingProgram(program), what, tests);
}

/** Runs a program that has to succeed, and returns what it prints. */
export function succeed(program: string, ...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${program} ${args.join(' ')} ended with status ${status}:\n${stdout}${stderr}`);
  return stdout;
}
