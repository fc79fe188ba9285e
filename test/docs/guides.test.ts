/**
 * Runs the HTTP and TypeScript examples of every page. Each language has one node for all pages, as a reader does, so ids
 * and accounts that collide show up here.
 */
import { rmSync } from 'node:fs';
import { type DevNode } from '../support/dev-node';
import { HttpReceiver } from '../support/http-receiver';
import { documents, examples } from './documents';
import {
  checkHttp,
  checkTypeScript,
  EXAMPLE_TIMEOUT_MS as TIMEOUT_MS,
  projectFolder,
  type Setting,
} from './example-runners';
import { startReaderNode, useDatabases } from './reader-node';

const pagesWith = (info: string): string[] => documents().filter((page) => examples(page, info).length > 0);

/** Receives the webhooks that the examples create. */
const receiver = new HttpReceiver();
const newDatabase = useDatabases();

beforeAll(() => receiver.listen());
afterAll(() => receiver.close());

const CONNECT = examples('docs/client.md', 'ts run')[0]!;

describe.each([
  ['HTTP', 'sh http', (page: string, setting: Setting) => checkHttp(examples(page, 'sh http', 'json'), setting)],
  [
    'TypeScript',
    'ts run',
    (page: string, setting: Setting) => checkTypeScript(examples(page, 'ts run'), CONNECT, setting),
  ],
])('the %s examples', (_language, info, check) => {
  let cwd: string;
  let node: DevNode;

  beforeAll(async () => {
    cwd = projectFolder();
    node = await startReaderNode(await newDatabase(), ['--webhook-allow=127.0.0.1']);
  }, TIMEOUT_MS);

  afterAll(async () => {
    await node.stop();
    rmSync(cwd, { recursive: true });
  }, TIMEOUT_MS);

  test.each(pagesWith(info))(
    'of %s give what the page shows',
    (page) => check(page, { node, cwd, receiver: receiver.address }),
    TIMEOUT_MS,
  );
});
