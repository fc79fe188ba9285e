'use strict';

/** Starts the development programs in scripts/, after installing and building what they need. */
const { spawnSync } = require('node:child_process');
const { statSync } = require('node:fs');
const { join } = require('node:path');

const ROOT = join(__dirname, '..', '..');

/**
 * @typedef {object} Program
 * @property {string} entry a module that exports `main(argv, print)`, which resolves to the exit status
 * @property {boolean} [needsBuild] whether it starts nodes from dist/
 * @property {boolean} [usesBuiltModules] whether its imports from src/ load the files in dist/ instead
 */

/** @type {Record<string, Program>} */
const PROGRAMS = {
  bench: { entry: 'bench/main.ts', needsBuild: true, usesBuiltModules: true },
  'bench growth': { entry: 'test/row-store/growth-bench.ts', needsBuild: true, usesBuiltModules: true },
  'bench id-index': { entry: 'bench/id-index/main.ts', needsBuild: true, usesBuiltModules: true },
  'bench ids': { entry: 'test/row-store/id-bench-main.ts' },
  'console-pictures': { entry: 'test/console/pictures-main.ts', needsBuild: true },
  'console-speed': { entry: 'test/console/speed-main.ts', needsBuild: true },
  'cross-transfer-crashes': { entry: 'test/partitions/killed/main.ts', needsBuild: true },
  'cross-transfer-simulation': { entry: 'test/partitions/cross-transfer-main.ts' },
  damage: { entry: 'test/damage/main.ts' },
  'ledger-history': { entry: 'test/ledger/long-history/main.ts', needsBuild: true },
  mutate: { entry: 'test/mutate/main.ts' },
  orders: { entry: 'test/orders/main.ts', needsBuild: true, usesBuiltModules: true },
  races: { entry: 'scripts/run/bundled-races.cjs' },
  'record-rules': { entry: 'test/ledger/recordings/main.ts' },
  simulate: { entry: 'scripts/run/bundled-simulator.cjs' },
  soak: { entry: 'test/soak/main.ts', needsBuild: true },
};

function programNamed(name) {
  const program = PROGRAMS[name];
  if (program === undefined) throw new RangeError(`"${name}" is not one of ${Object.keys(PROGRAMS).join(', ')}.`);
  return program;
}

/** Runs a command with its output on stderr, so that stdout carries only the program's results. */
function runOrExit(command, ...args) {
  const { status, error } = spawnSync(command, args, { cwd: ROOT, stdio: ['ignore', 2, 2] });
  if (error) throw error;
  if (status !== 0) process.exit(status ?? 1);
}

/** npm writes node_modules/.package-lock.json last, so an interrupted installation counts as none. */
function needsInstall() {
  const modifiedAt = (path) => statSync(join(ROOT, path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return modifiedAt('package-lock.json') > modifiedAt('node_modules/.package-lock.json');
}

/** Runs a program with the dependencies and the build that are present, and exits with its status. */
function run(name, argv) {
  const { entry, usesBuiltModules } = programNamed(name);
  const { useBuiltModules } = require('./load-typescript.cjs');
  if (usesBuiltModules) useBuiltModules();
  // Exit as soon as the output is flushed, because Node can wait forever for a socket that was reset.
  const exit = (status) => process.stdout.write('', () => process.exit(status));
  process.once('beforeExit', () => {
    console.error(`${name} waits for something that can no longer happen.`);
    process.exitCode = 1;
  });
  require(join(ROOT, entry))
    .main(argv, (text) => process.stdout.write(text))
    .then(exit, (error) => {
      console.error(error);
      exit(1);
    });
}

/** @param {string} name the words of the command line that select the program; the rest are its arguments */
function launch(name) {
  if (needsInstall()) runOrExit('npm', 'ci', '--silent');
  if (programNamed(name).needsBuild) runOrExit(process.execPath, 'scripts/build.mjs', '--no-types');
  run(name, process.argv.slice(1 + name.split(' ').length));
}

module.exports = { launch, PROGRAMS, run };
