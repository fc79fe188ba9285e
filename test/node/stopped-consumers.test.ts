/** What health and the metrics of real nodes say about consumers that have stopped, and about too few voters. */
import { type LedgerClient } from '../../src/client';
import { Rules, RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { ledger } from '../cli/ledger/run-command';
import { HttpReceiver } from '../support/http-receiver';
import { eventually } from '../support/until';
import { NodesInProcess } from './node-in-process';

const MIB = 1 << 20;
let nodes: NodesInProcess;
let client: LedgerClient<'return'>;

beforeAll(async () => {
  nodes = new NodesInProcess({ 'segment-bytes': '1MiB', 'webhook-allow': '127.0.0.1' });
  await nodes.start('a', new Rules(RULES_VERSIONS));
  client = await nodes.client('a');
  await client.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true, defaultMinBalance: null }]);
});

afterAll(async () => {
  await client.close();
  await nodes.close();
});

const command = (...words: string[]) => ledger(['--addr', nodes.address('a'), '--timeout', '60s', ...words]);
const metrics = (): Promise<string> => (nodes.node('a') as any).backend.cluster.metricsText({ showsNames: true });
const pay = (creditAccount: string) =>
  client.transfer({ debitAccount: 'bank', creditAccount, ledger: 'EUR', amount: '1' });
const consumerProblems = async () => (await client.health()).problems.filter(({ check }) => check === 'consumers');
const untilReported = (cause: string) =>
  eventually(cause, async () => (await client.health()).problems.find((problem) => problem.cause === cause));

async function figure(metric: string, consumer: string): Promise<number> {
  return Number(
    new RegExp(`^ledger_consumer_${metric}\\{.*consumer="${consumer}"\\} (.*)`, 'm').exec(await metrics())?.[1],
  );
}

/** Creates a stream with one record, and a consumer that has taken it without finishing it. */
async function stoppedConsumer(name: string, retention = {}) {
  await client.createStream(name, 1, retention);
  const stream = client.stream(name);
  await stream.produce('first');
  const records = stream.join(`${name}-worker`);
  await records.next();
  expect(await figure('members', `${name}-worker`)).toBe(1);
  await records.return();
  await stream.produce('second');
  return stream;
}

test('a consumer is reported after its threshold, until the advice is followed or it catches up', async () => {
  const stream = await stoppedConsumer('payouts');
  expect(await consumerProblems()).toEqual([]);
  await stream.updateConsumer('payouts-worker', { maxAgeMs: 1_000 });
  const { message, advice } = await untilReported('consumer_behind');
  expect(message).toMatch(/partition 0 of the stream "payouts" has waited \d+ s for the consumer "payouts-worker"/);
  expect(await metrics()).toContain('ledger_health_problems{check="consumers",cause="consumer_behind"} 1');
  expect(await figure('lag_seconds', 'payouts-worker')).toBeGreaterThan(1);
  expect(await figure('members', 'payouts-worker')).toBe(0);

  expect(await command(.../"ledger (.*)"/.exec(advice)![1]!.split(' '))).toMatchObject({ exitCode: 0 });
  expect(await consumerProblems()).toEqual([]);

  await stream.updateConsumer('payouts-worker', { maxAgeMs: 1_000 });
  await stream.resetConsumer('payouts-worker', 'latest');
  await eventually('no problem', async () => (await consumerProblems()).length === 0);
  expect(await figure('lag_seconds', 'payouts-worker')).toBe(0);
});

test('only the records that a filter selects count as waiting', async () => {
  const stream = client.stream();
  await pay('shop');
  for (const name of ['picky', 'all']) {
    const records = stream.join(name);
    await records.next();
    await records.return();
    await stream.resetConsumer(name, 'latest');
  }
  await stream.updateConsumer('picky', { maxAgeMs: 1_000, filter: { accounts: ['rare'] } });
  await stream.updateConsumer('all', { maxAgeMs: 1_000 });
  await pay('shop');
  await untilReported('consumer_behind');
  await stream.deleteConsumer('all');
  expect([await consumerProblems(), await figure('lag_seconds', 'picky')]).toEqual([[], 0]);
  await pay('rare');
  expect((await untilReported('consumer_behind')).message).toContain('"picky"');
  await stream.deleteConsumer('picky');
});

test('a webhook whose receiver does not answer is reported before it counts as failing', async () => {
  const receiver = new HttpReceiver(() => 'never');
  await receiver.listen();
  try {
    await client.createWebhook('shop', receiver.url(), { filter: { commands: ['transfer'] } });
    await client.stream().updateConsumer('webhook.shop', { maxAgeMs: 1_000 });
    await pay('shop');
    expect((await untilReported('webhook_behind')).message).toContain('the webhook "shop"');
    await client.pauseWebhook('shop');
    expect(await consumerProblems()).toEqual([]);
  } finally {
    receiver.close();
  }
});

test('health warns before retention deletes unread records, also without a threshold', async () => {
  const stream = await stoppedConsumer('jobs', { retentionBytes: 2 * MIB });
  await stream.updateConsumer('jobs-worker', { maxAgeMs: 0 });
  expect(await consumerProblems()).toEqual([]);
  for (let i = 0; i < 20; i++) await stream.produce(Buffer.alloc(MIB / 4));
  expect((await untilReported('records_expiring')).message).toContain('the stream "jobs" that "jobs-worker"');
  expect((await stream.range()).firstOffset).toBe(0);
  await client.deleteStream('jobs');
});

test('one voter is a warning, two are a problem, and a lost node is in the metric', async () => {
  await eventually('health', async () => (await client.health()).healthy);
  expect(await command('health')).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('no second copy') });

  await nodes.start('b', new Rules(RULES_VERSIONS));
  expect((await untilReported('two_voters')).message).toContain('either one stops the cluster');

  await nodes.start('c', new Rules(RULES_VERSIONS));
  await nodes.untilVoters('a', 3);
  await eventually('health', async () => (await client.health()).healthy);
  expect((await command('health')).stdout).not.toContain('voter');

  await nodes.stop('c');
  const hasNodeDown = async () =>
    (await metrics()).includes('ledger_health_problems{check="replicas",cause="node_down"} 1');
  await eventually('node_down in the metric', hasNodeDown);
  const { message } = await untilReported('node_down');
  expect(message).toMatch(/ledger/);
  expect(message).not.toMatch(/group \d/);
});
