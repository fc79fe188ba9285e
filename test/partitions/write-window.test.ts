import { type NodeError } from '../../src/errors/node-error';
import { type Leave, WINDOW_COMMANDS, WriteWindow } from '../../src/partitions/write-window';
import { Deadline } from '../../src/platform/deadline';

const COMMANDS = 4;
const ROOM = WINDOW_COMMANDS.min / COMMANDS;

/** A window whose event loop is driven by the test. */
class Loop {
  readonly started: { name: string; leave: Leave }[] = [];
  readonly refusals: string[] = [];
  private readonly tasks: (() => void)[] = [];
  private readonly window = new WriteWindow(this);
  private ms = 0;

  now(): number {
    return this.ms;
  }

  after(_ms: number, task: () => void): () => void {
    this.tasks.push(task);
    return () => void this.tasks.splice(this.tasks.indexOf(task), 1);
  }

  write(caller: string, count: number, timeoutMs = 2_000, commands = COMMANDS): void {
    for (let i = 0; i < count; i++)
      Promise.resolve(this.window.enter(caller, commands, new Deadline(this, timeoutMs))).then(
        (leave) => this.started.push({ name: caller + i, leave }),
        (error: NodeError) => this.refusals.push(error.reason),
      );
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
  await loop.run(12, 100);
  expect(loop.started).toHaveLength(ROOM);
  expect(loop.refusals).toEqual(new Array<string>(5_000 - ROOM).fill('OVERLOADED'));
});

test('the callers take turns, and each keeps its order', async () => {
  const loop = new Loop();
  loop.write('a', 5_000);
  loop.write('b', 2);
  await loop.run(1, 100);
  for (const { leave } of loop.started.splice(0)) leave();
  await loop.run(1, 100);
  expect(loop.started.slice(0, 4).map(({ name }) => name)).toEqual([`a${ROOM}`, 'b0', `a${ROOM + 1}`, 'b1']);
});

test('writes that are never answered do not keep the others out of an idle node', async () => {
  const loop = new Loop();
  loop.write('a', 1_000, 30_000);
  await loop.run(100, 5);
  expect(loop.started).toHaveLength(1_000);
});

test('the window grows after quick writes, and shrinks after slow ones', async () => {
  const loop = new Loop();
  loop.write('a', 1_000, 60_000);
  const sizes: number[] = [];
  for (const ms of [10, 1_000, 10]) {
    await loop.run(3, ms);
    sizes.push(loop.started.length);
    for (const { leave } of loop.started.splice(0)) leave();
  }
  expect(sizes).toEqual([ROOM, 1.5 * ROOM, ROOM]);
});

test('a large batch leaves room for other writes', async () => {
  const loop = new Loop();
  loop.write('a', 1, 2_000, 8_000);
  loop.write('b', ROOM);
  await loop.run(1, 10);
  expect(loop.started).toHaveLength(1 + ROOM / 2);
});

test.each([
  [100, ['OVERLOADED']],
  [4_000, []],
])('%i ms after a slow write, one with a short timeout gets the refusals %j', async (ms, refusals) => {
  const loop = new Loop();
  loop.write('a', ROOM + 1, 60_000);
  await loop.run(1, 5_000);
  for (const { leave } of loop.started.splice(0)) leave();
  await loop.run(1, ms);
  loop.write('b', 1, 500);
  await loop.run(1, 1);
  expect(loop.refusals).toEqual(refusals);
});
