import { generateKeyPairSync, sign } from 'node:crypto';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { SignJWT } from 'jose';
import { type Caller } from '../../src/security/caller';
import { IssuerTokens } from '../../src/security/issuer-tokens';
import { AUDIENCE, ISSUER, TokenIssuer } from './support/token-issuer';

const LOGOUT_EVENT = 'http://schemas.openid.net/event/backchannel-logout';

let issuer: TokenIssuer;
let tokens: IssuerTokens;

beforeEach(async () => {
  issuer = await TokenIssuer.create();
  tokens = new IssuerTokens({ issuer: ISSUER, audience: AUDIENCE, keys: issuer.keys });
});

afterEach(() => issuer.remove());

test('a token names its subject, and is remembered', async () => {
  const token = await issuer.token('alice');
  expect(tokens.findCached(token)).toBeUndefined();
  const holder = await tokens.verify(token);
  expect(holder.caller).toEqual({ subject: 'oidc:alice', by: 'jwt' });
  expect(tokens.findCached(token)).toBe(holder);
});

test.each(['JWT', 'at+jwt'])('accepts a token of the type %s, even with a claim named events', async (type) => {
  const token = await issuer.token('alice', 60, { events: ['launch'] }, type);
  expect((await tokens.verify(token)).caller.subject).toBe('oidc:alice');
});

test.each([{ 'x5t#S256': 'a' }, { 'x5t#S256': 'a', jkt: null, other: 1 }, {}])(
  'the binding %j is checked unless a proxy does that',
  async (cnf) => {
    const behindProxy = new IssuerTokens({
      issuer: ISSUER,
      audience: AUDIENCE,
      keys: issuer.keys,
      bindingCheckedBy: 'proxy',
    });
    const token = await issuer.token('alice', 60, { cnf });
    expect((await behindProxy.verify(token)).thumbprint).toBeUndefined();
    expect((await tokens.verify(token)).thumbprint).toBe(Object.values(cnf)[0]);
    const malformed = await issuer.token('alice', 60, { cnf: { ...cnf, 'x5t#S256': 7 } });
    await expect(tokens.verify(malformed)).rejects.toThrow('its claim "cnf"');
  },
);

test.each([
  ['that has expired', () => issuer.token('alice', -60), 'it has expired'],
  ['of another issuer', () => issuer.token('alice', 60, { iss: 'https://elsewhere.example.com' }), 'its claim "iss"'],
  ['for another audience', () => issuer.token('alice', 60, { aud: 'shop' }), 'its claim "aud"'],
  ['without an audience', () => issuer.token('alice', 60, { aud: undefined }), 'its claim "aud"'],
  ['of Cognito for another client', () => cognitoToken({ client_id: 'shop' }), 'its claim "aud"'],
  ['of Cognito for another resource', () => cognitoToken({ aud: 'https://shop.example.com' }), 'its claim "aud"'],
  ['that only names the client', () => cognitoToken({ token_use: undefined }), 'its claim "aud"'],
  ['whose subject the log cannot store', () => issuer.token('a'.repeat(251)), 'with its prefix, its subject is longer'],
  ['without a subject', () => issuer.token(''), 'it names no subject'],
  ['for a logout', () => issuer.token('alice', 60, { events: { [LOGOUT_EVENT]: {} } }), 'it is a logout token'],
  ['of the type for logouts', () => issuer.token('alice', 60, {}, 'application/Logout+JWT'), 'it is a logout token'],
  ['that needs a DPoP proof', () => issuer.token('alice', 60, { cnf: { jkt: 'hash' } }), 'it is bound to a key'],
  [
    'that needs two proofs',
    () => issuer.token('alice', 60, { cnf: { jkt: 'a', 'x5t#S256': 'b' } }),
    'it is bound to a key',
  ],
  ['signed with a secret', secretToken, 'it is not a valid JWT'],
  ['that is none', async () => 'a.b.c', 'it is not a valid JWT'],
])('refuses a token %s', async (_what, make, why) => {
  const refused = tokens.verify(await make());
  await expect(refused).rejects.toMatchObject({ code: 'UNAUTHENTICATED', reason: 'CREDENTIALS_INVALID' });
  await expect(refused).rejects.toThrow(`The token is not accepted: ${why}`);
});

function cognitoToken(claims = {}): Promise<string> {
  return issuer.token('alice', 60, { aud: undefined, token_use: 'access', client_id: AUDIENCE, ...claims });
}

test('accepts an access token of Cognito, and a list of audiences', async () => {
  for (const token of [await cognitoToken(), await issuer.token('alice', 60, { aud: ['shop', AUDIENCE] })])
    expect((await tokens.verify(token)).caller.subject).toBe('oidc:alice');
});

test.each([
  ['EdDSA', 'EdDSA'],
  ['Ed25519', 'Ed25519'],
  ['Ed25519', undefined],
])('accepts the algorithm %s with a key for %s', async (alg, keyAlgorithm) => {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  writeFileSync(issuer.keys, JSON.stringify({ keys: [{ ...publicKey.export({ format: 'jwk' }), alg: keyAlgorithm }] }));
  const claims = { iss: ISSUER, aud: AUDIENCE, sub: 'alice', exp: Date.now() / 1000 + 600 };
  const text = [{ alg }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  const token = `${text}.${sign(null, Buffer.from(text), privateKey).toString('base64url')}`;
  expect((await tokens.verify(token)).caller.subject).toBe('oidc:alice');
});

/**
 * Returns a token with a symmetric signature. If those were accepted, anyone who knows the public keys could forge one.
 */
function secretToken(): Promise<string> {
  return new SignJWT({ iss: ISSUER, aud: AUDIENCE, sub: 'alice' })
    .setProtectedHeader({ alg: 'HS256' })
    .setExpirationTime('10 minutes')
    .sign(readFileSync(issuer.keys));
}

test('new keys in the file apply at once, and the old ones stop working', async () => {
  const old = await issuer.token('alice');
  await tokens.verify(old);
  await issuer.changeKey();
  // Set the modification time explicitly, because file systems may have coarse timestamps.
  utimesSync(issuer.keys, new Date(), new Date(Date.now() + 5_000));
  await expect(tokens.verify(await issuer.token('bob'))).resolves.toMatchObject({ caller: { subject: 'oidc:bob' } });
  expect(tokens.findCached(old)).toBeUndefined();
  await expect(tokens.verify(old)).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
});

test('fetches the keys from a URL, and reports when it is unreachable', async () => {
  const server = createServer((_request, response) => response.end(readFileSync(issuer.keys)));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const keys = `http://127.0.0.1:${(server.address() as AddressInfo).port}/keys.json`;
  const remote = new IssuerTokens({ issuer: ISSUER, audience: AUDIENCE, keys });
  await expect(remote.verify(await issuer.token('alice'))).resolves.toMatchObject({
    caller: { subject: 'oidc:alice' },
  });
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
  const later = new IssuerTokens({ issuer: ISSUER, audience: AUDIENCE, keys });
  await expect(later.verify(await issuer.token('alice'))).rejects.toMatchObject({
    code: 'UNAVAILABLE',
    reason: 'ISSUER_KEYS_UNAVAILABLE',
  });
});

describe('roles and subjects', () => {
  const callerOf = async (claims: object, options: object): Promise<Caller> => {
    const configured = new IssuerTokens({ issuer: ISSUER, audience: AUDIENCE, keys: issuer.keys, ...options });
    return (await configured.verify(await issuer.token('alice', 60, { ...claims }))).caller;
  };

  test.each([
    ['groups', { groups: ['a', 'b'] }, ['a', 'b']],
    ['groups', { groups: 'Domain Admins' }, ['Domain Admins']],
    ['groups', {}, []],
    ['scope', { scope: 'read pay' }, ['read', 'pay']],
    ['realm_access.roles', { realm_access: { roles: ['a'] } }, ['a']],
    ['resource_access.pay.api.roles', { resource_access: { pay: {}, 'pay.api': { roles: ['a'] } } }, ['a']],
    ['https://example.com/roles', { 'https://example.com/roles': ['a'] }, ['a']],
    [undefined, { roles: ['a'] }, undefined],
  ])('the claim %s of %j', async (rolesClaim, claims, roles) => {
    expect((await callerOf(claims, { rolesClaim })).roles).toEqual(roles);
  });

  test.each([[{ a: true }], [[1]], [Array(1_001).fill('a')]])('unusable roles are refused (case %#)', async (roles) => {
    await expect(callerOf({ roles }, { rolesClaim: 'roles' })).rejects.toThrow('its claim "roles"');
  });

  test('another prefix replaces the default, but cannot make a subject a role', async () => {
    expect((await callerOf({}, { subjectPrefix: 'oidc-' })).subject).toBe('oidc-alice');
    await expect(callerOf({ sub: 'role:admins' }, { subjectPrefix: 'oidc-' })).rejects.toThrow('reserved "oidc-role:"');
  });
});
