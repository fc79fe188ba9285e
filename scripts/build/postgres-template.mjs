/**
 * Part of `npm run build`: creates the template of each version of the embedded Postgres with the compiled programs.
 * They are created again when PGlite, the schema or the code of the embedded database changes.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { loadPglite, POSTGRES_VERSIONS } from '../../dist/projection/embedded/embedded-backend.js';
import { EmbeddedDatabase } from '../../dist/projection/embedded/embedded-database.js';
import { packTemplate, templatePathOf } from '../../dist/projection/embedded/embedded-template.js';
import { migrationsDigest } from '../../dist/projection/schema/migrate.js';
import { prepareSchema } from '../../dist/projection/schema/prepared-schema.js';

const script = fileURLToPath(import.meta.url);
const root = dirname(dirname(dirname(script)));
const digestPath = join(root, 'dist', '.postgres-template-digest');
const templates = POSTGRES_VERSIONS.map(templatePathOf);

/** Covers the templates too, so that a damaged one is replaced. */
function currentDigest() {
  const programs = ['embedded', 'schema']
    .map((name) => join(root, 'dist', 'projection', name))
    .flatMap((folder) => readdirSync(folder).map((name) => join(folder, name)))
    .filter((path) => path.endsWith('.js'));
  const hash = createHash('sha256').update(migrationsDigest('UNLOGGED'));
  for (const path of [
    script,
    join(root, 'node_modules/@electric-sql/pglite/package.json'),
    join(root, 'node_modules/pglite-postgres-18/package.json'),
    ...templates,
    ...programs.sort(),
  ])
    hash.update(readFileSync(path));
  return hash.digest('hex');
}

async function make(version) {
  const [{ PGlite }, path] = [await loadPglite(version), templatePathOf(version)];
  const folder = mkdtempSync(join(tmpdir(), 'ledger-node-postgres-'));
  try {
    await (await PGlite.create(join(folder, 'data'))).close();
    const database = await EmbeddedDatabase.open(folder);
    await prepareSchema(database);
    await database.close();
    if (!(await database.saveRows())) throw new Error('The template of the embedded Postgres was not closed cleanly.');
    writeFileSync(`${path}.new`, packTemplate(join(folder, 'data')));
    renameSync(`${path}.new`, path);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

// Optimizing the WebAssembly would take longer than all the work.
setFlagsFromString('--wasm-tiering-budget=1000000000');
if (![...templates, digestPath].every(existsSync) || readFileSync(digestPath, 'utf8') !== currentDigest()) {
  for (const version of POSTGRES_VERSIONS) await make(version);
  writeFileSync(digestPath, currentDigest());
}
