/** A stream is deleted and created again while it is being read. The Python and Go clients have their own tests. */
import { LedgerClient } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { ClientProxy } from '../support/client-proxy';
import { ClusterInProcess } from '../support/cluster-process';
import { until } from '../support/until';

const DELETED = { reason: 'STREAM_NOT_FOUND', message: expect.stringContaining('was deleted') };
const proxy = new ClientProxy();
let cluster: ClusterInProcess;
/** Reaches the node through the proxy. */
let reader: LedgerClient<'return'>;
let streams = 0;
let name: string;

beforeAll(async () => {
  await proxy.listen();
  // Otherwise, the clients would find the node's own address and go around the proxy.
  const flagsOf = (_: number, rpc: string): string[] => {
    proxy.target = rpc;
    return ['--advertise-rpc-addr', proxy.address];
  };
  cluster = await ClusterInProcess.start({ nodes: 1, flagsOf });
  reader = await LedgerClient.connect({ addresses: [proxy.address], timeoutMs: 60_000, refusals: 'return' });
});

beforeEach(async () => {
  name = `orders-${++streams}`;
  await create('old', 2);
});

afterAll(async () => {
  await reader.close();
  proxy.close();
  await cluster.close();
});

/** Changes streams over HTTP, which works while the proxy is cut. */
async function change(method: string, path: string, body?: object): Promise<void> {
  const url = `http://${cluster.node(0).addresses.http}/api/v1/streams${path}`;
  const response = await fetch(url, { method, ...(body && { body: JSON.stringify(body) }) });
  if (!response.ok) throw new Error(await response.text());
}

const produce = (value: string) => change('POST', `/${name}/records`, { records: [{ value }] });

async function create(text: string, records: number): Promise<void> {
  await change('POST', '', { name });
  for (let i = 0; i < records; i++) await produce(`${text} ${i}`);
}

async function recreate(): Promise<void> {
  await change('DELETE', `/${name}`);
  await create('new', 3);
}

async function recreateWhileCutOff(): Promise<void> {
  proxy.reset();
  proxy.mode = 'refusing';
  await recreate();
  proxy.mode = 'open';
}

describe.each([
  ['connected', recreate],
  ['cut off', recreateWhileCutOff],
])('a reader that is %s', (_, replaceStream) => {
  test('is told by the client', async () => {
    const records = reader.stream(name).consume({ from: 1 });
    expect(String((await records.next()).value?.value)).toBe('old 1');
    await replaceStream();
    await expect(records.next()).rejects.toMatchObject(DELETED);
  });

  test('is told by the command', async () => {
    let printed = '';
    const words = [
      '--addr',
      proxy.address,
      '--timeout',
      '60s',
      'consume',
      '--stream',
      name,
      '--follow',
      '--limit',
      '3',
    ];
    const running = ledger(words, { onOutput: (text) => (printed += text) });
    await until('the old records are printed', () => printed.includes('old 1'));
    await replaceStream();
    expect(await running).toMatchObject({ exitCode: 1, stderr: DELETED.message });
  });
});

test('a stored offset is refused together with the creation time of its stream', async () => {
  const read = (streamCreatedAt: number) => reader.stream(name).consume({ from: 1, until: 2, streamCreatedAt }).next();
  const { createdAt } = await reader.describeStream(name);
  expect(String((await read(createdAt)).value?.value)).toBe('old 1');
  await recreate();
  await expect(read(createdAt)).rejects.toMatchObject(DELETED);
});

test('a member that started at the latest record gets all records of the new stream', async () => {
  const onAssigned = () => void produce('first');
  const records = reader.stream(name).join('billing', { start: 'latest', onAssigned });
  expect(String((await records.next()).value?.value)).toBe('first');
  await recreateWhileCutOff();
  expect(String((await records.next()).value?.value)).toBe('new 0');
  await records.return();
});

test('server-sent events end with a fault, and cannot be resumed even if no record had arrived', async () => {
  const url = `http://${cluster.node(0).addresses.http}/api/v1/records/events?stream=${name}&from=2`;
  const response = await fetch(url);
  await recreate();
  const text = await response.text();
  expect(text).toMatch(/event: fault\ndata: .*was deleted.*"stream_not_found"/);
  const resumed = await fetch(url, { headers: { 'Last-Event-ID': /^id: (.*)$/m.exec(text)![1]! } });
  expect([resumed.status, await resumed.text()]).toEqual([400, expect.stringContaining('deleted stream')]);
});
