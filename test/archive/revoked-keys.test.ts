import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { RestoredKeys } from '../../src/offline/restored-keys';
import { runOffline } from '../offline/run-offline';
import { eventually } from '../support/until';
import { TIMEOUT_MS, withNode } from './restored-node';

const folder = mkdtempSync(join(tmpdir(), 'ledger-revoked-'));
const archive = join(folder, 'archive');
const NO_ROWS = ['--database-url', 'off'];
let root: string;
let leaked: string;
let badOffset: number;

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
      badOffset = await client.produce('the first record that is left out');
      await eventually('the record in the archive', async () => (await restore('early')).code === 0, TIMEOUT_MS);
      await client.revokeAccessKey('shop');
      await client.createAccessKey('shop');
      await client.createAccessKey('intruder');
    } finally {
      await client.close();
    }
  });
}, TIMEOUT_MS);

afterAll(() => rmSync(folder, { recursive: true, force: true }));

test(
  'a key that was revoked after the restore point stays revoked, and later keys are left out',
  async () => {
    const { stdout } = await restore('restored');
    expect(stdout).toMatch(/stay revoked.*: "shop"\n.*keys work.*: "root"\n/);
    const check: Parameters<typeof withNode>[3] = async (client, { addresses }) => {
      expect(await client.accessKeys()).toMatchObject([{ name: 'root' }]);
      const headers = { authorization: `Bearer ${leaked}` };
      expect((await fetch(`http://${addresses.http}/api/v1/ledgers`, { headers })).status).toBe(401);
    };
    await withNode(folder, 'restored', NO_ROWS, check, { accessToken: root });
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
    const note = /^note: .* An access key that was revoked in these entries works again/m;
    expect(await restore('damaged')).toMatchObject({ code: 0, stdout: expect.stringMatching(note) });
  },
  TIMEOUT_MS,
);

describe('if the only key was revoked', () => {
  const key = { name: 'root', hash: Buffer.alloc(32, 1), createdBy: '', createdAt: 0 };
  const revocation = { kind: 'revoke_access_key', name: 'root' } as const;

  async function commandsAfter(policy: string, later: Parameters<RestoredKeys['findRevoked']>[0]): Promise<unknown> {
    const keys = new RestoredKeys();
    keys.read({ accessKeys: () => [key], accessPolicy: () => policy });
    await keys.findRevoked(later);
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
