import { type LabelTransferCommand } from '../commands/commands';
import { formatId } from '../commands/identifiers';
import { ResultCode } from '../commands/result-codes';
import { type ApplyContext } from '../rules/apply-context';
import { findIncomingTransfer } from '../tables/incoming-transfer';
import { NoteKind } from '../tables/note-table';
import { type Tables } from '../tables/tables';
import { TransferExtras } from '../tables/transfer-extras';
import { changedLabels, labelsOfTransfer, storeLabels } from './stored-labels';

/**
 * Sets and deletes labels of a stored transfer. A retry changes nothing and succeeds again.
 * @returns false, without an outcome, if no transfer with this id is at the command's offset
 */
export function labelTransfer(tables: Tables, command: LabelTransferCommand, context: ApplyContext): boolean {
  const { accounts, ledgers, transfers } = tables;
  const { id, origin } = command;
  const row = origin
    ? findIncomingTransfer(transfers, origin.partition, origin.start, Buffer.from(formatId(id), 'utf8'))
    : transfers.findId(id);
  if (row < 0 || transfers.offset(row) !== command.offset) return false;
  const labelsBefore = labelsOfTransfer(tables, row, transfers.readExtras(row, new TransferExtras()));
  const labelsAfter = changedLabels(labelsBefore, command.change);
  if (labelsAfter !== undefined) storeLabels(tables, NoteKind.TRANSFER_LABELS, row, labelsBefore, labelsAfter);
  const [debit, credit] = [transfers.debit(row), transfers.credit(row)];
  const ledger = debit === 0 ? undefined : ledgers.byNumber(accounts.ledgerOf(debit));
  context.write(labelsAfter === undefined ? ResultCode.LABELS_TOO_LARGE : ResultCode.OK, 0, debit, credit, ledger);
  return true;
}
