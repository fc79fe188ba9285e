import { cpSync, renameSync, rmSync } from 'node:fs';
import { ChangingCluster } from './changing-cluster';

const TIMEOUT_MS = 120_000;
const NAMES = ['node-1', 'node-2', 'node-3'];
const cluster = new ChangingCluster();

beforeAll(async () => {
  await cluster.start('node-1', { first: ['--bootstrap'] });
  await cluster.node('node-1').untilReady(TIMEOUT_MS);
  for (const name of NAMES.slice(1)) await cluster.start(name);
  for (const name of NAMES.slice(1)) await cluster.untilVoter(name);
}, 4 * TIMEOUT_MS);

afterAll(() => cluster.close());

/** Waits for a node to exit by itself, and returns its exit code and whether it logged the reason. */
async function ending(name: string): Promise<{ code: number | null; said: boolean }> {
  const node = cluster.node(name);
  const until = performance.now() + TIMEOUT_MS;
  while (node.isRunning && performance.now() < until) await new Promise((resolve) => setTimeout(resolve, 20));
  expect(node.isRunning).toBe(false);
  const { code } = await node.stop();
  return { code, said: node.log(1 << 20).includes('was deleted or replaced while this node was using it') };
}

test('an idle follower exits when its data directory is replaced by a copy', async () => {
  const leader = await cluster.leader();
  const follower = NAMES.find((name) => name !== leader)!;
  const { dataDir } = cluster.node(follower);
  renameSync(dataDir, `${dataDir}.moved`);
  cpSync(`${dataDir}.moved`, dataDir, { recursive: true });
  expect(await ending(follower)).toEqual({ code: 1, said: true });

  rmSync(dataDir, { recursive: true });
  renameSync(`${dataDir}.moved`, dataDir);
  cluster.node(follower).start();
  await cluster.node(follower).untilReady(TIMEOUT_MS);
});

test('a leader whose data directory is deleted ends, another one leads, and nothing acknowledged is missing', async () => {
  const leader = await cluster.leader();
  const acknowledged = new Map<number, string>();
  const writing = cluster.ask(leader, async (client) => {
    for (let n = 0; n < 100_000; n++) {
      const value = `value ${n}`;
      acknowledged.set(await client.produce(Buffer.from(value)), value);
    }
  });
  const refusal = writing.then(
    () => undefined,
    (error: unknown) => error,
  );
  const until = performance.now() + TIMEOUT_MS;
  while (acknowledged.size < 20 && performance.now() < until) await new Promise((resolve) => setTimeout(resolve, 5));
  rmSync(cluster.node(leader).dataDir, { recursive: true, force: true, maxRetries: 10 });
  expect(await ending(leader)).toEqual({ code: 1, said: true });
  expect(await refusal).toBeInstanceOf(Error);

  const other = NAMES.find((name) => name !== leader)!;
  await cluster.until(
    'another leader',
    (members) => [...members.values()].some(({ name, isLeader }) => isLeader && name !== leader),
    other,
  );
  expect(acknowledged.size).toBeGreaterThanOrEqual(20);
  await cluster.ask(other, async (client) => {
    for (const [offset, value] of acknowledged) {
      expect(Buffer.from((await client.consume(offset)).value).toString()).toBe(value);
    }
  });
});
