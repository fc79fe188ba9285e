/** Every service that the SDK may ask is a mock on loopback, and the instance metadata service is disabled. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Archive } from '../../src/archive/archive';
import { type ArchiveLocation, parseArchiveUrl } from '../../src/archive/store/archive-url';

const CHAIN = 's3://books/pay?credentials=chain';
const folder = mkdtempSync(join(tmpdir(), 'ledger-aws-'));
const originalEnvironment = { ...process.env };
let endpoint: string;
let archive: Archive | undefined;
/** The path, the key id and the session token of each upload. */
let uploads: string[];

const server = createServer((request, response) => {
  void text(request).then((body) => {
    const expiration = new Date(Date.now() + 3_600_000).toISOString();
    if (request.url === '/hanging') return server.emit('hanging');
    if (request.url === '/container') {
      const key = { AccessKeyId: 'TASK', SecretAccessKey: 'secret', Token: 'task-session', Expiration: expiration };
      return response.end(JSON.stringify(key));
    }
    if (body.includes('Action=AssumeRoleWithWebIdentity') && body.includes('WebIdentityToken=pod-token')) {
      const key = `<AccessKeyId>POD</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>pod-session</SessionToken><Expiration>${expiration}</Expiration>`;
      const result = `<AssumeRoleWithWebIdentityResult><Credentials>${key}</Credentials></AssumeRoleWithWebIdentityResult>`;
      return response.end(`<AssumeRoleWithWebIdentityResponse>${result}</AssumeRoleWithWebIdentityResponse>`);
    }
    const keyId = /Credential=(\w+)/.exec(request.headers.authorization ?? '')?.[1];
    uploads.push([request.url?.split('?')[0], keyId, request.headers['x-amz-security-token']].join(' ').trim());
    return response.end();
  });
});

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  writeFileSync(join(folder, 'token'), 'pod-token');
  writeFileSync(join(folder, 'credentials'), '[books]\naws_access_key_id=PROFILE\naws_secret_access_key=secret\n');
});

afterEach(() => archive?.store.close());

afterAll(() => {
  server.close().closeAllConnections();
  rmSync(folder, { recursive: true });
  setAwsVariables(originalEnvironment);
});

function setAwsVariables(variables: NodeJS.ProcessEnv): void {
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
  Object.assign(process.env, variables);
}

async function open(url: string, variables: NodeJS.ProcessEnv): Promise<Archive> {
  uploads = [];
  setAwsVariables({
    AWS_CONFIG_FILE: join(folder, 'no-config'),
    AWS_SHARED_CREDENTIALS_FILE: join(folder, 'credentials'),
    AWS_ENDPOINT_URL: endpoint,
    ...variables,
    AWS_EC2_METADATA_DISABLED: 'true',
  });
  archive = await Archive.open({ location: parseArchiveUrl(url) as ArchiveLocation, keyFile: undefined }, process.env);
  return archive;
}

const write = (to: Archive): Promise<number> => to.write('object', [Buffer.from('content')]);

test.each([
  ['variables', 'KEY', () => ({ AWS_ACCESS_KEY_ID: 'KEY', AWS_SECRET_ACCESS_KEY: 'secret' })],
  ['a profile', 'PROFILE', () => ({ AWS_PROFILE: 'books' })],
  ["a container's role", 'TASK task-session', () => ({ AWS_CONTAINER_CREDENTIALS_FULL_URI: `${endpoint}/container` })],
  [
    "a pod's role",
    'POD pod-session',
    () => ({ AWS_WEB_IDENTITY_TOKEN_FILE: join(folder, 'token'), AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/pay' }),
  ],
])('the chain signs with %s, and writes to AWS_ENDPOINT_URL', async (_, signer, variables) => {
  await write(await open(CHAIN, variables()));
  expect(uploads).toEqual([`/books/pay/object ${signer}`]);
  expect(archive?.address).toBe(`s3://books/pay/?endpoint=${endpoint}/`);
});

test("the URL's endpoint comes first, and then AWS_ENDPOINT_URL_S3", async () => {
  const variables = { AWS_PROFILE: 'books', AWS_ENDPOINT_URL_S3: `${endpoint}/variable` };
  await write(await open(CHAIN, variables));
  expect(uploads).toEqual(['/variable/books/pay/object PROFILE']);
  archive?.store.close();
  await write(await open(`${CHAIN}&endpoint=${endpoint}/url`, variables));
  expect(uploads).toEqual(['/url/books/pay/object PROFILE']);
});

test('a chain without credentials is an outage, which does not prevent the start', async () => {
  await expect(write(await open(CHAIN, {}))).rejects.toThrow(/cannot be written: .*credentials/);
  expect(uploads).toEqual([]);
});

test('closing the archive ends a write that waits for credentials', async () => {
  const opened = await open(CHAIN, { AWS_CONTAINER_CREDENTIALS_FULL_URI: `${endpoint}/hanging` });
  const writing = write(opened);
  await once(server, 'hanging');
  opened.store.close();
  await expect(writing).rejects.toThrow('there was no answer in time');
});

test('without the parameter, neither a profile nor AWS_ENDPOINT_URL is used', async () => {
  await expect(open('s3://books', { AWS_PROFILE: 'books' })).rejects.toThrow('add credentials=chain');
  const { address } = await open('s3://books', { AWS_ACCESS_KEY_ID: 'KEY', AWS_SECRET_ACCESS_KEY: 'secret' });
  expect(address).toBe('s3://books/');
});

test('a wrong parameter or endpoint is refused', async () => {
  expect(parseArchiveUrl('s3://books?credentials=role')).toContain('can only be "chain"');
  await expect(open(CHAIN, { AWS_ENDPOINT_URL: '127.0.0.1' })).rejects.toThrow('AWS_ENDPOINT_URL must be a URL');
});
