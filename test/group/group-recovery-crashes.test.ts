import { BatchChain, boundaryAfter, readWholeLog } from '../support/batch-chain';
import type { Survival } from '../support/faulty-inode';
import { SeededRandom } from '../support/seeded-random';
import { DamagedMember, TERM } from './repair-kit';
import { isPowerLoss } from './storage-crash-kit';

const TIMEOUT_MS = 300_000;
const batches = new BatchChain().many(20, { payload: Buffer.alloc(300, 3) });
const hex = (some: readonly Buffer[]): string[] => some.map((batch) => batch.toString('hex'));

/** A data loss that no peer can repair, and how much of the log the node has after starting on that disk. */
interface Scenario {
  readonly damaged: () => Promise<DamagedMember>;
  /** Entries. */
  readonly left: number;
  /** The term of the last lost entry, if the log still shows it. */
  readonly term?: number;
}

/** Creates a member with a corrupt entry, whose peer has only part of what the member acknowledged. */
async function rotten(at: number): Promise<DamagedMember> {
  const member = await DamagedMember.make(batches);
  member.rot(batches[at]!);
  member.peer(2, batches.slice(0, 1), 1);
  return member;
}

/** Creates a member with a trimmed log, whose peer has all entries but offers no snapshot. */
async function withoutSnapshot(isPointed: boolean): Promise<DamagedMember> {
  const member = await DamagedMember.make(batches.slice(10), boundaryAfter(batches[9]!), isPointed);
  member.peer(2, batches, batches.length);
  return member;
}

const scenarios: Record<string, Scenario> = {
  'segments set aside': { damaged: () => rotten(12), left: 8 },
  'all segments set aside': { damaged: () => rotten(1), left: 0 },
  'a new beginning, where the log continues a snapshot that is gone': {
    damaged: () => withoutSnapshot(false),
    term: 1,
    left: 0,
  },
  'a new beginning, where the pointer still names the snapshot that is gone': {
    damaged: () => withoutSnapshot(true),
    term: 1,
    left: 0,
  },
};

/** @returns whether the startup completed without a power loss */
async function starts(member: DamagedMember): Promise<boolean> {
  try {
    await (await member.open()).close();
    return true;
  } catch (error) {
    if (!isPowerLoss(error)) throw error;
    return false;
  }
}

/**
 * Starts the member and checks the result, which must not depend on how far the previous startup got. The node must
 * know how much it may have lost. Until it has recovered that, it neither campaigns nor votes for a shorter log
 * (docs/internals/raft.md), whatever its configuration.
 * @param entries minimum number of entries that must remain in the log
 * @returns the number of remaining entries
 */
async function expectStart(member: DamagedMember, entries: number, term: number): Promise<number> {
  const storage = await member.open();
  const found = await readWholeLog(storage.log);
  expect(hex(found)).toEqual(hex(batches.slice(0, found.length)));
  expect(found.length).toBeGreaterThanOrEqual(entries);
  expect(found.length).toBeLessThan(batches.length);
  expect(storage.mayHaveLost).toEqual({ index: batches.length, term });
  await storage.close();
  return found.length;
}

describe('a power loss at any point of a startup that discards part of the log', () => {
  test.each(Object.keys(scenarios))(
    '%s: the next startup knows what may be lost, and keeps the rest',
    async (name) => {
      const { damaged, left, term = TERM } = scenarios[name]!;
      const member = await damaged();
      const disk = member.files;
      for (let operations = 0; ; operations += 1) {
        const files = disk.afterPowerLoss('nothing');
        files.losePowerAfter(operations);
        member.files = files;
        const ended = await starts(member);
        const survivals: Survival[] = ['nothing', 'everything', new SeededRandom(operations * 31 + 1)];
        for (const [at, survival] of survivals.entries()) {
          member.files = files.afterPowerLoss(survival);
          try {
            expect(await expectStart(member, await expectStart(member, left, term), term)).toBeGreaterThanOrEqual(left);
          } catch (error) {
            const context = `power lost after ${operations} operations, remains ${at}`;
            throw new Error(`${context}: ${String(error)}`, { cause: error });
          }
        }
        if (!ended) continue;
        expect(operations).toBeGreaterThan(10);
        // A configuration that is older than the lost log must be discarded.
        const storage = await member.open();
        expect(storage.snapshotMeta).toMatchObject({ index: 0, configuration: { voters: [] } });
        await storage.close();
        return;
      }
    },
    TIMEOUT_MS,
  );
});
