/** Follows "Disk full" in docs/recovery.md, on a real disk of node-1. The steps build on each other. */
import { cpSync, existsSync, statfsSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerError } from '../../../src/client';
import { describeUnless } from '../../support/optional-tests';
import { mountSmallDisk, type SmallDisk } from '../../support/small-disk';
import { eventually, until } from '../../support/until';
import { missingMount, Operator, STEADY_LEADER, THREE, WAIT_MS } from '../operator';

const MIB = 1 << 20;
/** Timeout for a write that a full disk refuses. All other writes must complete within it too. */
const HURRY = { timeoutMs: 15_000 };
const OLDEST_SEGMENT = 'groups/0/log/00000000000000000001.log';
let operator: Operator;

const disk = (): SmallDisk => operator.disks.get('node-1')!;
const has = (file: string) => existsSync(join(disk().path, file));
const saysFull = async () => (await operator.metric('node-1', 'ledger_disk_full')) === 1;
const write = () => operator.ask('node-2', (client) => client.produce(Buffer.alloc(200_000, 'y')));

async function http(path: string, request?: RequestInit): Promise<{ status: number; body: string }> {
  const response = await fetch(`http://${operator.address('node-1', 'http')}${path}`, request);
  return { status: response.status, body: await response.text() };
}

/** Fills the disk until only `left` bytes are free, and returns a function that frees the space again. */
function fill(left: number): () => void {
  const { bavail, bsize } = statfsSync(disk().path);
  const filler = join(disk().path, 'filler');
  try {
    writeFileSync(filler, Buffer.alloc(Math.max(0, bavail * bsize - left), 1));
  } catch (error) {
    // The running node may take some of the free space first, which fills the disk just as well.
    if (left > 0 || (error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  }
  return () => unlinkSync(filler);
}

function shrinkToContents(): void {
  const { blocks, bfree, bsize } = statfsSync(disk().path);
  disk().resize((blocks - bfree) * bsize);
}

async function writeUntil(what: string, condition: () => boolean): Promise<void> {
  await until(what, async () => condition() || (await write().then(() => false)));
}

async function untilCaughtUp(offset: number): Promise<void> {
  const hasOffset = async () => (await operator.metric('node-1', 'ledger_log_next_offset')) > offset;
  await eventually('the follower to catch up', hasOffset, WAIT_MS);
}

async function fillWithRecords(value: (n: number) => Buffer): Promise<number> {
  let written = 0;
  const writing = operator.withClient(async (client) => {
    for (; written < 1_000; written++) expect(await client.produce(value(written), HURRY)).toBe(written);
  });
  await expect(writing).rejects.toBeInstanceOf(LedgerError);
  await expect(writing).rejects.toMatchObject({ code: 'RESOURCE_EXHAUSTED', reason: 'DISK_FULL' });
  return written;
}

test('a small disk that cannot be mounted says why', () => {
  expect(mountSmallDisk(Number.NaN)).toMatch(/^a small disk (can be mounted .* only|could not be mounted: .)/);
});

describeUnless(missingMount(), 'a single node', () => {
  afterEach(() => operator.expectWholeBooks().finally(() => operator.close()));

  test('makes room without any write when it restarts with a retention limit', async () => {
    operator = await Operator.create({ SEGMENT_BYTES: '4MiB' });
    operator.ownProcesses = [];
    await operator.start('node-1', '--bootstrap');
    await operator.pay(10);
    await operator.withClient(async (client) => {
      for (let i = 0; i < 64; i++) await client.produce(Buffer.alloc(500_000));
    });
    await eventually('the ballast', () => has('ballast'), WAIT_MS);
    await operator.stop('node-1');
    shrinkToContents();
    await operator.start('node-1', '--retention-bytes', '4MiB');
    await eventually('the log to be trimmed', () => !has(OLDEST_SEGMENT), WAIT_MS);
    await operator.untilMetric('node-1', 'ledger_disk_full', 0);
    await operator.pay();
  });
});

describeUnless(missingMount(), 'a node whose disk fills up', () => {
  beforeAll(async () => {
    operator = await Operator.create({ ...STEADY_LEADER, SEGMENT_BYTES: '1MiB' });
    operator.disk('node-1', 24 * MIB);
    operator.ownProcesses = ['node-1'];
    await operator.start('node-1', '--bootstrap');
  });
  afterAll(() => operator.close());
  afterEach(() => operator.pay().then(() => operator.expectWholeBooks()));

  test('refuses writes, serves reads, lives, and goes on when there is room', async () => {
    const value = (n: number): Buffer => Buffer.concat([Buffer.from(`${n} `), Buffer.alloc(100_000, 'x')]);
    const written = await fillWithRecords(value);
    expect(written).toBeGreaterThan(50);
    await operator.withClient(async (client) => {
      expect(await client.logRange()).toMatchObject({ nextOffset: written });
      for (const at of [0, Math.floor(written / 2), written - 1])
        expect(Buffer.from((await client.consume(at)).value).equals(value(at))).toBe(true);
      expect((await client.status())[0]).toMatchObject({ status: { diskFull: true } });
    });
    expect(await http('/readyz')).toMatchObject({ status: 200, body: expect.stringContaining('disk is full') });
    const transfer = { from: 'A', to: 'B', amount: '1', request_id: 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11' };
    const { status, body } = await http('/api/v1/transfers', { method: 'POST', body: JSON.stringify(transfer) });
    expect([status, JSON.parse(body)]).toMatchObject([429, { code: 'disk_full' }]);
    expect(await saysFull()).toBe(true);

    // The node stops and restarts cleanly on a full disk, and keeps its data.
    await operator.restart('node-1');
    disk().resize(64 * MIB);
    await until('writes to be taken again', async () => {
      try {
        return (await operator.withClient((client) => client.produce(value(written), HURRY))) === written;
      } catch (error) {
        if (error instanceof LedgerError && error.reason === 'DISK_FULL') return false;
        throw error;
      }
    });
    expect(await operator.metric('node-1', 'ledger_disk_full')).toBe(0);
  });

  test('hands over to a voter that has room, and follows without growing or dying', async () => {
    await operator.addWithEmptyDisks('node-2', 'node-3');
    await operator.lead('node-1');
    const freeSpace = fill(2 * MIB);
    await operator.untilMembers(
      'another leader',
      (members) => THREE.slice(1).some((name) => members.get(name)?.isLeader),
      'node-2',
    );
    for (let n = 0; n < 40; n++) await write();
    expect(await saysFull()).toBe(true);

    // The node's disk accepts no more writes, so it falls behind, but what it has applied can still be read.
    const offset = await write();
    expect(operator.isRunning('node-1')).toBe(true);
    expect(await http('/healthz')).toMatchObject({ status: 200 });
    expect(await operator.ask('node-1', (client) => client.consume(0))).toMatchObject({ offset: 0 });

    freeSpace();
    await untilCaughtUp(offset);
    await operator.untilMetric('node-1', 'ledger_disk_full', 0);
    expect(operator.lines('node-1').filter(({ level }) => Number(level) >= 60)).toEqual([]);
  });

  test('makes room when it restarts as a follower without a free byte, with a retention limit', async () => {
    disk().resize(40 * MIB);
    await writeUntil('the ballast', () => has('ballast'));
    const freeSpace = fill(0);
    expect(await operator.stop('node-1')).toBe(0);
    expect(has(OLDEST_SEGMENT)).toBe(true);
    await operator.start('node-1', '--retention-bytes', '2MiB');
    await writeUntil('old segments to go', () => !has(OLDEST_SEGMENT));
    await untilCaughtUp(await write());
    freeSpace();
  });

  test('can be recovered from a lost majority on a larger disk', async () => {
    // After this read, node-1 has every payment.
    await eventually('node-1 to catch up', async () => (await http('/api/v1/accounts/shop')).status === 200, WAIT_MS);
    await operator.killAll();
    operator.ownProcesses = [];
    shrinkToContents();
    cpSync(disk().path, operator.disk('larger'), { recursive: true });
    await operator.run(['ledger-node', 'recover', '--force-new-cluster', '--data-dir', 'data/larger']);
    await operator.run(['ledger-node', 'confirm', '--data-dir', 'data/larger']);
    await operator.start('node-1', '--data-dir', 'data/larger');
  });
});
