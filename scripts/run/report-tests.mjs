/**
 * node scripts/run/report-tests.mjs [--fail-on-skip] [--check-budget] [--record-durations] FOLDER
 *
 * Prints the summary of ./scripts/test, which ends with `N passed, N failed, N skipped`, and exits with 1 if anything failed.
 * FOLDER has `failed-steps`, with one name per line, and three files from jest, if it has run: jest.status, with its exit
 * status; jest.json, its report; and jest.times, with a line for the start of each test file, and one for its processor time.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { parseArgs, stripVTControlCharacters } from 'node:util';
import { durationsOf, nameOf } from '../../test/support/tiers.cjs';
import { MEASURED, overBudget, slownessOf } from '../../test/support/time-budget.cjs';

const COSTLIEST_SHOWN = 10;
const MAX_CAUSE_LENGTH = 400;

/**
 * @typedef {{ name: string, status: string, message: string, startTime: number, endTime: number, seconds: number, starts: number,
 *   assertionResults: { status: string, fullName: string }[] }} FileResult
 */

/** @param {string} path */
const readOrEmpty = (path) => (existsSync(path) ? readFileSync(path, 'utf8') : '');

/**
 * @param {string} folder
 * @returns {FileResult[]} no files if jest ended before it wrote its report
 */
function readFiles(folder) {
  const report = readOrEmpty(join(folder, 'jest.json'));
  const lines = readOrEmpty(join(folder, 'jest.times')).split('\n');
  const notes = lines.filter(Boolean).map((line) => JSON.parse(line));
  const times = new Map(notes);
  const startsOf = ({ name }) => notes.filter(([path, seconds]) => path === name && seconds === null).length;
  const results = report ? JSON.parse(report).testResults : [];
  return results.map((file) => ({ ...file, seconds: times.get(file.name) ?? 0, starts: startsOf(file) }));
}

/**
 * @param {FileResult[]} files
 * @param {string} status the exit status of jest, or empty if it has not run
 */
function outcomesOf(files, status) {
  /** @type {Record<string, string[]>} */
  const outcomes = { passed: [], failed: [], skipped: [] };
  const { failed } = outcomes;
  for (const file of files) {
    const where = relative('.', file.name);
    for (const test of file.assertionResults)
      (outcomes[test.status] ?? outcomes.skipped).push(`${where}: ${test.fullName}`);
    // The file could not be loaded, or failed outside of its tests.
    if (file.status === 'failed' && !file.assertionResults.some((test) => test.status === 'failed')) failed.push(where);
    else if (file.starts > 1) failed.push(`${where}: its process ended, and jest ran it again`);
  }
  if (status !== '' && (status !== '0' || files.length === 0) && failed.length === 0)
    failed.push(`jest ended with status ${status} after ${files.length} files`);
  return outcomes;
}

/**
 * Repeats the start of each failed file's first error, because CI services keep only the end of a long log.
 * @param {FileResult[]} files
 */
function printCauses(files) {
  for (const { name, message } of files.filter(({ status }) => status === 'failed')) {
    const cause = stripVTControlCharacters(message)
      .replace(/^\s*●.*/, '')
      .replace(/\s+/g, ' ')
      .trim();
    console.log(`first error in ${relative('.', name)}: ${cause.slice(0, MAX_CAUSE_LENGTH)}`);
  }
}

/** @param {FileResult} file */
const elapsedSeconds = ({ startTime, endTime }) => (endTime - startTime) / 1000;

/**
 * @param {FileResult[]} files
 * @param {number} slowness
 */
function printCostliest(files, slowness) {
  if (files.length <= COSTLIEST_SHOWN) return;
  const total = files.reduce((sum, { seconds }) => sum + seconds, 0);
  if (slowness > 1) console.log(`The typical file took ${slowness.toFixed(2)} times its recorded processor time.`);
  console.log(`The tests used ${total.toFixed(0)} processor seconds. The costliest files, with their elapsed time:`);
  for (const file of files.toSorted((a, b) => b.seconds - a.seconds).slice(0, COSTLIEST_SHOWN)) {
    const columns = [file.seconds, elapsedSeconds(file)].map((seconds) => `${seconds.toFixed(0).padStart(5)} s`);
    console.log(`${columns.join('')}  ${relative('.', file.name)}`);
  }
}

/**
 * Updates the durations of the files whose tests all ran and passed, and forgets the files that no longer exist.
 * @param {FileResult[]} files
 * @param {number} slowness
 */
function recordDurations(files, slowness) {
  const path = new URL('../../test/support/durations.json', import.meta.url);
  const durations = JSON.parse(readFileSync(path, 'utf8'));
  const complete = files.filter((file) => [file, ...file.assertionResults].every(({ status }) => status === 'passed'));
  if (process.platform !== 'linux') throw new Error('Durations can be recorded only on Linux.');
  for (const file of complete)
    durations[nameOf(file.name)] = [file.seconds, elapsedSeconds(file)].map(
      (seconds) => Math.ceil((seconds / slowness) * 10) / 10,
    );
  const names = Object.keys(durations).filter((name) => existsSync(new URL(`../${name}.test.ts`, path)));
  const lines = names.sort().map((name) => `  "${name}": [${durations[name].join(', ')}]`);
  writeFileSync(path, `{\n${lines.join(',\n')}\n}\n`);
}

const { values, positionals } = parseArgs({
  options: {
    'fail-on-skip': { type: 'boolean' },
    'check-budget': { type: 'boolean' },
    'record-durations': { type: 'boolean' },
  },
  allowPositionals: true,
});
const [folder] = positionals;
if (folder === undefined) throw new Error('report-tests: the folder with the results is missing.');

const files = readFiles(folder);
const steps = readOrEmpty(join(folder, 'failed-steps')).split('\n').filter(Boolean);
const { passed, skipped, failed } = outcomesOf(files, readOrEmpty(join(folder, 'jest.status')).trim());
failed.push(...steps.map((step) => `the step "${step}"`));
if (values['fail-on-skip'] && skipped.length > 0) failed.push('--fail-on-skip allows no skipped test');

const slowness = slownessOf(files.map(({ name, seconds }) => [durationsOf(name).processor, seconds]));
const used = files.map(({ name, seconds }) => [nameOf(name), seconds / slowness]);
if (values['check-budget']) failed.push(...overBudget(used, MEASURED));

printCostliest(files, slowness);
if (values['record-durations']) recordDurations(files, slowness);
for (const test of skipped) console.log(`skipped: ${test}`);
for (const test of failed) console.log(`failed: ${test}`);
printCauses(files);
console.log(`${passed.length} passed, ${failed.length} failed, ${skipped.length} skipped`);
process.exitCode = failed.length === 0 ? 0 : 1;
