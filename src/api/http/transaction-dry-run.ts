/** Evaluates a transaction against this node's state without committing it. */
import { formatMinor } from '../../ledger/commands/amounts';
import { type OutcomeRow } from '../../ledger/commands/outcome-row';
import { type Transfer } from '../../proto/ledger-v1';
import { type CallContext } from '../../service/call-context';
import { dryRun } from '../../service/ledger/dry-run';
import { ItemError } from '../../service/ledger/item-error';
import { type Limits } from '../../group/limits';
import { decidingMember } from '../../service/ledger/transfer-batch';
import { namedBalanceJson } from './account-json';
import { ok, type Reply } from './reply';
import { infoOf } from './transfer-json';
import { type Backend } from '../../service/backend';

/**
 * Returns status 200 even if the transaction would be refused; the field `result` has its would-be result.
 *
 * @param items the transfers of one transaction
 */
export async function dryRunTransaction(
  node: Backend,
  limits: Limits,
  items: readonly Transfer[],
  context: CallContext,
): Promise<Reply> {
  const dryRunItems = { accounts: [], transfers: items };
  const answer = await dryRun(node.ledger, limits, dryRunItems, { level: 'LINEARIZABLE' }, context);
  const [transaction] = answer.groups;
  const deciding = transaction && answer.transfers[decidingMember(transaction, answer.transfers)];
  if (transaction === undefined || deciding === undefined) throw new Error('The transfers do not form a transaction.');
  const { name: result, message } = infoOf(deciding);
  const replayed = !(deciding instanceof ItemError) && deciding.replayed;
  return ok({
    id: transaction.id,
    dry_run: true,
    result,
    message,
    replayed,
    transfers: answer.transfers.map((outcome, i) => dryRunTransferJson(items[i]?.id ?? '', outcome)),
    balances: answer.balances.map(namedBalanceJson),
    ...answer.position,
  });
}

/** Amounts are null if the transfer was refused before its ledger was known. */
function dryRunTransferJson(id: string, outcome: OutcomeRow | ItemError): object {
  const { name: result, message } = infoOf(outcome);
  const known = outcome instanceof ItemError || outcome.ledgerNumber === 0 ? undefined : outcome;
  return {
    request_id: id,
    result,
    message,
    amount_moved: known === undefined ? null : formatMinor(known.amountMoved, known.scale),
    amount_held: known === undefined ? null : formatMinor(known.effect === 'held' ? known.amount : 0n, known.scale),
  };
}
