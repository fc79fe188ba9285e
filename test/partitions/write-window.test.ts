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

  write(caller: string, count: number, timeoutMs = 2_000): void {
    for (let i = 0; i < count; i++)
      Promise.resolve(this.window.enter(caller, COMMANDS, new Deadline(this, timeoutMs))).then(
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
