/** Decides whether a row of a statement has moved money. */
import { type Decimal } from 'decimal.js';
import { type FieldTexts } from './statement-fields';
import { foldText, type Status, type Vocabulary } from './words';

export interface StatusEvidence {
  readonly texts: FieldTexts;
  readonly net: Decimal;
  /** The running balance in this row. `before` is the balance before this row. */
  readonly balance: Decimal | undefined;
  readonly before: Decimal | undefined;
  readonly hasBalances: boolean;
}

/**
 * Returns whether the running balance includes the row's amount. Returns undefined if the balances don't reveal the
 * answer.
 */
export function isInBalance({ net, balance, before }: StatusEvidence): boolean | undefined {
  if (balance === undefined) return undefined;
  if (before === undefined) return balance.equals(net) ? true : undefined;
  if (balance.equals(before.plus(net))) return true;
  return balance.equals(before) ? false : undefined;
}

/** Returns whether the bank has booked the row, or undefined if the user must decide. */
export function isBooked(evidence: StatusEvidence, statuses: Vocabulary<Status>): boolean | undefined {
  const { texts, balance, hasBalances, net } = evidence;
  const impact = texts.get('balance_impact');
  if (impact !== undefined) return !/^(?:memo|promemoria|nota|none|no)\b/.test(foldText(impact));
  const word = texts.get('status');
  const status = word === undefined ? 'booked' : statuses.meaningOf(word);
  if (status === 'booked' || status === 'take' || net.isZero()) return true;
  const isCountedInBalance = isInBalance(evidence);
  if (isCountedInBalance !== undefined) return isCountedInBalance;
  if (status === 'failed' || status === 'skip') return false;
  // Banks leave the balance empty until they book a row.
  return status === 'pending' && hasBalances && balance === undefined ? false : undefined;
}
