/** The decisions of one node's comparison with the archive. concurrent-copy.test.ts lets two whole archivers race. */
import { Archive } from '../../src/archive/archive';
import { ArchiveUnavailableError, UnknownHistoryError } from '../../src/archive/archive-error';
import { ArchivedLog } from '../../src/archive/archived-log';
import { type ArchivedEnd, HistoryCheck } from '../../src/archive/history-check';
import { type GroupRuntime } from '../../src/group/group-runtime';
import { ReplicaError } from '../../src/raft/replica/errors';
import { type ScriptedGroup } from './archiving-node';
import { MemoryFolder, MemoryStore } from './memory-store';
import { groupWith, uploaderOf } from './scripted-uploads';

const MISMATCH = "does not match this node's log";
const hashOf = ({ end }: ScriptedGroup): string => end.hash.toString('hex');

/** A node of a ledger with two partitions. */
function nodeWith(groups: ScriptedGroup[], store = new MemoryStore()) {
  const archive = new Archive(store, 'memory/', undefined);
  const logs = [0, 1].map((id) => new ArchivedLog(archive, 'a'.repeat(32), id));
  const peers = { matchingPartitions: [] as number[] };
  const clock = { ms: 100 };
  const options = {
    logs,
    groups: () => groups as unknown as GroupRuntime[],
    askPeers: jest.fn(async (_ends: readonly ArchivedEnd[]) => peers),
    tellPeers: jest.fn(),
    onStored: jest.fn(),
    now: () => clock.ms,
  };
  const check = new HistoryCheck(options);
  const limitOf = async (group: ScriptedGroup, atLeast = 0) =>
    (await check.limitFor(group as unknown as GroupRuntime, ({ index }) => index >= atLeast)).index;
  const upload = async (group: ScriptedGroup) => {
    const log = new ArchivedLog(archive, 'a'.repeat(32), group.id);
    for await (const index of uploaderOf(log, group).uploadLog(await log.heads.newest(), group.end.index, 0))
      expect(index).toBe(group.end.index);
  };
  /** The ways in which the last entry of a log can be in the archive. */
  const put = {
    head: upload,
    intent: (group: ScriptedGroup) => logs[group.id]!.intents.write({ index: group.end.index, hash: hashOf(group) }),
    object: async (group: ScriptedGroup) => {
      await upload(group);
      for (const key of store.objects.keys()) if (key.includes(`/${group.id}/head`)) store.objects.delete(key);
    },
  };
  const intents = () =>
    [...store.objects.keys()].flatMap((key) => /(\d)\/intents\/0*(\d+)/.exec(key)?.slice(1).join(':') ?? []).sort();
  return { ...options, clock, check, store, peers, limitOf, put, intents };
}

describe.each(['head', 'object', 'intent'] as const)('if entry 3 of partition 1 is in an archived %s', (form) => {
  async function compared(...groups: ScriptedGroup[]) {
    const node = nodeWith([groupWith(0, 1), ...groups]);
    await node.put[form](groupWith(1, 3));
    return node;
  }

  test.each([3, 4, 5])('the same history with %i entries passes alone, even after retention', async (count) => {
    const { check, askPeers } = await compared(Object.assign(groupWith(1, count), { firstIndex: Math.min(count, 4) }));
    await check.run();
    expect([check.hasPassed, askPeers.mock.calls]).toEqual([true, []]);
  });

  test.each([
    [2, 1],
    [3, 2],
    [4, 2],
  ])('%i entries of term %i are refused', async (count, term) => {
    const { check, intents } = await compared(groupWith(1, count, term));
    await expect(check.run()).rejects.toThrow(form === 'intent' ? 'has begun to upload' : 'was set back');
    const stored = intents();
    await expect(check.run()).rejects.toThrow(MISMATCH);
    expect([check.hasPassed, intents()]).toEqual([false, form === 'intent' ? stored : []]);
  });

  test('a replica that lacks one entry decides only after it has caught up', async () => {
    for (const term of [1, 2]) {
      const group = groupWith(1, 2);
      const { check } = await compared(group);
      group.replica.linearizable.mockRejectedValueOnce(new ReplicaError('NO_LEADER', 'Nobody answers.'));
      await expect(check.run()).rejects.toThrow(UnknownHistoryError);
      group.replica.linearizable.mockRejectedValueOnce(new Error('unexpected'));
      await expect(check.run()).rejects.toThrow('unexpected');
      group.replica.linearizable.mockImplementationOnce(async () => group.append(1, { term }));
      await (term === 1 ? check.run() : expect(check.run()).rejects.toThrow(MISMATCH));
    }
  });

  test('a replica that cannot read the entry does not pass', async () => {
    const group = groupWith(1, 3);
    group.replica.isLeader = false;
    group.storedEntries = async () => [];
    await expect((await compared(group)).check.run()).rejects.toThrow(UnknownHistoryError);
    expect(group.replica.linearizable).not.toHaveBeenCalled();
  });

  test('a node without the partition needs one answer of a peer about it', async () => {
    const { check, peers, askPeers } = await compared();
    for (peers.matchingPartitions of [[], [0]]) await expect(check.run()).rejects.toThrow('until partition 1');
    for (peers.matchingPartitions of [[1], [], []]) await check.run();
    expect(askPeers).toHaveBeenCalledTimes(3);
  });

  test.each([2, 3])('a peer that stops during the question leaves its confirmation of entry %i', async (index) => {
    const { check, peers, askPeers } = await compared();
    askPeers.mockImplementation(async () => {
      for (const confirmed of [index, 1]) check.addConfirmed(1, confirmed);
      return peers;
    });
    await (index === 3 ? check.run() : expect(check.run()).rejects.toThrow(UnknownHistoryError));
  });
});

test.each([2, 3, 4])('a foreign intent for entry %i is found among matching ones', async (index) => {
  const { check, put } = nodeWith([groupWith(0, 1), groupWith(1, 4)]);
  for (const count of [2, 3, 4]) await put.intent(groupWith(1, count));
  await put.intent(groupWith(1, index, 2));
  for (const _ of ['first', 'retry']) await expect(check.run()).rejects.toThrow(MISMATCH);
});

test('an intent is seen that another history stores while this node stores its own', async () => {
  const { check, put, store } = nodeWith([groupWith(0, 2)]);
  jest.spyOn(store, 'put').mockImplementationOnce(async (key, parts) => {
    await put.intent(groupWith(0, 2, 2));
    await store.put(key, parts);
  });
  await expect(check.run()).rejects.toThrow(MISMATCH);
});

test('of the objects beyond the head, the last intact one counts, and an outage is no damage', async () => {
  const { check, put, store } = nodeWith([groupWith(0, 2)]);
  for (const count of [1, 2, 3, 4]) await put.object(groupWith(0, count));
  const damage = (index: number) =>
    store.objects.set([...store.objects.keys()].filter((key) => key.includes('/log/'))[index - 1]!, Buffer.alloc(0));
  await expect(check.run()).rejects.toThrow('ends with entry 4');
  damage(4);
  await expect(check.run()).rejects.toThrow('ends with entry 3');
  damage(3);
  const get = jest.spyOn(store, 'get').mockImplementation(async (key) => {
    if (key.includes('/log/')) throw new ArchiveUnavailableError('The store is down.');
    return undefined;
  });
  await expect(check.run()).rejects.toThrow('is down');
  get.mockRestore();
  await check.run();
});

test.each([
  [MemoryStore, true, true],
  [MemoryFolder, false, true],
  [MemoryFolder, true, false],
])('in a %p (compared before: %s), the log is listed: %s', async (Store, ran, lists) => {
  const { check, put, intents } = nodeWith([groupWith(0, 2)], new Store());
  check.addConfirmed(0, 1);
  if (ran) await check.run();
  await put.object(groupWith(0, 2, 2));
  await put.intent(groupWith(0, 2, 2));
  const stored = intents();
  await expect(check.run()).rejects.toThrow(lists ? 'was set back' : 'has begun to upload');
  expect(intents()).toEqual(stored);
});

test('a limit covers only what was applied before the comparison, and a failed comparison withdraws it', async () => {
  const group = groupWith(0, 2);
  const { check, limitOf, put, intents, onStored } = nodeWith([group]);
  const running = check.run();
  group.append(1);
  expect(await Promise.all([limitOf(group), limitOf(group, 3), running])).toEqual([2, 3, undefined]);
  expect([await limitOf(group), intents(), onStored.mock.calls.length]).toEqual([3, ['0:2', '0:3'], 2]);
  await put.head(groupWith(0, 3, 2));
  await expect(check.run()).rejects.toThrow(MISMATCH);
  await expect(limitOf(group)).rejects.toThrow(MISMATCH);
});

test('an intent precedes the upload of each partition, but a follower stores one only when it uploads', async () => {
  const groups = [groupWith(0, 2), groupWith(1, 3), groupWith(2, 4)];
  groups[1]!.replica.isLeader = false;
  const { check, limitOf, intents } = nodeWith(groups);
  expect([await limitOf(groups[2]!), intents()]).toEqual([4, []]);
  expect([await limitOf(groups[0]!), intents()]).toEqual([2, ['0:2']]);
  check.addConfirmed(0, 2);
  expect([await limitOf(groups[1]!), intents()]).toEqual([3, ['0:2', '1:3']]);
  await check.run();
  expect(intents()).toHaveLength(2);
});

test('a partition that is closed before or during the comparison gets no limit', async () => {
  const group = groupWith(0, 2);
  const groups = [group];
  const { limitOf } = nodeWith(groups);
  const limit = limitOf(group);
  groups.pop();
  await expect(limit).rejects.toThrow('cannot read entry 2');
  await expect(limitOf(group)).rejects.toThrow('was closed');
});

test('a peer is told only of entries that are applied and readable', async () => {
  const groups = [0, 1, 2, 3].map((id) => groupWith(id, 3));
  const ends = groups.map((group) => ({ partition: group.id, index: 3, hash: hashOf(group) }));
  groups[0]!.firstIndex = 4;
  groups[2]!.replica.appliedIndex = 2;
  ends.push({ partition: 2, index: 3, hash: hashOf(groupWith(2, 1)) });
  expect(await nodeWith(groups.slice(0, 3)).check.matchingPartitions(ends)).toEqual([1]);
});

test('a comparison reads no object twice, and lists the intents only after it has stored one', async () => {
  const group = groupWith(0, 2);
  const { check, put, store } = nodeWith([group]);
  await put.head(group);
  const get = jest.spyOn(store, 'get');
  const list = jest.spyOn(store, 'list');
  for (const count of [0, 1, 1]) {
    group.append(count);
    await check.run();
  }
  expect(get.mock.calls.filter(([key]) => !key.includes('head'))).toEqual([]);
  expect(list.mock.calls.filter(([folder]) => folder.endsWith('/0/intents/'))).toHaveLength(2);
});

test('pruning keeps the intents of unfinished uploads, and 64 earlier ones', async () => {
  const { logs, intents } = nodeWith([]);
  for (let index = 10; index < 80; index++) await logs[0]!.intents.write({ index, hash: '00' });
  await logs[0]!.intents.prune(76);
  expect(intents()).toEqual(Array.from({ length: 68 }, (_, at) => `0:${at + 12}`));
});

test('one answer confirms two partitions, whose ends are not compared again', async () => {
  const { check, put, peers, tellPeers } = nodeWith([]);
  check.addConfirmed(2, 1);
  await check.tellPeers();
  for (const id of [0, 1]) await put.head(groupWith(id, 2 + id));
  peers.matchingPartitions = [0, 1];
  await check.run();
  await check.tellPeers();
  const compare = jest.spyOn(check, 'matchingPartitions');
  await check.run();
  expect([tellPeers.mock.calls, compare.mock.calls]).toEqual([[[[2, 3]]], [[[]]]]);
});

test('no peer is asked about an end that is confirmed while the archive is read', async () => {
  const { check, put, askPeers } = nodeWith([]);
  await put.head(groupWith(1, 3));
  const running = check.run();
  check.addConfirmed(1, 3);
  await running;
  expect(askPeers).not.toHaveBeenCalled();
});

test.each(['log', 'intents'])('a slow listing of the %s pauses early uploads for ten times as long', async (name) => {
  const { check, store, clock } = nodeWith([groupWith(0, 2)]);
  jest.spyOn(store, 'list').mockImplementation(async (folder) => {
    if (folder.endsWith(`/0/${name}/`)) clock.ms = 102;
    return [];
  });
  await check.run();
  for (clock.ms of [121, 122]) expect(check.isPaused(0)).toBe(clock.ms === 121);
});
