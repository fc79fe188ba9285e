import { MAX_BYTES_AHEAD, MAX_RECORDS_AHEAD, MIN_PACED_RECORDS } from '../../src/streams/delivery-window';
import { MemberProgress, UNCONFIRMED_RELEASE_MS } from '../../src/streams/member-progress';

let now: number;
let progress: MemberProgress;
let released: number[];

function start(confirmsAssignments: boolean): void {
  now = 0;
  released = [];
  progress = new MemberProgress({ confirmsAssignments, now: () => now });
  for (const partition of [0, 1]) progress.assign(partition, 0, () => released.push(partition));
}

/** Sends records until the window is full, and returns their number. */
function fill(partition: number, bytes = 1): number {
  let count = 0;
  for (; count < 100_000 && progress.hasRoom(); count++) progress.sent(partition, bytes);
  return count;
}

function releasedNow(): number[] {
  progress.releaseStopped();
  return released;
}

describe('a member that confirms assignments', () => {
  beforeEach(() => start(true));

  test.each([
    [1, MAX_RECORDS_AHEAD],
    [MAX_BYTES_AHEAD / 8, 8],
  ])('with records of %i bytes is sent %i ahead', (bytes, count) => {
    expect(fill(0, bytes)).toBe(count);
    now += 60_000;
    progress.done(0, 3);
    expect(fill(1, bytes)).toBe(3);
  });

  test('keeps a revoked partition until it confirms that assignment', () => {
    fill(1);
    progress.revoke(1, 2);
    progress.confirm(1);
    now += UNCONFIRMED_RELEASE_MS;
    expect(releasedNow()).toEqual([]);
    progress.confirm(2);
    expect(releasedNow()).toEqual([1]);
    expect(fill(0)).toBe(MAX_RECORDS_AHEAD);
  });

  test('is stalled only while a report or a confirmation is due', () => {
    now += 500;
    expect(progress.stalledMs()).toBe(0);
    fill(0);
    now += 70;
    progress.done(0, 0);
    expect(progress.stalledMs()).toBe(70);
    progress.revoke(1, 2);
    now += 20;
    progress.done(0, 1);
    expect(progress.stalledMs()).toBe(20);
  });
});

describe('a member that does not confirm assignments', () => {
  beforeEach(() => start(false));

  test('is sent more if it never reports', () => {
    expect(fill(0)).toBe(MIN_PACED_RECORDS);
    now += 1_000;
    expect(fill(0)).toBe(MIN_PACED_RECORDS);
  });

  test('is sent more if it is fast, but not if it is slow', () => {
    fill(0);
    progress.done(0, 20);
    now += 1_000;
    expect(fill(0)).toBe(20);
    progress.done(0, 20 + MIN_PACED_RECORDS);
    expect(fill(0)).toBe(2 * MIN_PACED_RECORDS);
  });

  test.each<[string, () => unknown]>([
    ['has reported its records', () => progress.done(1, 2)],
    ['has moved on to later records', () => progress.done(0, fill(0))],
    ['stays silent', () => (now += UNCONFIRMED_RELEASE_MS)],
  ])('keeps a revoked partition until it %s', (_what, act) => {
    progress.sent(1, 1);
    progress.sent(1, 1);
    progress.revoke(1, 2);
    progress.done(1, 1);
    expect(releasedNow()).toEqual([]);
    act();
    expect(releasedNow()).toEqual([1]);
  });
});
