import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EMPTY_CONFIGURATION } from '../../../src/raft/core';
import { CONFIGURATION, SnapshottedGroup, type GroupFlags } from './snapshotted-group';

const entries = (count: number): string[] => Array.from({ length: count }, (_, at) => `entry ${at + 1}`);

describe('Snapshotter', () => {
  let folder: string;
  let group: SnapshottedGroup;
  const open = async (flags?: GroupFlags): Promise<SnapshottedGroup> =>
    (group = await SnapshottedGroup.open(folder, flags));
  const reopen = async (flags?: GroupFlags): Promise<SnapshottedGroup> => {
    await group.close();
    return open(flags);
  };
  const snapshotFiles = (): string[] => readdirSync(join(folder, 'snapshots')).sort();
  const damage = (file: string): void => {
    const path = join(folder, 'snapshots', file);
    const bytes = readFileSync(path);
    bytes.writeUInt8(bytes.readUInt8(bytes.length - 70) ^ 1, bytes.length - 70);
    writeFileSync(path, bytes);
  };

  beforeEach(() => {
    folder = SnapshottedGroup.folder();
  });
  afterEach(async () => {
    await group?.close().catch(() => undefined);
    SnapshottedGroup.remove(folder);
  });

  describe('takes a snapshot', () => {
    test('before a replay would take five seconds, and does not offer it to the archive', async () => {
      const { snapshotter } = await open();
      await group.write(1, 3_000);
      await snapshotter.take();
      for (let second = 0; second < 4; second++) {
        await group.write(1, 1_000);
        snapshotter.runMaintenance();
      }
      await group.settled();
      expect([snapshotter.newestIndex, snapshotter.regularIndex]).toEqual([5, 1]);
      expect([await snapshotter.take(), snapshotter.regularIndex]).toEqual([5, 5]);
    });

    test('of all applied entries, with its position and membership', async () => {
      await open();
      await group.write(5);
      expect(await group.snapshotter.take()).toBe(5);
      expect(group.snapshotter.newestIndex).toBe(5);
      const { lastHash, lastTerm, lastTime } = group.log;
      expect(group.store.newest?.meta).toEqual({
        index: 5,
        term: lastTerm,
        nextOffset: 5,
        hash: lastHash,
        time: lastTime,
        configuration: CONFIGURATION,
      });
      expect(group.stable.snapshot(0)).toEqual({ index: 5, term: 1, file: '5-1.snap', configuration: CONFIGURATION });
      expect(group.machine.flushes).toBe(1);
    });

    test('while writes continue, and excludes those after its start', async () => {
      await open();
      await group.write(5);
      const taking = group.snapshotter.take();
      const together = group.snapshotter.take();
      await group.write(3);
      expect(await taking).toBe(5);
      expect(await together).toBe(5);
      await reopen();
      expect(group.restored.index).toBe(5);
      expect(group.machine.state).toEqual(entries(8));
    });

    test('only if the state is new and not empty', async () => {
      await open();
      expect(await group.snapshotter.take()).toBe(0);
      expect(snapshotFiles()).toEqual([]);
      await group.write(1);
      await group.snapshotter.take();
      expect(await group.snapshotter.take()).toBe(1);
      expect(group.machine.flushes).toBe(1);
    });

    test('after the configured number of log bytes, and keeps two', async () => {
      await open({ snapshotBytes: 1_000 });
      const taken: number[] = [];
      for (let round = 0; round < 3; round += 1) {
        const before = group.snapshotter.newestIndex;
        while (group.snapshotter.newestIndex === before && group.log.lastIndex < 1_000) await group.write(1);
        taken.push(group.snapshotter.newestIndex);
      }
      await group.settled();
      expect(snapshotFiles()).toEqual([`${taken[1]}-1.snap`, `${taken[2]}-1.snap`].sort());
    });

    test('again after one that failed, and says that it failed', async () => {
      await open({ snapshotBytes: 500 });
      jest.spyOn(group.store, 'write').mockRejectedValueOnce(new Error('disk full'));
      await group.write(3);
      await group.until('the failure', () => group.events.errors().length > 0);
      expect(group.events.errors()).toEqual(['disk full']);
      expect(group.snapshotter.newestIndex).toBe(0);
      while (group.snapshotter.newestIndex === 0 && group.log.lastIndex < 1_000) await group.write(1);
      expect(group.snapshotter.newestIndex).toBeGreaterThan(3);
    });

    test('and releases its capture if it fails before reading it', async () => {
      await open();
      await group.write(3);
      const ended: number[] = [];
      const pieces: IterableIterator<Buffer> = {
        [Symbol.iterator]: () => pieces,
        next: () => ({ done: true, value: undefined }),
        return: () => ({ done: true, value: ended.push(1) }),
      };
      jest.spyOn(group.machine, 'snapshot').mockReturnValueOnce(pieces);
      jest.spyOn(group.machine, 'flush').mockRejectedValueOnce(new Error('disk full'));
      await expect(group.snapshotter.take()).rejects.toThrow('disk full');
      expect(ended).toEqual([1]);
      expect(await group.snapshotter.take()).toBe(3);
    });

    test('and drops the log that all kept snapshots cover and that exceeds the retention limit', async () => {
      await open({ retentionBytes: 1 });
      await group.write(100);
      await group.snapshotter.take();
      await group.write(100);
      await group.snapshotter.take();
      await group.write(100);
      await group.snapshotter.take();
      const { firstIndex } = group.log;
      expect(firstIndex).toBeGreaterThan(1);
      expect(firstIndex).toBeLessThanOrEqual(201);
      await reopen();
      expect(group.machine.state).toEqual(entries(300));
    });

    test('but only as far as a reader has released it, and the rest without another snapshot', async () => {
      await open({ retentionBytes: 10_000 });
      let saved = 50;
      group.unread.setReader('projection', () => Infinity, { release: (index) => Math.min(index, saved) });
      for (const count of [200, 100]) {
        await group.write(count);
        await group.snapshotter.take();
      }
      expect(group.log.firstIndex).toBeGreaterThan(1);
      expect(group.log.firstIndex).toBeLessThanOrEqual(51);
      saved = 300;
      group.snapshotter.runMaintenance();
      await group.log.sync();
      expect(group.log.firstIndex).toBeGreaterThan(100);
    });

    test('but keeps the only copy of entries beyond four times the limit', async () => {
      await open({ retentionBytes: 1_000 });
      group.unread.setReader('projection', () => 1, { needsOnlyCopy: () => true });
      for (const count of [200, 100, 100]) {
        await group.write(count);
        await group.snapshotter.take();
      }
      expect(group.log.firstIndex).toBe(1);
    });

    test('but keeps entries that a reader still needs, up to four times the limit', async () => {
      await open({ retentionBytes: 10_000 });
      let read = 1;
      group.unread.setReader('projection', () => read);
      const rounds = async (count: number): Promise<void> => {
        for (let round = 0; round < count; round += 1) {
          await group.write(20);
          await group.snapshotter.take();
        }
      };
      const bytes = (): number => group.log.segmentViews().reduce((sum, segment) => sum + segment.bytes, 0);
      await rounds(4);
      expect(bytes()).toBeGreaterThan(20_000);
      expect(group.log.firstIndex).toBe(1);
      await rounds(12);
      expect(group.log.firstIndex).toBeGreaterThan(1);
      expect(bytes()).toBeGreaterThan(35_000);
      expect(bytes()).toBeLessThan(50_000);
      read = group.log.lastIndex + 1;
      await rounds(1);
      expect(bytes()).toBeLessThan(20_000);
    });

    test('but drops no log unless retention is configured', async () => {
      await open();
      for (let round = 0; round < 3; round += 1) {
        await group.write(100);
        await group.snapshotter.take();
      }
      expect(group.log.firstIndex).toBe(1);
    });
  });

  describe('at the start', () => {
    test('a new node starts empty, and a bootstrap node starts with its first configuration', async () => {
      await open();
      expect(group.restored).toEqual({ index: 0, term: 0, configuration: EMPTY_CONFIGURATION });
      await group.stable.saveSnapshot(0, { index: 0, term: 0, file: '', configuration: CONFIGURATION });
      await reopen();
      expect(group.restored).toEqual({ index: 0, term: 0, configuration: CONFIGURATION });
    });

    test('the newest snapshot is restored, and the log above it is replayed', async () => {
      await open();
      for (let round = 0; round < 3; round += 1) {
        await group.write(2);
        await group.snapshotter.take();
      }
      await group.write(1);
      await reopen();
      expect(group.restored).toMatchObject({ index: 6, term: 1, configuration: CONFIGURATION });
      expect(group.machine.state).toEqual(entries(7));
      await group.write(1);
      expect(await group.snapshotter.take()).toBe(8);
    });
  });

  describe('a snapshot of the leader', () => {
    /** Puts a complete snapshot into the store without installing it, as a transfer from the leader would. */
    const received = async (index: number, state: readonly string[]): Promise<void> => {
      const meta = { index, term: 7, nextOffset: state.length, hash: Buffer.alloc(32, 9), time: 5_000_000 };
      await group.store.write(
        { ...meta, configuration: CONFIGURATION },
        state.map((line) => Buffer.from(`${line}\n`)),
      );
    };

    test('replaces the state and the log, and writes continue after it', async () => {
      await open();
      await group.write(3);
      await received(40, entries(30));
      await group.snapshotter.install({ index: 40, term: 7, configuration: CONFIGURATION });
      expect(group.told).toEqual(['pause', 'replaced at 40']);
      expect(group.machine.state).toEqual(entries(30));
      expect(group.log).toMatchObject({ firstIndex: 41, lastIndex: 40, lastTerm: 7, nextOffset: 30 });
      expect(group.stable.snapshot(0)).toMatchObject({ index: 40, file: '40-7.snap' });
      await reopen();
      expect(group.restored).toMatchObject({ index: 40, term: 7 });
      expect(group.machine.state).toEqual(entries(30));
    });

    test('a crash after its arrival and before its installation: the next start finishes it', async () => {
      await open();
      await group.write(3);
      await received(40, entries(30));
      await reopen();
      expect(group.restored).toMatchObject({ index: 40, term: 7 });
      expect(group.log).toMatchObject({ firstIndex: 41, lastIndex: 40, nextOffset: 30 });
    });

    test('that is not there cannot be installed, and nothing has changed then', async () => {
      await open();
      await group.write(3);
      const meta = { index: 40, term: 7, configuration: CONFIGURATION };
      await expect(group.snapshotter.install(meta)).rejects.toThrow('Cannot install the snapshot at index 40');
      expect(group.told).toEqual([]);
      expect(group.log.lastIndex).toBe(3);
    });

    test('pitfall 25: is verified before anything is cleared, so an unreadable one changes nothing', async () => {
      await open();
      await group.write(2);
      await group.snapshotter.take();
      await group.write(1);
      await received(9, entries(9));
      damage(snapshotFiles().find((file) => file.startsWith('9-')) as string);
      const wanted = { index: 9, term: 7, configuration: CONFIGURATION };
      await expect(group.snapshotter.install(wanted)).rejects.toThrow('damaged');
      expect([group.log.firstIndex, group.log.lastIndex]).toEqual([1, 3]);
      expect(group.machine.state).toEqual(entries(3));
      expect(group.stable.snapshot(0)).toMatchObject({ index: 2 });
    });

    test('pitfall 25: every reader reads a snapshot from its beginning', async () => {
      await open();
      await group.write(4);
      await group.snapshotter.take();
      const whole = async (): Promise<string> => {
        const reader = await group.store.read(4);
        const chunks: Buffer[] = [];
        for await (const chunk of reader.chunks()) chunks.push(Buffer.from(chunk));
        await reader.close();
        return Buffer.concat(chunks).toString();
      };
      const expected = `${entries(4).join('\n')}\n`;
      expect(await Promise.all([whole(), whole()])).toEqual([expected, expected]);
      expect(await whole()).toBe(expected);
    });

    test('blocks new snapshots during its installation, because the state does not match the log', async () => {
      await open();
      await group.write(3);
      await received(40, entries(30));
      const reset = group.log.reset.bind(group.log);
      let taking: Promise<number> | undefined;
      jest.spyOn(group.log, 'reset').mockImplementationOnce(async (meta) => {
        taking = group.snapshotter.take();
        await new Promise((resolve) => setTimeout(resolve, 50));
        return reset(meta);
      });
      await group.snapshotter.install({ index: 40, term: 7, configuration: CONFIGURATION });
      expect(await taking).toBe(40);
      expect(snapshotFiles()).toEqual(['40-7.snap']);
      expect(group.stable.snapshot(0)).toMatchObject({ index: 40 });
    });

    test('is kept until its installation, even if newer ones arrive meanwhile', async () => {
      await open();
      await group.write(3);
      const indexes = [40, 50, 60, 70];
      for (const index of indexes) await received(index, entries(index));
      await group.snapshotter.take();
      for (const index of indexes) await group.snapshotter.install({ index, term: 7, configuration: CONFIGURATION });
      expect(snapshotFiles()).toEqual(['60-7.snap', '70-7.snap']);
    });

    test('waits for one that is being taken', async () => {
      await open();
      await group.write(3);
      await received(40, entries(30));
      const taking = group.snapshotter.take();
      await group.snapshotter.install({ index: 40, term: 7, configuration: CONFIGURATION });
      await taking;
      expect(group.snapshotter.newestIndex).toBe(40);
      expect(group.stable.snapshot(0)).toMatchObject({ index: 40 });
    });
  });
});
