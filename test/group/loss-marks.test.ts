/** How a starting node combines the signs of lost entries. missing-log.test.ts produces such signs on a disk. */
import { type GroupDirectory, GroupRecovery } from '../../src/group/storage/group-recovery';
import { type RepairPeers } from '../../src/group/storage/log-repair';
import { RESET_MARKER_FILE } from '../../src/log/segment-files';
import { SegmentedLog } from '../../src/log/segmented-log';
import { withFile } from '../../src/platform/files';
import { EMPTY_CONFIGURATION, END_OF_TERM, type LogPosition } from '../../src/raft/core';
import { notFatal, recordedEvents } from '../node/recorded-events';
import { FaultyFiles } from '../support/faulty-files';

interface Signs {
  readonly mark?: LogPosition;
  readonly logEnd?: LogPosition;
  readonly snapshot?: LogPosition;
  readonly lostAcknowledged?: number;
  readonly torn?: boolean;
  readonly names?: readonly string[];
  readonly term?: number;
  readonly isAlone?: boolean;
}

const at = (index: number, term: number): LogPosition => ({ index, term });
const WHOLE_TERM = at(END_OF_TERM, 3);
const FIRST = '1'.padStart(20, '0');

/** The log ends with entry 10 of term 2, and the stored term is 3. */
async function nodeWith({ mark, logEnd, snapshot, names = [`${FIRST}.log`], term = 3, isAlone, ...signs }: Signs) {
  const files = new FaultyFiles();
  await files.makeDirectory('/group/log');
  for (const name of names) await withFile(files, `/group/log/${name}`, 'create', (file) => file.sync());
  const saved: (LogPosition | undefined)[] = [];
  const stable = {
    lossMark: () => mark,
    logEnd: () => logEnd,
    snapshot: () => snapshot,
    saveLossMark: jest.fn(async (_: number, position?: LogPosition) => saved.push(position)),
    saveSnapshot: jest.fn(),
  };
  const log = {
    lastIndex: 10,
    lastTerm: 2,
    recovery: signs,
    clearRecordedLoss: jest.fn(),
    close: jest.fn(),
  } as unknown as SegmentedLog;
  jest.spyOn(SegmentedLog, 'open').mockResolvedValue(log);
  const data = { files, stable, groupFolder: () => '/group' } as unknown as GroupDirectory;
  const peers = isAlone === undefined ? undefined : ({ alone: () => isAlone } as RepairPeers);
  const events = recordedEvents();
  const options = { group: 0, config: { segmentBytes: 4_096 }, data, peers, events, fatal: notFatal };
  return { recovery: new GroupRecovery(options, { term, vote: '' }), log, saved, stable, files, events };
}

test.each<[Signs, LogPosition | undefined]>([
  [{}, undefined],
  [{ logEnd: at(10, 2) }, undefined],
  [{ mark: at(20, 1) }, undefined],
  [{ mark: at(10, 2), lostAcknowledged: 10 }, undefined],
  [{ logEnd: at(11, 2) }, at(11, 2)],
  [{ lostAcknowledged: 11 }, at(11, 3)],
  [{ mark: at(11, 2), lostAcknowledged: 11 }, at(11, 2)],
  [{ mark: at(11, 2), lostAcknowledged: 12 }, at(12, 3)],
  [{ mark: at(11, 2), logEnd: at(12, 2) }, at(12, 2)],
  [{ mark: at(5, 3), logEnd: at(12, 2) }, at(5, 3)],
])('the signs %j give the bound %j, which is stored if it is new', async (signs, bound) => {
  const { recovery, log, saved } = await nodeWith(signs);
  expect(await recovery.possibleLoss(log)).toEqual(bound);
  expect(saved).toStrictEqual(bound?.index === signs.mark?.index ? [] : [bound]);
  expect(log.clearRecordedLoss).toHaveBeenCalledTimes(!bound && signs.lostAcknowledged ? 1 : 0);
});

test.each<[Signs, boolean]>([
  [{ names: [] }, true],
  [{ names: ['other'] }, true],
  [{ names: ['other', `${FIRST}.log`] }, false],
  [{ names: [RESET_MARKER_FILE] }, false],
  [{ names: [`${FIRST}.lost`] }, false],
  [{ names: [], term: 0 }, false],
  [{ names: [], mark: at(11, 3) }, true],
  [{ names: [], mark: at(END_OF_TERM, 2) }, true],
  [{ names: [], mark: WHOLE_TERM }, false],
  [{ names: [], logEnd: at(10, 3), isAlone: false }, true],
  [{ names: [], logEnd: at(10, 3), isAlone: true }, false],
  [{ snapshot: at(10, 2) }, false],
  [{ snapshot: at(11, 2) }, true],
  [{ snapshot: at(11, 2), torn: true }, false],
  [{ snapshot: at(11, 2), lostAcknowledged: 12 }, false],
])('the signs %j put the whole term in doubt: %s', async (signs, isInDoubt) => {
  const { recovery, saved } = await nodeWith(signs);
  await recovery.openLog();
  expect(saved).toEqual(isInDoubt ? [WHOLE_TERM] : []);
});

test('a missing log is a warning unless the whole group is missing', async () => {
  const { recovery, files, events } = await nodeWith({ names: [] });
  await recovery.openLog();
  await files.makeDirectory('/group/snapshots');
  await recovery.openLog();
  expect(events.all.map(({ level }) => level)).toEqual(['info', 'warn']);
});

test('a single node does not trust an end from an earlier term', async () => {
  const { recovery, saved, log } = await nodeWith({ snapshot: at(11, 2), logEnd: at(11, 2), isAlone: true });
  await expect(recovery.openLog()).rejects.toThrow('entries are missing');
  expect(saved).toEqual([]);
  expect(log.close).toHaveBeenCalled();
});

test.each<[Signs, LogPosition]>([
  [{ snapshot: at(9, 2) }, at(10, 2)],
  [{ snapshot: at(11, 2) }, at(11, 2)],
  [{ snapshot: at(11, 2), mark: at(12, 2) }, at(12, 2)],
])('with the signs %j, a node stores the bound %j before it gives up its log', async (signs, bound) => {
  const { recovery, log, saved, stable, files } = await nodeWith({ ...signs, isAlone: false });
  const startOver = async () => recovery.startOver('damaged', await recovery.lastAcknowledged(log));
  const hasLog = () => files.exists(`/group/log/${FIRST}.log`);
  stable.saveLossMark.mockRejectedValueOnce(new Error('killed'));
  await expect(startOver()).rejects.toThrow('killed');
  expect([await hasLog(), await startOver(), await hasLog(), saved]).toEqual([true, true, false, [bound]]);
  expect(stable.saveSnapshot.mock.calls).toMatchObject([[0, { index: 0, configuration: EMPTY_CONFIGURATION }]]);
});

test.each([{}, { isAlone: true }])('a node without peers never starts over (%j)', async (signs) => {
  const { recovery, saved } = await nodeWith(signs);
  expect([await recovery.startOver('damaged', at(10, 2)), saved]).toEqual([false, []]);
});
