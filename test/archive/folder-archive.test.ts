import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Archive } from '../../src/archive/archive';
import { planRestore } from '../../src/archive/restore-source';
import { FolderStore } from '../../src/archive/store/folder-store';
import { type LedgerClient } from '../../src/client';
import { RowMaker } from '../../src/bench/load/row-maker';
import { runOffline } from '../offline/run-offline';
import { start as startPostgres } from '../support/postgres';
import { fillLog, firstIndexes, restoreInto, SHORT_RETENTION, TIMEOUT_MS, withNode } from './restored-node';
import { eventually } from '../support/until';

const folder = mkdtempSync(join(tmpdir(), 'ledger-archive-'));
const archive = join(folder, 'archive');
/** The archive as the first cluster left it. */
const original = join(folder, 'original');
const flagsFor = (url: string): string[] => ['--archive-url', url, '--archive-interval', '1s', ...SHORT_RETENTION];
const NO_ROWS = ['--database-url', 'off'];
const PACKED_ROWS = 300;

let clusterId: string;
let oldRecords: unknown[];
let badOffset: number;

const pay = (client: LedgerClient<'return'>, id: string, amount: string) =>
  client.transfer({ id, debitAccount: 'bank', creditAccount: 'alice', amount });

async function firstRecords(client: LedgerClient<'return'>): Promise<unknown[]> {
  const records: unknown[] = [];
  for await (const record of client.consumeStream(0)) if (records.push(record) === 5 + PACKED_ROWS) break;
  return records;
}

async function untilTrimmed(client: LedgerClient<'return'>, beyond: number): Promise<void> {
  await fillLog(client, 3);
  await eventually(
    'retention',
    async () => {
      await fillLog(client, 0.25);
      await new Promise((resolve) => setTimeout(resolve, 200));
      return (await firstIndexes(client))[0]! > beyond;
    },
    TIMEOUT_MS,
  );
}

beforeAll(async () => {
  await withNode(folder, 'first', ['--bootstrap', ...flagsFor(archive), ...NO_ROWS], async (client, node) => {
    clusterId = client.clusterId!;
    await client.openAccounts(['bank', 'alice', 'x', 'y'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
    await pay(client, 'old', '5');
    const handles = (await client.accountHandles(['x', 'y'])).map(({ handle }) => handle);
    await client.submitRows(new RowMaker(Buffer.alloc(8, 1), handles).rows(0, PACKED_ROWS));
    await client.createStream('events');
    await client.stream('events').produce('before');
    oldRecords = await firstRecords(client);

    // The folder does not exist yet, as if it were not mounted.
    await fillLog(client, 4);
    await eventually('the failure', async () =>
      (await client.status())[0]?.status?.archive.includes('There is no folder'),
    );
    expect(await node.metrics()).toMatch(/^ledger_archive_failures_total [1-9]/m);
    expect(await firstIndexes(client)).toEqual([1]);
    mkdirSync(archive);
    await untilTrimmed(client, 12);

    // The stream retries its upload on its own schedule, which can be later than that of partition 0.
    await eventually('all uploads to work', async () => (await client.status())[0]?.status?.archive === 'running');
    // Snapshots are uploaded after the log. Without one, a restore would have the whole log, and never read the archive.
    const stored = new Archive(new FolderStore(archive), `${archive}/`, undefined);
    await eventually(
      'a snapshot in the archive',
      async () => ((await planRestore(stored, clusterId, undefined))[0].snapshot?.last.index ?? 0) >= 12,
      TIMEOUT_MS,
    );
    expect(await firstRecords(client)).toEqual(oldRecords);
    expect((await client.logRange()).firstOffset).toBe(0);
    await pay(client, 'good', '7');
    badOffset = (await pay(client, 'bad', '1000')).offset!;
    await client.stream('events').produce('after');
  });
  cpSync(archive, original, { recursive: true });
}, 3 * TIMEOUT_MS);

afterAll(() => rmSync(folder, { recursive: true, force: true }));

test(
  'a clean stop archives the rest of the log, and a restore without --until has all of it',
  async () => {
    const { groups } = await restoreInto(folder, 'everything', ['--from', original]);
    expect(groups).toMatchObject([{ group: 0, nextOffset: badOffset + 1, recordsLeftOut: 0 }, { nextOffset: 2 }]);
  },
  TIMEOUT_MS,
);

test(
  "a restored cluster reads old records, proofs and rows from the old cluster's archive",
  async () => {
    const { groups } = await restoreInto(folder, 'second', ['--from', archive, '--until', String(badOffset)]);
    expect(groups).toMatchObject([
      { nextOffset: badOffset, recordsLeftOut: 1 },
      { nextOffset: 1, recordsLeftOut: 1 },
    ]);
    await withNode(folder, 'second', [...flagsFor(archive), ...NO_ROWS], async (client) => {
      const [firstIndex = 0] = await firstIndexes(client);
      expect(firstIndex).toBeGreaterThan(12);
      expect((await client.balance('alice')).posted).toBe('12.00');
      expect(await firstRecords(client)).toEqual(oldRecords);
      expect((await client.proof('old')).id).toBe('old');
      // This takes the offset of the bad transfer, which the old cluster's archive still has.
      expect((await pay(client, 'new', '1')).offset).toBe(badOffset);
      await untilTrimmed(client, firstIndex + 12);
      expect((await client.proof('new')).id).toBe('new');
    });
    const postgres = await startPostgres({ migrated: true });
    try {
      const rows = ['--data-dir', join(folder, 'second'), '--database-url', postgres.url];
      expect((await runOffline(['rebuild-projection', ...rows])).stderr).toContain('--archive-url');
      expect(await runOffline(['rebuild-projection', ...rows, '--archive-url', archive])).toMatchObject({ code: 0 });
      const verify = ['verify', ...rows, '--projection'];
      expect(await runOffline(verify)).toMatchObject({ code: 1, stdout: expect.stringContaining('INCOMPLETE') });
      expect(await runOffline([...verify, '--archive-url', archive])).toMatchObject({
        code: 0,
        stdout: expect.stringMatching(/^rows at .* equal\n$/),
      });
    } finally {
      await postgres.stop();
    }
    const { code, stderr } = await runOffline(['verify', '--from', archive]);
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(`several clusters. Choose one with --cluster: .*${clusterId}`),
    ]);
  },
  3 * TIMEOUT_MS,
);

test(
  'a copy of the old disk writes only after a confirmation, and not into the archive of a cluster that has moved on',
  async () => {
    const url = join(folder, 'contested');
    cpSync(original, url, { recursive: true });
    for (const copy of ['a', 'b']) cpSync(join(folder, 'first'), join(folder, copy, 'first'), { recursive: true });
    const state = async (client: LedgerClient<'return'>) => (await client.status())[0]?.status?.archive;
    const flags = [...flagsFor(url), ...NO_ROWS];
    /** Resolves to the flags with which an operator confirms the takeover. */
    const confirmation = async (copy: string): Promise<string[]> => {
      const asked = /--confirm \w+/;
      let text = '';
      await withNode(join(folder, copy), 'first', flags, async (client) => {
        await pay(client, `unconfirmed ${copy}`, '1');
        await eventually('the question', async () => asked.test((text = (await state(client)) ?? '')));
      });
      return asked.exec(text)![0].split(' ');
    };
    const objects = () => readdirSync(url, { recursive: true }).sort();
    const before = objects();
    const [a, b] = [await confirmation('a'), await confirmation('b')];
    expect(objects()).toEqual(before);
    await withNode(join(folder, 'a'), 'first', [...flags, ...a], async (client, node) => {
      await pay(client, 'a', '1');
      await eventually('an upload', async () => /^ledger_archive_bytes_total [1-9]/m.test(await node.metrics()));
    });
    await withNode(join(folder, 'b'), 'first', [...flags, ...b], async (client) => {
      await eventually('the refusal', async () => (await state(client))?.includes("does not match this node's log"));
    });
    expect(await runOffline(['verify', '--from', url])).toMatchObject({ code: 0 });
  },
  3 * TIMEOUT_MS,
);

test(
  'the commands fail and name a missing object; restore-source.test.ts has the other kinds of damage',
  async () => {
    const url = join(folder, 'damaged');
    cpSync(original, url, { recursive: true });
    const head = join(url, clusterId, '65536', 'head');
    for (const path of [head, `${head}s`]) rmSync(path, { recursive: true });
    const named = expect.stringContaining(head) as string;
    const restore = ['restore', '--from', url, '--data-dir', join(folder, 'partly')];
    expect(await runOffline(['verify', '--from', url])).toMatchObject({ code: 1, stdout: named });
    expect(await runOffline(restore)).toMatchObject({ code: 1, stderr: named });
    expect((await runOffline(restore)).stderr).toMatch(/partition 0 of the stream "\w+" cannot be restored/);
    expect(await runOffline([...restore, '--accept-loss', '65536'])).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^LOST: .* 65536\nLOST: partition 0 of the stream "\w+"$/m) as string,
    });
  },
  TIMEOUT_MS,
);

test.each([
  [['--until', '2200-01-01T00:00Z'], 1, 'is archived only until'],
  [['--until', '2001-01-01T00:00-05:00'], 1, 'Choose a later --until'],
  [['--until', '@7258118400.25'], 1, 'not until 2200-01-01T00:00:00.250000Z'],
  [['--until', '@1772443800000'], 2, 'is not a Unix time in seconds'],
  [['--until', '1772443800'], 1, 'write --until @1772443800'],
  [['--until', '3:5'], 1, 'no partition 3'],
  [['--until', 'noon'], 2, 'is not a valid time or offset'],
])(
  'restore %j is refused',
  async (flags, code, message) => {
    const ended = await runOffline(['restore', '--from', original, '--data-dir', join(folder, 'never'), ...flags]);
    expect(ended).toMatchObject({ code, stderr: expect.stringContaining(message) as string });
  },
  TIMEOUT_MS,
);
