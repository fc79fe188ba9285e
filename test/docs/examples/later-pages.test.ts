/** All pages share one node, as they do for a reader, so ids and accounts that collide show up here. */
import { DevNode } from '../../support/dev-node';
import { start as startPostgres, type TestPostgres } from '../../support/postgres';
import { testSize } from '../../support/test-size';
import { CommandServer } from '../command-server';
import { type Example, examples, ROOT } from '../documents';
import { commandsIn, describeBlocks, FIRST_PAGES, LATER_PAGES, PROGRAMS_PAGE } from './pages';

const commands = new CommandServer();
let postgres: TestPostgres;
let node: DevNode;

beforeAll(async () => {
  await commands.listen();
  postgres = await startPostgres();
  node = await DevNode.start({ hasDatabase: true, flags: [`--database-url=${postgres.url}`] });
});

afterAll(async () => {
  commands.close();
  expect(await node.stop().finally(() => postgres.stop())).toBe(0);
});

const built = () => ({ node, cwd: ROOT });
/** For the blocks that first-pages.test.ts runs on the built program. */
const inProcess = () => ({ ...built(), commands });

const alreadyBuilt = new Set(FIRST_PAGES.flatMap((page) => examples(page)).flatMap(commandsIn));

/** Starting the program is costly, so by day it runs a command only in the first block that has it. */
function builtIfNew(example: Example) {
  const builtCommands = commandsIn(example).filter((name) => !alreadyBuilt.has(name));
  for (const name of builtCommands) alreadyBuilt.add(name);
  return { ...inProcess(), builtCommands };
}

for (const page of FIRST_PAGES) describeBlocks(page, examples(page), inProcess);
for (const page of LATER_PAGES) describeBlocks(page, examples(page), testSize(0, 1) ? built : builtIfNew);
// programs.test.ts runs all the programs. Here they meet the accounts and the records of every page.
describeBlocks(
  PROGRAMS_PAGE,
  examples(PROGRAMS_PAGE).filter(({ block }) => !block.text.includes('bulk-rows')),
  built,
);
describeBlocks(
  'docs/getting-started.md again',
  examples('docs/getting-started.md').filter(({ output }) => output !== undefined),
  inProcess,
);
