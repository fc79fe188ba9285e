import { formatUuid } from '../commands/identifiers';
import { ResultCode } from '../commands/result-codes';
import { IdKind, type TransferFields } from '../commands/transfer-fields';
import { add128, compare128, fromBigInt128 } from '../commands/words';
import { findIncomingTransfer } from '../tables/incoming-transfer';
import { type Tables } from '../tables/tables';
import { type TransferPlan } from './transfer-plan';

/**
 * A reversal moves money from a transfer's payee back to its payer. A transfer can have several reversals, as long as
 * their total does not exceed the amount that the transfer moved. In all other respects a reversal is an ordinary
 * transfer, so a closed account or a limit can cause a refusal.
 */
export class ReversalRules {
  private readonly moved = new Uint32Array(4);
  private readonly sum = new Uint32Array(4);

  constructor(private readonly tables: Tables) {}

  /**
   * Rule 4: finds the transfer to reverse and puts its accounts and the amount into the plan.
   * @param remote set for a cross-partition reversal. `reversed` is the start offset of the transfer to reverse.
   */
  check(
    fields: TransferFields,
    plan: TransferPlan,
    remote?: { readonly reversed?: number | undefined; readonly isHere?: boolean | undefined },
  ): ResultCode {
    const { accounts, ledgers, transfers } = this.tables;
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
    const moved = transfers.moved(row);
    if (moved === 0n) return ResultCode.REVERSED_TRANSFER_NOT_POSTED;
    const debit = transfers.credit(row);
    const { nameStart, nameLength } = fields.credit;
    if (isThroughTransit && accounts.findName(fields.source, nameStart, nameLength) !== transfers.debit(row))
      return ResultCode.REVERSED_TRANSFER_HAS_DIFFERENT_ACCOUNTS;
    const accountResult = plan.inheritAccounts(
      debit,
      isThroughTransit ? plan.credit : transfers.debit(row),
      ledgers.byNumber(accounts.ledgerOf(debit)),
      ResultCode.REVERSED_TRANSFER_HAS_DIFFERENT_ACCOUNTS,
    );
    if (accountResult !== ResultCode.OK) return accountResult;
    fromBigInt128(this.moved, 0, moved);
    const amountResult = plan.readAmount(fields, this.moved);
    if (amountResult !== ResultCode.OK) return amountResult;
    return this.checkReversedTotal(row, plan);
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

  /** Checks that this reversal and all earlier ones together do not exceed the amount that the transfer moved. */
  private checkReversedTotal(row: number, plan: TransferPlan): ResultCode {
    const { crossTransfers, reversals } = this.tables;
    const entry = reversals.find(row);
    plan.reversed = plan.referenced = row;
    // Undecided cross-partition reversals count as well.
    fromBigInt128(this.sum, 0, crossTransfers.undecidedReversalTotal(row));
    add128(this.sum, 0, plan.amount, 0);
    if (entry >= 0) {
      plan.previousReversal = reversals.newest(entry) + 1;
      reversals.addSum(entry, this.sum);
    }
    const exceedsOriginal = compare128(this.sum, 0, this.moved, 0) > 0;
    return exceedsOriginal ? ResultCode.REVERSED_TRANSFER_AMOUNT_EXCEEDED : ResultCode.OK;
  }
}
