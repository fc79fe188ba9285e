/** The write path's only entry to the older protocols, and to the ids that an earlier layout of the ledger has derived. */
import { COORDINATOR_VERSION, PARTITION_GUARANTEES_VERSION } from '../../ledger/commands/versions';
import { isLegacySplit } from '../../ledger/legacy/legacy-rules';
import { type CallWriter } from '../call-writer';
import { type Outcome } from '../ledger';
import { type RoutedWriter } from '../routed-writer';
import { NOT_WRITTEN_OUTCOME, type WriteRequest, mayHaveOtherIds, unfinishedOf } from '../write-request';
import { isComputed } from './ledger-routes';
import { LegacyWrite } from './legacy-write';
import { hasLooseLeg, withStoredIds } from './stored-ids';

interface NewRequests {
  readonly stage: 'new';
  readonly writer: RoutedWriter;
  /** The rules version that all partitions have. */
  readonly version: number;
  /** Whether a partition has already postponed the requests. */
  readonly isPostponed: boolean;
}

/** How far the requests have come: before their first write, handed back by the coordinator, or with their outcomes. */
type Progress =
  | NewRequests
  | { readonly stage: 'handed_back'; readonly writer: RoutedWriter }
  | { readonly stage: 'decided'; readonly writer: CallWriter };

/**
 * Decides the requests that belong to older rules, and gives a retry the ids of its first attempt. Resolves to the
 * requests that the current protocols still have to write.
 */
export async function passToOlderRules(
  requests: readonly WriteRequest[],
  progress: Progress,
): Promise<readonly WriteRequest[]> {
  switch (progress.stage) {
    case 'new':
      return admit(requests, progress);
    case 'handed_back':
      // Older rules have used the transactions' ids, and only they can compare a retry with the original.
      await writeUnderOlderRules(requests, new LegacyWrite(progress.writer, true), false, true);
      return unfinishedOf(requests);
    case 'decided':
      return reopenWithStoredIds(requests, progress.writer);
  }
}

async function admit(
  requests: readonly WriteRequest[],
  { writer, version, isPostponed }: NewRequests,
): Promise<readonly WriteRequest[]> {
  const { partitions } = writer;
  let pending = requests;
  if (version < COORDINATOR_VERSION) {
    await writeUnderOlderRules(requests, new LegacyWrite(writer), isPostponed, version >= PARTITION_GUARANTEES_VERSION);
    // The service has computed such a request for the older rules, and starts it again.
    if (isComputed(requests[0]?.commands ?? [])) return [];
    // The version can switch during the call, and the current protocols then take the rest.
    pending = unfinishedOf(requests);
    if (pending.length === 0 || !writer.hasTime || (await writer.prepare()) < COORDINATOR_VERSION) return [];
  }
  pending = pending.filter(({ commands }) => !isLegacySplit(commands[0]));
  if (!partitions.placesIds) return pending;
  // The id of the transaction keeps any other request from being made twice, so its ids can wait for the refusal.
  const adopted = await partitions.lookUp(writer.remainingMs(), () =>
    !partitions.hasOnlyClaimedIds || pending.some(({ commands }) => hasLooseLeg(commands[0], partitions))
      ? pending.map(({ commands }) => withStoredIds(commands, partitions))
      : [],
  );
  adopted.forEach((commands, i) => ((pending[i] as WriteRequest).commands = commands));
  return pending;
}

/** `LegacyWrite` keeps the outcomes of the whole call in one list. */
async function writeUnderOlderRules(
  requests: readonly WriteRequest[],
  write: LegacyWrite,
  isPostponed: boolean,
  usesClaims: boolean,
): Promise<void> {
  const outcomes: Outcome[] = [];
  for (const request of requests) request.outcomes.forEach((outcome, i) => (outcomes[request.first + i] = outcome));
  await write.write(isPostponed || isComputed(requests[0]?.commands ?? []), usesClaims, outcomes, requests);
  for (const request of requests)
    request.outcomes = outcomes.slice(request.first, request.first + request.commands.length);
}

/** Returns the refused requests that differ from a stored transaction in their derived ids. They will move no money. */
async function reopenWithStoredIds(requests: readonly WriteRequest[], writer: CallWriter): Promise<WriteRequest[]> {
  const { partitions } = writer;
  const refused = requests.filter(({ outcomes }) => outcomes.some(mayHaveOtherIds));
  if (refused.length === 0) return [];
  // In other ledgers, such a transaction is as old as the import or the repartitioning.
  if (partitions.placesIds) await partitions.reach(writer.positions, writer.remainingMs());
  const adopted = await partitions.lookUp(writer.remainingMs(), () =>
    refused.map(({ given }) => withStoredIds(given, partitions)),
  );
  return refused.filter((request, i) => {
    const commands = adopted[i] ?? request.given;
    if (commands === request.given) return false;
    request.commands = commands;
    request.outcomes = commands.map(() => NOT_WRITTEN_OUTCOME);
    return true;
  });
}
