/** Packing the server is costly, so all test files share one package for as long as its files stay the same. */
import { createHash } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { files, name, version } from '../../../package.json';
import { commandBlocks } from '../../docs/command-blocks';
import { ROOT } from '../../docs/documents';
import { runProgram } from '../../support/run-program';

export const INSTALL = 'docs/deployment.md#Install the server';
const CACHE = join(ROOT, 'node_modules', '.cache', 'ledger-node-package');

function digestOfPublishedFiles(): string {
  const hash = createHash('sha256');
  for (const entry of ['package.json', ...files.filter((pattern) => !pattern.startsWith('!'))]) {
    const top = join(ROOT, entry);
    const below = statSync(top).isDirectory() ? readdirSync(top, { recursive: true, encoding: 'utf8' }) : [''];
    for (const path of below.sort()) {
      const stats = statSync(join(top, path), { throwIfNoEntry: false });
      if (stats?.isFile()) hash.update(`${entry}/${path} ${stats.size} ${stats.ctimeMs}\n`);
    }
  }
  return hash.digest('hex');
}

/** Puts the package that the manual's commands build into `folder`, and returns its path. */
export async function packServer(folder: string): Promise<string> {
  const packed = join(folder, `${name}-${version}.tgz`);
  const digest = digestOfPublishedFiles();
  const cached = join(CACHE, digest);
  if (existsSync(cached)) {
    copyFileSync(cached, packed);
    return packed;
  }
  // Other tests are using the checkout, so it must not be installed or built again.
  const commands = commandBlocks()
    .get(INSTALL)!
    .block.text.replace('npm ci\n', '')
    .replace('npm pack', `npm pack --silent --ignore-scripts "${ROOT}"`);
  await runProgram('bash', ['-ec', commands], { cwd: folder });
  mkdirSync(CACHE, { recursive: true });
  for (const old of readdirSync(CACHE).filter((file) => file !== digest && !file.includes('.')))
    rmSync(join(CACHE, old), { force: true });
  // Another test file may be looking for the same package, and must never find a part of it.
  copyFileSync(packed, `${cached}.${process.pid}`);
  renameSync(`${cached}.${process.pid}`, cached);
  return packed;
}
