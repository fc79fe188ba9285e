import type { SnapshotStore } from '../../../src/raft/snapshot';
import { FaultyFiles, PowerLoss } from '../../support/faulty-files';
import type { Survival } from '../../support/faulty-inode';
import { SeededRandom } from '../../support/seeded-random';
import { contentOf, metaAt, openStore, piecesOf, someChunks } from './snapshot-fixtures';

const CHUNKS = someChunks(new SeededRandom(5), 6, 900);
const CONTENT = Buffer.concat(CHUNKS).toString('hex');
const PIECE_BYTES = 700;

interface Life {
  readonly store: SnapshotStore;
  /** Indexes of the snapshots that were reported as durable and have not been removed since. */
  readonly promised: Set<number>;
}

type Scenario = (life: Life) => Promise<void>;

async function sent(index: number): Promise<{ pieces: Buffer[]; total: number }> {
  const sender = await openStore(new FaultyFiles());
  await sender.write(metaAt(index), CHUNKS);
  return piecesOf(sender, index, PIECE_BYTES);
}

async function receive(store: SnapshotStore, index: number): Promise<void> {
  const { pieces, total } = await sent(index);
  const whole = Buffer.concat(pieces);
  const incoming = await store.beginReceive(metaAt(index), total);
  while (!incoming.isComplete) {
    await incoming.write(incoming.received, whole.subarray(incoming.received, incoming.received + PIECE_BYTES));
  }
  await incoming.finish();
}

const scenarios: Record<string, Scenario> = {
  'writing two snapshots': async ({ store, promised }) => {
    for (const index of [10, 20]) {
      await store.write(metaAt(index), CHUNKS);
      promised.add(index);
    }
  },

  'receiving one in pieces': async ({ store, promised }) => {
    await store.write(metaAt(10), CHUNKS);
    promised.add(10);
    await receive(store, 20);
    promised.add(20);
  },

  'receiving one after another was broken off': async ({ store, promised }) => {
    const { pieces, total } = await sent(20);
    const broken = await store.beginReceive(metaAt(20), total);
    await broken.write(0, pieces[0] as Buffer);
    await broken.suspend();
    await receive(store, 30);
    promised.add(30);
  },

  'dropping the old ones': async ({ store, promised }) => {
    for (const index of [10, 20, 30, 40]) {
      await store.write(metaAt(index), CHUNKS);
      promised.add(index);
    }
    promised.delete(10);
    promised.delete(20);
    await store.removeOld();
  },
};

async function run(scenario: Scenario, files: FaultyFiles, promised: Set<number>): Promise<boolean> {
  try {
    await scenario({ store: await openStore(files), promised });
    return true;
  } catch (error) {
    if (!(error instanceof Error) || !hasPowerLoss(error)) throw error;
    return false;
  }
}

function hasPowerLoss(error: Error): boolean {
  return error instanceof PowerLoss || (error.cause instanceof Error && hasPowerLoss(error.cause));
}

/**
 * Checks that every snapshot reported as durable is intact, that no incomplete one is listed, and that the peer's
 * snapshot can still be received.
 */
async function expectRecovery(files: FaultyFiles, promised: ReadonlySet<number>): Promise<void> {
  const store = await openStore(files);
  expect(store.refused).toEqual([]);
  const found = store.list().map(({ meta }) => meta.index);
  expect(found).toEqual(expect.arrayContaining([...promised]));
  await receive(store, 50);
  for (const index of [...found, 50])
    expect(Buffer.concat(await contentOf(store, index)).toString('hex')).toBe(CONTENT);
  await store.removeOld(1);
  expect((await openStore(files)).list().map(({ meta }) => meta.index)).toEqual([50]);
}

describe('a power loss at any operation of', () => {
  test.each(Object.keys(scenarios))('%s', async (name) => {
    const scenario = scenarios[name] as Scenario;
    for (let operations = 0, ended = false; !ended; operations += 1) {
      const files = new FaultyFiles();
      files.losePowerAfter(operations);
      const promised = new Set<number>();
      ended = await run(scenario, files, promised);
      const survivals: Survival[] = [
        'nothing',
        'everything',
        ...[1, 2].map((n) => new SeededRandom(operations * 31 + n)),
      ];
      for (const [at, survival] of survivals.entries()) {
        await expectRecovery(files.afterPowerLoss(survival), promised).catch((error: unknown) => {
          throw new Error(`after ${operations} operations, remains ${at}: ${String(error)}`, { cause: error });
        });
      }
      if (ended) expect(operations).toBeGreaterThan(10);
    }
  });

  test('receiving: data from an interrupted attempt is not requested again, and is verified at the end', async () => {
    const { pieces, total } = await sent(20);
    const whole = Buffer.concat(pieces);
    for (const survival of ['nothing', 'everything', new SeededRandom(4)] as Survival[]) {
      const files = new FaultyFiles();
      const store = await openStore(files);
      const first = await store.beginReceive(metaAt(20), total);
      await first.write(0, whole.subarray(0, 2 * PIECE_BYTES));
      const after = files.afterPowerLoss(survival);
      const again = await (await openStore(after)).beginReceive(metaAt(20), total);
      expect(again.received).toBeLessThanOrEqual(2 * PIECE_BYTES);
      if (survival === 'everything') expect(again.received).toBe(2 * PIECE_BYTES);
      await again.write(again.received, whole.subarray(again.received));
      const finished = await again.finish().then(
        () => 'taken',
        () => 'refused',
      );
      // Half of the sectors may be zeros. The file is then refused and removed, and the next attempt starts from the
      // beginning.
      if (survival !== 'everything' && finished === 'refused') {
        const third = await (await openStore(after)).beginReceive(metaAt(20), total);
        expect(third.received).toBe(0);
        await third.write(0, whole);
        await third.finish();
      }
      const reopened = await openStore(after);
      expect(Buffer.concat(await contentOf(reopened, 20)).toString('hex')).toBe(CONTENT);
    }
  });
});
