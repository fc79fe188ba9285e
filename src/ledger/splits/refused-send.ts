/** A send that is refused as a whole creates no transfer, but the history still shows it as one refused transfer. */
import { type TransferCommand } from '../commands/commands';
import { ResultCode } from '../commands/result-codes';
import { type ApplyContext } from '../rules/apply-context';
import { type Tables } from '../tables/tables';
import { legTransfer, type Send, sendLegSelector, type SplitRequest } from './split';

/**
 * Whether a refused send appears in the history. A postponed send does not appear, because the send is submitted again
 * and only the final result matters.
 */
function isRefusalListed({ listsRefusal }: SplitRequest, result: ResultCode): boolean {
  return listsRefusal === true && result !== ResultCode.OK && result !== ResultCode.PARTITION_UNAVAILABLE;
}

/**
 * Returns the name of a send's payee. Returns an empty name if there are several payees, because a payee who gets only
 * a share must not learn the total.
 */
function payeeOf({ destinations: [first, second] }: Send): string {
  return second === undefined ? (first?.account ?? '') : '';
}

/**
 * Writes the outcome of a split without legs. If the refusal is shown in the history, the outcome names the accounts,
 * so that the refusal appears in those accounts' statements.
 */
export function writeOutcomeWithoutLegs(
  tables: Tables,
  request: SplitRequest,
  result: ResultCode,
  context: ApplyContext,
): void {
  const { order } = request;
  if (order.action !== 'send' || !isRefusalListed(request, result)) return context.write(result, 0, 0, 0, undefined);
  const { accounts, ledgers } = tables;
  const handleOf = (name: string): number => {
    const handle = accounts.findText(name);
    return accounts.isProvisional(handle) ? 0 : handle;
  };
  const [debit, credit] = [handleOf(order.sources[0]?.account ?? ''), handleOf(payeeOf(order))];
  tables.count(result);
  context.write(result, 0, debit, credit, debit === 0 ? undefined : ledgers.byNumber(accounts.ledgerOf(debit)));
}

/**
 * Builds the transfer that represents a refused send in the history, or returns undefined if the send is not listed.
 * The transfer has the send's id, and its payer is the first source. The transfer's transaction size is 0, which
 * distinguishes this transfer from a real transfer.
 */
export function refusedSend(request: SplitRequest | undefined, result: ResultCode): TransferCommand | undefined {
  if (request?.order.action !== 'send' || !isRefusalListed(request, result)) return undefined;
  const transfer = legTransfer(
    request,
    { selector: sendLegSelector(0, 0), amount: 0n },
    { id: request.id, index: 0, size: 0 },
  );
  if (transfer.kind !== 'transfer') return undefined;
  return { ...transfer, credit: { name: payeeOf(request.order) }, amount: { text: request.amount ?? '0' } };
}
