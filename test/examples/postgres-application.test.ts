import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { fences, read, ROOT } from '../docs/documents';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';

const run = promisify(execFile);
const SEED = testSeed('LEDGER_SEED');
const TIMEOUT_MS = 900_000;
const RUNS = Array.from({ length: testSize(1, 6) }, (_, i) => `--partitions ${i % 2 ? 4 : 1} --crashes ${SEED + i}`);

test.each(RUNS)(
  'every paid order has one payment, and every month its old balances (examples/postgres-application/run %s)',
  async (flags) => {
    const output = fences(read('examples/postgres-application/README.md')).find(({ info }) => info === 'output');
    const program = join(ROOT, 'examples', 'postgres-application', 'run');
    const { stdout, stderr } = await run(program, flags.split(' '), { timeout: TIMEOUT_MS });
    expect(stdout.trim()).toBe(output?.text);
    expect(stderr.match(/killed (?:the|Postgres)/g)).toHaveLength(7);
  },
  TIMEOUT_MS,
);
