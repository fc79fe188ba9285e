import { partitionOfKey } from '../../src/client';
import { type Webhook } from '../../src/ledger/metadata/webhook-table';
import { type Backend } from '../../src/service/backend';
import { countBacklog, type WebhookBacklog } from '../../src/service/streams/webhook-backlog';
import { encodeWebhookSettings } from '../../src/service/streams/webhook-settings';
import { createLedger, transfer } from '../ledger/ledger-under-test';
import { InMemoryPartitions } from '../partitions/in-memory-partitions';
import { until } from '../support/until';

const NO_FILTER = { types: [], commands: [], ledgers: [], accounts: [], handles: [], results: [] };

test.each([
  ['events', { types: [2], event_types: ['transfer.posted'] }],
  ['records', { results: ['ok'] }],
])('a backlog of %s counts the matches of all partitions, without retries', async (_, criteria) => {
  expect(new Set([...'abcd'].map((name) => partitionOfKey(name, 4))).size).toBe(4);
  const partitions = new InMemoryPartitions(4);
  try {
    await partitions.submit(createLedger('USD', { autoOpen: true, min: -1000n }));
    for (const [from, to] of ['ab', 'cb', 'db', 'ab', 'cd'])
      await partitions.submit(transfer({ id: `${from}-${to}`, from: from!, to: to!, amount: 1n, ledger: 'USD' }));
    const { ledger } = partitions;
    const node = { ledger, streams: { group: (partition: number) => ledger.partition(partition) } } as Backend;
    const filter = encodeWebhookSettings({ ...NO_FILTER, ...criteria, accounts: ['b'] }, {});
    let backlog: WebhookBacklog | undefined;
    // On a busy machine, the time for counting can run out.
    await until('a complete count', async () => {
      backlog = await countBacklog(node, { name: 'shop', filter } as Webhook, { stepMs: 60_000, graceMs: 0 });
      return backlog.isComplete;
    });
    expect(backlog?.count).toBe(3);
  } finally {
    await partitions.finish();
  }
});
