/** Concurrent sends that cross the same partitions share a call of the coordinator, and still end on their own. */
import { uuidForPartition } from '../../src/client/ids/transfer-ids';
import { NodeError } from '../../src/errors/node-error';
import { RoutedWriter } from '../../src/partitions/routed-writer';
import { createLedger, openAccount } from '../ledger/ledger-under-test';
import { type Answer, sendTogether, serviceOf } from '../support/service-calls';
import { pay } from './funded-partitions';
import { InMemoryPartitions } from './in-memory-partitions';
import { NumberedPort } from './numbered-port';

let partitions: InMemoryPartitions;
let coordinate: jest.SpyInstance;

/** Of four partitions, a and e are in 0, d and h in 1, c and g in 2, b and f in 3. The payers d and h have 10.00. */
beforeEach(async () => {
  partitions = new InMemoryPartitions(
    { partitions: 4, hasKeys: true },
    undefined,
    (number) => new NumberedPort(number),
  );
  await partitions.submit(createLedger('USD'));
  await partitions.submit(openAccount('a', { min: 'none' }), ...[...'bcdefgh'].map((name) => openAccount(name)));
  await partitions.submit(pay('fund d', 'a', 'd', '10'), pay('fund h', 'a', 'h', '10'));
  coordinate = jest.spyOn(RoutedWriter.prototype, 'coordinate');
});

afterEach(async () => {
  jest.restoreAllMocks();
  await partitions.finish();
  expect(partitions.errors).toEqual([]);
});

function order(from: string, to: string, amount = '1', id = uuidForPartition(1)): object {
  return { id, amount, ledger: 'USD', from: [{ account: from }], to: [{ account: to, share: 'remaining' }] };
}

const summaryOf = ({ result }: Answer): string => `${result.result}${result.replayed ? ' again' : ''}`;

function separately(requests: readonly object[]): Promise<Answer>[] {
  const service = serviceOf(partitions.ledger, setImmediate);
  return requests.map((request) => service({ method: 'Send', request }, 20_000));
}

describe.each([
  ['separate calls', async (requests: readonly object[]) => separately(requests)],
  ['a message of calls', (requests: readonly object[]) => sendTogether(partitions.ledger, requests)],
])('as %s', (_, start) => {
  const send = async (...requests: object[]): Promise<Answer[]> => Promise.all(await start(requests));

  test('each send has its own result and offset, and a token that covers its payee', async () => {
    const [first, { coordinated }] = [order('d', 'c', '6'), partitions.ledger.pathCounts];
    const answers = await send(first, order('d', 'g', '6'), order('h', 'c', '2'), first);
    expect(answers.map(summaryOf)).toEqual(['ok', 'insufficient_funds', 'ok', 'ok again']);
    expect(coordinate).toHaveBeenCalledTimes(1);
    expect(partitions.ledger.pathCounts.coordinated).toBe(coordinated + 4);
    expect(answers.map(({ position }) => position.offset)).toEqual(answers.map(({ result }) => result.offset));
    const positions = partitions.ledger['partitions']['positionsIn'](answers[2].position.token);
    expect(positions).toContainEqual({ group: 2, index: partitions.groups[2]!.position().appliedIndex });
  });

  test('the id of another send fails only its own call', async () => {
    const id = uuidForPartition(1);
    await send(order('d', 'c', '1', id));
    const answers = await send(order('d', 'c', '2', id), order('h', 'c'));
    expect(answers.map((answer) => answer.result.result)).toEqual([expect.stringMatching(/^exists_with/), 'ok']);
  });

  test('a send that waits for a payment to another partition does not hold up the others', async () => {
    const held = partitions.holdBack(3, 'reserve_crossing');
    const payment = partitions.results(pay('slow', 'd', 'b', '8'));
    await held.arrived;
    const [waiting, free] = await start([order('d', 'c', '5'), order('h', 'c')]);
    expect(summaryOf(await free)).toBe('ok');
    held.release();
    expect([await payment, summaryOf(await waiting)]).toEqual([['ok'], 'insufficient_funds']);
  });
});

test('sends that need different partitions share nothing, so one that is down stops only its own', async () => {
  const held = partitions.holdBack(3, 'lock_rows');
  const [stalled, free] = separately([order('d', 'b'), order('h', 'c')]);
  expect(summaryOf(await free)).toBe('ok');
  expect(coordinate).toHaveBeenCalledTimes(2);
  held.release();
  expect(summaryOf(await stalled)).toBe('ok');
});

test('a refusal of the shared call is a refusal of each send', async () => {
  coordinate.mockRejectedValueOnce(new NodeError('OVERLOADED', 'Too many requests are waiting.'));
  expect(await Promise.all(separately([order('d', 'c'), order('h', 'c')]))).toMatchObject([
    { error: 'OVERLOADED' },
    { error: 'OVERLOADED' },
  ]);
});
