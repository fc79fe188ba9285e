/**
 * A node is set back to an image of its memory. The node under test stands still while a second node with the same logs
 * uploads the first history, and then continues with another one.
 */
import { ArchivedLog } from '../../src/archive/archived-log';
import { ArchivingNode, INTERVAL_MS, ScriptedGroup } from './archiving-node';

async function running(partitions = 2): Promise<ArchivingNode> {
  const groups = Array.from({ length: partitions }, (_, id) => new ScriptedGroup(id));
  const node = new ArchivingNode(groups, undefined, undefined, false, partitions);
  await node.pass(INTERVAL_MS, 2);
  return node;
}

/** Only the last partition uploads, so the archives of the others show no sign of another writer. */
async function uploadFirstHistory({ store }: ArchivingNode, partitions = 2): Promise<void> {
  const groups = Array.from({ length: partitions }, (_, id) => new ScriptedGroup(id));
  for (const group of groups.slice(0, -1)) group.replica.isLeader = false;
  groups.at(-1)!.append(3);
  const node = new ArchivingNode(groups, store, undefined, false, partitions);
  node.peerAnswers = { matchingPartitions: [0] };
  await node.pass(INTERVAL_MS, 2);
  expect(node.archivedIndex(groups.at(-1))).toBe(4);
}

async function archivedEnd({ archive, clusterId }: ArchivingNode, group = 0): Promise<number | undefined> {
  return (await new ArchivedLog(archive, clusterId, group).extent())?.last.index;
}

test.each([0, 3, 5])('partition 0 does not upload if partition 1 has %i other entries', async (count) => {
  const node = await running();
  await uploadFirstHistory(node);
  node.groups[1]!.append(count, { count: 3 });
  node.group.append(1);
  await node.pass(INTERVAL_MS, 2);
  expect(node.archiver.status().state).toContain('/1/head does not match');
  await node.archiver.beginStop();
  await node.archiver.stop();
  expect([await archivedEnd(node), await archivedEnd(node, 1)]).toEqual([1, 4]);
});

test('a partition on other nodes stops the uploads until one of them confirms its archived end', async () => {
  const node = await running();
  node.groups.pop();
  await uploadFirstHistory(node);
  node.group.append(1);
  await node.pass(INTERVAL_MS, 2);
  expect([node.archiver.status().state, await archivedEnd(node)]).toEqual([expect.stringContaining('partition 1'), 1]);
  node.peerAnswers = { matchingPartitions: [1] };
  await node.pass(INTERVAL_MS);
  node.peerAnswers = {};
  node.group.append(1);
  await node.pass(INTERVAL_MS);
  expect([node.archiver.status().state, await archivedEnd(node)]).toEqual(['running', 3]);
});

test('a node confirms only entries that it has applied', async () => {
  const { archiver, group } = await running();
  const end = { partition: 0, index: 1, hash: group.end.hash.toString('hex') };
  const others = [{ partition: 1 }, { partition: 2 }, { index: 2 }, { hash: '00' }].map((one) => ({ ...end, ...one }));
  expect(await archiver.history.matchingPartitions([end, ...others])).toEqual([0]);
});

test('a comparison that was in flight in the image covers no later entries', async () => {
  const node = await running();
  const list = node.store.list.bind(node.store);
  let resume = (): void => undefined;
  const resumed = new Promise<void>((resolve) => (resume = resolve));
  const spy = jest.spyOn(node.store, 'list').mockImplementation(async (folder, after) => {
    const names = await list(folder, after);
    if (folder.endsWith('/intents/')) await resumed;
    return names;
  });
  node.group.append(1);
  await node.pass(INTERVAL_MS);
  expect(node.archiver.history.isRunning).toBe(true);
  spy.mockRestore();
  await uploadFirstHistory(node);
  node.group.append(1);
  resume();
  await node.pass(INTERVAL_MS, 3);
  expect(await archivedEnd(node)).toBe(2);
});

test('the first history is found although no head mentions it', async () => {
  const node = await running();
  const before = new Map(node.store.objects);
  await uploadFirstHistory(node);
  for (const key of node.keys(/\/1\/head/)) node.store.objects.delete(key);
  for (const [key, content] of before) node.store.objects.set(key, content);
  for (const group of node.groups) group.append(5, { count: 3 });
  await node.pass(INTERVAL_MS, 2);
  expect([await archivedEnd(node), await archivedEnd(node, 1)]).toEqual([1, 4]);
});

test.each([1, 2])('with %i partitions, the second history adds no snapshot and fills no gap', async (partitions) => {
  const node = await running(partitions);
  await uploadFirstHistory(node, partitions);
  node.groups.at(-1)!.append(3, { count: 3 });
  node.groups.at(-1)!.takeSnapshot();
  await node.pass(INTERVAL_MS, 2);
  expect([node.keys(/snapshots|files/), await node.damage()]).toEqual([[], []]);
  node.store.objects.delete(node.keys(/\/log\//).at(-1)!);
  const keys = node.keys(/\/log\//);
  await node.pass(INTERVAL_MS, 12);
  expect(node.keys(/\/log\//)).toEqual(keys);
});

test('busy partitions share one comparison in each interval, and a stop uploads the rest', async () => {
  const node = await running(16);
  // Every partition gets an entry whenever any of them is about to upload.
  const appendToAll = async (): Promise<void> => node.groups.forEach((group) => group.append(1));
  for (const { replica } of node.groups) replica.linearizable.mockImplementation(appendToAll);
  const run = jest.spyOn(node.archiver.history, 'run');
  await node.pass(INTERVAL_MS, 4);
  expect(new Set(run.mock.results.map(({ value }) => value)).size).toBe(4);
  for (const group of node.groups) expect(node.archivedIndex(group)).toBeGreaterThan(3 * 16);
  await node.archiver.beginStop();
  await node.archiver.stop();
  for (const { id, end } of node.groups) expect(await archivedEnd(node, id)).toBe(end.index);
});

test('an early upload waits after a slow listing', async () => {
  const node = await running();
  const list = node.store.list.bind(node.store);
  jest.spyOn(node.store, 'list').mockImplementationOnce((...args) => node.pass(500).then(() => list(...args)));
  await node.archiver.history.run();
  node.group.append(1);
  node.group.takeSnapshot();
  await node.pass(4_000);
  expect(await archivedEnd(node)).toBe(1);
  await node.pass(1_000);
  expect(await archivedEnd(node)).toBe(2);
});
