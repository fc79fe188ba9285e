/**
 * A partition stores only the name of an account in another partition. After a refusal, that name may have been free,
 * and anyone may have opened it since. Such an account is no party to the transfer, and gives no right to read it.
 */
import { ResultCode } from '../ledger/commands/result-codes';
import { type AccountView } from '../ledger/reader';

export interface TransferDecision {
  readonly result: ResultCode | undefined;
  readonly timestamp: number;
  /** The code of the transfer's ledger, or empty if it has none. */
  readonly ledger: string;
}

type Results = ReadonlySet<ResultCode | undefined>;

/** Result codes that apply to a whole transaction. An outcome with such a code names no accounts and no ledger. */
export const TRANSACTION_LEVEL_RESULTS: Results = new Set([
  ResultCode.LINKED_TRANSFER_FAILED,
  ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS,
]);
const RESULTS_WITH_PAYEE_IN_ANY_LEDGER: Results = new Set([
  ResultCode.DEBIT_ACCOUNT_NOT_FOUND,
  ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER,
]);
const NOT_FOUND = { debit: ResultCode.DEBIT_ACCOUNT_NOT_FOUND, credit: ResultCode.CREDIT_ACCOUNT_NOT_FOUND } as const;

/**
 * Returns the handle of one side of a transfer, or 0 if that side had no account when the transfer was decided.
 * @param account the account that has the side's name now
 */
export function handleOfParty(
  account: AccountView | undefined,
  side: 'debit' | 'credit',
  { result, timestamp, ledger }: TransferDecision,
): number {
  if (account === undefined) return 0;
  if (result === ResultCode.OK || result === ResultCode.TRANSFER_UNDER_WAY) return account.handle;
  if (account.isProvisional || account.openedAt > timestamp || TRANSACTION_LEVEL_RESULTS.has(result)) return 0;
  // The clocks of two partitions can differ, so the result has to fit the account as well.
  if (result === NOT_FOUND[side]) return 0;
  const isForeignPayee = side === 'credit' && ledger !== '' && ledger !== account.ledger.code;
  return isForeignPayee && !RESULTS_WITH_PAYEE_IN_ANY_LEDGER.has(result) ? 0 : account.handle;
}
