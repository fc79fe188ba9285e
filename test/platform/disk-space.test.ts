import { DiskSpace, reserveBytesFor, DiskFullError } from '../../src/platform/disk-space';
import { FileSystemError } from '../../src/platform/files';

interface Watched {
  readonly space: DiskSpace;
  readonly alarms: boolean[];
  readonly unknown: unknown[];
  /** Free space that the next check will measure. Undefined makes the measurement fail. */
  free: number | undefined;
}

async function watch(free: number, reserveBytes = 100): Promise<Watched> {
  const watched = { alarms: [] as boolean[], unknown: [] as unknown[], free: free as number | undefined };
  const space = await DiskSpace.open({
    files: {
      freeBytes: async (path) => {
        if (watched.free === undefined) throw new FileSystemError('measure', path, 'EIO');
        return watched.free;
      },
    },
    directory: '/d',
    reserveBytes,
    every: () => () => undefined,
    onChange: (full) => watched.alarms.push(full),
    onMeasureError: (error) => watched.unknown.push(error),
  });
  return Object.assign(watched, { space });
}

describe('the alarm of a full disk', () => {
  test('is raised below the reserve, and cleared only when a quarter more is free', async () => {
    const watched = await watch(100);
    const { space } = watched;
    const seen: boolean[] = [space.full];
    for (const free of [99, 100, 124, 125, 100, 99]) {
      watched.free = free;
      await space.refresh();
      seen.push(space.full);
    }
    expect(seen).toEqual([false, true, true, true, false, false, true]);
    expect(watched.alarms).toEqual([true, false, true]);
    expect(space.freeBytes).toBe(99);
  });

  test('is raised at the start', async () => {
    expect((await watch(5)).space.full).toBe(true);
  });

  test('deferrable work does not use the reserve', async () => {
    const { space } = await watch(150);
    expect([space.hasSpaceFor(50), space.hasSpaceFor(51)]).toEqual([true, false]);
  });

  test('the reserve has space for the segment in use, the next one, and votes', () => {
    expect(reserveBytesFor(1_000_000)).toBeGreaterThan(2_000_000);
  });

  test('a failed measurement is reported once, and the last value is kept', async () => {
    const watched = await watch(50);
    watched.free = undefined;
    await watched.space.refresh();
    await watched.space.refresh();
    expect(watched.unknown).toHaveLength(1);
    expect([watched.space.full, watched.space.freeBytes]).toEqual([true, 50]);
    watched.free = 200;
    await watched.space.refresh();
    expect(watched.space.full).toBe(false);
  });
});

describe('a writer that found the disk full', () => {
  test('raises the alarm, and retries when enough space is free', async () => {
    const watched = await watch(1_000);
    const { space } = watched;
    let tries = 0;
    const waiting = space.waitForSpace(2_000).then(() => (tries += 1));
    expect(space.full).toBe(true);
    for (let i = 0; i < 5; i++) await space.refresh();
    expect(tries).toBe(0);
    watched.free = 2_000;
    await space.refresh();
    await waiting;
    // The alarm is cleared one check later, when the retry is known to have succeeded.
    expect(space.full).toBe(true);
    await space.refresh();
    expect(space.full).toBe(false);
  });

  test('backs off if space seems to be free but writes still fail (a quota)', async () => {
    const { space } = await watch(1_000_000);
    const looksPerTry: number[] = [];
    for (let i = 0; i < 8; i++) {
      let ready = false;
      void space.waitForSpace(10).then(() => (ready = true));
      let looks = 0;
      while (!ready) {
        await space.refresh();
        looks += 1;
      }
      looksPerTry.push(looks);
      expect(space.full).toBe(true);
    }
    expect(looksPerTry).toEqual([1, 2, 4, 8, 16, 32, 32, 32]);
    await space.refresh();
    expect(space.full).toBe(false);
  });

  test('is rejected when the monitor closes', async () => {
    const { space } = await watch(0);
    const waiting = space.waitForSpace(1);
    space.close();
    await expect(waiting).rejects.toThrow(DiskFullError);
    await expect(space.waitForSpace(1)).rejects.toThrow(DiskFullError);
  });
});

describe('a shared disk', () => {
  test('has one state for all users, and closing one user ends only its own waits', async () => {
    const watched = await watch(50);
    const [one, other] = [watched.space.share(), watched.space.share()];
    expect([one.full, one.freeBytes, one.hasSpaceFor(1)]).toEqual([true, 50, false]);
    const waits = [one.waitForSpace(10), other.waitForSpace(10)].map((wait) =>
      wait.then(
        () => 'room',
        (error: unknown) => error,
      ),
    );
    one.close();
    expect(await waits[0]).toBeInstanceOf(DiskFullError);
    await expect(one.waitForSpace(1)).rejects.toBeInstanceOf(DiskFullError);
    watched.free = 1_000;
    for (let look = 0; look < 8; look++) await watched.space.refresh();
    expect(await waits[1]).toBe('room');
    expect(watched.space.full).toBe(false);
  });
});
