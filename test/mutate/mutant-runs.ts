/** Runs test files with probes or with one mutant in the source. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { type Mutant } from './mutants';
import { ROOT } from './source-lines';

export type NumberedMutant = Mutant & { readonly number: number };

export interface Baseline {
  /** The duration of each test file that passes. */
  readonly millis: ReadonlyMap<string, number>;
  readonly failed: readonly string[];
  /** The passing test files that execute each mutant's code, fastest first. */
  testsOf(mutant: NumberedMutant): string[];
}

/** Most mutants fail the first tests that reach them, so the fastest few run before the others are started. */
const FIRST_TESTS = 3;
const SLOWDOWN = 3;
const START_MS = 60_000;
const MAX_OUTPUT = 1 << 20;

interface JestRun {
  readonly status: number | null;
  readonly hasTimedOut: boolean;
  readonly output: string;
}

async function jest(folder: string, plan: object, args: readonly string[], timeoutMs?: number): Promise<JestRun> {
  const planFile = join(folder, 'plan.json');
  writeFileSync(planFile, JSON.stringify(plan));
  const program = ['--experimental-vm-modules', 'node_modules/jest/bin/jest.js', '--forceExit', '--no-colors'];
  // CI fixes the seeds of random tests. A mutant can loop for ever in a worker, so the whole process group is ended.
  const child = spawn(process.execPath, [...program, '--runTestsByPath', ...args], {
    cwd: ROOT,
    env: { ...process.env, CI: '1', LEDGER_MUTANTS: planFile },
    stdio: ['ignore', 'ignore', 'pipe'],
    detached: true,
  });
  let [output, hasTimedOut] = ['', false];
  child.stderr.setEncoding('utf8').on('data', (text: string) => (output += output.length < MAX_OUTPUT ? text : ''));
  const kill = (): void => {
    try {
      process.kill(-child.pid!, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  };
  const timeOut = (): void => {
    hasTimedOut = true;
    kill();
  };
  const timer = timeoutMs === undefined ? undefined : setTimeout(timeOut, timeoutMs);
  process.once('exit', kill);
  // Jest leaves its workers running when it bails out.
  child.once('exit', kill);
  const [status] = await once(child, 'close');
  clearTimeout(timer);
  process.off('exit', kill);
  return { status, hasTimedOut, output };
}

/** Runs the tests on the unchanged code, and records which of them reach each mutant. */
export async function runBaseline(
  folder: string,
  mutants: readonly NumberedMutant[],
  tests: readonly string[],
): Promise<Baseline> {
  const [reachedFile, resultFile] = [join(folder, 'reached'), join(folder, 'result.json')];
  for (const file of [reachedFile, resultFile]) writeFileSync(file, '');
  const { output } = await jest(folder, { mutants, reachedFile }, [...tests, '--json', `--outputFile=${resultFile}`]);
  const report = readFileSync(resultFile, 'utf8');
  if (report === '') throw new Error(`Jest ended without a result:\n${output}`);
  const [millis, failed] = [new Map<string, number>(), [] as string[]];
  for (const { name, status, startTime, endTime } of JSON.parse(report).testResults) {
    if (status === 'failed') failed.push(relative(ROOT, name));
    else millis.set(relative(ROOT, name), endTime - startTime);
  }
  const reached = new Set(readFileSync(reachedFile, 'utf8').split('\n'));
  const fastestFirst = [...millis.keys()].sort((a, b) => millis.get(a)! - millis.get(b)!);
  const testsOf = ({ number }: NumberedMutant): string[] =>
    fastestFirst.filter((test) => reached.has(`${number} ${join(ROOT, test)}`));
  return { millis, failed, testsOf };
}

/** Returns what noticed the mutant, or undefined if it survives. */
export async function runMutant(
  folder: string,
  mutant: NumberedMutant,
  baseline: Baseline,
): Promise<string | undefined> {
  const all = baseline.testsOf(mutant);
  for (const tests of [all.slice(0, FIRST_TESTS), all.slice(FIRST_TESTS)].filter(({ length }) => length > 0)) {
    const timeoutMs = START_MS + SLOWDOWN * tests.reduce((sum, test) => sum + baseline.millis.get(test)!, 0);
    const { status, hasTimedOut, output } = await jest(folder, { mutants: [mutant] }, [...tests, '--bail'], timeoutMs);
    if (status !== 0) return /^FAIL (\S+)/m.exec(output)?.[1] ?? (hasTimedOut ? 'a timeout' : 'a crash');
  }
  return undefined;
}
