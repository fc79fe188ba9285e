import { HttpTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';
import { fetch } from './documented-fetch';

describe('the cluster over HTTP', () => {
  let port: SingleNodePort;
  let server: HttpTestServer;

  beforeAll(async () => {
    port = new SingleNodePort();
    port.createUsd({ autoOpen: true, noMinimum: true });
    server = await new HttpTestServer(port).listen();
  });
  afterAll(() => server.close());

  const ask = async (path: string, body?: object): Promise<[number, unknown]> => {
    const request = body ? { method: 'POST', body: JSON.stringify(body) } : {};
    const answer = await fetch(`${server.url}/api/v1/${path}`, request);
    return [answer.status, await answer.json()];
  };

  test('transfers leadership to another node', async () => {
    expect(await ask('cluster/leader', { node: 'node-1' })).toEqual([200, { leader: 'node-1' }]);
    expect(await ask('cluster/leader', { name: 'node-1' })).toMatchObject([400, { code: 'field_unknown' }]);
    expect(await ask('cluster/leader', { node: 'n'.repeat(256) })).toMatchObject([400, { code: 'node_name_invalid' }]);
  });

  test('a snapshot is taken', async () => {
    Object.assign(port, { takeSnapshot: async () => 41 });
    expect(await ask('cluster/snapshots', {})).toEqual([201, { index: 41 }]);
  });

  test('without a policy, every caller may do everything', async () => {
    const everywhere = ['produce', 'consume', 'open', 'transfer', 'read', 'admin', 'force'];
    expect(await ask('access')).toEqual([200, { subject: '', everywhere, somewhere: everywhere }]);
    const answer = { subject: '', everywhere, somewhere: everywhere, transfer: true };
    expect(await ask('access?ledger=USD&from=Alice&to=Bob')).toEqual([200, answer]);
  });

  test('measures the latency of transfer requests of any size', async () => {
    const id = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11';
    await ask('transfers', { from: 'Alice', to: 'Bob', amount: '1', request_id: id });
    const transfers = ['two', 'three'].map((name) => ({ request_id: name, from: 'Alice', to: 'Bob', amount: '1' }));
    expect(await ask('transactions', { id: 'both', transfers })).toMatchObject([201, {}]);
    const [, { write_seconds: times }] = (await ask('cluster')) as [number, { write_seconds: { counts: number[] } }];
    expect(times.counts).toHaveLength(14);
    expect(times.counts.reduce((sum, count) => sum + count)).toBe(2);
    expect(times).toMatchObject({ sum: expect.any(Number) });
  });
});
