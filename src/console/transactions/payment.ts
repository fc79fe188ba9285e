/** Loads a transfer or a transaction with everything that has happened to it since. */
import { clusterState } from '../api/cluster-monitor';
import { apiPath, CallError, get, getIfExists, getIfReadable, isForbidden } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { type Transfer, type TransferPage } from '../api/types';
import { isPositive, negate, sum, zeroLike } from '../format/money';
import { grantNamesAmong } from '../grants/grant-reads';
import { delaysOf, isOpenHold, isPayment } from './delays';
import { loadRefusedLegs } from './refused-legs';
import {
  amountOf,
  DELAY_CAPTURED,
  distinct,
  findRefusedTransfer,
  mainTransfers,
  type Status,
  statusOf,
  netPaidBy,
  netPayersOf,
  transactionTotals,
} from './transfer-groups';

export interface Payment {
  readonly id: string;
  readonly isTransaction: boolean;
  readonly result: string;
  readonly timestamp: number;
  readonly labels: Transfer['labels'];
  /** The transfers of the payment. Empty for a send that moved nothing, or was refused before it was divided. */
  readonly transfers: readonly Transfer[];
  /** Whether the transaction was refused, and only the transfer that caused this could be read. */
  readonly mayLackTransfers?: boolean;
  /** The ids of the transfers with which a settlement has charged more than the holds paid. */
  readonly overrun?: readonly string[];
  /** The captures, voids and changes of the payment's holds, and its overrun. */
  readonly holdEvents: readonly Transfer[];
  readonly refunds: readonly Transfer[];
  /** The holds that delay the payment's money. For a single transfer, they come from its transaction. */
  readonly delays: readonly Transfer[];
  /** The payers that are grants, as far as the caller may read them. */
  readonly grants: readonly string[];
  /**
   * If the transaction is a capture, a void or a refund, this is the earlier transfer that the transaction's first
   * transfer refers to.
   */
  readonly origin: Transfer | undefined;
}

type PaymentSummary = Omit<Payment, 'holdEvents' | 'refunds' | 'delays' | 'grants' | 'origin'>;

/** Maximum number of ids per request, so that the ids fit into a URL. */
const IDS_PER_LIST = 50;

function isHistoryUnavailable(error: unknown): boolean {
  return error instanceof CallError && (error.code === 'no_projection' || error.status === 503);
}

/**
 * Looks up the transaction of each transfer. Only the projection knows the transaction of a cross-partition transfer.
 * Without a projection, such a transfer is shown on its own.
 */
async function transactionIds(ids: readonly string[], consistency = 'stale'): Promise<Map<string, string | null>> {
  if (clusterState.value.cluster?.ledger_partitions === 1) return new Map();
  const paths = Array.from({ length: Math.ceil(ids.length / IDS_PER_LIST) }, (_, i) =>
    apiPath(['transfers'], {
      id: ids.slice(i * IDS_PER_LIST, (i + 1) * IDS_PER_LIST),
      result: 'any',
      consistency,
    }),
  );
  const pages = await inParallel(paths, get<TransferPage>).catch((error: unknown) => {
    if (isHistoryUnavailable(error)) return [];
    throw error;
  });
  return new Map(
    pages.flatMap(({ transfers }) => transfers.map((transfer) => [transfer.request_id, transfer.transaction])),
  );
}

/** The first page is small, because a transaction returns one for each of its transfers. */
const FIRST_PAGE = { page_size: 10 };
const LATER_PAGE_SIZE = 1000;

/** Adds the older changes or reversals of a transfer. The totals of a payment need all of them. */
async function withAllPages({ next_page_token: firstToken, ...transfer }: Transfer): Promise<Transfer> {
  const pages = [transfer];
  for (let token = firstToken; token !== undefined;) {
    const page = await get<Transfer>(
      apiPath(['transfers', transfer.request_id], { page_size: LATER_PAGE_SIZE, page_token: token }),
    );
    pages.unshift(page);
    token = page.next_page_token;
  }
  return {
    ...transfer,
    reversed_by: pages.flatMap((page) => page.reversed_by),
    hold: transfer.hold && { ...transfer.hold, changed_by: pages.flatMap(({ hold }) => hold?.changed_by ?? []) },
  };
}

async function lookUpTransfers(ids: readonly string[]): Promise<Transfer[]> {
  const [found, transactions] = await Promise.all([
    inParallel(distinct(ids), async (id) => {
      const transfer = await getIfExists<Transfer>(apiPath(['transfers', id], FIRST_PAGE));
      return transfer && withAllPages(transfer);
    }),
    transactionIds(distinct(ids)),
  ]);
  return found
    .filter((transfer) => transfer !== undefined)
    .map((transfer) => ({
      ...transfer,
      transaction: transfer.transaction ?? transactions.get(transfer.request_id) ?? null,
    }));
}

/**
 * Loads a transfer from the history. If a transfer was refused without using up its id, the history is the only place
 * that has the transfer.
 */
async function loadFromHistory(id: string): Promise<Transfer> {
  const { transfers } = await get<TransferPage>(
    apiPath(['transfers'], { id, result: 'any', newest_first: true, page_size: 1 }),
  );
  if (!transfers[0]) throw new CallError('There is no transfer with this id.', 404, 'not_found');
  return transfers[0];
}

async function loadTransaction(id: string, refusedAt: number | undefined): Promise<PaymentSummary> {
  const legsAt = (timestamp: number): Promise<readonly Transfer[]> =>
    loadRefusedLegs(id, timestamp).catch((error: unknown) => {
      if (isHistoryUnavailable(error) || isForbidden(error)) return [];
      throw error;
    });
  const path = apiPath(['transactions', id], FIRST_PAGE);
  const attempt = refusedAt === undefined ? [] : await legsAt(refusedAt);
  const cause = findRefusedTransfer(attempt);
  if (cause) return { ...cause, id, isTransaction: true, transfers: attempt };
  const summary = { ...(await get<PaymentSummary>(path)), isTransaction: true };
  // A reservation that held nothing has no transfers but those of its settlement.
  if (summary.transfers.length === 0 && summary.overrun)
    return { ...summary, transfers: await lookUpTransfers(summary.overrun) };
  if (summary.result === 'ok') return { ...summary, transfers: await inParallel(summary.transfers, withAllPages) };
  const transfers = await legsAt(summary.timestamp);
  return transfers.length > 0
    ? { ...summary, transfers }
    : { ...summary, mayLackTransfers: summary.transfers.length > 0 };
}

async function loadTransfer(id: string): Promise<PaymentSummary> {
  const transfer = (await lookUpTransfers([id]))[0] ?? (await loadFromHistory(id));
  return { ...transfer, id, isTransaction: false, transfers: [transfer] };
}

async function loadDelays({ isTransaction, result, transfers }: PaymentSummary): Promise<Transfer[]> {
  if (result !== 'ok') return [];
  if (isTransaction) return delaysOf(transfers);
  const transfer = transfers[0]!;
  if (transfer.transaction === null) return [];
  const whole = await getIfExists<PaymentSummary>(apiPath(['transactions', transfer.transaction], FIRST_PAGE));
  return delaysOf(whole?.transfers ?? []).filter((delay) =>
    isPayment(transfer) ? delay.from === transfer.to : delay.request_id === transfer.request_id,
  );
}

/** The transfers of a transaction never change, so a page that refreshes itself asks only once for each hold. */
const isDelayById = new Map<string, boolean>();
const MAX_REMEMBERED_HOLDS = 10_000;

/** Returns the ids of those holds that are delays, as far as the caller may read their transactions. */
export async function delayIdsAmong(holds: readonly Transfer[]): Promise<Set<string>> {
  if (isDelayById.size > MAX_REMEMBERED_HOLDS) isDelayById.clear();
  const unknown = holds.filter(({ request_id: id }) => !isDelayById.has(id));
  const withoutTransaction = unknown.flatMap((hold) => (hold.transaction === null ? hold.request_id : []));
  const found = await transactionIds(withoutTransaction, 'linearizable');
  const transactionOf = (hold: Transfer): string | null => hold.transaction ?? found.get(hold.request_id) ?? null;
  const wholes = await inParallel(distinct(unknown.flatMap((hold) => transactionOf(hold) ?? [])), (id) =>
    getIfReadable<PaymentSummary>(apiPath(['transactions', id], FIRST_PAGE)),
  );
  const delays = new Set(wholes.flatMap((whole) => delaysOf(whole?.transfers ?? []).map((one) => one.request_id)));
  // While the projection is unavailable, the transaction of a cross-partition hold stays unknown.
  const isKnown = ({ transaction, request_id: id }: Transfer): boolean => transaction !== null || found.has(id);
  for (const { request_id: id } of unknown.filter(isKnown)) isDelayById.set(id, delays.has(id));
  return new Set(holds.map(({ request_id: id }) => id).filter((id) => isDelayById.get(id)));
}

/** @param refusedAt selects the attempt at a transaction that was refused at this time, in microseconds */
export async function loadPayment(id: string, isTransaction: boolean, refusedAt?: number): Promise<Payment> {
  const summary = await (isTransaction ? loadTransaction(id, refusedAt) : loadTransfer(id));
  const [first] = mainTransfers(summary.transfers);
  const refundsOf = (transfers: readonly Transfer[]): Promise<Transfer[]> =>
    lookUpTransfers(transfers.flatMap((transfer) => transfer.reversed_by));
  const holds = summary.transfers.flatMap(({ hold }) => hold ?? []);
  const changes = holds.flatMap((hold) => [hold.changed_by, hold.resolved_by ?? []].flat());
  const holdEvents = await lookUpTransfers(holds.length > 0 ? [...changes, ...(summary.overrun ?? [])] : []);
  const payers = distinct([...summary.transfers, ...holdEvents].map(({ from }) => from));
  const [refunds, delays, grants, [origin]] = await Promise.all([
    refundsOf([...summary.transfers, ...holdEvents]),
    loadDelays(summary),
    grantNamesAmong(isTransaction && summary.result === 'ok' ? payers : []),
    lookUpTransfers(isTransaction ? [first?.reverses ?? first?.pending_id ?? []].flat() : []),
  ]);
  return { ...summary, holdEvents, refunds, delays, grants, origin };
}

/** Returns the holds that are meant to be captured, whether or not they are still open. */
export function ordinaryHolds({ transfers, delays }: Payment): Transfer[] {
  const delayIds = new Set(delays.map(({ request_id: id }) => id));
  return transfers.filter(({ hold, request_id: id }) => hold && !delayIds.has(id));
}

/** Returns the captures and voids of a payment's delays. */
export function delayEvents({ holdEvents, delays }: Payment): Transfer[] {
  const delayIds = new Set(delays.map(({ request_id: id }) => id));
  return holdEvents.filter(({ pending_id: id }) => delayIds.has(id ?? ''));
}

export interface PaymentTotals {
  readonly ledger: string | null;
  readonly held: string;
  /** What the payees have received, but cannot spend yet. */
  readonly delayed: string;
  readonly paid: string;
  readonly refunded: string;
  readonly refundable: string;
}

/**
 * Returns the totals of a payment's net payers, to which the amount of a capture or refund refers. Returns undefined if
 * the transfers are in several ledgers, because their amounts cannot be added.
 */
export function paymentTotals(payment: Payment): PaymentTotals | undefined {
  const { transfers, holdEvents, refunds, delays } = payment;
  const [ledger, ...others] = distinct(transfers.map((transfer) => transfer.ledger));
  if (ledger === undefined || others.length > 0) return undefined;
  const zeroAmount = zeroLike(transfers[0]!.amount);
  const payments = [...new Map([...transfers, ...holdEvents].map((one) => [one.request_id, one])).values()];
  const holds = ordinaryHolds(payment);
  const movedBy = (transfer: Transfer): string => transfer.amount_moved ?? zeroAmount;
  const heldBy = ({ hold }: Transfer): string => (hold?.status === 'pending' ? hold.amount : zeroAmount);
  // A captured delay reduces what the payers have paid, but does not change who they are.
  const takenBack = new Set(delayEvents(payment));
  const payers = netPayersOf(
    payments.filter((one) => !takenBack.has(one)),
    movedBy,
  );
  const refundedLegs = refunds.map((refund) => ({ ...refund, from: refund.to, to: refund.from }));
  const paid = sum([zeroAmount, netPaidBy(payers, payments, movedBy)]);
  const refunded = sum([zeroAmount, netPaidBy(payers, refundedLegs, movedBy)]);
  const held = sum([zeroAmount, netPaidBy(netPayersOf(holds, amountOf), holds, heldBy)]);
  const delayed = sum([zeroAmount, ...delays.map(heldBy)]);
  return { ledger, held, delayed, paid, refunded, refundable: sum([paid, negate(refunded)]) };
}

/** Returns what the net payers had on hold in the expired holds of a payment in one ledger. */
export function expiredTotal(payment: Payment): string {
  const holds = ordinaryHolds(payment);
  const zeroAmount = zeroLike(payment.transfers[0]!.amount);
  const expiredOf = ({ hold }: Transfer): string => (hold?.status === 'expired' ? hold.amount : zeroAmount);
  return sum([zeroAmount, netPaidBy(netPayersOf(holds, amountOf), holds, expiredOf)]);
}

/** Returns the totals of each ledger of a payment. */
export function ledgerTotals(payment: Payment): PaymentTotals[] {
  return distinct(payment.transfers.map(({ ledger }) => ledger)).flatMap((ledger) => {
    const part = (list: 'transfers' | 'holdEvents' | 'refunds' | 'delays'): Transfer[] =>
      payment[list].filter((transfer) => transfer.ledger === ledger);
    const lists = {
      transfers: part('transfers'),
      holdEvents: part('holdEvents'),
      refunds: part('refunds'),
      delays: part('delays'),
    };
    return paymentTotals({ ...payment, ...lists }) ?? [];
  });
}

export function paymentStatus(payment: Payment): Status {
  if (payment.result !== 'ok') return { tone: 'bad', text: 'Refused' };
  // A send of `all` succeeds without transfers if its payees are full or its payers are empty.
  if (payment.transfers.length === 0) return { tone: 'neutral', text: 'Nothing moved' };
  const totals = paymentTotals(payment);
  if (delayEvents(payment).some(isPayment)) return DELAY_CAPTURED;
  if (mainTransfers(payment.transfers).some(isOpenHold)) return statusOf(payment.transfers);
  const hasAny = (field: 'refunded' | 'refundable'): boolean =>
    ledgerTotals(payment).some((one) => isPositive(one[field]));
  if (hasAny('refunded')) return { tone: 'info', text: hasAny('refundable') ? 'Partly refunded' : 'Refunded' };
  if (!totals) return statusOf(payment.transfers);
  if (payment.overrun) return { tone: 'good', text: 'Settled' };
  const releasedAmount = sum([
    ...transactionTotals(payment.transfers).map(({ amount }) => amount),
    negate(totals.paid),
  ]);
  return isPositive(totals.paid) && isPositive(releasedAmount)
    ? { tone: 'info', text: 'Partly captured' }
    : statusOf(payment.transfers);
}
