import { LogDamageError } from '../../src/log/log-errors';
import type { SegmentedLog } from '../../src/log/segmented-log';
import { readBytes, withFile } from '../../src/platform/files';
import { FaultyFiles } from '../support/faulty-files';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { DIRECTORY, DrivenLog, openLog } from './crash-kit';
import { LogHistory } from './log-history';

const SEED = testSeed('LEDGER_SEED');
const OPTIONS = { scannedBytes: 8_192, cacheBytes: 0 };

async function summarizedLog(options = {}, payloadBytes = 700) {
  const [files, history] = [new FaultyFiles(), new LogHistory()];
  const driven = new DrivenLog(await openLog(files, { ...OPTIONS, ...options }), history);
  for (let i = 0; i < 40; i++) {
    driven.chain.term = 1 + Math.floor(i / 3);
    driven.append(Buffer.alloc(payloadBytes, i));
  }
  await driven.sync();
  await driven.log.summarize();
  return { files, history, log: driven.log, old: driven.log.segmentViews()[1]! };
}

function flipByte(files: FaultyFiles, path: string, position: number): Promise<void> {
  return withFile(files, path, 'update', async (file) => {
    const [byte] = await readBytes(file, position, 1);
    await file.write([Buffer.of(byte! ^ 1)], position);
  });
}

async function stateOf(log: SegmentedLog) {
  const indexes = Array.from({ length: log.lastIndex - log.firstIndex + 2 }, (_, i) => log.firstIndex - 1 + i);
  const offsets = Array.from({ length: log.nextOffset - log.firstOffset }, (_, i) => log.firstOffset + i);
  return {
    terms: indexes.map((index) => log.termAt(index)),
    indexes: await Promise.all(offsets.map((offset) => log.indexOfOffset(offset))),
    segments: log.segmentViews().map(({ lastIndex, lastTime }) => [lastIndex, lastTime]),
  };
}

test('a start reads only the header of an old segment, and finds the same log', async () => {
  const { files, history, log, old } = await summarizedLog({ firstSegmentBytes: 2 ** 18, segmentBytes: 2 ** 18 }, 3e4);
  const [state, contents] = [await stateOf(log), log.segmentOfOffset(old.firstOffset)!.contents()];
  await log.close();
  let reads = 0;
  files.intercept = (operation, path) => void (reads += Number(operation === 'read' && path === old.path));
  const again = await openLog(files, OPTIONS);
  // Asking for the size counts as a read too.
  expect(reads).toBe(2);
  expect(contents.index.length).toBeGreaterThan(1);
  expect(again.segmentOfOffset(old.firstOffset)!.contents()).toEqual(contents);
  expect(await stateOf(again)).toEqual(state);
  await history.expectFound(again);
});

test('damage that a read finds in an old segment is reported at the next start, for repair', async () => {
  const { files, log, old } = await summarizedLog();
  await log.close();
  await flipByte(files, old.path, 1_000);
  const again = await openLog(files, OPTIONS);
  await expect(again.read(old.firstIndex, 1)).rejects.toThrow(LogDamageError);
  await again.summarize();
  await again.close();
  await expect(openLog(files)).rejects.toMatchObject({ damage: { file: old.path, fromIndex: old.firstIndex } });
});

test.each([
  ['missing', (files: FaultyFiles, path: string) => files.unlink(path)],
  ['short', (files: FaultyFiles, path: string) => withFile(files, path, 'update', (file) => file.truncate(1_024))],
])('a summary does not hide a %s segment', async (_, harm) => {
  const { files, log, old } = await summarizedLog();
  await log.close();
  await harm(files, old.path);
  await expect(openLog(files)).rejects.toThrow(LogDamageError);
});

test('a damaged summary is written again', async () => {
  const { files, history, log, old } = await summarizedLog();
  const summary = () => withFile(files, `${old.path}.summary`, 'read', (file) => readBytes(file, 0, 4_096));
  const original = await summary();
  await log.close();
  await flipByte(files, `${old.path}.summary`, original.indexOf('"position":') + 11);
  const again = await openLog(files, OPTIONS);
  await history.expectFound(again);
  await again.summarize();
  expect(await summary()).toEqual(original);
});

test.each(['while the log is open', 'at the next start'])('summaries of dropped segments go %s', async (when) => {
  const { files, log } = await summarizedLog();
  await log.truncatePrefix(log.lastIndex);
  await (when === 'at the next start' ? log.close().then(() => openLog(files)) : log.summarize());
  expect((await files.list(DIRECTORY)).filter((name) => name.endsWith('.summary'))).toEqual([]);
});

test(`summaries overlap truncations and survive power losses (LEDGER_SEED=${SEED} npm test -- segment-summary)`, async () => {
  const [random, history] = [new SeededRandom(SEED), new LogHistory()];
  let files = new FaultyFiles();
  let log = await openLog(files, OPTIONS);
  for (let round = 0; round < testSize(40, 1_000); round++) {
    const driven = new DrivenLog(log, history);
    for (let step = 0; step < 4; step++) {
      const summarizing = log.summarize();
      const [dice, index] = [random.next(), log.firstIndex + random.below(log.lastIndex - log.firstIndex + 2)];
      driven.chain.term = Math.max(1, log.lastTerm + random.below(2));
      if (dice < 0.2) await driven.truncateSuffix(index);
      else if (dice < 0.3) await driven.truncatePrefix(index - 1);
      else if (dice < 0.35) await driven.reset(index);
      for (let i = random.below(15); i > 0; i--) driven.append(Buffer.alloc(1 + random.below(900), i));
      await Promise.all([driven.sync(), summarizing]);
    }
    const state = await stateOf(log);
    files = files.afterPowerLoss(random.chance(0.5) ? 'everything' : random);
    log = await openLog(files, OPTIONS);
    await history.expectFound(log);
    expect(await stateOf(log)).toEqual(state);
  }
});
