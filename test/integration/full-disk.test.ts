import { existsSync, statfsSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerError } from '../../src/client';
import { reportSkipped } from '../support/optional-tests';
import { mountSmallDisk, type SmallDisk } from '../support/small-disk';
import { ChangingCluster } from './changing-cluster';

const MIB = 1 << 20;
const TIMEOUT_MS = 120_000;
const SMALL = ['--segment-bytes', '1MiB'];
/** Timeout for a write that a full disk refuses. All other writes must complete within it too. */
const HURRY = { timeoutMs: 15_000 };

const cluster = new ChangingCluster();
const disks: SmallDisk[] = [];
const disk = mountSmallDisk(24 * MIB, join(cluster.folder, 'node-1'));
if (typeof disk !== 'string') disks.push(disk);

afterAll(async () => {
  await cluster.stopAll();
  for (const one of disks) one.unmount();
  await cluster.close();
});

async function http(name: string, path: string): Promise<{ status: number; body: string }> {
  const response = await fetch(`http://${cluster.node(name).addresses.http}${path}`);
  return { status: response.status, body: await response.text() };
}

async function saysFull(name: string): Promise<boolean> {
  return /^ledger_disk_full 1$/m.test(await cluster.node(name).metrics());
}

/** Fills node-1's disk until only `left` bytes are free. */
function fill({ path }: SmallDisk, left: number): () => void {
  const { bavail, bsize } = statfsSync(path);
  const filler = join(path, 'filler');
  try {
    writeFileSync(filler, Buffer.alloc(Math.max(0, bavail * bsize - left), 1));
  } catch (error) {
    // The running node may take some of the free space first, which fills the disk just as well.
    if (left > 0 || (error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  }
  return () => unlinkSync(filler);
}

/** The test is skipped where no disk can be mounted. */
function onSmallDisk(name: string, run: (disk: SmallDisk) => Promise<void>): void {
  if (typeof disk === 'string') reportSkipped(name, disk);
  else test(name, () => run(disk), 4 * TIMEOUT_MS);
}

test('a small disk that cannot be mounted says why', () => {
  expect(mountSmallDisk(Number.NaN)).toMatch(/^a small disk (can be mounted .* only|could not be mounted: .)/);
});

onSmallDisk(
  'a node whose disk fills up refuses writes, serves reads, lives, and goes on when there is room',
  async () => {
    const node = await cluster.start('node-1', { flags: SMALL, first: ['--bootstrap'], again: [] });
    await node.untilReady(TIMEOUT_MS);
    const value = (n: number): Buffer => Buffer.concat([Buffer.from(`${n} `), Buffer.alloc(100_000, 'x')]);

    let written = 0;
    const refusal = await cluster.ask('node-1', async (client) => {
      for (; written < 1_000; written += 1) {
        try {
          expect(await client.produce(value(written), HURRY)).toBe(written);
        } catch (error) {
          return error;
        }
      }
      return undefined;
    });
    expect(refusal).toBeInstanceOf(LedgerError);
    expect(refusal).toMatchObject({ code: 'RESOURCE_EXHAUSTED', reason: 'DISK_FULL' });
    expect(written).toBeGreaterThan(50);

    // Every acknowledged write can be read, and the node reports that its disk is full.
    await cluster.ask('node-1', async (client) => {
      expect(await client.logRange()).toMatchObject({ nextOffset: written });
      for (const at of [0, Math.floor(written / 2), written - 1]) {
        expect(Buffer.from((await client.consume(at)).value).equals(value(at))).toBe(true);
      }
      expect((await client.status())[0]).toMatchObject({ status: { diskFull: true } });
    });
    expect(await http('node-1', '/readyz')).toMatchObject({
      status: 200,
      body: expect.stringContaining('disk is full') as string,
    });
    const body = JSON.stringify({
      from: 'A',
      to: 'B',
      amount: '1',
      request_id: 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11',
    });
    const refused = await fetch(`http://${node.addresses.http}/api/v1/transfers`, { method: 'POST', body });
    expect({ status: refused.status, body: await refused.json() }).toMatchObject({
      status: 429,
      body: { code: 'disk_full' },
    });
    expect(await saysFull('node-1')).toBe(true);

    // The node stops and restarts cleanly on a full disk, and keeps its data.
    expect(await node.stop()).toMatchObject({ code: 0 });
    node.start();
    await node.untilReady(TIMEOUT_MS);
    disks[0]?.resize(64 * MIB);
    await node.until('writes to be taken again', TIMEOUT_MS, async () => {
      try {
        return (await cluster.ask('node-1', (client) => client.produce(value(written), HURRY))) === written;
      } catch (error) {
        if (error instanceof LedgerError && error.reason === 'DISK_FULL') return false;
        throw error;
      }
    });
    expect(await saysFull('node-1')).toBe(false);
  },
);

onSmallDisk(
  'a leader whose disk is full hands over to a voter that has room, and follows without growing or dying',
  async (small) => {
    for (const name of ['node-2', 'node-3']) await cluster.start(name, { flags: SMALL });
    for (const name of ['node-2', 'node-3']) await cluster.untilVoter(name);
    const node = cluster.node('node-1');
    await cluster.ask('node-1', (client) => client.transferLeadership('node-1'));

    const freeSpace = fill(small, 2 * MIB);
    await cluster.until(
      'another leader',
      (members) => [...members.values()].some((one) => one.isLeader && one.name !== 'node-1'),
      'node-2',
    );
    const write = (): Promise<number> => cluster.ask('node-2', (client) => client.produce(Buffer.alloc(200_000, 'y')));
    for (let n = 0; n < 40; n += 1) await write();
    expect(await saysFull('node-1')).toBe(true);

    // The node's disk accepts no more writes, so it falls behind, but what it has applied can still be read.
    const offset = await write();
    expect(node.isRunning).toBe(true);
    expect(await http('node-1', '/healthz')).toMatchObject({ status: 200 });
    await cluster.ask('node-1', async (client) => expect((await client.consume(0)).offset).toBe(0));

    freeSpace();
    await node.until('the follower to catch up', TIMEOUT_MS, async () => {
      const found = /^ledger_log_next_offset\{group="0"\} (\d+)$/m.exec(await node.metrics());
      return Number(found?.[1]) > offset && !(await saysFull('node-1'));
    });
    expect(cluster.lines('node-1').filter((line) => Number(line['level']) >= 60)).toEqual([]);
  },
);

onSmallDisk(
  'a node that is started on a disk without a free byte, with a bound on its log, makes room',
  async (small) => {
    const value = Buffer.alloc(200_000, 'z');
    const lagging = cluster.node('node-1');
    small.resize(40 * MIB);
    await lagging.until('the ballast', TIMEOUT_MS, async () => {
      if (existsSync(join(small.path, 'ballast'))) return true;
      await cluster.ask('node-2', (client) => client.produce(value));
      return false;
    });
    const freeSpace = fill(small, 0);
    expect(await lagging.stop()).toMatchObject({ code: 0 });
    const oldest = join(small.path, 'groups', '0', 'log', '00000000000000000001.log');
    expect(existsSync(oldest)).toBe(true);
    const node = await cluster.start('node-1', { flags: [...SMALL, '--retention-bytes', '2MiB'] });
    await node.untilReady(TIMEOUT_MS);
    await node.until('old segments to go', TIMEOUT_MS, async () => {
      if (!existsSync(oldest)) return true;
      await cluster.ask('node-2', (client) => client.produce(value));
      return false;
    });

    const offset = await cluster.ask('node-2', (client) => client.produce(value));
    await node.until('the follower to catch up', TIMEOUT_MS, async () => {
      return Number(/^ledger_log_next_offset\{group="0"\} (\d+)$/m.exec(await node.metrics())?.[1]) > offset;
    });
    freeSpace();
  },
);
