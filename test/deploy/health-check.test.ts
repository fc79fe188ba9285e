import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { basename, join } from 'node:path';
import { read, ROOT } from '../docs/documents';
import { ClusterInProcess } from '../support/cluster-process';

const SCRIPT = 'docker/health-check.cjs';

async function check(address: string): Promise<number | null> {
  const env = { ...process.env, LEDGER_NODE_HTTP_ADDR: address };
  const [status] = await once(spawn(process.execPath, [join(ROOT, SCRIPT)], { env, stdio: 'ignore' }), 'exit');
  return status;
}

test('the image has the health check and runs it', () => {
  const dockerfile = read('docker/Dockerfile');
  expect(dockerfile).toContain(` /src/${SCRIPT} ./`);
  expect(dockerfile).toContain(`CMD ["node", "/opt/ledger-node/${basename(SCRIPT)}"]`);
});

test.each([false, true])(
  'the health check passes only while the node runs (TLS: %s)',
  async (tls) => {
    const cluster = await ClusterInProcess.start({ nodes: 1, tls });
    try {
      const { http } = cluster.node(0).addresses;
      expect([await check(http), await check(http.replace('127.0.0.1', '0.0.0.0'))]).toEqual([0, 0]);
      await cluster.node(0).discard();
      expect(await check(http)).toBe(1);
    } finally {
      await cluster.close();
    }
  },
  180_000,
);
