import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { type AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, type JWK, SignJWT } from 'jose';
import { Authentication } from '../../src/security/authentication';
import { ANONYMOUS } from '../../src/security/caller';
import { IssuerTokens } from '../../src/security/issuer-tokens';
import { TokenSession } from '../../src/security/token-sessions';
import { until } from '../support/until';

const MINUTE_MS = 60_000;
const INVALID = { code: 'UNAUTHENTICATED', reason: 'CREDENTIALS_INVALID' };
const UNAVAILABLE = { code: 'UNAVAILABLE', reason: 'ISSUER_KEYS_UNAVAILABLE' };

let server: Server;
let issuer: string;
let discovery: object;
let published: JWK[];
/** Replaces every answer while it is set. */
let outage: { readonly status: number; readonly body: string } | undefined;
let keyFetches: number;
let logged: string[];
let now: number;
let tokens: IssuerTokens;

beforeEach(async () => {
  [published, outage, keyFetches, logged, now] = [[], undefined, 0, [], 0];
  server = createServer(({ url, headers }, response) => {
    // As a provider behind a firewall does.
    if (!headers['user-agent']?.startsWith('ledger-node/')) return void response.writeHead(403).end();
    if (url === '/keys') keyFetches += 1;
    if (outage) response.writeHead(outage.status).end(outage.body);
    else if (url === '/realm/.well-known/openid-configuration') response.end(JSON.stringify(discovery));
    else if (url === '/keys') response.end(JSON.stringify({ keys: published }));
    else response.writeHead(404).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  issuer = `${origin}/realm/`;
  discovery = { issuer, jwks_uri: `${origin}/keys` };
  const note = (_: object, message: string): void => void logged.push(message);
  // Each reading advances the clock, so that no test waits for the interval between fetches.
  tokens = new IssuerTokens({ issuer, audience: 'ledger' }, { info: note, warn: note }, () => (now += 1_000));
});

afterEach(() => {
  server.closeAllConnections();
  server.close();
});

/** Returns a new key, and a token for Alice that is signed with it. */
async function newKey(kid?: string): Promise<{ readonly jwk: JWK; readonly token: string }> {
  const { privateKey, publicKey } = await generateKeyPair('ES256');
  const id = kid === undefined ? {} : { kid };
  const token = await new SignJWT({ iss: issuer, aud: 'ledger', sub: 'alice' })
    .setProtectedHeader({ alg: 'ES256', ...id })
    .setExpirationTime('1 hour')
    .sign(privateKey);
  return { jwk: { ...(await exportJWK(publicKey)), ...id }, token };
}

async function expectAccepted(token: string): Promise<void> {
  expect((await tokens.verify(token)).caller.subject).toBe('oidc:alice');
}

test('an open call ends when the key of its token is withdrawn, unless its session has a newer token', async () => {
  const [old, next] = [await newKey('old'), await newKey('next')];
  published = [old.jwk, next.jwk];
  const authentication = new Authentication({ tokens, tls: false, isRequired: () => true });
  const call = async ({ token }, session?: TokenSession) =>
    authentication.authenticate({
      connection: { ...ANONYMOUS, encrypted: false },
      authorization: `Bearer ${token}`,
      session,
    });
  const session = new TokenSession('id');
  const [alone, renewed, unaffected] = [await call(old), await call(old, session), await call(next, session)];
  published = [next.jwk];
  now += 6 * MINUTE_MS;
  const refusalOf = async ({ revalidate }) => Promise.try(revalidate).then(() => '', String);
  await until('the refusal', async () => (await Promise.all([renewed, unaffected, alone].map(refusalOf))).at(-1));
  expect(await Promise.all([renewed, unaffected, alone].map(refusalOf))).toEqual([
    '',
    '',
    expect.stringContaining('withdrawn'),
  ]);
});

test.each([
  ['a new id', 'one', 'two'],
  ['the same id', 'one', 'one'],
  ['no id', undefined, undefined],
])('the keys are discovered, and a rotated key with %s is accepted with its first token', async (_, oldId, newId) => {
  const [old, next] = [await newKey(oldId), await newKey(newId)];
  published = [old.jwk];
  await expectAccepted(old.token);
  published = [old.jwk, next.jwk];
  await expectAccepted(next.token);
  await expectAccepted(old.token);
  expect(keyFetches).toBe(2);
  published = [next.jwk];
  now += 5 * MINUTE_MS;
  await expectAccepted(next.token);
  expect(tokens.findCached(old.token)).toBeUndefined();
  await expect(tokens.verify(old.token)).rejects.toMatchObject(INVALID);
});

test.each([
  [503, ''],
  [200, '<html>Maintenance</html>'],
  [200, 'x'.repeat(2 << 20)],
])('the last keys outlive an outage with status %i (case %#)', async (status, body) => {
  const [old, next] = [await newKey('one'), await newKey('two')];
  published = [old.jwk];
  await expectAccepted(old.token);
  outage = { status, body };
  now += 600 * MINUTE_MS;
  await expectAccepted(old.token);
  await expectAccepted(old.token);
  await expect(tokens.verify(next.token)).rejects.toMatchObject(UNAVAILABLE);
  expect(logged).toEqual([expect.stringContaining('the last ones stay in use')]);
  [outage, published] = [undefined, [next.jwk]];
  await expectAccepted(next.token);
  expect(logged[1]).toContain('can be fetched again');
});

test('many tokens with unknown keys share a fetch', async () => {
  const [good, forged] = [await newKey('one'), await newKey('other')];
  published = [good.jwk];
  await expectAccepted(good.token);
  const refusals = Array.from({ length: 50 }, () => expect(tokens.verify(forged.token)).rejects.toMatchObject(INVALID));
  await Promise.all(refusals);
  expect(keyFetches).toBe(2);
});

test.each([
  [{ issuer: 'https://other.example.com' }, '--oidc-issuer must be exactly the same'],
  [{ jwks_uri: undefined }, 'has no "jwks_uri"'],
])('a discovery document with %j is not used', async (change, says) => {
  const { jwk, token } = await newKey('one');
  [published, discovery] = [[jwk], { ...discovery, ...change }];
  await expect(tokens.verify(token)).rejects.toMatchObject(UNAVAILABLE);
  expect(logged).toEqual([expect.stringContaining(says)]);
});
