/** Chooses the ledger of a payment that names none. */
import { type NodePort } from '../../group/node-port';
import { normaliseName } from '../../ledger/commands/identifiers';
import { type Transfer } from '../../proto/ledger-v1';
import { type CallContext } from '../call-context';
import { within } from '../deadline';

/** The ledger of requests that name none, unless their accounts say otherwise. */
export const DEFAULT_LEDGER = 'USD';

/**
 * The ledger of both accounts if they exist, and otherwise the default. An account that the caller may not use in this
 * payment counts as missing, so that no error about the amount reveals its existence or its ledger.
 */
export async function ledgerOfAccounts(port: NodePort, item: Transfer, context: CallContext): Promise<string> {
  const { access, budget } = context;
  const from = normaliseName(item.debit_account);
  const to = normaliseName(item.credit_account);
  if (from === undefined || to === undefined) return DEFAULT_LEDGER;
  const ledgerOf = (deed: 'debit' | 'credit', name: string): string | undefined => {
    const account = port.ledger.account(name);
    return account && access.grants.allowsAccount(deed, account) ? account.ledger.code : undefined;
  };
  // An account never changes its ledger, so what this node knows is final. Undefined: an account may be missing here.
  const decide = (): string | undefined => {
    const ledgers = [ledgerOf('debit', from), ledgerOf('credit', to)];
    if (ledgers.includes(DEFAULT_LEDGER)) return DEFAULT_LEDGER;
    if (ledgers.includes(undefined)) return undefined;
    return ledgers[0] === ledgers[1] ? ledgers[0] : DEFAULT_LEDGER;
  };
  const known = decide();
  if (known !== undefined) return known;
  await within(port.barrier({ level: 'LINEARIZABLE' }, budget.workMs), budget.patienceMs, 'read');
  return decide() ?? DEFAULT_LEDGER;
}
