import { execFile, type ExecFileOptions } from 'node:child_process';

/** The time limit is below that of a test, so that the error can still show the output. */
const LIMITS = { maxBuffer: 64 << 20, timeout: 550_000 };

/** Runs a program to its end and returns its stdout. If it fails, the error has all of its output. */
export function runProgram(program: string, args: readonly string[], options: ExecFileOptions = {}): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(program, args, { ...LIMITS, env: process.env, ...options, encoding: 'utf8' }, (error, stdout) =>
      error ? reject(new Error(`${error.message}\n${stdout}`)) : resolve(stdout),
    );
  });
}
