import { NodeError } from '../../src/errors/node-error';
import { ContactWatch } from '../../src/group/contact-watch';
import { ChangeSignal, systemScheduleOnce } from '../../src/platform/change-signal';

const node = { appliedIndex: 0, hasLeader: true, confirmations: 0 };
let watch: ContactWatch;

beforeEach(() => {
  jest.useFakeTimers();
  Object.assign(node, { appliedIndex: 0, hasLeader: true, confirmations: 0 });
  watch = new ContactWatch({
    appliedIndex: () => node.appliedIndex,
    confirm() {
      node.confirmations++;
      return node.hasLeader ? Promise.resolve() : Promise.reject(new NodeError('NOT_READY', 'Nobody answers.'));
    },
    electionTimeoutMs: 2_000,
    changeSignal: new ChangeSignal(),
    after: systemScheduleOnce,
  });
});

afterEach(() => jest.useRealTimers());

function reader() {
  const stop = new AbortController();
  const state: { reason?: string; stop: () => void } = { stop: () => stop.abort() };
  watch.until(() => false, stop.signal).catch((error) => (state.reason = error.reason));
  return state;
}

test('readers fail after four election timeouts without a leader, and work again afterwards', async () => {
  const readers = [reader(), reader()];
  node.hasLeader = false;
  await jest.advanceTimersByTimeAsync(8_999);
  expect(readers.map(({ reason }) => reason)).toEqual([undefined, undefined]);
  await jest.advanceTimersByTimeAsync(1);
  expect(readers.map(({ reason }) => reason)).toEqual(['NO_LEADER', 'NO_LEADER']);
  node.hasLeader = true;
  await jest.advanceTimersByTimeAsync(2_000);
  const later = reader();
  await jest.advanceTimersByTimeAsync(60_000);
  expect(later.reason).toBeUndefined();
});

test('repeated elections end nothing', async () => {
  const waiting = reader();
  for (let i = 0; i < 10; i++) {
    node.hasLeader = i % 2 === 1;
    await jest.advanceTimersByTimeAsync(5_000);
  }
  expect(waiting.reason).toBeUndefined();
});

test('a reader fails even if another group keeps interrupting its wait', async () => {
  node.hasLeader = false;
  const waits: ReturnType<typeof reader>[] = [];
  for (let i = 0; i < 100; i++) {
    waits.push(reader());
    await jest.advanceTimersByTimeAsync(100);
    waits.at(-1)!.stop();
  }
  expect(waits.at(-1)!.reason).toBe('NO_LEADER');
});

test('readers share the confirmations, which stop while entries arrive and when the readers leave', async () => {
  const readers = Array.from({ length: 100 }, reader);
  await jest.advanceTimersByTimeAsync(5_000);
  expect(node.confirmations).toBe(5);
  for (let i = 0; i < 10; i++) {
    node.appliedIndex++;
    await jest.advanceTimersByTimeAsync(500);
  }
  expect(node.confirmations).toBe(5);
  for (const { stop } of readers) stop();
  await jest.advanceTimersByTimeAsync(60_000);
  expect([node.confirmations, jest.getTimerCount()]).toEqual([6, 0]);
});
