// The nightly job that pays the sellers. It keeps no state of its own: each write has an id made of the day and the seller,
// and each step finds its work in the ledger. It can therefore be killed at any point and started again.
import { hash } from 'node:crypto';
import { BANK, LEDGER as ledger, payable } from './marketplace.mjs';

const THRESHOLD = '50.00';
const RESERVE_PERCENT = 10n;
const DAY_MS = 86_400_000;
const RESERVE_MS = 90 * DAY_MS;
const PAYOUT = { kind: 'payout' };

const cents = (amount) => BigInt(amount.replace('.', ''));
const euros = (minor) => `${minor}`.replace(/\d+/, (digits) => digits.padStart(3, '0').replace(/..$/, '.$&'));
const sumOf = (rows) => rows.reduce((sum, { change }) => sum + cents(change), 0n);
// An id has at most 64 bytes, which a seller's name can exceed.
const idOf = (kind, day, account) => `${kind}-${day}-${hash('sha256', account).slice(0, 32)}`;

export class Payouts {
  /**
   * @param {import('../../../dist/client/index.js').LedgerClient} client
   * @param {{ pay(order: { reference: string, account: string, amount: string }): Promise<void> }} bank pays each
   * reference once, however often it is asked
   */
  constructor(client, bank) {
    this.client = client;
    this.bank = bank;
  }

  /**
   * Run this for each day after it has ended. Resolves to the refusals, such as that of a frozen seller.
   * @param {string} day a date in UTC, such as 2025-12-01
   */
  async run(day) {
    const start = new Date(`${day}T00:00:00Z`);
    const end = new Date(start.getTime() + DAY_MS);
    if (!(end <= new Date()) || !start.toISOString().startsWith(`${day}T`))
      throw new Error(`Give a day that has ended, such as 2025-12-01, instead of ${day}.`);
    const refusals = new Map();
    // One seller's refusal does not stop the others. Any other error ends the run.
    const noteRefusal = (account) => (error) => {
      if (error.result === undefined) throw error;
      // An earlier run may have used the id for another amount, because the balance has changed since. Its amount stands.
      if (!error.result.startsWith('exists')) refusals.set(account, error.result);
    };
    const sellers = (filter) => this.client.iterateAccounts({ ledger, pattern: payable('*'), ...filter });

    for await (const { account } of sellers({ minPosted: '0.01' }))
      await this.#reserve(account.name, day, end).catch(noteRefusal(account.name));
    // The largest payouts come first. Paying a seller does not disturb the later pages.
    for await (const { account, funds } of sellers({ minAvailable: THRESHOLD, order: '-available' }))
      if (!refusals.has(account.name)) await this.#hold(account.name, funds, day, end).catch(noteRefusal(account.name));
    // The open holds include those of a run that was killed, whose sellers are no longer above the threshold.
    for await (const hold of this.client.iterateHolds(BANK, { side: 'credit' })) {
      if (hold.labels?.kind !== PAYOUT.kind) continue;
      // A freeze does not stop a post, so the payout of a seller who was frozen after the hold waits here.
      const { frozen } = (await this.client.account(hold.debitAccount)).account;
      if (frozen === 'debits' || frozen === 'all') refusals.set(hold.debitAccount, 'debit_account_frozen');
      else await this.#send(hold).catch(noteRefusal(hold.debitAccount));
    }
    return refusals;
  }

  /**
   * Holds a share of the sales less the refunds that the seller's latest reserve has not counted. Each reserve records
   * the sum of its last 90 days, so the next one also covers a night on which the job did not run, and a sale that was
   * dated back into those days. The hold expires by itself, and is never posted.
   */
  async #reserve(account, day, end) {
    const { client } = this;
    let latest;
    for await (const hold of client.iterateHolds(account, { side: 'debit' }))
      if (hold.labels?.kind === 'reserve' && hold.offset > (latest?.offset ?? -1)) latest = hold;
    const hasReserve = latest !== undefined && new Date(latest.labels.until) >= end;
    const until = hasReserve ? new Date(latest.labels.until) : end;
    const from = new Date(until.getTime() - RESERVE_MS);
    const counted = latest && new Date(latest.labels.until) > from ? latest.labels : { from };
    const range = { from: counted.from ?? counted.until, to: until };
    const { rows } = await client.accounting.sums(ledger, account, { sumBy: ['kind', 'day'], ...range });
    const income = rows.filter(({ values: [kind] }) => kind !== PAYOUT.kind);
    const amount = ((sumOf(income) - cents(counted.sales ?? '0')) * RESERVE_PERCENT) / 100n;
    if (amount <= 0n) return;
    const start = new Date(Math.max(from, new Date(range.from)));
    const sales = euros(sumOf(income.filter(({ values: [, date] }) => new Date(date) >= start)));
    const labels = { kind: 'reserve', from: start.toISOString(), until: until.toISOString(), sales };
    // A further reserve of a day is named after the one before it, so that two runs cannot both place it.
    const id = idOf('reserve', day, hasReserve ? latest.id : account);
    const accounts = { ledger, debitAccount: account, creditAccount: 'reserves' };
    await client.hold({ id, ...accounts, amount: euros(amount), labels, timeoutMs: RESERVE_MS, force: true });
  }

  /** Later sales have no reserve yet, so they wait for the next day's payout. `keep` allows for a refund meanwhile. */
  async #hold(account, funds, day, end) {
    const due = cents(funds.available) - (await this.#receivedSince(account, end));
    if (due < cents(THRESHOLD)) return;
    const accounts = { from: [{ account, max: euros(due), keep: '0' }], to: [{ account: BANK }] };
    const id = idOf('payout', day, account);
    await this.client.send({ id, ledger, labels: PAYOUT, amount: 'all', ...accounts, pending: true });
  }

  /** The money stays on hold until the bank has the order. The bank has then paid, so the post is forced. */
  async #send({ transaction, debitAccount, hold }) {
    await this.bank.pay({ reference: transaction, account: debitAccount, amount: hold.amount });
    await this.client.postTransaction(transaction, { id: `${transaction}-paid`, force: true });
  }

  async #receivedSince(account, fromTime) {
    const range = { fromTime, by: 'effective', pageSize: 1 };
    const { opening, closing } = await this.client.accounting.statement(account, range);
    return cents(closing.creditsPosted) - cents(opening.creditsPosted);
  }

  /**
   * Resolves to lines that add up to a payout. They come from the seller's statement since the previous payout. A label
   * on the sales would not work, because a later refund inherits it.
   */
  async covered(seller, day) {
    const { client } = this;
    const account = payable(seller);
    const newestFirst = { account, kinds: ['pending'], labels: PAYOUT, newestFirst: true };
    let [payout, previous] = [];
    for await (const hold of client.iterateTransfers(newestFirst)) {
      if (payout) previous = hold;
      if (previous) break;
      if (hold.transaction === idOf('payout', day, account)) payout = hold;
    }
    if (!payout) throw new Error(`${seller} had no payout for ${day}.`);
    const range = { fromOffset: previous ? previous.offset + 1 : 0, toOffset: payout.offset + 1, group: 'transaction' };
    const rows = [];
    let page = { nextPageToken: '' };
    do {
      page = await client.accounting.statement(account, { ...range, pageToken: page.nextPageToken });
      rows.push(...page.rows.filter(({ change }) => cents(change) !== 0n));
    } while (page.nextPageToken !== '');
    const { opening, closing } = page;
    const isPaidOut = ({ labels }) => labels.kind === PAYOUT.kind;
    const broughtForward = rows
      .filter(isPaidOut)
      .reduce((sum, { change }) => sum + cents(change), cents(opening.posted));
    return [
      ['brought forward', euros(broughtForward)],
      ...rows.filter((row) => !isPaidOut(row)).map(({ id, change }) => [id, change]),
      ['still on hold', euros(cents(payout.amount) - cents(closing.debitsPending))],
      ['left for the next payout', euros(cents(closing.debitsPending) - cents(closing.posted))],
      ['paid out', payout.amount],
    ];
  }
}
