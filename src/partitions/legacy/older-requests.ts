/** The write path's only entry to what older rules, or an earlier layout of the ledger, have stored about a request. */
import { type Command } from '../../ledger/commands/commands';
import { accessOf } from '../../ledger/commands/definitions';
import { mapKeyOf } from '../../ledger/commands/identifiers';
import { ResultCode, resultInfo } from '../../ledger/commands/result-codes';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { commandOfRecordValue } from '../../ledger/records/record-value';
import { scratchLedgerOf } from '../coordinator/scratch-ledger';
import { type Outcome } from '../ledger';
import { NOT_WRITTEN_OUTCOME, type RoutedWriter, type WriteRequest, mayHaveOtherIds } from '../routed-writer';
import { type StoredAnswer, failingAtFirst, storedAnswer } from './stored-answers';
import { hasLooseLeg, withStoredIds } from './stored-ids';

/** Gives a retry the ids of its first attempt, if the id of its transaction cannot keep it from being made twice. */
export async function adoptStoredIds(requests: readonly WriteRequest[], writer: RoutedWriter): Promise<void> {
  const { partitions } = writer;
  if (!partitions.placesIds) return;
  const adopted = await partitions.lookUp(writer.remainingMs(), () =>
    !partitions.hasOnlyClaimedIds || requests.some(({ commands }) => hasLooseLeg(commands[0], partitions))
      ? requests.map(({ commands }) => withStoredIds(commands, partitions))
      : [],
  );
  adopted.forEach((commands, i) => ((requests[i] as WriteRequest).commands = commands));
}

/** Answers the requests that the coordinator has handed back. A request stays unfinished while old ones are in flight. */
export async function answerFromStoredRows(requests: readonly WriteRequest[], writer: RoutedWriter): Promise<void> {
  const { partitions } = writer;
  await partitions.catchUp(writer.remainingMs());
  const answers = await partitions.lookUp(writer.remainingMs(), () => {
    const { attempts, combinedReader } = partitions;
    const rows = {
      readers: partitions.all.map((partition) => partitions.reader(partition)),
      placement: combinedReader.placement,
      scratch: scratchLedgerOf(combinedReader),
      endIfIncomplete: () => attempts?.endIfIncomplete(),
    };
    return requests.map(({ commands }) => storedAnswer(commands, rows));
  });
  writer.positions.push(...partitions.appliedPositions());
  for (const [i, request] of requests.entries()) {
    const answer = answers[i];
    if (!answer) continue;
    request.outcomes = await confirmed(answer, request.commands, writer);
    for (const [at, outcome] of request.outcomes.entries())
      if ('result' in outcome && outcome.offset >= 0) writer.noteOffset(request.first + at, outcome.offset);
  }
}

/** Compares a request with the record that began its first transfer. If the log no longer has it, the answer stands. */
async function confirmed(
  { outcomes, unconfirmed }: StoredAnswer,
  commands: readonly Command[],
  writer: RoutedWriter,
): Promise<readonly Outcome[]> {
  if (!unconfirmed) return outcomes;
  const { partition, start, areConsecutive } = unconfirmed;
  const { records } = await writer.partitions.port(partition).readRecords(start, 1, writer.remainingMs());
  const command = records[0]?.offset === start ? commandOfRecordValue(records[0].value) : undefined;
  const group = command?.kind === 'start_crossing' ? command.transfer.group : undefined;
  const { transaction } = accessOf(commands);
  if (command && !(group && transaction && mapKeyOf(group.id) === mapKeyOf(transaction)))
    return failingAtFirst(outcomes[0] as OutcomeRow, commands.length);
  const isSame = areConsecutive && (!group || (group.index === 0 && group.size === commands.length));
  return isSame ? outcomes : commands.map(() => resultInfo(ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS));
}

/** Returns the refused requests that differ from a stored transaction in their derived ids. They will move no money. */
export async function reopenWithStoredIds(
  requests: readonly WriteRequest[],
  writer: RoutedWriter,
): Promise<WriteRequest[]> {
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
