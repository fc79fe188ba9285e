/** A node must not write to a ledger in which a partition has lost records that another one builds on. */
import { LossGuard } from '../../src/audit/loss-guard';
import { lossesSeenBy } from '../../src/audit/lost-entries';
import { NodeError } from '../../src/errors/node-error';
import { type Committed, type SubmitRequest } from '../../src/group/node-port';
import { type Ledger } from '../../src/partitions/ledger';
import { Deadline } from '../../src/platform/deadline';
import { pause, systemTimeouts as time } from '../../src/platform/timers';
import { recordedEvents } from '../node/recorded-events';

const ELECTION_MS = 200;
const HOUR = 3_600_000;

class Partition {
  hasLeader = true;
  isSilent = false;
  /** The next offset on this node and on the leader. */
  localEnd = 10;
  leaderEnd = 10;
  /** The next offsets of other partitions that the committed records need. They are applied by the end of a barrier. */
  needs: [number, number][] = [];
  dependencies: [number, number][] = [];
  replayMs = 0;
  barriers = 0;

  async barrier(): Promise<void> {
    this.barriers++;
    await this.leaderOffset();
    if (this.replayMs > 0) await pause(time, this.replayMs);
    this.dependencies = this.needs;
  }

  position(): { offset: number } {
    return { offset: this.localEnd - 1 };
  }

  async leaderOffset(): Promise<number> {
    if (this.isSilent || !this.hasLeader) throw new NodeError('NO_LEADER', 'Nobody answers.');
    return this.leaderEnd;
  }
}

function ledgerOf(...settings: Partial<Partition>[]) {
  const partitions = settings.map((setting) => Object.assign(new Partition(), setting));
  const ledger = {
    partitionCount: partitions.length,
    partition: (number: number) => partitions[number],
    readerOf: (number: number) => ({ inFlight: partitions[number] }),
    lookUp: async (_: number, read: () => unknown) => read(),
  } as unknown as Ledger;
  return { ledger, partitions };
}

function start(...settings: Partial<Partition>[]) {
  const { ledger, partitions } = ledgerOf(...settings);
  const events = recordedEvents();
  const hasLeader = (number: number) => partitions[number]!.hasLeader;
  const guard = new LossGuard({ ledger, time, events, hasLeader, electionMs: ELECTION_MS });
  guard.start();
  /** Starts a write. The result advances the clock and returns what has become of the write. */
  const write = (kind = 'records', timeoutMs = HOUR) => {
    let state = 'waiting';
    const submit = guard.guard(async () => {
      state = 'written';
      return {} as Committed;
    });
    submit({ kind } as SubmitRequest, new Deadline(time, timeoutMs)).catch(({ reason }) => (state = reason));
    return (ms = 0) => jest.advanceTimersByTimeAsync(ms).then(() => state);
  };
  return { guard, partitions, events, write };
}

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

describe('the search for losses', () => {
  const LOST = { localEnd: 9, leaderEnd: 9 };
  const SILENT = { localEnd: 9, isSilent: true };
  const needs = [1, 2, 3].map((partition): [number, number] => [partition, 10]);
  const search = (...others: Partial<Partition>[]) => lossesSeenBy(ledgerOf({ needs }, ...others).ledger, 0, true);

  test.each([
    ['nothing if a replica only lags', [{ localEnd: 9 }, {}], []],
    ['nothing, and asks no leader, if this node has the records', [{ isSilent: true }, {}], []],
    ['a loss of one record', [{}, LOST], [2]],
    ['two losses', [LOST, LOST], [1, 2]],
    ['a loss beside a silent partition', [SILENT, LOST], [2]],
  ])('finds %s', async (_, others, losers) => {
    const message = expect.stringContaining('from offset 9 to at least 9');
    expect(await search(...others)).toEqual(
      losers.map((loser) => ({ cause: 'entries_lost', partitions: [loser, 0], message })),
    );
  });

  test('does not take a silent partition for an intact one', async () => {
    await expect(search({}, SILENT)).rejects.toThrow('Nobody answers');
  });

  test('can use the applied state of a witness that has no leader', async () => {
    const { ledger } = ledgerOf({ dependencies: needs, hasLeader: false }, LOST);
    expect(await lossesSeenBy(ledger, 0, false)).toHaveLength(1);
  });
});

test.each([
  [10, 'written'],
  [11, 'ENTRIES_LOST'],
])('a write waits for the slowest partition, which needs offset %i, and ends as %s', async (needed, ending) => {
  const { guard, write } = start({}, { replayMs: 10 }, { replayMs: 2_500, needs: [[0, needed]] });
  const after = write();
  expect([await write('system')(), await after(2_499), guard.allowsWrites]).toEqual(['written', 'waiting', false]);
  expect([await after(1), await write()(), await write('system')()]).toEqual([ending, ending, 'written']);
  expect([guard.allowsWrites, jest.getTimerCount()]).toEqual([ending === 'written', 0]);
});

test('a loss ends the wait at once, is logged once, and is not forgotten when the log grows again', async () => {
  const { guard, write, partitions, events } = start({ replayMs: HOUR }, { needs: [[0, 11]] }, { needs: [[1, 11]] });
  expect(await write()()).toBe('ENTRIES_LOST');
  for (const partition of partitions) partition.localEnd = 11;
  for (const witness of [1, 2]) await guard.check(witness, true);
  expect([await write()(), guard.losses.length, events.of('error').length]).toEqual(['ENTRIES_LOST', 2, 1]);
});

test('a silent partition is asked again, and a write that runs out of time meanwhile is not done', async () => {
  const { write, partitions, events } = start({}, { isSilent: true, needs: [[0, 11]] });
  const after = write();
  expect([await write('records', 50)(50), events.of('error')]).toEqual(['NO_LEADER', []]);
  partitions[1]!.isSilent = false;
  expect([await after(20), events.of('error').length]).toEqual(['ENTRIES_LOST', 1]);
});

test('a partition without a leader delays writes for one election, and is checked when it is back', async () => {
  const { write, partitions } = start({}, { hasLeader: false, needs: [[0, 11]] });
  const after = write();
  expect([await after(ELECTION_MS - 1), await after(1)]).toEqual(['waiting', 'written']);
  Object.assign(partitions[1]!, { hasLeader: true, isSilent: true });
  await after(1_000);
  expect(partitions[1]!.barriers).toBe(1);
  partitions[1]!.isSilent = false;
  await after(1_000);
  expect(await write()()).toBe('ENTRIES_LOST');
});

test('the time of an election counts from the first leader', async () => {
  const { write, partitions } = start({ hasLeader: false }, { hasLeader: false });
  const after = write();
  await after(2 * ELECTION_MS - 1);
  partitions[1]!.hasLeader = true;
  expect([await after(ELECTION_MS), await after(1)]).toEqual(['waiting', 'written']);
});

test('a long replay delays writes for 30 seconds, or until its partition loses its leader', async () => {
  await jest.advanceTimersByTimeAsync(HOUR);
  const after = start({}, { replayMs: HOUR }).write();
  expect([await after(29_999), await after(1_000)]).toEqual(['waiting', 'written']);
  const { write, partitions } = start({}, { replayMs: HOUR });
  expect(await write()(2_000)).toBe('waiting');
  partitions[1]!.hasLeader = false;
  expect(await write()(1_000)).toBe('written');
});

test.each([true, false])('a stop refuses unchecked writes and ends the check (a leader: %s)', async (hasLeader) => {
  const { guard, write } = start({ hasLeader }, { hasLeader: false });
  const after = write();
  await after(10);
  guard.stop();
  expect([await after(), await write()()]).toEqual(['STOPPING', 'STOPPING']);
  await after(1_000);
  expect([guard.allowsWrites, jest.getTimerCount()]).toEqual([false, 0]);
});
