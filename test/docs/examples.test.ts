import { spawn } from 'node:child_process';
import { DevNode } from './dev-node';
import { ROOT, examples, type Example } from './documents';

const START_DEADLINE = 120_000;
const RUN_DEADLINE = 240_000;

/**
 * Builds a pattern from expected output. `…` on its own line matches any lines, and within a line it matches any
 * characters.
 */
function pattern(output: string): RegExp {
  const lines = output.split('\n').map((line) => {
    if (line === '…') return '(?:.*\n)*?';
    return `${line.replace(/[.*+?^${}()|[\]\\]/g, '\\$&').replaceAll('…', '.*')}\n`;
  });
  return new RegExp(`^${lines.join('')}$`);
}

/**
 * Shell setup that gives the test what a reader has: the commands by name, pointed at the test's own node. On a machine
 * without curl, a Node script replaces it.
 */
function preparation(rpc: string): string {
  return [
    'set -euo pipefail',
    `npx() { [ "$1" = ledger ] || return 2; shift; node dist/cli/ledger.js --addr ${rpc} --timeout 2m "$@"; }`,
    'command -v curl > /dev/null || curl() { node test/docs/curl.mjs "$@"; }',
  ].join('\n');
}

function run(script: string): Promise<{ status: number | null; stdout: string; stderr: string }> {
  return new Promise((resolve, reject) => {
    const child = spawn('bash', ['-c', script], {
      cwd: ROOT,
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: RUN_DEADLINE,
    });
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const) {
      child[name].setEncoding('utf8').on('data', (text: string) => (output[name] += text));
    }
    child.once('error', reject);
    child.once('close', (status) => resolve({ status, ...output }));
  });
}

let node: DevNode;

// All pages share one node, as they do for a reader, so ids and accounts that collide show up here.
beforeAll(async () => {
  node = await DevNode.start({ hasDatabase: true });
}, START_DEADLINE);

afterAll(async () => {
  expect(await node.stop()).toBe(0);
}, START_DEADLINE);

/**
 * The blocks of a page depend on each other and run in page order, except for the independent programs in examples/.
 */
const PAGES: readonly (readonly [string, Example[]])[] = [
  ...['README.md', 'docs/getting-started.md', 'examples/README.md', 'examples/distributed-payment/README.md'].map(
    (path) => [path, examples(path)] as const,
  ),
  ['docs/modelling.md', examples('docs/modelling.md')],
  ['docs/controls.md', examples('docs/controls.md')],
  ['docs/cards.md', examples('docs/cards.md')],
  ['examples/README.md again, in reverse order', examples('examples/README.md').reverse()],
  ['docs/getting-started.md again', examples('docs/getting-started.md').filter(({ output }) => output !== undefined)],
];

describe.each(PAGES)('the examples of %s', (_title, blocks) => {
  test.each(blocks.map((example) => [example.block.line, example] as const))(
    'line %d runs as written',
    async (_line, { block, output }) => {
      const { rpc, http } = node;
      const script = block.text.replaceAll('localhost:8300', rpc).replaceAll('localhost:8000', http);
      const { status, stdout, stderr } = await run(`${preparation(rpc)}\n${script}`);
      expect({ status, stderr: status === 0 ? '' : stderr }).toEqual({ status: 0, stderr: '' });
      if (output !== undefined) expect(`${stdout.replaceAll('\r', '').trimEnd()}\n`).toMatch(pattern(output));
    },
    RUN_DEADLINE,
  );
});
