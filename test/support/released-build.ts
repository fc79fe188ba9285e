/** Builds an earlier release from the repository's history, with the dependencies that are installed now. */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { transformSync, version as compilerVersion } from '@swc/core';
import { templatePathOf } from '../../src/projection/embedded/embedded-template';

const ROOT = resolve(__dirname, '../..');
const BUNDLER = 'scripts/build/bundle-node.mjs';
const CACHE = join(ROOT, 'node_modules', '.cache', 'ledger-node-releases');

/** @returns why the release cannot be built, or undefined if it can */
export function missingCommit(commit: string): string | undefined {
  const { status } = spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: ROOT });
  return status === 0 ? undefined : `the git history lacks commit ${commit}`;
}

/** Writes the sources of a release into a folder, and links the installed dependencies to it. */
export function extractRelease(commit: string, folder: string, otherPaths: readonly string[] = []): void {
  mkdirSync(folder, { recursive: true });
  const archive = join(folder, 'sources.tar');
  execFileSync('git', ['archive', '--output', archive, commit, 'src', 'proto', 'package.json', ...otherPaths], {
    cwd: ROOT,
  });
  execFileSync('tar', ['-xf', archive], { cwd: folder });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
}

/**
 * Builds the release without its types and its console. Each release is compiled only once for
 * an installation.
 * @returns the path of its `ledger-node` program
 */
export function buildRelease(commit: string, folder: string, otherPaths: readonly string[] = []): string {
  extractRelease(commit, folder, [BUNDLER, ...otherPaths]);
  const compiled = join(CACHE, `${commit}-${compilerVersion}-bundled.tar`);
  if (existsSync(compiled)) {
    execFileSync('tar', ['-xf', compiled], { cwd: folder });
  } else {
    compile(folder);
    mkdirSync(CACHE, { recursive: true });
    // Another test file may be looking for the same release, and must never find a part of it.
    execFileSync('tar', ['-cf', `${compiled}.${process.pid}`, 'dist'], { cwd: folder });
    renameSync(`${compiled}.${process.pid}`, compiled);
  }
  addEmbeddedPostgres(join(folder, 'dist'));
  return join(folder, 'dist', 'cli', 'ledger-node.js');
}

/** The releases up to 0.8.0 need the older PGlite under its own name, and can use today's template of its Postgres. */
function addEmbeddedPostgres(dist: string): void {
  const scope = join(dist, 'node_modules', '@electric-sql');
  mkdirSync(scope, { recursive: true });
  symlinkSync(join(ROOT, 'node_modules', 'pglite-postgres-18'), join(scope, 'pglite'));
  copyFileSync(templatePathOf('18'), join(dist, 'projection', 'postgres-template.gz'));
}

function compile(folder: string): void {
  for (const path of readdirSync(join(folder, 'src'), { recursive: true, encoding: 'utf8' })) {
    if (!path.endsWith('.ts') || path.endsWith('.d.ts') || path.startsWith('console')) continue;
    const { code } = transformSync(readFileSync(join(folder, 'src', path), 'utf8'), {
      jsc: { target: 'es2022', parser: { syntax: 'typescript' }, keepClassNames: true },
      module: { type: 'commonjs' },
    });
    const output = join(folder, 'dist', path.replace(/ts$/, 'js'));
    mkdirSync(dirname(output), { recursive: true });
    writeFileSync(output, code);
  }
  // As in the published package, the node is one file, which starts and runs much faster than its modules.
  const bundle = `import('./${BUNDLER}').then(({ bundleNode }) => bundleNode(process.cwd()))`;
  execFileSync(process.execPath, ['-e', bundle], { cwd: folder });
}
