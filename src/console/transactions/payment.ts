/** Loads a transfer or a transaction with everything that has happened to it since. */
import { apiPath, CallError, get, getIfExists } from '../api/http';
import { type Transfer, type TransferPage } from '../api/types';
import { isPositive, negate, sum } from '../format/money';
import { amountOf, distinct, type Status, statusOf } from './transfer-groups';

export interface Payment {
  readonly id: string;
  readonly isTransaction: boolean;
  readonly result: string;
  readonly timestamp: number;
  readonly labels: Transfer['labels'];
  /** Empty for a split payment that was refused before it was divided. */
  readonly transfers: readonly Transfer[];
  /** The captures, voids and changes of its holds. */
  readonly holdEvents: readonly Transfer[];
  readonly refunds: readonly Transfer[];
}

type Head = Omit<Payment, 'holdEvents' | 'refunds'>;

/** Browsers refuse to have thousands of requests in flight. */
const LOOKUPS_AT_ONCE = 50;

async function lookUp(ids: readonly string[]): Promise<Transfer[]> {
  const found: (Transfer | undefined)[] = [];
  for (let at = 0; at < ids.length; at += LOOKUPS_AT_ONCE) {
    const lookups = ids.slice(at, at + LOOKUPS_AT_ONCE).map((id) => getIfExists<Transfer>(apiPath(['transfers', id])));
    found.push(...(await Promise.all(lookups)));
  }
  return found.filter((transfer) => transfer !== undefined);
}

/** A refusal that leaves its id free for another attempt is only in the history. */
async function loadFromHistory(id: string): Promise<Transfer> {
  const { transfers } = await get<TransferPage>(
    apiPath(['transfers'], { id, result: 'any', newest_first: true, page_size: 1 }),
  );
  if (!transfers[0]) throw new CallError('There is no transfer with this id.', 404, 'not_found');
  return transfers[0];
}

async function loadHead(id: string, isTransaction: boolean): Promise<Head> {
  if (isTransaction) return { ...(await get<Head>(apiPath(['transactions', id]))), isTransaction };
  const transfer = (await lookUp([id]))[0] ?? (await loadFromHistory(id));
  return { ...transfer, id, isTransaction, transfers: [transfer] };
}

export async function loadPayment(id: string, isTransaction: boolean): Promise<Payment> {
  const head = await loadHead(id, isTransaction);
  const holdEvents = await lookUp(
    distinct(head.transfers.flatMap(({ hold }) => [hold?.changed_by ?? [], hold?.resolved_by ?? []].flat())),
  );
  const refunds = await lookUp([...head.transfers, ...holdEvents].flatMap((transfer) => transfer.reversed_by));
  return { ...head, holdEvents, refunds };
}

export interface PaymentTotals {
  readonly ledger: string | null;
  readonly held: string;
  readonly paid: string;
  readonly refunded: string;
  readonly refundable: string;
}

/** Returns undefined if the transfers are in several ledgers, whose amounts cannot be added. */
export function paymentTotals({ transfers, holdEvents, refunds }: Payment): PaymentTotals | undefined {
  const [ledger, ...others] = distinct(transfers.map((transfer) => transfer.ledger));
  if (ledger === undefined || others.length > 0) return undefined;
  const zero = transfers[0]!.amount.replace(/^\d+/, '0').replaceAll(/\d/g, '0');
  const moved = (list: readonly Transfer[]): string =>
    sum([zero, ...list.map((transfer) => transfer.amount_moved ?? zero)]);
  const [paid, refunded] = [moved([...transfers, ...holdEvents]), moved(refunds)];
  const held = sum(transfers.map(({ hold }) => (hold?.status === 'pending' ? hold.amount : zero)));
  return { ledger, held, paid, refunded, refundable: sum([paid, negate(refunded)]) };
}

export function paymentStatus(payment: Payment): Status {
  if (payment.result !== 'ok') return { tone: 'bad', text: 'Refused' };
  const totals = paymentTotals(payment);
  if (!totals || isPositive(totals.held)) return statusOf(payment.transfers);
  if (isPositive(totals.refunded))
    return { tone: 'info', text: isPositive(totals.refundable) ? 'Partly refunded' : 'Refunded' };
  const released = sum([...payment.transfers.map(amountOf), negate(totals.paid)]);
  return isPositive(totals.paid) && isPositive(released)
    ? { tone: 'info', text: 'Partly captured' }
    : statusOf(payment.transfers);
}
