import { immediateConditions } from '../commands/conditions';
import { ResultCode } from '../commands/result-codes';
import { type TransferFields } from '../codecs/transfer-fields';
import { toBigInt128 } from '../codecs/words';
import { type Side } from '../rules/transfer-rules';
import { findClaim } from '../tables/claim-rows';
import { type OpenCrossTransfer } from '../tables/cross-transfer-table';
import { type Tables } from '../tables/tables';
import { type TransferPlan } from '../rules/transfer-plan';
import { COORDINATOR_VERSION, PARTITION_GUARANTEES_VERSION } from '../commands/versions';

/**
 * Finds the transfers that a partition cannot decide yet. A transfer has to wait if the partition has given the
 * transfer's id to another partition, or if the result depends on how a cross-partition transfer ends. Such a transfer
 * gets PARTITION_UNAVAILABLE, which changes nothing and leaves the id free. The node that received the call then
 * submits the transfer again. A ledger with one partition has no claims and no transfers in flight, so its transfers
 * never wait.
 */
export class WaitingRules {
  /** Whether a transfer of the current chunk has to wait. */
  isBlocking = false;
  /**
   * The accounts of the transfers that have to wait. Later transfers on these accounts wait too, so that the transfers
   * of a call stay in order.
   */
  private readonly blockedAccounts = new Set<number>();
  private blocksAll = false;

  constructor(private readonly tables: Tables) {}

  /** Forgets which transfers have to wait. Call this when the records of another call begin. */
  reset(): void {
    if (!this.isBlocking) return;
    this.isBlocking = this.blocksAll = false;
    this.blockedAccounts.clear();
  }

  /** Makes the transfer wait, and returns its result. */
  postpone(fields: TransferFields, debit: number, credit: number): ResultCode {
    this.isBlocking = true;
    // If this transfer belongs to a transaction or refers to another transfer, any account may be involved.
    this.blocksAll ||= fields.transactionSize > 0 || fields.hasReference;
    for (const handle of [debit, credit]) if (handle !== 0) this.blockedAccounts.add(handle);
    return ResultCode.PARTITION_UNAVAILABLE;
  }

  /** Postpones a split or a proposal, together with all later records of the same call. */
  postponeAll(): ResultCode {
    this.isBlocking = this.blocksAll = true;
    return ResultCode.PARTITION_UNAVAILABLE;
  }

  /**
   * Returns the amount that the account would get back if each of its transfers in flight failed or voided its hold.
   */
  heldInFlight(handle: number): bigint {
    let sum = 0n;
    for (const transfer of this.tables.crossTransfers.outgoingHolds.of(handle).keys())
      sum += this.amountAtStake(transfer);
    return sum;
  }

  /** Returns the most that the end of a transfer in flight can release. */
  private amountAtStake({ hold, kind, moved }: OpenCrossTransfer): bigint {
    return hold === 0 || kind === 'increase' ? moved : this.tables.holds.amount(hold);
  }

  /**
   * Whether the account has a minimum balance and is both credited and debited by one transaction in flight. The amount
   * on hold is then larger than what the transaction will take from the account in the end.
   */
  isPassingMoneyOn(handle: number): boolean {
    const { accounts, crossTransfers, limits } = this.tables;
    const minimum = limits.minimum(accounts.limitsOf(handle));
    if (!accounts.hasHolds(handle) || minimum === undefined) return false;
    // The money may also come from a post or void, for which nothing is reserved.
    if (accounts.creditsPosted(handle) - accounts.debitsPosted(handle) - accounts.debitsPending(handle) < minimum)
      return true;
    const payingTransactions = new Set(crossTransfers.incomingReservations.of(handle).values());
    return (
      payingTransactions.size > 0 &&
      [...crossTransfers.outgoingHolds.of(handle).values()].some((id) => id !== '' && payingTransactions.has(id))
    );
  }

  /** Whether a transfer in flight is changing the hold that was created by the transfer in `row`. `row` may be -1. */
  isHoldChanging(row: number): boolean {
    const { crossTransfers, holds, transfers } = this.tables;
    const hold = row < 0 ? 0 : transfers.hold(row);
    if (hold === 0) return false;
    for (const open of crossTransfers.outgoingHolds.of(holds.debit(hold)).keys()) if (open.hold === hold) return true;
    return false;
  }

  /** Whether the transfer may depend on an earlier transfer in the same call that has to wait. */
  followsWaitingTransfer(fields: TransferFields, debit: number, credit: number): boolean {
    if (!this.isBlocking) return false;
    return this.blocksAll || fields.hasReference || this.blockedAccounts.has(debit) || this.blockedAccounts.has(credit);
  }

  /** Whether this partition has given the id of the transfer, or of its transaction, to another partition. */
  isClaimedElsewhere(fields: TransferFields, isTransaction: boolean): boolean {
    const id = isTransaction ? fields.group : fields.id;
    return this.isActive && findClaim(this.tables.transfers, id, isTransaction)?.isElsewhere === true;
  }

  /** Whether a transfer's result or amount could change once the transfers in flight have ended. */
  dependsOnTransfersInFlight(
    result: ResultCode,
    fields: TransferFields,
    plan: TransferPlan,
    allowances: Readonly<Record<Side, bigint>>,
  ): boolean {
    if (plan.hold !== 0 && this.isActive && this.tables.crossTransfers.isLocked(plan.hold)) return true;
    if (result === ResultCode.OK) return plan.isBalancing && this.isCappedByTemporaryHold(fields, plan);
    if (result === ResultCode.INSUFFICIENT_FUNDS) {
      const amount = plan.isBalancing ? 1n : toBigInt128(plan.moved, 0);
      return this.couldDebit(plan.debit, amount - allowances.debit, fields.transactionId);
    }
    if (result === ResultCode.EXCEEDS_MAX_BALANCE) {
      return this.couldCredit(plan.credit, toBigInt128(plan.moved, 0) - allowances.credit, fields.transactionId);
    }
    return false;
  }

  /**
   * Whether the account could receive the amount if the transfers in flight ended in the most favourable way.
   * @param transaction the id of the credit's own transaction, or empty if there is none. The transfers of that
   * transaction are ignored, because a transaction must not wait for itself.
   */
  couldCredit(handle: number, amount: bigint, transaction: string): boolean {
    const { accounts, limits } = this.tables;
    if (handle === 0 || !this.isActive || !accounts.hasHolds(handle)) return false;
    const maximum = limits.maximum(accounts.limitsOf(handle)) ?? 0n;
    const balance = accounts.creditsPosted(handle) + accounts.creditsPending(handle) - accounts.debitsPosted(handle);
    return sumReaches(this.amountsInFlight(handle, transaction), balance + amount - maximum);
  }

  /**
   * Whether the transfer has a version condition that may or may not hold, depending on how the transfers in flight
   * end. Each of them has added at most one to the version of its account, which is taken back if the transfer is
   * refused.
   */
  hasVersionInDoubt(fields: TransferFields): boolean {
    const { accounts } = this.tables;
    if (!this.isActive) return false;
    return immediateConditions(fields.conditions).some(({ account, test, value }) => {
      const handle = test === 'version' ? accounts.findText(account) : 0;
      if (handle === 0 || !accounts.hasHolds(handle)) return false;
      const inFlight = [...this.amountsInFlight(handle, fields.transactionId)].length;
      const distance = accounts.version(handle) - Number(value);
      return inFlight > 0 && distance >= 0 && distance <= inFlight;
    });
  }

  private couldDebit(handle: number, amount: bigint, transaction: string): boolean {
    const { accounts, limits } = this.tables;
    if (handle === 0 || !this.isActive || !accounts.hasHolds(handle)) return false;
    const minimum = limits.minimum(accounts.limitsOf(handle)) ?? 0n;
    const balance = accounts.creditsPosted(handle) - accounts.debitsPosted(handle) - accounts.debitsPending(handle);
    return sumReaches(this.amountsInFlight(handle, transaction), minimum - (balance - amount));
  }

  private isCappedByTemporaryHold(fields: TransferFields, { debit, amount, moved }: TransferPlan): boolean {
    const outgoing = this.tables.crossTransfers.outgoingHolds.of(debit);
    if (outgoing.size === 0 || !this.isActive || toBigInt128(moved, 0) === toBigInt128(amount, 0)) return false;
    const ownTransactionId = fields.transactionId;
    for (const transaction of outgoing.values())
      if (ownTransactionId === '' || transaction !== ownTransactionId) return true;
    return false;
  }

  /**
   * Yields the amount of each transfer in flight that may still change what the account can pay or receive. Skips the
   * transfers of `ownTransaction`.
   */
  private *amountsInFlight(handle: number, ownTransaction: string): Generator<bigint> {
    const { crossTransfers } = this.tables;
    for (const [transfer, transaction] of crossTransfers.outgoingHolds.of(handle)) {
      if (ownTransaction === '' || transaction !== ownTransaction) yield this.amountAtStake(transfer);
    }
    for (const [{ amount }, transaction] of crossTransfers.incomingReservations.of(handle)) {
      if (ownTransaction === '' || transaction !== ownTransaction) yield amount;
    }
  }

  /** From version 5 on, the older rules finish what they have started and answer retries, but accept nothing new. */
  get isRetired(): boolean {
    return this.tables.rulesVersion >= COORDINATOR_VERSION;
  }

  /** Whether transfers can be postponed. A dry run cannot wait, so it decides on the current state. */
  get isActive(): boolean {
    return this.tables.rulesVersion >= PARTITION_GUARANTEES_VERSION && !this.tables.isDryRun;
  }
}

function sumReaches(amounts: Iterable<bigint>, needed: bigint): boolean {
  let sum = 0n;
  for (const amount of amounts) {
    sum += amount;
    if (sum >= needed) return true;
  }
  return false;
}

/** Returns the canonical id of the transfer's transaction, or an empty string if it has none. */
export function transactionIdOf(fields: TransferFields): string {
  return fields.transactionId;
}
