/** A shop whose customers pay from their wallets. */
class Shop {
  /** @param {import('ledger-node').LedgerClient} ledger */
  constructor(ledger) {
    this.ledger = ledger;
  }

  /** Returns whether the customer could pay. Repeating an order never charges the customer twice. */
  async sell(orderId, customer, price) {
    const transfer = { id: orderId, debitAccount: `wallets:${customer}`, creditAccount: 'shop:sales', amount: price };
    try {
      await this.ledger.transfer(transfer);
      return true;
    } catch (error) {
      if (error.result === 'insufficient_funds') return false;
      throw error;
    }
  }
}

module.exports = { Shop };
