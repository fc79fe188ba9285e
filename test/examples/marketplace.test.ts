import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { fences, read, ROOT } from '../docs/documents';

const run = promisify(execFile);
const TIMEOUT_MS = 600_000;

// Each kill costs the start of a node, so only one of the runs kills leaders.
test.each<readonly [number, boolean]>([
  [1, false],
  [4, true],
])(
  'with %d partitions, the month is the same as in the README (a leader is killed during every write: %s)',
  async (partitions, killsLeaders) => {
    const output = fences(read('examples/marketplace/README.md')).find(({ info }) => info === 'output');
    const flags = ['--partitions', String(partitions), ...(killsLeaders ? ['--kill-leaders'] : [])];
    const { stdout } = await run(join(ROOT, 'examples', 'marketplace', 'run'), flags, { timeout: TIMEOUT_MS });
    expect(stdout.trim()).toBe(output?.text);
  },
  TIMEOUT_MS,
);
