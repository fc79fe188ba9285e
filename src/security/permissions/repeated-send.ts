import { NodeError } from '../../errors/node-error';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type LedgerReader } from '../../ledger/reader';
import { type SplitRequest } from '../../ledger/splits/split';
import { NO_PARTS } from '../../ledger/transfer-parts';

/**
 * Whether a transaction with the request's id has made transfers, all in the request's ledger. The request then moves no
 * money, and its answer involves no account of another ledger.
 */
export function hasSucceededInLedger({ id, ledger }: SplitRequest, reader: LedgerReader): boolean {
  try {
    const stored = reader.transactionById(id, NO_PARTS);
    if (stored?.result !== ResultCode.OK || stored.members.length === 0) return false;
    return stored.members.every(({ transfer }) => transfer.ledger?.code === ledger);
  } catch (error) {
    if (error instanceof NodeError && error.reason === 'ID_AMBIGUOUS') return false;
    throw error;
  }
}
