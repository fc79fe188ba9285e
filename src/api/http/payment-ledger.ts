/** Chooses the ledger for a payment that does not specify one. */
import { normaliseName } from '../../ledger/commands/identifiers';
import { type Transfer } from '../../proto/ledger-v1';
import { type CallContext } from '../../service/call-context';
import { type Backend } from '../../service/backend';
import { catchUp } from '../../service/ledger/reads';

/** The ledger for requests that do not specify one, unless it can be inferred from their accounts. */
export const DEFAULT_LEDGER = 'USD';

/**
 * Returns the ledger that both accounts belong to, or otherwise the default. An account that the caller may not use in
 * this payment counts as missing, so that no error about the amount reveals its existence or its ledger.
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
  // An account never changes its ledger, so an answer from this node's state is final. The result is undefined if this
  // node may not have an account yet.
  const findLedger = (): string | undefined => {
    const ledgers = [ledgerOf('debit', from), ledgerOf('credit', to)];
    if (ledgers.includes(DEFAULT_LEDGER)) return DEFAULT_LEDGER;
    if (ledgers.includes(undefined)) return undefined;
    return ledgers[0] === ledgers[1] ? ledgers[0] : DEFAULT_LEDGER;
  };
  const foundLedger = await node.ledger.lookUp(budget.workMs, findLedger);
  if (foundLedger !== undefined) return foundLedger;
  await catchUp(node.ledger, budget);
  return (await node.ledger.lookUp(budget.workMs, findLedger)) ?? DEFAULT_LEDGER;
}
