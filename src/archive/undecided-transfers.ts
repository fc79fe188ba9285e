/**
 * Chooses the ends of a restore so that it has exactly the requests with a timestamp before the restore point. A
 * restored cluster completes every transfer that has started and every round that is committed, so a request is
 * restored whole or not at all. But the record that settles this does not always have the request's timestamp:
 *
 * - A round is committed shortly after its timestamp, or before it if the clocks differ.
 * - Up to rules version 4, a cross-partition transfer starts before its timestamp, which is that of its decision.
 */
import { type ProposalRef } from '../ledger/commands/commands';
import { committedRound } from '../ledger/records/committed-round';
import { roleOf } from '../ledger/records/record-roles';
import { ResultCode } from '../ledger/commands/result-codes';
import { BatchKind } from '../log/batch';
import { type PartitionEnd } from '../partitions/consistent-cut';
import { type ArchivedRecord, commandsOf, entriesAfter } from './archived-records';
import { type ArchivedGroup, consistentEnds, endsBeforeTime, findEndBeforeTime } from './restore-point';

/**
 * Only records this close to the restore point can move it. Otherwise, a single transfer that waits for an unavailable
 * partition would make the restore lose everything that was written during the outage.
 */
const MAX_DISTANCE_MICROS = 30_000_000;

export interface RestoreEnds {
  /** The restore point. It is earlier than the requested one if the logs cannot be cut there. */
  readonly limit: number;
  readonly ends: readonly PartitionEnd[];
}

/** What happened in one partition shortly before the restore point. The keys are offsets. */
class RecentSteps {
  /** The records that would restore a request whose timestamp is too late. */
  readonly undecided = new Map<number, { readonly time: number; readonly proposal?: ProposalRef | undefined }>();
  /** The times of all proposals of multi-payer transactions, whether they are decided or not. */
  readonly proposalTimes = new Map<number, number>();
  hasLocks = false;

  constructor(private readonly limit: number) {}

  add({ offset, command, outcome }: ArchivedRecord, time: number): void {
    if (command.kind === 'decide_crossing') this.undecided.delete(command.start);
    if (outcome.replayed) return;
    if (command.kind === 'lock_rows') this.hasLocks = command.keys.length > 0;
    if ((committedRound(command, outcome)?.time ?? 0) >= this.limit) this.undecided.set(offset, { time });
    // No decision follows a start that was refused, and a three-step transfer has the time of its start.
    if (command.kind !== 'start_crossing' || command.isThreeStep || outcome.result !== ResultCode.TRANSFER_UNDER_WAY)
      return;
    const { multiPayer } = command;
    this.undecided.set(offset, { time, proposal: multiPayer?.proposal });
    if (multiPayer && !multiPayer.proposal) this.proposalTimes.set(offset, time);
  }
}

/** Returns where a restore up to the time `limit` cuts the ledger's logs. Rejects with ArchiveError. */
export async function restoreEnds(
  partitions: readonly ArchivedGroup[],
  limit: number,
  distance = MAX_DISTANCE_MICROS,
): Promise<RestoreEnds> {
  const cutAt = async (time: number): Promise<RestoreEnds> => ({
    limit: time,
    ends: await consistentEnds(partitions, await endsBeforeTime(partitions, time)),
  });
  const requested = await cutAt(limit);
  if (partitions.length === 1 || limit === Infinity) return requested;
  const recent: RecentSteps[] = [];
  for (const [partition, group] of partitions.entries()) {
    const [steps, { lastIndex }] = [new RecentSteps(limit), await findEndBeforeTime(group, limit - distance)];
    for await (const entry of entriesAfter(group.log, lastIndex, (requested.ends[partition] as PartitionEnd).lastIndex))
      for (const record of await commandsOf(entry)) steps.add(record, entry.header.time);
    recent.push(steps);
  }
  const earliest = earliestUndecided(recent, limit);
  if (earliest < limit) return cutAt(earliest);
  // Without locks no round is in flight, and the later part of the archive, which may be damaged, is not read.
  const round =
    recent.some(({ hasLocks }) => hasLocks) && (await lateRound(partitions[0] as ArchivedGroup, requested, distance));
  if (!round) return requested;
  const extended: PartitionEnd[] = [];
  for (const group of partitions) extended.push(await extendedEnd(group, limit, round.committedAt));
  const ends = await consistentEnds(partitions, extended);
  return (ends[0] as PartitionEnd).nextOffset > round.offset ? { limit, ends } : cutAt(round.time);
}

/** Transfers that are in flight at the returned time were decided before `limit`, so they may be completed. */
function earliestUndecided(recent: readonly RecentSteps[], limit: number): number {
  let earliest = limit;
  for (const { time, proposal } of recent.flatMap(({ undecided }) => [...undecided.values()])) {
    // The coordinator of a multi-payer transaction would start the transfer again from its proposal.
    const startedAt = proposal ? recent[proposal.partition]?.proposalTimes.get(proposal.start) : time;
    earliest = Math.min(earliest, startedAt ?? limit);
  }
  return earliest;
}

/** Returns the first round that is committed after the cut, if its timestamp is before the restore point. */
async function lateRound(
  { log, head }: ArchivedGroup,
  { limit, ends }: RestoreEnds,
  distance: number,
): Promise<{ readonly time: number; readonly offset: number; readonly committedAt: number } | undefined> {
  for await (const entry of entriesAfter(log, (ends[0] as PartitionEnd).lastIndex, head.last.index)) {
    if (entry.header.time > limit + distance) break;
    for (const { offset, command, outcome } of await commandsOf(entry)) {
      const time = committedRound(command, outcome)?.time;
      if (time !== undefined) return time < limit ? { time, offset, committedAt: entry.header.time } : undefined;
    }
  }
  return undefined;
}

/** Extends a log past `limit`, at most to the time `until`, by entries that only continue earlier requests. */
async function extendedEnd(group: ArchivedGroup, limit: number, until: number): Promise<PartitionEnd> {
  const isEarlier = ({ command, outcome }: ArchivedRecord): boolean =>
    outcome.replayed ||
    (roleOf(command.kind) === 'round' ? (committedRound(command, outcome)?.time ?? 0) : outcome.timestamp) < limit;
  let end = await findEndBeforeTime(group, limit);
  for await (const entry of entriesAfter(group.log, end.lastIndex, group.head.last.index)) {
    const { kind, index, baseOffset, count, time } = entry.header;
    if (time > until || kind !== BatchKind.Records || (await commandsOf(entry)).filter(isEarlier).length < count) break;
    end = { lastIndex: index, nextOffset: baseOffset + count };
  }
  return end;
}
