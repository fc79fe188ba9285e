/**
 * Part of `npm run build`: creates dist/projection/empty-postgres.tgz, the template for every new embedded Postgres
 * database. It is recreated when the version of PGlite changes.
 */
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { PGlite } from '@electric-sql/pglite';

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
const archivePath = join(root, 'dist', 'projection', 'empty-postgres.tgz');
const versionPath = `${archivePath}.version`;
const { version } = JSON.parse(
  readFileSync(join(root, 'node_modules', '@electric-sql', 'pglite', 'package.json'), 'utf8'),
);

async function make() {
  const folder = mkdtempSync(join(tmpdir(), 'ledger-node-postgres-'));
  try {
    const database = await PGlite.create(join(folder, 'data'));
    const dump = await database.dumpDataDir('gzip');
    await database.close();
    writeFileSync(`${archivePath}.new`, Buffer.from(await dump.arrayBuffer()));
    renameSync(`${archivePath}.new`, archivePath);
    writeFileSync(versionPath, version);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

if (!existsSync(archivePath) || !existsSync(versionPath) || readFileSync(versionPath, 'utf8') !== version) await make();
