/** Retention drops whole segments, and stops exactly at the first one that has an entry that is still needed. */
import { AgeRetention } from '../../src/raft/replica/age-retention';
import { SnapshottedGroup } from '../raft/replica/snapshotted-group';

const ENTRIES = 70;
const AGE = 1e9;

let folder: string;
let group: SnapshottedGroup;

beforeEach(() => void (folder = SnapshottedGroup.folder()));
afterEach(async () => {
  await group.close();
  SnapshottedGroup.remove(folder);
});

/** Each of these is told the first entry that must stay. */
const KEEPERS: Record<string, (needed: () => number) => void> = {
  'the archive': (needed) => group.unread.keepUnarchived(() => needed() - 1),
  'a reader that has not saved its position': (needed) =>
    group.unread.setReader('projection', () => Infinity, { release: (index) => Math.min(index, needed() - 1) }),
  'the later of two readers, beside an archive that is ahead': (needed) => {
    group.unread.keepUnarchived(() => needed() + 20);
    for (const [name, lead] of [
      ['consumers', 20],
      ['projection', 0],
    ] as const)
      group.unread.setReader(name, () => Infinity, { release: (index) => Math.min(index, needed() + lead - 1) });
  },
};

/** Returns the indexes at which the segments begin. */
async function writeSegments(): Promise<number[]> {
  await group.write(ENTRIES);
  await group.snapshotter.take();
  const starts = group.log.segmentViews().map(({ firstIndex }) => firstIndex);
  expect(starts.length).toBeGreaterThan(3);
  return starts;
}

async function expectReleaseAt(
  starts: readonly number[],
  release: (needed: number) => Promise<unknown>,
): Promise<void> {
  for (const needed of starts.slice(1).flatMap((start) => [start - 1, start])) {
    await release(needed);
    await group.log.sync();
    expect({ needed, first: group.log.firstIndex }).toEqual({
      needed,
      first: starts.findLast((start) => start <= needed),
    });
  }
}

function enforceAge(): Promise<void> {
  const { log, store, unread, snapshotter } = group;
  const options = { log, store, unread, age: AGE, appliedIndex: () => ENTRIES, isHeld: () => false };
  // The entries have expired, but not yet for a reader that needs them.
  return new AgeRetention({ ...options, takeSnapshot: () => snapshotter.take() }).enforce(
    group.chain.end.time + 2 * AGE,
  );
}

test.each(Object.keys(KEEPERS))('the size limit keeps what %s needs', async (keeper) => {
  let needed = 1;
  group = await SnapshottedGroup.open(folder, { retentionBytes: 1 });
  KEEPERS[keeper]!(() => needed);
  await expectReleaseAt(await writeSegments(), (index) => {
    needed = index;
    return group.snapshotter['trimLog'](ENTRIES);
  });
});

const KEEPERS_OF_AGE: typeof KEEPERS = {
  ...KEEPERS,
  'a consumer': (needed) => group.unread.setReader('consumers', needed),
};

test.each(Object.keys(KEEPERS_OF_AGE))('the age limit keeps what %s needs', async (keeper) => {
  let needed = 1;
  group = await SnapshottedGroup.open(folder);
  KEEPERS_OF_AGE[keeper]!(() => needed);
  await expectReleaseAt(await writeSegments(), (index) => {
    needed = index;
    return enforceAge();
  });
});

test('the size limit keeps the entries after the oldest snapshot', async () => {
  group = await SnapshottedGroup.open(folder, { retentionBytes: 1 });
  await group.write(ENTRIES);
  const starts = group.log.segmentViews().map(({ firstIndex }) => firstIndex);
  await expectReleaseAt(starts, (needed) => group.snapshotter['trimLog'](needed - 1));
});
