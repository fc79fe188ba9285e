/**
 * Runs the HTTP and TypeScript examples of every page. Each language has one node for all pages, as a reader does, so ids
 * and accounts that collide show up here.
 */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { run } from '../languages/toolchains';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { DevNode } from './dev-node';
import { documents, examples, ROOT } from './documents';

const TIMEOUT_MS = 240_000;
const CURL = `command -v curl > /dev/null || curl() { node "${join(ROOT, 'test/docs/curl.mjs')}" "$@"; }`;

const pagesWith = (info: string): string[] => documents().filter((page) => examples(page, info).length > 0);

/** Receives the webhooks that the examples create. */
const receiver = createServer((_request, response) => response.end());

beforeAll(() => once(receiver.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => once(receiver.close(), 'close'));

function withOwnAddresses(text: string, node: DevNode): string {
  return text
    .replaceAll('localhost:8000', node.http)
    .replaceAll("['localhost:8300']", `['${node.rpc}'], timeoutMs: ${TIMEOUT_MS}`)
    .replaceAll('127.0.0.1:9000', `127.0.0.1:${(receiver.address() as AddressInfo).port}`);
}

/** In a response, the text `…` stands for any value. */
function expectedResponse(text: string): object {
  return JSON.parse(text, (_, value: unknown): unknown => (value === '…' ? expect.anything() : value)) as object;
}

async function checkHttp(page: string, node: DevNode, cwd: string): Promise<void> {
  for (const { block, output } of examples(page, 'sh http', 'json')) {
    const script = withOwnAddresses(block.text, node);
    // A request whose response the page does not show must succeed.
    const checked = output === undefined ? script.replace(/^curl /gm, 'curl --fail ') : script;
    const response = await run('bash', ['-ec', `${CURL}\n${checked}`], { cwd, timeout: TIMEOUT_MS });
    if (output !== undefined) expect(JSON.parse(response)).toMatchObject(expectedResponse(output));
  }
}

/** The blocks of a page form one program. It has no type annotations, so that it is also valid JavaScript. */
async function checkTypeScript(page: string, node: DevNode, cwd: string): Promise<void> {
  const [connect] = examples('docs/client.md', 'ts run');
  const blocks = examples(page, 'ts run');
  const program = [...(page === 'docs/client.md' ? [] : [connect!]), ...blocks]
    .map(({ block }) => withOwnAddresses(block.text, node))
    .join('\n');
  const args = ['--input-type=module', '-e', `${program}\nawait client.close();`];
  const env = { ...process.env, FORCE_COLOR: '0' };
  const expected = blocks.map(({ output }) => (output === undefined ? '' : `${output}\n`));
  expect(await run(process.execPath, args, { cwd, env, timeout: TIMEOUT_MS })).toBe(expected.join(''));
}

describe.each([
  ['HTTP', 'sh http', checkHttp],
  ['TypeScript', 'ts run', checkTypeScript],
])('the %s examples', (_language, info, check) => {
  let cwd: string;
  let postgres: TestPostgres;
  let node: DevNode;

  beforeAll(async () => {
    cwd = mkdtempSync(join(tmpdir(), 'ledger-guides-'));
    mkdirSync(join(cwd, 'node_modules'));
    symlinkSync(ROOT, join(cwd, 'node_modules/ledger-node-client'));
    // The embedded Postgres has a low priority, so it can take minutes to start beside other tests.
    postgres = await startPostgres();
    const flags = [`--database-url=${postgres.url}`, '--webhook-allow=127.0.0.1'];
    node = await DevNode.start({ hasDatabase: true, flags });
    const client = await LedgerClient.connect({ addresses: [node.rpc], timeoutMs: TIMEOUT_MS });
    await client.accounting.trialBalance('USD').finally(() => client.close());
  }, TIMEOUT_MS);

  afterAll(async () => {
    await node.stop();
    await postgres.stop();
    rmSync(cwd, { recursive: true });
  }, TIMEOUT_MS);

  test.each(pagesWith(info))('of %s give what the page shows', (page) => check(page, node, cwd), TIMEOUT_MS);
});
