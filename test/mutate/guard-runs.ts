/** Runs every mutant of the guards, or of the code that computes amounts, against the tests that are named for it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type GuardMutant } from './guard-table';
import { type JestProcess } from './jest-process';
import { type NumberedMutant } from './mutants';

const HARMLESS: Record<string, Record<string, string[]>> = JSON.parse(
  readFileSync(join(__dirname, 'harmless-mutants.json'), 'utf8'),
);
const FILE_TIMEOUT_MS = 1_200_000;

/** Source files whose mutants meet the same tests, in this order. */
export interface Sweep {
  readonly files: readonly string[];
  readonly tests: readonly string[];
}

/** Returns, by key, the reasons why some mutants of a file cannot break a promise. */
function harmlessIn(file: string): Map<string, string> {
  const keysByReason = HARMLESS[file] ?? {};
  return new Map(Object.entries(keysByReason).flatMap(([reason, keys]) => keys.map((key) => [key, reason] as const)));
}

/** Returns the numbers of the mutants that a test file kills. */
async function sweep(jest: JestProcess, test: string, numbers: readonly number[]): Promise<number[]> {
  const killsFile = join(jest.folder, 'kills');
  writeFileSync(killsFile, '');
  const result = await jest.run([test], { sweep: { numbers, killsFile } }, FILE_TIMEOUT_MS);
  // What the mutants have left running must not disturb the next file.
  jest.end();
  if (typeof result === 'string') throw new Error(`Jest ${result} in ${test}:\n${jest.output}`);
  if (result[0]) throw new Error(`${test} fails without a mutant:\n${result[0].message}`);
  return readFileSync(killsFile, 'utf8').split('\n').slice(0, -1).map(Number);
}

/** Returns the exit status. */
export async function runSweeps(
  jest: JestProcess,
  sweeps: readonly Sweep[],
  mutants: readonly (GuardMutant & NumberedMutant)[],
  print: (text: string) => void,
): Promise<number> {
  const counts = { killed: 0, harmless: 0, survived: 0, outdated: 0 };
  for (const { files, tests } of sweeps) {
    const alive = new Set(mutants.filter(({ file }) => files.includes(file)).map(({ number }) => number));
    for (const test of tests) {
      if (alive.size > 0) for (const number of await sweep(jest, test, [...alive])) alive.delete(number);
    }
    for (const file of files) {
      const own = mutants.filter((mutant) => mutant.file === file);
      const survivors = own.filter(({ number }) => alive.has(number));
      counts.killed += own.length - survivors.length;
      print(`${file}: ${own.length - survivors.length} of ${own.length} killed\n`);
      const reasons = harmlessIn(file);
      for (const { line, key } of survivors) {
        const isHarmless = reasons.delete(key);
        counts[isHarmless ? 'harmless' : 'survived']++;
        if (!isHarmless) print(`  line ${line} survived: ${key}\n`);
      }
      for (const key of reasons.keys()) print(`  remove from harmless-mutants.json: ${key}\n`);
      counts.outdated += reasons.size;
    }
  }
  print(`\n${counts.killed} killed, ${counts.harmless} harmless, ${counts.survived} survived\n`);
  return counts.survived + counts.outdated === 0 ? 0 : 1;
}
