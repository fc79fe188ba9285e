/** Runs the comparison and the measurements of `./scripts/bench` with tiny sizes. */
import { LedgerCluster } from '../../bench/comparison/ledger-cluster';
import { LINES } from '../../bench/comparison/lines';
import { testSize } from '../support/test-size';
import { bench, launchBench } from './run-bench';

test('every load of the comparison runs against a node', async () => {
  const { signal } = new AbortController();
  const cluster = await LedgerCluster.start({ nodes: 1, accounts: 10, database: 'off', signal });
  try {
    for (const [name, line] of Object.entries(LINES)) {
      const load = await line.prepare(cluster);
      const { perSecond } = await load(0.1);
      expect([name, perSecond > 0]).toEqual([name, true]);
    }
  } finally {
    await cluster.close();
  }
});

test('a comparison announces its duration, shows each row early, and prints a table', () => {
  const { status, stdout, stderr } = launchBench(
    '--peer',
    'http-echo',
    '--lines',
    'http-balance',
    '--nodes',
    '1',
    '--quick',
  );
  expect([status, stderr]).toEqual([0, expect.stringMatching(/^This takes about .*\| HTTP balances/s)]);
  expect(stdout).toMatch(
    /^\| one node \|.*\n.*\n\| HTTP balances, 64 in flight \| [\d,]+\/s \| node:http echo server: /,
  );
});

test.each([
  [['orders', '--growth', '400,200'], 'is not a list of ascending numbers'],
  [['--peer', 'redis'], '--peer: "redis" is not one of nats'],
  [['--peer', 'postgres', '--lines', 'consume'], '"consume" is not compared with postgres'],
  [['--peer', 'nats', '--peer-command', 'no-such-server'], 'no-such-server was not found'],
  [['--rounds', '3'], 'need --compare, --peer or --baseline'],
])('%j is refused before anything starts', async (argv, message) => {
  expect(await bench(...argv)).toMatchObject({ status: 2, stdout: '', stderr: expect.stringContaining(message) });
});

test('the growth of a history of orders is printed as a table', async () => {
  const { status, stdout, stderr } = await bench(
    'orders',
    '--growth',
    '200,400',
    '--buyers',
    '100',
    '--in-flight',
    '4',
  );
  expect([status, stderr]).toEqual([0, expect.any(String)]);
  expect(stdout).toMatch(/^\| one node \| \d+ orders \| \d+ orders \| ratio \|.*largest snapshot.*bytes per order/s);
});

test('packed rows in several partitions are compared with a baseline', async () => {
  const flags = `--partitions 2 --accounts 50 --after ${testSize(20_000, 100_000)} --baseline . --rounds 1 --seconds 0.1`;
  const { status, stdout, stderr } = await bench('packed', ...flags.split(' '));
  expect([status, stderr]).toEqual([0, expect.any(String)]);
  expect(stdout).toMatch(/\| this version( \| [\d,.]+){5} \|\n\| the baseline( \| [\d,.]+){4} \| 1\.00 \|/);
});

test('the processor time of refunds and of rows beside locks is printed as a table', async () => {
  const { status, stdout, stderr } = await bench(
    ...'costs --lines refunds,locked-rows --rounds 1 --seconds 0.1'.split(' '),
  );
  expect([status, stderr]).toEqual([0, expect.any(String)]);
  expect(stdout).toMatch(
    /\| a partial refund of an order \| [\d,.]+ µs \|.*\| relative to the load alone \| [\d.]+ \|/s,
  );
});

test('starts with synthetic histories are printed as a table', async () => {
  const { status, stdout, stderr } = await bench(...'starts --percent 1 --starts 1'.split(' '));
  expect([status, stderr]).toEqual([0, expect.any(String)]);
  expect(stdout).toMatch(
    /\| the entries of five years \| 3 \| 470,000,000( \| [\d,.]+){3} \|.*3,000 runs take \d+ KiB/s,
  );
});

test('a sweep of grants with late refunds is printed as a table', async () => {
  const { status, stdout, stderr } = await bench('sweep', '--grants', '10');
  expect([status, stderr]).toEqual([0, expect.any(String)]);
  expect(stdout).toMatch(/\| this version \| 10 \| 12( \| [\d.]+){2} \|/);
});
