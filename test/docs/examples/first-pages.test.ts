/** Runs the first pages on the node that a new reader has, with the embedded database. */
import { DevNode } from '../../support/dev-node';
import { CommandServer } from '../command-server';
import { examples, ROOT } from '../documents';
import { builtIfNew, describeBlocks, FIRST_PAGES } from './pages';

const commands = new CommandServer();
let node: DevNode;

beforeAll(async () => {
  await commands.listen();
  node = await DevNode.start({ hasDatabase: true });
});

afterAll(async () => {
  commands.close();
  expect(await node.stop()).toBe(0);
});

const setting = builtIfNew([], () => ({ node, cwd: ROOT, commands }));

for (const page of FIRST_PAGES) describeBlocks(page, examples(page), setting);
