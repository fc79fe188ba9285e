/** Chooses the ledger for a payment that does not specify one. */
import { normaliseName } from '../../ledger/commands/identifiers';
import { type Transfer } from '../../proto/generated/ledger-v1';
import { type CallContext } from '../../service/call-context';
import { type Backend } from '../../service/backend';
import { catchUp } from '../../service/ledger/reads';
import { remainingWorkMs } from '../../service/deadline';

/** The ledger that is used if a request names no ledger and none can be inferred from the request's accounts. */
export const DEFAULT_LEDGER = 'USD';

export interface PaymentLedger {
  /** The ledger whose scale the amount must fit. */
  readonly code: string;
  /** Whether the logged transfer names the ledger. Only such a transfer can open an account. */
  readonly isNamed: boolean;
}

const DEFAULT_CHOICE: PaymentLedger = { code: DEFAULT_LEDGER, isNamed: true };

/**
 * Returns the ledger of the accounts that exist, or the default ledger if they give none or several. Outside the default
 * ledger, a payment opens an account only if the caller names the ledger.
 *
 * An account that the caller may not use in this payment is treated as missing. Otherwise an error about the amount
 * could reveal that the account exists, or which ledger it is in.
 */
export async function ledgerOfAccounts(node: Backend, item: Transfer, context: CallContext): Promise<PaymentLedger> {
  const { access, budget } = context;
  const from = normaliseName(item.debit_account);
  const to = normaliseName(item.credit_account);
  if (from === undefined || to === undefined) return DEFAULT_CHOICE;
  const ledgerOf = (side: 'debit' | 'credit', name: string): string | undefined => {
    const account = node.ledger.reader.account(name);
    return account && access.grants.allowsAccount(side, account) ? account.ledger.code : undefined;
  };
  const findLedgers = (): (string | undefined)[] => [ledgerOf('debit', from), ledgerOf('credit', to)];
  let ledgers = await node.ledger.lookUp(remainingWorkMs(budget), findLedgers);
  // An account never changes its ledger, so this node's state is enough unless an account has yet to reach it.
  if (ledgers.includes(undefined) && !ledgers.includes(DEFAULT_LEDGER)) {
    await catchUp(node.ledger, budget);
    ledgers = await node.ledger.lookUp(remainingWorkMs(budget), findLedgers);
  }
  const code = ledgers[0] ?? ledgers[1];
  if (code === undefined || code === DEFAULT_LEDGER) return DEFAULT_CHOICE;
  if (ledgers.includes(undefined)) return { code, isNamed: false };
  return ledgers[0] === ledgers[1] ? { code, isNamed: true } : DEFAULT_CHOICE;
}
