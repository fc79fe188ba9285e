'use strict';

/** Decides which test files the quick tier and each shard run. A new file needs no entry here. */
const { existsSync, readFileSync } = require('node:fs');
const { dirname, join, relative, resolve, sep } = require('node:path');
const CORE = require('./core-files.cjs');

const TESTS = join(__dirname, '..');

/** The quick tier runs these however long they take. They need no program besides Node.js. */
const END_TO_END = [
  'api/http/transfers',
  'api/http/kinds-of-transfers',
  'api/http/referring-payments',
  'api/http/payment-ledger',
  'integration/history',
  'simulator/seeds',
  'platform/other-platforms',
];

/** The seconds that each file took. `./scripts/test --record-durations` updates them. */
const DURATIONS = require('./durations.json');
/** The durations that are assumed for files without a recorded one. */
const NEW_UNIT_TEST_SECONDS = 1;
const NEW_OTHER_TEST_SECONDS = 30;
/** Maximum total duration of the unit tests in the quick tier. With four workers, they take two minutes. */
const QUICK_BUDGET_SECONDS = 450;
/** The core's unit tests below this duration get their share of the budget first, because they protect money. */
const SHORT_CORE_TEST_SECONDS = 10;

/** A unit test starts no process and no database, and is never skipped. So it imports none of these. */
const NOT_IN_UNIT_TESTS =
  /child_process$|^playwright|\/(cluster-process|node-process|embedded-database|projection\/process|optional-tests)$/;

/** Returns true if a file has such an import, directly or through other files in test/. */
function importsMore(path, seen = new Set()) {
  if (seen.has(path) || !path.startsWith(TESTS + sep) || !existsSync(path)) return false;
  seen.add(path);
  const imports = readFileSync(path, 'utf8').matchAll(/^(?:import|export) (?!type )(?:[^;']*? from )?'([^']+)';/gm);
  return [...imports].some(
    ([, name]) =>
      NOT_IN_UNIT_TESTS.test(name) || (name.startsWith('.') && importsMore(resolve(dirname(path), `${name}.ts`), seen)),
  );
}

/** Returns `log/batch` for test/log/batch.test.ts. */
function nameOf(path) {
  return relative(TESTS, path)
    .replaceAll(sep, '/')
    .replace(/\.test\.ts$/, '');
}

const unitTests = new Map();

function isUnitTest(path) {
  if (!unitTests.has(path)) unitTests.set(path, !/^(integration|simulator)\//.test(nameOf(path)) && !importsMore(path));
  return unitTests.get(path);
}

function secondsOf(path) {
  return DURATIONS[nameOf(path)] ?? (isUnitTest(path) ? NEW_UNIT_TEST_SECONDS : NEW_OTHER_TEST_SECONDS);
}

/** Ties go by name, because each shard may be computed on another machine. */
function slowestFirst(paths) {
  const seconds = new Map(paths.map((path) => [path, secondsOf(path)]));
  return paths.toSorted((a, b) => seconds.get(b) - seconds.get(a) || (a < b ? -1 : 1));
}

function isShortCoreTest(path) {
  return CORE.includes(nameOf(path)) && isUnitTest(path) && secondsOf(path) < SHORT_CORE_TEST_SECONDS;
}

/**
 * Selects the end-to-end tests and the short unit tests of the core. The fastest of the other unit tests fill the rest
 * of the budget.
 */
function quickFiles(paths) {
  let left = QUICK_BUDGET_SECONDS;
  const fastestFirst = slowestFirst(paths).reverse();
  return [...fastestFirst.filter(isShortCoreTest), ...fastestFirst.filter((path) => !isShortCoreTest(path))].filter(
    (path) => END_TO_END.includes(nameOf(path)) || (isUnitTest(path) && (left -= secondsOf(path)) >= 0),
  );
}

/** Selects the quick tier, the core, and one of `count` equally long parts of the rest. Parts are numbered from 1. */
function shardFiles(paths, number, count) {
  const quick = new Set(quickFiles(paths));
  const totals = new Array(count).fill(0);
  return slowestFirst(paths).filter((path) => {
    if (quick.has(path) || CORE.includes(nameOf(path))) return true;
    const shortest = totals.indexOf(Math.min(...totals));
    totals[shortest] += secondsOf(path);
    return shortest + 1 === number;
  });
}

module.exports = { CORE, END_TO_END, isUnitTest, nameOf, quickFiles, secondsOf, shardFiles };
