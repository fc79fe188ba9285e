/** Counts the requests and listed names of each use of an archive, at two ages that are ten times apart. */
import { ArchiveUnavailableError } from '../../src/archive/archive-error';
import { ArchivedHistory } from '../../src/archive/archived-history';
import { planRestore, RestoreSource } from '../../src/archive/restore-source';
import { expire, planExpiry } from '../../src/archive/snapshot-expiry';
import { SortedNames } from '../../src/archive/store/sorted-names';
import { ArchivingNode, INTERVAL_MS, ScriptedGroup } from './archiving-node';
import { MemoryFolder, MemoryStore } from './memory-store';

const AGES = [110, 1_100];

async function costOf({ store, archive }: ArchivingNode, work: () => Promise<unknown>) {
  const cost = { requests: 0, listings: 0, names: 0 };
  const list = store.list.bind(store);
  jest.spyOn(store, 'list').mockImplementation(async (folder, after, limit) => {
    const names = await list(folder, after, limit);
    cost.listings++;
    cost.names += (archive.isFolder ? await list(folder, '', Infinity) : names).length;
    return names;
  });
  const others = (['get', 'put', 'delete', 'folders'] as const).map((method) => jest.spyOn(store, method));
  await work();
  cost.requests = others.reduce((sum, { mock }) => sum + mock.calls.length, cost.listings);
  jest.restoreAllMocks();
  return cost;
}

async function upload(node: ArchivingNode, times = 1): Promise<void> {
  for (let i = 0; i < times; i++) {
    node.group.append(1);
    await node.pass(INTERVAL_MS);
  }
  expect(node.archivedIndex()).toBe(node.group.end.index);
}

const USES: Record<string, (node: ArchivingNode) => Promise<unknown>> = {
  async 'a refill'({ log, group }) {
    const history = new ArchivedHistory(log, () => group.end);
    const read: Buffer[] = [];
    while (read.length < group.end.index)
      read.push(...(await history.batches(read.length + 1, 1 << 20)).map(({ batch }) => batch));
    expect(Buffer.concat(read).equals(Buffer.concat(group.batches))).toBe(true);
  },
  async 'two consumers'({ log, group }) {
    const history = new ArchivedHistory(log, () => group.end);
    const half = group.end.index >> 1;
    for (let i = 0; i < half; i++) {
      const found = await Promise.all([i, half + i].map((entry) => history.indexOfOffset(2 * entry)));
      expect(found).toEqual([i + 1, half + i + 1]);
    }
  },
  async 'a restore'({ archive, clusterId, group }) {
    let count = 0;
    for await (const _entry of new RestoreSource(await planRestore(archive, clusterId, undefined)).entries()) count++;
    expect(count).toBe(group.end.index);
  },
  async 'the search for a consistent end'({ log, group }) {
    const find = log.backwardFinder(group.end.index);
    for (let index = group.end.index; index > 1; index--) expect((await find(index)).lastIndex).toBe(index);
  },
  verify: async (node) => expect(await node.damage()).toEqual([]),
  'a start': ({ groups, store }) => new ArchivingNode(groups, store).pass(0, 2),
  expiry: async ({ log }) => expire(await planExpiry(log, 1e15)),
};

describe.each([
  ['bucket', MemoryStore],
  ['folder', MemoryFolder],
])('in a %s', (_, Store) => {
  const nodes: ArchivingNode[] = [];
  beforeAll(async () => {
    for (const age of AGES) {
      nodes.push(new ArchivingNode(undefined, new Store()));
      await upload(nodes.at(-1)!, age);
    }
  }, 300_000);

  test('an upload costs the same at both ages', async () => {
    const cheapest = async (node: ArchivingNode) => {
      // One of two uploads may coincide with a search for lost objects.
      const first = await costOf(node, () => upload(node));
      const second = await costOf(node, () => upload(node));
      return first.names < second.names ? first : second;
    };
    expect(await cheapest(nodes[1]!)).toEqual(await cheapest(nodes[0]!));
  });

  test.each(Object.entries(USES))('the cost of %s is linear', async (_name, use) => {
    const young = await costOf(nodes[0]!, () => use(nodes[0]!));
    const old = await costOf(nodes[1]!, () => use(nodes[1]!));
    expect(old.requests).toBeLessThanOrEqual(11 * young.requests);
    expect(old.names).toBeLessThanOrEqual(25 * young.names);
    expect(old.listings).toBeLessThanOrEqual(young.listings + 10);
  });
});

test('an idle cluster overwrites nothing, and hardly reads', async () => {
  const leader = new ArchivingNode();
  const follower = new ArchivingNode([new ScriptedGroup()], leader.store);
  follower.group.replica.isLeader = false;
  const idle = async (): Promise<void> => {
    for (let i = 0; i < 200; i++) for (const node of [leader, follower]) await node.pass(INTERVAL_MS);
  };
  await idle();
  const copy = leader.store.objects.get(leader.log.heads.copyKey);
  leader.group.replica.logMicros = () => 5_000_000;
  const { requests } = await costOf(leader, idle);
  expect(leader.keys(/heads/)).toHaveLength(400);
  expect(requests - 200).toBeLessThan(150);
  expect(leader.store.objects.get(leader.log.heads.copyKey)).toBe(copy);
  expect(await leader.log.heads.newest()).toMatchObject({ completeUntil: 5_000_000 });
  await upload(leader);
});

test('a bucket without a free version of the copy stays healthy, and followers see its progress', async () => {
  const leader = new ArchivingNode();
  const follower = new ArchivingNode([new ScriptedGroup()], leader.store);
  follower.group.replica.isLeader = false;
  for (const node of [leader, follower]) await node.pass(INTERVAL_MS, 2);
  const put = leader.store.put.bind(leader.store);
  leader.store.put = (key, parts) =>
    key.endsWith('/head') ? Promise.reject(new ArchiveUnavailableError('MaxVersionsExceeded')) : put(key, parts);
  await leader.pass(86_400_000);
  await upload(leader, 5);
  follower.group.append(5);
  await follower.pass(INTERVAL_MS);
  expect([leader.archiver.status().state, follower.archivedIndex()]).toEqual(['running', 6]);
  expect(leader.events.warn).toHaveBeenCalledTimes(1);
});

test.each([0, 1, 8_192, 20_000])('%i names of a folder are sorted', (count) => {
  const names = Array.from({ length: count }, (_, i) => `ä${(i * 7_919) % count}`);
  const sorted = new SortedNames();
  for (const name of names) sorted.add(name);
  expect([...sorted].join()).toBe(names.sort().join());
});
