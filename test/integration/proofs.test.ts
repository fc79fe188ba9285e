/** Tests the proof commands against a real node: a proof is created, saved to files, and verified offline. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ledger } from '../cli/ledger/run-command';
import { DevNode } from '../support/dev-node';

const TIMEOUT_MS = 600_000;
let node: DevNode;
let folder: string;

beforeAll(async () => {
  node = await DevNode.start();
  folder = mkdtempSync(join(tmpdir(), 'ledger-proofs-'));
}, TIMEOUT_MS);

afterAll(async () => {
  rmSync(folder, { recursive: true, force: true });
  expect(node.unexpectedErrors()).toEqual([]);
  expect(await node.stop()).toBe(0);
}, TIMEOUT_MS);

const run = (...args: string[]) => ledger(['--addr', node.rpc, '--timeout', '60s', ...args]);
const file = (name: string): string => join(folder, name);

test(
  "a transfer's proof stays valid as the log grows, and an altered one is invalid",
  async () => {
    await run('transfer', 'Carol', 'Dave', '0.50', '--ledger', 'USD', '--id', 'order-1');
    for (let i = 0; i < 150; i++) await node.pay();
    const keys = await run('keys');
    writeFileSync(file('keys.json'), keys.stdout);
    const proof = await run('proof', 'transfer', 'order-1', '--whole-batch');
    expect(proof).toMatchObject({ exitCode: 0, stderr: '' });
    writeFileSync(file('proof.json'), proof.stdout);
    // The address does not exist, which shows that verification contacts no node.
    const offline = (...args: string[]) => ledger(['--addr', 'nowhere:1', '--output', 'json', 'verify-proof', ...args]);
    const verified = await offline(file('proof.json'), '--keys', file('keys.json'));
    expect(verified.exitCode).toBe(0);
    const [facts] = verified.json();
    expect(facts).toMatchObject({ valid: true, id: 'order-1', result: 'ok', amount: '0.50', offset: 0 });
    expect(facts!['size']).toBeGreaterThan(150);

    const changed = JSON.parse(readFileSync(file('proof.json'), 'utf8')) as { outcomes: string };
    const outcomes = Buffer.from(changed.outcomes, 'base64');
    outcomes[32]! ^= 1;
    writeFileSync(file('changed.json'), JSON.stringify({ ...changed, outcomes: outcomes.toString('base64') }));
    const refused = await offline(file('changed.json'), '--keys', file('keys.json'));
    expect(refused).toMatchObject({ exitCode: 1, stdout: '' });
    expect(refused.stderr).toMatch(/^ledger: proof_invalid: .*signed root does not cover/);
    expect(await offline(file('missing.json'), '--keys', file('keys.json'))).toMatchObject({ exitCode: 2 });
    expect(await offline(file('proof.json'))).toMatchObject({ exitCode: 2 });
  },
  TIMEOUT_MS,
);

test('a proof honors the requested consistency, and a head is signed by the node that was asked', async () => {
  const paid = await run('transfer', 'Carol', 'Dave', '1', '--ledger', 'USD', '--id', 'order-2', '--output', 'json');
  const token = String(paid.json()[0]!['token']);
  const from = ['proof', 'transfer', 'order-2', '--consistency'];
  expect(await run(...from, 'at-least', '--token', token)).toMatchObject({ exitCode: 0, stderr: '' });
  expect(await run(...from, 'stale')).toMatchObject({ exitCode: 0, stderr: '' });
  expect(await run(...from, 'at-least', '--token', 'none')).toMatchObject({ exitCode: 1, stdout: '' });

  const [key] = (await run('keys')).json()[0]!['keys'] as { node: string; name: string; publicKey: string }[];
  const [head] = (await run('proof', 'head')).json() as { node: string; publicKey: string; offset: number }[];
  expect(head).toMatchObject({ node: key!.node, publicKey: key!.publicKey });
  expect(head!.offset).toBe(Number(paid.json()[0]!['offset']) + 1);
  expect((await run('proof', 'head', '--node', key!.name)).json()[0]).toMatchObject({ offset: head!.offset });
  expect(await run('proof', 'head', '--node', 'nobody')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/^ledger: member_not_found/) as string,
  });
});

test('an older head is consistent with a new one and with a saved one, and witnesses get their data', async () => {
  const save = async (name: string, ...args: string[]): Promise<string> => {
    const result = await run(...args);
    expect(result).toMatchObject({ exitCode: 0, stderr: '' });
    writeFileSync(file(name), result.stdout);
    return result.stdout;
  };
  const verify = (name: string) =>
    ledger(['verify-proof', file(name), '--keys', file('keys.json'), '--output', 'json']);
  const sizeOf = (text: string): number => (JSON.parse(text) as { size: number }).size;
  const older = sizeOf(await save('older.json', 'proof', 'head'));
  for (let i = 0; i < 5; i++) await node.pay();
  const newer = sizeOf(await save('newer.json', 'proof', 'head'));
  const checkpoint = await save('checkpoint.txt', 'proof', 'checkpoint');
  await node.pay();

  await save('to-now.json', 'proof', 'consistency', file('older.json'));
  expect((await verify('to-now.json')).json()).toMatchObject([{ valid: true, older: { size: older } }]);
  await save('between.json', 'proof', 'consistency', file('older.json'), file('newer.json'));
  expect((await verify('between.json')).json()).toMatchObject([{ older: { size: older }, newer: { size: newer } }]);
  const backwards = await run('proof', 'consistency', file('newer.json'), file('older.json'));
  expect(backwards).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('head_size_invalid') as string });

  const asked = await run('proof', 'witness-request', file('checkpoint.txt'), '--old', String(older));
  const [known, ...path] = asked.stdout.slice(0, asked.stdout.indexOf('\n\n')).split('\n');
  expect([known, asked.stdout.endsWith(`\n\n${checkpoint}`)]).toEqual([`old ${older}`, true]);
  const between = JSON.parse(readFileSync(file('between.json'), 'utf8')) as { path: string[] };
  expect(path.map((hash) => Buffer.from(hash, 'base64').toString('hex'))).toEqual(between.path);
  expect((await run('proof', 'witness-request', file('checkpoint.txt'))).stdout).toBe(`old 0\n\n${checkpoint}`);

  const http = await node.request('GET', `/api/v1/head/consistency?from=${older}&to=${newer}`);
  expect(JSON.parse(http.body)).toEqual({ format: 'ledger-node/consistency/1', path: between.path });
  expect((await node.request('GET', '/api/v1/head/consistency')).status).toBe(400);
  expect((await node.request('GET', '/api/v1/checkpoint')).body.split('\n')[0]).toBe(checkpoint.split('\n')[0]);
});

test("HTTP returns the same document, signed with the node's published key", async () => {
  const answer = await node.request('GET', '/api/v1/transfers/order-1/proof');
  expect(answer.status).toBe(200);
  const cluster = JSON.parse((await node.request('GET', '/api/v1/cluster')).body) as { node: { public_key: string } };
  const proof = JSON.parse(answer.body) as { head: { publicKey: string } };
  expect(proof).toMatchObject({ format: 'ledger-node/excerpt-proof/1' });
  expect(proof.head.publicKey).toBe(cluster.node.public_key);
  writeFileSync(file('http.json'), answer.body);
  const verified = await ledger(['verify-proof', file('http.json'), '--keys', file('keys.json')]);
  expect(verified).toMatchObject({ exitCode: 0, stderr: '' });
  const head = JSON.parse((await node.request('GET', '/api/v1/head')).body) as { size: number; publicKey: string };
  expect(head).toMatchObject({ publicKey: cluster.node.public_key });
  expect((await node.request('GET', '/api/v1/transfers/nothing/proof')).status).toBe(404);
});
