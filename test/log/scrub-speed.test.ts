import { LONGEST_PASS_TICKS, type Pace, Scrub, SCRUB_STEP_BYTES, type ScrubPass } from '../../src/log/repair/scrub';

const TICKS = 400;

/** Returns the bytes that a pass of this size reads on a disk that is always busy, beside four other passes. */
async function bytesReadOf(size: number): Promise<number> {
  let bytes = 0;
  const reading = (onRead: () => void) => (pace: Pace) => [
    async () => {
      for (let read = 0; read < size; read += SCRUB_STEP_BYTES / 4) await pace(SCRUB_STEP_BYTES / 4).then(onRead);
    },
  ];
  const sized: ScrubPass = Object.assign(
    reading(() => (bytes += SCRUB_STEP_BYTES / 4)),
    { bytes: () => size },
  );
  const others = Array.from({ length: 4 }, () => reading(() => undefined));
  const scrub = new Scrub({ passes: [sized, ...others], busy: () => true, onFailed: () => undefined });
  for (let tick = 0; tick < TICKS; tick++) {
    scrub.tick();
    await new Promise(setImmediate);
  }
  await scrub.stop();
  return bytes;
}

test.each([1e10, 1e12, 3e13])('a pass over %d bytes keeps its deadline, and reads little more', async (size) => {
  const due = (size * TICKS) / LONGEST_PASS_TICKS;
  const bytes = await bytesReadOf(size);
  // The pass begins with its first turn, after 10 ticks, and gets one of every 50 ticks.
  expect(bytes).toBeGreaterThan(0.97 * due);
  expect(bytes).toBeLessThan(due + (TICKS / 50 + 1) * SCRUB_STEP_BYTES);
});
