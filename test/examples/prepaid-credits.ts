import { symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { ROOT } from '../docs/documents';

export const CREDITS_FOLDER = join(ROOT, 'examples/prepaid-credits');

/** Installs the `ledger` command in `folder`, and returns a PATH that has it. */
export function pathWithLedger(folder: string): string {
  symlinkSync(join(ROOT, 'dist/cli/ledger.js'), join(folder, 'ledger'));
  return `${folder}${delimiter}${process.env['PATH']}`;
}

/** Python code that defines the example's `run_month`. */
export const IMPORT_MONTH = `import sys
sys.path.insert(0, ${JSON.stringify(CREDITS_FOLDER)})
from month import run_month
`;
