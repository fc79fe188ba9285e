/** Runs the blocks that are marked `sh run`. */
import { DevNode } from '../../support/dev-node';
import { testSize } from '../../support/test-size';
import { CommandServer } from '../command-server';
import { type Example, examples, ROOT } from '../documents';
import { checkShell, EXAMPLE_TIMEOUT_MS, type Setting } from '../example-runners';
import { commandsIn, FIRST_PAGES, LATER_PAGES, PIPELINE_PAGE, PROGRAMS_PAGE } from './pages';

const commands = new CommandServer();
const knownCommands = new Set<string>();
let node: DevNode;

beforeAll(() => commands.listen());
afterAll(() => commands.close());

/** Starting the built program is costly, so by day it runs a command only in the first block that has it. */
function settingOf(example: Example): Setting {
  if (testSize(0, 1) > 0) return { node, cwd: ROOT };
  const builtCommands = commandsIn(example).filter((name) => !knownCommands.has(name));
  for (const name of builtCommands) knownCommands.add(name);
  return { node, cwd: ROOT, commands, builtCommands };
}

/** Defines a test for each block. The blocks of a page depend on each other. */
function describeBlocks(title: string, blocks: readonly Example[]): void {
  describe(`the examples of ${title}`, () => {
    test.each(blocks.map((example) => [example.block.line, example] as const))(
      'line %d runs as written',
      (_line, example) => checkShell(example, settingOf(example)),
      EXAMPLE_TIMEOUT_MS,
    );
  });
}

function useNode(hasDatabase: boolean): void {
  beforeAll(async () => {
    node = await DevNode.start({ hasDatabase });
  });
  afterAll(async () => {
    expect(await node.stop()).toBe(0);
  });
}

const programs = examples(PROGRAMS_PAGE);
const isBulk = ({ block }: Example): boolean => block.text.includes('bulk-rows');

// All pages share the node that a new reader has, so ids and accounts that collide show up here.
describe('with the embedded database,', () => {
  useNode(true);
  for (const page of [...FIRST_PAGES, ...LATER_PAGES]) describeBlocks(page, examples(page));
  describeBlocks(
    PROGRAMS_PAGE,
    programs.filter((one) => !isBulk(one)),
  );
  describeBlocks(
    'docs/getting-started.md again',
    examples('docs/getting-started.md').filter(({ output }) => output !== undefined),
  );
});

// A database would spend most of the time on the bulk transfers.
describe('without a database,', () => {
  useNode(false);
  for (const page of [PROGRAMS_PAGE, PIPELINE_PAGE]) describeBlocks(page, examples(page));
  describeBlocks(`${PROGRAMS_PAGE} again, in reverse order`, programs.toReversed());
});
