import { ResultCode } from '../commands/result-codes';
import { isCrossTransactionId } from '../tables/id-kinds';
import { type ApplyContext } from '../rules/apply-context';
import { TransactionRules } from '../rules/transaction-rules';
import { type LegacyTransferRules } from './legacy-transfer-rules';
import { transactionIdOf } from './waiting-rules';

/** The rules for transactions in versions 1 to 4. */
export class LegacyTransactionRules extends TransactionRules<LegacyTransferRules> {
  protected override execute(size: number, digest: Uint32Array, context: ApplyContext): void {
    const { rules, tables } = this;
    const fields = this.member(0);
    const { crossTransfers } = tables;
    const isInFlight =
      crossTransfers.oldest !== undefined &&
      rules.waiting.isActive &&
      crossTransfers.hasUndecidedTransaction(transactionIdOf(fields));
    if (isCrossTransactionId(tables, fields.group))
      this.refuseAll(size, ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS, context);
    else if (isInFlight || rules.waiting.isClaimedElsewhere(fields, true))
      this.refuseAll(size, rules.waiting.postpone(fields, 0, 0), context);
    else super.execute(size, digest, context);
  }
}
