import { setImmediate } from 'node:timers/promises';
import { BatchChain } from '../support/batch-chain';
import { FaultyFiles } from '../support/faulty-files';
import { Gate } from '../support/gate';
import { openLog } from './crash-kit';

const MIB = 1024 * 1024;

describe('group commit', () => {
  test('entries that arrive during a flush share the next fdatasync', async () => {
    const files = new FaultyFiles();
    const log = await openLog(files, { firstSegmentBytes: MIB, segmentBytes: MIB });
    const chain = new BatchChain();
    const gate = new Gate('datasync');
    log.append(chain.next());
    files.intercept = gate.intercept;
    const first = log.sync();
    await gate.reached;
    const others: Promise<number>[] = [];
    for (let i = 0; i < 500; i++) {
      log.append(chain.next());
      others.push(log.sync());
    }
    expect(log.durableIndex).toBe(0);
    gate.release();
    await first;
    expect(log.durableIndex).toBe(1);
    await Promise.all(others);
    expect(log.stats()).toMatchObject({ fsyncs: 2, batches: 501 });
    await log.close();
  });

  test('an idle log lets messages to followers go first', async () => {
    const files = new FaultyFiles();
    const log = await openLog(files);
    // Wait until the writer of the new log is idle. A busy writer would pick up new batches immediately.
    await setImmediate();
    const order: string[] = [];
    files.intercept = async (operation) => void order.push(operation);
    // Append from a microtask, as happens after a disk operation completes.
    await Promise.resolve();
    log.append(new BatchChain().next());
    process.nextTick(() => order.push('messages'));
    await log.sync();
    expect(order).toEqual(['messages', 'write', 'datasync']);
    await log.close();
  });

  test('nothing is acknowledged before its own fdatasync has returned (pitfall 17)', async () => {
    const files = new FaultyFiles();
    const log = await openLog(files);
    const gate = new Gate('datasync');
    files.intercept = gate.intercept;
    log.append(new BatchChain().next());
    let acknowledged = false;
    const synced = log.sync().then(() => (acknowledged = true));
    await gate.reached;
    expect([acknowledged, log.durableIndex]).toEqual([false, 0]);
    gate.release();
    await synced;
    expect(log.durableIndex).toBe(1);
  });

  test('a large queue is written in several flushes, and early entries do not wait for later ones', async () => {
    const log = await openLog(new FaultyFiles(), { firstSegmentBytes: 64 * MIB, segmentBytes: 64 * MIB });
    const chain = new BatchChain();
    const durableAt: number[] = [];
    const waiting: Promise<unknown>[] = [];
    for (const batch of chain.many(12, { payload: Buffer.alloc(3 * MIB, 1) })) {
      log.append(batch);
      waiting.push(log.sync().then(() => durableAt.push(log.durableIndex)));
    }
    await Promise.all(waiting);
    expect(durableAt[0]).toBeLessThan(4);
    expect(durableAt.at(-1)).toBe(12);
    expect(log.stats().fsyncs).toBeGreaterThan(4);
  });

  test('segments roll by size, doubling up to the bound, and by age', async () => {
    const log = await openLog(new FaultyFiles(), { firstSegmentBytes: 2_048, segmentBytes: 8_192 });
    for (const batch of new BatchChain().many(40, { payload: Buffer.alloc(500, 1) })) log.append(batch);
    await log.sync();
    expect(
      log
        .segmentViews()
        .map(({ bytes }) => bytes)
        .slice(0, 4),
    ).toEqual([2_048, 4_096, 8_192, 8_192]);

    const aging = await openLog(new FaultyFiles(), { segmentBytes: MIB, firstSegmentBytes: MIB, segmentAge: 5_000 });
    // The batches' timestamps are 1,000 µs apart.
    for (const batch of new BatchChain().many(12)) aging.append(batch);
    await aging.sync();
    expect(aging.segmentViews().map(({ firstIndex, lastIndex }) => [firstIndex, lastIndex])).toEqual([
      [1, 5],
      [6, 10],
      [11, 12],
    ]);
  });

  test('entries that are not durable stay in memory beyond the cache limit, and durable ones are evicted', async () => {
    const log = await openLog(new FaultyFiles(), { cacheBytes: 1_000 });
    const batches = new BatchChain().many(20);
    for (const batch of batches) log.append(batch);
    expect(log.cached(1, MIB)).toEqual(batches);
    await log.sync();
    expect(log.cached(1, MIB)).toBeUndefined();
    const held = log.cached(20, MIB);
    expect(held).toEqual([batches[19]]);
    // The cache returns the appended buffers themselves, not copies.
    expect(held![0]).toBe(batches[19]);
  });
});
