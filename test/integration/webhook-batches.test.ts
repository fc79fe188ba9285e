import { LedgerClient } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { polledEvents, transfersOf } from '../events/event-ledger';
import { ClusterInProcess, FIRST_LEADER, STEADY } from '../support/cluster-process';
import { HttpReceiver } from '../support/http-receiver';
import { until } from '../support/until';

const [WALLETS, PAYMENTS] = [60, 600];

let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
/** The payments in the order in which they were first accepted. */
const accepted = new Set<number>();
/** The batch with this payment gets no answer. */
let unanswered = 100;
const receiver = new HttpReceiver(({ body }) => {
  const numbers = (JSON.parse(body) as { data: { id: string } }[]).map(({ data }) => Number(data.id));
  if (numbers.includes(unanswered)) return 'never';
  for (const number of numbers) accepted.add(number);
  return 200;
});

const command = (...args: string[]) =>
  ledger(['--addr', cluster.addresses.join(','), '--timeout', '60s', '--output', 'json', ...args]);

beforeAll(async () => {
  await receiver.listen();
  cluster = await ClusterInProcess.start({
    nodes: 3,
    processes: [FIRST_LEADER],
    flags: [...STEADY, '--webhook-allow', '127.0.0.1'],
  });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
  const names = Array.from({ length: WALLETS }, (_, i) => `wallets:${i}`);
  await client.createLedgers([{ code: 'EUR', scale: 2 }]);
  await client.openAccounts(['shop', ...names].map((name) => ({ name, ledger: 'EUR', minBalance: null })));
  await client.transfers(
    Array.from({ length: PAYMENTS }, (_, i) => ({
      id: `${i}`,
      debitAccount: names[i % WALLETS]!,
      creditAccount: 'shop',
      amount: '1',
    })),
  );
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  receiver.close();
});

test("a node without a projection finds a wallet's events in its log, newest first", async () => {
  const own = (await polledEvents(client)).filter((event) => transfersOf(event)[0]?.from === 'wallets:7');
  const listed = await command('events', '--account', 'wallets:7', '--type', 'transfer.*', '--newest-first');
  expect(own).toHaveLength(PAYMENTS / WALLETS);
  expect(listed.json()).toMatchObject(own.reverse().map(({ id }) => ({ id })));
});

test("a batch that later ones have overtaken survives its leader, and each payer's order holds", async () => {
  const url = receiver.url();
  const flags = '--format events --event-type transfer.* --account wallets:* --from 0 --batch-size 5 --concurrency 4';
  await command('webhook', 'create', 'shop', url, ...flags.split(' '));
  expect(await client.webhooks()).toMatchObject([{ batchSize: 5, concurrency: 4 }]);
  await until(
    'later batches are accepted',
    async () => accepted.has(150) && (await client.webhooks())[0]!.nextOffset > 0,
  );
  expect(accepted.has(unanswered + WALLETS)).toBe(false);
  await cluster.kill9(FIRST_LEADER);
  unanswered = -1;
  await until('all payments are accepted', () => accepted.size === PAYMENTS);
  const order = [...accepted];
  expect(order.filter((number, i) => order.indexOf(number - WALLETS) > i)).toEqual([]);
});
