import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { errorCode } from './error-text';

/** Returns the version from the nearest package.json above this file. This works for both the sources and the build. */
export function programVersion(): string {
  for (let dir = __dirname; ; dir = dirname(dir)) {
    try {
      const content: unknown = JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8'));
      if (typeof content === 'object' && content !== null && 'version' in content) return String(content.version);
    } catch (error) {
      if (errorCode(error) !== 'ENOENT' || dirname(dir) === dir) throw error;
    }
  }
}
