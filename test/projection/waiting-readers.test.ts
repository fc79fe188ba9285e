/** The node collects records for an hour here, so a reader gets its rows only if it ends the pause. */
import { Client } from 'pg';
import { type ProjectionPeers, ProjectionWriter, serveProjectionWaits } from '../../src/node/peers/projection-writers';
import { PACING_INTERVAL_MS } from '../../src/projection/pause';
import { ProjectionProcess } from '../../src/projection/process';
import { encodeToken } from '../../src/placement/consistency-token';
import { until } from '../support/until';
import { compiled } from './compiled';
import { makeTestDatabase, type TestDatabase } from './databases';
import { startPooler } from './poolers';
import { RandomHistory } from './random-history';
import { CLUSTER } from './running-projector';

const WAIT_MS = 60_000;
const TEST_MS = 3 * WAIT_MS;
const history = new RandomHistory(1);
const cleanUps: (() => Promise<void>)[] = [];
let place: TestDatabase;

beforeAll(async () => {
  place = await makeTestDatabase('postgres');
}, TEST_MS);

afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
}, TEST_MS);

afterAll(() => place.remove(), TEST_MS);

function start(projector: string, url: string): ProjectionProcess {
  jest.replaceProperty(PACING_INTERVAL_MS, 'postgres', 3_600_000);
  const running = new ProjectionProcess({
    config: { clusterId: CLUSTER, group: 0, partitions: 1, projector, target: { kind: 'postgres', url } },
    source: history,
    entry: compiled('main'),
  });
  running.start();
  cleanUps.push(() => running.stop());
  return running;
}

async function startCollecting(url: string): Promise<ProjectionProcess> {
  history.grow(1);
  const running = start('one', url);
  await until('the first rows are written', () => running.status().checkpointIndex === history.lastIndex);
  history.grow(1);
  return running;
}

test(
  'wait_for_offset ends the pause, even in a read-only transaction behind a pooler',
  async () => {
    const pooler = await startPooler('own', place.server!.url);
    cleanUps.push(() => pooler.close());
    await startCollecting(pooler.url);
    const client = new Client(pooler.url);
    await client.connect();
    cleanUps.push(() => client.end());
    const storedIndex = async () =>
      Number((await client.query('SELECT raft_index FROM ledger.checkpoint')).rows[0].raft_index);
    await client.query('BEGIN READ ONLY');
    expect(await storedIndex()).toBeLessThan(history.lastIndex);
    const token = encodeToken(CLUSTER, { group: 0, index: history.lastIndex });
    await client.query(`CALL ledger.wait_for_offset('${token}', interval '${WAIT_MS} ms')`);
    expect(await storedIndex()).toBe(history.lastIndex);
  },
  TEST_MS,
);

test(
  'readers on another node end the pause with one call to the writer',
  async () => {
    const running = await startCollecting(place.server!.url);
    const standby = start('two', place.server!.url);
    await until('the standby knows the writer', () => standby.status().writer === 'one');
    expect(standby.status().checkpointIndex).toBeLessThan(history.lastIndex);
    const handleInGroup = jest.fn();
    const call = jest.fn((_to, _group, _method, body) => handleInGroup.mock.lastCall[2]({ body }));
    const peers: ProjectionPeers = { transport: { call, handleInGroup }, idOf: (name) => name };
    serveProjectionWaits(peers, async (partition, index) => {
      await running.waitForIndex(index, WAIT_MS, partition);
      return { index: running.status().checkpointIndex, offset: running.status().checkpointOffset };
    });
    const writer = new ProjectionWriter(peers, 0, (position) => standby.onProjectedElsewhere(position));
    const index = history.lastIndex;
    const page = standby.queryHistory({ kind: 'transfers', by: 'posting', limit: 1 }, { index, offset: -1 }, WAIT_MS);
    await Promise.all([writer.request('one', index), writer.request('one', index)]);
    // Without the writer's answer, this would need time to read the checkpoint.
    await standby.waitForIndex(index, 0);
    expect((await page).asOf.index).toBe(index);
    expect(call).toHaveBeenCalledTimes(1);
  },
  TEST_MS,
);

test(
  'a node that stops first writes what it has collected',
  async () => {
    const running = await startCollecting(place.server!.url);
    const database = await place.open();
    cleanUps.push(() => database.close());
    const checks = `SELECT FROM pg_stat_activity WHERE query LIKE '%is_waiting'`;
    await until('the node looks for readers', async () => (await database.query(checks)).affected > 0);
    await running.stop();
    expect(running.status().checkpointIndex).toBe(history.lastIndex);
  },
  TEST_MS,
);
