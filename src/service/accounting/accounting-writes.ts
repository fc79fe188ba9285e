/** Writes the commands for charts and closed periods. */
import { type AccountingCommand } from '../../ledger/accounting/accounting-commands';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { ResultCode, resultInfo } from '../../ledger/commands/result-codes';
import { commandsWrite } from '../../partitions/outbox';
import { onlyAnswer } from '../../platform/answer';
import { type Backend } from '../backend';
import { type CallContext } from '../call-context';
import { noteCommit, remainingTimeoutMs, remainingWorkMs, withTimeout } from '../deadline';
import { errorForResult } from '../errors';
import { checkCommands } from '../write';

/**
 * Commits a change to a chart or a period. Resolves when every partition has the change, and this node has applied it.
 * Rejects if the change is refused.
 */
export async function writeAccounting(
  node: Backend,
  command: AccountingCommand,
  { budget, caller }: Pick<CallContext, 'budget' | 'caller'>,
): Promise<OutcomeRow> {
  const writes = [commandsWrite([command])];
  await checkCommands(node.ledger, writes, budget);
  const options = { subject: caller.subject, timeoutMs: remainingWorkMs(budget), onCommit: () => noteCommit(budget) };
  const submitted = node.ledger.outbox.submit(writes, options).then(onlyAnswer);
  const { outcomes, token } = await withTimeout(submitted, remainingTimeoutMs(budget), 'write');
  const [outcome] = outcomes;
  if (outcome === undefined) throw new Error(`The node returned no outcome for the command ${command.kind}.`);
  if (!('result' in outcome)) throw errorForResult(outcome);
  if (outcome.result !== ResultCode.OK) throw accountingRefusal(outcome.result);
  await withTimeout(
    node.ledger.barrier({ level: 'AT_LEAST', token }, remainingWorkMs(budget)),
    remainingTimeoutMs(budget),
    'write',
  );
  return outcome;
}

export function accountingRefusal(result: ResultCode): Error {
  const message = 'A later period is already closed. The time of a close only moves forward.';
  const info = resultInfo(result);
  if (result === ResultCode.SPENDING_LIMIT_DROPPED) return errorForResult(info, 'accounts');
  return errorForResult(info, 'before', result === ResultCode.PERIOD_CLOSED ? message : info.message);
}
