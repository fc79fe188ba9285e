/** Converts an account's history to the items that a statement is compared with. */
import { type PastTransfer } from '../../ledger/history';
import { LABEL_PREFIX, labelSuffix, reconciledLabel } from '../../security/permissions/reconciled-label';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { decodeInstalments } from './instalments';
import { type LedgerItem } from './items';
import { type ReconciledAccount } from './reconciliation-types';
import { normaliseReference } from './references';

export interface LedgerTransfer extends LedgerItem {
  readonly labelSuffix: string;
}

/** Collects transfers and holds, with amounts as credits minus debits. */
export class LedgerTransfers {
  private readonly transfers: LedgerTransfer[] = [];
  /** A posted hold stays here until its post is added, because the post may be dated outside the range that is read. */
  private readonly holds = new Map<string, { item: LedgerTransfer; resolvedBy: string | undefined }>();

  constructor(private readonly account: ReconciledAccount) {}

  get size(): number {
    return this.transfers.length + this.holds.size;
  }

  add(transfer: PastTransfer): void {
    const { id, hold, refersTo = '' } = transfer;
    const item = this.itemOf(transfer);
    if (this.holds.get(refersTo)?.resolvedBy === id) this.holds.delete(refersTo);
    if (item.amount === 0n) return;
    if (!hold) this.transfers.push(...splitByLine(item));
    else if (hold.status === 'pending' || hold.status === 'posted')
      this.holds.set(id, { item, resolvedBy: hold.resolvedBy });
  }

  all(): LedgerTransfer[] {
    // A post may be dated before its hold, and is then added first.
    const ids = new Set(this.holds.size > 0 ? this.transfers.map(({ id }) => id) : []);
    const holds = [...this.holds.values()].filter(({ resolvedBy = '' }) => !ids.has(resolvedBy));
    return [...this.transfers, ...holds.map(({ item }) => item)];
  }

  private itemOf(transfer: PastTransfer): LedgerTransfer {
    const { name, scale } = this.account;
    const { id, group, refersTo, hold, labels = {}, creditAccount, moved, effectiveTime, timestamp } = transfer;
    const amount = parseMinorUnits(hold?.amount ?? moved, scale);
    const values = Object.entries(labels).flatMap(([key, value]) => (key.startsWith(LABEL_PREFIX) ? [] : [value]));
    const groupOfHold = this.holds.get(refersTo ?? '')?.item.transaction;
    const references = [id, group, refersTo, groupOfHold, ...values].map((one) => normaliseReference(one ?? ''));
    const suffix = labelSuffix(transfer);
    const stored = hold ? undefined : labels[reconciledLabel(name)];
    return {
      id,
      labelSuffix: suffix,
      amount: creditAccount === name ? amount : -amount,
      time: effectiveTime || timestamp,
      references: [...new Set(references)].filter(Boolean),
      reconciledWith: stored?.endsWith(suffix) ? stored.slice(0, stored.length - suffix.length) : undefined,
      transaction: groupOfHold ?? group ?? refersTo,
      isHold: hold !== undefined,
    };
  }
}

/** A transfer that was matched to several lines is compared as one item for each line. */
function splitByLine(item: LedgerTransfer): LedgerTransfer[] {
  const instalments = decodeInstalments(item.reconciledWith, item.amount);
  return instalments?.map(({ id, amount }) => ({ ...item, amount, reconciledWith: id })) ?? [item];
}
