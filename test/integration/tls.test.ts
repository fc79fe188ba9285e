import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { httpGet } from '../../src/bench/http-get';
import { LedgerClient } from '../../src/client';
import { Authority } from '../../src/security/authority';
import { CertificateFolder } from '../../src/security/certificate-folder';
import { securePeer } from '../../src/security/peer-tls';
import { ledger } from '../cli/ledger/run-command';
import { TestNode } from '../raft/transport/peer-fixtures';
import { LoadThrottle } from '../support/load-throttle';

const TIMEOUT_MS = 120_000;
const BOTH = ['serverAuth', 'clientAuth'];
const DAY = 86_400_000;

describe('a cluster with TLS', () => {
  let cluster;
  let certs;

  beforeAll(async () => {
    cluster = await ClusterInProcess.start({ nodes: 3, tls: true, flags: STEADY });
    certs = join(cluster.folder, 'certs');
  });
  afterAll(() => cluster?.close());

  const authorityIn = (name) =>
    Authority.load({
      cert: readFileSync(join(certs, `${name}.crt`), 'utf8'),
      key: readFileSync(join(certs, `${name}.key`), 'utf8'),
    });
  const connect = (credentials, timeoutMs = TIMEOUT_MS) =>
    LedgerClient.connect({ addresses: cluster.addresses, timeoutMs, ...credentials, refusals: 'return' });

  /** Writes a client certificate to files, in the form that the client accepts. */
  async function clientFiles(authority, request) {
    const { cert, key } = await authority.issue({ commonName: 'root', uses: ['clientAuth'], days: 1, ...request });
    const [certFile, keyFile] = [join(certs, 'test.crt'), join(certs, 'test.key')];
    writeFileSync(certFile, cert);
    writeFileSync(keyFile, key, { mode: 0o600 });
    return { caFile: join(certs, 'ca.crt'), certFile, keyFile };
  }

  async function refusalOf(credentials) {
    const error = await connect(credentials, 10_000).then(
      () => undefined,
      (reason) => reason,
    );
    return [error?.code, error?.reason, error?.message];
  }

  test('serves a client with a certificate, on every node, and HTTPS', async () => {
    const client = await connect(cluster.credentials);
    await client.openAccounts([
      { name: 'funding', ledger: 'USD', minBalance: null },
      { name: 'Alice', ledger: 'USD' },
    ]);
    const paid = await client.transfer({ debitAccount: 'funding', creditAccount: 'Alice', amount: '1.00' });
    expect(paid.result).toBe('ok');
    expect((await client.status()).map(({ status }) => status?.nodeName).sort()).toEqual([
      'node-1',
      'node-2',
      'node-3',
    ]);
    await client.close();
    const { http } = cluster.node(0).addresses;
    const withoutCertificate = { caFile: cluster.credentials.caFile };
    expect(await httpGet(http, '/healthz', TIMEOUT_MS, withoutCertificate)).toMatchObject({ status: 200 });
    expect(JSON.parse((await httpGet(http, '/api/v1/cluster', TIMEOUT_MS, withoutCertificate)).text).code).toBe(
      'credentials_required',
    );
    expect(JSON.parse((await httpGet(http, '/healthz', TIMEOUT_MS)).text).code).toBe('tls_required');
  });

  test('works with the command: a named cluster, bulk import, proofs, measurements', async () => {
    const { caFile, certFile, keyFile } = cluster.credentials;
    const environment = { XDG_CONFIG_HOME: cluster.folder, LEDGER_CONTEXT: 'secured' };
    const run = async (...args) => {
      const result = await ledger(args, { environment });
      expect({ args, ...result }).toMatchObject({ exitCode: 0 });
      return result;
    };
    const files = ['--ca', caFile, '--cert', certFile, '--key', keyFile];
    const added = await ledger(['context', 'add', 'secured', '--addr', cluster.addresses[1], ...files], {
      environment: { XDG_CONFIG_HOME: cluster.folder },
    });
    expect(added).toMatchObject({ exitCode: 0 });
    const rows = join(cluster.folder, 'accounts.csv');
    writeFileSync(rows, 'name,min_balance\nCarol,none\nDave,0\n');
    await run('import', rows);
    await run('transfer', 'Carol', 'Dave', '2', '--id', 'tls-1');
    expect((await run('proof', 'transfer', 'tls-1')).stdout).toContain('tls-1');
    expect((await run('bench', '--yes', '--seconds', '1', '--only', 'packed-1')).stdout).toContain('packed-1');
  });

  test('tells clients why they are refused', async () => {
    const authority = await authorityIn('ca');
    const stranger = await Authority.create('stranger', 1);
    const caFile = join(certs, 'ca.crt');
    const refused = (why) => ['UNAUTHENTICATED', 'CERTIFICATE_REFUSED', expect.stringContaining(why)];
    expect(await refusalOf({})).toEqual(['UNAUTHENTICATED', 'TLS_REQUIRED', expect.any(String)]);
    expect(await refusalOf({ caFile })).toEqual(['UNAUTHENTICATED', 'CREDENTIALS_REQUIRED', expect.any(String)]);
    expect(await refusalOf(await clientFiles(stranger, {}))).toEqual(refused('another authority signed it'));
    const expired = { from: Date.now() - 3 * DAY };
    expect(await refusalOf(await clientFiles(authority, expired))).toEqual(refused('it has expired'));
    const server = { uses: ['serverAuth'] };
    expect(await refusalOf(await clientFiles(authority, server))).toEqual(refused('it was made for another use'));
    const untrusted = { ...cluster.credentials, caFile: join(certs, 'peer-ca.crt') };
    const notAccepted = expect.stringContaining('The certificate of the server is not accepted: self-signed');
    expect(await refusalOf(untrusted)).toEqual(['UNAVAILABLE', 'NO_CLUSTER', notAccepted]);
  });

  test('admits only nodes to the peer endpoint, each under its own name', async () => {
    const peers = await authorityIn('peer-ca');
    const clients = await authorityIn('ca');
    const ca = Buffer.from(peers.pair.cert);
    /** Returns the result of a call from a peer that has this name and presents this certificate. */
    async function call(nodeName, authority, request) {
      const pair = authority && (await authority.issue({ commonName: nodeName, uses: BOTH, days: 1, ...request }));
      const material = { ...(pair && { cert: Buffer.from(pair.cert), key: Buffer.from(pair.key) }), ca };
      const identity = () => ({ clusterId: '', nodeId: 'f'.repeat(16), nodeName });
      const secure =
        authority === null ? async (socket) => socket : (socket) => securePeer(socket, { material, watch() {} });
      const node = new TestNode({ environment: { secure, identity } });
      try {
        const unknownMethod = 65_000;
        const options = { timeoutMs: 30_000 };
        await node.transport.callAddress(cluster.addresses[0], unknownMethod, Buffer.alloc(0), options);
      } catch (error) {
        return `${error.reason}: ${error.message}`;
      } finally {
        await node.close();
      }
      return 'answered';
    }
    expect(await call('node-9', peers)).toContain('METHOD_UNKNOWN');
    expect(await call('node-9', clients)).toContain('"node-9" is refused: another authority signed it');
    expect(await call('node-9', peers, { uses: ['clientAuth'] })).toContain('it is not for peers');
    expect(await call('node-9', peers, { commonName: 'node-2' })).toContain('it names "node-2", not the node "node-9"');
    expect(await call('node-9', peers, { from: Date.now() - 3 * DAY })).toContain('it has expired');
    expect(await call('node-9', undefined)).toContain('"node-9" presented no certificate');
    expect(await call('node-9', null)).toContain('nodes of this cluster use TLS');
  });

  test('reloads the certificates of all nodes and clients under load, and loses nothing', async () => {
    const client = await connect(cluster.credentials, TIMEOUT_MS);
    await client.openAccounts([{ name: 'Bob', ledger: 'USD' }]);
    let acknowledged = 0;
    let done = false;
    const throttle = new LoadThrottle();
    const callers = Array.from({ length: 8 }, async () => {
      while (!done) {
        const { result } = await client.transfer({ debitAccount: 'funding', creditAccount: 'Bob', amount: '0.01' });
        expect(result).toBe('ok');
        acknowledged += 1;
        await throttle.pace();
      }
    });
    const folder = await CertificateFolder.open(certs);
    const began = cluster.nodes.map((node) => node.log(1 << 24).length);
    for (const node of cluster.nodes) await folder.addNode(node.name, [], 90);
    await folder.addClient('root', 90);
    for (const [i, node] of cluster.nodes.entries()) {
      const said = (what) =>
        node
          .log(1 << 24)
          .slice(began[i])
          .includes(`loaded new ${what} certificates`);
      await throttle.during(node.until('new certificates', TIMEOUT_MS, async () => said('server') && said('peer')));
    }
    // The node's connections are re-established, with the new certificates at both ends.
    await cluster.stop(await cluster.leader());
    await throttle.during(cluster.restart(cluster.nodes.findIndex((node) => !node.isRunning)));
    await cluster.untilVoters(3);
    done = true;
    await Promise.all(callers);
    expect((await client.balance('Bob')).posted).toBe((acknowledged / 100).toFixed(2));
    await client.close();
    const ends = /ledger_certificate_expiry_timestamp_seconds\{file="[^"]*server.crt"\} (\d+)/.exec(
      await cluster.node(0).metrics(),
    );
    expect(Number(ends[1]) * 1_000).toBeGreaterThan(Date.now() + 80 * DAY);
  });
});
