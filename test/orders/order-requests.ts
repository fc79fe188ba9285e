import { setTimeout } from 'node:timers/promises';
import { type LedgerClient } from '../../src/client';
import { heldBy, isCard, type Order, payerOf, sharesOf } from './order-model';

export const ACTIONS = ['retry', 'capture', 'void', 'refund', 'relabel', 'lookUp'] as const;
export type Action = (typeof ACTIONS)[number];

const RESULT_OF_ENDING = {
  pending: 'ok',
  posted: 'pending_transfer_already_posted',
  voided: 'pending_transfer_already_voided',
  expired: 'pending_transfer_expired',
};

const idOf = ({ number }: Order) => `order-${number}`;

/** Whether the action makes sense. That includes the requests that the ledger must refuse because they come too late. */
export function isPossible(action: Action, order: Order): boolean {
  if (action === 'refund') return order.refunded < order.posted;
  return order.kind !== 'sale' || (action !== 'capture' && action !== 'void');
}

/** Sends the requests of orders, checks each answer, and updates the order. One order's requests must not overlap. */
export class OrderRequests implements Record<Action, (order: Order) => Promise<void>> {
  private lastId = 0;

  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly metadata: Buffer,
    private readonly moreLabels: Readonly<Record<string, string>> = {},
  ) {}

  async place(order: Order): Promise<void> {
    const outcome = await this.sendOrder(order);
    check('placing', order, outcome, { result: 'ok' });
    order.offset = outcome.offset;
    // From now on, the model counts the hold as expired.
    if (order.kind === 'expiring card') await setTimeout(5);
  }

  async retry(order: Order): Promise<void> {
    check('retry', order, await this.sendOrder(order), { result: 'ok', replayed: true, offset: order.offset });
  }

  /** A card is cleared for less than was authorized, even after its hold has expired. A second capture is a retry. */
  async capture(order: Order): Promise<void> {
    const amount = order.amount - Number(isCard(order));
    const input = { id: `capture-${order.number}`, metadata: this.metadata };
    const outcome = isCard(order)
      ? await this.client.post(idOf(order), { ...input, amount: `${amount}`, force: order.kind === 'expiring card' })
      : await this.client.postTransaction(idOf(order), input);
    if (order.status === 'voided') return check('capture', order, outcome, { result: RESULT_OF_ENDING.voided });
    check('capture', order, outcome, { result: 'ok', ...(order.status === 'posted' && { replayed: true }) });
    order.status = 'posted';
    order.posted = amount;
  }

  async void(order: Order): Promise<void> {
    const input = { id: `void-${++this.lastId}` };
    const outcome = await this.client[isCard(order) ? 'void' : 'voidTransaction'](idOf(order), input);
    check('void', order, outcome, { result: RESULT_OF_ENDING[order.status] });
    if (order.status === 'pending') order.status = 'voided';
  }

  /** Every fourth order asks for too much first, which shows whether the ledger remembers the earlier refunds. */
  async refund(order: Order): Promise<void> {
    const reverse = (amount: number) => {
      const input = { id: `refund-${++this.lastId}`, amount: `${amount}` };
      return isCard(order)
        ? this.client.reverse(`capture-${order.number}`, input)
        : this.client.reverseTransaction(idOf(order), input);
    };
    const rest = order.posted - order.refunded;
    if (order.number % 4 === 0)
      check('excessive refund', order, await reverse(rest + 1), { result: 'reversed_transfer_amount_exceeded' });
    const amount = Math.ceil(rest / 2);
    check('refund', order, await reverse(amount), { result: 'ok' });
    order.refunded += amount;
  }

  async relabel(order: Order): Promise<void> {
    const change = { step: `${++order.step}` };
    const { labels } = await this.client[isCard(order) ? 'labelTransfer' : 'labelTransaction'](idOf(order), change);
    check('change of labels', order, labels, { order: `${order.number}`, ...change });
  }

  async lookUp(order: Order): Promise<void> {
    const labels = { order: `${order.number}`, step: `${order.step}` };
    if (isCard(order)) {
      const found = await this.client.getTransfer(idOf(order));
      // The record that releases an expired hold may not have been written yet.
      const status = order.status === 'expired' && found.hold?.status === 'pending' ? 'pending' : order.status;
      const actual = { ...found, ...found.labels, status: found.hold?.status };
      return check('lookup', order, actual, { ...labels, status, amount: `${order.amount}.00`, offset: order.offset });
    }
    const found = await this.client.getTransaction(idOf(order));
    const totals = { held: `${heldBy(order)}.00`, posted: `${order.posted}.00`, reversed: `${order.refunded}.00` };
    check('lookup', order, { ...found, ...found.labels }, { ...labels, ...totals });
  }

  private sendOrder(order: Order) {
    const labels = { order: `${order.number}`, step: '0', ...this.moreLabels };
    const common = { id: idOf(order), amount: `${order.amount}`, labels, metadata: this.metadata };
    if (isCard(order)) {
      const timeoutMs = order.kind === 'expiring card' ? 1 : 7 * 86_400_000;
      return this.client.hold({ ...common, debitAccount: payerOf(order), creditAccount: 'scheme', timeoutMs });
    }
    const to = Object.entries(sharesOf(order)).map(([account, percent]) => ({ account, share: `${percent}%` }));
    return this.client.send({
      ...common,
      from: [{ account: payerOf(order) }],
      to,
      pending: order.kind === 'held sale',
    });
  }
}

function check(request: string, order: Order, actual: any, expected: object): void {
  for (const [field, value] of Object.entries(expected)) {
    if (actual[field] === value) continue;
    throw new Error(`The ${request} of ${JSON.stringify(order)} gave ${field} ${actual[field]} instead of ${value}.`);
  }
}
