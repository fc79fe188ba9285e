/** The largest requests that may span partitions, and the limits of the coordinator. */
import { DEFAULT_LIMITS } from '../../src/group/limits';
import { type Command } from '../../src/ledger/commands/commands';
import { MAX_CROSS_TRANSFERS_PER_TRANSACTION } from '../../src/ledger/commands/round-commands';
import { MAX_DESTINATIONS, MAX_SOURCES } from '../../src/ledger/splits/split';
import { LockSet } from '../../src/partitions/coordinator/lock-set';
import {
  FIRST_ROUND_COMMANDS,
  MAX_WAITING_COMMANDS,
  RequestQueue,
} from '../../src/partitions/coordinator/request-queue';
import { chunkOf } from '../../src/partitions/requests';
import { createLedger, EXPIRE, linked, pending } from '../ledger/ledger-under-test';
import { resultsOf, serviceOf } from '../support/service-calls';
import { FundedPartitions, pay } from './funded-partitions';
import { nameOf } from './in-memory-partitions';
import { submitCommands } from '../support/ledger-writes';

const MAX_ENTRY_BYTES = 4 << 20;
const DEADLINE_MS = 300_000;

let partitions: FundedPartitions;

beforeEach(async () => {
  partitions = await FundedPartitions.start();
  await partitions.submit(createLedger('GBP', { autoOpen: true, min: -100n }));
});

afterEach(async () => {
  await partitions.finish();
  const sizes = partitions.groups.flatMap(({ submitted }) => submitted.map(({ chunk }) => chunk.length));
  expect(Math.max(...sizes)).toBeLessThan(MAX_ENTRY_BYTES);
});

const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));
const longName = (role: string, i: number): string => `${role} ${i} `.padEnd(128, 'x');

async function distinctResults(commands: Command[]): Promise<string[]> {
  expect(chunkOf(commands).length).toBeLessThanOrEqual(DEFAULT_LIMITS.batchBytes);
  const { outcomes } = await submitCommands(partitions.ledger, commands, { subject: 'shop', timeoutMs: DEADLINE_MS });
  return [...new Set(outcomes.map(nameOf))];
}

async function call(method: string, request: object): Promise<string[]> {
  const answer = await serviceOf(partitions.ledger, queueMicrotask)({ method, request }, DEADLINE_MS);
  return answer.error ? [answer.error] : [...new Set(resultsOf(answer).map(({ result }) => result))];
}

test('the longest transaction that fills a batch can be held, retried, posted and refunded', async () => {
  const holds = times(MAX_CROSS_TRANSFERS_PER_TRANSACTION, (i) => ({
    ...pending({
      id: `${i}`.padEnd(64, 'x'),
      from: longName('payer', i),
      to: longName('payee', i),
      amount: '1',
      ledger: 'GBP',
    }),
    labels: { one: 'x'.repeat(200), two: 'x'.repeat(200), three: 'x'.repeat(200) },
  }));
  expect(await distinctResults(linked('order', ...holds))).toEqual(['ok']);
  expect(await distinctResults(linked('order', ...holds))).toEqual(['ok again']);
  expect(await call('PostTransaction', { id: 'capture', transaction: 'order' })).toEqual(['ok']);
  expect(await call('ReverseTransaction', { id: 'refund', transaction: 'order', amount: '250' })).toEqual(['ok']);
  expect(await partitions.balances(longName('payer', 999), longName('payee', 0))).toEqual(['-75/0/0', '75/0/0']);
});

test('a longer transaction is refused without an effect', async () => {
  const transfers = times(MAX_CROSS_TRANSFERS_PER_TRANSACTION + 1, (i) => pay(`t${i}`, 'a', 'c', '0.01'));
  expect(await distinctResults(linked('order', ...transfers))).toEqual([
    'partitions_must_be_same',
    'linked_transfer_failed',
  ]);
  expect(await partitions.balances('a')).toEqual(['10000/0/0']);
});

test('a transaction that fills a call and stays in one partition succeeds although a round has locked its payer', async () => {
  const commit = partitions.holdBack(0, 'commit_round');
  const first = partitions.results(...linked('first', pay('x', 'd', 'c')));
  await commit.arrived;
  const attempt = partitions.holdBack(1, 'transfer');
  const long = distinctResults(
    linked('order', ...times(DEFAULT_LIMITS.batchItems, (i) => pay(`t${i}`.padEnd(64, 'x'), 'd', 'h', '0.01'))),
  );
  await attempt.arrived;
  attempt.release();
  commit.release();
  expect([await first, await long, await partitions.balances('d')]).toEqual([['ok'], ['ok'], ['1710/0/0']]);
});

test('a send may have the most sources, destinations and labels at once', async () => {
  const from = times(MAX_SOURCES, (i) => ({ account: longName('payer', i) }));
  const to = times(MAX_DESTINATIONS, (i) => ({ account: longName('payee', i), share: `1/${MAX_DESTINATIONS}` }));
  const labels = times(8, (i) => ({ key: `k${i}`, value: 'x'.repeat(240) }));
  expect(await call('Send', { id: 'order', ledger: 'GBP', amount: '32', from, to, labels })).toEqual(['ok']);
  expect(await partitions.balances(longName('payer', 31))).toEqual(['-100/0/0']);
});

test('a full call of transactions keeps its order over several rounds', async () => {
  const path = 'adcb';
  const pass = (i: number): Command =>
    pay(`t${i}`, path[i % 4]!, path[(i + 1) % 4]!, i === 0 ? '100' : i < 4 ? `${100 * (i + 1)}` : '400');
  const commands = times(DEFAULT_LIMITS.batchItems / 2, (i) => linked(`g${i}`, pass(2 * i), pass(2 * i + 1)));
  expect(await distinctResults(commands.flat())).toEqual(['ok']);
  expect(await partitions.balances(...path)).toEqual(['0/0/0', '0/0/0', '40000/0/0', '0/0/0']);
});

test("the coordinator's queue refuses a call while it is full, and has room again when a call ends", () => {
  const queue = new RequestQueue();
  const open = (count: number) =>
    queue.open({ type: 1, kind: 'request', chunk: chunkOf(times(count, () => EXPIRE)), count, subject: '' }, Infinity);
  open(MAX_WAITING_COMMANDS - 2);
  const last = open(2);
  expect(() => open(1)).toThrow(expect.objectContaining({ reason: 'OVERLOADED' }));
  queue.close(last);
  queue.close(last);
  expect(() => open(3)).toThrow('was not done');
  open(2);
  expect(queue.requests.size).toBe(MAX_WAITING_COMMANDS);
});

test('a new request has to wait only for the requests that no round has looked at', () => {
  const [queue, count] = [new RequestQueue(), 2 * FIRST_ROUND_COMMANDS];
  const chunk = chunkOf(times(count, () => EXPIRE));
  queue.open({ type: 1, kind: 'request', chunk, count, subject: '' }, Infinity);
  for (const expected of [2, 1, 0]) {
    expect(queue.roundsAhead).toBe(expected);
    for (const request of queue.unplanned(0)) request.locks = new LockSet();
  }
});
