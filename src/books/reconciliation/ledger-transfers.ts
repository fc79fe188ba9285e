/** Converts an account's history to the items that a statement is compared with. */
import { type PastTransfer } from '../../partitions/history';
import { isMatchLabel, labelSuffix } from '../../security/permissions/reconciled-label';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { isDerivedId, provenSide } from '../import-files/statement/money-in';
import { PARTY_LABEL, REFERENCE_LABEL } from '../import-files/statement/party';
import { openingId } from '../import-files/statement/statement-ids';
import { type Calendar } from '../../text/calendar';
import { mentionsCharge } from './bank-charges';
import { type LedgerItem, sumOf } from './items';
import { decodeMatches, type LabelledTransfer } from './match-labels';
import { type ReconciledAccount } from './reconciliation-types';
import { canNamePayment, formsOfReference } from './references';

/** A line finds the posts of further holds only by their own ids and those of the holds. */
const MAX_HOLDS = 500_000;

export interface LedgerTransfer extends LedgerItem, LabelledTransfer {
  readonly isZoned: boolean;
  /** The id of the transfer that this one reverses. */
  readonly reverses: string | undefined;
}

/** Collects transfers and holds, with amounts as credits minus debits. */
export class LedgerTransfers {
  private readonly transfers: LedgerTransfer[] = [];
  /** A posted hold stays here until its post is added, because the post may be dated outside the range that is read. */
  private readonly holds = new Map<string, { item: LedgerTransfer; resolvedBy: string | undefined }>();
  /** A forced post can follow any end of its hold, and still belongs to the hold's transaction. */
  private readonly transactionsOfHolds = new Map<string, string>();

  constructor(
    private readonly account: ReconciledAccount,
    private readonly calendar: Calendar,
  ) {}

  get size(): number {
    return this.transfers.length + this.holds.size;
  }

  add(transfer: PastTransfer): void {
    const { id, hold, group, refersTo = '' } = transfer;
    if (hold && group !== undefined && this.transactionsOfHolds.size < MAX_HOLDS)
      this.transactionsOfHolds.set(id, group);
    const item = this.itemOf(transfer);
    if (this.holds.get(refersTo)?.resolvedBy === id) this.holds.delete(refersTo);
    if (item.amount === 0n) return;
    if (!hold) this.transfers.push(...this.splitByLine(item, transfer));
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
    const { name, scale, ledger } = this.account;
    const { id, group, refersTo, hold, labels = {}, creditAccount, moved, effectiveTime, timestamp } = transfer;
    const amount = parseMinorUnits(hold?.amount ?? moved, scale);
    const values = Object.entries(labels).flatMap(([key, value]) =>
      isMatchLabel(key) || key === PARTY_LABEL || key === REFERENCE_LABEL ? [] : [value],
    );
    const groupOfHold = this.transactionsOfHolds.get(refersTo ?? '');
    const names = values.filter((value) => value !== ledger && canNamePayment(value));
    const references = [id, group, refersTo, groupOfHold, ...names].flatMap((one) => formsOfReference(one ?? ''));
    const otherAccount = creditAccount === name ? transfer.debitAccount : creditAccount;
    const description = transfer.metadata && Buffer.from(transfer.metadata, 'hex').toString('utf8');
    return {
      id,
      labelSuffix: labelSuffix(transfer),
      isZoned: this.calendar.differsFromUtc(effectiveTime || timestamp),
      reverses: transfer.kind === 'reversal' ? refersTo : undefined,
      amount: creditAccount === name ? amount : -amount,
      time: this.calendar.localTime(effectiveTime || timestamp),
      references: [...new Set(references)].filter(Boolean),
      reconciledWith: undefined,
      clearedAt: undefined,
      isUndone: false,
      transaction: groupOfHold ?? group ?? refersTo,
      isHold: hold !== undefined,
      mayIncludeCharges: mentionsCharge([id, group, refersTo, otherAccount, description, ...values].join(' ')),
    };
  }

  /** A transfer is compared as one item for each line that it was matched to, and one for the rest of its amount. */
  private splitByLine(item: LedgerTransfer, transfer: PastTransfer): LedgerTransfer[] {
    const { name } = this.account;
    const { parts, isUndone } = decodeMatches(name, item, transfer.labels ?? {});
    if (parts.length === 0 && !isUndone)
      return [isImported(name, transfer, item.time) ? { ...item, clearedAt: item.time } : item];
    const matched = parts.map(({ id, time, ...part }) => ({ ...item, ...part, reconciledWith: id, clearedAt: time }));
    const rest = item.amount - sumOf(parts);
    return rest === 0n ? matched : [...matched, { ...item, amount: rest, isUndone, mayIncludeCharges: true }];
  }
}

function isImported(
  account: string,
  { id, creditAccount, moved: amount, effectiveTime = 0, metadata }: PastTransfer,
  localTime: number,
): boolean {
  if (!isDerivedId(id)) return false;
  const text = Buffer.from(metadata, 'hex').toString('utf8');
  return (
    id === openingId(account) ||
    [effectiveTime, localTime].some((time) =>
      provenSide(account, { id, creditAccount, amount, effectiveTime: time, text }),
    )
  );
}
