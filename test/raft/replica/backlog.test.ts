import { LoneReplica } from './lone-replica';

const HOUR = 3_600_000;
let node: LoneReplica;
afterEach(() => node.stop());

/** Submits writes to a leader whose disk hangs. */
async function stall(count: number, bytes: number): Promise<Promise<unknown>[]> {
  node = new LoneReplica([]);
  node.ticks(10);
  await node.settle();
  node.logDisk.isSlow = true;
  const writes = Array.from({ length: count }, () => node.submit('x'.repeat(bytes), HOUR));
  await node.settle();
  return writes;
}

test('behind a long backlog, only the writes that would be late are refused, and they stay out of the log', async () => {
  const writes = await stall(32, 16_000);
  const queued = node.submit('queued', 1_500);
  node.ticks(100);
  await expect(queued).rejects.toMatchObject({ reason: 'OVERLOADED' });
  await expect(node.submit('new', 900)).rejects.toMatchObject({ reason: 'OVERLOADED' });
  const patient = node.submit('patient', 5_000);
  node.logDisk.release();
  await Promise.all(writes);
  expect((await patient).baseOffset).toBe(32);
  // The delay is forgotten, so the next burst is accepted.
  const next = await Promise.all(Array.from({ length: 32 }, () => node.submit('x'.repeat(16_000), 10)));
  expect(next.at(-1)?.baseOffset).toBe(64);
});

test.each([
  [256, 100],
  [8, 100_000],
])('a delay of %i writes of %i bytes causes no refusal', async (count, bytes) => {
  const writes = await stall(count, bytes);
  node.ticks(100);
  const late = node.submit('new', 900);
  node.logDisk.release();
  await Promise.all(writes);
  expect((await late).baseOffset).toBe(count);
});
