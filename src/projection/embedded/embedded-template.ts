/**
 * The template of every new embedded Postgres: a cleanly closed data directory that the build creates, because
 * initializing and migrating a database takes seconds. It is one gzip stream, with the listing of the files as a line of
 * JSON, followed by their contents.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { messageOf } from '../../platform/error-text';
import { POSTGRES_VERSION, type PostgresVersion } from './embedded-backend';
import { type Listing, listingOf } from './undo-file';

/** The path is valid from both src and dist. */
export function templatePathOf(version: PostgresVersion): string {
  return join(__dirname, '..', '..', '..', 'dist', 'projection', `postgres-${version}-template.gz`);
}

/** The allocator returns one large buffer to the system, but would keep the memory of many small ones. */
const BUFFER_BYTES = 64 << 20;
/** The activity counters and the process files describe the build, and the caches are written again at each start. */
const OMITTED_FILES = /(pgstat\.stat|postmaster\.\w+|pg_internal\.init)$/;

export function packTemplate(dataDir: string): Buffer {
  const listing = listingOf(dataDir)
    .filter(([path]) => !OMITTED_FILES.test(path))
    .map(([path, size]) => [path.replaceAll(sep, '/'), size] as const)
    // This file says that the database was shut down, so a backup must not find it before all the others.
    .sort(([a], [b]) => Number(a === 'global/pg_control') - Number(b === 'global/pg_control'));
  const contents = listing.flatMap(([path, size]) => (size ? [readFileSync(join(dataDir, path))] : []));
  return gzipSync(Buffer.concat([Buffer.from(`${JSON.stringify(listing)}\n`), ...contents]));
}

/** Writes the files of the template into a directory, without syncing them. */
export function unpackTemplate(dataDir: string, templatePath = templatePathOf(POSTGRES_VERSION)): void {
  const bytes = readTemplate(templatePath);
  let at = bytes.indexOf('\n') + 1;
  for (const [path, size] of JSON.parse(bytes.toString('utf8', 0, at)) as Listing) {
    if (size === null) mkdirSync(join(dataDir, path), { mode: 0o700 });
    else writeFileSync(join(dataDir, path), bytes.subarray(at, (at += size)), { mode: 0o600 });
  }
}

function readTemplate(path: string): Buffer {
  try {
    return gunzipSync(readFileSync(path), { chunkSize: BUFFER_BYTES });
  } catch (cause) {
    const advice = 'Install the package again, or run "npm run build" in a checkout.';
    throw new Error(`The template ${path} cannot be read (${messageOf(cause)}). ${advice}`, { cause });
  }
}
