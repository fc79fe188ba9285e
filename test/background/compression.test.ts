/** Readers, followers, the scrub, a stop and a loss of power arrive before each file operation of a compression. */
import type { IdStore } from '../../src/row-store/id-store';
import {
  compressAll,
  expectRows,
  formsOf,
  openCompressing,
  scrubOnce,
  storedBytes,
} from '../row-store/compression-kit';
import { DIRECTORY, WrittenRuns } from '../row-store/id-kit';
import { SeededRandom } from '../support/seeded-random';
import { Interruptions } from './interruptions';

const SIZES = [3, 2];

/** Interrupts `step` at each of its file operations in turn. */
async function atEachOperation(
  step: (store: IdStore, written: WrittenRuns) => Promise<void>,
  interrupt: (store: IdStore, written: WrittenRuns) => Promise<void>,
): Promise<string[]> {
  return Interruptions.atEachPlace(async (target) => {
    const written = await WrittenRuns.make(1, SIZES);
    const store = await openCompressing(written);
    await expectRows(store, written, 64);
    const watched = { operation: () => Promise.resolve() };
    let interruption: Promise<void> | undefined;
    const interruptions = new Interruptions(target, () => {
      written.files.intercept = undefined;
      return (interruption = interrupt(store, written));
    });
    interruptions.watch(watched, 'operation');
    written.files.intercept = () => watched.operation();
    await step(store, written);
    written.files.intercept = undefined;
    await interruption;
    await compressAll(store);
    await expectRows(store, written);
    expect([formsOf(written), store.repairs.found]).toEqual([['compressed', 'compressed'], 0]);
    expect([...written.events.of('warn'), ...written.events.of('error')]).toEqual([]);
    await store.stop();
    expect(written.files.openFiles).toBe(0);
    return interruptions;
  });
}

async function readEverything(store: IdStore, written: WrittenRuns): Promise<void> {
  const plain = storedBytes(await WrittenRuns.make(1, SIZES));
  for (const [run, { name, bytes }] of written.attachments.entries()) {
    await store.receiver.checkChecksums(name);
    const parts = [await store.receiver.read(name, 0, 5_000), await store.receiver.read(name, 5_000, bytes)];
    expect(Buffer.concat(parts).equals(plain[run]!)).toBe(true);
  }
  await scrubOnce(store);
  await expectRows(store, written, 50);
}

test('reads, transfers and the scrub in the middle of a compression get the plain run', async () => {
  expect((await atEachOperation(compressAll, readEverything)).length).toBeGreaterThan(40);
});

test('a compression in the middle of reads, transfers and the scrub is not taken for damage', async () => {
  expect((await atEachOperation(readEverything, compressAll)).length).toBeGreaterThan(40);
});

test('a loss of power at any step leaves each run whole in one of its forms', async () => {
  const seen = new Set<string>();
  for (let operations = 0, isDone = false; !isDone; operations++) {
    const written = await WrittenRuns.make(1, SIZES);
    const store = await openCompressing(written);
    written.files.losePowerAfter(operations);
    await compressAll(store);
    isDone = store.compression.compressedRuns === SIZES.length;
    for (const survival of ['nothing', 'everything', new SeededRandom(operations)] as const) {
      const after = Object.assign(await WrittenRuns.make(1, SIZES), { files: written.files.afterPowerLoss(survival) });
      seen.add(formsOf(after).join());
      const restarted = await openCompressing(after);
      await expectRows(restarted, after);
      await compressAll(restarted);
      await scrubOnce(restarted);
      expect([formsOf(after), restarted.repairs.found]).toEqual([['compressed', 'compressed'], 0]);
      expect(after.files.namesIn(DIRECTORY).filter((name) => name.endsWith('.tmp'))).toEqual([]);
      await restarted.stop();
    }
  }
  expect([...seen]).toEqual(['plain,plain', 'compressed,plain', 'compressed,compressed']);
});

test('a stop ends the compression and removes its copy', async () => {
  const written = await WrittenRuns.make(1, [130]);
  const store = await openCompressing(written);
  let stopped: Promise<void> | undefined;
  written.files.intercept = (operation) => void (operation === 'write' && (stopped ??= store.stop()));
  await compressAll(store);
  await stopped;
  expect(written.files.namesIn(DIRECTORY).filter((name) => name.endsWith('.tmp'))).toEqual([]);
  expect([formsOf(written), written.files.openFiles, written.events.of('warn')]).toEqual([['plain'], 0, []]);
});
