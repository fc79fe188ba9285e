/** An archive under a policy with two tenants, on a node whose retention is by age. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { type NodeProcess } from '../../src/bench/node-process';
import { LedgerClient, verifyProof } from '../../src/client';
import { TENANT_POLICY } from '../security/tenants/tenant-cluster';
import { restoreInto, TIMEOUT_MS, withNode } from './restored-node';
import { eventually } from '../support/until';

const folder = mkdtempSync(join(tmpdir(), 'ledger-archive-'));
const archive = join(folder, 'archive');
const FLAGS = ['--archive-url', archive, '--archive-interval', '1s', '--retention-age', '10s', '--database-url', 'off'];
const NOT_PERMITTED = { reason: 'NOT_PERMITTED' };

const keys: Record<string, string> = {};
const clients: LedgerClient<'return'>[] = [];
let oldRecords: unknown[];
let restorePoint: number;

afterAll(() => rmSync(folder, { recursive: true, force: true }));
afterEach(() => Promise.all(clients.splice(0).map((client) => client.close())));

async function connect(node: NodeProcess, name: string): Promise<LedgerClient<'return'>> {
  const options = { addresses: [node.addresses.rpc], accessToken: keys[name]!, timeoutMs: TIMEOUT_MS };
  const client = await LedgerClient.connect({ ...options, refusals: 'return' });
  clients.push(client);
  return client;
}

const groupStatus = async (client: LedgerClient<'return'>) => (await client.status())[0]!.status!.groups[0]!;

async function firstRecords(client: LedgerClient<'return'>): Promise<unknown[]> {
  const records: unknown[] = [];
  for await (const record of client.consumeStream(0)) if (records.push(record) === 6) break;
  return records;
}

/** A step of retention shows in the metrics, because it closes a segment that has entries. */
async function untilRetentionHasRun(root: LedgerClient<'return'>, { addresses }: NodeProcess): Promise<void> {
  const segments = async (): Promise<number> => {
    const headers = { authorization: `Bearer ${keys['root']}` };
    const metrics = await (await fetch(`http://${addresses.http}/metrics`, { headers })).text();
    return Number(/^ledger_log_segments\S* (\d+)$/m.exec(metrics)?.[1]);
  };
  const before = await segments();
  await root.produce('more');
  await eventually(
    'a step of retention',
    async () => (await setTimeout(250), (await segments()) !== before),
    TIMEOUT_MS,
  );
}

/** The transfers of both tenants are in one batch, which only the archive has. */
async function expectPermissionsOnOldRecords(node: NodeProcess, records: unknown[]): Promise<void> {
  const [root, a] = [await connect(node, 'root'), await connect(node, 'a')];
  expect(await firstRecords(root)).toEqual(records);
  await expect(firstRecords(a)).rejects.toMatchObject(NOT_PERMITTED);
  const { nodeId, publicKey } = (await root.status())[0]!.status!;
  const trusted = { clusterId: root.clusterId, keys: new Map([[nodeId, Buffer.from(publicKey, 'base64')]]) };
  expect(verifyProof(await root.proof('of-a', { wholeBatch: true }), trusted)).toMatchObject({
    kind: 'batch',
    id: 'of-a',
  });
  expect(verifyProof(await a.proof('of-a'), trusted)).toMatchObject({ kind: 'excerpt', id: 'of-a' });
  await expect(a.proof('of-b')).rejects.toMatchObject({ reason: 'TRANSFER_NOT_FOUND' });
}

test(
  'retention by age waits for the archive, and permissions apply to what is read from there',
  async () => {
    await withNode(folder, 'first', ['--bootstrap', ...FLAGS], async (anonymous, node) => {
      keys['root'] = await anonymous.createAccessKey('root');
      const root = await connect(node, 'root');
      for (const name of ['a', 'b']) keys[name] = await root.createAccessKey(name);
      await root.setAccessPolicy(TENANT_POLICY.join('\n'));
      await root.openAccounts(['a:1', 'a:2', 'b:1', 'b:2'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
      const payment = (of: string) => ({
        id: `of-${of}`,
        debitAccount: `${of}:1`,
        creditAccount: `${of}:2`,
        amount: '1',
      });
      await root.transfers([payment('a'), payment('b')]);
      oldRecords = await firstRecords(root);

      // The folder does not exist yet. Retention runs every five seconds, so the transfers expire before its third step.
      for (let step = 0; step < 4; step++) await untilRetentionHasRun(root, node);
      const { firstIndex, commitIndex } = await groupStatus(root);
      expect(firstIndex).toBe(1);
      mkdirSync(archive);
      await root.produce('last');
      await eventually('retention', async () => (await groupStatus(root)).firstIndex >= commitIndex, TIMEOUT_MS);
      await expectPermissionsOnOldRecords(node, oldRecords);

      restorePoint = (await root.transfer({ ...payment('a'), id: 'left out' })).offset!;
      await root.revokeAccessKey('b');
      keys['later'] = await root.createAccessKey('later');
      await root.setAccessPolicy([...TENANT_POLICY, 'p, a, stream/news, consume'].join('\n'));
    });
  },
  3 * TIMEOUT_MS,
);

test(
  'a restored cluster has the newest policy, and the keys of the restore point that were not revoked since',
  async () => {
    await restoreInto(folder, 'second', ['--from', archive, '--until', String(restorePoint)]);
    const check = async (a: LedgerClient<'return'>, node: NodeProcess): Promise<void> => {
      expect((await a.balance('a:2')).posted).toBe('1.00');
      await expect(a.balance('b:2')).rejects.toMatchObject(NOT_PERMITTED);
      const anonymous = LedgerClient.connect({ addresses: [node.addresses.rpc], refusals: 'return' });
      await expect(anonymous).rejects.toMatchObject({ reason: 'CREDENTIALS_REQUIRED' });
      for (const name of ['later', 'b'])
        await expect(connect(node, name)).rejects.toMatchObject({ reason: 'CREDENTIALS_INVALID' });
      await expectPermissionsOnOldRecords(node, oldRecords);
      expect(await (await connect(node, 'root')).accessPolicy()).toContain('stream/news');
    };
    await withNode(folder, 'second', FLAGS, check, { accessToken: keys['a']! });
  },
  3 * TIMEOUT_MS,
);
