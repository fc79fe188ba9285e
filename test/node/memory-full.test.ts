/** The memory of a follower is full, and the calls go to the leader. */
import { type LedgerClient } from '../../src/client';
import { Rules } from '../../src/ledger/rules-versions';
import { portOf } from './groups/streams';
import { NodesInProcess } from './node-in-process';
import { eventually } from '../support/until';

const nodes = new NodesInProcess();
let client: LedgerClient<'return'>;

beforeAll(async () => {
  for (const name of 'ab') await nodes.start(name, new Rules());
  await nodes.untilVoters('a', 2);
  await nodes.untilAll('the newest rules', ({ rulesVersion }) => rulesVersion === new Rules().newest);
  client = await nodes.client('a');
});

afterAll(async () => {
  await client?.close();
  await nodes.close();
});

test('the cluster refuses only the calls that add to memory, says why, and resumes by itself', async () => {
  const payment = { debitAccount: 'bank', creditAccount: 'shop', amount: '1', ledger: 'EUR' };
  await client.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true }]);
  await client.openAccounts([{ name: 'bank', ledger: 'EUR', minBalance: null }]);
  await client.hold({ ...payment, id: 'old' });
  await client.produce('value', { idempotencyKey: 'old' });
  const measure = jest.spyOn(nodes.node('b')['processMemory'], 'measure');
  measure.mockReturnValue([{ kind: 'container', used: 90, limit: 100 }]);
  await eventually('the notice', () => portOf(nodes.node('a')).ledger.memoryShortage());

  // These calls share one message, but a refusal must not affect the others.
  const calls = [
    ['ok', client.transfer(payment)],
    ['memory_full', client.transfer({ ...payment, creditAccount: 'newcomer' })],
    ['ok', client.hold({ ...payment, id: 'old' })],
    ['memory_full', client.hold(payment)],
    ['memory_full', client.transaction({ transfers: [payment, { ...payment, kind: 'pending' }] })],
    [
      'memory_full',
      client.send({ amount: '1', from: [{ account: 'bank' }], to: [{ account: 'shop' }], pending: true }),
    ],
    ['ok', client.post('old')],
    ['MEMORY_FULL', client.createStream('orders')],
    ['MEMORY_FULL', client.produce('value', { idempotencyKey: 'new' })],
    ['ok', client.produce('value', { idempotencyKey: 'old' })],
    ['ok', client.produce('value')],
  ] as const;
  const results = await Promise.allSettled(calls.map(([, call]) => call));
  expect(results.map((one) => (one.status === 'rejected' ? one.reason.reason : (one.value['result'] ?? 'ok')))).toEqual(
    calls.map(([result]) => result),
  );
  expect((await client.transfer({ ...payment, creditAccount: 'alone' })).result).toBe('memory_full');
  expect(await client.balance('shop')).toMatchObject({ posted: '2.00' });
  await eventually('the health problem', async () => JSON.stringify(await client.health()).includes('memory_full'));
  expect(await portOf(nodes.node('b')).cluster.metricsText()).toContain('ledger_memory_full{kind="container"} 1');

  measure.mockRestore();
  await eventually('a new hold', async () => (await client.hold(payment)).result === 'ok');
});

function growOtherNode(sizes: object): void {
  const { machine } = nodes.node('b')['group']!;
  jest
    .spyOn(machine, 'sizes', 'get')
    .mockReturnValue({ rows: 0, offsets: 0, runs: 0, textBytes: 0, crossHolds: 0, tableRows: 0, ...sizes });
}

test('after a warning, a table at its fixed limit refuses new holds but lets old ones end', async () => {
  await client.openAccounts(['till', 'safe'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
  const payment = { debitAccount: 'till', creditAccount: 'safe', amount: '1' };
  growOtherNode({ crossHolds: 6_000_000 });
  await eventually('the warning', async () => JSON.stringify(await client.health()).includes('rows_low'));
  expect((await client.hold({ ...payment, id: 'in-time' })).result).toBe('ok');

  growOtherNode({ crossHolds: 8_000_000 });
  await eventually('the notice', () => portOf(nodes.node('a')).ledger.memoryShortage());
  expect(await client.hold(payment)).toMatchObject({
    result: 'memory_full',
    message: expect.stringContaining('8000000 open cross-partition holds'),
  });
  expect((await client.post('in-time')).result).toBe('ok');

  growOtherNode({});
  await eventually('a new hold', async () => (await client.hold(payment)).result === 'ok');
});

test('values are refused before a log runs out of offsets, except for retries', async () => {
  const nextOffset = jest.spyOn(nodes.node('a')['group']!.machine, 'nextOffset', 'get').mockReturnValue(32e12);
  await expect(client.produce('value')).rejects.toMatchObject({ reason: 'MEMORY_FULL' });
  await expect(client.produce('value', { idempotencyKey: 'late' })).rejects.toMatchObject({ reason: 'MEMORY_FULL' });
  await client.produce('value', { idempotencyKey: 'old' });
  nextOffset.mockRestore();
});

test('payments, and later refunds, are refused before a partition on another node runs out of numbers', async () => {
  await client.createLedgers([{ code: 'CHF', scale: 2, autoOpen: true }]);
  await client.openAccounts([{ name: 'vault', ledger: 'CHF', minBalance: null }]);
  const payment = { debitAccount: 'vault', creditAccount: 'kiosk', amount: '1', ledger: 'CHF' };
  await client.transfer({ ...payment, id: 'earlier' });
  growOtherNode({ rows: 250e12 });
  await eventually('the notice', () => portOf(nodes.node('a')).ledger.memoryShortage()?.isExhausted);

  expect(await client.transfer(payment)).toMatchObject({
    result: 'memory_full',
    message: expect.stringContaining('new cluster'),
  });
  expect((await client.transfer({ ...payment, id: 'earlier' })).result).toBe('ok');
  expect(await client.balance('kiosk')).toMatchObject({ posted: '1.00' });
  await eventually('the health problem', async () => JSON.stringify(await client.health()).includes('rows_full'));

  expect((await client.reverse('earlier', { amount: '0.50' })).result).toBe('ok');
  growOtherNode({ offsets: 34e12 });
  await eventually('the last notice', () => portOf(nodes.node('a')).ledger.memoryShortage()?.isFinal);
  expect((await client.reverse('earlier')).result).toBe('memory_full');
});
