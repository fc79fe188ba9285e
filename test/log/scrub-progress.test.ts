import { checkAt, Scrub, SCRUB_STEP_BYTES, type ScrubPass } from '../../src/log/repair/scrub';
import { ScrubProgressFile } from '../../src/log/repair/scrub-progress';
import { withFile } from '../../src/platform/files';
import { MemoryFiles } from '../../src/platform/memory-files';

const PATH = '/group/scrub';

/** A node with files of the given sizes in MiB, by position. Its clock advances by a second with each tick. */
class Node {
  readonly files = new MemoryFiles(1 << 20);
  readonly finished: number[] = [];
  readonly progressErrors: unknown[] = [];
  unreadable: number | undefined;
  now = 1_000_000;

  constructor(readonly sizes: Map<number, number>) {}

  private readonly pass: ScrubPass = (pace) =>
    [...this.sizes].map(([position, size]) =>
      checkAt(position, async () => {
        if (position === this.unreadable) throw new Error('too many open files');
        for (let read = 0; read < size; read++) await pace(SCRUB_STEP_BYTES);
        this.finished.push(position);
      }),
    );

  async run(ticks: number, end: 'stop' | 'crash' = 'stop'): Promise<Scrub> {
    await this.files.makeDirectory('/group');
    const file = new ScrubProgressFile(this.files, PATH);
    const progress = { file, now: () => this.now, onFailed: (error: unknown) => this.progressErrors.push(error) };
    const scrub = new Scrub({ passes: [this.pass], busy: () => false, onFailed: () => undefined, progress });
    for (let tick = 0; tick < ticks; tick++) {
      await new Promise(setImmediate);
      this.now += 1_000;
      scrub.tick();
    }
    await new Promise(setImmediate);
    if (end === 'stop') await scrub.stop();
    return scrub;
  }
}

const filesOf = (count: number, size: number) => new Map(Array.from({ length: count }, (_, at) => [10 * at, size]));

test.each(['stop', 'crash'] as const)('a pass finishes although each run ends early in a %s', async (end) => {
  const node = new Node(filesOf(20, 5));
  for (let run = 0; run < 8; run++) await node.run(20, end);
  expect([...new Set(node.finished)]).toEqual([...node.sizes.keys()]);
  expect(node.progressErrors).toEqual([]);
});

test('a file that takes longer than any run is finished', async () => {
  const node = new Node(filesOf(1, 100));
  for (let run = 0; run < 4; run++) await node.run(40);
  expect(node.finished).toEqual([0]);
});

test('no file is skipped if retention has deleted earlier ones during the restart', async () => {
  const node = new Node(filesOf(6, 2));
  await node.run(7);
  expect(node.finished.splice(0)).toEqual([0, 10, 20]);
  node.sizes.delete(0);
  node.sizes.delete(10);
  await node.run(7);
  expect(node.finished).toEqual([30, 40, 50]);
});

test('the age survives a restart, and only a pass that has read every file resets it', async () => {
  const node = new Node(filesOf(4, 5));
  node.unreadable = 0;
  await node.run(10);
  node.now += 60_000;
  node.unreadable = undefined;
  const resumed = await node.run(12);
  expect([resumed.passes, resumed.ageMs]).toEqual([1, 82_000]);
  expect((await node.run(30)).ageMs).toBeLessThan(30_000);
});

test('a damaged progress file is reported, and the scrub starts over', async () => {
  const node = new Node(filesOf(6, 2));
  await node.run(7);
  await withFile(node.files, PATH, 'update', (file) => file.write([Buffer.from('9')], 20 + 6));
  await node.run(3);
  expect([node.finished, String(node.progressErrors)]).toEqual([[0, 10, 20, 0], expect.stringContaining('damaged')]);
});
