import { firstIndexOf } from '../../src/log/segment-header';
import { StartupError } from '../../src/platform/startup-error';
import { LevelStableStore } from '../../src/raft/stable';
import { BatchChain, boundaryAfter, readWholeLog } from '../support/batch-chain';
import { DamagedMember, TERM } from './repair-kit';

/** Builds entries with an opaque payload. These tests cover only the log, not the ledger. */
const chainOf = (count: number): Buffer[] => new BatchChain().many(count, { payload: PAYLOAD });
const PAYLOAD = Buffer.alloc(300, 3);

const hex = (batches: readonly Buffer[]): string[] => batches.map((batch) => batch.toString('hex'));

describe('a log that is damaged at the start', () => {
  const batches = chainOf(20);

  test.each([
    ['in the middle', 6],
    ['in the first entry', 0],
    ['in the last entry', 19],
  ])("is repaired with a peer's entries: %s", async (_where, at) => {
    const member = await DamagedMember.make(batches);
    member.rot(batches[at]!);
    member.peer(2, batches, 20);
    const storage = await member.open();
    expect(hex(await readWholeLog(storage.log))).toEqual(hex(batches));
    expect(storage.mayHaveLost).toBeUndefined();
    await storage.close();
    expect(await member.isWhole()).toBe(true);
  });

  test('is repaired in several places, including headers', async () => {
    const member = await DamagedMember.make(batches);
    for (const at of [2, 3, 9, 15]) member.rot(batches[at]!);
    for (const name of member.segments()) member.rotSegment(name, 70);
    member.peer(3, batches, 20);
    const storage = await member.open();
    expect(hex(await readWholeLog(storage.log))).toEqual(hex(batches));
    await storage.close();
  });

  test('is repaired with uncommitted entries if this node still has the entries after them', async () => {
    const member = await DamagedMember.make(batches);
    member.rot(batches[18]!);
    member.peer(2, batches, 0);
    const storage = await member.open();
    expect(storage.log.lastIndex).toBe(20);
    expect(storage.mayHaveLost).toBeUndefined();
    await storage.close();
  });

  test('is repaired without peers if only a mark or a header is damaged', async () => {
    const member = await DamagedMember.make(batches);
    member.rotSegment(member.segments()[0]!, 20);
    member.rotSegment(member.segments()[0]!, 512 + 20);
    const storage = await member.open('nobody');
    expect(storage.log.lastIndex).toBe(20);
    await storage.close();
  });

  test('waits while no peer responds', async () => {
    const member = await DamagedMember.make(batches);
    member.rot(batches[6]!);
    member.onPause = () => {
      if (member.pauses === 30) member.peer(3, batches, 20);
    };
    const storage = await member.open();
    expect(member.pauses).toBe(30);
    expect(storage.log.lastIndex).toBe(20);
    expect(member.events.of('warn').some(({ message }) => message.includes('waiting for a peer'))).toBe(true);
    await storage.close();
  });

  test('is refused by a node that has no peers, with file and byte', async () => {
    const member = await DamagedMember.make(batches);
    member.rot(batches[6]!);
    const opened = member.open('nobody');
    await expect(opened).rejects.toBeInstanceOf(StartupError);
    await expect(opened).rejects.toThrow(/\/log\/\d{20}\.log from byte \d+ on, entries 7 to 7/);
  });

  test('ends the wait when the node is told to stop', async () => {
    const member = await DamagedMember.make(batches);
    member.rot(batches[6]!);
    const pause = (): Promise<void> => Promise.reject(new StartupError('stopped', 1));
    await expect(member.open({ pause })).rejects.toThrow('stopped');
    expect(await member.isWhole()).toBe(false);
  });
});

describe('damage that no peer can repair', () => {
  const batches = chainOf(20);

  test('is quarantined with all later entries, and the loss is recorded', async () => {
    const member = await DamagedMember.make(batches);
    member.rot(batches[12]!);
    const before = member.segments();
    member.peer(2, batches.slice(0, 4), 4);
    const storage = await member.open();
    const { lastIndex } = storage.log;
    expect(lastIndex).toBeLessThan(12);
    expect(hex(await readWholeLog(storage.log))).toEqual(hex(batches.slice(0, lastIndex)));
    expect(storage.mayHaveLost).toEqual({ index: 20, term: TERM });
    const quarantined = member.namesInLog().filter((name) => name.endsWith('.damaged-1'));
    expect(quarantined.map((name) => name.replace('.damaged-1', ''))).toEqual(
      before.filter((name) => Number.parseInt(name, 10) > lastIndex),
    );
    await storage.close();
    const again = await member.open();
    expect(again.mayHaveLost).toEqual({ index: 20, term: TERM });
    await again.close();
  });

  test('stays in place until the loss is recorded', async () => {
    const member = await DamagedMember.make(batches);
    member.rot(batches[12]!);
    const before = member.segments();
    member.peer(2, batches.slice(0, 4), 4);
    const save = jest.spyOn(LevelStableStore.prototype, 'saveLossMark').mockRejectedValue(new Error('killed'));
    await expect(member.open().finally(() => save.mockRestore())).rejects.toThrow('killed');
    expect(member.segments()).toEqual(before);
  });

  test("is quarantined if the peers' logs diverge from that point", async () => {
    const member = await DamagedMember.make(batches);
    member.rot(batches[17]!);
    const other = BatchChain.after(batches[16]!).many(6, { term: 2, payload: PAYLOAD });
    member.peer(2, [...batches.slice(0, 17), ...other], 23);
    const storage = await member.open();
    expect(storage.mayHaveLost).toEqual({ index: 20, term: TERM });
    expect(storage.log.lastIndex).toBeLessThan(17);
    await storage.close();
  });

  test('discards an intact segment if the peers have a different entry before it, and startup completes', async () => {
    const member = await DamagedMember.make(batches);
    const last = firstIndexOf(member.segments()[1]!)! - 1;
    member.rot(batches[last - 1]!);
    const elsewhere = BatchChain.after(batches[last - 2]!).many(20, { term: TERM });
    member.peer(2, [...batches.slice(0, last - 1), ...elsewhere], last + 10);
    const storage = await member.open();
    expect(storage.log.lastIndex).toBeLessThan(last);
    expect(storage.mayHaveLost).toEqual({ index: 20, term: TERM });
    await storage.close();
    expect(await member.isWhole()).toBe(true);
  });

  test('two intact segments that do not match do not cause endless repairs', async () => {
    const others = new BatchChain().many(20, { payload: Buffer.alloc(300, 4) });
    const mismatched = async (): Promise<DamagedMember> => {
      const member = await DamagedMember.make(batches);
      member.takeFirstSegment(await DamagedMember.make(others));
      return member;
    };
    await expect((await mismatched()).open('nobody')).rejects.toThrow('does not match the end of the previous segment');
    const member = await mismatched();
    member.peer(2, others, 20);
    const storage = await member.open();
    expect(storage.log.lastIndex).toBeLessThan(20);
    expect(storage.mayHaveLost).toEqual({ index: 20, term: TERM });
    await storage.close();
  });

  test('is never repaired by replacing acknowledged entries with those of a lost term', async () => {
    const member = await DamagedMember.make(batches);
    member.rot(batches[19]!);
    const stale = BatchChain.after(batches[18]!).next({ payload: Buffer.alloc(8) });
    member.peer(2, [...batches.slice(0, 19), stale], 15);
    const storage = await member.open();
    expect(storage.log.lastIndex).toBeLessThan(20);
    expect(storage.mayHaveLost).toEqual({ index: 20, term: TERM });
    await storage.close();
  });

  test('restarts the log if every segment is quarantined', async () => {
    const member = await DamagedMember.make(batches);
    member.rot(batches[1]!);
    const log = (): void => member.peer(2, [], 0);
    log();
    const storage = await member.open();
    expect(storage.log.lastIndex).toBe(0);
    expect(storage.mayHaveLost).toEqual({ index: 20, term: TERM });
    expect(storage.snapshotMeta).toMatchObject({ index: 0, configuration: { voters: [] } });
    await storage.close();
  });
});

test.each([0, 300])(
  'a newest segment that is cut to %i bytes after a crash counts as a loss, even if a peer has its start',
  async (bytes) => {
    const batches = chainOf(20);
    for (const peerEntries of [19, 4]) {
      const member = await DamagedMember.make(batches);
      member.truncateSegment(member.segments().at(-1)!, bytes);
      member.peer(2, batches.slice(0, peerEntries), peerEntries);
      const storage = await member.open();
      expect(storage.mayHaveLost?.index).toBeGreaterThanOrEqual(20);
      await storage.close();
    }
  },
);

describe('the end of the log, at a clean stop', () => {
  const batches = chainOf(20);

  test('is recorded, so that a later truncation is detected', async () => {
    const member = await DamagedMember.make(batches);
    await (await member.open()).close();
    for (const name of member.segments().slice(1)) member.truncateSegment(name, 512 + 100);
    member.peer(2, [], 0);
    const storage = await member.open();
    expect(storage.log.lastIndex).toBeLessThan(20);
    expect(storage.mayHaveLost).toMatchObject({ index: expect.any(Number) as number });
    expect(storage.mayHaveLost!.index).toBeGreaterThanOrEqual(20);
    await storage.close();
  });

  test('prevents a single node from starting on a truncated log', async () => {
    const member = await DamagedMember.make(batches);
    await (await member.open()).close();
    member.truncateSegment(member.segments().at(-1)!, 512);
    await expect(member.open('nobody')).rejects.toThrow(
      /\.log from byte \d+ on: the entries after entry \d+ are missing/,
    );
  });
});

describe('a trimmed log whose snapshot is missing', () => {
  const batches = chainOf(20);

  test('is quarantined only once a peer has all its entries, and the node records the possible loss', async () => {
    const member = await DamagedMember.make(batches.slice(10), boundaryAfter(batches[9]!));
    member.peer(2, batches.slice(0, 19), 19);
    member.onPause = () => {
      if (member.pauses === 30) member.peer(3, batches, 0);
    };
    const storage = await member.open();
    expect(member.pauses).toBe(30);
    expect([storage.log.firstIndex, storage.log.lastIndex]).toEqual([1, 0]);
    // With the stored term, this node could not vote for a peer that has exactly the same log.
    expect(storage.mayHaveLost).toEqual({ index: 20, term: 1 });
    expect(storage.snapshotMeta).toMatchObject({ index: 0, configuration: { voters: [] } });
    expect(member.namesInLog().filter((name) => name.endsWith('.damaged-1')).length).toBeGreaterThan(0);
    await storage.close();
  });

  test('is refused by a node that has no peers', async () => {
    const member = await DamagedMember.make(batches.slice(10), boundaryAfter(batches[9]!));
    await expect(member.open('nobody')).rejects.toThrow('no readable snapshot covers what comes before it');
  });
});
