/** The manual's nginx configuration in front of three nodes that restart and crash under load. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { NGINX, type Nginx, startNginx } from '../../bench/load/nginx';
import { LedgerClient } from '../../src/client';
import { LoadThrottle } from '../support/load-throttle';
import { describeUnless, missingProgram } from '../support/optional-tests';
import { SLOW_HEARTBEATS } from '../support/slow-heartbeats';
import { HiddenCluster } from './proxy/hidden-cluster';

const TIMEOUT_MS = 120_000;
const MAX_PAYMENTS = 1_000_000;

async function call({ httpPort }: Nginx, path: string, body?: object) {
  const init = body && { method: 'POST', body: JSON.stringify(body) };
  const response = await fetch(`http://127.0.0.1:${httpPort}/api/v1/${path}`, init);
  return { status: response.status, ...((await response.json()) as any) };
}

describeUnless(missingProgram(NGINX), 'through nginx', () => {
  const cluster = new HiddenCluster();
  let nginx: Nginx;
  let client: LedgerClient<'return'>;
  let started = 0;

  const untilSettled = () =>
    cluster.nodes[0]!.until('three voters', TIMEOUT_MS, async () => {
      const members = await client.members();
      return members.filter(({ suffrage }) => suffrage === 'voter').length === 3;
    });

  beforeAll(async () => {
    await cluster.start(SLOW_HEARTBEATS);
    nginx = await startNginx(cluster.nodes, cluster.folder);
    client = await LedgerClient.connect({ addresses: [nginx.rpc], timeoutMs: TIMEOUT_MS, refusals: 'return' });
    await untilSettled();
    await client.createLedgers([{ code: 'PTS', scale: 0 }]);
    await client.openAccounts(['bank', 'shop'].map((name) => ({ name, ledger: 'PTS', minBalance: null })));
  });
  afterAll(async () => {
    await client?.close();
    await nginx?.stop();
    await cluster.close();
  });

  test.each([
    ['a rolling restart fails no request', 'stop', 1],
    ['a retry with the same id pays once after each node is killed', 'kill9', 100],
  ] as const)('%s', async (_, end, attempts) => {
    const overHttp = async (id: string) => {
      let answer;
      for (let i = 0; i < attempts && answer?.status !== 201; i++)
        answer = await call(nginx, 'transfers', { id, from: 'bank', to: 'shop', amount: '1' });
      expect(answer).toMatchObject({ status: 201, result: 'ok' });
      if (end === 'stop') expect(await call(nginx, `transfers/${id}`)).toMatchObject({ status: 200 });
    };
    const overGrpc = async (id: string) => {
      const outcome = await client.transfer({ id, debitAccount: 'bank', creditAccount: 'shop', amount: '1' });
      expect(outcome.result).toBe('ok');
    };
    let isDone = false;
    const throttle = new LoadThrottle();
    const callers = Promise.allSettled(
      [overHttp, overHttp, overHttp, overGrpc].map(async (pay) => {
        for (; !isDone && started < MAX_PAYMENTS; await throttle.pace()) await pay(`payment-${started++}`);
      }),
    );
    try {
      for (const node of cluster.nodes) {
        const wanted = started + 20;
        await node.until('more payments', TIMEOUT_MS, async () => started >= wanted);
        await node[end]();
        // The second case kills the nodes that the first one has started.
        node.getsProcess = end === 'stop';
        node.start();
        await throttle.during(node.untilReady(TIMEOUT_MS));
      }
    } finally {
      isDone = true;
    }
    expect((await callers).filter(({ status }) => status === 'rejected')).toEqual([]);
    expect(await client.balance('shop', { consistency: 'linearizable' })).toMatchObject({ posted: String(started) });
  });

  test.each([
    ['transfers', 429, 2],
    ['transfers', 403, 2],
    ['transactions/order-1/post', 503, 4],
    ['ledgers', 429, 2],
    ['records', 201, 1],
    ['streams', 201, 1],
  ])('a lost answer to %s stays unknown if the next node would answer %d', async (path, status, requests) => {
    let received = 0;
    const upstream = createServer((request, response) => {
      if (received++ === 0) request.socket.destroy();
      else response.writeHead(status).end('{}');
    });
    await once(upstream.listen(0, '127.0.0.1'), 'listening');
    const { port } = upstream.address() as AddressInfo;
    const proxy = await startNginx(cluster.nodes, cluster.folder, (text) => text.replace(/:80\d0\b/g, `:${port}`));
    try {
      expect(await call(proxy, path, {})).toMatchObject({ status: 503, code: 'outcome_unknown' });
      expect(received).toBe(requests);
    } finally {
      await proxy.stop();
      upstream.close();
    }
  });

  test.each(['transfers', 'ledgers'])('a read of %s that no node answers gets an error in JSON', async (path) => {
    const upstream = createServer((request) => request.socket.destroy());
    await once(upstream.listen(0, '127.0.0.1'), 'listening');
    const { port } = upstream.address() as AddressInfo;
    const proxy = await startNginx(cluster.nodes, cluster.folder, (text) => text.replace(/:80\d0\b/g, `:${port}`));
    try {
      expect(await call(proxy, path)).toMatchObject({ status: 503, code: 'no_answer' });
    } finally {
      await proxy.stop();
      upstream.close();
    }
  });

  test.each([
    ['a payment is resent if its first two attempts get no answer', 'transfers', 2, 0],
    ['a reconciliation can outlast the other timeouts', 'accounts/bank/reconcile', 0, 1_500],
  ])('%s', async (_, path, ignored, delayMs) => {
    let received = 0;
    const upstream = createServer((_request, response) => {
      if (received++ >= ignored) setTimeout(() => response.writeHead(201).end('{}'), delayMs);
    });
    await once(upstream.listen(0, '127.0.0.1'), 'listening');
    const { port } = upstream.address() as AddressInfo;
    // Each case fails if its route falls back to this default.
    const fallback = `proxy_read_timeout ${ignored > 0 ? '1d' : '1s'};\n`;
    const proxy = await startNginx(
      cluster.nodes,
      cluster.folder,
      (text) => fallback + text.replace(/:80\d0\b/g, `:${port}`).replace(/ 7s;/g, ' 1s;'),
    );
    try {
      expect(await call(proxy, path, {})).toEqual({ status: 201 });
    } finally {
      await proxy.stop();
      upstream.close();
    }
  });
});
