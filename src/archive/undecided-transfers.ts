/**
 * A cross-partition transfer gets its timestamp and its offset from its decision, but a restored cluster completes every
 * transfer that has started. To leave such a transfer out, a restore therefore has to end before the transfer's start.
 */
import { decodeCommand } from '../ledger/commands/command-codec';
import { type ProposalRef } from '../ledger/commands/commands';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../ledger/commands/outcome-row';
import { ResultCode } from '../ledger/commands/result-codes';
import { decidedRecord } from '../ledger/splits/leg-records';
import { BatchKind, payloadOf } from '../log/batch';
import { chunksIfValid, RecordType } from '../log/chunk';
import { boundaryAfter } from '../log/continuity';
import { type PartitionEnd } from '../partitions/consistent-cut';
import { type ArchivedEntry, withOutcomes } from './log-object';
import { type ArchivedGroup, consistentEnds, findEndBeforeTime } from './restore-point';

/**
 * Transfers that started longer before the restore point are completed. Otherwise, a single transfer that waits for an
 * unavailable partition would make the restore lose everything that was written during the outage.
 */
const MAX_LOOKBACK_MICROS = 30_000_000;

/** The transfers that started in one partition shortly before the restore point, by their start offsets. */
interface RecentStarts {
  readonly undecided: Map<number, { readonly time: number; readonly proposal: ProposalRef | undefined }>;
  /** The times of all proposals of multi-payer transactions, whether they are decided or not. */
  readonly proposalTimes: Map<number, number>;
}

/**
 * Returns the log time of the earliest start whose transfer is undecided at `limit`, or `limit` if there is none.
 * Transfers that are in flight at the returned time were decided before `limit`, so they may be completed. Rejects with
 * ArchiveError.
 */
export async function earliestUndecidedStart(
  partitions: readonly ArchivedGroup[],
  limit: number,
  lookbackMicros = MAX_LOOKBACK_MICROS,
): Promise<number> {
  if (partitions.length === 1 || limit === Infinity) return limit;
  const ends = await consistentEnds(partitions, limit);
  const allStarts: RecentStarts[] = [];
  for (const [partition, group] of partitions.entries()) {
    const starts: RecentStarts = { undecided: new Map(), proposalTimes: new Map() };
    for await (const entry of entriesSince(group, limit - lookbackMicros, ends[partition] as PartitionEnd))
      await trackSteps(entry, starts);
    allStarts.push(starts);
  }
  let earliest = limit;
  for (const { time, proposal } of allStarts.flatMap(({ undecided }) => [...undecided.values()])) {
    // The coordinator of a multi-payer transaction would start the transfer again from its proposal.
    const startedAt = proposal ? allStarts[proposal.partition]?.proposalTimes.get(proposal.start) : time;
    earliest = Math.min(earliest, startedAt ?? limit);
  }
  return earliest;
}

async function* entriesSince(
  group: ArchivedGroup,
  time: number,
  { lastIndex }: PartitionEnd,
): AsyncGenerator<ArchivedEntry, void, undefined> {
  const { log } = group;
  const firstIndex = (await findEndBeforeTime(group, time)).lastIndex + 1;
  if (firstIndex > lastIndex) return;
  const name = await log.objectWith(firstIndex, lastIndex);
  const first = (await log.load(name)).entries[firstIndex - name.firstIndex] as ArchivedEntry;
  yield first;
  yield* log.entries(boundaryAfter(first.header), lastIndex);
}

async function trackSteps(entry: ArchivedEntry, { undecided, proposalTimes }: RecentStarts): Promise<void> {
  const { kind, time, baseOffset } = entry.header;
  if (kind !== BatchKind.Records) return;
  const { outcomes } = await withOutcomes(entry);
  let first = 0;
  for (const chunk of chunksIfValid(payloadOf(entry.batch))) {
    for (let i = 0; i < chunk.count && chunk.type === RecordType.Ledger && chunk.width === 0; i++) {
      const rowAt = (first + i) * OUTCOME_ROW_BYTES;
      const command = decodeCommand(decidedRecord(chunk, i, outcomes, rowAt));
      if (command?.kind === 'decide_crossing') undecided.delete(command.start);
      if (command?.kind !== 'start_crossing') continue;
      // No decision follows a start that was refused or that repeated an earlier one.
      const { result, replayed } = decodeOutcomeRow(outcomes, rowAt);
      if (result !== ResultCode.TRANSFER_UNDER_WAY || replayed) continue;
      const { multiPayer } = command;
      undecided.set(baseOffset + first + i, { time, proposal: multiPayer?.proposal });
      if (multiPayer && !multiPayer.proposal) proposalTimes.set(baseOffset + first + i, time);
    }
    first += chunk.count;
  }
}
