import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** This relative path works both from src/cli/ledger and from dist/cli/ledger. */
const PACKAGE = join(__dirname, '..', '..', '..', 'package.json');

export function packageVersion(): string {
  const { version } = JSON.parse(readFileSync(PACKAGE, 'utf8')) as { version: string };
  return version;
}
