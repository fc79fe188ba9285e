import { formatUuid } from '../commands/identifiers';
import { ResultCode } from '../commands/result-codes';
import { IdKind, type TransferFields } from '../codecs/transfer-fields';
import { ReversalRules } from '../rules/reversal-rules';
import { type TransferPlan } from '../rules/transfer-plan';
import { findIncomingTransfer } from '../tables/incoming-transfer';

/** The rules for reversals in versions 1 to 4. */
export class LegacyReversalRules extends ReversalRules {
  /**
   * Rule 4: finds the transfer to reverse and puts its accounts and the amount into the plan.
   * @param remote set for a cross-partition reversal. `reversed` is the start offset of the transfer to reverse.
   */
  override check(
    fields: TransferFields,
    plan: TransferPlan,
    remote?: { readonly reversed?: number | undefined; readonly isHere?: boolean | undefined },
  ): ResultCode {
    const { accounts, transfers } = this.tables;
    const isLocal = remote?.reversed === undefined || plan.remote === undefined;
    const incomingRow = isLocal ? -1 : this.findIncoming(fields, plan.remote?.partition ?? 0, remote.reversed);
    const localRow =
      isLocal || (incomingRow < 0 && remote.isHere === true)
        ? transfers.find(transfers.hashOf(fields.reverses.words, 0), fields.source, fields.reverses)
        : -1;
    // In a transaction that spans partitions, even a transfer within this partition is reversed through the in-transit
    // account.
    const isThroughTransit = !isLocal && localRow >= 0;
    const row =
      isThroughTransit && accounts.isInTransit(transfers.credit(localRow)) ? -1 : Math.max(incomingRow, localRow);
    if (row < 0) return ResultCode.REVERSED_TRANSFER_NOT_FOUND;
    if (transfers.moved(row) === 0n) return ResultCode.REVERSED_TRANSFER_NOT_POSTED;

    const { nameStart, nameLength } = fields.credit;
    if (isThroughTransit && accounts.findName(fields.source, nameStart, nameLength) !== transfers.debit(row))
      return ResultCode.REVERSED_TRANSFER_HAS_DIFFERENT_ACCOUNTS;
    return this.checkRow(row, isThroughTransit ? plan.credit : transfers.debit(row), fields, plan);
  }

  /**
   * Returns the row of the reversed transfer if that transfer was just stored by the same transaction as the reversal.
   * Otherwise returns -1.
   */
  findOwn(fields: TransferFields, from: number, start: number): number {
    const { transfers } = this.tables;
    const { reverses, source } = fields;
    if (!fields.isIdValid(reverses)) return -1;
    const incomingRow = this.findIncoming(fields, from, start);
    return incomingRow >= 0 ? incomingRow : transfers.find(transfers.hashOf(reverses.words, 0), source, reverses);
  }

  private findIncoming({ source, reverses }: TransferFields, from: number, start: number): number {
    const { transfers } = this.tables;
    const { kind, textStart, textLength, words } = reverses;
    const isText = kind === IdKind.TEXT;
    const id = isText
      ? source.subarray(textStart, textStart + textLength)
      : Buffer.from(formatUuid(Buffer.from(words.slice().buffer)), 'utf8');
    return findIncomingTransfer(transfers, from, start, id);
  }

  /** Undecided cross-partition reversals count as well. */
  override remainderOf(row: number): bigint {
    return super.remainderOf(row) - this.tables.crossTransfers.undecidedReversalTotal(row);
  }
}
