/** All pages share one node, as they do for a reader, so ids and accounts that collide show up here. */
import { DevNode } from '../../support/dev-node';
import { start as startPostgres, type TestPostgres } from '../../support/postgres';
import { CommandServer } from '../command-server';
import { examples, ROOT } from '../documents';
import { builtIfNew, describeBlocks, FIRST_PAGES, LATER_PAGES, PROGRAMS_PAGE } from './pages';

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
/** For the commands that first-pages.test.ts runs on the built program. */
const inProcess = () => ({ ...built(), commands });

for (const page of FIRST_PAGES) describeBlocks(page, examples(page), inProcess);
const laterSetting = builtIfNew(FIRST_PAGES, inProcess);
for (const page of LATER_PAGES) describeBlocks(page, examples(page), laterSetting);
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
