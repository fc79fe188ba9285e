/** The rules for the side on which an account books money that comes in. Imports and reconciliation share them. */
import { type AccountType, MONEY_IN_LABEL } from '../../../ledger/accounting/chart';
import { type Labels } from '../../../ledger/labels/labels';
import { ExactDecimal } from './exact';
import { contentId, contentKey } from '../ids/derived-ids';

export const SIDES = ['debit', 'credit'] as const;
export type Side = (typeof SIDES)[number];

export interface BookedPayment {
  readonly id: string;
  readonly creditAccount: string;
  readonly amount: string;
  readonly effectiveTime: number;
  readonly text: string;
}

/** A liability grows with credits: spending in the statement of a card, but deposits in that of a customer's wallet. */
export function chartSide(type: AccountType | undefined, showsDebt: boolean): Side {
  return type === 'asset' || (type === 'liability' && showsDebt) ? 'debit' : 'credit';
}

export function labelledSide(labels: Labels | undefined): Side | undefined {
  return SIDES.find((side) => labels?.[MONEY_IN_LABEL] === side);
}

/**
 * Returns the side if the payment's id proves that it came from a statement of `account`. A derived id depends on the
 * sign in the statement. Ids that came from a bank's reference or from a local time prove nothing.
 */
export function provenSide(account: string, payment: BookedPayment): Side | undefined {
  const { id, creditAccount, effectiveTime: localTime, text } = payment;
  const credited = new ExactDecimal(payment.amount || 0).times(creditAccount === account ? 1 : -1);
  return SIDES.find((side) => {
    const amount = (side === 'credit' ? credited : credited.negated()).toFixed();
    return contentId(contentKey({ account, localTime, amount, text }), 1) === id;
  });
}

/** Whether the id is a version 8 UUID, as all derived ids are. */
export function isDerivedId(id: string): boolean {
  return /^[\da-f]{8}-[\da-f]{4}-8[\da-f]{3}-[\da-f]{4}-[\da-f]{12}$/.test(id);
}
