/** Groups transfers by transaction, and derives the summaries that lists and detail pages show. */
import { type Entry, type Transfer } from '../api/types';
import { isPositive, negate, sum } from '../format/money';
import { sentenceCase } from '../format/text';
import { link } from '../shell/router';
import { type Tone } from '../ui/values';
import { delaysOf, isPayment } from './delays';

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

/** Whether a transfer is a part of a refused transaction. A send that was refused as a whole has no parts. */
export function isRefusedLeg({ result, transaction, request_id: id }: Transfer): boolean {
  return result !== 'ok' && transaction !== null && transaction !== id;
}

/** Returns a key that the transfers of one attempt at a transaction share. */
export function attemptOf({ result, timestamp, transaction }: Transfer): string {
  return `${result === 'ok' ? '' : timestamp} ${transaction}`;
}

/**
 * Returns the page of the request that a transfer belongs to. The link to a refused transaction includes its time,
 * because the ledger may not have stored its id, and a later attempt may have used it.
 */
export function requestLink(transfer: Transfer): string {
  const { transaction, result, timestamp } = transfer;
  if (isRefusedLeg(transfer)) return link(['transactions', transaction!], { refused_at: timestamp });
  return link(transaction !== null && result === 'ok' ? ['transactions', transaction] : ['transfers', idOf(transfer)]);
}

/**
 * Groups transfers by transaction, keeping the order of the list. A refused attempt is a separate group, even if a
 * later attempt with the same id succeeded.
 */
export function groupTransfers(transfers: readonly Transfer[]): TransferGroup[] {
  const groups = new Map<string, Transfer[]>();
  const seenLegs = new Set<string>();
  for (const [i, transfer] of transfers.entries()) {
    const key = transfer.transaction === null ? String(i) : attemptOf(transfer);
    if (isRefusedLeg(transfer)) {
      // A refused transaction that spans two pages is completed on both.
      const leg = `${key} ${transfer.offset} ${transfer.request_id}`;
      if (seenLegs.has(leg)) continue;
      seenLegs.add(leg);
    }
    if (!groups.get(key)?.push(transfer)) groups.set(key, [transfer]);
  }
  return [...groups.values()].map((members) => {
    const first = members.sort((a, b) => a.offset - b.offset)[0]!;
    return { id: first.transaction ?? idOf(first), href: requestLink(first), transfers: withLedgers(members) };
  });
}

/** A transfer that failed only because of its transaction names no ledger, but shares one with its accounts. */
function withLedgers(transfers: readonly Transfer[]): Transfer[] {
  const ledgers = new Map<string, string>();
  const ledgerOf = ({ ledger, from, to }: Transfer): string | null =>
    ledger ?? ledgers.get(from) ?? ledgers.get(to) ?? null;
  for (let known = -1; known < ledgers.size;) {
    known = ledgers.size;
    for (const transfer of transfers) {
      const ledger = ledgerOf(transfer);
      if (ledger !== null) for (const name of [transfer.from, transfer.to]) if (name !== '') ledgers.set(name, ledger);
    }
  }
  return transfers.map((transfer) => ({ ...transfer, ledger: ledgerOf(transfer) }));
}

/** Returns the amount that a transfer moved or held, or the requested amount if it did neither. */
export function amountOf({ amount, amount_moved: moved, hold, balancing }: Transfer): string {
  if (moved !== null && isPositive(moved)) return moved;
  return balancing && hold ? hold.amount : amount;
}

/**
 * Returns the transfers that give a transaction its amount, its parties and its status. If it has payments, its holds
 * and voids only accompany them.
 */
export function mainTransfers(transfers: readonly Transfer[]): readonly Transfer[] {
  return transfers.some(isPayment) ? transfers.filter(isPayment) : transfers;
}

/** Returns the amount of a transaction in each ledger. */
export function transactionTotals(transfers: readonly Transfer[]): { ledger: string | null; amount: string }[] {
  return netTotals(mainTransfers(transfers), amountOf);
}

/** Sums the amounts that the payers paid, by ledger. Money that only passes through an account counts once. */
export function netTotals<Leg extends Pick<Transfer, 'from' | 'to' | 'ledger'>>(
  transfers: readonly Leg[],
  valueOf: (transfer: Leg) => string,
): { ledger: string | null; amount: string }[] {
  return distinct(transfers.map(({ ledger }) => ledger)).map((ledger) => {
    const ledgerTransfers = transfers.filter((transfer) => transfer.ledger === ledger);
    return { ledger, amount: netPaidBy(netPayersOf(ledgerTransfers, valueOf), ledgerTransfers, valueOf) };
  });
}

/** Returns the accounts that pay more than they receive. */
export function netPayersOf<Leg extends Pick<Transfer, 'from' | 'to'>>(
  transfers: readonly Leg[],
  valueOf: (transfer: Leg) => string,
): Set<string> {
  const paid = new Map<string, string>();
  for (const transfer of transfers) {
    paid.set(transfer.from, sum([paid.get(transfer.from) ?? '0', valueOf(transfer)]));
    paid.set(transfer.to, sum([paid.get(transfer.to) ?? '0', negate(valueOf(transfer))]));
  }
  return new Set([...paid].filter(([, amount]) => isPositive(amount)).map(([account]) => account));
}

/** Returns what the payers pay, less what they receive. Money that goes in a circle has no payers, and all of it counts. */
export function netPaidBy<Leg extends Pick<Transfer, 'from' | 'to'>>(
  payers: ReadonlySet<string>,
  transfers: readonly Leg[],
  valueOf: (transfer: Leg) => string,
): string {
  const paid = transfers.filter(({ from }) => payers.size === 0 || payers.has(from)).map(valueOf);
  const received = transfers.filter(({ to }) => payers.has(to)).map(valueOf);
  return sum([...paid, ...received.map(negate)]);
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

export const DELAY_CAPTURED: Status = { tone: 'warning', text: 'Delayed funds captured' };

export function statusOf(allTransfers: readonly Transfer[]): Status {
  if (findRefusedTransfer(allTransfers)) return { tone: 'bad', text: 'Refused' };
  if (delaysOf(allTransfers).some(({ hold }) => hold?.status === 'posted')) return DELAY_CAPTURED;
  const transfers = mainTransfers(allTransfers);
  const holdStatuses = transfers.map(({ hold }) => hold?.status);
  const kinds = transfers.map(({ kind }) => kind);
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
