import { DEFAULT_REPLICA_LIMITS } from '../../src/raft/replica/replica-options';
import type { LevelSizes } from '../../src/row-store/levels/id-memory';
import type { SeededRandom } from '../support/seeded-random';
import type { NodeSettings } from './sim-world';

const TICK_MS = 10;
const KIB = 1024;

/** Draws different limits for each run, small enough that a short run reaches all of them. */
export function drawSettings(random: SeededRandom): NodeSettings {
  const pick = <T>(values: readonly T[]): T => values[random.below(values.length)]!;
  return {
    timing: { tickMs: TICK_MS, heartbeatTicks: 5, electionTicks: [15, 30], quiesceTicks: pick([2, 10, 50]) },
    limits: {
      ...DEFAULT_REPLICA_LIMITS,
      eagerBytes: pick([0, KIB, 256 * KIB]),
      batchRecords: pick([5, 65_536]),
      inflightMessages: pick([1, 4, 64]),
      inflightBytes: pick([KIB, 16 * KIB, 16 * KIB * KIB]),
      messageBytes: pick([512, 4 * KIB, 1024 * KIB]),
      // Segments are only kilobytes here, so scale this limit down too, to exercise the waiting that a full-size node
      // does.
      catchUpBytes: 256 * KIB,
      uncommittedBytes: pick([KIB, 4 * KIB, 64 * KIB * KIB]),
    },
    storage: {
      segmentBytes: pick([4, 4, 16, 64]) * KIB,
      snapshotBytes: pick([4, 8, 32, 100_000]) * KIB,
      retentionBytes: pick([0, 0, 16 * KIB, undefined]),
    },
    ids: drawRuns(random),
    // This is much shorter than the real 30 seconds, so that short runs also cancel transactions.
    responseTimeoutMs: pick([400, 700, 700, 2_000]),
    // The replicas of a machine that stays down have time to move, and to move back later.
    replaceFailedAfterMs: pick([1_000, 2_000, 4_000]),
    levelSizes: drawLevels(random),
    idMemoryBytes: pick([0, 0, 2 * KIB, KIB * KIB]),
  };
}

/** A short run has only a few hundred rows. A quarter of the runs keep them all in recent indexes. */
function drawLevels(random: SeededRandom): LevelSizes {
  return {
    recentRows: random.pick([64, 64, 256, 2 ** 24]),
    flushRows: random.pick([64, 64, 256]),
    shardRows: random.pick([64, 128]),
    smallRows: random.pick([64, 256]),
    pageBytes: random.pick([64, 512]),
  };
}

/** In production, the rows and extras of the newest two runs also stay in memory. */
function drawRuns(random: SeededRandom): NodeSettings['ids'] {
  const runRows = random.pick([64, 128, 128, 256]);
  const runExtras = runRows * random.pick([16, 64, 256]);
  const keptRuns = random.pick([0, 2, 2, 2, 4]);
  return { runRows, runExtras, keptRows: keptRuns * runRows, keptExtras: keptRuns * runExtras, isPrefetchStrict: true };
}

/**
 * Two seeds of five count their rows, holds and transactions from just below 2^32, or from about 190 billion. A short run
 * has fewer than 64 holds, so some begin at 2^32 itself.
 */
export function firstNumberOf(seed: number): number {
  if (seed % 5 !== 1 && seed % 5 !== 3) return 0;
  return [2 ** 32 - 64, 2 ** 32, 45 * 2 ** 32 - 64][Math.floor(seed / 2) % 3]!;
}
