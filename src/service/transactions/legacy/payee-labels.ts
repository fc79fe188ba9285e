import { type LabelTransferCommand } from '../../../ledger/commands/commands';
import { ResultCode, resultInfo } from '../../../ledger/commands/result-codes';
import { type TransferView } from '../../../ledger/reader';
import { NO_PARTS } from '../../../ledger/transfer-parts';
import { type Ledger } from '../../../partitions/ledger';
import { errorForResult } from '../../errors';
import { hasCoordinator } from '../../ledger/require-rules';

/**
 * Returns the command that labels the payee's copy of a cross-partition transfer, or an empty list for other transfers.
 * The payee's partition keeps that copy for statements and reversals.
 */
export function payeeLabelCommands(
  ledger: Ledger,
  transfer: TransferView,
  command: LabelTransferCommand,
): LabelTransferCommand[] {
  const { crossTransfer, debitAccount, id, result } = transfer;
  // From rules version 5 on, the coordinator changes both copies.
  if (hasCoordinator(ledger) || crossTransfer === undefined || result !== ResultCode.OK) return [];
  const origin = { partition: ledger.partitionOf(debitAccount), start: crossTransfer.start };
  const arrivedTransfer = ledger
    .readerOf(crossTransfer.partition)
    .incomingTransfer(origin.partition, origin.start, id, NO_PARTS);
  if (arrivedTransfer === undefined) throw errorForResult(resultInfo(ResultCode.TRANSFER_UNDER_WAY));
  return [{ ...command, offset: arrivedTransfer.offset, origin }];
}
