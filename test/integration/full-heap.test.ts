import { LedgerClient } from '../../src/client';
import { ClusterProcess } from '../support/cluster-process';

const NODE_OPTIONS = process.env['NODE_OPTIONS'] ?? '';

let cluster: ClusterProcess;
let client: LedgerClient<'return'>;

beforeAll(async () => {
  process.env['NODE_OPTIONS'] = `${NODE_OPTIONS} --max-old-space-size=96`;
  cluster = await ClusterProcess.start({ nodes: 1 });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
});

afterAll(async () => {
  process.env['NODE_OPTIONS'] = NODE_OPTIONS;
  await client?.close();
  await cluster?.close();
});

async function setLargeChart(ledger: string): Promise<string> {
  const accounts = Array.from({ length: 500 }, (_, i) => ({
    pattern: `${`${ledger}:${i}:`.padEnd(120, 'x')}:*`,
    type: 'asset',
  }));
  const url = `http://${cluster.node(0).addresses.http}/api/v1/ledgers/${ledger}/chart`;
  const response = await fetch(url, {
    method: 'POST',
    body: JSON.stringify({ accounts }),
    headers: { 'content-type': 'application/json' },
  });
  const text = await response.text();
  return response.ok || response.status === 503 ? '' : text;
}

test('a node whose heap is full of charts refuses more, and still pays, takes a snapshot and restarts', async () => {
  const codes = Array.from({ length: 1_000 }, (_, i) => `L${i}`);
  await client.createLedgers(codes.map((code) => ({ code, scale: 2 })));
  await client.openAccounts(['a', 'b'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
  let refusal = '';
  for (const code of codes) refusal ||= await setLargeChart(code);
  expect(refusal).toMatch(/memory_full/i);
  const pay = () => client.transfer({ debitAccount: 'a', creditAccount: 'b', amount: '1' });
  await pay();
  for (const hasSnapshot of [false, true]) {
    if (hasSnapshot) await client.takeSnapshot();
    await cluster.kill9(0);
    await cluster.restart(0);
    await pay();
  }
  expect(await client.balance('b')).toMatchObject({ posted: '3.00' });
});
