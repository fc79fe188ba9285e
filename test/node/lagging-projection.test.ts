/** A node refuses at once the reads that its projection cannot answer in time. The process and the clock are simulated. */
import { type PastTransfersQuery } from '../../src/partitions/history';
import { TrimmedLogError, type TrimmedStart } from '../../src/log/fetched-batches';
import { UnreadLog } from '../../src/raft/replica/unread-log';
import { NodeProjection } from '../../src/node/projection';
import { ProjectionProcess } from '../../src/projection/process';
import { type ProjectionStatus, STANDBY_REASON } from '../../src/projection/source';

jest.mock('../../src/projection/process');

const RECORDS_PER_ENTRY = 100;
const LAST_INDEX = 1_000;
const QUERY: PastTransfersQuery = { kind: 'transfers', by: 'posting', limit: 1 };
const ANSWER = { asOf: { index: 0, offset: -1 }, transfers: [] };
const Process = jest.mocked(ProjectionProcess);
let projection: NodeProjection;
let machine: { nextOffset: number };

function report(seconds: number, index: number, why = ''): void {
  const status: ProjectionStatus = {
    state: why ? 'paused' : 'running',
    why,
    checkpointIndex: index,
    checkpointOffset: index * RECORDS_PER_ENTRY - 1,
    rowsPerSecond: 0,
  };
  jest.advanceTimersByTime(seconds * 1000 - performance.now());
  Process.prototype.status.mockReturnValue(status);
  Process.mock.lastCall![0].onStatus!(status, 0);
}

const ask = (index = LAST_INDEX, timeoutMs = 5_000) => projection.queryHistory(QUERY, { index, offset: -1 }, timeoutMs);

function create(partitions: number, firstIndex = 1): void {
  Process.prototype.queryHistory.mockResolvedValue(ANSWER);
  machine = { nextOffset: LAST_INDEX * RECORDS_PER_ENTRY };
  projection = new NodeProjection({
    config: { database: { kind: 'embedded' }, dataDir: 'unused' },
    data: { partitions },
    group: () => ({ machine, log: { firstIndex }, unread: { setReader: jest.fn() } }),
    events: { info: jest.fn(), warn: jest.fn() },
  } as unknown as ConstructorParameters<typeof NodeProjection>[0]);
}

beforeEach(() => {
  jest.useFakeTimers();
  create(1);
});

afterEach(() => {
  jest.useRealTimers();
});

test.each(['', STANDBY_REASON])('only a read that cannot be answered in time is refused (%p)', async (why) => {
  report(0, 10, why);
  report(1, 20, why);
  expect(await ask()).toBe(ANSWER);
  report(2, 30, why);
  await expect(ask()).rejects.toMatchObject({ reason: 'PROJECTION_BEHIND' });
  await expect(ask()).rejects.toThrow(/about 97 s .* 97000 records behind.*consistency=stale/);
  expect(await Promise.all([ask(0), ask(60), ask(LAST_INDEX, 100_000)])).toEqual([ANSWER, ANSWER, ANSWER]);
  report(3, LAST_INDEX, why);
  expect(await ask(2 * LAST_INDEX)).toBe(ANSWER);
});

test('a projection that kept up with few writes is not taken to be slow', async () => {
  machine.nextOffset = 11 * RECORDS_PER_ENTRY;
  report(0, 10);
  machine.nextOffset = LAST_INDEX * RECORDS_PER_ENTRY;
  report(10, 11);
  expect(await ask()).toBe(ANSWER);
});

test('a pause does not count towards the speed', async () => {
  report(0, 10);
  report(1, 10, 'the connection is lost');
  report(60, 20);
  expect(await ask()).toBe(ANSWER);
});

test('the lag is the same whichever partitions a read waits for', () => {
  create(3);
  report(0, LAST_INDEX - 1);
  for (const groups of [[0], [1, 2]])
    expect(projection.describeLag(groups.map((group) => ({ group, index: LAST_INDEX })))).toContain(' 300 records');
  expect(projection.describeLag([{ group: 0, index: 1 }])).toBe('');
});

test('a stalled projection refuses reads until it advances, and a pause is no stall', async () => {
  projection.start();
  report(0, 10, 'the connection is lost');
  report(60, 10);
  jest.advanceTimersByTime(10_000);
  expect(await ask()).toBe(ANSWER);
  jest.advanceTimersByTime(10_000);
  await expect(ask()).rejects.toThrow(/not advanced for 20 s.* 99000 records behind.*consistency=stale/);
  await expect(projection.waitForPositions([{ group: 0, index: 11 }], 5_000)).rejects.toThrow('not advanced');
  expect(await Promise.all([ask(10), ask(LAST_INDEX, 60_000)])).toEqual([ANSWER, ANSWER]);
  report(81, LAST_INDEX - 1);
  expect(await ask()).toBe(ANSWER);
  await projection.stop();
});

test.each([
  ['the log was trimmed', 0, 50],
  ['the connection is lost', 60, 50],
  [STANDBY_REASON, 10, 50],
  [STANDBY_REASON, 60, 0],
  ['', 10, 0],
])('a stale read needs the rows of a trimmed log, unless they are on their way (%p, %i)', async (why, at, index) => {
  create(1, 51);
  report(0, at, why);
  await ask(0);
  expect(Process.prototype.queryHistory.mock.lastCall![1]).toEqual({ index, offset: -1 });
  expect(projection.unprovenPositions()).toEqual(index > 0 ? [{ group: 0, index }] : []);
});

describe('retention keeps the entries that have no rows yet, beyond any limit', () => {
  const trimmed = new TrimmedLogError('trimmed', { index: 50 } as TrimmedStart);
  const fetch = jest.fn();
  let unread: UnreadLog;

  function start(archive?: object): void {
    unread = new UnreadLog();
    const group = { machine, unread, log: { firstOffset: 50 * RECORDS_PER_ENTRY }, projectionFeed: { fetch } };
    projection = new NodeProjection({
      config: { database: { kind: 'embedded' }, dataDir: 'unused', archive },
      data: { partitions: 1 },
      group: () => group,
      events: { info: jest.fn(), warn: jest.fn() },
    } as unknown as ConstructorParameters<typeof NodeProjection>[0]);
  }

  test.each(['', 'the connection is lost', STANDBY_REASON])('while the projection is behind (%p)', (why) => {
    start();
    report(0, 60, why);
    report(30 * 86_400, 60, why);
    expect([60, 61].map((index) => unread.isOnlyCopy(index))).toEqual([false, true]);
  });

  test('while the projection does not know where its rows end', () => {
    start();
    report(0, 0, 'the database cannot be reached');
    expect(unread.isOnlyCopy(51)).toBe(true);
  });

  test('unless the archive has them', () => {
    start({});
    report(0, 60, 'the connection is lost');
    expect(unread.isOnlyCopy(61)).toBe(false);
  });

  test('unless the projection cannot continue from this log', async () => {
    start();
    report(0, 10, STANDBY_REASON);
    expect(unread.isOnlyCopy(51)).toBe(false);
    report(1, 10, 'the log was trimmed');
    const { source } = Process.mock.lastCall![0];
    fetch.mockRejectedValueOnce(trimmed).mockRejectedValueOnce(trimmed);
    await expect(source.fetch(1, 1, 0, true)).rejects.toBe(trimmed);
    expect(unread.isOnlyCopy(51)).toBe(true);
    await expect(source.fetch(11, 1, 0)).rejects.toBe(trimmed);
    expect(unread.isOnlyCopy(51)).toBe(false);
    await source.fetch(11, 1, 0);
    expect(unread.isOnlyCopy(51)).toBe(true);
  });
});
