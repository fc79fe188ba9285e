/** Converts an account's history to the items that a statement is compared with. */
import { type PastTransfer } from '../../partitions/history';
import { isMatchLabel, labelSuffix } from '../../security/permissions/reconciled-label';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { isDerivedId, provenSide } from '../import-files/statement/money-in';
import { PARTY_LABEL, REFERENCE_LABEL } from '../import-files/statement/statement-fields';
import { openingId } from '../import-files/ids/derived-ids';
import { type Calendar } from '../../text/calendar';
import { mentionsCharge } from './bank-charges';
import { mentionsFollowUp, returnKindOf, stripeIdsIn } from './events';
import { type LedgerItem, sumOf } from './items';
import { decodeMatches, type LabelledTransfer } from './match-labels';
import { type ReconciledAccount } from './reconciliation-types';
import { canNamePayment, formsOfReference } from './references';

export interface LedgerTransfer extends LedgerItem, LabelledTransfer {
  readonly names: readonly string[];
  readonly isZoned: boolean;
  /** This field and the next are complete only after `addReferences`, which most transfers of a provider never need. */
  references: readonly string[];
  mayIncludeCharges: boolean;
  /** How many of the names are ids. The others come from labels. */
  readonly idCount: number;
  readonly otherAccount: string;
}

/** Returns the fields that a reconciliation uses, which are much cheaper to send to its process than the whole row. */
export function comparedFieldsOf(transfer: PastTransfer): ComparedFields {
  const { offset, id, kind, group, refersTo, hold, labels, metadata } = transfer;
  const { debitAccount, creditAccount, moved, effectiveTime, timestamp } = transfer;
  return {
    offset,
    id,
    kind,
    debitAccount,
    creditAccount,
    moved,
    timestamp,
    metadata,
    ...(effectiveTime && { effectiveTime }),
    ...(group !== undefined && { group }),
    ...(refersTo !== undefined && { refersTo }),
    ...(hold && { hold }),
    ...(labels && { labels }),
  };
}

export type ComparedFields = Pick<
  PastTransfer,
  | ('offset' | 'id' | 'kind' | 'group' | 'refersTo' | 'hold' | 'labels' | 'metadata')
  | ('debitAccount' | 'creditAccount' | 'moved' | 'effectiveTime' | 'timestamp')
>;

interface Entry {
  readonly offset: number;
  readonly refersTo: string | undefined;
  /** The post that has ended a hold. */
  readonly resolvedBy: string | undefined;
  readonly items: readonly LedgerTransfer[];
}

/** Collects transfers and holds in any order, with amounts as credits minus debits. A second reading replaces the first. */
export class LedgerTransfers {
  private readonly entries = new Map<string, Entry>();
  /** A forced post can follow any end of its hold, and still belongs to the hold's transaction. */
  private readonly transactionsOfHolds = new Map<string, string>();
  private readonly openingId: string;

  constructor(
    private readonly account: ReconciledAccount,
    private readonly calendar: Calendar,
  ) {
    this.openingId = openingId(account.name);
  }

  get size(): number {
    return this.entries.size;
  }

  /** @param isLookedUp whether the transfer was asked for by a name, so that a search by time may not reach it */
  add(transfer: ComparedFields, isLookedUp = false): void {
    const { offset, id, hold, group, refersTo } = transfer;
    if (isLookedUp && this.entries.has(id)) return;
    if (hold && group !== undefined) this.transactionsOfHolds.set(id, group);
    const item = this.itemOf(transfer, isLookedUp);
    const items = hold ? [item] : this.splitByLine(item, transfer);
    const movesNothing = item.amount === 0n || (hold && hold.status !== 'pending' && hold.status !== 'posted');
    if (movesNothing) this.entries.delete(id);
    else this.entries.set(id, { offset, refersTo, resolvedBy: hold?.resolvedBy, items });
  }

  /** Returns the items, oldest first. A posted hold stands for its post if that is outside the range that was read. */
  all(): LedgerTransfer[] {
    const entries = [...this.entries.values()].filter(({ resolvedBy = '' }) => !this.entries.has(resolvedBy));
    entries.sort((a, b) => a.items[0]!.time - b.items[0]!.time || a.offset - b.offset);
    return entries.flatMap(({ refersTo = '', items }) => {
      const transaction = this.transactionsOfHolds.get(refersTo);
      if (transaction === undefined) return items;
      return items.map((one) => ({
        ...one,
        transaction,
        names: [transaction, ...one.names],
        idCount: one.idCount + 1,
      }));
    });
  }

  /** Returns the names of all transfers, and the ids of the lines that they are matched to. */
  knownIds(): Set<string> {
    const ids = new Set(this.transactionsOfHolds.values());
    for (const { items } of this.entries.values())
      for (const { names, reconciledWith = '' } of items) for (const id of [...names, reconciledWith]) ids.add(id);
    return ids;
  }

  missingPosts(): string[] {
    return [...this.entries.values()].flatMap(({ resolvedBy: id }) => (id && !this.entries.has(id) ? id : []));
  }

  private itemOf(transfer: ComparedFields, isLookedUp: boolean): LedgerTransfer {
    const { name, scale, ledger } = this.account;
    const { id, kind, group, refersTo, hold, labels = {}, creditAccount, moved, effectiveTime, timestamp } = transfer;
    const amount = parseMinorUnits(hold?.amount ?? moved, scale);
    const values = Object.entries(labels).flatMap(([key, value]) =>
      isMatchLabel(key) || key === PARTY_LABEL || key === REFERENCE_LABEL || value === ledger ? [] : [value],
    );
    const otherAccount = creditAccount === name ? transfer.debitAccount : creditAccount;
    const description = descriptionOf(transfer);
    const ids = [...new Set([id, group ?? id, refersTo ?? id])];
    const embedded = stripeIdsIn([...ids, ...values, description].join(' '));
    return {
      id,
      labelSuffix: labelSuffix(transfer),
      isZoned: this.calendar.differsFromUtc(effectiveTime || timestamp),
      isLookedUp,
      reverses: kind === 'reversal' ? refersTo : undefined,
      amount: creditAccount === name ? amount : -amount,
      time: this.calendar.localTime(effectiveTime || timestamp),
      names: [...new Set([...ids, ...values, ...embedded])],
      idCount: ids.length,
      otherAccount,
      references: NO_REFERENCES,
      reconciledWith: undefined,
      clearedAt: undefined,
      isUndone: false,
      transaction: group ?? refersTo,
      isHold: hold !== undefined,
      // Labels don't count, because a program may note a dispute on the payment that it is about.
      isFollowUp: kind === 'reversal' || mentionsFollowUp(`${id} ${group ?? ''} ${otherAccount} ${description}`),
      returnKind: returnKindOf(`${id} ${description}`),
      mayIncludeCharges: description !== '' && mentionsCharge(description),
    };
  }

  /** A transfer is compared as one item for each line that it was matched to, and one for the rest of its amount. */
  private splitByLine(item: LedgerTransfer, transfer: ComparedFields): LedgerTransfer[] {
    const { parts, isUndone } = decodeMatches(this.account.name, item, transfer.labels ?? {});
    const isOpen = parts.length === 0 && !isUndone;
    if (isOpen && !this.isImported(transfer, item.time)) return [item];
    const cleared = { ...item, clearedText: descriptionOf(transfer) };
    if (isOpen) return [{ ...cleared, clearedAt: item.time }];
    const matched = parts.map(({ id, time, ...part }) => ({
      ...cleared,
      ...part,
      reconciledWith: id,
      clearedAt: time,
    }));
    const rest = item.amount - sumOf(parts);
    return rest === 0n ? matched : [...matched, { ...item, amount: rest, isUndone, mayIncludeCharges: true }];
  }

  private isImported(transfer: ComparedFields, localTime: number): boolean {
    const { id, group = id, creditAccount, moved: amount, effectiveTime = 0 } = transfer;
    if (id === this.openingId) return true;
    // The payment of a statement's row gives its id to its transaction.
    if (group !== id || !isDerivedId(id)) return false;
    const text = descriptionOf(transfer);
    return [...new Set([effectiveTime, localTime])].some((time) =>
      provenSide(this.account.name, { id, creditAccount, amount, effectiveTime: time, text }),
    );
  }
}

function descriptionOf({ metadata }: ComparedFields): string {
  return metadata ? Buffer.from(metadata, 'hex').toString('utf8') : '';
}

const NO_REFERENCES: readonly string[] = [];

/** Prepares a transfer for the search of the lines' texts. Of a matched one, only the labels can be shared by others. */
export function addReferences(transfer: LedgerTransfer, isMatched: boolean): void {
  const { names, idCount, otherAccount } = transfer;
  const usable = names.filter((name, i) => (i < idCount ? !isMatched : canNamePayment(name)));
  if (usable.length === 0) return;
  transfer.references = [...new Set(usable.flatMap(formsOfReference))].filter(Boolean);
  if (!isMatched) transfer.mayIncludeCharges ||= mentionsCharge([...names, otherAccount].join(' '));
}
