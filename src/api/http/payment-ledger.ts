/** Chooses the ledger for a payment that does not specify one. */
import { normaliseName } from '../../ledger/commands/identifiers';
import { type Transfer } from '../../proto/generated/ledger-v1';
import { type CallContext } from '../../service/call-context';
import { type Backend } from '../../service/backend';
import { catchUp } from '../../service/ledger/reads';
import { remainingWorkMs } from '../../service/deadline';

/** The ledger that is used if a request names no ledger and none can be inferred from the request's accounts. */
export const DEFAULT_LEDGER = 'USD';

/**
 * Returns the ledger that both accounts belong to, or otherwise the default ledger. An account that the caller may not
 * use in this payment is treated as missing. Otherwise an error about the amount could reveal that the account exists,
 * or which ledger it is in.
 */
export async function ledgerOfAccounts(node: Backend, item: Transfer, context: CallContext): Promise<string> {
  const { access, budget } = context;
  const from = normaliseName(item.debit_account);
  const to = normaliseName(item.credit_account);
  if (from === undefined || to === undefined) return DEFAULT_LEDGER;
  const ledgerOf = (side: 'debit' | 'credit', name: string): string | undefined => {
    const account = node.ledger.reader.account(name);
    return account && access.grants.allowsAccount(side, account) ? account.ledger.code : undefined;
  };
  // An account never changes its ledger, so this node's state is enough if it has both accounts. Returns undefined if
  // an account may exist but has not reached this node yet.
  const findLedger = (): string | undefined => {
    const ledgers = [ledgerOf('debit', from), ledgerOf('credit', to)];
    if (ledgers.includes(DEFAULT_LEDGER)) return DEFAULT_LEDGER;
    if (ledgers.includes(undefined)) return undefined;
    return ledgers[0] === ledgers[1] ? ledgers[0] : DEFAULT_LEDGER;
  };
  const foundLedger = await node.ledger.lookUp(remainingWorkMs(budget), findLedger);
  if (foundLedger !== undefined) return foundLedger;
  await catchUp(node.ledger, budget);
  return (await node.ledger.lookUp(remainingWorkMs(budget), findLedger)) ?? DEFAULT_LEDGER;
}
