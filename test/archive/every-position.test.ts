/** Reads, restores and expiries at every position of an archive agree with the log that was archived. */
import { randomBytes } from 'node:crypto';
import { basename } from 'node:path';
import { Archive } from '../../src/archive/archive';
import { ArchiveError, MissingKeyError, returnObjectError } from '../../src/archive/archive-error';
import { ArchiveKeys } from '../../src/archive/archive-keys';
import { ArchivedHistory } from '../../src/archive/archived-history';
import { parseLogObjectName } from '../../src/archive/log-object';
import { type RestoreLimit } from '../../src/archive/restore-point';
import { chooseCluster, planRestore, RestoreSource } from '../../src/archive/restore-source';
import { expire, planExpiry } from '../../src/archive/snapshot-expiry';
import { verifyArchive } from '../../src/archive/verify-archive';
import { withWholeLog } from '../../src/archive/whole-log-source';
import { Keyring } from '../../src/discovery/keyring';
import { BatchKind, readHeader } from '../../src/log/batch';
import { type BackupSource } from '../../src/raft/backup';
import { ArchivingNode, INTERVAL_MS, ScriptedGroup } from './archiving-node';

const hashesOf = (batches: readonly Buffer[]): string[] =>
  batches.map((batch) => readHeader(batch).hash.toString('hex'));

async function entriesOf(source: BackupSource): Promise<string[]> {
  const hashes: string[] = [];
  for await (const { batches } of source.entries()) hashes.push(...hashesOf(batches));
  return hashes;
}

async function sourceOf({ archive, clusterId }: ArchivingNode, until?: RestoreLimit): Promise<RestoreSource> {
  const plan = await planRestore(archive, clusterId, until);
  expect(plan[0].warning).toBeUndefined();
  return new RestoreSource(plan);
}

/** Returns a cluster that was restored after the entry at `index`, and shares the archive of its original. */
async function restoredAt(index: number): Promise<ArchivingNode> {
  const [original, group] = [await ArchivingNode.withHistory(), new ScriptedGroup()];
  group.append(index - 1);
  group.takeSnapshot();
  group.firstIndex = index + 1;
  group.append(1, { kind: BatchKind.Configuration, term: 2, count: 0 });
  const node = new ArchivingNode([group], original.store, 'b'.repeat(32));
  for (let round = 0; round < 4; round++) {
    group.append(2);
    if (round > 0) group.takeSnapshot();
    await node.pass(INTERVAL_MS, 2);
  }
  return node;
}

test('a restore has exactly the entries before its time or offset, and starts from the newest snapshot among them', async () => {
  const node = await ArchivingNode.withHistory();
  for (let kept = 1; kept <= 13; kept++) {
    const times = [kept * 1_000 + 1, Math.min((kept + 1) * 1_000, 13_500)].map((time) => ({ time }));
    const offsets = kept < 13 ? [0, 1].map((record) => ({ partition: 0, offset: 2 * kept + record })) : [undefined];
    for (const until of [...times, ...offsets]) {
      const [source, base] = [await sourceOf(node, until), [10, 7, 4, 0].find((index) => index <= kept)!];
      const files: string[] = [];
      for await (const part of source.snapshot()) files.push(part.toString());
      expect(files).toEqual(base > 0 ? [String.fromCharCode(base), 'run'] : []);
      expect([await entriesOf(source), source.header.nextOffset, await source.next()]).toEqual([
        hashesOf(node.group.batches.slice(base, kept)),
        2 * kept,
        undefined,
      ]);
    }
  }
  await expect(sourceOf(node, { time: 13_501 })).rejects.toThrow('archived only until 1970-01-01T00:00:00.013500Z');
  await expect(sourceOf(node, { partition: 0, offset: 0 })).rejects.toThrow('has no state to start from');
  await expect(sourceOf(node, { partition: 0, offset: 26 })).rejects.toThrow('0 to 25, but not 26');
  await expect(sourceOf(node, { partition: 1, offset: 0 })).rejects.toThrow('no partition 1');
});

test.each([4, 7, 10])('a restore warns of the lost snapshot %i only if it would have used it', async (lost) => {
  const node = await ArchivingNode.withHistory();
  node.store.objects.delete(node.keys(new RegExp(`snapshots/0+${lost}`))[0]!);
  expect(await node.damage()).toHaveLength(1);
  for (let kept = 1; kept < 13; kept++) {
    const [{ warning }] = await planRestore(node.archive, node.clusterId, { time: kept * 1_000 + 1 });
    expect([kept, warning !== undefined]).toEqual([kept, kept >= lost && kept < lost + 3]);
  }
});

describe.each([1, 6, 13])('a cluster that was restored after entry %i', (point) => {
  test('reads every entry and offset of its own history, in both directions', async () => {
    const node = await restoredAt(point);
    const { batches, end } = node.group;
    const { history } = node.archiver.opener(0)(() => end);
    for (const batch of [...batches, ...batches.toReversed()]) {
      const { index, baseOffset, count } = readHeader(batch);
      for (let i = 0; i < count; i++) expect(await history.indexOfOffset(baseOffset + i)).toBe(index);
      for (const maxBytes of [0, batch.length, Infinity]) {
        const read = (await history.batches(index, maxBytes)).map((entry) => entry.batch);
        expect(hashesOf(read)).toEqual(
          hashesOf(batches.slice(index - 1).slice(0, maxBytes === Infinity ? read.length : 1)),
        );
      }
    }
    expect(await entriesOf(withWholeLog(await sourceOf(node), node.archive))).toEqual(hashesOf(batches));
    await expect(chooseCluster(node.archive, undefined)).rejects.toThrow('holds several clusters');
    expect(await chooseCluster(node.archive, node.clusterId)).toBe(node.clusterId);
    const observer = { onDamage: jest.fn(), onNote: jest.fn(), onProgress: jest.fn() };
    expect(await verifyArchive(node.archive, node.clusterId, observer)).toEqual([
      {
        group: 0,
        objects: 4,
        snapshots: 4,
        firstIndex: point + 1,
        lastIndex: end.index,
        nextOffset: end.nextOffset,
        from: point * 1_000,
        until: end.time + 500,
      },
    ]);
    expect([observer.onDamage.mock.calls, observer.onNote.mock.calls]).toEqual([[], []]);
    expect(observer.onProgress).toHaveBeenCalledWith(end.index, end.index, 'group 0');
  });

  test("needs exactly those of its original's objects that precede the restore", async () => {
    const node = await restoredAt(point);
    for (const [i, key] of node.keys(/^a.*log\//).entries()) {
      const content = node.store.objects.get(key)!;
      node.store.objects.delete(key);
      expect([key, (await node.damage()).length > 0]).toEqual([key, [1, 5, 8, 11][i]! <= point]);
      node.store.objects.set(key, content);
    }
    for (const key of node.keys(/^a/)) node.store.objects.delete(key);
    const { history } = node.archiver.opener(0)(() => node.group.end);
    expect([await history.batches(point, 1), await history.indexOfOffset(0), history.firstOffset]).toEqual([
      [],
      undefined,
      2 * point,
    ]);
    expect(await node.damage()).toEqual([expect.stringContaining('Put back the folder')]);
    await expect(entriesOf(withWholeLog(await sourceOf(node), node.archive))).rejects.toThrow('entry 1 is missing');
  });
});

test.each([0, 6])(
  'an expiry at any time keeps every restore point of a log that begins after entry %i',
  async (base) => {
    const node = await (base > 0 ? restoredAt(base) : ArchivingNode.withHistory());
    const indexes = (pattern: RegExp): number[] =>
      node
        .keys(pattern)
        .map((key) => Number(pattern.exec(key)![1]))
        .sort((a, b) => a - b);
    const [manifests, files] = ['snapshots', 'files'].map((folder) => new RegExp(`${node.log.folder}${folder}/(\\d+)`));
    const all = indexes(manifests!);
    for (let before = base + 1; before <= node.group.end.index + 1; before++) {
      await expire(await planExpiry(node.log, before * 1_000));
      const kept = all.filter((index, i) => index === base || (all[i + 1] ?? Infinity) >= before);
      expect([indexes(manifests!), indexes(files!), await node.damage()]).toEqual([kept, kept, []]);
    }
    expect(node.keys(new RegExp(`${node.log.folder}heads`))).toHaveLength(3);
    for (let index = base + 1; index <= node.group.end.index; index++)
      expect((await sourceOf(node, { time: index * 1_000 + 1 })).header.lastIndex).toBe(index);
  },
);

test('nothing expires while an object is missing that would have to take its place', async () => {
  const node = await ArchivingNode.withHistory();
  for (const key of node.keys(/log\/0+(4|7|10)|files\/(run|10)/)) {
    const content = node.store.objects.get(key)!;
    node.store.objects.delete(key);
    await expect(planExpiry(node.log, Infinity)).rejects.toThrow('is missing');
    node.store.objects.set(key, content);
  }
});

test('a failed read is shown until the same read succeeds, or for five minutes', async () => {
  for (const isRepeated of [true, false]) {
    const node = await ArchivingNode.withHistory();
    const { history } = node.archiver.opener(0)(() => node.group.end);
    node.store.objects.delete(node.keys(/log\//)[0]!);
    for (const _ of [1, 2]) await expect(history.batches(1, 1)).rejects.toThrow('is missing');
    expect(node.events.warn).toHaveBeenCalledTimes(1);
    await history.batches(13, 1);
    await node.pass(299_999);
    expect(node.archiver.status().state).toContain('entry 1 of group 0 could not be read');
    await (isRepeated ? history.batches(1, 1) : node.pass(1));
    expect(node.archiver.status().state).toBe('running');
  }
});

test('a check reports each object of another history, although its checksum is right', async () => {
  const [node, other] = [await ArchivingNode.withHistory(), new ArchivingNode()];
  for (let round = 0; round < 4; round++) {
    other.group.append(3, { term: 2 });
    if (round < 3) other.group.takeSnapshot();
    await other.pass(INTERVAL_MS, 2);
  }
  await other.log.heads.newest();
  await other.log.heads.writeCopy();
  for (const key of node.keys(/log\/|snapshots\/|head$/)) {
    const content = node.store.objects.get(key)!;
    node.store.objects.set(key, other.store.objects.get(key)!);
    expect((await node.damage()).join()).toContain(
      key.includes('log/') ? 'does not continue' : 'differs from that in the',
    );
    node.store.objects.set(key, content);
  }
});

test('one encrypted object among plain ones is damage, but an encrypted archive only lacks its key', async () => {
  const node = await ArchivingNode.withHistory();
  const encrypted = new Archive(
    node.store,
    'memory/',
    new ArchiveKeys(Keyring.parse(randomBytes(32).toString('base64'))),
  );
  for (const [i, key] of node.keys(/log\/|files\/|identity\/|head$/).entries()) {
    await encrypted.write(key, [await node.archive.read(key)]);
    expect(await node.damage()).toHaveLength(i + 1);
  }
  for (const key of node.keys(/heads\/|snapshots\//)) await encrypted.write(key, [await node.archive.read(key)]);
  await expect(node.damage()).rejects.toThrow(MissingKeyError);
  expect(await node.damage(encrypted)).toEqual([]);
});

test('without any one log object, each read and restore is either right or names what is missing', async () => {
  const node = await ArchivingNode.withHistory();
  for (const key of node.keys(/log\//)) {
    const [content, history] = [node.store.objects.get(key)!, new ArchivedHistory(node.log, () => node.group.end)];
    const { firstIndex, lastIndex } = parseLogObjectName(basename(key))!;
    node.store.objects.delete(key);
    for (let index = 2; index <= 13; index++) {
      const answerUnless = (isLost: boolean, answer: number): unknown => (isLost ? expect.any(ArchiveError) : answer);
      const found = await history.indexOfOffset(2 * index - 1).catch(returnObjectError);
      expect(found).toEqual(answerUnless(index >= firstIndex && index <= lastIndex, index));
      const end = await sourceOf(node, { time: index * 1_000 }).then(
        ({ header }) => header.lastIndex,
        returnObjectError,
      );
      expect(end).toEqual(answerUnless(index >= firstIndex && index <= lastIndex + 1, index - 1));
    }
    node.store.objects.set(key, content);
  }
});
