/** A copy of a node's memory runs beside the original, and both use one archive. */
import { ArchivedLog } from '../../src/archive/archived-log';
import { expire, planExpiry } from '../../src/archive/snapshot-expiry';
import { FIRST_STREAM_GROUP } from '../../src/ledger/metadata/catalog-table';
import { yieldToEventLoop } from '../../src/platform/waiting';
import { ArchivingNode, INTERVAL_MS, ScriptedGroup } from './archiving-node';
import { MemoryFolder, MemoryStore } from './memory-store';

/** Each node has its own connection to the store, so that a test can delay one of them. */
async function twoCopies(
  partitions = 2,
  Store = MemoryStore,
  streams: number[] = [],
): Promise<[ArchivingNode, ArchivingNode]> {
  const objects = new Map<string, Buffer>();
  const start = async (): Promise<ArchivingNode> => {
    const groups = [...Array(partitions).keys(), ...streams].map((id) => new ScriptedGroup(id));
    const node = new ArchivingNode(groups, Object.assign(new Store(), { objects }), undefined, false, partitions);
    await node.pass(INTERVAL_MS, 2);
    return node;
  };
  return [await start(), await start()];
}

/** Holds every request from the first one that `isFirst` accepts, until the returned function is called. */
function hold({ store }: ArchivingNode, isFirst: (method: string, key: string) => boolean): () => Promise<void> {
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  let isHeld = false;
  for (const method of ['put', 'list'] as const) {
    const send = store[method].bind(store);
    const delayed = async (key: string, argument: never): Promise<unknown> => {
      if ((isHeld ||= isFirst(method, key))) await released;
      return send(key, argument);
    };
    Object.assign(store, { [method]: delayed });
  }
  return () => {
    release();
    return yieldToEventLoop();
  };
}

function archivedEnds({ archive, clusterId, groups }: ArchivingNode): Promise<unknown[]> {
  return Promise.all(
    groups.map(async ({ id }) => (await new ArchivedLog(archive, clusterId, id).extent())?.last.index),
  );
}

const stateOf = ({ archiver }: ArchivingNode): string => archiver.status().state;
const isIntentListing = (method: string, key: string): boolean => method === 'list' && key.endsWith('/intents/');
const isLogUpload = (method: string, key: string): boolean => method === 'put' && key.includes('/log/');

test.each([
  [2, 1, MemoryStore],
  [2, 0, MemoryStore],
  [1, 0, MemoryStore],
  [2, 1, MemoryFolder],
])(
  'with %i partitions, at most one history is archived wherever the nodes pause (the copy writes to %i of a %p)',
  async (partitions, id, Store) => {
    const winners = new Set<string>();
    for (let pauses = 0; pauses < 12 * 12; pauses++) {
      const nodes = await twoCopies(partitions, Store);
      const oldKeys = nodes[0].keys(/\/log\//);
      nodes[0].group.append(1);
      nodes[1].groups[id]!.append(2, { count: 3 });
      const releases = [pauses % 12, Math.floor(pauses / 12)].map((count, i) => hold(nodes[i]!, () => count-- === 0));
      for (const node of nodes) await node.pass(INTERVAL_MS);
      for (const release of releases) await release();
      for (const node of nodes) await node.pass(INTERVAL_MS);
      const newKeys = nodes[0].keys(/\/log\//).filter((key) => !oldKeys.includes(key));
      winners.add(newKeys.map((key) => (key.includes('02-2-') ? 'original' : 'copy')).join(' and ') || 'neither');
      expect(nodes.map(stateOf).join()).toContain("does not match this node's log");
    }
    expect([...winners].sort()).toEqual(['copy', 'neither', 'original']);
  },
);

test('if both have stopped, they say what to do, and their retries store no more intents', async () => {
  const [original, copy] = await twoCopies();
  original.group.append(1);
  copy.groups[1]!.append(1);
  const release = hold(original, isIntentListing);
  for (const node of [original, copy]) await node.pass(INTERVAL_MS);
  await release();
  const intents = original.keys(/intents/);
  await original.pass(INTERVAL_MS, 3);
  expect([await archivedEnds(original), original.keys(/intents/)]).toEqual([[1, 1], intents]);
  for (const node of [original, copy]) expect(stateOf(node)).toMatch(/intents.*another --archive-url. Do not delete/);
});

test('a copy that comes too late does not stop the original', async () => {
  const [original, copy] = await twoCopies();
  for (let round = 0; round < 2; round++) {
    original.group.append(1);
    copy.groups[1]!.append(1);
    for (const node of [original, copy]) await node.pass(INTERVAL_MS);
  }
  expect([await archivedEnds(original), stateOf(original)]).toEqual([[3, 1], 'running']);
  expect(stateOf(copy)).toContain('or a copy of it has written to the archive');
});

test.each([2, 3, 4])("another history's intent for entry %i is found among matching ones", async (otherIndex) => {
  const [node] = await twoCopies();
  for (const index of [2, 3, 4]) {
    node.group.append(1);
    await node.log.intents.write({ index, hash: index === otherIndex ? '00' : node.group.end.hash.toString('hex') });
  }
  await node.pass(INTERVAL_MS);
  expect([await archivedEnds(node), stateOf(node)]).toEqual([[1, 1], expect.stringMatching(/intents.*does not match/)]);
});

test('the intents that stay in a folder stop a copy that sees no newer head, and it leaves none of its own', async () => {
  const [original, copy] = await twoCopies(2, MemoryFolder);
  const { copyKey } = copy.log.heads;
  const oldHead = copy.store.objects.get(copyKey)!;
  for (let round = 0; round < 70; round++) {
    original.group.append(1);
    await original.pass(INTERVAL_MS);
  }
  copy.store.objects.set(copyKey, oldHead);
  const intents = original.keys(/intents/);
  expect(intents.length).toBeLessThan(70);
  copy.groups[1]!.append(1);
  await copy.pass(INTERVAL_MS);
  expect([await archivedEnds(copy), copy.keys(/intents/)]).toEqual([[71, 1], intents]);
  expect(stateOf(copy)).toContain("does not match this node's log");
});

test('a damaged intent is not ignored', async () => {
  const [original, copy] = await twoCopies();
  original.group.append(1);
  copy.groups[1]!.append(1);
  hold(copy, isLogUpload);
  await copy.pass(INTERVAL_MS);
  copy.store.objects.set(copy.keys(/intents/).at(-1)!, Buffer.alloc(0));
  await original.pass(INTERVAL_MS);
  expect([await archivedEnds(original), stateOf(original)]).toEqual([
    [1, 1],
    expect.stringMatching(/truncated.*delete/),
  ]);
});

test('a peer confirms the intent of a leader that has crashed', async () => {
  const [node, crashed] = await twoCopies();
  const { id } = node.groups.pop()!;
  crashed.groups[id]!.append(1);
  hold(crashed, isLogUpload);
  await crashed.pass(INTERVAL_MS);
  node.group.append(1);
  await node.pass(INTERVAL_MS);
  expect([await archivedEnds(node), stateOf(node)]).toEqual([[1], expect.stringContaining('partition 1')]);
  node.peerAnswers = { matchingPartitions: [id] };
  await node.pass(INTERVAL_MS);
  expect([await archivedEnds(node), stateOf(node)]).toEqual([[2], 'running']);
});

test('expiry keeps only the last intent, which still stops a delayed copy', async () => {
  const [original, copy] = await twoCopies();
  copy.groups[1]!.append(1);
  const release = hold(copy, (method, key) => method === 'put' && key.includes('/intents/'));
  await copy.pass(INTERVAL_MS);
  for (let round = 0; round < 3; round++) {
    original.group.append(1);
    await original.pass(INTERVAL_MS);
  }
  await expire(await planExpiry(original.log, 1_000_000_000));
  expect(original.keys(/\/0\/intents/)).toHaveLength(1);
  await release();
  expect([await archivedEnds(copy), stateOf(copy)]).toEqual([[4, 1], expect.stringContaining('/0/intents/')]);
});

test('at most one history of a stream is archived wherever the nodes pause', async () => {
  const winners = new Set<string>();
  for (let pauses = 0; pauses < 7 * 7; pauses++) {
    const nodes = await twoCopies(1, MemoryStore, [FIRST_STREAM_GROUP]);
    const oldKeys = nodes[0].keys(/\/log\//);
    nodes[0].groups[1]!.append(1);
    nodes[1].groups[1]!.append(2, { count: 3 });
    const releases = [pauses % 7, Math.floor(pauses / 7)].map((count, i) =>
      hold(nodes[i]!, (_, key) => key.includes(`/${FIRST_STREAM_GROUP}/`) && count-- === 0),
    );
    for (const node of nodes) await node.pass(INTERVAL_MS);
    for (const release of releases) await release();
    for (const node of nodes) await node.pass(INTERVAL_MS);
    const newKeys = nodes[0].keys(/\/log\//).filter((key) => !oldKeys.includes(key));
    winners.add(newKeys.map((key) => (key.includes('02-2-') ? 'original' : 'copy')).join(' and ') || 'neither');
    expect(nodes.map(stateOf).join()).toContain("does not match this node's log");
  }
  winners.delete('neither');
  expect([...winners].sort()).toEqual(['copy', 'original']);
});

test("a copy whose ledger differs from the archive's uploads no stream, and does not stop the original", async () => {
  const [original, copy] = await twoCopies(1, MemoryStore, [FIRST_STREAM_GROUP]);
  original.group.append(1);
  for (const node of [original, copy]) await node.pass(INTERVAL_MS);
  copy.groups[1]!.append(2, { count: 3 });
  await copy.pass(INTERVAL_MS, 2);
  original.groups[1]!.append(1);
  await original.pass(INTERVAL_MS);
  expect([await archivedEnds(original), stateOf(original)]).toEqual([[2, 2], 'running']);
});
