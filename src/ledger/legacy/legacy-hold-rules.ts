import { HoldRules } from '../rules/hold-rules';
import { type TransferPlan } from '../rules/transfer-plan';
import { TransferExtras } from '../tables/transfer-extras';

/** The rules for holds in versions 1 to 4. */
export class LegacyHoldRules extends HoldRules {
  private readonly extras = new TransferExtras();

  /** A cross-partition hold must be resolved in both partitions, so only a cross-partition transfer can change it. */
  protected override mayChange(row: number, plan: TransferPlan): boolean {
    const isCrossPartition = this.tables.transfers.readExtras(row, this.extras).crossTransferStart >= 0;
    return isCrossPartition === (plan.remote !== undefined);
  }

  /**
   * Creates the hold entry for a pending cross-partition transfer. The transfer's amount is already in the pending
   * totals.
   */
  createFromReservation(row: number, timeout: number, plan: TransferPlan, time: number): void {
    const expiresAt = timeout === 0 ? 0 : time + timeout * 1000;
    plan.hold = this.tables.holds.add(row, plan.debit, plan.credit, plan.moved, expiresAt);
    this.tables.queueExpiry(plan.hold);
  }
}
