import { spawnSync } from 'node:child_process';
import { basename, join } from 'node:path';
import { read, ROOT } from '../docs/documents';
import { ClusterProcess } from '../support/cluster-process';

const SCRIPT = 'docker/health-check.cjs';

function check(address: string): number | null {
  const env = { ...process.env, LEDGER_NODE_HTTP_ADDR: address };
  return spawnSync(process.execPath, [join(ROOT, SCRIPT)], { env }).status;
}

test('the image has the health check and runs it', () => {
  const dockerfile = read('docker/Dockerfile');
  expect(dockerfile).toContain(` /src/${SCRIPT} ./`);
  expect(dockerfile).toContain(`CMD ["node", "/opt/ledger-node/${basename(SCRIPT)}"]`);
});

test.each([false, true])(
  'the health check passes only while the node runs (TLS: %s)',
  async (tls) => {
    const cluster = await ClusterProcess.start({ nodes: 1, tls });
    try {
      const { http } = cluster.node(0).addresses;
      expect([check(http), check(http.replace('127.0.0.1', '0.0.0.0'))]).toEqual([0, 0]);
      await cluster.node(0).kill9();
      expect(check(http)).toBe(1);
    } finally {
      await cluster.close();
    }
  },
  180_000,
);
