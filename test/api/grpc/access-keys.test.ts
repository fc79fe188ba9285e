import { type Client } from '@grpc/grpc-js';
import { clientDefinition } from '../../../src/proto/load';
import { accessPolicy, setAccessPolicy } from '../../../src/service/cluster/access-changes';
import { ANONYMOUS } from '../../../src/security/caller';
import { IssuedKeys } from '../../../src/security/issued-keys';
import { call, failureOf, GrpcTestServer, withoutAccessControl } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';

const { CreateAccessKey, ListAccessKeys, RevokeAccessKey } = clientDefinition('cluster.v1.Cluster');

let port: SingleNodePort;
let api: GrpcTestServer;
let cluster: Client;

beforeEach(async () => {
  port = new SingleNodePort();
  api = await new GrpcTestServer(port).listen();
  cluster = api.client('cluster.v1.Cluster');
  await call(cluster, CreateAccessKey, { name: 'root' });
});

afterEach(async () => {
  await api.close();
  expect(api.unexpectedErrors.errors).toEqual([]);
});

test('a new key authenticates as its name until it is revoked', async () => {
  const keys = new IssuedKeys(() => port.ledger);
  const { key } = (await call(cluster, CreateAccessKey, { name: ' shop ' })).response;
  expect(key).toMatch(/^lnkey_[\w-]{43}$/);
  expect(keys.find(key)).toEqual({ subject: 'shop', by: 'key' });
  for (const other of ['', 'shop', `${key}x`, key.slice(0, -1), `${key.slice(0, -2)}zz`]) {
    expect(keys.find(other)).toBeUndefined();
  }
  const { response } = await call(cluster, ListAccessKeys, {});
  expect(response.keys).toEqual([
    expect.objectContaining({ name: 'root' }),
    { name: 'shop', created_at: expect.stringMatching(/^17\d+$/) as string, created_by: '' },
  ]);
  // The key itself must never be written to the log.
  expect(port.submitted.some(({ chunk }) => chunk.includes(key))).toBe(false);
  await call(cluster, RevokeAccessKey, { name: 'shop' });
  expect(keys.find(key)).toBeUndefined();
});

test('refusals give a reason', async () => {
  await call(cluster, CreateAccessKey, { name: 'shop' });
  const reasonOf = async (method: typeof CreateAccessKey | typeof RevokeAccessKey, name: string): Promise<string> =>
    (await failureOf(call(cluster, method as typeof CreateAccessKey, { name }))).reason;
  expect(await reasonOf(CreateAccessKey, 'shop')).toBe('ACCESS_KEY_EXISTS');
  expect(await reasonOf(CreateAccessKey, '')).toBe('ACCESS_KEY_NAME_INVALID');
  expect(await reasonOf(CreateAccessKey, 'oidc:u17')).toBe('ACCESS_KEY_NAME_INVALID');
  expect(await reasonOf(RevokeAccessKey, 'root')).toBe('LAST_ADMIN_KEY');
  expect(await reasonOf(RevokeAccessKey, 'till')).toBe('ACCESS_KEY_NOT_FOUND');
});

test('the policy is stored unchanged', async () => {
  const budget = { stepMs: 1000, graceMs: 0 };
  const context = { caller: ANONYMOUS, quotaOwner: '', budget };
  const { lockOut } = withoutAccessControl();
  expect(await accessPolicy(port.backend, budget)).toBe('');
  await setAccessPolicy(port.backend, lockOut, 'p, root, *, admin\n', context);
  expect(await accessPolicy(port.backend, budget)).toBe('p, root, *, admin\n');
  await expect(setAccessPolicy(port.backend, lockOut, 'x'.repeat(262_145), context)).rejects.toMatchObject({
    reason: 'POLICY_TOO_LARGE',
  });
});
