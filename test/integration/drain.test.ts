import { LedgerClient } from '../../src/client';
import { ClusterProcess } from '../support/cluster-process';
import { until } from '../support/until';

test('after SIGTERM a node fails /readyz but serves during --drain-period, which SIGINT ends', async () => {
  const cluster = await ClusterProcess.start({ nodes: 1, flags: ['--drain-period', '10m'] });
  try {
    const node = cluster.node(0);
    const url = `http://${node.addresses.http}`;
    const stopped = node.stop();
    await node.until('/readyz to fail', 60_000, async () => (await fetch(`${url}/readyz`)).status === 503);
    const write = await fetch(`${url}/api/v1/streams`, { method: 'POST', body: '{"name": "orders"}' });
    expect([write.status, write.headers.get('connection')]).toEqual([201, 'close']);
    const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
    expect(
      await client
        .stream('orders')
        .produce('late')
        .finally(() => client.close()),
    ).toMatchObject({ offset: 0 });
    process.kill(node.pid!, 'SIGINT');
    expect(await stopped).toEqual({ code: 0, signal: null });
  } finally {
    await cluster.close();
  }
});

test('a removed node drains too, and sends the requests that still reach it elsewhere', async () => {
  const cluster = await ClusterProcess.start({ nodes: 3, flagsOf: (i) => (i === 2 ? ['--drain-period', '10m'] : []) });
  const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
  try {
    const node = cluster.node(2);
    const url = `http://${node.addresses.http}`;
    await client.removeMember(node.name);
    await node.until('the notice', 60_000, async () => node.log().includes('this node was removed'));
    expect((await fetch(`${url}/readyz`)).status).toBe(503);
    const write = await fetch(`${url}/api/v1/streams`, { method: 'POST', body: '{"name": "orders"}' });
    expect([write.status, write.headers.get('connection')]).toEqual([503, 'close']);
    expect(await write.json()).toMatchObject({ message: expect.stringContaining('stopping') });
    expect((await fetch(`${url}/healthz`)).status).toBe(200);
    process.kill(node.pid!, 'SIGINT');
    await until('the node to exit', () => !node.isRunning);
  } finally {
    await client.close();
    await cluster.close();
  }
});
