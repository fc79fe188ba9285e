import { StorageMaintenance } from '../../src/group/storage/storage-maintenance';
import { BatchKind } from '../../src/log/batch';
import { AgeRetention } from '../../src/raft/replica/age-retention';
import { formatted, StorageKit, type StorageFlags } from './storage-kit';

const HOUR = 3_600_000;
const MINUTE = 60_000;
const RECORD = { payload: Buffer.alloc(500, 1) };

/** A manual clock. Advancing it runs the due timers in order, and awaits the work that they start. */
class Clock {
  now = 1_700_000_000_000;
  private timers: { every: number; due: number; task: () => void }[] = [];

  every = (ms: number, task: () => void): (() => void) => {
    const timer = { every: ms, due: this.now + ms, task };
    this.timers.push(timer);
    return () => (this.timers = this.timers.filter((other) => other !== timer));
  };

  wallMicros = (): number => this.now * 1_000;

  /** Advances by `millis` in a few large steps. An overdue timer runs only once per step. */
  async pass(ms: number, steps = 10): Promise<void> {
    for (let step = 0; step < steps; step++) {
      this.now += ms / steps;
      for (const timer of this.timers) {
        if (timer.due > this.now) continue;
        timer.due = this.now + timer.every;
        timer.task();
      }
      for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
    }
  }
}

interface Kept {
  readonly kit: StorageKit;
  readonly clock: Clock;
  readonly maintenance: StorageMaintenance;
  /** Commits this many records at the clock's current time. */
  write(records: number): Promise<void>;
}

async function keep(flags: StorageFlags): Promise<Kept> {
  const clock = new Clock();
  const kit = await StorageKit.open(await formatted(), { segmentBytes: 1 << 20, ...flags });
  const { log, snapshots, snapshotter, unread } = kit.storage;
  const maintenance = new StorageMaintenance({
    log,
    snapshots,
    snapshotter,
    unread,
    scheduler: clock,
    scrubPasses: [(pace) => log.scrubPass(pace)],
    events: kit.events,
    logMicros: () => clock.wallMicros(),
    appliedIndex: () => kit.applied,
    retentionAge: flags.retentionAge,
  });
  maintenance.start();
  const write = async (records: number): Promise<void> => {
    for (let n = 0; n < records; n++) kit.append({ ...RECORD, time: clock.wallMicros() + n });
    await kit.commit();
  };
  return { kit, clock, maintenance, write };
}

describe('retention by age', () => {
  test('drops old entries, keeps newer ones, and takes the required snapshot', async () => {
    const { kit, clock, maintenance, write } = await keep({ retentionAge: HOUR });
    const { log, snapshots } = kit.storage;
    const written: number[] = [];
    for (let n = 0; n < 12; n++) {
      await write(2);
      written.push(clock.now);
      await clock.pass(10 * MINUTE);
    }
    const oldest = await log.read(log.firstIndex, 1);
    expect(oldest).toHaveLength(1);
    // Two hours of records were written. Of the first hour, at most an eighth of an hour plus one check interval
    // remains.
    const times = written.filter((time) => time < clock.now - HOUR - HOUR / 8 - MINUTE).length;
    expect(log.firstIndex).toBeGreaterThan(2 * times);
    expect(log.firstIndex).toBeLessThanOrEqual(2 * written.filter((time) => time < clock.now - HOUR).length + 1);
    expect(snapshots.newest?.meta.index).toBeGreaterThanOrEqual(log.firstIndex - 1);
    await maintenance.stop();
    await kit.close();
    const again = await StorageKit.open(kit.files.afterPowerLoss('nothing'), { segmentBytes: 1 << 20 });
    expect(again.applied).toBe(24);
    await again.close();
  });

  test('an idle log also expires, and its state is preserved', async () => {
    const { kit, clock, maintenance, write } = await keep({ retentionAge: HOUR });
    await write(5);
    const { machine, log, snapshots } = kit.storage;
    const hash = machine.hash();
    await clock.pass(50 * MINUTE);
    expect(log.firstIndex).toBe(1);
    await clock.pass(20 * MINUTE);
    expect({ first: log.firstIndex, last: log.lastIndex, offset: log.nextOffset }).toEqual({
      first: 6,
      last: 5,
      offset: 5,
    });
    expect(snapshots.list().map(({ meta }) => meta.index)).toEqual([5]);
    await write(1);
    await maintenance.stop();
    await kit.close();
    const again = await StorageKit.open(kit.files.afterPowerLoss('nothing'), { segmentBytes: 1 << 20 });
    expect(again.applied).toBe(6);
    expect(again.restored).toBe(hash);
    await again.close();
  });

  test('nothing is dropped before it is applied, or if its snapshot is unreadable', async () => {
    const { kit, clock, maintenance, write } = await keep({ retentionAge: HOUR });
    await write(3);
    const { log, snapshotter, snapshots } = kit.storage;
    const { applied } = kit;
    kit.applied = 0;
    await clock.pass(3 * HOUR);
    expect(log.firstIndex).toBe(1);
    kit.applied = applied;
    await snapshotter.take();
    await write(3);
    await snapshotter.take();
    const newest = kit.files.inode(`/node/groups/0/snapshots/${snapshots.newest?.file}`);
    newest.rot(newest.size - 10, 1);
    await clock.pass(3 * HOUR);
    // The corrupt snapshot was detected and replaced before any segment was dropped.
    expect(snapshots.refused).toHaveLength(1);
    expect({ first: log.firstIndex, valid: (await snapshots.newestValid())?.meta.index }).toEqual({
      first: 7,
      valid: 6,
    });
    await maintenance.stop();
    await kit.close();
    const again = await StorageKit.open(kit.files.afterPowerLoss('nothing'), { segmentBytes: 1 << 20 });
    expect(again.applied).toBe(6);
    await again.close();
  });

  test('nothing is dropped unless a snapshot covers it, even if the requested snapshot fails', async () => {
    const kit = await StorageKit.open(await formatted(), { segmentBytes: 1 << 20 });
    kit.append(RECORD, RECORD);
    await kit.commit();
    const { log, snapshots: store } = kit.storage;
    let asked = 0;
    const takeSnapshot = async (): Promise<number> => (asked += 1);
    const age = new AgeRetention({ log, store, takeSnapshot, appliedIndex: () => 2, age: 1_000, isHeld: () => false });
    for (let n = 0; n < 2; n++) await age.enforce(1e15);
    expect({ asked, first: log.firstIndex, segments: log.segmentViews().length }).toEqual({
      asked: 2,
      first: 1,
      segments: 2,
    });
    await kit.close();
  });

  test('nothing is dropped while a reader pins the log, and everything due is dropped afterwards', async () => {
    const { kit, clock, maintenance, write } = await keep({ retentionAge: HOUR });
    const { log, snapshotter } = kit.storage;
    await write(5);
    const release = snapshotter.holdLog();
    await clock.pass(3 * HOUR);
    expect(log.firstIndex).toBe(1);
    release();
    await clock.pass(MINUTE);
    expect(log.firstIndex).toBe(6);
    await maintenance.stop();
    await kit.close();
  });

  test.each([
    ['an election', BatchKind.NoOp, 1, Infinity],
    ['an unread system entry', BatchKind.System, 1_000, 5],
  ])('%s is dropped only with a later record', async (_, kind, micros, readFrom) => {
    const { kit, clock, maintenance, write } = await keep({ retentionAge: HOUR });
    const { log, unread } = kit.storage;
    await write(4);
    unread.setReader('projection', () => readFrom);
    await clock.pass(5 * HOUR);
    kit.append({ kind, count: 0, payload: Buffer.alloc(0), time: log.lastTime + micros });
    await kit.commit();
    await clock.pass(5 * HOUR);
    expect(log.firstIndex).toBe(5);
    await write(1);
    await clock.pass(5 * HOUR);
    expect(log.firstIndex).toBe(7);
    await maintenance.stop();
    await kit.close();
  });

  test('expired entries wait for a reader that needs their only copy, and for its release', async () => {
    const { kit, clock, maintenance, write } = await keep({ retentionAge: HOUR });
    const firstIndexes: number[] = [];
    await write(4);
    for (const delays of [{ needsOnlyCopy: () => true }, { release: () => 3 }, {}]) {
      kit.storage.unread.setReader('projection', () => 1, delays);
      await clock.pass(5 * HOUR);
      firstIndexes.push(kit.storage.log.firstIndex);
    }
    expect(firstIndexes).toEqual([1, 1, 5]);
    await maintenance.stop();
    await kit.close();
  });

  test('unread entries are kept for four times the retention age, but no longer', async () => {
    const { kit, clock, maintenance, write } = await keep({ retentionAge: HOUR });
    const { log, unread } = kit.storage;
    await write(4);
    unread.setReader('projection', () => 5);
    await clock.pass(2 * HOUR);
    expect(log.firstIndex).toBe(5);
    await write(4);
    unread.setReader('projection', () => 7);
    await clock.pass(3 * HOUR);
    expect(log.firstIndex).toBe(5);
    await clock.pass(2 * HOUR);
    expect(log.firstIndex).toBe(9);
    await maintenance.stop();
    await kit.close();
  });

  test('without an age limit, a segment is still closed after a week', async () => {
    const { kit, clock, maintenance, write } = await keep({});
    await write(3);
    await clock.pass(6 * 24 * HOUR);
    await write(1);
    expect(kit.storage.log.segmentViews()).toHaveLength(1);
    await clock.pass(2 * 24 * HOUR);
    await write(1);
    expect(kit.storage.log.segmentViews()).toHaveLength(2);
    expect(kit.storage.log.firstIndex).toBe(1);
    await maintenance.stop();
    await kit.close();
  });

  test('without an age nothing is dropped, and no segment is closed', async () => {
    const { kit, clock, maintenance, write } = await keep({});
    await write(3);
    await clock.pass(1_000 * HOUR);
    expect(kit.storage.log.segmentViews()).toHaveLength(1);
    await maintenance.stop();
    await kit.close();
  });
});

describe('the scrub of a node', () => {
  test('runs regularly, and reports damage once', async () => {
    const { kit, clock, maintenance, write } = await keep({ segmentBytes: 4_096 });
    for (let n = 0; n < 8; n++) {
      await write(3);
      await clock.pass(1, 1);
    }
    const { path } = kit.storage.log.segmentViews()[1]!;
    const found: string[] = [];
    kit.storage.log.damage.subscribe(({ file }) => found.push(file));
    kit.files.inode(path).rot(900, 1);
    await clock.pass(MINUTE, 120);
    expect(found).toEqual([path]);
    expect(kit.storage.log.damage.count).toBe(1);
    await maintenance.stop();
    await clock.pass(MINUTE);
    await kit.close();
    expect(kit.files.openFiles).toBe(0);
  });
});

test('old segments are summarized regularly, also without retention', async () => {
  const { kit, clock, maintenance } = await keep({});
  const summarize = jest.spyOn(kit.storage.log, 'summarize');
  for (let i = 0; i < 2; i++) await clock.pass(6_000, 1);
  await maintenance.stop();
  expect(summarize).toHaveBeenCalledTimes(2);
});
