import { type LedgerClient } from '../../src/client';
import { Rules, RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { NodesInProcess } from './node-in-process';

let nodes: NodesInProcess;
let client: LedgerClient<'return'>;

beforeEach(async () => {
  nodes = new NodesInProcess({ 'segment-bytes': '1MiB', 'snapshot-bytes': '1MiB', 'retention-bytes': '2MiB' });
  await nodes.start('a', new Rules(RULES_VERSIONS));
  client = await nodes.client('a');
  await client.createStream('orders', 2);
});

afterEach(async () => {
  await client.close();
  await nodes.close();
});

test.each([
  ['the ledger', undefined, 0],
  ['a stream', 'orders', 1],
])('the log of %s is kept for a consumer up to a bound, and then the consumer stops', async (_log, name, partition) => {
  const stream = client.stream(name);
  const nextOffset = async (): Promise<number | undefined> => {
    const records = stream.join('billing');
    const { value } = await records.next();
    await records.return();
    return value?.offset;
  };
  await stream.produce('first', { partition });
  expect(await nextOffset()).toBe(0);

  let written = 0;
  for (; written < 100_000_000 && (await stream.range(partition)).firstOffset === 0; written += 250_000) {
    await stream.produce(Buffer.alloc(250_000), { partition });
  }
  // The partitions of a stream share the limit, so each may get less than all of it.
  expect(written).toBeGreaterThan(name === undefined ? 6_000_000 : 4_000_000);
  const advice: unknown = expect.stringContaining(`--partition ${partition} --to earliest`);
  await expect(nextOffset()).rejects.toMatchObject({ reason: 'OFFSET_NOT_RETAINED', message: advice });

  await stream.resetConsumer('billing', 'latest', { partition });
  const { offset } = await stream.produce('last', { partition });
  expect(await nextOffset()).toBe(offset);
});
