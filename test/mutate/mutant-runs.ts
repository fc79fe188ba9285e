/** Finds the test cases that reach each mutant, and runs them with it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { type Failure, type JestProcess, type JestResult } from './jest-process';
import { ROOT } from './source-lines';

/** A line that mutant-environment.cjs writes. The code outside the cases of a file has no `index`. */
interface CaseReport {
  readonly file: string;
  readonly index?: number;
  readonly millis: number;
  readonly reached: readonly number[];
}

export interface Baseline {
  /** The cases of the test files that pass. */
  readonly cases: readonly CaseReport[];
  readonly failures: readonly Failure[];
}

/** The part of a test file that reaches a mutant. */
export interface Trial {
  readonly file: string;
  /** Undefined for the whole file. */
  readonly indexes?: readonly number[];
  readonly millis: number;
  readonly wholeMillis: number;
}

/** A trial is `unreliable` if it also fails without the mutant. */
export type Verdict = 'passed' | 'failed' | 'timed out' | 'unreliable';

const SLOWDOWN = 3;
const START_MS = 30_000;

/** Runs the tests on the unchanged code, and records which of them reach each mutant. */
export async function runBaseline(jest: JestProcess, tests: readonly string[]): Promise<Baseline> {
  const casesFile = join(jest.folder, 'cases');
  writeFileSync(casesFile, '');
  const failures = await jest.run(tests, { casesFile });
  if (typeof failures === 'string') throw new Error(`Jest ended without a result:\n${jest.output}`);
  const failed = failures.map(({ path }) => relative(ROOT, path));
  const lines = readFileSync(casesFile, 'utf8').split('\n').slice(0, -1);
  const cases = lines.map((line): CaseReport => JSON.parse(line));
  return { cases: cases.filter(({ file }) => !failed.includes(file)), failures };
}

/** Returns the cases that reach a mutant, by file and fastest first. Any case may depend on what a shared set-up reaches. */
export function trialsOf(number: number, { cases }: Baseline): Trial[] {
  const reaching = cases.filter(({ reached }) => reached.includes(number));
  const total = (reports: CaseReport[]): number => reports.reduce((sum, { millis }) => sum + millis, 0);
  const trials = [...new Set(reaching.map(({ file }) => file))].map((file): Trial => {
    const all = cases.filter((report) => report.file === file);
    const indexes = reaching.filter((report) => report.file === file).map(({ index }) => index);
    const wholeMillis = total(all);
    if (!indexes.every((index) => index !== undefined)) return { file, millis: wholeMillis, wholeMillis };
    const millis = total(all.filter(({ index }) => index === undefined || indexes.includes(index)));
    return { file, indexes, millis, wholeMillis };
  });
  return trials.sort((a, b) => a.millis - b.millis);
}

export function wholeFileOf({ file, wholeMillis }: Trial): Trial {
  return { file, millis: wholeMillis, wholeMillis };
}

/**
 * A failure counts only if the same cases then pass without the mutant, because a case may need one that was left out,
 * or the machine may be too busy.
 */
export async function runTrial(
  jest: Pick<JestProcess, 'folder' | 'run'>,
  active: number,
  trial: Trial,
): Promise<Verdict> {
  const { file, indexes, millis } = trial;
  const [startedFile, timeoutMs] = [join(jest.folder, 'started'), START_MS + SLOWDOWN * millis];
  writeFileSync(startedFile, '0');
  const hasPassed = (result: JestResult): boolean => typeof result !== 'string' && result.length === 0;
  const mutated = await jest.run([file], { active, indexes, startedFile }, timeoutMs);
  if (hasPassed(mutated)) return 'passed';
  const lastIndex = Number(readFileSync(startedFile, 'utf8'));
  if (hasPassed(await jest.run([file], { indexes, lastIndex }, timeoutMs)))
    return mutated === 'timed out' ? mutated : 'failed';
  return indexes ? runTrial(jest, active, wholeFileOf(trial)) : 'unreliable';
}
