import { LockSet } from '../../src/partitions/coordinator/lock-set';
import { MAX_WAITING_COMMANDS, RequestQueue } from '../../src/partitions/coordinator/request-queue';
import { chunkOf } from '../../src/partitions/requests';
import { transfer } from '../ledger/ledger-under-test';

const DEADLINE_MS = 2_000;
const CALL_SIZE = 32;
const WRITE = {
  type: 1,
  kind: 'request',
  subject: '',
  count: CALL_SIZE,
  chunk: chunkOf(
    Array.from({ length: CALL_SIZE }, (_, i) => transfer({ id: `t${i}`, from: 'a', to: 'b', amount: '1' })),
  ),
} as const;

/** Offers twice what the coordinator can decide. Returns the share of its later decisions that arrive in time. */
function usefulShare(msPerCommand: number): number {
  const queue = new RequestQueue();
  let [now, nextArrival, roundMs, useful, decided] = [DEADLINE_MS, 0, 0, 0, 0];
  for (let round = 0; round < 30; round++) {
    for (; nextArrival < now; nextArrival += (CALL_SIZE * msPerCommand) / 2)
      queue.open(WRITE, nextArrival + DEADLINE_MS);
    for (const call of queue.calls) if (call.deadline < now) queue.close(call);
    for (const request of queue.unplanned(now + 3 * roundMs)) request.locks = new LockSet();
    const { requests } = queue.select(() => false);
    for (const request of requests) queue.requests.delete(request);
    now += roundMs = requests.length * msPerCommand;
    queue.recordDecision(requests, roundMs / 4);
    if (round < 10) continue;
    decided += requests.length;
    useful += requests.filter(({ call }) => call.deadline >= now + roundMs).length;
  }
  return useful / decided;
}

test.each([0.2, 4])('an overloaded coordinator that needs %d ms per command still answers in time', (msPerCommand) => {
  expect(usefulShare(msPerCommand)).toBe(1);
});

test('a request with little time left is started if the round has room', () => {
  const queue = new RequestQueue();
  queue.open(WRITE, 1);
  expect(queue.unplanned(1_000)).toHaveLength(CALL_SIZE);
});

test.each([CALL_SIZE, MAX_WAITING_COMMANDS - CALL_SIZE])(
  'a queue with room for %i commands takes exactly that many, also after a call has ended',
  (room) => {
    const queue = new RequestQueue();
    queue.open({ ...WRITE, count: MAX_WAITING_COMMANDS - room }, 1);
    for (const _ of [1, 2]) {
      expect(() => queue.open({ ...WRITE, count: room + 1 }, 1)).toThrow('Too many');
      queue.close(queue.open({ ...WRITE, count: room }, 1));
    }
  },
);

test('a call is not untouched once one of its requests is answered, because OVERLOADED would deny that payment', () => {
  const call = new RequestQueue().open(WRITE, DEADLINE_MS);
  expect(call.isUntouched).toBe(true);
  call.answer([...call.unanswered][0]!, Buffer.alloc(call.outcomes.length / CALL_SIZE));
  expect(call.isUntouched).toBe(false);
});
