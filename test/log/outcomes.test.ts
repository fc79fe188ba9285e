import { join } from 'node:path';
import { FileSystemError } from '../../src/platform/files';
import { OutcomeStore } from '../../src/log/outcomes';
import type { SegmentedLog } from '../../src/log/segmented-log';
import { BatchChain } from '../support/batch-chain';
import { FaultyFiles } from '../support/faulty-files';
import { Gate } from '../support/gate';
import { DIRECTORY, openLog } from './crash-kit';

const ROW = 64;

function rows(from: number, count: number): Buffer {
  return Buffer.concat(Array.from({ length: count }, (_, i) => Buffer.alloc(ROW, ((from + i) % 250) + 1)));
}

async function prepare(
  files = new FaultyFiles(),
): Promise<{ files: FaultyFiles; log: SegmentedLog; outcomes: OutcomeStore }> {
  const log = await openLog(files);
  return { files, log, outcomes: await OutcomeStore.open({ log, files }) };
}

/** Batches of 5 records each, in several segments. */
function append(log: SegmentedLog, batches: number): void {
  const chain = new BatchChain({
    index: log.lastIndex,
    term: log.lastTerm,
    nextOffset: log.nextOffset,
    hash: log.lastHash,
    time: log.lastTime,
  });
  for (const batch of chain.many(batches, { count: 5, payload: Buffer.alloc(400, 1) })) log.append(batch);
}

function outcomeFiles(files: FaultyFiles): string[] {
  return files.namesIn(DIRECTORY).filter((name) => name.endsWith('.outcomes'));
}

describe('outcomes', () => {
  test('are readable at once, in any range, across segments', async () => {
    const { log, outcomes, files } = await prepare();
    append(log, 12);
    for (let offset = 0; offset < 60; offset += 5) outcomes.write(offset, rows(offset, 5));
    expect((await outcomes.read(0, 60)).equals(rows(0, 60))).toBe(true);
    await outcomes.sync();
    expect((await outcomes.read(13, 30)).equals(rows(13, 30))).toBe(true);
    await log.sync();
    expect(outcomeFiles(files).length).toBeGreaterThan(2);
    await outcomes.close();
    await log.close();
    expect(files.openFiles).toBe(0);
  });

  test('of small batches are written together a little later, and large ones at once', async () => {
    const files = new FaultyFiles();
    const log = await openLog(files, { firstSegmentBytes: 1024 * 1024, segmentBytes: 1024 * 1024 });
    append(log, 200);
    await log.sync();
    const ticks = new Set<() => void>();
    const every = (_: number, task: () => void): (() => void) => {
      ticks.add(task);
      return () => ticks.delete(task);
    };
    const outcomes = await OutcomeStore.open({ log, files, scheduler: { every } });
    let writes = 0;
    files.intercept = (operation, path) => {
      if (operation === 'write' && path.endsWith('.outcomes')) writes += 1;
    };
    for (let offset = 0; offset < 15; offset += 5) outcomes.write(offset, rows(offset, 5));
    expect((await outcomes.read(0, 15)).equals(rows(0, 15))).toBe(true);
    expect(writes).toBe(0);
    for (const tick of ticks) tick();
    expect((await outcomes.read(0, 15)).equals(rows(0, 15))).toBe(true);
    expect([writes, outcomes.waitingBytes, ticks.size]).toEqual([1, 0, 0]);

    outcomes.write(15, rows(15, 985));
    expect((await outcomes.read(15, 985)).equals(rows(15, 985))).toBe(true);
    expect([writes, outcomes.waitingBytes, ticks.size]).toEqual([2, 0, 0]);
    outcomes.write(0, rows(0, 5));
    await outcomes.close();
    expect(ticks.size).toBe(0);
  });

  test('that were never written read as zeros, also beyond the end', async () => {
    const { log, outcomes } = await prepare();
    append(log, 2);
    outcomes.write(5, rows(5, 5));
    expect(
      (await outcomes.read(3, 10)).equals(Buffer.concat([Buffer.alloc(2 * ROW), rows(5, 5), Buffer.alloc(3 * ROW)])),
    ).toBe(true);
  });

  test("are stored beside their record's segment, whether or not it is written yet", async () => {
    const { log, outcomes, files } = await prepare();
    const gate = new Gate('write');
    files.intercept = gate.intercept;
    append(log, 12);
    for (let offset = 0; offset < 60; offset += 5) outcomes.write(offset, rows(offset, 5));
    gate.release();
    await log.sync();
    await outcomes.close();
    await log.close();
    const again = await prepare(files.afterPowerLoss('everything'));
    expect((await again.outcomes.read(0, 60)).equals(rows(0, 60))).toBe(true);
  });

  test('survive a loss of power once they are synced', async () => {
    const { log, outcomes, files } = await prepare();
    append(log, 12);
    await log.sync();
    for (let offset = 0; offset < 60; offset += 5) outcomes.write(offset, rows(offset, 5));
    await outcomes.sync();
    const again = await prepare(files.afterPowerLoss('nothing'));
    expect((await again.outcomes.read(0, 60)).equals(rows(0, 60))).toBe(true);
  });

  test('are deleted with their segment', async () => {
    const { log, outcomes, files } = await prepare();
    append(log, 12);
    await log.sync();
    for (let offset = 0; offset < 60; offset += 5) outcomes.write(offset, rows(offset, 5));
    await outcomes.sync();
    const before = outcomeFiles(files).length;
    await log.truncatePrefix(10);
    expect(outcomeFiles(files).length).toBeLessThan(before);
    expect(files.namesIn(DIRECTORY)).toEqual(
      expect.arrayContaining(outcomeFiles(files).map((name) => name.replace('.outcomes', ''))),
    );
    outcomes.write(0, rows(0, 5));
    await outcomes.sync();
    expect((await outcomes.read(0, 5)).equals(Buffer.alloc(5 * ROW))).toBe(true);
    expect((await outcomes.read(log.firstOffset, 5)).equals(rows(log.firstOffset, 5))).toBe(true);
    await log.reset({ index: 100, term: 1, nextOffset: 500, hash: Buffer.alloc(32), time: 1e9 });
    expect(outcomeFiles(files)).toEqual([]);
    await outcomes.close();
    await log.close();
    expect(files.openFiles).toBe(0);
  });

  test('without a segment are removed when the log is opened', async () => {
    const { log, files } = await prepare();
    await log.close();
    const orphan = join(DIRECTORY, '00000000000000000077.log.outcomes');
    await (await files.open(orphan, 'create')).close();
    await (await openLog(files)).close();
    expect(await files.exists(orphan)).toBe(false);
  });

  test('of unknown records or of the wrong size are a caller error', async () => {
    const { log, outcomes } = await prepare();
    append(log, 1);
    expect(() => outcomes.write(0, Buffer.alloc(65))).toThrow(RangeError);
    expect(() => outcomes.write(3, rows(3, 5))).toThrow(RangeError);
    expect(() => outcomes.write(5, rows(5, 1))).toThrow(RangeError);
    outcomes.write(0, Buffer.alloc(0));
    await outcomes.close();
    expect(() => outcomes.write(0, rows(0, 1))).toThrow('The log is closed');
  });

  test('that cannot be written fail the next sync', async () => {
    const { log, outcomes, files } = await prepare();
    append(log, 1);
    await log.sync();
    files.intercept = (operation, path) => {
      if (operation === 'write') throw new FileSystemError('write', path, 'ENOSPC');
    };
    outcomes.write(0, rows(0, 5));
    await expect(outcomes.sync()).rejects.toMatchObject({ code: 'ENOSPC' });
    expect(() => outcomes.write(0, rows(0, 5))).toThrow(FileSystemError);
  });
});
