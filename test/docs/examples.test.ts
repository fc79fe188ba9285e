import { DevNode } from '../support/dev-node';
import { documents, ROOT, examples, type Example } from './documents';
import { checkShell, EXAMPLE_TIMEOUT_MS } from './example-runners';

const START_DEADLINE = 120_000;

let node: DevNode;

// All pages share one node, as they do for a reader, so ids and accounts that collide show up here.
beforeAll(async () => {
  node = await DevNode.start({ hasDatabase: true });
}, START_DEADLINE);

afterAll(async () => {
  expect(await node.stop()).toBe(0);
}, START_DEADLINE);

/** Later pages use the accounts of these. */
const FIRST_PAGES = [
  'README.md',
  'docs/getting-started.md',
  'examples/README.md',
  'examples/distributed-payment/README.md',
  'docs/modelling.md',
  'docs/controls.md',
  'docs/cards.md',
];

/**
 * The blocks of a page depend on each other and run in page order, except for the independent programs in examples/.
 */
const PAGES: readonly (readonly [string, Example[]])[] = [
  ...[...new Set([...FIRST_PAGES, ...documents()])]
    .map((path) => [path, examples(path)] as const)
    .filter(([, blocks]) => blocks.length > 0),
  ['examples/README.md again, in reverse order', examples('examples/README.md').reverse()],
  ['docs/getting-started.md again', examples('docs/getting-started.md').filter(({ output }) => output !== undefined)],
];

describe.each(PAGES)('the examples of %s', (_title, blocks) => {
  test.each(blocks.map((example) => [example.block.line, example] as const))(
    'line %d runs as written',
    (_line, example) => checkShell(example, { node, cwd: ROOT }),
    EXAMPLE_TIMEOUT_MS,
  );
});
