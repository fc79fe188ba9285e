/** Payments, retries and restarts between the steps that write the levels of ids get the results of a ledger in memory. */
import { readHeader } from '../../src/log/batch';
import { IdMemory } from '../../src/row-store/levels/id-memory';
import { InThreadRunMaker } from '../../src/row-store/run-maker';
import { Operations } from '../ledger/long-history/operations';
import {
  batchOf,
  MachineWithRuns,
  MIN_RUN_OPTIONS,
  newestRules,
  plainMachine,
  streamed,
} from '../row-store/machine-with-runs';
import { BatchChain } from '../support/batch-chain';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';

const SEED = testSeed('LEDGER_TEST_SEED');
const MERGE_STEPS = testSize(8, 60);
const MAX_BATCHES = 2_000;
const HASH_SEED = 7;
const levelSizes = { recentRows: 64, flushRows: 64, shardRows: 128, smallRows: 256, pageBytes: 128 };
const open = (files?: MachineWithRuns['files']) =>
  MachineWithRuns.open(files, { ...MIN_RUN_OPTIONS, levelSizes, idMemory: new IdMemory(0) }, HASH_SEED);

interface HeldSteps {
  step?: { isMerge: boolean; resume: () => void } | undefined;
  isOver: boolean;
}

/** Stops the levels of this machine before and after each shard, until the test resumes them. */
function stopAtEachStep({ files }: MachineWithRuns): HeldSteps {
  const held: HeldSteps = { isOver: false };
  const original = InThreadRunMaker.prototype.writeShard;
  jest.spyOn(InThreadRunMaker.prototype, 'writeShard').mockImplementation(async function (this: any, job, signal) {
    const isMerge = job.from !== 'itself' && 'levels' in job.from;
    const stop = async (): Promise<void> => {
      if (this.folder.files === files && !held.isOver)
        await new Promise<void>((resume) => (held.step = { isMerge, resume }));
    };
    await stop();
    await original.call(this, job, signal);
    await stop();
  });
  return held;
}

afterEach(() => jest.restoreAllMocks());

test(`nothing changes a result (LEDGER_TEST_SEED=${SEED} npm test -- test/background/levels)`, async () => {
  const [operations, chain, plain] = [new Operations(SEED), new BatchChain(), plainMachine()];
  const paged = await open();
  const log: { batch: Buffer; outcomes: Buffer }[] = [];
  const applyToBoth = async (batch: Buffer): Promise<void> => {
    log.push({ batch, outcomes: Buffer.from(plain.apply(batch, readHeader(batch))) });
    expect((await paged.apply(batch)).equals(log.at(-1)!.outcomes)).toBe(true);
  };
  const past: ReturnType<Operations['batch']>[] = [];
  const payAndRetry = async (): Promise<void> => {
    past.push(operations.batch());
    for (const commands of [past.at(-1)!, past[past.length >> 1]!]) await applyToBoth(batchOf(chain, commands));
  };
  const takeSnapshot = () => ({
    at: { nextOffset: plain.nextOffset, attachments: paged.machine.attachments() },
    chunks: [...paged.machine.snapshot()].map((chunk) => Buffer.from(chunk)),
    batches: log.length,
  });
  /** The snapshot may end before the levels on the disk do. */
  const restartFrom = async ({ at, chunks, batches }: ReturnType<typeof takeSnapshot>): Promise<boolean> => {
    const restarted = await open(paged.files.afterPowerLoss('everything'));
    await restarted.machine.restore(streamed(chunks), at);
    const wasAhead = restarted.ids.spillStore.levels.isAhead;
    restarted.ids.beginMerging();
    for (const { batch, outcomes } of log.slice(batches)) {
      expect((await restarted.apply(batch)).equals(outcomes)).toBe(true);
      await restarted.ids.idle();
    }
    expect([restarted.machine.hash(), restarted.ids.repairs.found]).toEqual([plain.hash(), 0]);
    expect(restarted.ids.spillStore.levels.isAhead).toBe(false);
    await restarted.ids.stop();
    return wasAhead;
  };

  const held = stopAtEachStep(paged);
  await applyToBoth(batchOf(chain, operations.start()));
  await applyToBoth(newestRules(chain));
  let [stopsInMerges, runsDuringSteps, startsBehindLevels] = [0, 0, 0];
  const snapshots = [takeSnapshot()];
  for (let stops = 0; stopsInMerges < 2 * MERGE_STEPS && log.length < MAX_BATCHES;) {
    const [step, runs] = [held.step, paged.ids.spillStore.runs.length];
    // Merges wait for new rows to be indexed, so the payments pause during most steps.
    if (!step || ++stops % 5 === 0) await payAndRetry();
    await new Promise(setImmediate);
    if (!step) continue;
    runsDuringSteps += paged.ids.spillStore.runs.length - runs;
    if (snapshots.at(-1)!.batches < log.length) snapshots.push(takeSnapshot());
    if (step.isMerge && ++stopsInMerges % 3 === 0)
      startsBehindLevels += Number(await restartFrom(snapshots[Math.floor(snapshots.length / 3)]!));
    held.step = undefined;
    step.resume();
    await new Promise(setImmediate);
  }
  held.isOver = true;
  held.step?.resume();
  await paged.ids.idle();
  expect(stopsInMerges).toBe(2 * MERGE_STEPS);
  expect(Math.min(runsDuringSteps, startsBehindLevels)).toBeGreaterThan(0);
  for (const commands of past) await applyToBoth(batchOf(chain, commands));
  expect(paged.machine.hash()).toBe(plain.hash());
  expect(paged.ids.spillStore.counts.found).toBeGreaterThan(10);
  await paged.ids.stop();
});
