import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import type { Command } from '../../src/ledger/commands/commands';
import { RestoredKeys } from '../../src/offline/restored-keys';
import { runOffline } from '../offline/run-offline';
import { HttpReceiver } from '../support/http-receiver';
import { eventually, until } from '../support/until';
import { restoreInto, TIMEOUT_MS, withNode } from './restored-node';

const folder = mkdtempSync(join(tmpdir(), 'ledger-revoked-'));
const archive = join(folder, 'archive');
const NO_ROWS = ['--database-url', 'off', '--webhook-allow', '127.0.0.1'];
const receiver = new HttpReceiver(() => 204);
let root: string;
let leaked: string;
let badOffset: number;

const backup = join(folder, 'nightly');
const POLICY = 'p, root, *, admin\np, root, *, produce\np, shop, *, read\np, shop, *, produce\n';
const NEWEST_POLICY = 'p, root, *, admin\np, shop, *, read\np, intruder, *, read\n';

const restore = (name: string) =>
  runOffline([
    'restore',
    '--from',
    archive,
    '--until',
    `${badOffset}`,
    '--data-dir',
    join(folder, name),
    '--node-name',
    name,
  ]);

beforeAll(async () => {
  mkdirSync(archive);
  await receiver.listen();
  const flags = ['--bootstrap', ...NO_ROWS, '--archive-url', archive, '--archive-interval', '1s'];
  await withNode(folder, 'live', flags, async (anonymous, { addresses }) => {
    root = await anonymous.createAccessKey('root');
    const client = await LedgerClient.connect({
      addresses: [addresses.rpc],
      accessToken: root,
      timeoutMs: TIMEOUT_MS,
      refusals: 'return',
    });
    try {
      leaked = await client.createAccessKey('shop');
      await client.setAccessPolicy(POLICY);
      expect(
        await runOffline(['backup', '--addr', addresses.rpc, '--access-token', root, '--to', backup]),
      ).toMatchObject({ code: 0 });
      for (const name of ['former', 'moved', 'same']) await client.createWebhook(name, receiver.url());
      badOffset = await client.produce('the first record that is left out');
      await eventually('the record in the archive', async () => (await restore('early')).code === 0, TIMEOUT_MS);
      await client.deleteWebhook('former');
      await client.updateWebhook('moved', { url: `${receiver.url()}?new` });
      await client.revokeAccessKey('shop');
      await client.createAccessKey('shop');
      await client.createAccessKey('intruder');
      await client.setAccessPolicy(NEWEST_POLICY);
    } finally {
      await client.close();
    }
  });
}, TIMEOUT_MS);

afterAll(() => {
  receiver.close();
  rmSync(folder, { recursive: true, force: true });
});

test(
  'a key that was revoked after the restore point stays revoked, later keys are left out, and the newest policy and webhooks are kept',
  async () => {
    const { stdout } = await restore('restored');
    expect(stdout).toMatch(/stay revoked.*: "shop"\n.*keys work.*: "root"\nthe newest policy/);
    expect(stdout).toMatch(
      /"same" to .*\n.*resume NAME.*\n.*"former" .* stays deleted\n.*"moved" .* keeps the changes/,
    );
    const check: Parameters<typeof withNode>[3] = async (client, { addresses }) => {
      expect(await client.accessKeys()).toMatchObject([{ name: 'root' }]);
      expect(await client.accessPolicy()).toBe(NEWEST_POLICY);
      expect(await client.webhooks()).toMatchObject([
        { name: 'moved', url: expect.stringContaining('?'), state: 'paused' },
        { name: 'same', url: receiver.url(), state: 'paused' },
      ]);
      await expect(client.produce('withdrawn')).rejects.toMatchObject({ reason: 'NOT_PERMITTED' });
      const headers = { authorization: `Bearer ${leaked}` };
      expect((await fetch(`http://${addresses.http}/api/v1/ledgers`, { headers })).status).toBe(401);
    };
    await withNode(folder, 'restored', NO_ROWS, check, { accessToken: root });
  },
  TIMEOUT_MS,
);

test(
  'after the restore of a backup, only administration works until an operator confirms, also across a restart',
  async () => {
    const dataDir = join(folder, 'backup');
    const restoreBackup = ['restore', '--from', backup, '--node-name', 'backup', '--data-dir'];
    expect((await runOffline([...restoreBackup, dataDir])).stdout).toContain(`confirm --data-dir ${dataDir}`);
    const statusOfLeaked = async (http: string) =>
      (await fetch(`http://${http}/api/v1/accounts`, { headers: { authorization: `Bearer ${leaked}` } })).status;
    const unconfirmed = { reason: 'RESTORE_UNCONFIRMED' };
    const review: Parameters<typeof withNode>[3] = async (client, { addresses }) => {
      expect(await statusOfLeaked(addresses.http)).toBe(403);
      await expect(client.produce('too early')).rejects.toMatchObject(unconfirmed);
      await expect(client.sql('SELECT 1')).rejects.toMatchObject(unconfirmed);
      expect((await client.health()).problems).toContainEqual(
        expect.objectContaining({ cause: 'node_unconfirmed', advice: expect.stringContaining('ledger-node confirm') }),
      );
      await client.revokeAccessKey('shop');
      await client.createAccessKey('till');
      await client.setAccessPolicy(await client.accessPolicy());
    };
    await withNode(folder, 'backup', NO_ROWS, review, { accessToken: root });
    const confirm: Parameters<typeof withNode>[3] = async (client, { addresses }) => {
      await expect(client.produce('too early')).rejects.toMatchObject(unconfirmed);
      expect(await runOffline(['confirm', '--data-dir', dataDir])).toMatchObject({ code: 0 });
      await eventually('the confirmation', () => client.produce('at last').then(() => true));
      expect(await statusOfLeaked(addresses.http)).toBe(401);
    };
    await withNode(folder, 'backup', NO_ROWS, confirm, { accessToken: root });
    const confirmed = join(folder, 'confirmed');
    expect((await runOffline([...restoreBackup, confirmed, '--confirm'])).stdout).not.toContain('only administration');
    expect((await runOffline(['confirm', '--data-dir', confirmed])).stdout).toContain('needs no confirmation');
    expect(await runOffline(['confirm', '--data-dir', join(folder, 'mistyped')])).toMatchObject({ code: 2 });
  },
  TIMEOUT_MS,
);

test(
  'a repartitioned backup allows only administration too',
  async () => {
    const divide = (name: string, ...flags: string[]) =>
      runOffline([
        'repartition',
        '--from',
        backup,
        '--partitions',
        '1',
        '--data-dir',
        join(folder, name),
        '--node-name',
        name,
        ...flags,
      ]);
    expect((await divide('divided')).stdout).toContain('only administration');
    const check: Parameters<typeof withNode>[3] = async (client) => {
      await expect(client.produce('too early')).rejects.toMatchObject({ reason: 'RESTORE_UNCONFIRMED' });
      await runOffline(['confirm', '--data-dir', join(folder, 'divided')]);
      await eventually('the confirmation', () => client.produce('at last').then(() => true));
    };
    await withNode(folder, 'divided', NO_ROWS, check, { accessToken: root });
    expect(await divide('moved', '--confirm')).toMatchObject({
      code: 0,
      stdout: expect.not.stringContaining('only adm'),
    });
  },
  TIMEOUT_MS,
);

test(
  'a recovered copy stays a possible copy, unless it was confirmed',
  async () => {
    const copyOfLive = (name: string): string => {
      cpSync(join(folder, 'live'), join(folder, name, 'live'), { recursive: true });
      return join(folder, name, 'live');
    };
    const recover = async (dataDir: string) =>
      (await runOffline(['recover', '--force-new-cluster', '--yes', '--data-dir', dataDir])).stdout;
    const copy = copyOfLive('copies');
    expect(await recover(copy)).toContain(`confirm --data-dir ${copy}`);
    const check: Parameters<typeof withNode>[3] = async (client) => {
      const waits = async () => (await client.health()).problems.some(({ cause }) => cause === 'node_unconfirmed');
      expect(await waits()).toBe(true);
      await runOffline(['confirm', '--data-dir', copy]);
      await eventually('the confirmation', async () => !(await waits()));
    };
    await withNode(join(folder, 'copies'), 'live', NO_ROWS, check, { accessToken: root });
    const moved = copyOfLive('moves');
    await runOffline(['confirm', '--data-dir', moved]);
    await recover(moved);
    expect((await runOffline(['confirm', '--data-dir', moved])).stdout).toContain('needs no confirmation');
  },
  TIMEOUT_MS,
);

test(
  'a second restore of a cluster needs a confirmation, because the first may have revoked more',
  async () => {
    const shared = join(folder, 'shared');
    cpSync(archive, shared, { recursive: true });
    const [oldId = ''] = readdirSync(shared).filter((name) => /^[0-9a-f]{32}$/.test(name));
    const from = ['--from', shared, '--cluster', oldId];
    const { clusterId } = await restoreInto(folder, 'first', from);
    const flags = [...NO_ROWS, '--archive-url', shared, '--archive-interval', '1s'];
    const untilArchived = () => until('a head', () => existsSync(join(shared, clusterId, '0', 'heads')));
    await withNode(folder, 'first', flags, untilArchived, { accessToken: root });
    expect(await restoreInto(folder, 'second', from)).toMatchObject({ needsConfirmation: true });
  },
  TIMEOUT_MS,
);

test(
  'a damaged object after the restore point is named, and does not stop the restore',
  async () => {
    const paths = readdirSync(archive, { recursive: true, encoding: 'utf8' });
    const last = join(
      archive,
      paths
        .filter((path) => path.includes('/0/log/'))
        .sort()
        .at(-1)!,
    );
    truncateSync(last, statSync(last).size - 1);
    const note = /^note: .* These entries may have revoked an access key.*allows only administration/ms;
    expect(await restore('damaged')).toMatchObject({ code: 0, stdout: expect.stringMatching(note) });
  },
  TIMEOUT_MS,
);

describe('if the only key was revoked', () => {
  const key = { name: 'root', hash: Buffer.alloc(32, 1), createdBy: '', createdAt: 0 };
  const revocation = { kind: 'revoke_access_key', name: 'root' } as const;

  async function commandsAfter(policy: string, later: Parameters<RestoredKeys['readLater']>[0]): Promise<unknown> {
    const keys = new RestoredKeys();
    keys.read({ accessKeys: () => [key], accessPolicy: () => policy });
    await keys.readLater(later);
    return keys.commands();
  }

  test('a cluster without a policy keeps refusing anonymous callers', async () => {
    expect(await commandsAfter('p, alice, *, admin', [revocation])).toEqual([revocation]);
    const replacement = {
      kind: 'create_access_key',
      name: 'root',
      hash: { asymmetricMatch: (hash: Buffer) => !hash.equals(key.hash) },
    };
    expect(await commandsAfter('', [revocation])).toMatchObject([revocation, replacement]);
  });

  test('it keeps working if the node has undone that', async () => {
    expect(await commandsAfter('', [revocation, { kind: 'create_access_key', ...key }])).toEqual([]);
  });
});

test('later keys keep the cluster closed, and keep their names from certificates', async () => {
  const creation = { kind: 'create_access_key', name: 'app', hash: Buffer.alloc(32, 1), createdBy: '' } as const;
  const useless = { ...creation, hash: { asymmetricMatch: (hash: Buffer) => !hash.equals(creation.hash) } };
  const policy = { kind: 'set_access_policy', policy: 'p, app, *, admin' } as const;
  const commandsAfter = async (...later: Command[]): Promise<Command[]> => {
    const keys = new RestoredKeys();
    keys.read({ accessKeys: () => [], accessPolicy: () => '' });
    await keys.readLater(later);
    return keys.commands();
  };
  expect(await commandsAfter()).toEqual([]);
  expect(await commandsAfter(creation)).toEqual([useless]);
  expect(await commandsAfter(creation, policy)).toEqual([policy, useless, { kind: 'revoke_access_key', name: 'app' }]);
});
