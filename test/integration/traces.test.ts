import { randomBytes, randomUUID } from 'node:crypto';
import { context, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { TracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace';
import { LedgerClient } from '../../src/client';
import { partitionOfKey } from '../../src/placement/key-partition';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { HttpReceiver } from '../support/http-receiver';
import { until } from '../support/until';

interface Span {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly name: string;
  readonly startTimeUnixNano: string;
  readonly endTimeUnixNano: string;
  readonly attributes: readonly Attribute[];
  /** Name of the node; undefined for the calling program. */
  readonly node: string | undefined;
}

interface Attribute {
  readonly key: string;
  readonly value: { readonly stringValue?: string; readonly intValue?: number };
}

interface Message {
  readonly resourceSpans: readonly {
    readonly resource: { readonly attributes: readonly Attribute[] };
    readonly scopeSpans: readonly { readonly spans: readonly Span[] }[];
  }[];
}

const spans: Span[] = [];
const collector = new HttpReceiver(({ body }) => {
  const { resourceSpans } = JSON.parse(body) as Message;
  for (const { resource, scopeSpans } of resourceSpans) {
    const node = resource.attributes.find(({ key }) => key === 'service.instance.id')?.value.stringValue;
    // Which waits are long enough for a span depends on the machine.
    const received = scopeSpans.flatMap((scope) => scope.spans).filter(({ name }) => !name.startsWith('wait '));
    spans.push(...received.map((span) => ({ ...span, node })));
  }
  return { status: 200, headers: { 'content-type': 'application/json' }, body: '{}' };
});
let endpoint: string;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let provider: TracerProvider;

beforeAll(async () => {
  await collector.listen();
  endpoint = collector.url('');
  const exporter = new OTLPTraceExporter({ url: `${endpoint}/v1/traces` });
  provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  trace.setGlobalTracerProvider(provider);
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
  cluster = await ClusterInProcess.start({ nodes: 2, flags: [...STEADY, '--otlp-endpoint', `${endpoint}/`] });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  await provider?.shutdown();
  trace.disable();
  context.disable();
  collector.close();
});

const pathOf = (span: Span): string[] => {
  const parent = spans.find(({ spanId }) => spanId === span.parentSpanId);
  return [...(parent ? pathOf(parent) : []), span.name];
};

/** Posts a transfer, and resolves to the spans of its trace once there are `count` of them. */
async function traced(node: ClusterInProcess['nodes'][number], to: string, count: number): Promise<readonly Span[]> {
  const traceId = randomBytes(16).toString('hex');
  const url = `http://${node.addresses.http}/api/v1/transfers`;
  const headers = { traceparent: `00-${traceId}-${'1'.repeat(16)}-01` };
  const body = JSON.stringify({ from: 'bank', to, amount: '2', request_id: randomUUID() });
  expect(await fetch(url, { method: 'POST', headers, body })).toMatchObject({ status: 201 });
  const own = (): Span[] => spans.filter((span) => span.traceId === traceId);
  await until('the spans arrive', () => own().length >= count);
  return own();
}

test('a trace leads from the program to the applied record', async () => {
  await client.openAccounts([
    { name: 'bank', ledger: 'USD', minBalance: null },
    { name: 'Bob', ledger: 'USD' },
  ]);
  const pay = { debitAccount: 'bank', creditAccount: 'Bob', amount: '1' };
  await client.transfer(pay);
  const traceId = await trace.getTracer('shop').startActiveSpan('order', async (span) => {
    await client.transfer(pay);
    await client.produce('paid');
    const { traceId: id, spanId } = span.spanContext();
    const headers = { traceparent: `00-${id}-${spanId}-01` };
    await fetch(`http://${cluster.node(0).addresses.http}/api/v1/accounts/Bob`, { headers });
    span.end();
    return id;
  });
  const names = [
    'order',
    'transfer',
    'ledger.v1.Ledger/SubmitBatches',
    'replicate',
    'apply',
    'log.v1.Log/Produce',
    'log.v1.Log/Produce',
    'replicate',
    'apply',
    'GET /api/v1/accounts/{name}',
  ];
  await until('the spans arrive', () => spans.length >= names.length);
  // Calls without a trace have produced no spans.
  expect(spans.map((span) => span.name).sort()).toEqual(names.sort());
  expect(new Set(spans.map((span) => span.traceId))).toEqual(new Set([traceId]));
  expect(
    spans
      .filter(({ name }) => name === 'apply')
      .map(pathOf)
      .sort(),
  ).toEqual([
    ['order', 'log.v1.Log/Produce', 'log.v1.Log/Produce', 'apply'],
    ['order', 'transfer', 'ledger.v1.Ledger/SubmitBatches', 'apply'],
  ]);
  expect(spans.find(({ name }) => name.endsWith('SubmitBatches'))?.attributes).toEqual([
    { key: 'ledger.result', value: { stringValue: 'ok' } },
    { key: 'ledger.id', value: { stringValue: expect.stringMatching(/^[0-9a-f-]{36}$/) } },
  ]);
  for (const { startTimeUnixNano: from, endTimeUnixNano: to } of spans) expect(BigInt(to) >= BigInt(from)).toBe(true);
});

test('a follower that receives a call propagates the trace to the leader', async () => {
  const leader = cluster.node(await cluster.leader());
  const follower = cluster.nodes.find((node) => node !== leader)!;
  const paths = (await traced(follower, 'Bob', 3)).map((span) => `${pathOf(span).join(' > ')} (${span.node})`);
  expect(paths.sort()).toEqual([
    `POST /api/v1/transfers (${follower.name})`,
    `POST /api/v1/transfers > apply (${leader.name})`,
    `POST /api/v1/transfers > replicate (${leader.name})`,
  ]);
});

test('a transfer between two partitions has spans for each of its steps', async () => {
  const [from, to] = ['bank', 'Bob'].map((name) => partitionOfKey(name, 2));
  const flags = ['--partitions', '2', '--otlp-endpoint', endpoint];
  const divided = await ClusterInProcess.start({ nodes: 1, flags });
  try {
    const other = await LedgerClient.connect({ addresses: divided.addresses, timeoutMs: 60_000, refusals: 'return' });
    await other.openAccounts([
      { name: 'bank', ledger: 'USD', minBalance: null },
      { name: 'Bob', ledger: 'USD' },
    ]);
    await other.close();
    const steps = (await traced(divided.node(0), 'Bob', 7)).filter(({ name }) => name === 'apply');
    steps.sort((a, b) => Number(BigInt(a.startTimeUnixNano) - BigInt(b.startTimeUnixNano)));
    expect(steps.map(pathOf)).toEqual(Array(3).fill(['POST /api/v1/transfers', 'apply']));
    const groups = steps.map(({ attributes }) => attributes.find(({ key }) => key === 'ledger.group')?.value.intValue);
    expect(groups).toEqual([from, to, from]);
  } finally {
    await divided.close();
  }
});
