import { createHash, randomUUID, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { Operator } from '../docs/operator';
import { TokenIssuer } from '../security/support/token-issuer';
import { ClusterInProcess } from '../support/cluster-process';

let issuer: TokenIssuer;
let cluster: ClusterInProcess;

function startNode(...flags: string[]): Promise<ClusterInProcess> {
  return ClusterInProcess.start({ nodes: 1, tls: true, flags: [...issuer.nodeFlags('alice'), ...flags] });
}

beforeAll(async () => {
  issuer = await TokenIssuer.create();
  cluster = await startNode('--oidc-roles-claim', 'groups', '--oidc-proxy-checks-binding');
}, 180_000);

afterAll(async () => {
  await cluster?.close();
  issuer.remove();
});

/** Resolves to the answers of HTTP and gRPC. */
async function answersTo(token: string, hasCertificate = false): Promise<unknown[]> {
  const { caFile, certFile, keyFile } = cluster.credentials;
  const certificate = hasCertificate && { cert: readFileSync(certFile), key: readFileSync(keyFile) };
  const options = { ca: readFileSync(caFile), ...certificate, headers: { authorization: `Bearer ${token}` } };
  const status = await new Promise((resolve, reject) => {
    const url = `https://${cluster.node(0).addresses.http}/api/v1/ledgers`;
    get(url, { ...options, agent: false }, (response) => resolve(response.resume().statusCode)).on('error', reject);
  });
  const accessTokenFile = join(issuer.folder, 'token');
  writeFileSync(accessTokenFile, token);
  const credentials = hasCertificate ? cluster.credentials : { caFile };
  let client: LedgerClient<'return'> | undefined;
  try {
    client = await LedgerClient.connect({
      addresses: cluster.addresses,
      ...credentials,
      accessTokenFile,
      refusals: 'return',
    });
    await client.members();
    return [status, 'ok'];
  } catch (error) {
    return [status, error.reason];
  } finally {
    await client?.close();
  }
}

test.each([
  [250, () => randomUUID()],
  [430, (at: number) => String(at).padStart(20, 'r')],
  [1_000, (at: number) => String(at).padStart(7, 'r')],
])('%i roles of the length that the manual states fit into the headers', async (length, roleOf) => {
  const groups = Array.from({ length }, (_, at) => roleOf(at));
  // An issuer adds other claims, and its signature may be longer than this one.
  const token = await issuer.token('alice', 600, { groups, other: 'x'.repeat(1_200) });
  expect(await answersTo(token)).toEqual([200, 'ok']);
});

const boundTo = (certificate: Buffer) =>
  issuer.token('alice', 600, { cnf: { 'x5t#S256': createHash('sha256').update(certificate).digest('base64url') } });

test('with --oidc-proxy-checks-binding, a certificate-bound token works on the connections of a proxy', async () => {
  const token = await boundTo(Buffer.from('a certificate that only the proxy sees'));
  for (const hasOwnCertificate of [false, true]) expect(await answersTo(token, hasOwnCertificate)).toEqual([200, 'ok']);
  const plain = await Operator.create();
  try {
    await plain.start('node-1', '--bootstrap', '--oidc-proxy-checks-binding', ...issuer.nodeFlags('alice'));
    const url = `http://${plain.address(0, 'http')}/api/v1/ledgers`;
    expect((await fetch(url)).status).toBe(401);
    expect((await fetch(url, { headers: { authorization: `Bearer ${token}` } })).status).toBe(200);
  } finally {
    await plain.close();
  }
});

test('by default, a certificate-bound token needs its certificate', async () => {
  await cluster.close();
  cluster = await startNode();
  const { raw } = new X509Certificate(readFileSync(cluster.credentials.certFile));
  const token = await boundTo(raw);
  expect(await answersTo(token, true)).toEqual([200, 'ok']);
  expect(await answersTo(token)).toEqual([401, 'CREDENTIALS_INVALID']);
  expect(await answersTo(await boundTo(raw.subarray(1)), true)).toEqual([401, 'CREDENTIALS_INVALID']);
  expect(await answersTo(await issuer.token('alice'))).toEqual([200, 'ok']);
});
