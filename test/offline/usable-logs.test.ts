/** Entry 8 of partition 0 depends on a record that partition 1 lacks, and the newest log has its snapshot after it. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { withSeenOffsets } from '../../src/ledger/codecs/seen-offsets';
import { encodeRulesVersion } from '../../src/ledger/rules-versions';
import { BatchKind } from '../../src/log/batch';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { DirectorySource } from '../../src/offline/directory-source';
import { NodeFiles } from '../../src/platform/node-files';
import { refusedRecords } from '../group/storage-crash-kit';
import { scratchFolder } from '../raft/stable/scratch-folder';
import { type NextBatch } from '../support/batch-chain';
import { addGroup, smallDirectory } from './small-directory';

const plain = (count: number): NextBatch[] => Array.from({ length: count }, () => refusedRecords(1, 1_000));

function dependingOn(partition: number, nextOffset: number): NextBatch {
  const record = withSeenOffsets(Buffer.alloc(0), [{ partition, nextOffset }]);
  return { count: 1, payload: encodeValues(RecordType.Ledger, [record]) };
}

const LOG = [...plain(7), dependingOn(1, 100), ...plain(1)];

function trim(dataDir: string): void {
  rmSync(join(dataDir, 'groups/0/log/00000000000000000001.log'));
}

async function survivors(olderEntries: number, term = 1): Promise<[string, string]> {
  const [newest, older] = [join(scratchFolder(), 'data'), join(scratchFolder(), 'data')];
  await smallDirectory(newest, [...LOG, { ...refusedRecords(1), term }], 2, 9);
  await addGroup(newest, 1, [...plain(5), dependingOn(0, 7)]);
  trim(newest);
  await smallDirectory(older, LOG.slice(0, olderEntries), 2);
  return [newest, older];
}

async function read([dataDir, ...others]: [string, ...string[]]): Promise<{ ends: unknown[]; notes: string }> {
  const notes: string[] = [];
  const source = await DirectorySource.open(new NodeFiles(), dataDir, ({ what }) => notes.push(what), others);
  return { ends: [source.header.lastIndex, (await source.next())?.header.lastIndex], notes: notes.join(' ') };
}

test.each([
  ['reaches the cut', 9, 1, [7, 6]],
  ['ends before the cut, which moves the other partition back', 6, 1, [6, 5]],
  ['ends in an older term, as far as it is known to be committed', 6, 2, [4, 5]],
])('an older log is used that %s', async (_, entries, term, ends) => {
  const [newest, older] = await survivors(entries, term);
  const expected = { ends, notes: expect.stringContaining(`entries ${ends[0]! + 1} to 10 are left out`) };
  expect([await read([newest, older]), await read([older, newest])]).toEqual([expected, expected]);
});

test('a dependency of a trimmed entry counts too', async () => {
  const log = [{ kind: BatchKind.Version, payload: encodeRulesVersion(5) }, dependingOn(1, 100), ...plain(6)];
  const [trimmed, whole] = [join(scratchFolder(), 'data'), join(scratchFolder(), 'data')];
  for (const dataDir of [trimmed, whole]) await smallDirectory(dataDir, log, 2, 7);
  await addGroup(trimmed, 1, plain(2));
  trim(trimmed);
  await expect(read([trimmed])).rejects.toThrow('its snapshots depend on entries of partition 1');
  expect((await read([trimmed, whole])).ends).toEqual([1, 2]);
});

test('an older log does not replace one that has lost its snapshots', async () => {
  const directories = await survivors(6);
  rmSync(join(directories[0], 'groups/0/snapshots'), { recursive: true });
  await expect(read(directories)).rejects.toThrow('no readable snapshot');
});
