/** Three real nodes with four partitions, whose Raft messages, calls and gossip pass through delaying proxies. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { type NodeProcess } from '../../src/bench/node-process';
import { LedgerClient } from '../../src/client';
import { Links } from '../soak/links';
import { TcpProxy } from '../soak/tcp-proxy';
import { UdpProxy } from '../soak/udp-proxy';
import { makeEveryRequest } from '../support/every-request';
import { auditAndKill } from '../support/final-audit';
import { SeededRandom } from '../support/seeded-random';
import { command, eventually } from './failures/failure-table';
import { NodeInProcess } from '../support/node-in-process';
import { SLOW_HEARTBEATS } from '../support/slow-heartbeats';

const NAMES = ['n1', 'n2', 'n3'];
const TIMEOUT_MS = 120_000;
const ONE_WAY_MS = 100;
/** A busy machine would miss the default election timeout, which the simulator covers. */
const FLAGS = '--election-timeout 2s-4s --partitions 4 --bootstrap-expect 3 --database-url off --slow-request 300ms';

jest.setTimeout(3 * TIMEOUT_MS);

const links = new Links();
let folder: string;
let nodes: NodeProcess[] = [];
let proxies: TcpProxy[] = [];
let gossipProxy: UdpProxy;
let client: LedgerClient<'return'>;
let rootKey: string;

const nodeNamed = (name: string) => nodes[NAMES.indexOf(name)]!;
const leaders = async () => (await client.partitions()).partitions.map(({ leader }) => leader);
const bothWays = (one: string, other: string) => [links.between(one, other), links.between(other, one)];
const policyWith = (line: string) =>
  `p, root, *, admin\np, root, *, open\np, root, *, transfer\np, root, *, read\np, root, *, produce\np, root, *, consume\n${line}`;

function moveAway(name: string): void {
  for (const link of NAMES.flatMap((other) => bothWays(name, other))) link.delayMs = ONE_WAY_MS;
}

async function http(name: string, path: string, key: string | undefined, body?: object) {
  const response = await fetch(`http://${nodeNamed(name).addresses.http}${path}`, {
    headers: key === undefined ? {} : { authorization: `Bearer ${key}` },
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
  });
  return { status: response.status, text: await response.text() };
}

async function repairNetwork(): Promise<void> {
  links.repair();
  await eventually(async () => expect((await leaders()).slice(1).sort()).toEqual(NAMES));
  await eventually(async () => expect((await client.health()).problems).toEqual([]));
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'ledger-network-'));
  const ports = await freePorts(5 * NAMES.length);
  const plans = NAMES.map((name) => {
    const [rpc = 0, proxy = 0, web = 0, port = 0, advertisedPort = 0] = ports.splice(0, 5);
    return { name, rpc, proxy, web, port, advertisedPort };
  });
  const at = (port: number) => `127.0.0.1:${port}`;
  gossipProxy = new UdpProxy(plans, links, new SeededRandom(1));
  proxies = plans.map(({ name, rpc, proxy }) => new TcpProxy(name, proxy, rpc, links));
  await Promise.all([gossipProxy, ...proxies].map((proxy) => proxy.listen()));
  const joining = ['--start-join-addrs', plans.map(({ advertisedPort }) => at(advertisedPort)).join()];
  nodes = plans.map(({ name, rpc, proxy, web, port, advertisedPort }) => {
    const flags = [
      ...FLAGS.split(' '),
      ...SLOW_HEARTBEATS,
      '--advertise-rpc-addr',
      at(proxy),
      '--advertise-addr',
      at(advertisedPort),
    ];
    return new NodeInProcess(name, { rpc: at(rpc), gossip: at(port), http: at(web) }, folder, flags, {
      first: joining,
      again: joining,
    });
  });
  NAMES.forEach(moveAway);
  for (const node of nodes) node.start();
  await Promise.all(nodes.map((node) => node.untilReady(TIMEOUT_MS)));
  const options = { addresses: plans.map(({ proxy }) => at(proxy)), timeoutMs: TIMEOUT_MS };
  const anonymous = await LedgerClient.connect({ ...options, refusals: 'return' });
  rootKey = await anonymous.createAccessKey('root').finally(() => anonymous.close());
  client = await LedgerClient.connect({
    ...options,
    accessToken: rootKey,
    attemptTimeoutMs: 10_000,
    refusals: 'return',
  });
  await client.setAccessPolicy(policyWith(''));
});

afterAll(async () => {
  await client?.close();
  await auditAndKill(nodes);
  links.repair();
  for (const proxy of proxies) proxy.refuse();
  gossipProxy?.close();
  rmSync(folder, { recursive: true, force: true });
});

test('three distant nodes form a cluster, serve every request, and explain the slow ones', async () => {
  await makeEveryRequest(client, 'FAR');
  const payment = { from: 'FAR-0', to: 'FAR-1', amount: '1' };
  for (const name of NAMES) {
    await eventually(async () => {
      expect(await http(name, '/api/v1/transfers', rootKey, { id: name, ...payment })).toMatchObject({ status: 201 });
      expect(await http(name, '/api/v1/accounts/FAR-1/balance', rootKey)).toMatchObject({ status: 200 });
    });
  }
  const lines = nodes
    .flatMap((node) => node.log(1 << 20).split('\n'))
    .filter((line) => line.includes('"slow request"'));
  const slowOrder = {
    ids: [expect.stringMatching(/^FAR-(order|capture|refund)$/)],
    result: 'ok',
    spentMs: expect.objectContaining({ 'write.coordinator': expect.any(Number) }),
  };
  expect(lines.map((line) => JSON.parse(line))).toContainEqual(expect.objectContaining(slowOrder));
  const metrics = (await Promise.all(NAMES.map((name) => http(name, '/metrics', rootKey))))
    .map(({ text }) => text)
    .join('');
  expect(metrics).toMatch(/^ledger_peer_round_trip_seconds\{peer="n2"\} (0\.[1-9]|[1-9])/m);
  expect(metrics).toMatch(/^ledger_read_duration_seconds_count [1-9]/m);
  expect(metrics).toMatch(/^ledger_round_duration_seconds_count [1-9]/m);
});

describe('one distant node', () => {
  let distant: string;

  test('gives up all its leaderships', async () => {
    await repairNetwork();
    distant = (await leaders())[0]!;
    moveAway(distant);
    await eventually(async () => expect((await leaders()).filter((name) => [distant, ''].includes(name))).toEqual([]));
    await makeEveryRequest(client, 'ONE');
  });

  test('does not refuse a key or a permission that has not reached it yet', async () => {
    const read = async (key: string) =>
      (await http(distant, '/api/v1/accounts/ONE-1/balance?consistency=stale', key)).status;
    await client.setAccessPolicy(policyWith('p, shop, account/ONE/*, read'));
    const key = await client.createAccessKey('shop');
    expect([200, 503]).toContain(await read(key));
    for (const insufficient of ['', 'p, shop, account/FAR/*, read']) {
      await client.setAccessPolicy(policyWith(insufficient));
      await eventually(async () => expect(await read(key)).toBe(403));
      await client.setAccessPolicy(policyWith('p, shop, account/ONE/*, read'));
      expect([200, 503]).toContain(await read(key));
    }
  });
});

test('a cut link between two leaders moves the leaderships to the third node, and is reported', async () => {
  await repairNetwork();
  const first = (await leaders())[0]!;
  const [second, third] = NAMES.filter((name) => name !== first);
  for (const link of bothWays(first, second!)) link.cut();
  await eventually(async () => expect(await leaders()).toEqual(Array(4).fill(third)));
  await makeEveryRequest(client, 'CUT');
  for (const name of NAMES) {
    await eventually(async () => {
      const { text } = await http(name, '/api/v1/cluster/health', rootKey);
      expect(text).toContain('link_broken');
      expect(text).not.toMatch(/node_down|no_leader/);
    });
  }
});

test('a node that restarts without a majority says what is wrong, but only to callers with a valid key', async () => {
  links.repair();
  const revokedKey = await client.createAccessKey('leaver');
  await client.revokeAccessKey('leaver');
  await eventually(async () => expect((await http('n1', '/metrics', revokedKey)).status).toBe(401));
  await Promise.all(nodes.map((node) => node.stop()));
  nodeNamed('n1').start();
  const onlyNode: any = { addresses: [nodeNamed('n1').addresses.rpc], credentials: {} };
  const ledger = (name: string) => command(onlyNode, '--access-token', rootKey, name);
  await eventually(async () => expect((await ledger('health')).stdout).toMatch(/no_leader[^]*Start n2, n3/));
  await eventually(async () => expect((await ledger('status')).stdout).toMatch(/n1 .*(candidate|follower)/));
  const refused = await Promise.all([
    http('n1', '/api/v1/cluster/health', undefined),
    http('n1', '/api/v1/cluster/health', revokedKey),
    http('n1', '/api/v1/accounts?consistency=stale', rootKey),
  ]);
  expect(refused.map(({ status }) => status)).toEqual([503, 503, 503]);
});
