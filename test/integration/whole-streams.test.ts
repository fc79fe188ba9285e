/** A reader is refused where it would miss records, and partitions neither hide nor delay each other's records. */
import { decodeLedgerRecord, LedgerClient, partitionOfKey, type RecordFilter } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { type Driver, goDriver, pythonDriver } from '../languages/driver';
import { MISSING_GO, MISSING_PYTHON } from '../languages/toolchains';
import { typescriptDriver } from '../languages/typescript-driver';
import { ClusterInProcess } from '../support/cluster-process';
import { testUnless } from '../support/optional-tests';
import { until } from '../support/until';

const PARTITIONS = [0, 1, 2, 3];
const [payer, payee] = [1, 2].map((partition) =>
  Array.from({ length: 50 }, (_, i) => `account-${i}`).find((name) => partitionOfKey(name, 4) === partition),
) as [string, string];

let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;

const run = (line: string) => ledger(['--addr', cluster.addresses[0]!, '--timeout', '60s', ...line.split(' ')]);

async function get(path: string) {
  const response = await fetch(`http://${cluster.node(0).addresses.http}/api/v1/${path}`);
  if (!response.ok) return [response.status, (await response.json()).code];
  await response.body!.cancel();
  return [response.status];
}

beforeAll(async () => {
  const sizes = ['segment', 'snapshot', 'retention'].flatMap((name) => [`--${name}-bytes`, '1MiB']);
  cluster = await ClusterInProcess.start({ nodes: 1, flags: [...sizes, '--partitions', '4'] });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
  await client.openAccounts([payer, payee].map((name) => ({ name, ledger: 'USD', minBalance: null })));
  await client.createStream('orders', 4);
  for (const partition of PARTITIONS) await client.stream('orders').produce(`order ${partition}`, { partition });
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
});

test('a reader that names no partition gets all of them, or is refused', async () => {
  const refused = { reason: 'PARTITION_REQUIRED', message: expect.stringContaining('4 partitions') };
  await expect(client.stream('orders').consume().next()).rejects.toMatchObject(refused);
  await expect(client.stream('orders').range()).rejects.toMatchObject(refused);
  await expect(client.consumeStream(0, { filter: { accounts: [payee] } }).next()).rejects.toMatchObject(refused);
  expect(await get('records/events?stream=orders&from=0')).toEqual([400, 'partition_required']);
  expect(await get('records/events?from=0')).toEqual([400, 'partition_required']);
  expect(await get('records/events?stream=orders&from=0&partition=0')).toEqual([200]);
  const opened = (await run('--output json consume --command open_account')).json();
  expect(opened.map(({ partition }) => partition)).toEqual([1, 2]);
  const offset = await client.produce('of the original protocol');
  const [record] = await Array.fromAsync(client.consumeStream(offset, { until: offset + 1 }));
  expect(record!.value.toString()).toBe('of the original protocol');
});

test('a reader waits at the end, and is refused beyond it', async () => {
  const orders = client.stream('orders');
  const refused = { reason: 'OFFSET_BEYOND_END', details: { next_offset: '1' } };
  await expect(orders.consume({ partition: 1, from: 2 }).next()).rejects.toMatchObject(refused);
  expect(await get('records/events?stream=orders&partition=1&from=2')).toEqual([400, 'offset_beyond_end']);
  for (const flag of ['', ' --follow']) {
    const result = await run(`consume --stream orders --partition 1 --from 2${flag}`);
    expect([result.exitCode > 0, result.stderr]).toEqual([true, expect.stringContaining('beyond the end')]);
  }
  const waiting = Array.fromAsync(orders.consume({ partition: 1, from: 1, until: 2 }));
  await orders.produce('later', { partition: 1 });
  expect(await waiting).toMatchObject([{ offset: 1 }]);
});

test('the records of a filter by command have the amounts of whole requests', async () => {
  const parties = { debitAccount: payer, creditAccount: payee };
  await client.transfer({ ...parties, amount: '100' });
  for (const [id, amount] of Object.entries({ open: '7', posted: '20', voided: '30' }))
    await client.hold({ ...parties, id, amount });
  await client.post('posted', { amount: '15' });
  await client.void('voided');
  await client.hold({ ...parties, id: 'expired', amount: '40', timeoutMs: 1_000 });
  // A balance shows the expiry before the payee's partition has its record.
  await client
    .stream()
    .consume({ partition: 2, filter: { commands: ['expire_hold'], accounts: [payee] } })
    .next();
  await client.updateAccounts([{ account: payee, frozen: 'all' }]);
  expect(await client.hold({ ...parties, amount: '50' })).toMatchObject({ result: 'credit_account_frozen' });

  async function totalsOf(filter: RecordFilter) {
    const totals = { onHold: 0, moved: 0 };
    for (const partition of PARTITIONS) {
      const { nextOffset } = await client.stream().range(partition);
      for await (const { value } of client.stream().consume({ partition, until: nextOffset, filter })) {
        const { amount_held = 0, amount_released = 0, amount_moved = 0 } = decodeLedgerRecord(value).outcome!;
        totals.onHold += Number(amount_held) - Number(amount_released);
        totals.moved += Number(amount_moved);
      }
    }
    return totals;
  }
  for (const accounts of [[], [payer], [payee], [payer, payee]]) {
    const totals = await totalsOf({ commands: ['transfer', 'expire_hold'], ...(accounts.length > 0 && { accounts }) });
    expect([accounts, totals]).toEqual([accounts, { onHold: 7, moved: 115 }]);
  }
});

test('a member that aborts its signal repeats no record, and one whose handler throws does', async () => {
  await client.createStream('jobs', 1);
  const jobs = client.stream('jobs');
  for (let i = 0; i < 3; i++) await jobs.produce(`job ${i}`);
  const handled: number[] = [];
  async function handleOne(fails: boolean) {
    const stop = new AbortController();
    for await (const { offset } of jobs.join('workers', { signal: stop.signal })) {
      handled.push(offset);
      if (fails) throw new Error('The handler has failed.');
      stop.abort();
    }
  }
  await handleOne(false);
  await expect(handleOne(true)).rejects.toThrow('The handler has failed.');
  await handleOne(false);
  await handleOne(false);
  expect(handled).toEqual([0, 1, 1, 2]);
});

describe('a new record does not wait for the backlog of another partition', () => {
  async function expectTurns(driver: Driver): Promise<void> {
    const stream = `backlog-${driver.name}`;
    await client.createStream(stream, 2);
    const backlog = Array.from({ length: 3_000 }, () => ({ value: 'bulk', partition: 0 }));
    await Array.fromAsync(client.stream(stream).produceAll(backlog));
    const values: string[] = [];
    try {
      const settings = { addresses: cluster.addresses, timeoutMs: 60_000, attemptTimeoutMs: 30_000 };
      await driver.call({ call: 'connect', client: stream, ...settings }, () => undefined);
      const request = { call: 'join', client: stream, stream, consumer: 'workers', start: 'earliest', delayMs: 20 };
      void driver.call(request, (value) => values.push(value));
      await until('the first records', () => values.length > 20);
      await client.stream(stream).produce('urgent', { partition: 1 });
      const handledBefore = values.length;
      await until('its turn', () => values.includes('urgent') || values.length > handledBefore + 500);
      expect(values).toContain('urgent');
    } finally {
      await driver.call({ call: 'close', client: stream }, () => undefined);
      await driver.stop();
    }
  }

  test('in TypeScript', () => expectTurns(typescriptDriver()));
  testUnless(MISSING_PYTHON, 'in Python', async () => expectTurns(await pythonDriver('asyncio')));
  testUnless(MISSING_GO, 'in Go', () => expectTurns(goDriver()));
});

test('a start at a time is refused if retention has deleted records after it', async () => {
  const timeOf = async (offset: number) =>
    (await Array.fromAsync(client.consumeStream(offset, { until: offset + 1 })))[0]!.timestamp;
  const deleted = await client.produce('deleted');
  const deletedAt = await timeOf(deleted);
  await until('the deletion', async () => {
    await client.produce(Buffer.alloc(256 << 10));
    return (await client.logRange()).firstOffset > deleted;
  });
  const keptAt = await timeOf(await client.produce('kept'));
  for (const path of ['events?', 'events?newest_first=true&', 'events/stream?', 'records/events?partition=0&']) {
    expect([path, await get(`${path}from_time=${deletedAt}`)]).toEqual([path, [400, 'offset_not_retained']]);
    expect([path, await get(`${path}from_time=${keptAt}`)]).toEqual([path, [200]]);
  }
  expect(await get('events')).toEqual([200]);
  const refused = { reason: 'OFFSET_NOT_RETAINED', message: expect.stringContaining('Give a time from') };
  const member = client.stream().join('late', { start: { time: deletedAt } });
  await expect(member.next()).rejects.toMatchObject(refused);
});
