/** Decides how much it means that a line and a transfer have a reference in common. */
import { dateText } from '../../text/time-text';
import { groupByKeys, type Item, type LedgerItem } from './items';
import { normaliseReference } from './references';

/** An invoice may be paid in a few parts. A number that more payments share identifies none of them. */
const MAX_PAYMENTS_PER_NUMBER = 3;
const MIN_NAME_LENGTH = 3;
const PLAIN_WORD = /^\p{L}{1,15}$/u;

export class ReferenceRanks {
  private readonly distinctive = new Set<string>();
  private readonly identifiers = new Set<string>();
  private readonly incoming = new Set<string>();
  private readonly outgoing = new Set<string>();

  /** @param transfers includes the reconciled ones, so that a common value does not become rare as they are matched */
  constructor(lines: readonly Item[], transfers: readonly LedgerItem[]) {
    const mentioned = new Set(lines.flatMap(({ references }) => references));
    const owners = groupByKeys(transfers, ({ references }) => references.filter((one) => mentioned.has(one)));
    for (const [reference, group] of owners) {
      const isIdentifier = group.some((transfer) => identifies(reference, transfer));
      const [paidIn, paidOut] = [countPayments(group, true), countPayments(group, false)];
      if (Math.max(paidIn, paidOut) <= (isIdentifier ? MAX_PAYMENTS_PER_NUMBER : 1)) this.distinctive.add(reference);
      if (isIdentifier && reference.length >= MIN_NAME_LENGTH) this.identifiers.add(reference);
      if (paidIn > 0) this.incoming.add(reference);
      if (paidOut > 0) this.outgoing.add(reference);
    }
  }

  /** Returns the references that few payments have. They include words that a line can contain by chance. */
  distinctiveOf({ references }: Item): string[] {
    return references.filter((reference) => this.distinctive.has(reference));
  }

  /** Returns the ids and numbers, including those that many transfers share, such as the number of a payment run. */
  identifiersOf({ references }: Item): string[] {
    return references.filter((reference) => this.identifiers.has(reference));
  }

  /** Returns the references that name a payment in the item's direction, whatever its amount. */
  namesOf(item: Item): string[] {
    const sameDirection = item.amount > 0n ? this.incoming : this.outgoing;
    return this.distinctiveOf(item).filter((one) => this.identifiers.has(one) && sameDirection.has(one));
  }
}

/** Whether a reference is a number or an id. A plain word or a current year can be in any line by chance. */
function identifies(reference: string, { id, transaction = '', time }: LedgerItem): boolean {
  if (/^\d{4}$/.test(reference)) return Math.abs(Number(reference) - Number(dateText(time).slice(0, 4))) > 1;
  if (/\d/.test(reference) || normaliseReference(transaction) === reference) return true;
  return normaliseReference(id) === reference && !PLAIN_WORD.test(id);
}

function countPayments(transfers: readonly LedgerItem[], isIncoming: boolean): number {
  const oneWay = transfers.filter(({ amount }) => amount > 0n === isIncoming);
  return oneWay.length < 2 ? oneWay.length : new Set(oneWay.map(({ id, transaction }) => transaction ?? id)).size;
}
