import { type NodeError } from '../../src/errors/node-error';
import { type EndWrite } from '../../src/partitions/admission';
import { FREE_COMMANDS, ORDER_MS, ORDINARY_LOAD, TICK_COMMANDS, WriteWindow } from '../../src/partitions/admission';
import { Deadline } from '../../src/platform/deadline';

const COMMANDS = 4;
const ROOM = FREE_COMMANDS / COMMANDS;

/** A window whose event loop is driven by the test. */
class Loop {
  readonly started: { name: string; leave: EndWrite }[] = [];
  readonly refusals: string[] = [];
  readonly delays: (number | undefined)[] = [];
  readonly turn = { end: jest.fn() };
  private readonly tasks: (() => void)[] = [];
  private readonly window = new WriteWindow(this);
  ms = 0;

  now(): number {
    return this.ms;
  }

  after(_ms: number, task: () => void): () => void {
    this.tasks.push(task);
    return () => void this.tasks.splice(this.tasks.indexOf(task), 1);
  }

  write(caller: string, count: number, { timeoutMs = 2_000, commands = COMMANDS, route = 1 } = {}): void {
    for (let i = 0; i < count; i++)
      Promise.resolve(
        this.window.enter({ caller, commands, route, deadline: new Deadline(this, timeoutMs), turn: this.turn }),
      ).then(
        (leave) => this.started.push({ name: caller + i, leave }),
        (error: NodeError) => {
          this.refusals.push(error.reason);
          this.delays.push(error.retryAfterMs);
        },
      );
  }

  /** Answers the started writes, and returns their number. */
  answer(): number {
    const writes = this.started.splice(0);
    for (const { leave } of writes) leave();
    return writes.length;
  }

  async run(iterations: number, msEach: number): Promise<void> {
    for (let i = 0; i < iterations; i++) {
      this.ms += msEach;
      for (const task of this.tasks.splice(0)) task();
      await Promise.resolve();
    }
  }
}

test('a busy node starts one window of a burst, and refuses the rest before its deadline', async () => {
  const loop = new Loop();
  loop.write('a', 5_000);
  await loop.run(15, 100);
  expect(loop.started).toHaveLength(ROOM);
  expect(loop.refusals).toEqual(new Array<string>(5_000 - ROOM).fill('OVERLOADED'));
  expect(new Set(loop.delays)).toEqual(new Set([1_000]));
});

test('refused writes are asked to come back at the rate of their route, within two seconds', async () => {
  const loop = new Loop();
  loop.write('a', ROOM + 25 * ROOM, { timeoutMs: 200 });
  await loop.run(1, 0);
  loop.ms = 100;
  expect(loop.answer()).toBe(ROOM);
  await loop.run(2, 0);
  const rounds = Array.from({ length: 25 * ROOM }, (_, i) => Math.floor(i / ROOM) + 1);
  expect(loop.delays).toEqual(rounds.map((round) => Math.min(2_000, 100 * round)));
});

test('the callers take turns, and each keeps its order', async () => {
  const loop = new Loop();
  loop.write('a', 5_000);
  loop.write('b', 2);
  await loop.run(1, 100);
  loop.answer();
  await loop.run(1, 100);
  expect(loop.started.slice(0, 4).map(({ name }) => name)).toEqual([`a${ROOM}`, 'b0', `a${ROOM + 1}`, 'b1']);
});

test('a route that never answers gets no more writes, and holds up no other route', async () => {
  const loop = new Loop();
  loop.write('a', 1_000, { timeoutMs: 30_000 });
  await loop.run(1, ORDER_MS - 1);
  expect(loop.turn.end).not.toHaveBeenCalled();
  await loop.run(1, 1);
  expect(loop.turn.end).toHaveBeenCalled();
  expect(loop.started.splice(0)).toHaveLength(ROOM);

  loop.write('a', 200, { route: 2 });
  let answered = 0;
  for (let round = 0; round < 10; round++) {
    await loop.run(1, 5);
    answered += loop.answer();
  }
  expect([answered, loop.refusals]).toEqual([200, []]);
});

/** Returns how many writes are started in each round trip, while more are waiting. */
async function roundSizes(roundMs: (writes: number) => number): Promise<number[]> {
  const [loop, sizes] = [new Loop(), new Array<number>()];
  loop.write('a', 2_000, { timeoutMs: 60_000 });
  for (let round = 0; round < 5; round++) {
    await loop.run(5, 0);
    await loop.run(1, roundMs(loop.started.length));
    sizes.push(loop.answer());
  }
  return sizes;
}

test('distance does not limit a route, but a backlog does', async () => {
  expect((await roundSizes(() => 1_000)).slice(0, 3)).toEqual([32, 96, 288]);
  expect(Math.max(...(await roundSizes((writes) => 16 * writes)))).toBe(96);
});

test.each([
  [true, TICK_COMMANDS / COMMANDS],
  [false, ROOM],
])('after quick writes with answered = %s, the next tick starts %i', async (isAnswered, count) => {
  const loop = new Loop();
  loop.write('a', 1_000);
  await loop.run(1, 1);
  for (const { leave } of loop.started.splice(0)) leave(isAnswered);
  await loop.run(1, 1);
  expect(loop.started).toHaveLength(count);
});

test.each([
  [ORDINARY_LOAD.writes, ORDINARY_LOAD.writes],
  [ORDINARY_LOAD.writes + 1, ROOM],
])('of %i writes, %i start before the first answer', async (count, started) => {
  const loop = new Loop();
  loop.write('a', count);
  await loop.run(3, ORDINARY_LOAD.waitMs);
  expect(loop.started).toHaveLength(started);
});

test('a large batch leaves room for other writes', async () => {
  const loop = new Loop();
  loop.write('a', 1, { commands: 8_000 });
  loop.write('b', ROOM);
  await loop.run(1, 10);
  expect(loop.started).toHaveLength(1 + ROOM / 2);
});

test.each([
  ['under overload', 1, ['OVERLOADED']],
  ['without overload', 0, []],
])('after slow writes %s, one with too little time is judged accordingly', async (_, excess, refusals) => {
  const loop = new Loop();
  loop.write('a', ROOM + excess);
  await loop.run(1, 1_800);
  loop.answer();
  loop.refusals.length = 0;
  loop.write('b', 2);
  await loop.run(1, 1);
  expect(loop.refusals).toEqual(refusals);
});
