/**
 * A node starts its worker threads and child processes by path, long after its own start. If the package is upgraded in
 * place, a running node of version 0.4 or older still uses the paths of its own release.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** For each former path in dist/, the relative path of the program that it loads. */
const FORMER_PATHS = {
  'ids/run-thread-main.js': '../row-store/run-thread-main.js',
  'service/jobs/job-main.js': '../../books/jobs/job-main.js',
};

export function isFormerPath(dist, path) {
  return Object.keys(FORMER_PATHS).some((former) => join(dist, former) === path);
}

export function writeFormerPaths(dist) {
  for (const [former, current] of Object.entries(FORMER_PATHS)) {
    const path = join(dist, former);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, `require('${current}');\n`);
  }
}
