/**
 * Tests that need something which a machine may lack, such as a program or root's permission to mount a disk. They are
 * reported as skipped there, and CI fails on any skipped test. The lint rule `house/no-skipped-tests` allows skips only
 * here.
 */
import { spawnSync } from 'node:child_process';

/** @returns why tests cannot use the program, or undefined if it is on PATH */
export function missingProgram(program: string): string | undefined {
  const { error } = spawnSync(program, ['--help'], { stdio: 'ignore' });
  return error ? `there is no program "${program}" on PATH` : undefined;
}

/**
 * Like `describe`, but all its tests are skipped if something is missing.
 * @param missing what the machine lacks, or undefined
 */
export function describeUnless(missing: string | undefined, title: string, tests: () => void): void {
  if (missing === undefined) describe(title, tests);
  else describe.skip(`${title} (${missing})`, tests);
}

/**
 * Like `test`, but the test is skipped if something is missing.
 * @param missing what the machine lacks, or undefined
 */
export function testUnless(missing: string | undefined, title: string, run: () => unknown, timeoutMs?: number): void {
  if (missing === undefined) test(title, async () => void (await run()), timeoutMs);
  else reportSkipped(title, missing);
}

/** Counts one skipped test in place of a test that cannot be defined on this machine. */
export function reportSkipped(title: string, missing: string): void {
  test.skip(`${title} (${missing})`, () => undefined);
}
