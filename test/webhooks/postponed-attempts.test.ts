/** What webhooks, relays and record filters make of rounds, and of the attempts that their locks postpone. */
import { messageOf } from '../../src/cli/ledger/relay/relayed-message';
import { type ConsumedRecord, decodeLedgerRecord, partitionOfKey } from '../../src/client';
import { DEFAULT_LIMITS } from '../../src/group/limits';
import { type LogRecordView } from '../../src/group/node-port';
import { type FilterRequest, RecordFilter } from '../../src/service/follow/record-filter';
import { eventOf } from '../../src/webhooks/webhook-event';
import { createLedger, linked, pending, post, transfer } from '../ledger/ledger-under-test';
import { InMemoryPartitions } from '../partitions/in-memory-partitions';
import { until } from '../support/until';

const partitions = new InMemoryPartitions(4);
const pay = (id: string, from: string, to: string, amount = 100n) => transfer({ id, from, to, amount, ledger: 'USD' });
let records: (LogRecordView & { partition: number })[] = [];

async function readLogs(): Promise<void> {
  const pages = await Promise.all(partitions.groups.map((group) => group.readRecords(0, 1 << 20, 5_000)));
  records = pages.flatMap((page, partition) => page.records.map((record) => ({ partition, ...record })));
}

beforeAll(async () => {
  expect([...'abcd'].map((name) => partitionOfKey(name, 4))).toEqual([0, 3, 2, 1]);
  await partitions.submit(createLedger('USD', { autoOpen: true, min: -1000n, max: 1000n }));
  await partitions.submit(pay('first', 'a', 'b'), pay('second', 'c', 'd'));
  const commit = partitions.holdBack(0, 'commit_round');
  const round = partitions.results(...linked('round', pay('leg', 'a', 'b')));
  await commit.arrived;
  const attempts = [pay('to locked', 'c', 'b'), pay('from locked', 'b', 'd')].map((one) => partitions.results(one));
  await until('both attempts are postponed', async () => {
    await readLogs();
    const postponed = records
      .map(({ value }) => decodeLedgerRecord(value))
      .filter(({ outcome }) => outcome?.result === 'partition_unavailable');
    return (
      postponed.some(({ command }) => command === 'decide_crossing') &&
      postponed.some(({ fields }) => fields['text_id'] === 'from locked')
    );
  });
  commit.release();
  expect((await Promise.all([round, ...attempts])).flat()).toEqual(['ok', 'ok', 'ok']);
  expect(await partitions.results(pay('refused', 'a', 'c', 5000n))).toEqual(['insufficient_funds']);
  await readLogs();
});
afterAll(() => partitions.finish());

test.each([
  [
    'webhook',
    async (record: (typeof records)[number]) => (await eventOf(partitions.ledger, record.partition, record))?.body,
  ],
  ['relay', async (record: (typeof records)[number]) => messageOf(record as ConsumedRecord, '')?.value.toString()],
])('a %s reports no postponed attempt as a refusal, and its amounts add up', async (_, bodyOf) => {
  const events = (await Promise.all(records.map(bodyOf))).flatMap((body) => (body ? JSON.parse(body) : []));
  const sum = (field: string): number => events.reduce((total, { outcome }) => total + Number(outcome[field] ?? 0), 0);
  expect(new Set(events.map(({ outcome }) => outcome.result))).toEqual(
    new Set(['ok', 'transfer_under_way', 'insufficient_funds']),
  );
  expect(events.filter(({ command }) => /_round|lock_rows/.test(command))).toEqual([]);
  expect([sum('amount_moved'), sum('amount_held'), sum('amount_released')]).toEqual([10, 1, 1]);
});

function matching(criteria: Partial<FilterRequest>) {
  const request = { types: [], commands: [], ledgers: [], accounts: [], handles: [], results: [], ...criteria };
  return records
    .filter((record) =>
      new RecordFilter(request, DEFAULT_LIMITS).matches(record, partitions.groups[record.partition]!.reader),
    )
    .map(({ value }) => decodeLedgerRecord(value));
}

test('a filter by account or ledger never passes the records of a round, which have the rows of all callers', () => {
  const commands = ['lock_rows', 'commit_round', 'apply_round'];
  expect(new Set(matching({ commands }).map(({ command }) => command))).toEqual(new Set(commands));
  expect(matching({ commands, accounts: [...'abcd'] })).toEqual([]);
  expect(matching({ commands, ledgers: ['USD'] })).toEqual([]);
});

test('a filter by account passes each payment once, and a refused payment from another partition', () => {
  const idsOf = (account: string, result: string) =>
    matching({ accounts: [account], results: [result] }).map(({ fields }) => fields['text_id']);
  expect(idsOf('b', 'ok').sort()).toEqual(['first', 'from locked', 'leg', 'to locked']);
  expect(idsOf('c', 'insufficient_funds')).toEqual(['refused']);
});

describe('a filter for the command transfer', () => {
  beforeAll(async () => {
    const hold = (id: string) => pending({ id, from: 'd', to: 'a', amount: '1' });
    const requests = [
      hold('hold'),
      post({ id: 'post', to: 'hold' }),
      pay('local', 'a', 'e'),
      pay('too much', 'd', 'b', 900n),
    ];
    const results: string[] = [];
    for (const request of requests) results.push(...(await partitions.results(request)));
    expect(results).toEqual(['ok', 'ok', 'ok', 'exceeds_max_balance']);
    await readLogs();
  });

  test.each([
    [[], ['first', 'from locked', 'hold', 'leg', 'local', 'post', 'refused', 'second', 'to locked', 'too much']],
    [['*'], ['first', 'from locked', 'hold', 'leg', 'local', 'post', 'refused', 'second', 'to locked', 'too much']],
    [['a'], ['first', 'hold', 'leg', 'local', 'post', 'refused']],
    [['b'], ['first', 'from locked', 'leg', 'to locked', 'too much']],
    [
      ['c', 'd'],
      ['from locked', 'hold', 'post', 'refused', 'second', 'to locked', 'too much'],
    ],
  ])('and the accounts %j gives a webhook each of their transfers once', async (accounts, ids) => {
    const request = { types: [], commands: ['transfer'], ledgers: [], accounts, handles: [], results: [] };
    const delivered: string[] = [];
    for (const record of records) {
      if (!new RecordFilter(request, DEFAULT_LIMITS).matches(record, partitions.groups[record.partition]!.reader))
        continue;
      const event = await eventOf(partitions.ledger, record.partition, record);
      if (event) delivered.push(JSON.parse(event.body).fields.text_id);
    }
    expect(delivered.sort()).toEqual(ids);
  });
});
