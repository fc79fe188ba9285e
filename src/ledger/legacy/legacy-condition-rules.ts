import { type Condition, type ConditionTest, immediateConditions } from '../commands/conditions';
import { type ResultCode } from '../commands/result-codes';
import { type TransferFields } from '../codecs/transfer-fields';
import { ConditionRules } from '../rules/condition-rules';
import { type TransferPlan } from '../rules/transfer-plan';
import { movesMoney } from '../tables/cross-transfer-table';

/** The rules for conditions in version 4. */
export class LegacyConditionRules extends ConditionRules {
  /** The id of the transaction that is being checked, if it spans partitions. */
  private transaction: string | undefined;

  override check(fields: TransferFields, plan: TransferPlan, result: ResultCode): ResultCode {
    this.transaction = plan.remote && fields.transactionId;
    const checked = super.check(fields, plan, result);
    this.transaction = undefined;
    return checked;
  }

  protected override conditionsOf(fields: TransferFields): readonly Condition[] {
    return immediateConditions(fields.conditions);
  }

  protected override postedBalance(handle: number, test: ConditionTest): bigint {
    const posted = super.postedBalance(handle, test);
    if (test === 'posted_gte') return posted - this.debitsInFlight(handle);
    return test === 'posted_lte' && this.transaction ? posted - this.debitsInFlight(handle, this.transaction) : posted;
  }

  /**
   * Sums the amounts that undecided cross-partition transfers are about to debit from an account. Without this sum, two
   * transfers could each pass a minimum-balance condition, although together they take the balance below the minimum.
   * @param onlyTransaction restricts the sum to the transfers of this transaction
   */
  private debitsInFlight(handle: number, onlyTransaction?: string): bigint {
    let sum = 0n;
    for (const [{ debit, kind, moved }, transaction] of this.tables.crossTransfers.outgoingHolds.of(handle)) {
      if (movesMoney(kind) && debit === handle && (onlyTransaction === undefined || transaction === onlyTransaction))
        sum += moved;
    }
    return sum;
  }
}
