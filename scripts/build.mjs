/**
 * `npm run build`: compiles src/ to dist/, bundles the node and the console, creates the templates of the embedded
 * Postgres, removes files from dist/ whose source is gone, and makes the commands executable. It also checks the types of
 * bench/.
 * It does nothing if dist/ is up to date. dist/ is never emptied first, so a
 * cluster that was started from it keeps running during a build. Messages go to stderr, because `npm pack --json` also
 * runs this script.
 *
 * `--no-types` skips the type check and the declarations, which take most of the time. The JavaScript output is the
 * same.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { BuildStamp } from './build/build-stamp.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const dist = join(root, 'dist');
const COMPILED = /(\.d\.ts|\.js)(\.map)?$/;
const TEMPLATE = /^projection.postgres-\d+-template\.gz$/;
/** TypeScript 7 is ten times as fast, but has no API. The package `typescript` serves the tools that need one. */
const TSC = 'node_modules/typescript-native/bin/tsc';
const TYPES_CACHE = 'dist/.tsbuildinfo';
const PROGRAMS_CACHE = 'dist/.programs.tsbuildinfo';
/** With `isolatedModules`, each file compiles to the same JavaScript without the files that it imports. */
const WITHOUT_TYPES = ['--noCheck', '--noResolve', '--declaration', 'false', '--tsBuildInfoFile', PROGRAMS_CACHE];

function removeOrphans() {
  for (const entry of readdirSync(dist, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    const base = relative(dist, path).replace(COMPILED, '');
    const source = join(root, 'src', base);
    if (base.startsWith(`console${sep}`)) continue;
    const isMade = COMPILED.test(entry.name) ? existsSync(`${source}.ts`) : base.startsWith('.') || TEMPLATE.test(base);
    if (entry.isFile() && !isMade) rmSync(path);
  }
}

function markExecutable() {
  const { bin } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  for (const path of Object.values(bin)) {
    if (existsSync(join(root, path))) chmodSync(join(root, path), 0o755);
  }
}

async function run(program, ...args) {
  const command = [join(root, program), ...args];
  const [status] = await once(spawn(process.execPath, command, { cwd: root, stdio: ['ignore', 2, 2] }), 'exit');
  return status === 0;
}

async function buildPrograms() {
  if (!(await run(TSC, '-p', 'tsconfig.json', ...WITHOUT_TYPES))) return false;
  const { bundleNode } = await import('./build/bundle-node.mjs');
  await bundleNode(root);
  markExecutable();
  return run('scripts/build/postgres-template.mjs');
}

function buildConsole() {
  return run('node_modules/vite/bin/vite.js', 'build', '--config', 'src/console/vite.config.mjs');
}

async function buildTypes() {
  return (
    (await run(TSC, '-p', 'tsconfig.json', '--emitDeclarationOnly', '--tsBuildInfoFile', TYPES_CACHE)) &&
    (await run(TSC, '-p', 'src/console/tsconfig.json')) &&
    (await run(TSC, '-p', 'bench/tsconfig.json'))
  );
}

const { values } = parseArgs({ options: { 'no-types': { type: 'boolean', default: false } } });
// `npm ci` only prepares a checkout for running. Packing and installing from git use other npm commands, and need the
// types.
const wantsTypes = !values['no-types'] && process.env.npm_command !== 'ci';
const stamp = new BuildStamp(root);
const needsPrograms = !stamp.has('programs');
const needsTypes = wantsTypes && !stamp.has('types');
if (needsPrograms || needsTypes) {
  console.error(needsPrograms ? 'Building ledger-node ...' : 'Checking the types of ledger-node ...');
  mkdirSync(dist, { recursive: true });
  stamp.remove();
  // Delete the compiler's caches, because it trusts them and would not regenerate a missing file.
  if (!stamp.isIntact) for (const cache of [TYPES_CACHE, PROGRAMS_CACHE]) rmSync(join(root, cache), { force: true });
  const [hasPrograms, hasConsole, hasTypes] = await Promise.all([
    !needsPrograms || buildPrograms(),
    !needsPrograms || buildConsole(),
    needsTypes ? buildTypes() : stamp.has('types'),
  ]);
  // A running node may need the old files until their replacements exist.
  removeOrphans();
  stamp.write({ programs: hasPrograms && hasConsole, types: hasTypes });
  process.exitCode = hasPrograms && hasConsole && (hasTypes || !wantsTypes) ? 0 : 1;
}
