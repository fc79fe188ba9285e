import { rmSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { SeededRandom } from '../support/seeded-random';
import { BootstrapMembers } from './bootstrap-members';
import { testSeed } from '../support/test-seed';

const READY = 120_000;
/** Number of runs of the randomized test. Each takes about ten seconds. */
const RUNS = Number(process.env['FIRST_NODES_RUNS'] ?? 1);
const SEED = testSeed('FIRST_NODES_SEED');
const repeat = (seed: number): string =>
  `FIRST_NODES_RUNS=${RUNS} FIRST_NODES_SEED=${seed} npm test -- test/integration/first-nodes`;
const together = (expected: number) => (addresses: string) => [
  '--bootstrap-expect',
  String(expected),
  '--start-join-addrs',
  addresses,
];

describe('nodes that are started with the same flags', () => {
  let bootstrapMembers: BootstrapMembers;
  afterEach(() => bootstrapMembers.close());

  test(
    'bootstrap a cluster once the expected number is present, and later nodes join it',
    async () => {
      bootstrapMembers = await BootstrapMembers.createNodes({ count: 4, flags: together(3), processes: [0] });
      const [a, b, c, late] = bootstrapMembers.nodes;
      for (const node of [a!, b!]) node.start();
      await bootstrapMembers.untilSaid(a!, /"2 of 3 nodes are ready to begin a cluster"/);
      expect(bootstrapMembers.clusters()).toEqual([]);
      c!.start();
      await Promise.all([a!, b!, c!].map((node) => node.untilReady(READY)));
      late!.start();
      await late!.untilReady(READY);
      await bootstrapMembers.expectOneLedger();
      // A node that has lost its disk must not bootstrap a new cluster.
      await a!.kill9();
      rmSync(a!.dataDir, { recursive: true });
      a!.start();
      await a!.untilReady(READY);
      await bootstrapMembers.expectOneLedger();
    },
    4 * READY,
  );

  test(
    'form one ledger in any start order, even if they are paused or killed',
    async () => {
      for (let seed = SEED; seed < SEED + RUNS; seed += 1) {
        const random = new SeededRandom(seed);
        const count = 3 + (RUNS > 1 ? random.below(3) : 0);
        bootstrapMembers = await BootstrapMembers.createNodes({
          count,
          flags: together(Math.floor(count / 2) + 1 + random.below(2)),
        });
        try {
          await bootstrapMembers.startSomehow(random);
          await Promise.all(bootstrapMembers.nodes.map((node) => node.untilReady(READY)));
          await bootstrapMembers.expectOneLedger();
        } catch (error) {
          throw new Error(`To repeat: ${repeat(seed)}\n${String(error)}`, { cause: error });
        } finally {
          await bootstrapMembers.close();
        }
      }
    },
    RUNS * 4 * READY,
  );

  test(
    'with --bootstrap form one cluster, even if they are paused during discovery',
    async () => {
      for (let seed = SEED; seed < SEED + RUNS; seed += 1) {
        const random = new SeededRandom(seed);
        const count = 2 + random.below(2);
        bootstrapMembers = await BootstrapMembers.createNodes({
          count,
          flags: (addresses) => ['--bootstrap', '--start-join-addrs', addresses],
        });
        try {
          for (const node of bootstrapMembers.nodes) node.start();
          await Promise.all(
            bootstrapMembers.nodes.map((node) => bootstrapMembers.untilSaid(node, /asking for the cluster/)),
          );
          await pause(random.below(3_000));
          for (const node of bootstrapMembers.nodes) if (random.chance(0.7)) node.suspend();
          await pause(random.below(5_000));
          for (const node of bootstrapMembers.nodes) node.resume();
          await bootstrapMembers.untilDecided();
          // A node that was paused just as it began exits, and joins at its next start.
          for (const node of bootstrapMembers.nodes) if (!node.isRunning) node.start();
          await Promise.all(bootstrapMembers.nodes.map((node) => node.untilReady(READY)));
          await bootstrapMembers.expectOneLedger();
        } catch (error) {
          throw new Error(`To repeat: ${repeat(seed)}\n${String(error)}`, { cause: error });
        } finally {
          await bootstrapMembers.close();
        }
      }
    },
    RUNS * 4 * READY,
  );
});
