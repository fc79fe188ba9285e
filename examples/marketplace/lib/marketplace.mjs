// The money logic of a marketplace, apart from payouts.mjs. Each job is one write, and none of them computes an amount.
// Every write has an id, so each can be repeated after a timeout or a crash. A write that the ledger refuses rejects.

export const LEDGER = 'EUR';
const ledger = LEDGER;
export const BANK = 'bank:eur';

// The braces keep a customer's two accounts in one partition, if the ledger has several.
const cash = (customer) => `customers:{${customer}}:cash`;
const bonus = (customer) => `customers:{${customer}}:bonus`;
export const payable = (seller) => `sellers:${seller}:payable`;

export class Marketplace {
  /** @param {import('../../../dist/client/index.js').LedgerClient} client */
  constructor(client) {
    this.client = client;
  }

  topUp({ id, customer, amount, effectiveTime }) {
    return this.client.transfer({
      id,
      ledger,
      debitAccount: BANK,
      creditAccount: cash(customer),
      amount,
      effectiveTime,
    });
  }

  grantBonus({ id, customer, amount, effectiveTime }) {
    const accounts = { debitAccount: 'expenses:bonuses', creditAccount: bonus(customer) };
    return this.client.transfer({ id, ledger, ...accounts, amount, effectiveTime });
  }

  /** Takes the bonus first and then cash, and splits the amount. With `pending`, the money is only put on hold. */
  order({ order, customer, seller, amount, pending = false, effectiveTime }) {
    return this.client.send({
      id: `order-${order}`,
      ledger,
      labels: { order, seller },
      amount,
      from: [{ account: bonus(customer) }, { account: cash(customer) }],
      to: [
        { account: payable(seller), share: '85%' },
        { account: 'income:fees', share: '12%' },
        { account: 'tax:payable', share: 'remaining' },
      ],
      pending,
      effectiveTime,
    });
  }

  /** Captures a part of an order that is on hold, or without an `amount` all that is left. */
  capture({ order, ...capture }) {
    return this.client.postTransaction(`order-${order}`, { ...capture, keepRest: 'amount' in capture });
  }

  /** The seller, the fees and the tax each give back their share, even if the seller has been paid out. */
  async refund({ order, ...refund }) {
    // A dispute has used up the order's refunds. After a win, the win is the payment.
    const win = await this.client.getTransaction(`dispute-${order}-won`).catch((error) => {
      if (error.code !== 'NOT_FOUND') throw error;
    });
    const payment = win ? `dispute-${order}-won` : `order-${order}`;
    return this.client.reverseTransaction(payment, { ...refund, force: true });
  }

  /** Gives the customer all that has not been refunded, until the dispute is decided. */
  openDispute({ order, effectiveTime }) {
    return this.client.reverseTransaction(`order-${order}`, { id: `dispute-${order}`, force: true, effectiveTime });
  }

  /** The seller has won, so everyone gets back what the dispute took. */
  winDispute({ order, effectiveTime }) {
    const id = `dispute-${order}-won`;
    return this.client.reverseTransaction(`dispute-${order}`, { id, force: true, effectiveTime });
  }

  payOut({ id, seller, effectiveTime }) {
    const accounts = { from: [{ account: payable(seller), keep: '0' }], to: [{ account: BANK }] };
    return this.client.send({ id, ledger, amount: 'all', ...accounts, effectiveTime });
  }

  findOrder(order) {
    return this.client.getTransaction(`order-${order}`);
  }

  owedToSellers() {
    return this.client.accounting.totals(ledger, payable('*'));
  }

  trialBalance(from, to) {
    return this.client.accounting.trialBalance(ledger, { from, to, depth: 1 });
  }

  /** Lines that only the bank has, such as its fees, are booked as expenses. */
  reconcile(statement) {
    return this.client.accounting.reconcile(BANK, statement, { apply: true, book: 'expenses:bank' });
  }

  closeMonth(before) {
    return this.client.accounting.closePeriod(ledger, before);
  }
}
