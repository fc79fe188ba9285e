import { readHeader, type BatchHeader } from '../../../src/log/batch';
import { LogRangeError } from '../../../src/log/log-errors';
import type { Scheduler } from '../../../src/platform/environment';
import { Applier } from '../../../src/raft/replica/applier';
import { ReplicaError } from '../../../src/raft/replica/errors';
import type { StateMachine } from '../../../src/raft/replica/state-machine';
import { BatchChain } from '../../support/batch-chain';
import { MemoryLog } from '../../support/memory-log';
import { ManualClock, ManualScheduler } from './manual-world';

const MAX_WAITERS = 4;
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

class World {
  readonly log = new MemoryLog();
  readonly chain = new BatchChain();
  readonly clock = new ManualClock();
  readonly scheduler = new ManualScheduler();
  readonly applied: number[] = [];
  readonly workMs: number[] = [];
  readonly failures: unknown[] = [];
  /** A hook that runs while the state machine applies a batch. */
  onApply: (header: BatchHeader) => void = () => undefined;
  backlog: Promise<void> | undefined;
  /** A hook for the data that the state machine has to load before it can apply a batch. */
  prepare: (header: BatchHeader) => Promise<void> | undefined = () => undefined;
  readonly applier: Applier;

  constructor(entries: number, appliedTo = 0) {
    for (const batch of this.chain.many(entries)) this.log.append(batch);
    const machine: Pick<StateMachine, 'apply' | 'backlog' | 'prepare'> = {
      prepare: (_batch, header) => this.prepare(header),
      backlog: () => this.backlog,
      apply: (_batch, header) => {
        this.onApply(header);
        this.applied.push(header.index);
        return Buffer.alloc(64 * header.count, header.index);
      },
    };
    const events = {
      applied: (header: BatchHeader, outcomes: Buffer, batch: Buffer, workMs: number) => {
        this.workMs.push(workMs);
        expect(outcomes).toEqual(Buffer.alloc(64, header.index));
        expect(readHeader(batch).index).toBe(header.index);
      },
      failed: (error: unknown) => void this.failures.push(error),
    };
    this.applier = new Applier(this.log, machine, this.clock, this.scheduler, events, appliedTo, MAX_WAITERS);
  }

  /** Makes the log return one batch per read, regardless of how much is requested. */
  readsOneByOne(): void {
    const cached = this.log.cached.bind(this.log);
    jest.spyOn(this.log, 'cached').mockImplementation((from) => cached(from, 1));
  }

  /** Makes the newest batches come from disk instead of memory. The reads wait until the test calls `release`. */
  fromDisk(): { release: () => void } {
    jest.spyOn(this.log, 'cached').mockReturnValueOnce(undefined);
    const read = this.log.read.bind(this.log);
    let release: () => void = () => undefined;
    const gate = new Promise<void>((resolve) => (release = resolve));
    jest.spyOn(this.log, 'read').mockImplementationOnce(async (from, bytes) => {
      const found = await read(from, bytes);
      await gate;
      return found;
    });
    return { release };
  }
}

describe('Applier', () => {
  test('applies what is committed, in order, each once, and nothing else', () => {
    const world = new World(5);
    world.applier.committed(3);
    world.applier.committed(2);
    world.applier.committed(3);
    expect(world.applied).toEqual([1, 2, 3]);
    expect(world.applier.appliedIndex).toBe(3);
    world.applier.committed(5);
    expect(world.applied).toEqual([1, 2, 3, 4, 5]);
  });

  test('continues after the snapshot that the state came from', () => {
    const world = new World(5, 3);
    world.applier.committed(5);
    expect(world.applied).toEqual([4, 5]);
  });

  test('limits the number of waiters, and accepts new ones once they are served', async () => {
    const world = new World(5);
    const waiting = Array.from({ length: MAX_WAITERS }, () => world.applier.waitFor(2, 1_000));
    await expect(world.applier.waitFor(2, 1_000)).rejects.toMatchObject({ reason: 'OVERLOADED' });
    world.applier.committed(2);
    await Promise.all(waiting);
    await expect(world.applier.waitFor(2, 1_000)).resolves.toBeUndefined();
    const next = world.applier.waitFor(3, 1_000);
    world.applier.committed(3);
    await next;
  });

  test('yields to the event loop after a time slice, and continues in the next turn', () => {
    const world = new World(5);
    world.onApply = () => (world.clock.monotonic += 5);
    world.applier.committed(5);
    expect(world.applied).toEqual([1, 2]);
    world.applier.committed(5);
    expect(world.scheduler.runOnce()).toBe(1);
    expect(world.applied).toEqual([1, 2, 3, 4]);
    world.scheduler.runOnce();
    expect(world.applied).toEqual([1, 2, 3, 4, 5]);
    expect(world.scheduler.runOnce()).toBe(0);
  });

  test('reads from the disk what is not in memory, once', async () => {
    const world = new World(4);
    const disk = world.fromDisk();
    world.applier.committed(2);
    world.applier.committed(4);
    expect(world.applied).toEqual([]);
    disk.release();
    await turn();
    expect(world.applied).toEqual([1, 2, 3, 4]);
  });

  test('applies entries that commit during a batch in the same run', () => {
    const world = new World(3);
    world.onApply = ({ index }) => world.applier.committed(Math.min(3, index + 1));
    world.applier.committed(1);
    expect(world.applied).toEqual([1, 2, 3]);
  });

  describe('a state that is being replaced', () => {
    test('receives no batches until it is at its new position', async () => {
      const world = new World(2);
      world.applier.committed(1);
      world.applier.pause();
      world.applier.committed(2);
      expect(world.applied).toEqual([1]);
      const after = new BatchChain({ index: 10, term: 1, nextOffset: 10, hash: Buffer.alloc(32), time: 99 });
      await world.log.reset(after.end);
      world.applier.stateReplaced(10);
      expect(world.applier.appliedIndex).toBe(10);
      world.log.append(after.next());
      world.applier.committed(11);
      expect(world.applied).toEqual([1, 11]);
    });

    test('that was in the middle of a slice stops there', () => {
      const world = new World(4);
      world.onApply = ({ index }) => {
        if (index === 2) world.applier.pause();
      };
      world.applier.committed(4);
      expect(world.applied).toEqual([1, 2]);
      world.applier.stateReplaced(3);
      expect(world.applied).toEqual([1, 2, 4]);
    });

    test.each([false, true])(
      'ignores a read from before the snapshot (state replaced already: %s)',
      async (replaced) => {
        const world = new World(4);
        const disk = world.fromDisk();
        world.applier.committed(4);
        world.applier.pause();
        if (replaced) world.applier.stateReplaced(3);
        disk.release();
        await turn();
        expect(world.applied).toEqual(replaced ? [4] : []);
        if (!replaced) world.applier.stateReplaced(3);
        expect(world.applied).toEqual([4]);
      },
    );

    test('is not affected by a read that the log refused meanwhile', async () => {
      const world = new World(4);
      jest.spyOn(world.log, 'cached').mockReturnValueOnce(undefined);
      jest.spyOn(world.log, 'read').mockRejectedValueOnce(new LogRangeError('truncated', 'reset'));
      world.applier.committed(4);
      world.applier.pause();
      world.applier.stateReplaced(3);
      await turn();
      expect(world.failures).toEqual([]);
      expect(world.applied).toEqual([4]);
    });

    test('resolves the waiters whose index the new state covers', async () => {
      const world = new World(1);
      const waiting = world.applier.waitFor(10, 1_000);
      world.applier.pause();
      await world.log.reset({ index: 10, term: 1, nextOffset: 10, hash: Buffer.alloc(32), time: 99 });
      world.applier.stateReplaced(10);
      await waiting;
    });
  });

  describe('a waiter for an index', () => {
    test('is resolved when the index is applied, or at once if it already is', async () => {
      const world = new World(3);
      const order: number[] = [];
      const waits = [3, 1, 2].map((index) => world.applier.waitFor(index, 1_000).then(() => order.push(index)));
      for (const index of [1, 2, 3]) {
        world.applier.committed(index);
        await turn();
      }
      await Promise.all(waits);
      expect(order).toEqual([1, 2, 3]);
      await world.applier.waitFor(2, 0);
    });

    test('waits no longer than its deadline', async () => {
      const world = new World(3);
      const late = world.applier.waitFor(1, 100);
      const patient = world.applier.waitFor(1, 101);
      const outcome = Promise.allSettled([late]);
      world.applier.expire(99);
      world.applier.expire(100);
      expect((await outcome)[0]).toMatchObject({ status: 'rejected', reason: { reason: 'NO_LEADER' } });
      world.applier.committed(1);
      await patient;
    });

    test('is rejected at a stop, as are later waiters, and nothing more is applied', async () => {
      const world = new World(3);
      const stopping = new ReplicaError('STOPPING', 'bye');
      const outcomes = Promise.allSettled([world.applier.waitFor(1, 1_000)]);
      world.applier.stop(stopping);
      expect((await outcomes)[0]).toMatchObject({ reason: stopping });
      await expect(world.applier.waitFor(1, 1_000)).rejects.toBe(stopping);
      world.applier.committed(3);
      expect(world.applied).toEqual([]);
      await world.applier.waitFor(0, 0);
    });
  });

  describe('fatal errors', () => {
    test('the state machine throws, because the same batch would throw again', () => {
      const world = new World(2);
      const bug = new Error('invariant');
      world.onApply = () => {
        throw bug;
      };
      world.applier.committed(2);
      expect(world.failures).toEqual([bug]);
      expect(world.applier.appliedIndex).toBe(0);
      world.applier.committed(2);
      expect(world.failures).toHaveLength(1);
    });

    test('the disk cannot read a committed entry', async () => {
      const world = new World(2);
      jest.spyOn(world.log, 'cached').mockReturnValue(undefined);
      jest.spyOn(world.log, 'read').mockRejectedValueOnce(new Error('EIO'));
      world.applier.committed(2);
      await turn();
      expect(world.failures).toEqual([new Error('EIO')]);
    });

    test('the log returns a different batch than requested', () => {
      const world = new World(3);
      jest.spyOn(world.log, 'cached').mockReturnValueOnce(world.log.cached(2, 1));
      world.applier.committed(3);
      expect(world.failures).toEqual([new Error('The next batch to apply is 1, but the log returned batch 2.')]);
    });

    test('do not include a read that fails after the stop', async () => {
      const world = new World(2);
      jest.spyOn(world.log, 'cached').mockReturnValue(undefined);
      jest.spyOn(world.log, 'read').mockRejectedValueOnce(new Error('closed'));
      world.applier.committed(2);
      world.applier.stop(new ReplicaError('STOPPING', 'bye'));
      await turn();
      expect(world.failures).toEqual([]);
    });
  });
});

describe('an applier whose state machine has too much unwritten data', () => {
  test('applies nothing until that is written, and then resumes', async () => {
    const world = new World(5);
    let written: () => void = () => undefined;
    world.onApply = ({ index }) => {
      if (index === 2) world.backlog = new Promise((resolve) => (written = resolve));
    };
    world.readsOneByOne();
    world.applier.committed(5);
    await turn();
    expect(world.applied).toEqual([1, 2]);
    world.applier.committed(5);
    await turn();
    expect(world.applied).toEqual([1, 2]);
    world.backlog = undefined;
    written();
    await turn();
    expect(world.applied).toEqual([1, 2, 3, 4, 5]);
  });
});

describe('an applier whose state machine must read before it applies a batch', () => {
  test('applies the entries that are committed by then, not those that followed the batch when it was read', async () => {
    const world = new World(2);
    const [, second] = world.log.cached(1, 1 << 20)!;
    world.log.append(world.chain.next({ payload: Buffer.from('never committed') }));
    let read: () => void = () => undefined;
    let reading: Promise<void> | undefined = new Promise((resolve) => (read = resolve));
    world.prepare = ({ index }) => (index === 2 ? reading : undefined);
    const taken: Buffer[] = [];
    world.onApply = ({ hash }) => taken.push(Buffer.from(hash));
    world.applier.committed(2);
    expect(world.applied).toEqual([1]);
    // Another leader replaces the third entry, and commits its own.
    await world.log.truncateSuffix(3);
    const third = BatchChain.after(second!).next({ term: 2, payload: Buffer.from('committed') });
    world.log.append(third);
    world.applier.committed(3);
    reading = undefined;
    read();
    await turn();
    expect(world.applied).toEqual([1, 2, 3]);
    expect(taken[2]).toEqual(readHeader(third).hash);
  });

  test("reads once for each batch, when it is that batch's turn", async () => {
    const world = new World(4);
    const asked: number[] = [];
    const prepared = new Set<number>();
    world.prepare = ({ index }) => {
      if (prepared.has(index)) return undefined;
      asked.push(index);
      expect(world.applier.appliedIndex).toBe(index - 1);
      return Promise.resolve().then(() => void prepared.add(index));
    };
    world.applier.committed(4);
    await turn();
    expect(asked).toEqual([1, 2, 3, 4]);
    expect(world.applied).toEqual([1, 2, 3, 4]);
  });
});

describe('Applier, while a snapshot arrives', () => {
  let world: World;
  let timers: Set<() => void>;
  const finishSlices = (): void => {
    while (world.scheduler.runOnce() > 0);
  };

  beforeEach(() => {
    world = new World(5);
    timers = new Set();
    (world.scheduler as Scheduler).every = (_ms, task) => {
      timers.add(task);
      return () => void timers.delete(task);
    };
    // Each batch uses up a whole time slice.
    world.onApply = () => void (world.clock.monotonic += 100);
    world.applier.committed(3);
    world.applier.yieldToSnapshot();
    world.applier.yieldToSnapshot();
    finishSlices();
  });

  test('leaves out the batches that the snapshot replaces', () => {
    world.applier.stateReplaced(4);
    world.applier.committed(5);
    expect(world.applied).toEqual([1, 5]);
    expect(timers.size).toBe(0);
  });

  test('goes on if no further part arrives', () => {
    expect([world.applied, timers.size]).toEqual([[1], 1]);
    for (const fire of timers) fire();
    finishSlices();
    expect([world.applied, timers.size]).toEqual([[1, 2, 3], 0]);
  });

  test('goes on for a read that needs only what this node has', async () => {
    const read = world.applier.waitFor(3, Infinity);
    world.scheduler.runOnce();
    world.applier.yieldToSnapshot();
    finishSlices();
    expect(world.applied).toEqual([1, 2, 3]);
    await read;
  });

  test('keeps waiting for a read that needs the snapshot', async () => {
    const read = world.applier.waitFor(4, Infinity);
    finishSlices();
    expect(world.applied).toEqual([1]);
    world.applier.stateReplaced(4);
    await read;
  });

  test('leaves no timer behind when it is stopped', () => {
    world.applier.stop(new ReplicaError('NO_LEADER', 'stopped'));
    world.applier.yieldToSnapshot();
    expect(timers.size).toBe(0);
  });
});

test("a batch's work includes its preparation, but not the time before its commit", async () => {
  const world = new World(2);
  let now = 0;
  jest.spyOn(world.clock, 'monotonicMs').mockImplementation(() => now);
  world.onApply = () => void (now += 2);
  world.prepare = () => (now === 0 ? Promise.resolve().then(() => void (now += 5)) : undefined);
  world.applier.committed(1);
  await turn();
  now += 1_000;
  world.applier.committed(2);
  expect(world.workMs).toEqual([7, 2]);
});
