import type { RepairPeers } from '../../src/group/storage/log-repair';
import { END_OF_TERM } from '../../src/raft/core';
import type { FaultyFiles } from '../support/faulty-files';
import { formatted, StorageKit, type StorageFlags } from './storage-kit';

const LOG = '/node/groups/0/log';
const TERM = 3;
const NO_PEERS: RepairPeers = {
  peers: () => [],
  alone: () => true,
  call: () => Promise.reject(new Error('There is no peer to call.')),
  pause: () => Promise.reject(new Error('There is no peer to wait for.')),
};
const ALONE: StorageFlags = { peers: NO_PEERS };

/** Writes 30 entries into several segments, with a snapshot after the given entry. */
async function running(snapshotAt?: number): Promise<StorageKit> {
  const kit = await StorageKit.open(await formatted(), { segmentBytes: 2_048 });
  await kit.stable.saveHardState(0, { term: TERM, vote: '' });
  for (let index = 1; index <= 30; index++) {
    kit.append({ term: TERM });
    await kit.commit();
    if (index === snapshotAt) await kit.storage.snapshotter.take();
  }
  return kit;
}

/** Stops without recording the end of the log, as a crash does. */
async function killed(kit: StorageKit): Promise<FaultyFiles> {
  jest.spyOn(kit.stable, 'saveLogEnd').mockResolvedValue();
  await kit.close();
  return kit.files;
}

async function lossAtStart(files: FaultyFiles, flags?: StorageFlags): Promise<unknown> {
  const kit = await StorageKit.open(files, flags);
  await kit.close();
  return kit.storage.mayHaveLost;
}

describe.each([
  ['all files, with a snapshot', 25, 0],
  ['all files, without a snapshot', undefined, 0],
  ['all files but the first segment, which ends before the snapshot', 25, 1],
])('a log that has lost %s', (_name, snapshotAt, kept) => {
  async function damaged(): Promise<{ files: FaultyFiles; names: string[] }> {
    const files = await killed(await running(snapshotAt));
    const names = (await files.list(LOG)).slice(kept);
    for (const name of names) await files.rename(`${LOG}/${name}`, `${LOG}/hidden-${names.indexOf(name)}`);
    return { files, names };
  }

  test('keeps a bound through restarts', async () => {
    const { files } = await damaged();
    expect(await lossAtStart(files)).toEqual({ index: END_OF_TERM, term: TERM });
    expect(await lossAtStart(files)).toEqual({ index: END_OF_TERM, term: TERM });
  });

  test('stops a single node until the files are back', async () => {
    const { files, names } = await damaged();
    await expect(lossAtStart(files, ALONE)).rejects.toThrow('entries are missing');
    await expect(lossAtStart(files, ALONE)).rejects.toThrow('entries are missing');
    for (const [at, name] of names.entries()) await files.rename(`${LOG}/hidden-${at}`, `${LOG}/${name}`);
    expect(await lossAtStart(files, ALONE)).toBeUndefined();
  });
});

test('a member does not trust the end from a clean stop, because it may have run again in that term', async () => {
  const kit = await running(30);
  await kit.close();
  await kit.files.removeFolder(LOG);
  expect(await lossAtStart(kit.files)).toEqual({ index: END_OF_TERM, term: TERM });
});

test('a shortened segment is not blamed on a full disk', async () => {
  const files = await killed(await running());
  const segment = (await files.list(LOG)).filter((name) => name.endsWith('.log')).at(-1);
  const file = await files.open(`${LOG}/${segment}`, 'update');
  await file.truncate(512);
  await file.close();
  const kit = await StorageKit.open(files);
  await kit.close();
  expect(kit.storage.log.recovery.torn).toMatchObject({ bytes: 0 });
  expect(JSON.stringify(kit.events)).toContain('the last segment of the log is shorter than it was');
});

test('a single node needs no log if it stopped cleanly at its snapshot', async () => {
  const kit = await running(30);
  await kit.close();
  await kit.files.removeFolder(LOG);
  expect(await lossAtStart(kit.files, ALONE)).toBeUndefined();
});

test('a crash between receiving a snapshot and resetting the log is no loss', async () => {
  const leader = await running(30);
  const kit = await StorageKit.open(await formatted());
  await kit.stable.saveHardState(0, { term: TERM, vote: '' });
  jest.spyOn(kit.storage.log, 'reset').mockRejectedValue(new Error('The process is killed.'));
  await expect(kit.install(await leader.newestSnapshot(), 4_096)).rejects.toThrow('killed');
  await leader.close();
  expect(await lossAtStart(await killed(kit))).toBeUndefined();
});
