import { ReplicaError } from '../../../src/raft/replica/errors';
import { randomReadContext, ReadRounds } from '../../../src/raft/replica/read-rounds';
import { SeededRandom } from '../../support/seeded-random';

const RETRY_MS = 100;
const MAX_READERS = 4;

type Ending = number | string | undefined;

const atOnce = (task: () => void): void => task();

class World {
  now = 0;
  readonly started: number[] = [];
  readonly rounds = new ReadRounds(
    0,
    (context) => this.started.push(context),
    () => this.now,
    RETRY_MS,
    MAX_READERS,
    atOnce,
  );

  /** Requests a read, and returns an object through which the test can inspect its result. */
  read(deadlineAt = 10_000): { ending: Ending } {
    const reader: { ending: Ending } = { ending: undefined };
    this.rounds.request(deadlineAt).then(
      (index) => (reader.ending = index),
      (error: unknown) => (reader.ending = (error as ReplicaError).reason),
    );
    return reader;
  }

  /** Waits until the callbacks of settled promises have run. */
  seen(): Promise<void> {
    return new Promise((resolve) => setImmediate(resolve));
  }
}

describe('ReadRounds', () => {
  let world: World;
  beforeEach(() => {
    world = new World();
  });

  test('a read starts a round, and is answered with the index that the leader confirmed', async () => {
    const reader = world.read();
    expect(world.started).toEqual([1]);
    world.rounds.confirmed(1, 42);
    await world.seen();
    expect(reader.ending).toBe(42);
  });

  test('a read that arrives during a round waits for the next round, which starts after it', async () => {
    const first = world.read();
    const [second, third] = [world.read(), world.read()];
    expect(world.started).toEqual([1]);
    world.rounds.confirmed(1, 42);
    expect(world.started).toEqual([1, 2]);
    await world.seen();
    expect([first.ending, second.ending]).toEqual([42, undefined]);
    world.rounds.confirmed(2, 50);
    await world.seen();
    expect([second.ending, third.ending]).toEqual([50, 50]);
    expect(world.started).toEqual([1, 2]);
  });

  test('a lost or refused round is restarted, together with the reads that arrived meanwhile', async () => {
    const [first, second] = [world.read(), world.read()];
    world.now = RETRY_MS - 1;
    world.rounds.tick();
    expect(world.started).toEqual([1]);
    world.now = RETRY_MS;
    world.rounds.tick();
    expect(world.started).toEqual([1, 2]);
    world.rounds.confirmed(2, 7);
    await world.seen();
    expect([first.ending, second.ending]).toEqual([7, 7]);
  });

  test('a late response confirms only the reads that arrived before its round began', async () => {
    const first = world.read();
    world.now = RETRY_MS;
    const second = world.read();
    world.rounds.tick();
    world.rounds.confirmed(1, 42);
    await world.seen();
    expect([first.ending, second.ending]).toEqual([42, undefined]);
    world.rounds.confirmed(2, 43);
    world.rounds.confirmed(2, 99);
    await world.seen();
    expect([first.ending, second.ending]).toEqual([42, 43]);
  });

  test('no read waits beyond its deadline, in a round or before it', async () => {
    const [first, second] = [world.read(150), world.read(50)];
    world.now = 50;
    world.rounds.tick();
    await world.seen();
    expect([first.ending, second.ending]).toEqual([undefined, 'NO_LEADER']);
    world.now = 150;
    world.rounds.tick();
    await world.seen();
    expect(first.ending).toBe('NO_LEADER');
    world.now = 300;
    world.rounds.tick();
    expect(world.started).toEqual([1]);
  });

  test('the number of waiting reads is limited', async () => {
    const readers = Array.from({ length: MAX_READERS + 1 }, () => world.read());
    await world.seen();
    expect(readers.map(({ ending }) => ending)).toEqual([undefined, undefined, undefined, undefined, 'OVERLOADED']);
    world.rounds.confirmed(1, 1);
    await world.seen();
    const another = world.read();
    await world.seen();
    expect(another.ending).toBeUndefined();
  });

  test('a stop rejects all waiting reads', async () => {
    const readers = [world.read(), world.read()];
    world.rounds.rejectAll(new ReplicaError('STOPPING', 'bye'));
    await world.seen();
    expect(readers.map(({ ending }) => ending)).toEqual(['STOPPING', 'STOPPING']);
    world.rounds.confirmed(1, 1);
    world.rounds.tick();
    expect(world.started).toEqual([1]);
  });

  test('a restarted process uses different round numbers, so late responses to the old one are ignored', async () => {
    const random = new SeededRandom(494);
    const begun = new Set<number>();
    for (let life = 0; life < 1_000; life += 1) {
      const contexts: number[] = [];
      const rounds = new ReadRounds(
        randomReadContext(random),
        (context) => contexts.push(context),
        () => 0,
        RETRY_MS,
        MAX_READERS,
        atOnce,
      );
      const read = rounds.request(1);
      for (const old of begun) rounds.confirmed(old, 10);
      rounds.confirmed(contexts[0]!, 20);
      expect(await read).toBe(20);
      expect(Number.isSafeInteger(contexts[0]! + 2 ** 20)).toBe(true);
      begun.add(contexts[0]!);
    }
  });

  test('reads of one event loop iteration share a round, which begins after the last of them', async () => {
    const started: number[] = [];
    const deferred: (() => void)[] = [];
    const start = (context: number) => started.push(context);
    const rounds = new ReadRounds(
      0,
      start,
      () => 0,
      RETRY_MS,
      MAX_READERS,
      (task) => deferred.push(task),
    );
    const reads = [rounds.request(1), rounds.request(1)];
    expect(started).toEqual([]);
    for (const task of deferred) task();
    rounds.confirmed(1, 7);
    expect(await Promise.all(reads)).toEqual([7, 7]);
    expect(started).toEqual([1]);
  });

  test('a leader that confirms at once serves one reader after the other', async () => {
    const answered: number[] = [];
    const eager: ReadRounds = new ReadRounds(
      0,
      (context) => eager.confirmed(context, context * 10),
      () => 0,
      RETRY_MS,
      MAX_READERS,
      atOnce,
    );
    for (let reader = 0; reader < 10; reader += 1) answered.push(await eager.request(1));
    expect(answered).toEqual([10, 20, 30, 40, 50, 60, 70, 80, 90, 100]);
  });
});
