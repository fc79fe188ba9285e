import { NodeError } from '../../errors/node-error';
import { type Ledger } from '../../partitions/ledger';
import { type Deadline } from '../../platform/deadline';
import { waitForRecord } from '../follow/wait-for-record';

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
    const lagging = partitions.find((_, i) => statuses[i]!.applied < committed[i]!);
    if (lagging === undefined) return;
    if (deadline.remainingMs() <= RETRY_PAUSE_MS) throw partNotApplied();
    await untilNextRecord(ledger, lagging);
  }
}

/** Resolves when the partition has applied another record, or when it is time to look again anyway. */
export async function untilNextRecord(ledger: Ledger, partition: number): Promise<void> {
  const port = ledger.partition(partition);
  await waitForRecord(port, port.position().offset + 1, RETRY_PAUSE_MS, new AbortController().signal);
}

export function partNotApplied(): NodeError {
  return new NodeError('NOT_READY', 'The next event waits for a partition that has not applied its part; try again.');
}
