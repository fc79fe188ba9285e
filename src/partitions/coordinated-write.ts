/** Hands to the coordinator what no partition can decide alone. */
import { isOverloaded, NodeError } from '../errors/node-error';
import { accessOf } from '../ledger/commands/definitions';
import { ResultCode } from '../ledger/commands/result-codes';
import { answerAfter, decodeAnswer, verdictAfter } from './coordinator/answers';
import { stepBackoff } from './cross/step-backoff';
import { answerFromStoredRows } from './legacy/older-requests';
import { MAX_RETRY_DELAY_MS, MIN_RETRY_DELAY_MS, type RoutedWriter } from './routed-writer';
import { type WriteRequest, unfinishedOf } from './write-request';

/** Sends the requests without a final outcome, until they have one or the deadline has passed. */
export async function coordinate(requests: readonly WriteRequest[], writer: RoutedWriter): Promise<void> {
  const backoff = stepBackoff(MIN_RETRY_DELAY_MS, MAX_RETRY_DELAY_MS);
  let pending = unfinishedOf(requests);
  writer.routing.pathCounts.coordinated += pending.length;
  while (pending.length > 0 && writer.hasTime) {
    await writer.prepare();
    const commands = pending.flatMap((request) => request.commands);
    const answers = await writer.coordinate(writer.encode(commands), commands.length).catch((error: unknown) => {
      // The refusal would make the whole call unknown. The outcomes so far say exactly what is done and what is not.
      if (!isOverloaded(error) || !writer.hasWritten) throw error;
    });
    const oldRetries = answers ? storeAnswers(pending, answers, writer) : [];
    if (oldRetries.length > 0) await answerFromStoredRows(oldRetries, writer);
    pending = unfinishedOf(pending);
    if (pending.length > 0 && !(await writer.pauseBetweenRounds(backoff.next()))) break;
  }
}

/** Returns the requests that have met a transaction of rules version 3 or 4. */
export function storeAnswers(requests: readonly WriteRequest[], rows: Buffer, writer: RoutedWriter): WriteRequest[] {
  let next = 0;
  return requests.filter((request) => {
    const { first, commands } = request;
    const answers = commands.map(() => decodeAnswer(rows, next++));
    request.outcomes = request.outcomes.map((earlier, i) => {
      const answer = answers[i];
      if (answer === undefined || !('result' in answer)) return verdictAfter(earlier, answer);
      // Without an id of its own, a repeated command could undo a later change.
      if (answer.result === ResultCode.TRANSFER_UNDER_WAY && accessOf(commands.slice(0, 1)).ids.length === 0)
        throw new NodeError(
          'OUTCOME_UNKNOWN',
          'The change may have been made, but a partition did not confirm it. Repeat the call.',
          { retryAfterMs: 200 },
        );
      if (answer.offset >= 0) writer.noteOffset(first + i, answer.offset);
      return answerAfter(earlier, answer);
    });
    return answers[0] === undefined;
  });
}
