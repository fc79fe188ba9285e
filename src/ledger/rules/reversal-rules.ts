import { ResultCode } from '../commands/result-codes';
import { type TransferFields } from '../codecs/transfer-fields';
import { fromBigInt128, toBigInt128 } from '../codecs/words';
import { type Tables } from '../tables/tables';
import { type TransferPlan } from './transfer-plan';

/**
 * A reversal moves money from a transfer's payee back to its payer. A transfer can have several reversals, as long as
 * their total does not exceed the amount that the transfer moved. In all other respects a reversal is an ordinary
 * transfer, so a closed account or a limit can cause a refusal.
 */
export class ReversalRules {
  private readonly moved = new Uint32Array(4);

  constructor(protected readonly tables: Tables) {}

  /** Rule 4: finds the transfer to reverse and puts its accounts and the amount into the plan. */
  check(fields: TransferFields, plan: TransferPlan): ResultCode {
    const { accounts, transfers } = this.tables;
    const row = transfers.find(transfers.hashOf(fields.reverses.words, 0), fields.source, fields.reverses);
    // The transfer has arrived since the node looked for it, and a hold may delay its money. The node then plans again.
    if (row < 0 || (fields.isUnplanned && accounts.debitsPending(transfers.credit(row)) > 0n))
      return ResultCode.REVERSED_TRANSFER_NOT_FOUND;
    return this.checkRow(row, transfers.debit(row), fields, plan);
  }

  /** @param credit the account that gets the money back */
  protected checkRow(row: number, credit: number, fields: TransferFields, plan: TransferPlan): ResultCode {
    const { accounts, ledgers, transfers } = this.tables;
    const moved = transfers.moved(row);
    if (moved === 0n) return ResultCode.REVERSED_TRANSFER_NOT_POSTED;
    const debit = transfers.credit(row);
    const ledger = ledgers.byNumber(accounts.ledgerOf(debit));
    const accountResult = plan.inheritAccounts(
      debit,
      credit,
      ledger,
      ResultCode.REVERSED_TRANSFER_HAS_DIFFERENT_ACCOUNTS,
    );
    if (accountResult !== ResultCode.OK) return accountResult;
    fromBigInt128(this.moved, 0, moved);
    const amountResult = plan.readAmount(fields, this.moved);
    if (amountResult !== ResultCode.OK) return amountResult;
    this.link(row, plan);
    return toBigInt128(plan.amount, 0) > this.remainderOf(row)
      ? ResultCode.REVERSED_TRANSFER_AMOUNT_EXCEEDED
      : ResultCode.OK;
  }

  /** Makes the plan a reversal of the transfer in `row`. */
  link(row: number, plan: TransferPlan): void {
    plan.reversed = plan.referenced = row;
    plan.previousReversal = this.tables.reversals.newest(row) + 1;
  }

  /** Returns the minor units of a transfer that have not been reversed. */
  remainderOf(row: number): bigint {
    const { reversals, transfers } = this.tables;
    return transfers.moved(row) - reversals.sum(row);
  }
}
