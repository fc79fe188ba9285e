/** Nodes that advertise host names move to new addresses, and no cache of names ever learns of it. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { NodeProcess } from '../../src/bench/node-process';
import { disguiseCopy } from '../support/disk-image';
import { auditAndClose } from '../support/final-audit';
import { eventually, until } from '../support/until';

const WAIT_MS = 120_000;
const NAMES = ['node-1', 'node-2', 'node-3'];
const folder = mkdtempSync(join(tmpdir(), 'ledger-moved-'));
const firstAddresses = Object.fromEntries(NAMES.map((name, i) => [`${name}.test`, `127.0.1.${i + 1}`]));
const preload = join(__dirname, '..', 'support', 'stale-names.cjs');
const nodeOptions = process.env['NODE_OPTIONS'];
const nodes: NodeProcess[] = [];
let ports: number[];

/** The flags are the same on every start, as in a StatefulSet. Only the machine's address differs. */
function startAt(name: string, ip: string, parent = folder): NodeProcess {
  const at = (host: string, i: number): string => `${host}:${ports[i]}`;
  const flags = Object.entries({
    '--advertise-rpc-addr': at(`${name}.test`, 0),
    '--advertise-addr': at(`${name}.test`, 1),
    '--start-join-addrs': NAMES.map((other) => at(`${other}.test`, 1)).join(','),
    '--bootstrap-expect': '3',
    '--database-url': 'off',
  }).flat();
  const addresses = { rpc: at(ip, 0), gossip: at(ip, 1), http: at(ip, 2) };
  const node = new NodeProcess(name, addresses, parent, flags, { first: [], again: [] });
  writeFileSync(`${node.dataDir}.names`, JSON.stringify(firstAddresses));
  node.start();
  return node;
}

async function createStream(node: NodeProcess, name: string): Promise<void> {
  const request = { method: 'POST', body: JSON.stringify({ name }) };
  await eventually(
    `a write on ${node.name}`,
    async () => (await fetch(`http://${node.addresses.http}/api/v1/streams`, request)).ok,
  );
}

async function untilAllAlive(): Promise<void> {
  for (const node of nodes) {
    await eventually(`${node.name} to see three live voters`, async () => {
      const text = await (await fetch(`http://${node.addresses.http}/api/v1/cluster`)).text();
      return text.match(/"alive"/g)?.length === 3 && text.match(/"voter"/g)?.length === 3;
    });
  }
}

beforeAll(async () => {
  process.env['NODE_OPTIONS'] = `${nodeOptions ?? ''} --require ${JSON.stringify(preload)}`;
  ports = await freePorts(3);
  nodes.push(...NAMES.map((name) => startAt(name, firstAddresses[`${name}.test`]!)));
  await Promise.all(nodes.map((node) => node.untilReady(WAIT_MS)));
  await untilAllAlive();
});

afterAll(async () => {
  process.env['NODE_OPTIONS'] = nodeOptions ?? '';
  await auditAndClose(nodes, async () => {
    await Promise.all(nodes.map((node) => node.kill9()));
    rmSync(folder, { recursive: true, force: true });
  });
});

test('a node that restarts in place does not take itself for a copy', async () => {
  const node = nodes[2]!;
  await node.stop();
  node.start();
  await node.untilReady(WAIT_MS);
  expect(node.log(1 << 20)).not.toContain('both ends say');
});

test('a copy that advertises the name of a running node exits', async () => {
  const original = nodes[1]!;
  const copies = join(folder, 'copies');
  mkdirSync(copies);
  original.suspend();
  cpSync(original.dataDir, join(copies, original.name), { recursive: true });
  original.resume();
  rmSync(join(copies, original.name, 'lock'));
  await disguiseCopy(join(copies, original.name));
  const copy = startAt(original.name, '127.0.9.1', copies);
  try {
    await until('the copy to exit', () => !copy.isRunning);
  } finally {
    await copy.kill9();
  }
  expect(copy.log()).toContain(`is already running at node-2.test:${ports[0]}`);
  await createStream(original, 'after-the-copy');
});

test('a rollout moves every node, and the two others take writes meanwhile', async () => {
  for (const [i, name] of NAMES.entries()) {
    await nodes[i]!.stop();
    for (const other of nodes.filter(({ isRunning }) => isRunning)) await createStream(other, `${name}-${other.name}`);
    nodes[i] = startAt(name, `127.0.2.${i + 1}`);
    await nodes[i].untilReady(WAIT_MS);
    await untilAllAlive();
  }
});

test('a node that is killed and moved finds its peers from the addresses that it saved', async () => {
  const file = join(nodes[0]!.dataDir, 'peer-addresses.json');
  await until('the addresses to be saved', () => existsSync(file) && readFileSync(file, 'utf8').includes('127.0.2.3'));
  await nodes[0]!.kill9();
  nodes[0] = startAt('node-1', '127.0.3.1');
  await createStream(nodes[0], 'after-the-crash');
  await untilAllAlive();
});
