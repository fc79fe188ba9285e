/** A shop whose customers pay from their wallets. */
class Shop {
  /** @param {import('ledger-node').LedgerClient} ledger */
  constructor(ledger) {
    this.ledger = ledger;
  }

  /** Returns whether the customer could pay. Repeating an order never charges the customer twice. */
  async sell(orderId, customer, price) {
    const transfer = { id: orderId, debitAccount: `wallets:${customer}`, creditAccount: 'shop:sales', amount: price };
    const { result } = await this.ledger.transfer(transfer);
    if (result === 'ok') return true;
    if (result === 'insufficient_funds') return false;
    throw new Error(`Order ${orderId} was refused: ${result}`);
  }
}

module.exports = { Shop };
