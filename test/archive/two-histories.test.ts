/** A cluster starts from a disk image, after its archive has received later entries of partition 1. */
import { Archive } from '../../src/archive/archive';
import { ArchivedHeads } from '../../src/archive/archived-heads';
import { planRestore } from '../../src/archive/restore-source';
import { printArchiveCheck } from '../../src/cli/offline/archive-verify';
import { type Printer } from '../../src/cli/offline/printer';
import { withSeenOffsets } from '../../src/ledger/codecs/seen-offsets';
import { BatchKind } from '../../src/log/batch';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { type NextBatch } from '../support/batch-chain';
import { ArchivingNode, INTERVAL_MS, ScriptedGroup } from './archiving-node';

const RESTART = { term: 2, time: 1_000_000 };
const CLEAN = [true, 'clean'];
const UNCERTAIN = [false, 'UNCERTAIN: it may mix two histories'];

// Only an older release leaves two histories, and its heads do not say that they were checked.
beforeEach(() => {
  const { write } = ArchivedHeads.prototype;
  jest.spyOn(ArchivedHeads.prototype, 'write').mockImplementation(function (this: ArchivedHeads, head) {
    return write.call(this, { ...head, isHistoryChecked: undefined });
  });
});
afterEach(() => jest.restoreAllMocks());

/** Returns whether `verify --from` succeeds, and its last line. */
async function verdictOn({ archive }: ArchivingNode): Promise<[boolean, string | undefined]> {
  jest.spyOn(Archive, 'open').mockResolvedValueOnce(archive);
  const lines: string[] = [];
  const printer = { print: (_: unknown, text: string) => lines.push(...text.split('\n')), progress: () => undefined };
  return [await printArchiveCheck('/archive', {}, printer as unknown as Printer), lines.at(-1)];
}

function dependingOn(partition: number, nextOffset: number): NextBatch {
  const record = withSeenOffsets(Buffer.alloc(0), [{ partition, nextOffset }]);
  return { count: 1, payload: encodeValues(RecordType.Ledger, [record]) };
}

async function original(lastEntry: NextBatch = {}): Promise<ArchivingNode> {
  const groups = [new ScriptedGroup(0), new ScriptedGroup(1)];
  groups[1]!.append(2);
  groups[1]!.append(1, lastEntry);
  const node = new ArchivingNode(groups, undefined, undefined, false, 2);
  await node.pass(INTERVAL_MS, 2);
  return node;
}

test.each([1, 3, 5])('no partition uploads if one that another node leads has %i other entries', async (count) => {
  const { store } = await original();
  const put = jest.spyOn(store, 'put');
  const groups = [new ScriptedGroup(0), new ScriptedGroup(1)];
  for (const group of groups) group.append(count, { term: 2 });
  groups[1]!.replica.isLeader = false;
  const node = new ArchivingNode(groups, store, undefined, false, 2);
  await node.pass(INTERVAL_MS, 2);
  expect(node.archiver.status().state).toContain('/1/head does not match');
  await node.archiver.beginStop();
  await node.archiver.stop();
  expect(put).not.toHaveBeenCalled();
});

test('a node that lacks a partition waits until its peers answer', async () => {
  const node = new ArchivingNode(undefined, (await original()).store, undefined, false, 2);
  await node.pass(INTERVAL_MS, 8);
  expect([node.archiver.status().state, node.archivedIndex()]).toEqual([expect.stringContaining('partition 1'), 0]);
  node.peerAnswers = { matchingPartitions: [1] };
  await node.pass(INTERVAL_MS);
  expect([node.archiver.status().state, node.archivedIndex()]).toEqual(['running', 1]);
});

test.each([true, false])('a running node finds later heads; its partition 1 differs: %s', async (differs) => {
  const resumed = await original();
  const groups = [new ScriptedGroup(0), new ScriptedGroup(1)];
  for (const count of [2, 1, 1]) groups[1]!.append(count);
  groups[0]!.replica.logMicros = () => 5_000_000;
  await new ArchivingNode(groups, resumed.store, undefined, false, 2).pass(INTERVAL_MS, 3);
  resumed.groups[1]!.append(1, differs ? { count: 3 } : {});
  resumed.groups[1]!.replica.isLeader = false;
  resumed.group.append(1, dependingOn(1, 9));
  await resumed.pass(INTERVAL_MS, 2);
  expect(resumed.archiver.status().state).toContain(differs ? '/1/head does not match' : 'running');
  await resumed.archiver.beginStop();
  await resumed.archiver.stop();
  expect((await resumed.log.heads.newest())?.last.index).toBe(differs ? 1 : 2);
});

async function continuedInPartition0(
  oldEntry: NextBatch,
  newEntry: NextBatch,
  isEarlyElection = false,
): Promise<ArchivingNode> {
  const node = await original(oldEntry);
  node.groups[1]!.replica.isLeader = false;
  node.group.append(1, {
    kind: BatchKind.NoOp,
    count: 0,
    payload: Buffer.alloc(0),
    term: newEntry.term ?? 2,
    time: node.group.end.time + 1,
  });
  if (isEarlyElection) await node.pass(INTERVAL_MS);
  node.group.append(1, { ...RESTART, ...newEntry });
  await node.pass(INTERVAL_MS);
  return node;
}

test.each([
  ['new', {}, dependingOn(1, 3)],
  ['old', dependingOn(0, 3), {}],
])('an archive whose %s history depends on the other is restored only with a limit', async (_, oldEntry, newEntry) => {
  const node = await continuedInPartition0(oldEntry, newEntry);
  const message = /may mix two histories.*--until 1970-01-01T00:00:00.004500Z/;
  expect(await node.damage()).toEqual([expect.stringMatching(message)]);
  await expect(planRestore(node.archive, node.clusterId, undefined)).rejects.toThrow(message);
  expect((await planRestore(node.archive, node.clusterId, { time: 4_500 }))[0].end.nextOffset).toBe(2);
});

test('an election is no sign of a second history if every upload was checked', async () => {
  jest.restoreAllMocks();
  expect(await verdictOn(await continuedInPartition0({}, dependingOn(1, 3)))).toEqual(CLEAN);
});

test('an election that was archived before the other partition stopped is no sign of a second history', async () => {
  expect(await (await continuedInPartition0({}, dependingOn(1, 3), true)).damage()).toEqual([]);
});

test.each([
  ['independent records after an election', {}, true],
  ['a dependency that the cut leaves out', dependingOn(1, 100), true],
  ['a partition that merely lags', { ...dependingOn(1, 3), term: 1 }, false],
])('an archive with %s can be restored', async (_, newEntry, hasWarning) => {
  const node = await continuedInPartition0({}, newEntry);
  const { historyWarning } = await planRestore(node.archive, node.clusterId, undefined);
  expect([await node.damage(), historyWarning !== undefined]).toEqual([[], hasWarning]);
  expect(await verdictOn(node)).toEqual(hasWarning ? UNCERTAIN : CLEAN);
});

test.each([
  ['archived records of a stopped partition', 3, 3, UNCERTAIN],
  ['records that the cut leaves out', 100, 3, CLEAN],
  ['a partition whose next upload is not due yet', 3, 0, CLEAN],
])('without an election, a much later record depends on %s', async (_, offset, uploads, verdict) => {
  const node = await continuedInPartition0({}, { ...dependingOn(1, offset), term: 1, time: 60_000_000 });
  await node.pass(INTERVAL_MS, uploads);
  expect(await verdictOn(node)).toEqual(verdict);
});

test('verify fails like a restore if the consistent cut precedes the only snapshot of a partition', async () => {
  const groups = [new ScriptedGroup(0), new ScriptedGroup(1)];
  groups[1]!.append(2);
  groups[1]!.append(1, dependingOn(0, 100));
  groups[1]!.takeSnapshot();
  groups[1]!.firstIndex = 3;
  const node = new ArchivingNode(groups, undefined, undefined, false, 2);
  await node.pass(INTERVAL_MS, 3);
  const message = 'has no state to start from';
  await expect(planRestore(node.archive, node.clusterId, undefined)).rejects.toThrow(message);
  expect(await node.damage()).toEqual([expect.stringContaining(message)]);
});
