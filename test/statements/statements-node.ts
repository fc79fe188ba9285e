/** A node with a movable clock, a history and the ledger EUR, which the suites of this folder share. */
import { resolve } from 'node:path';
import { LedgerClient } from '../../src/client';
import { startTemporaryNode, type TemporaryNode } from '../../src/client/temporary-node';
import { ROOMY_POOL } from '../accounting/roomy-pool';
import { start, type TestPostgres } from '../support/postgres';
import { eventually } from '../support/until';

const POLICY = [
  ...['admin', 'read', 'transfer'].map((action) => `p, root, *, ${action}`),
  'p, a, account/EUR/a:*, read',
  'p, b, account/EUR/b:*, read',
  'p, ann, account/CHF/c:1, read',
  'p, ann, account/CHF/c:1:*, read',
];

export let node: TemporaryNode<'return'>;
/** This client and the keys exist only within `useKeys`. */
export let root: LedgerClient<'return'>;
export const keys: Record<string, string> = {};

export function useNode(partitions: number): void {
  let postgres: TestPostgres;
  beforeAll(async () => {
    postgres = await start({ migrated: partitions === 1, settings: { jit: 'off' } });
    process.env['LEDGER_TEST_SERVER'] = resolve(__dirname, '../../dist/cli/ledger-node.js');
    const flags = [...ROOMY_POOL, '--partitions', String(partitions), '--database-url', postgres.url];
    node = await startTemporaryNode({ flags, refusals: 'return' });
    await node.client.createLedgers([{ code: 'EUR', scale: 2 }]);
    await eventually('the projection', () => node.client.listTransfers({}));
  });
  afterAll(async () => {
    await node?.stop();
    await postgres?.stop();
  });
}

/** After this, every request needs a key, so neither `node.client` nor the clock can be used. */
export function useKeys(): void {
  beforeAll(async () => {
    keys['root'] = await node.client.createAccessKey('root');
    root = await LedgerClient.connect({
      addresses: [node.address],
      accessToken: keys['root'],
      timeoutMs: 300_000,
      refusals: 'return',
    });
    for (const name of ['a', 'b', 'ann']) keys[name] = await root.createAccessKey(name);
    await root.setAccessPolicy(POLICY.join('\n'));
    await root.accounting.totals('EUR', 'a:*');
  });
  afterAll(() => root?.close());
}
