/**
 * node scripts/run/report-tests.mjs [--fail-on-skip] [--record-durations] FOLDER
 *
 * Prints the summary of ./scripts/test, which ends with `N passed, N failed, N skipped`, and exits with 1 if anything failed.
 * FOLDER has `failed-steps`, with one name per line, and two files for each run of jest: NAME.status, with its exit status and
 * its title, and NAME.json, its report.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { parseArgs, stripVTControlCharacters } from 'node:util';
import { nameOf } from '../../test/support/tiers.cjs';

const SLOWEST_SHOWN = 10;
const MAX_CAUSE_LENGTH = 400;

/**
 * @typedef {{ name: string, status: string, message: string, startTime: number, endTime: number,
 *   assertionResults: { status: string, fullName: string }[] }} FileResult
 * @typedef {{ title: string, status: number, files: FileResult[] }} Run
 */

/** @param {string} path */
const readOrEmpty = (path) => (existsSync(path) ? readFileSync(path, 'utf8') : '');

/**
 * @param {string} folder
 * @returns {Run[]} a run has no files if jest ended before it wrote its report
 */
function readRuns(folder) {
  const names = readdirSync(folder).filter((name) => name.endsWith('.status'));
  return names.sort().map((name) => {
    const [status, ...title] = readFileSync(join(folder, name), 'utf8').trim().split(' ');
    const report = readOrEmpty(join(folder, name.replace(/status$/, 'json')));
    return { title: title.join(' '), status: Number(status), files: report ? JSON.parse(report).testResults : [] };
  });
}

/**
 * Each outcome has an id, which is the same in all runs of a test, and a text for people.
 * @param {Run} run
 */
function outcomesOf({ title, status, files }) {
  /** @type {{ id: string, kind: string, text: string }[]} */
  const outcomes = [];
  for (const file of files) {
    const where = `${relative('.', file.name)} (${title})`;
    // The position identifies a test, because titles may repeat or contain a random seed.
    for (const [position, test] of file.assertionResults.entries()) {
      const kind = test.status === 'passed' || test.status === 'failed' ? test.status : 'skipped';
      outcomes.push({ id: `${file.name} ${position}`, kind, text: `${where}: ${test.fullName}` });
    }
    // The file could not be loaded, or failed outside of its tests.
    if (file.status === 'failed' && !file.assertionResults.some((test) => test.status === 'failed')) {
      outcomes.push({ id: file.name, kind: 'failed', text: where });
    }
  }
  if (status !== 0 && !outcomes.some(({ kind }) => kind === 'failed'))
    outcomes.push({ id: title, kind: 'failed', text: `${title}: jest ended with status ${status}` });
  return outcomes;
}

/**
 * Lists each test once, under the worst outcome of its runs.
 * @param {Run[]} runs
 */
function worstOutcomes(runs) {
  const [outcomes, counted] = [runs.flatMap(outcomesOf), new Set()];
  /** @param {string} wanted */
  const take = (wanted) =>
    outcomes.filter(({ id, kind }) => kind === wanted && !counted.has(id) && counted.add(id)).map(({ text }) => text);
  return { failed: take('failed'), skipped: take('skipped'), passed: take('passed') };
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

/** @param {FileResult[]} files */
function slowestFirst(files) {
  const timed = files.map(({ name, startTime, endTime }) => ({ name, seconds: (endTime - startTime) / 1000 }));
  return timed.sort((a, b) => b.seconds - a.seconds);
}

/** @param {FileResult[]} files */
function printSlowest(files) {
  if (files.length <= SLOWEST_SHOWN) return;
  console.log('Slowest files:');
  for (const { name, seconds } of slowestFirst(files).slice(0, SLOWEST_SHOWN)) {
    console.log(`${seconds.toFixed(0).padStart(5)} s  ${relative('.', name)}`);
  }
}

/**
 * Updates the durations of the files whose tests all ran and passed, and forgets the files that no longer exist.
 * @param {FileResult[]} files
 */
function recordDurations(files) {
  const path = new URL('../../test/support/durations.json', import.meta.url);
  const durations = JSON.parse(readFileSync(path, 'utf8'));
  const complete = files.filter((file) => [file, ...file.assertionResults].every(({ status }) => status === 'passed'));
  for (const { name, seconds } of slowestFirst(complete)) durations[nameOf(name)] = Math.ceil(seconds * 10) / 10;
  const names = Object.keys(durations).filter((name) => existsSync(new URL(`../${name}.test.ts`, path)));
  writeFileSync(path, `${JSON.stringify(durations, names.sort(), 2)}\n`);
}

const { values, positionals } = parseArgs({
  options: { 'fail-on-skip': { type: 'boolean' }, 'record-durations': { type: 'boolean' } },
  allowPositionals: true,
});
const [folder] = positionals;
if (folder === undefined) throw new Error('report-tests: the folder with the results is missing.');

const runs = readRuns(folder);
const steps = readOrEmpty(join(folder, 'failed-steps')).split('\n').filter(Boolean);
const { passed, skipped, failed } = worstOutcomes(runs);
failed.push(...steps.map((step) => `the step "${step}"`));
if (values['fail-on-skip'] && skipped.length > 0) failed.push('--fail-on-skip allows no skipped test');

printSlowest(runs[0]?.files ?? []);
if (values['record-durations']) recordDurations(runs[0]?.files ?? []);
for (const test of skipped) console.log(`skipped: ${test}`);
for (const test of failed) console.log(`failed: ${test}`);
printCauses(runs.flatMap((run) => run.files));
console.log(`${passed.length} passed, ${failed.length} failed, ${skipped.length} skipped`);
process.exitCode = failed.length === 0 ? 0 : 1;
