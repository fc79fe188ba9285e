import { join } from 'node:path';
import { fences, read, ROOT } from '../docs/documents';
import { runProgram } from '../support/run-program';
import { testSize } from '../support/test-size';

// Each kill costs the start of a node, and of a projection process for each partition.
test.each([1, 4].slice(0, testSize(1, 2)))(
  'with %d partitions, the month is the same as in the README although a leader is killed during every write',
  async (partitions) => {
    const output = fences(read('examples/marketplace/README.md')).filter(({ info }) => info === 'output');
    const flags = ['--partitions', String(partitions), '--kill-leaders'];
    const stdout = await runProgram(join(ROOT, 'examples', 'marketplace', 'run'), flags);
    expect(stdout.trim()).toBe(output.map(({ text }) => text).join('\n'));
  },
);
