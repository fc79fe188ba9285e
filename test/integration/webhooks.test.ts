import { LedgerClient } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { CHROMIUM, openBrowser } from '../console/browser';
import { ClusterInProcess, FIRST_LEADER, STEADY } from '../support/cluster-process';
import { HttpReceiver } from '../support/http-receiver';
import { sayNotRun } from '../support/small-disk';
import { testSize } from '../support/test-size';
import { until as untilTrue } from '../support/until';

const RECORDS = testSize(120, 400);

let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
const arrived = new Map<string, string>();
const receiver = new HttpReceiver(({ headers, body }) => {
  const id = String(headers['webhook-id']);
  // A redelivered record keeps the position of its first delivery.
  if (!arrived.has(id)) arrived.set(id, (JSON.parse(body) as { value: string }).value);
});

beforeAll(async () => {
  await receiver.listen();
  cluster = await ClusterInProcess.start({
    nodes: 3,
    processes: [FIRST_LEADER],
    flags: [...STEADY, '--webhook-allow', '127.0.0.1'],
  });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  receiver.close();
});

const command = (...args: string[]) =>
  ledger(['--addr', cluster.addresses.join(','), '--timeout', '60s', '--output', 'json', ...args]);

test('the next leader resumes where the killed one stopped', async () => {
  const url = receiver.url();
  const created = await command('webhook', 'create', 'shop', url, '--from', '0');
  expect(created.json()).toEqual([{ name: 'shop', secret: expect.stringMatching(/^whsec_/) as string }]);
  const values = Array.from({ length: RECORDS }, (_, i) => `${i}`);
  const produce = (value: string): Promise<number> => client.produce(value, { idempotencyKey: `v${value}` });
  for (const value of values.slice(0, RECORDS / 2)) await produce(value);
  await until('some records', () => arrived.size > 20);
  await cluster.kill9(FIRST_LEADER);
  for (const value of values.slice(RECORDS / 2)) await produce(value);
  await until('all records', () => arrived.size === RECORDS);
  expect([...arrived.values()]).toEqual(values);
  await until('the position', async () => (await client.webhooks())[0]?.lag === 0);
  const described = await command('webhook', 'describe', 'shop');
  expect(described.json()[0]).toMatchObject({ url, state: 'active', reason: '', nextOffset: RECORDS });
  const { http } = cluster.nodes[await cluster.leader()]!.addresses;
  expect(await (await fetch(`http://${http}/metrics`)).text()).toMatch(
    /^ledger_webhook_posts_total\{webhook="shop",result="ok"\} [1-9]/m,
  );
});

if (CHROMIUM === undefined) sayNotRun('the page of webhooks', 'there is no Chromium on PATH');
else {
  test('the console shows a webhook', async () => {
    const browser = await openBrowser();
    try {
      const page = await browser.newPage();
      page.setDefaultTimeout(120_000);
      const { http } = cluster.nodes[await cluster.leader()]!.addresses;
      await page.goto(`http://${http}/`);
      await page.getByRole('link', { name: 'Webhooks', exact: true }).click();
      const row = page.getByRole('row', { name: /shop/ });
      // Match exactly, because another cell shows the URL, whose port may contain the same number.
      await row.getByRole('cell', { name: 'Active', exact: true }).waitFor();
      await row.getByRole('cell', { name: '0', exact: true }).waitFor();
    } finally {
      await browser.close();
    }
  });
}

function until(what: string, condition: () => unknown): Promise<void> {
  return untilTrue(what, condition, () => `${arrived.size} have arrived.`);
}
