import { type LabelTransferCommand, type Command } from '../commands/commands';
import { formatId } from '../commands/identifiers';
import { OutcomeFlag } from '../records/outcome-row';
import { ResultCode } from '../commands/result-codes';
import { type ApplyContext } from '../rules/apply-context';
import { findIncomingTransfer } from '../tables/incoming-transfer';
import { NoteKind, noteKey } from '../tables/note-table';
import { type Tables } from '../tables/tables';
import { TransferExtras } from '../tables/transfer-extras';
import { changedLabels, labelsOfTransfer, storeLabels, transactionLabelsOf } from './stored-labels';
import { applyOnce } from '../rules/change-keys';
import { CONTROLS_VERSION, LABEL_TIMES_VERSION } from '../commands/versions';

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
  const extras = transfers.readExtras(row, new TransferExtras());
  const labelsBefore = labelsOfTransfer(tables, row, extras);
  const labelsAfter = changedLabels(labelsBefore, command.change);
  let hasChanged =
    labelsAfter !== undefined && storeLabels(tables, NoteKind.TRANSFER_LABELS, row, labelsBefore, labelsAfter);
  if (labelsAfter !== undefined && command.group && !origin) {
    const before = transactionLabelsOf(tables, row, extras);
    // Labels that were deleted from single transfers could otherwise add up without a limit.
    const after = changedLabels(before, command.change) ?? labelsAfter;
    if (storeLabels(tables, NoteKind.TRANSACTION_LABELS, row, before, after)) hasChanged = true;
  }
  if (hasChanged && !origin && tables.rulesVersion >= LABEL_TIMES_VERSION)
    tables.notes.add(NoteKind.LABELS_CHANGED_AT, noteKey(row), Buffer.from(String(context.time)));
  const [debit, credit] = [transfers.debit(row), transfers.credit(row)];
  const ledger = debit === 0 ? undefined : ledgers.byNumber(accounts.ledgerOf(debit));
  context.write(labelsAfter === undefined ? ResultCode.LABELS_TOO_LARGE : ResultCode.OK, 0, debit, credit, ledger);
  if (labelsAfter && !hasChanged && tables.rulesVersion >= CONTROLS_VERSION) context.addFlags(OutcomeFlag.UNCHANGED);
  return true;
}

/**
 * Changes the labels of all transfers of a transaction, or of none.
 * @returns false, without an outcome, if the records are malformed
 */
export function labelTransaction(tables: Tables, commands: readonly Command[], context: ApplyContext): boolean {
  const savepoint = tables.begin();
  for (const [i, command] of commands.entries()) {
    const isMember =
      command.kind === 'label_transfer' && command.group?.index === i && command.group.size === commands.length;
    const isValid = isMember && applyOnce(tables, command, context, () => labelTransfer(tables, command, context));
    const { result } = context;
    context.nextRecord();
    if (isValid && result === ResultCode.OK) continue;
    tables.rollBack(savepoint);
    context.rewind(i + 1);
    for (let other = 0; isValid && other < commands.length; other++) {
      context.writeResult(other === i ? result : ResultCode.LINKED_TRANSFER_FAILED);
      context.nextRecord();
    }
    return isValid;
  }
  tables.commit(savepoint);
  return true;
}
