import { existsSync } from 'node:fs';
import { resolve } from 'node:path';

/** Returns the path of a projection module as compiled by `npm run build`, for running it in a child process. */
export function compiled(file: 'main' | 'orphan-watch' | 'process'): string {
  const path = resolve(__dirname, `../../dist/projection/${file}.js`);
  if (!existsSync(path)) throw new Error(`${path} is not there: run npm run build first.`);
  return path;
}
