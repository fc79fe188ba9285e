/** A restore leaves out a cross-partition request if it is given that request's timestamp or offset. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ArchivedLog } from '../../src/archive/archived-log';
import { chooseCluster, requireHead } from '../../src/archive/restore-source';
import { restoreEnds } from '../../src/archive/undecided-transfers';
import { withArchive } from '../../src/cli/offline/archive-options';
import { restoreFromArchive } from '../../src/cli/offline/archive-restore';
import { Printer } from '../../src/cli/offline/printer';
import { type LedgerClient, partitionOfKey } from '../../src/client';
import { Rules, RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { NodesInProcess } from '../node/node-in-process';
import { eventually } from '../support/until';
import { readOldData } from '../old-data/old-data';
import { unpackOldFolder } from '../old-data/old-folders';

const ACCOUNTS = ['a', 'b', 'c', 'd'];
const TIMEOUT_MS = 300_000;
const pay = (debitAccount: string, creditAccount: string, amount = '1') => ({ debitAccount, creditAccount, amount });

/** Each request resolves to the outcomes of its transfers. */
const REQUESTS = {
  transfer: async (client) => [await client.transfer({ id: 'transfer', ...pay('a', 'b') })],
  hold: async (client) => [await client.transfer({ id: 'hold', kind: 'pending', ...pay('a', 'd') })],
  post: async (client) => [await client.post('hold', { id: 'post' })],
  transaction: async (client) =>
    (await client.transaction({ id: 'one payer', transfers: [pay('a', 'b'), pay('a', 'c')] })).transfers,
  'multi-payer transaction': async (client) =>
    (await client.transaction({ id: 'two payers', transfers: [pay('a', 'b'), pay('d', 'c')] })).transfers,
  send: async (client) =>
    (await client.send({ id: 'send', amount: '3', from: [{ account: 'a' }], to: [{ account: 'd' }] })).transfers,
} satisfies Record<string, (client: LedgerClient<'return'>) => Promise<readonly object[]>>;

const folder = mkdtempSync(join(tmpdir(), 'ledger-archive-'));
let past = new Map<string, { before: unknown; after: unknown; timestamp: number; offset: number }>();
let archive = '';

async function balances(client: LedgerClient<'return'>) {
  const found = await Promise.all(ACCOUNTS.map((name) => client.balance(name)));
  return found.map(({ posted, available }) => [posted, available]);
}

async function writeHistory(): Promise<void> {
  archive = mkdtempSync(join(folder, 'rules-'));
  expect(ACCOUNTS.map((name) => partitionOfKey(name, 4))).toEqual([0, 3, 2, 1]);
  const nodes = new NodesInProcess({ partitions: '4', 'archive-url': archive });
  await nodes.start('old', new Rules());
  const client = await nodes.client('old');
  try {
    await client.openAccounts(ACCOUNTS.map((name) => ({ name, ledger: 'USD', minBalance: '-100' })));
    // Neither a refused start nor a retry is followed by a decision, and neither may move the restore point.
    expect((await client.transfer(pay('a', 'b', '101'))).result).toBe('insufficient_funds');
    for (const [name, request] of Object.entries(REQUESTS)) {
      const before = await balances(client);
      const [outcomes] = await Promise.all([request(client), request(client)]);
      expect(new Set(outcomes.map(({ result }) => result))).toEqual(new Set(['ok']));
      const timestamp = Math.max(...outcomes.map((outcome) => outcome.timestamp));
      past.set(name, { before, after: await balances(client), timestamp, offset: outcomes[0]!.offset });
    }
    await nodes.stop('old');
  } finally {
    await client.close();
    await nodes.close();
  }
}

/** The recording has the same requests. */
function readOldHistory(): void {
  unpackOldFolder('archive', (archive = join(folder, 'recorded')));
  past = new Map(readOldData<Parameters<typeof past.set>[]>('archived-requests'));
}

afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function withRestored(until: number, work: (client: LedgerClient<'return'>, summary: string) => Promise<void>) {
  const nodes = new NodesInProcess();
  try {
    const options = { from: archive, until: String(until), dataDir: join(nodes.folder, 'new'), nodeName: 'new' };
    const { lines } = await restoreFromArchive(options, new Printer({ json: false, quiet: true }));
    await nodes.start('new', new Rules());
    const client = await nodes.client('new');
    await eventually('the end of the transfers in flight', async () => (await client.sagas()).length === 0);
    await work(client, lines.join('\n')).finally(() => client.close());
  } finally {
    await nodes.close();
  }
}

function testRestores(version: number, names: readonly string[]): void {
  beforeAll(async () => (version === 4 ? readOldHistory() : writeHistory()), TIMEOUT_MS);

  test.each([
    ...names.map((name) => [name, 'timestamp'] as const),
    ['transfer', 'offset'] as const,
    ['send', 'offset'] as const,
  ])(
    'a %s is left out at its %s, and can be sent again',
    async (name, field) => {
      const { before, after, [field]: until } = past.get(name)!;
      await withRestored(until, async (client, summary) => {
        expect(await balances(client)).toEqual(before);
        expect(summary.includes('The restore point was moved back to 20')).toBe(version === 4 || field === 'offset');
        expect((await REQUESTS[name as keyof typeof REQUESTS](client))[0]).toMatchObject({ replayed: false });
        expect(await balances(client)).toEqual(after);
      });
    },
    TIMEOUT_MS,
  );

  test.each(['transaction', 'transfer'])(
    'a %s with a timestamp just before the restore point is completed',
    async (name) => {
      const { after, timestamp } = past.get(name)!;
      await withRestored(timestamp + 1, async (client, summary) => {
        expect(await balances(client)).toEqual(after);
        expect(summary).not.toContain('moved back');
        expect(summary).toContain(`--until was read as ${new Date((timestamp + 1) / 1000).toISOString().slice(0, -1)}`);
      });
    },
    TIMEOUT_MS,
  );
}

describe('under the newest rules', () => testRestores(RULES_VERSIONS.length, Object.keys(REQUESTS)));

describe('under rules version 4', () => {
  testRestores(4, ['post', 'multi-payer transaction']);

  test.each(['transfer', 'multi-payer transaction'])(
    'a %s that started before the lookback limit does not move the restore point',
    (name) =>
      withArchive('--from', archive, {}, async (opened) => {
        const clusterId = await chooseCluster(opened, undefined);
        const partitions = await Promise.all(
          [0, 1, 2, 3].map((n) => requireHead(new ArchivedLog(opened, clusterId, n))),
        );
        const { timestamp } = past.get(name)!;
        const { limit: startedAt } = await restoreEnds(partitions, timestamp);
        const age = timestamp - startedAt;
        expect(age).toBeGreaterThan(0);
        expect((await restoreEnds(partitions, timestamp, age)).limit).toBe(startedAt);
        expect((await restoreEnds(partitions, timestamp, age - 1)).limit).toBeGreaterThan(startedAt);
      }),
  );
});
