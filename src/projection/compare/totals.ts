/**
 * Computes account totals after each record of a batch by working backwards from the state after the batch. That way
 * nothing has to be kept from one batch to the next.
 */
import { type OutcomeRow } from '../../ledger/commands/outcome-row';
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

export class BackwardTotals {
  private readonly known = new Map<number, SideTotals>();

  /** @param reader the ledger state after the batch */
  constructor(private readonly reader: LedgerReader) {}

  /** Returns an account's totals after the current record, or undefined if there is no such account. */
  of(handle: number): SideTotals | undefined {
    const known = this.known.get(handle);
    if (known) return known;
    const account = this.reader.accountByHandle(handle);
    const balance = this.reader.balance(handle);
    if (account === undefined || balance === undefined) return undefined;
    const { creditsPending, creditsPosted: credits, debitsPending, debitsPosted: debits } = balance;
    const totals = { scale: account.ledger.scale, debits, credits, debitsPending, creditsPending };
    this.known.set(handle, totals);
    return totals;
  }

  /** Undoes the effect of the current record, which makes the previous record the current one. */
  undo({ amount, amountMoved, creditHandle, debitHandle, effect, hold, result }: OutcomeRow): void {
    if (result !== ResultCode.OK) return;
    const released = effect === 'none' || effect === 'held' ? 0n : (this.reader.hold(hold)?.amount ?? 0n);
    const pending = (effect === 'held' ? amount : 0n) - released;
    const payer = this.of(debitHandle);
    if (payer) {
      const { debits, debitsPending } = payer;
      this.known.set(debitHandle, {
        ...payer,
        debits: debits - amountMoved,
        debitsPending: debitsPending - pending,
      });
    }
    const payee = this.of(creditHandle);
    if (payee) {
      const { credits, creditsPending } = payee;
      this.known.set(creditHandle, {
        ...payee,
        credits: credits - amountMoved,
        creditsPending: creditsPending - pending,
      });
    }
  }
}
