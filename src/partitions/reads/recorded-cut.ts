/**
 * Fetches answers from several partitions that together show one consistent state, even under heavy load. Repeating the
 * queries would not work: by the time partition A has caught up with B, A depends on still newer records of B. Instead,
 * every replica starts a recording, which saves the replica's answers after each batch. Once all replicas are
 * recording, each replica catches up and then stops recording. The first recorded states were committed before the
 * catch-up began, and so were all the records that those states depend on. The recordings therefore contain a
 * consistent cut; see ../consistent-cut.ts.
 */
import { NodeError } from '../../errors/node-error';
import { type CallReplica } from '../../group/queries/call-replica';
import { type StateVersion } from '../../group/queries/state-queries';
import { type QueriedPartition } from './queried-partition';

interface Recording {
  readonly queried: QueriedPartition;
  readonly call: CallReplica;
  readonly number: number;
}

/** Timeout for a replica's answer. After a timeout, the caller starts over. */
const STEP_TIMEOUT_MS = 2_000;

/**
 * Whether the states are consistent. They are consistent if, whenever one state depends on a record of another
 * partition, that partition's state includes the record.
 */
export function isConsistent(states: ReadonlyMap<number, StateVersion>): boolean {
  return [...states].every(([partition, { nextOffset }]) => requiredOffsetIn(partition, states.values()) <= nextOffset);
}

/**
 * Finds the earliest consistent combination of versions, and returns the index of each partition's version. A
 * dependency beyond a partition's last version is ignored, because the records were lost in a forced recovery.
 */
export function earliestCut(versions: ReadonlyMap<number, readonly StateVersion[]>): ReadonlyMap<number, number> {
  const cut = new Map([...versions.keys()].map((partition) => [partition, 0]));
  for (let hasChanged = true; hasChanged;) {
    hasChanged = false;
    const chosenVersions = [...cut].flatMap(([partition, at]) => versions.get(partition)?.[at] ?? []);
    for (const [partition, own] of versions) {
      const lastOffset = own.at(-1)?.nextOffset ?? 0;
      const reachableVersions = chosenVersions.filter(
        ({ dependencies }) => (dependencies.get(partition) ?? 0) <= lastOffset,
      );
      const requiredOffset = requiredOffsetIn(partition, reachableVersions);
      const at = own.findIndex(({ nextOffset }) => nextOffset >= requiredOffset);
      if (at <= (cut.get(partition) ?? 0)) continue;
      cut.set(partition, at);
      hasChanged = true;
    }
  }
  return cut;
}

function requiredOffsetIn(partition: number, states: Iterable<StateVersion>): number {
  return Math.max(0, ...Array.from(states, ({ dependencies }) => dependencies.get(partition) ?? 0));
}

/** Replaces the answers of the partitions with those of a consistent cut. Rejects with a NodeError. */
export async function fetchCut(partitions: readonly QueriedPartition[], remainingMs: () => number): Promise<void> {
  const stepMs = (): number => Math.min(STEP_TIMEOUT_MS, remainingMs());
  const starts = partitions.map(async (queried): Promise<Recording> => {
    const { script } = queried;
    return queried.withReplica(remainingMs(), async (call, timeoutMs) => ({
      queried,
      call,
      number: await call('record', [script], timeoutMs),
    }));
  });
  try {
    const recordings = await Promise.all(starts);
    const stopped = recordings.map(
      async ({ queried, call, number }) =>
        [queried.partition, await call('stopRecording', [number, stepMs()], stepMs())] as const,
    );
    const cut = earliestCut(new Map(await Promise.all(stopped)));
    const answers = await Promise.all(
      recordings.map(({ queried, call, number }) =>
        call('recorded', [number, cut.get(queried.partition) ?? 0], stepMs()),
      ),
    );
    recordings.forEach(({ queried }, i) => (queried.known = answers[i]));
  } catch (error) {
    // Failures can be ignored: a recording that is not dropped here ends after its idle timeout.
    void Promise.allSettled(starts.map(discardRecording));
    throw error;
  }
}

async function discardRecording(start: Promise<Recording>): Promise<void> {
  const { call, number } = await start;
  await call('dropRecording', [number], STEP_TIMEOUT_MS);
}

/** Whether an error is temporary, so that a retry with other replicas, or a little later, may succeed. */
export function isTemporary(error: unknown): boolean {
  return error instanceof NodeError && error.code === 'UNAVAILABLE';
}
