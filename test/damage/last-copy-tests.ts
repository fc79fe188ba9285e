/** Damage that leaves one good copy of a block among three nodes, or none. */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { blockPosition } from '../../src/row-store/run-format';
import { middleOfBlock } from '../row-store/stored-blocks';
import { ALL, payment, type RepairFixture } from './repair-table';

let fixture: RepairFixture;
const firstRun = (n: number) => fixture.files(n, 0, 'ids', '.rows')[0]!;
const flip = (path: string, position: number) => fixture.faults.inject('a flipped bit', path, position);
const reportsOfAll = (text: string) =>
  ALL.map((n) => ({ node: `node-${n + 1}`, message: expect.stringContaining(text) as string }));
const byNode = <T extends { node: string }>(reports: T[]) => reports.sort((a, b) => a.node.localeCompare(b.node));

function reasonsForWaiting(n: number): string {
  return JSON.stringify(
    fixture.cluster.members[n]!.events.all.filter(({ message }) => message.includes('waiting for a peer')),
  );
}

/** Flips a bit in the log entry of a payment. */
function flipEntry(n: number, id: string): string {
  const text = Buffer.concat([Buffer.of(id.length), Buffer.from(id)]);
  const path = fixture.files(n, 0, 'log', '.log').find((file) => readFileSync(file).includes(text))!;
  flip(path, readFileSync(path).indexOf(text) + 2);
  return path;
}

function damagedBlocks(): void {
  test.each(['running', 'stopped'])('one good copy of each block is enough for %s nodes', async (state) => {
    const early = state === 'running' ? await fixture.start() : undefined;
    const intact = readFileSync(firstRun(0));
    for (const n of ALL) {
      for (const block of ALL.filter((other) => other !== n)) {
        flip(firstRun(n), middleOfBlock(firstRun(n), block));
        flipEntry(n, `pay-${100 + 20 * block}`);
      }
    }
    const client = early ?? (await fixture.start());
    fixture.isScrubbing = true;
    await fixture.eventually(async () => {
      for (const n of ALL) expect(readFileSync(firstRun(n)).equals(intact)).toBe(true);
      expect(await fixture.damageReports(client)).toEqual([]);
    });
    await fixture.expectWholeLedger(client);
    await fixture.expectCleanDirectories(ALL);
  });

  test('a block without a good copy is named, nothing is deleted, and a file from a backup repairs all nodes', async () => {
    const backup = join(fixture.folder, 'backup.rows');
    copyFileSync(firstRun(0), backup);
    for (const n of ALL) flip(firstRun(n), middleOfBlock(firstRun(n), 1));
    const damaged = readFileSync(firstRun(0));
    const client = await fixture.start();
    fixture.isScrubbing = true;
    const text = `groups/0/ids/${basename(firstRun(0))} is damaged at byte ${blockPosition(64)}: no good copy of rows 64 to 127`;
    await fixture.eventually(async () =>
      expect(byNode(await fixture.damageReports(client))).toMatchObject(reportsOfAll(text)),
    );
    expect(JSON.stringify(await client.health())).not.toContain(fixture.folder);
    expect(await client.transfer({ ...payment(1), id: 'new' })).toMatchObject({ result: 'ok', replayed: false });
    await expect(client.getTransfer('pay-900', { timeoutMs: 3_000 })).rejects.toThrow();
    for (const n of ALL) expect(readFileSync(firstRun(n)).equals(damaged)).toBe(true);
    const retry = client.transfer(payment(900));
    copyFileSync(backup, firstRun(1));
    expect(await retry).toMatchObject({ result: 'ok', replayed: true });
    await fixture.expectWholeLedger(client);
  });
}

function lostFiles(): void {
  test('nodes that have all lost a run wait for it, name it, and keep their other files', async () => {
    const [path, backup] = [firstRun(2), join(fixture.folder, 'backup.rows')];
    copyFileSync(path, backup);
    for (const n of ALL) rmSync(firstRun(n));
    const stored = () =>
      ALL.map((n) => [
        fixture.files(n, 0, 'ids', '.rows'),
        fixture.files(n, 0, 'log', '.log'),
        fixture.files(n, 0, 'snapshots', '.snap'),
      ]);
    const before = stored();
    const started = ALL.map((n) => fixture.cluster.start(n));
    await fixture.eventually(() => {
      for (const n of ALL) expect(reasonsForWaiting(n)).toContain(basename(path));
    });
    expect(stored()).toEqual(before);
    copyFileSync(backup, path);
    expect(await Promise.all(started)).toEqual(ALL.map(() => undefined));
    await fixture.expectWholeLedger(await fixture.client());
  });

  test('the running nodes report the file for which another one waits at its start', async () => {
    const name = basename(firstRun(0));
    for (const n of [1, 2]) flip(firstRun(n), middleOfBlock(firstRun(n), 1));
    rmSync(firstRun(0));
    for (const n of ALL) void fixture.cluster.start(n);
    const client = await fixture.client([1, 2]);
    await fixture.eventually(async () => {
      expect(reasonsForWaiting(0)).toContain(name);
      expect(await fixture.damageReports(client)).toMatchObject([reportsOfAll(name)[0]]);
    });
  });

  test('nodes that have all lost an entry name it, and start from their snapshots once its segment is moved away', async () => {
    const damaged = ALL.map((n) => flipEntry(n, 'pay-300'));
    for (const n of ALL) void fixture.cluster.start(n);
    await fixture.eventually(() => {
      for (const n of ALL) expect(reasonsForWaiting(n)).toContain(basename(damaged[n]!));
    });
    await fixture.stop();
    for (const n of ALL) {
      const segments = fixture.files(n, 0, 'log', '.log');
      expect(segments).toContain(damaged[n]);
      for (const path of segments.filter((other) => other <= damaged[n]!)) rmSync(path);
    }
    await fixture.expectWholeLedger(await fixture.start());
  });

  test('the headers of the oldest segment and of a run can be lost on all nodes', async () => {
    for (const n of ALL) for (const path of [firstRun(n), fixture.files(n, 0, 'log', '.log')[0]!]) flip(path, 70);
    await fixture.expectWholeLedger(await fixture.start());
  });

  test('a run that every node has lost comes back from the archive', async () => {
    const archive = join(fixture.cluster.folder, 'archive');
    mkdirSync(archive);
    fixture.cluster.moreFlags = { 'archive-url': archive, 'archive-interval': '1s' };
    await fixture.start();
    await fixture.eventually(() =>
      expect(readdirSync(archive, { recursive: true }).map(String)).toContainEqual(
        expect.stringMatching(/snapshots\/\d+$/),
      ),
    );
    await fixture.stop();
    for (const n of ALL) rmSync(dirname(firstRun(n)), { recursive: true });
    await fixture.expectWholeLedger(await fixture.start());
  });
}

export function describeLastCopies(shared: RepairFixture): void {
  fixture = shared;
  describe('blocks that several nodes have lost', damagedBlocks);
  describe('files and entries that several nodes have lost', lostFiles);
}
