import { minorFromText, u128FromBytes } from '../../ledger/commands/amounts';
import { type CrossTransferRequest, type StartCrossTransferCommand } from '../../ledger/commands/commands';
import { type Condition } from '../../ledger/commands/conditions';
import { mapKeyOf } from '../../ledger/commands/identifiers';
import { decodeOutcomeRow, OutcomeFlag } from '../../ledger/records/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type CrossTransferKind, kindOf, usesExistingHold } from '../../ledger/tables/cross-transfer-table';
import { AMOUNT_AT } from '../cross/three-step-records';
import { nameOf } from './reservations';

/** The part of a transfer that later transfers in the transaction can still post, void, adjust or reverse. */
interface Remainder {
  /**
   * The start offset of the referenced transfer, if that transfer belongs to this transaction. Otherwise, the start
   * offset of the transaction's first transfer that changed the referenced transfer.
   */
  readonly start: number;
  /** Minor units. */
  readonly available: bigint;
  /** If the hold has ended: the result that a further change would get. */
  readonly ended?: ResultCode;
  /** Whether a part has been reversed. */
  readonly isReduced?: boolean;
}

type StartFields = Pick<StartCrossTransferCommand, 'allowance' | 'available' | 'reversed' | 'payeeRefusal'>;

/**
 * Tracks what the started transfers of a multi-payer transaction will do once it is decided. The partitions apply
 * nothing before the decision. Each later step therefore has to tell its partition which amounts the earlier transfers
 * make available.
 */
export class TransactionProgress {
  /** How much more each account can pay and can receive because of the transfers so far, keyed by account name. */
  private readonly payerAllowances = new Map<string, bigint>();
  private readonly payeeAllowances = new Map<string, bigint>();
  /** How the transfers so far change the posted balance of each account, keyed by account name. */
  private readonly postedChanges = new Map<string, bigint>();
  /** What is left of each referenced transfer, keyed by that transfer's id. */
  private readonly remainders = new Map<string, Remainder>();

  /** Returns the fields of the `start` record that depend on the transfers added so far. */
  startFieldsOf(transfer: CrossTransferRequest): StartFields {
    const allowance = this.payerAllowances.get(nameOf(transfer.debit));
    const remainder = transfer.kind === 'refer' ? this.remainders.get(mapKeyOf(transfer.to)) : undefined;
    if (remainder === undefined) return { allowance };
    // A reversal without an amount asks for everything that the transfer moved.
    const exceedsRemainder = remainder.isReduced === true && transfer.amount === undefined;
    const payeeRefusal = exceedsRemainder ? ResultCode.REVERSED_TRANSFER_AMOUNT_EXCEEDED : remainder.ended;
    return {
      allowance,
      available: remainder.available,
      reversed: remainder.start,
      ...(payeeRefusal && { payeeRefusal }),
    };
  }

  /** Returns the extra amount that the payee can receive because of the transfers added so far. */
  payeeAllowanceOf({ credit }: CrossTransferRequest): bigint | undefined {
    return this.payeeAllowances.get(nameOf(credit));
  }

  /**
   * Returns the amount that the transfers added so far will add to the balance that a condition tests. Their holds have
   * already reduced the available balance.
   */
  changeFor({ account, test }: Condition): bigint {
    return (test === 'available_gte' ? this.payerAllowances : this.postedChanges).get(account) ?? 0n;
  }

  /**
   * Adds a transfer that has started. Call this once for each transfer, in order.
   * @param outcome the outcome row of its `start` record
   */
  add(transfer: CrossTransferRequest, outcome: Buffer): void {
    const [kind, amount] = [kindOf(transfer), startedAmountOf(transfer, outcome)];
    if (transfer.kind === 'refer' && kind === 'adjust') return this.addAdjustment(transfer, outcome);
    const { offset: start } = decodeOutcomeRow(outcome);
    const moved = kind === 'pending' || kind === 'void' ? 0n : amount;
    const [payer, payee] = [nameOf(transfer.debit), nameOf(transfer.credit)];
    this.postedChanges.set(payer, (this.postedChanges.get(payer) ?? 0n) - moved);
    increase(this.postedChanges, payee, moved);
    increase(this.payerAllowances, payee, moved);
    increase(this.payeeAllowances, payer, moved);
    this.remainders.set(mapKeyOf(transfer.id), { start, available: amount });
    if (transfer.kind === 'transfer') return;
    const key = mapKeyOf(transfer.to);
    const previousRemainder = this.remainders.get(key);
    if (kind === 'reversal') {
      if (previousRemainder)
        this.remainders.set(key, {
          ...previousRemainder,
          available: previousRemainder.available - amount,
          isReduced: true,
        });
      return;
    }
    const held = previousRemainder?.available ?? u128FromBytes(outcome, AMOUNT_AT);
    const staysOpen = transfer.keepRest === true && amount < held;
    const returnedAmount = (staysOpen ? amount : held) - moved;
    increase(this.payerAllowances, payer, returnedAmount);
    increase(this.payeeAllowances, payee, returnedAmount);
    const ended =
      kind === 'post' ? ResultCode.PENDING_TRANSFER_ALREADY_POSTED : ResultCode.PENDING_TRANSFER_ALREADY_VOIDED;
    const remainderFields = staysOpen ? { available: held - amount } : { available: held, ended };
    this.remainders.set(key, { start: previousRemainder?.start ?? start, ...remainderFields });
  }

  private addAdjustment(transfer: CrossTransferRequest & { readonly kind: 'refer' }, outcome: Buffer): void {
    const key = mapKeyOf(transfer.to);
    const previousRemainder = this.remainders.get(key);
    const start = previousRemainder?.start ?? decodeOutcomeRow(outcome).offset;
    const requested = requestedAmountOf(transfer, outcome);
    // An increase is on hold from its start, and makes nothing available. Its outcome has the amount that it adds.
    if (requested !== undefined && startedKindOf(transfer, outcome) === 'increase')
      return void this.remainders.set(key, { start, available: requested });
    const held = previousRemainder?.available ?? u128FromBytes(outcome, AMOUNT_AT);
    const available = requested ?? held;
    increase(this.payerAllowances, nameOf(transfer.debit), held - available);
    increase(this.payeeAllowances, nameOf(transfer.credit), held - available);
    this.remainders.set(key, { start, available });
  }
}

/** Returns the kind of a started transfer. Only the payer's partition knows whether an adjustment is an increase. */
export function startedKindOf(transfer: CrossTransferRequest, outcome: Buffer): CrossTransferKind {
  const kind = kindOf(transfer);
  return kind === 'adjust' && (outcome.readUInt16LE(2) & OutcomeFlag.HOLDS) !== 0 ? 'increase' : kind;
}

/**
 * Returns the amount that a started transfer moves, holds or releases. If a post or void specifies an amount, this
 * amount cannot be read from the outcome, which has the hold's amount instead. For an adjustment that is not an
 * increase, returns the hold's new amount, or 0 if the amount stays the same.
 */
export function startedAmountOf(transfer: CrossTransferRequest, outcome: Buffer): bigint {
  const kind = startedKindOf(transfer, outcome);
  const requested = usesExistingHold(kind) ? requestedAmountOf(transfer, outcome) : undefined;
  return requested ?? (kind === 'adjust' ? 0n : u128FromBytes(outcome, AMOUNT_AT));
}

function requestedAmountOf({ amount: requestedAmount }: CrossTransferRequest, outcome: Buffer): bigint | undefined {
  if (requestedAmount === undefined) return undefined;
  const parsed =
    'minor' in requestedAmount
      ? requestedAmount
      : minorFromText(requestedAmount.text, decodeOutcomeRow(outcome).scale, 'half_up');
  if ('minor' in parsed) return parsed.minor;
  throw new Error('A partition has started a transfer whose amount is invalid.');
}

export function changesHold(transfer: CrossTransferRequest): boolean {
  return transfer.kind === 'refer' && transfer.action !== 'reverse';
}

function increase(amounts: Map<string, bigint>, account: string, amount: bigint): void {
  if (amount > 0n) amounts.set(account, (amounts.get(account) ?? 0n) + amount);
}
