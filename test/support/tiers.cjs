'use strict';

/** Decides which test files each tier runs. A new file needs no entry here. */
const { existsSync, readFileSync } = require('node:fs');
const { dirname, join, relative, resolve, sep } = require('node:path');
const NIGHTLY_FILES = require('./nightly-files.cjs');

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

/**
 * Files that start first, the slowest at the top. The quick tier leaves them out, even if they are unit tests.
 * `./scripts/test --all --record-slow-files` rewrites the list.
 */
const SLOW_FILES = require('./slow-files.json');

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

function isUnitTest(path) {
  return !/^(integration|simulator)\//.test(nameOf(path)) && !importsMore(path);
}

function isNightlyFile(path) {
  return NIGHTLY_FILES.includes(nameOf(path));
}

function isQuick(path) {
  if (isNightlyFile(path)) return false;
  return END_TO_END.includes(nameOf(path)) || (isUnitTest(path) && !SLOW_FILES.includes(nameOf(path)));
}

module.exports = { END_TO_END, isNightlyFile, isQuick, isUnitTest, nameOf, NIGHTLY_FILES, SLOW_FILES };
