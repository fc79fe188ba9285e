// All the money logic of a wallet with cards. Each job is one call, which can be repeated after a timeout or a crash.
// A job that the ledger refuses rejects, and the error's `result` says why.
// Customers and merchants appear only as opaque ids, because nothing can be erased from the ledger.

const ledger = 'EUR';
const BANK = 'bank:eur';
const SCHEME = 'scheme:eur';
const AUTHORIZATION_MS = 7 * 86_400_000;

const wallet = (customer) => `wallets:${customer}`;
const payable = (merchant) => `merchants:${merchant}`;

// Every payment returns the balances as of that payment, so showing them needs no second call.
const returnBalances = true;
const between = (debitAccount, creditAccount) => ({ ledger, debitAccount, creditAccount, returnBalances });

export class CardWallet {
  /** @param {import('../../../dist/client/index.js').LedgerClient} client */
  constructor(client) {
    this.client = client;
  }

  payIn({ id, customer, amount }) {
    return this.client.transfer({ id, amount, ...between(BANK, wallet(customer)) });
  }

  async setDailyLimit({ customer, amount, timeZone }) {
    const spendingLimits = [{ amount, per: 'day', timeZone }];
    return (await this.client.updateAccounts([{ account: wallet(customer), spendingLimits }]))[0];
  }

  /** The wallet still accepts credits, such as a salary. */
  async blockDebits({ customer }) {
    return (await this.client.updateAccounts([{ account: wallet(customer), frozen: 'debits' }]))[0];
  }

  authorize({ id, customer, amount }) {
    return this.client.hold({ id, amount, timeoutMs: AUTHORIZATION_MS, ...between(wallet(customer), SCHEME) });
  }

  /** The amount may include a tip, and the authorization may have ended or not have arrived yet. */
  clear({ id, customer, authorization, amount }) {
    const accounts = between(wallet(customer), SCHEME);
    return this.client.post(authorization, { id, amount, ...accounts, force: true, returnBalances });
  }

  /** The terminal has not asked for an authorization, so the wallet may become overdrawn. */
  clearOffline({ id, customer, amount }) {
    return this.client.transfer({ id, amount, force: true, ...between(wallet(customer), SCHEME) });
  }

  /** Takes back a top-up or a clearing, or an `amount` of it, even if the money has been spent. */
  chargeBack({ id, payment, ...part }) {
    return this.client.reverse(payment, { id, ...part, force: true, returnBalances });
  }

  /** Pays a merchant of the programme. The fee is 3 %, but at most 2.50. */
  order({ order, customer, merchant, amount }) {
    return this.client.send({
      id: `order-${order}`,
      ledger,
      labels: { order },
      amount,
      from: [{ account: wallet(customer) }],
      to: [
        { account: 'income:fees', share: '3%', max: '2.50' },
        { account: payable(merchant), share: 'remaining' },
      ],
      returnBalances,
    });
  }

  markShipped({ order }) {
    return this.client.labelTransaction(`order-${order}`, { status: 'shipped' });
  }

  /** Without `keep`, `all` would include the merchant's credit line. */
  payOut({ id, merchant }) {
    const accounts = { from: [{ account: payable(merchant), keep: '0' }], to: [{ account: BANK }] };
    return this.client.send({ id, ledger, amount: 'all', ...accounts, returnBalances });
  }

  /** Succeeds even after a payout, and beyond any credit line. The merchant's later sales repay the debt. */
  refund({ id, order, ...part }) {
    return this.client.reverseTransaction(`order-${order}`, { id, ...part, force: true, returnBalances });
  }

  /** The id allows one payment for each wallet and month. */
  payInterest({ customer, month, amount }) {
    const id = `interest-${customer}-${month}`;
    return this.client.transfer({ id, amount, ...between('expenses:interest', wallet(customer)) });
  }

  async limits({ customer }) {
    return (await this.client.account(wallet(customer))).account.spendingLimits;
  }

  openAuthorizations({ customer }) {
    return this.client.listHolds(wallet(customer), { side: 'debit' });
  }

  overdrawnWallets() {
    return this.client.listAccounts({ ledger, prefix: wallet(''), overdrawn: true });
  }

  /** Follows what happens to a wallet, from the beginning or after an event's cursor. */
  notifications({ customer, after }) {
    const types = ['transfer.*', 'transaction.*', 'account.updated'];
    return this.client.events.watch({ accounts: [wallet(customer)], types, after });
  }
}
