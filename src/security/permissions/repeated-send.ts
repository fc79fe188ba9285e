import { NodeError } from '../../errors/node-error';
import { type LedgerReader } from '../../ledger/reader';
import { type SplitRequest } from '../../ledger/splits/split';
import { NO_PARTS } from '../../ledger/transfer-parts';
import { type Grants } from './permissions';

/**
 * Whether a transaction has used the send's id, so that the send moves no money. That transaction may be another tenant's,
 * so its result must not matter here. The send must name a source of the caller, because a copy of another tenant's
 * request would otherwise get that tenant's answer.
 */
export function mayRepeatOwnSend({ id, ledger, order }: SplitRequest, grants: Grants, reader: LedgerReader): boolean {
  const isOwn = (name: string): boolean => {
    const account = reader.account(name);
    return account?.ledger.code === ledger && grants.allowsAccount('debit', account);
  };
  if (order.action !== 'send' || !order.sources.some(({ account }) => isOwn(account))) return false;
  try {
    return reader.transactionById(id, NO_PARTS) !== undefined;
  } catch (error) {
    if (error instanceof NodeError && error.reason === 'ID_AMBIGUOUS') return false;
    throw error;
  }
}
