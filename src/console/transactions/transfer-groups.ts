/** Groups transfers by transaction, and derives the summaries that lists and detail pages show. */
import { type Entry, type Transfer } from '../api/types';
import { isPositive, negate, sum } from '../format/money';
import { sentenceCase } from '../format/text';
import { link } from '../shell/router';
import { type Tone } from '../ui/values';

export interface TransferGroup {
  readonly id: string;
  readonly href: string;
  readonly transfers: readonly Transfer[];
}

export const KIND_NAMES: Readonly<Record<Transfer['kind'], string>> = {
  plain: 'Payment',
  pending: 'Hold',
  post: 'Capture',
  void: 'Void',
  reversal: 'Refund',
  adjust: 'Hold change',
  expiry: 'Hold expiry',
};

export function kindName({ kind, force }: Pick<Entry, 'kind' | 'force'>): string {
  const name = KIND_NAMES[kind as Transfer['kind']] ?? sentenceCase(kind);
  return force ? `Forced ${name.toLowerCase()}` : name;
}

export function timeOf(transfer: Transfer): number {
  return transfer.effective_time ?? transfer.timestamp;
}

/** Returns the id under which a transfer is shown. An expiry has no id of its own, so it gets the id of its hold. */
export function idOf(transfer: Transfer): string {
  return transfer.request_id || (transfer.pending_id ?? '');
}

/**
 * Groups transfers by transaction, keeping the order of the list. A refused attempt is a separate group, even if a
 * later attempt with the same id succeeded.
 */
export function groupTransfers(transfers: readonly Transfer[]): TransferGroup[] {
  const groups = new Map<string, Transfer[]>();
  for (const [i, transfer] of transfers.entries()) {
    const { transaction, result, timestamp } = transfer;
    const key = transaction === null ? String(i) : `${result === 'ok' ? '' : timestamp} ${transaction}`;
    if (!groups.get(key)?.push(transfer)) groups.set(key, [transfer]);
  }
  return [...groups.values()].map((members) => {
    const first = members.sort((a, b) => a.offset - b.offset)[0]!;
    // A refused transaction links to the transfer that caused the refusal, because the ledger may not have stored the
    // transaction's id.
    const linkTargetTransfer = first.transaction === null ? first : findRefusedTransfer(members);
    const id = first.transaction ?? idOf(first);
    return {
      id,
      href: link(linkTargetTransfer ? ['transfers', idOf(linkTargetTransfer)] : ['transactions', id]),
      transfers: members,
    };
  });
}

/** Returns the amount that a transfer moved or held, or the requested amount if it did neither. */
export function amountOf({ amount, amount_moved: moved, hold, balancing }: Transfer): string {
  if (moved !== null && isPositive(moved)) return moved;
  return balancing && hold ? hold.amount : amount;
}

/** Sums the amounts that the payers paid, by ledger. Money that only passes through an account counts once. */
export function netTotals<Leg extends Pick<Transfer, 'from' | 'to' | 'ledger'>>(
  transfers: readonly Leg[],
  valueOf: (transfer: Leg) => string,
): { ledger: string | null; amount: string }[] {
  return distinct(transfers.map(({ ledger }) => ledger)).map((ledger) => {
    const ledgerTransfers = transfers.filter((transfer) => transfer.ledger === ledger);
    const netPaidByAccount = new Map<string, string>();
    for (const transfer of ledgerTransfers) {
      netPaidByAccount.set(transfer.from, sum([netPaidByAccount.get(transfer.from) ?? '0', valueOf(transfer)]));
      netPaidByAccount.set(transfer.to, sum([netPaidByAccount.get(transfer.to) ?? '0', negate(valueOf(transfer))]));
    }
    const positiveNetAmounts = [...netPaidByAccount.values()].filter(isPositive);
    return { ledger, amount: sum(positiveNetAmounts.length > 0 ? positiveNetAmounts : ledgerTransfers.map(valueOf)) };
  });
}

export function distinct<T>(values: readonly T[]): T[] {
  return [...new Set(values)];
}

/**
 * Returns the transfer that caused a transaction to be refused. The transaction's other transfers failed only because
 * of that transfer.
 */
export function findRefusedTransfer(transfers: readonly Transfer[]): Transfer | undefined {
  const refusedTransfers = transfers.filter(({ result }) => result !== 'ok');
  return refusedTransfers.find(({ result }) => result !== 'linked_transfer_failed') ?? refusedTransfers[0];
}

export interface Status {
  readonly tone: Tone;
  readonly text: string;
}

export function statusOf(transfers: readonly Transfer[]): Status {
  const holdStatuses = transfers.map(({ hold }) => hold?.status);
  const kinds = transfers.map(({ kind }) => kind);
  if (findRefusedTransfer(transfers)) return { tone: 'bad', text: 'Refused' };
  if (holdStatuses.includes('pending')) return { tone: 'warning', text: 'On hold' };
  if (holdStatuses.includes('posted')) return { tone: 'info', text: 'Captured' };
  // The list response does not say whether the earlier changes of a hold were captures.
  if (transfers.some(({ hold }) => hold?.changed_by.length)) return { tone: 'neutral', text: 'Hold ended' };
  if (holdStatuses.includes('voided') || kinds.every((kind) => kind === 'void'))
    return { tone: 'neutral', text: 'Voided' };
  if (holdStatuses.includes('expired') || kinds.includes('expiry')) return { tone: 'neutral', text: 'Expired' };
  if (transfers.some(({ reversed_by: reversals }) => reversals.length > 0))
    return { tone: 'info', text: 'Has refunds' };
  return { tone: 'good', text: 'Succeeded' };
}
