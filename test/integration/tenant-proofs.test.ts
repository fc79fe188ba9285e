/** Two tenants whose transfers share batches, on real nodes: each gets a proof of its own transfer and nothing else. */
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  LedgerClient,
  packTransfers,
  parseKeys,
  parseProof,
  partitionOfKey,
  proofKind,
  type PublishedKeys,
  type TransferInput,
  verifyProof,
} from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { ClusterInProcess, STEADY } from '../support/cluster-process';

const POLICY = [
  ...['admin', 'read', 'open', 'transfer', 'consume'].map((action) => `p, root, *, ${action}`),
  'p, shop, account/USD/shop:*, read',
  'p, auditor, *, read',
].join('\n');
const SECRET = 'rival';

/** Returns the first names with this prefix that map to the given partition, out of four. */
function namesIn(partition: number, prefix: string): [string, string] {
  const names = Array.from({ length: 100 }, (_, i) => `${prefix}:${i}`);
  return names.filter((name) => partitionOfKey(name, 4) === partition).slice(0, 2) as [string, string];
}

const [SHOP, RIVAL, FAR] = [namesIn(2, 'shop'), namesIn(2, SECRET), namesIn(1, 'shop')];
const pay = ([debitAccount, creditAccount]: string[], id: string, more = {}): TransferInput => ({
  id,
  debitAccount: debitAccount!,
  creditAccount: creditAccount!,
  amount: '2',
  ...more,
});
const rival = (): TransferInput => pay(RIVAL, `${SECRET}-${randomUUID()}`, { metadata: Buffer.from(SECRET) });

let cluster: ClusterInProcess;
let clients: Record<'root' | 'shop' | 'auditor', LedgerClient>;
let shopKey: string;
let keys: PublishedKeys;

/** The last node is a follower if there are several. */
const lastNode = () => cluster.nodes.at(-1)!.addresses;
const file = (name: string): string => join(cluster.folder, name);

async function startTenants(nodes: number, partitions: number): Promise<void> {
  cluster = await ClusterInProcess.start({ nodes, flags: [...STEADY, '--partitions', String(partitions)] });
  const options = { addresses: cluster.addresses, timeoutMs: 60_000 };
  const published = (await ledger(['--addr', lastNode().rpc, '--timeout', '60s', 'keys'])).stdout;
  writeFileSync(file('keys.json'), published);
  keys = parseKeys(published);
  const anonymous = await LedgerClient.connect({ ...options, refusals: 'return' });
  const connect = (accessToken: string) => LedgerClient.connect({ ...options, accessToken, refusals: 'return' });
  const root = await connect(await anonymous.createAccessKey('root').finally(() => anonymous.close()));
  shopKey = await root.createAccessKey('shop');
  clients = { root, shop: await connect(shopKey), auditor: await connect(await root.createAccessKey('auditor')) };
  await clients.root.setAccessPolicy(POLICY);
  await clients.root.openAccounts(
    [...SHOP, ...RIVAL, ...FAR].map((name) => ({ name, ledger: 'USD', minBalance: '-1000' })),
  );
}

/**
 * Expects the shop's proof to state the same facts as the batch proof, and to contain none of the other tenant's bytes.
 */
async function expectExcerpt(id: string, facts: object, secret: Buffer = Buffer.from(SECRET)): Promise<void> {
  const [whole, own] = [await clients.root.proof(id, { wholeBatch: true }), await clients.shop.proof(id)];
  const fetchedForShop = await clients.root.proof(id);
  expect([proofKind(fetchedForShop), fetchedForShop.batch.includes(secret)]).toEqual(['excerpt', false]);
  expect([whole.batch.includes(secret), own.batch.includes(secret)]).toEqual([true, false]);
  expect([own.outcomes.length, own.path]).toEqual([64, []]);
  const { kind, command, offset, entry, result, amount, timestamp } = verifyProof(whole, keys);
  expect(kind).toBe('batch');
  const proven = verifyProof(own, keys);
  expect(proven).toMatchObject({ kind: 'excerpt', id, command, offset, entry, result, amount, timestamp });
  expect(proven).toMatchObject(facts);
}

describe.each([
  { nodes: 2, partitions: 1 },
  { nodes: 1, partitions: 4 },
])('$nodes nodes with $partitions partitions', ({ nodes, partitions }) => {
  beforeAll(() => startTenants(nodes, partitions));
  afterAll(async () => {
    await Promise.all(Object.values(clients ?? {}).map((client) => client.close()));
    await cluster?.close();
  });

  test.each<[TransferInput, object]>([
    [pay(SHOP, 'plain'), { result: 'ok', amount: '2.00' }],
    [pay(SHOP, 'refused', { amount: '5000' }), { result: 'insufficient_funds' }],
    [pay(SHOP, 'hold-1', { kind: 'pending' }), { amount: '0.00' }],
    [pay(SHOP, 'hold-2', { kind: 'pending' }), { amount: '0.00' }],
    [{ id: 'post', kind: 'post', pendingId: 'hold-1', amount: '1' }, { amount: '1.00' }],
    [{ id: 'void', kind: 'void', pendingId: 'hold-2' }, { result: 'ok' }],
    [{ id: 'reversal', reverses: 'plain' }, { amount: '2.00' }],
  ])('proves %j alone', async (transfer, facts) => {
    await clients.root.transfers([rival(), rival(), transfer, rival()]);
    await expectExcerpt(transfer.id!, facts);
  });

  test('proves one transfer of a transaction alone', async () => {
    await clients.root.transaction({ id: 'sale', transfers: [rival(), pay(SHOP, 'sale-2'), rival()] });
    await expectExcerpt('sale-2', { result: 'ok' });
  });

  test('proves one of many packed rows alone, although their outcomes are not stored individually', async () => {
    const handles = (await clients.root.accountHandles([...SHOP, ...RIVAL])).map(({ handle }) => handle);
    const rows = Array.from({ length: 300 }, (_, i) => {
      const [debitHandle, creditHandle] = i === 200 ? handles : handles.slice(2);
      return { id: randomUUID(), debitHandle: debitHandle!, creditHandle: creditHandle!, amountMinor: 7n };
    });
    await clients.root.submitRows(packTransfers(rows));
    await expectExcerpt(rows[200]!.id, { amount: '0.07' }, Buffer.from(rows[199]!.id.replaceAll('-', ''), 'hex'));
    await expect(clients.shop.proof(rows[199]!.id)).rejects.toMatchObject({
      code: expect.stringMatching(/^(PERMISSION_DENIED|NOT_FOUND)$/) as string,
    });
  });

  test('refuses the batch to a caller that may read all accounts but not the values in the log', async () => {
    await expect(clients.auditor.proof('plain', { wholeBatch: true })).rejects.toMatchObject({
      reason: 'NOT_PERMITTED',
    });
    const answer = await fetch(`http://${lastNode().http}/api/v1/transfers/plain/proof?whole_batch=true`, {
      headers: { authorization: `Bearer ${shopKey}` },
    });
    expect(answer.status).toBe(403);
  });

  test('gives the excerpt over HTTP and to the command, which verifies it', async () => {
    const answer = await fetch(`http://${lastNode().http}/api/v1/transfers/plain/proof`, {
      headers: { authorization: `Bearer ${shopKey}` },
    });
    expect(verifyProof(parseProof(await answer.text()), keys)).toMatchObject({ kind: 'excerpt', id: 'plain' });

    const printed = await ledger(['--addr', lastNode().rpc, '--timeout', '60s', 'proof', 'transfer', 'plain'], {
      environment: { LEDGER_ACCESS_TOKEN: shopKey },
    });
    writeFileSync(file('proof.json'), printed.stdout);
    const verified = await ledger([
      'verify-proof',
      file('proof.json'),
      '--keys',
      file('keys.json'),
      '--output',
      'json',
    ]);
    expect(verified.json()).toMatchObject([{ valid: true, kind: 'excerpt', id: 'plain', amount: '2.00' }]);
  });

  test('proves a transfer of a transaction whose payers may be in several partitions', async () => {
    await clients.root.transaction({ id: 'wide', transfers: [pay(SHOP, 'wide-1'), pay(FAR, 'wide-2')] });
    for (const kind of ['batch', 'excerpt']) {
      const proof = await clients.root.proof('wide-2', { wholeBatch: kind === 'batch' });
      expect(verifyProof(proof, keys)).toMatchObject({ kind, id: 'wide-2', result: 'ok' });
    }
  });
});
