/**
 * Computes account totals after each record of a batch by working backwards from the state after the batch. That way
 * nothing has to be kept from one batch to the next.
 */
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { type LedgerReader } from '../../ledger/reader';
import { ResultCode } from '../../ledger/commands/result-codes';

/** The totals of one account, in minor units. */
export interface SideTotals {
  readonly scale: number;
  readonly debits: bigint;
  readonly credits: bigint;
  readonly debitsPending: bigint;
  readonly creditsPending: bigint;
}

/**
 * Whether a record changed balances. The steps of cross-partition transfers are special. A step can hold or release an
 * amount even if its result is not a success. A step that only confirms a hold changes nothing.
 */
export function changesBalances({ amount, effect, result }: OutcomeRow, isStep: boolean): boolean {
  return effect !== 'none' || (result === ResultCode.OK && !(isStep && amount === 0n));
}

/** Returns the amount that a record released from a hold. */
export function releasedAmount({ amount, effect, hold }: OutcomeRow, reader: LedgerReader): bigint {
  if (effect === 'none' || effect === 'held') return 0n;
  return effect === 'posted_part' ? (reader.hold(hold)?.amount ?? 0n) : amount;
}

export class BackwardTotals {
  private readonly cachedTotals = new Map<number, SideTotals>();

  /** @param reader the ledger state after the batch */
  constructor(private readonly reader: LedgerReader) {}

  /** Returns an account's totals after the current record, or undefined if there is no such account. */
  of(handle: number): SideTotals | undefined {
    const cachedTotals = this.cachedTotals.get(handle);
    if (cachedTotals) return cachedTotals;
    const account = this.reader.accountByHandle(handle);
    const balance = this.reader.balance(handle);
    if (account === undefined || balance === undefined) return undefined;
    const { creditsPending, creditsPosted: credits, debitsPending, debitsPosted: debits } = balance;
    const totals = { scale: account.ledger.scale, debits, credits, debitsPending, creditsPending };
    this.cachedTotals.set(handle, totals);
    return totals;
  }

  /** Undoes the current record, which must have changed balances. The previous record becomes the current one. */
  undo(outcome: OutcomeRow): void {
    const { amount, amountMoved, creditHandle, debitHandle, effect } = outcome;
    const pending = (effect === 'held' ? amount : 0n) - releasedAmount(outcome, this.reader);
    const payer = this.of(debitHandle);
    if (payer) {
      const { debits, debitsPending } = payer;
      this.cachedTotals.set(debitHandle, {
        ...payer,
        debits: debits - amountMoved,
        debitsPending: debitsPending - pending,
      });
    }
    const payee = this.of(creditHandle);
    if (payee) {
      const { credits, creditsPending } = payee;
      this.cachedTotals.set(creditHandle, {
        ...payee,
        credits: credits - amountMoved,
        creditsPending: creditsPending - pending,
      });
    }
  }
}
