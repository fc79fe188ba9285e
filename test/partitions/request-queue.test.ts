import { ResultCode } from '../../src/ledger/commands/result-codes';
import { OUTCOME_ROW_BYTES } from '../../src/log/outcome-size';
import { uniformAnswer } from '../../src/partitions/coordinator/answers';
import { LockSet, MAX_KEYS } from '../../src/partitions/coordinator/lock-set';
import {
  CallOrder,
  MAX_WAITING_COMMANDS,
  RequestQueue,
  type WaitingRequest,
} from '../../src/partitions/coordinator/request-queue';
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

/** Opens a call whose first requests need these locks. "1a" is the key "a" in partition 1. */
function openWith(queue: RequestQueue, ...needs: string[]): WaitingRequest[] {
  const requests = [...queue.open(WRITE, DEADLINE_MS).unanswered].slice(0, needs.length);
  for (const [at, request] of requests.entries()) {
    request.locks = new LockSet();
    for (const lock of needs[at]!.split(' ')) request.locks.add(Number(lock[0]), lock.slice(1));
  }
  return requests;
}

test('a call is not untouched once a round has looked at one of its requests', () => {
  expect(openWith(new RequestQueue(), '0a')[0]!.call.isUntouched).toBe(false);
});

test('a closed call keeps its answers, and denies only the requests that cannot succeed any more', async () => {
  const queue = new RequestQueue();
  const [paid, inDoubt] = openWith(queue, '0a', '0b');
  const { call } = paid!;
  const onAnswered = jest.fn();
  const answered = call.answered.then(onAnswered);
  queue.requests.delete(paid!);
  call.answer(paid!, uniformAnswer(ResultCode.OK, 1));
  call.answer(paid!);
  inDoubt!.isInDoubt = true;
  await Promise.resolve();
  expect(onAnswered).not.toHaveBeenCalled();
  queue.close(call);
  const results = [...call.outcomes.filter((_, at) => at % OUTCOME_ROW_BYTES === 0)];
  const denied = Array(CALL_SIZE - 2).fill(ResultCode.PARTITION_UNAVAILABLE);
  expect([results, queue.requests.size]).toEqual([[ResultCode.OK, ResultCode.TRANSFER_UNDER_WAY, ...denied], 0]);
  await answered;
});

test('a request does not overtake one of its call with which it shares a lock, even through a third', () => {
  const queue = new RequestQueue();
  const requests = [...openWith(queue, '0a 1x', '0b 1y', '0a 0c', '0c', '0b', '0d'), ...openWith(queue, '0a')];
  const round = queue.select((partition) => partition === 1);
  expect(round.requests.map((request) => requests.indexOf(request))).toEqual([5, 6]);
  expect([...round.locks.byPartition.get(0)!.keys()]).toEqual(['d', 'a']);
});

test('a request whose locks are not all known holds back the rest of its call', () => {
  const [first, second, third] = openWith(new RequestQueue(), '0a', '0b', '0c');
  const order = new CallOrder();
  const unplanned = { ...first!, locks: undefined };
  order.skip(unplanned);
  expect([order.isBlocked(third!), order.isBlocked(unplanned)]).toEqual([false, false]);
  order.skip(first!, false);
  order.skip(second!);
  expect(order.isBlocked(third!)).toBe(true);
});

test('a round has a limited size, and waiting requests cannot fill it', () => {
  const queue = new RequestQueue();
  for (let call = 0; call < 42; call++)
    for (const request of openWith(queue, ...Array(CALL_SIZE).fill('0a'))) request.isBusy = call < 9;
  const { requests } = queue.select(() => false);
  expect([requests.length, requests.filter(({ isBusy }) => isBusy).length]).toEqual([1_280, 256]);
  for (let key = 1; key < MAX_KEYS; key++) requests[0]!.locks!.add(0, String(key));
  expect(queue.select(() => false).requests.length).toBe(1);
});
