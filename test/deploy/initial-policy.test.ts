/** The policy that the quickstart, the chart, the Compose file and the manual give to a new cluster. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { httpGet } from '../../src/bench/http-get';
import { type CredentialOptions, LedgerClient, LedgerError } from '../../src/client';
import { CertificateFolder } from '../../src/security/certificate-folder';
import { NodeCommand } from '../cli/node-command';
import { ROOT } from '../docs/documents';

const POLICY_FILE = join(ROOT, 'deploy', 'policy.csv');
const SUBJECTS = ['root', 'app', 'reader', 'prometheus', 'stranger'];
const PAYMENT = { debitAccount: 'bank', creditAccount: 'shop', amount: '1' };

let folder: string;
let tlsFlags: string[];
let node: NodeCommand | undefined;
const credentials = new Map<string, CredentialOptions>();

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'ledger-initial-policy-'));
  const certificates = await CertificateFolder.open(join(folder, 'certs'));
  const { flags } = await certificates.addNode('n1', [], 1);
  tlsFlags = Object.entries(flags).map(([flag, file]) => `--${flag}=${file}`);
  for (const name of SUBJECTS) {
    const { ca, cert, key } = await certificates.addClient(name, 1);
    credentials.set(name, { caFile: ca, certFile: cert, keyFile: key });
  }
});
afterAll(async () => {
  await stop();
  rmSync(folder, { recursive: true });
});

async function stop(): Promise<void> {
  node?.signal('SIGTERM');
  await node?.ended;
}

async function start(policyFile: string): Promise<NodeCommand> {
  await stop();
  const addresses = ['rpc', 'bind', 'http'].map((name) => `--${name}-addr=127.0.0.1:0`);
  const flags = ['--bootstrap', '--node-name=n1', '--database-url=off', `--initial-policy-file=${policyFile}`];
  node = new NodeCommand([...flags, ...addresses, ...tlsFlags], { cwd: folder });
  return node;
}

async function as<T>(name: string, call: (client: LedgerClient<'return'>) => Promise<T>): Promise<T> {
  const { rpc } = await node!.waitForLog('serving');
  const client = await LedgerClient.connect({
    addresses: [String(rpc)],
    timeoutMs: 60_000,
    ...credentials.get(name),
    refusals: 'return',
  });
  return call(client).finally(() => client.close());
}

/** An account that a caller may not read looks as if it did not exist. */
function asDenial(error: unknown): false {
  if (error instanceof LedgerError && ['NOT_PERMITTED', 'ACCOUNT_NOT_FOUND'].includes(error.reason)) return false;
  throw error;
}

test('a policy without an administrator is refused, and the next start takes a correct one', async () => {
  writeFileSync(join(folder, 'wrong.csv'), 'p, app, *, transfer\n');
  const { code, stderr } = await (await start('wrong.csv')).ended;
  expect(stderr).toMatch(/--initial-policy-file wrong.csv: This policy would lock out all admins/);
  expect(code).toBe(2);

  await start(POLICY_FILE);
  expect(await as('root', (client) => client.accessPolicy())).toBe(readFileSync(POLICY_FILE, 'utf8'));
  const accounts = ['bank', 'shop'].map((name) => ({ name, ledger: 'USD', minBalance: null }));
  await as('app', (client) => client.openAccounts(accounts));
});

test.each<[string, string[], (client: LedgerClient<'return'>) => Promise<unknown>]>([
  ['read a balance', ['root', 'app', 'reader'], (client) => client.balance('shop')],
  ['pay', ['root', 'app'], (client) => client.transfer(PAYMENT)],
  ['open an account', ['root', 'app'], (client) => client.openAccounts([{ name: 'new', ledger: 'USD' }])],
  ['force a payment', ['root'], (client) => client.transfer({ ...PAYMENT, debitAccount: 'new', force: true })],
  ['create a ledger', ['root'], (client) => client.createLedgers([{ code: 'EUR', scale: 2 }])],
  ['read the log', ['root'], (client) => client.consume(0)],
  ['create a key', ['root'], (client) => client.createAccessKey('till')],
])('to %s is allowed to %j', async (_, allowed, call) => {
  for (const name of SUBJECTS)
    expect([name, await as(name, call).then(() => true, asDenial)]).toEqual([name, allowed.includes(name)]);
});

test('Prometheus gets the metrics', async () => {
  const { http } = await node!.waitForLog('serving');
  const { text } = await httpGet(String(http), '/metrics', 60_000, credentials.get('prometheus'));
  expect(text).toContain('ledger_raft_is_leader');
});

test('a later start keeps the policy that the operator has set', async () => {
  const own = 'p, root, *, admin\n';
  await as('root', (client) => client.setAccessPolicy(own));
  await start(POLICY_FILE);
  expect(await as('root', (client) => client.accessPolicy())).toBe(own);
});
