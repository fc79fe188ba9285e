/** When an archiver uploads, what it reports, and how it replaces each object that the archive can lose. */
import { ArchiveUnavailableError } from '../../src/archive/archive-error';
import { LOG_OBJECT_BYTES } from '../../src/archive/group-uploader';
import { FIRST_STREAM_GROUP } from '../../src/ledger/metadata/catalog-table';
import { ArchivingNode, INTERVAL_MS, ScriptedGroup, WEEK_MS } from './archiving-node';

const OUTAGE = new ArchiveUnavailableError('The store is down.');
const IDS = [0, 1, FIRST_STREAM_GROUP];
const groupsOf = (ids: number[]): ScriptedGroup[] => ids.map((id) => new ScriptedGroup(id));
const stateOf = ({ archiver }: ArchivingNode): string => archiver.status().state;

test('a leader uploads once in each interval, and only an idle stream gets no new head', async () => {
  const node = new ArchivingNode(groupsOf(IDS));
  const put = jest.spyOn(node.store, 'put');
  await node.pass(0);
  for (let index = 1; index < 4; index++) {
    for (const group of node.groups) group.append(1);
    await node.pass(INTERVAL_MS - 1);
    expect(node.groups.map((group) => node.archivedIndex(group))).toEqual(IDS.map(() => index));
    expect(node.archiver.status().lagMs).toBe(INTERVAL_MS - 1);
    await node.pass(1);
    expect(node.groups.map((group) => node.archivedIndex(group))).toEqual(IDS.map(() => index + 1));
  }
  await node.pass(INTERVAL_MS, 2);
  expect(IDS.map((id) => node.keys(new RegExp(`/${id}/heads/`)).length)).toEqual([6, 6, 4]);
  expect(node.group.replica.linearizable).toHaveBeenCalledTimes(6);
  expect(await node.log.heads.newest()).toMatchObject({ completeUntil: node.group.end.time + 500 });
  const stored = Buffer.concat(put.mock.calls.flatMap(([key, parts]) => (key.includes('identity') ? [] : parts)));
  expect(node.archiver.status()).toEqual({ state: 'running', lagMs: 0, storedBytes: stored.length, failures: 0 });
  expect([node.events.warn.mock.calls, node.events.info.mock.calls]).toEqual([[], []]);
});

test('a snapshot and a full object do not wait for the interval, and nothing is uploaded twice', async () => {
  const node = await ArchivingNode.withHistory();
  const put = jest.spyOn(node.store, 'put');
  node.group.append(1);
  node.group.takeSnapshot();
  await node.pass(0);
  expect([node.archivedIndex(), node.keys(/snapshots/).length, node.group.openReaders]).toEqual([14, 4, 0]);
  node.group.append(1, { payload: Buffer.alloc(LOG_OBJECT_BYTES) });
  node.group.append(2);
  await node.pass(0);
  const heads = await Promise.all((await node.log.heads.usedKeys()).map((key) => node.log.heads.find(key)));
  expect(heads.map((head) => head?.completeUntil)).toEqual([17_500, 16_000, 14_500]);
  expect(put.mock.calls.flatMap(([key]) => /(log|files|snapshots)\//.exec(key)?.[1] ?? []).sort()).toEqual([
    'files',
    'log',
    'log',
    'log',
    'snapshots',
  ]);
  expect(node.group.attachments.checkChecksums).toHaveBeenCalledTimes(1);
});

test.each([false, true])(
  'a running follower writes nothing, and reads only the heads that it needs (retention: %s)',
  async (hasRetention) => {
    const leader = new ArchivingNode(groupsOf(IDS));
    await leader.pass(0);
    const node = new ArchivingNode(groupsOf(IDS), leader.store, undefined, hasRetention);
    node.group.quarantine.reason = 'diverged';
    for (const group of node.groups.slice(1)) group.replica.isLeader = false;
    const [put, get] = [jest.spyOn(node.store, 'put'), jest.spyOn(node.store, 'get')];
    await node.pass(0);
    expect(node.groups.map((group) => node.archivedIndex(group))).toEqual([1, 0, 0]);
    for (const group of node.groups) group.append(2);
    await node.pass(0);
    expect(node.groups.map((group) => node.archivedIndex(group))).toEqual([1, Number(hasRetention), 1]);
    get.mockClear();
    const list = jest.spyOn(node.store, 'list');
    await node.pass(INTERVAL_MS - 1);
    expect([get.mock.calls, list.mock.calls]).toEqual([[], []]);
    await node.pass(1);
    expect(list).toHaveBeenCalledWith(`${node.log.folder}heads/`, '', 1);
    expect([put.mock.calls, node.archiver.status().lagMs]).toEqual([[], 0]);
  },
);

test('a stop uploads the rest of every log, and nothing is written afterwards', async () => {
  const node = new ArchivingNode(groupsOf([0, 1, 2, 3, 4, FIRST_STREAM_GROUP]));
  await node.pass(1_500, 3);
  const close = jest.spyOn(node.store, 'close');
  for (const group of node.groups) group.append(1);
  await node.archiver.beginStop();
  expect(node.groups.map((group) => node.archivedIndex(group))).toEqual([2, 2, 2, 2, 2, 1]);
  for (const group of node.groups) group.append(1);
  await node.archiver.stop();
  node.group.append(1);
  await node.pass(INTERVAL_MS);
  expect(node.groups.map((group) => node.archivedIndex(group))).toEqual(node.groups.map(() => 3));
  expect(await node.log.heads.find(node.log.heads.copyKey)).toMatchObject({ last: { index: 3 } });
  expect([close.mock.calls.length, node.events.warn.mock.calls]).toEqual([1, []]);
});

test.each(['put', 'get', 'list'] as const)(
  'an outage of %s is logged once, retried after a pause, and shown until it ends',
  async (method) => {
    const node = await ArchivingNode.withHistory();
    const requests = jest.spyOn(node.store, method).mockRejectedValue(OUTAGE);
    node.group.append(1);
    await node.pass(100 * INTERVAL_MS);
    const [{ failures }, warnings] = [node.archiver.status(), node.events.warn.mock.calls.length];
    expect([stateOf(node), warnings]).toEqual([`failing: ${OUTAGE.message}`, failures]);
    await node.pass(4_999);
    expect(node.archiver.status().failures).toBe(failures);
    await node.pass(1);
    expect([node.archiver.status().failures, node.events.warn.mock.calls.length]).toEqual([2 * failures, warnings]);
    requests.mockRestore();
    await node.pass(5_000);
    expect([stateOf(node), node.archivedIndex(), node.events.info.mock.calls.length]).toEqual([
      'running',
      14,
      warnings,
    ]);
  },
);

test('a store that hangs and an archive that nobody begins are reported after their time limits', async () => {
  const node = new ArchivingNode();
  node.group.replica.isLeader = false;
  await node.pass(59_500);
  expect(stateOf(node)).toBe('running');
  await node.pass(500);
  expect(stateOf(node)).toContain('No leader has begun');
  node.group.replica.isLeader = true;
  await node.pass(INTERVAL_MS);
  jest.spyOn(node.store, 'get').mockReturnValue(new Promise(() => undefined));
  node.group.append(1);
  await node.pass(29_999, 2);
  expect(stateOf(node)).toBe('running');
  await node.pass(1);
  expect(stateOf(node)).toContain('does not answer');
});

test.each(['lost', 'damaged'])(
  'every %s object that a restore needs is reported, and uploaded again',
  async (fault) => {
    const needed =
      fault === 'lost' ? /log\/|files\/(run|10)|snapshots\/0+10/ : /log\/0+13|files\/(run|10)|snapshots\/0+10/;
    for (const key of (await ArchivingNode.withHistory()).keys(needed)) {
      const node = await ArchivingNode.withHistory();
      const content = node.store.objects.get(key)!;
      if (fault === 'lost') node.store.objects.delete(key);
      else node.store.objects.set(key, content.subarray(0, -1));
      expect(await node.damage()).toEqual([expect.stringContaining(key.split('-')[0]!)]);
      await node.pass(fault === 'lost' ? 10 * INTERVAL_MS : WEEK_MS, 2);
      expect([key, node.store.objects.get(key)?.equals(content), stateOf(node)]).toEqual([key, true, 'running']);
      const put = jest.spyOn(node.store, 'put');
      await node.pass(WEEK_MS, 2);
      expect(put.mock.calls.filter(([written]) => !written.includes('head'))).toEqual([]);
    }
  },
);

test('a check that needs several rounds finds every fault, also the next time', async () => {
  const node = new ArchivingNode();
  for (let i = 0; i < 10; i++) {
    node.group.append(1);
    await node.pass(INTERVAL_MS);
  }
  for (const _ of ['first', 'second']) {
    for (const key of node.keys(/log\//)) node.store.objects.set(key, Buffer.alloc(0));
    await node.pass(INTERVAL_MS, 12);
    expect(await node.damage()).toHaveLength(10);
    await node.pass(WEEK_MS);
    expect(await node.damage()).toHaveLength(6);
    await node.pass(INTERVAL_MS, 2);
    expect(await node.damage()).toEqual([]);
  }
  expect(node.events.warn).toHaveBeenCalledTimes(20);
});

test.each([
  [/log\/0+7/, 'could not be uploaded again'],
  [/files\/run/, 'could not be uploaded again'],
  [/files\/10/, 'replaces it with its next snapshot'],
  [/\/0\//, 'is gone'],
  [/identity/, "is not this cluster's archive"],
])('the loss of %s, which no node can replace, is shown until it is put back', async (pattern, advice) => {
  const node = await ArchivingNode.withHistory();
  const objects = new Map(node.store.objects);
  node.group.firstIndex = 11;
  node.group.snapshots.newest = undefined;
  node.group.attachments.checkChecksums.mockRejectedValue(new Error('The run is gone.'));
  for (const key of node.keys(pattern)) node.store.objects.delete(key);
  await node.pass(20 * INTERVAL_MS, 2);
  expect(stateOf(node)).toContain(advice);
  for (const [key, content] of objects) node.store.objects.set(key, content);
  node.group.attachments.checkChecksums.mockReset();
  node.group.takeSnapshot();
  await node.pass(10 * INTERVAL_MS, 2);
  expect([stateOf(node), await node.damage()]).toEqual(['running', []]);
});

test.each(IDS)('the lost folder of group %i is uploaded again', async (id) => {
  const [node, pattern] = [new ArchivingNode(groupsOf(IDS)), new RegExp(`/${id}/(log|files|snapshots)`)];
  for (const group of node.groups) group.takeSnapshot();
  await node.pass(INTERVAL_MS, 4);
  const keys = node.keys(pattern);
  for (const key of node.keys(new RegExp(`/${id}/`))) node.store.objects.delete(key);
  await node.pass(WEEK_MS, 3);
  expect([node.keys(pattern), keys.length, await node.damage()]).toEqual([keys, 4, []]);
});

test.each([11, 12, 13])('a leader with %i other entries writes nothing to the archive', async (count) => {
  const node = new ArchivingNode(undefined, (await ArchivingNode.withHistory()).store);
  const put = jest.spyOn(node.store, 'put');
  node.group.append(count, { term: 2 });
  node.group.takeSnapshot();
  await node.pass(INTERVAL_MS, 2);
  expect([stateOf(node), put.mock.calls]).toEqual([expect.stringContaining("does not match this node's log"), []]);
  // Retention on a follower must not take the other history for a copy of its own log.
  node.group.replica.isLeader = false;
  await node.pass(INTERVAL_MS);
  expect([stateOf(node), node.archivedIndex()]).toEqual([expect.stringContaining('does not match'), 0]);
});
