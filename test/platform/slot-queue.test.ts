import { SlotQueue } from '../../src/platform/slot-queue';
import { yieldToEventLoop } from '../../src/platform/waiting';

/** A task's name begins with the letter of its caller. */
function queueOf(maxRunning: number, maxRunningPerCaller: number, maxWaiting: number) {
  const errors = { queueFull: () => new Error('full'), abandoned: () => new Error('abandoned') };
  const slots = new SlotQueue({ maxRunning, maxRunningPerCaller, maxWaiting, ...errors });
  const events: string[] = [];
  const endings = new Map<string, () => void>();
  const add = (names: string, signal = new AbortController().signal): void => {
    for (const name of names.split(' ')) {
      const task = (): Promise<void> => {
        events.push(name);
        return new Promise((resolve) => endings.set(name, resolve));
      };
      slots.run(() => signal, task, name[0]).catch((error: Error) => events.push(`${name}:${error.message}`));
    }
  };
  const eventsAfterEnding = async (names: string): Promise<string> => {
    await yieldToEventLoop();
    for (const name of names.split(' ')) {
      endings.get(name)!();
      await yieldToEventLoop();
    }
    return events.join(' ');
  };
  return { add, eventsAfterEnding };
}

test('callers take turns', async () => {
  const { add, eventsAfterEnding } = queueOf(1, 1, 9);
  add('a1 a2 a3 b1 b2 c1');
  expect(await eventsAfterEnding('a1 b1 c1 a2 b2')).toBe('a1 b1 c1 a2 b2 a3');
});

test('one caller leaves a slot for the others', async () => {
  const { add, eventsAfterEnding } = queueOf(3, 2, 9);
  add('a1 a2 a3 b1 b2');
  expect(await eventsAfterEnding('b1 b2')).toBe('a1 a2 b1 b2');
  expect(await eventsAfterEnding('a1')).toBe('a1 a2 b1 b2 a3');
});

test('a full queue refuses the caller with the most waiting tasks', async () => {
  const { add, eventsAfterEnding } = queueOf(1, 1, 2);
  add('a1 a2 a3 a4 b1');
  expect(await eventsAfterEnding('a1 b1')).toBe('a1 a4:full a3:full b1 a2');
});

test('an aborted task frees its place in the queue', async () => {
  const { add, eventsAfterEnding } = queueOf(1, 1, 1);
  const controller = new AbortController();
  add('a1 b1', controller.signal);
  controller.abort();
  add('c1');
  expect(await eventsAfterEnding('a1')).toBe('a1 b1:abandoned c1');
});
