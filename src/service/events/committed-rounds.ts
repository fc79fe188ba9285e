import { setTimeout as pause } from 'node:timers/promises';
import { NodeError } from '../../errors/node-error';
import { type Ledger } from '../../partitions/ledger';
import { type Deadline } from '../../platform/deadline';

export const RETRY_PAUSE_MS = 25;

/** Resolves when these partitions have applied their parts of all requests that were committed before the call. */
export async function awaitCommittedRounds(
  ledger: Ledger,
  partitions: readonly number[],
  deadline: Deadline,
): Promise<void> {
  if (ledger.partitionCount === 1) return;
  await ledger.partition(0).leaderOffset(deadline.remainingMs());
  const committed = await ledger.lookUp(deadline.remainingMs(), () =>
    partitions.map((partition) => ledger.readerOf(0).rounds.lastChanges(partition)?.number ?? 0),
  );
  for (;;) {
    await Promise.all(partitions.map((partition) => ledger.partition(partition).leaderOffset(deadline.remainingMs())));
    const statuses = await ledger.lookUp(deadline.remainingMs(), () =>
      partitions.map((one) => ledger.readerOf(one).rounds.status()),
    );
    if (statuses.every(({ applied }, i) => applied >= committed[i]!)) return;
    if (deadline.remainingMs() <= RETRY_PAUSE_MS) throw partNotApplied();
    await pause(RETRY_PAUSE_MS);
  }
}

export function partNotApplied(): NodeError {
  return new NodeError('NOT_READY', 'The next event waits for a partition that has not applied its part; try again.');
}
