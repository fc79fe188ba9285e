/** Writes the history of a marketplace. Most transfers are packed rows, because those are the quickest to write. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RowMaker } from '../../src/bench/load/row-maker';
import { type LedgerClient, type TransferInput } from '../../src/client';
import { PACKED_ROW_BYTES } from '../../src/ledger/codecs/packed-rows';
import { expectOk } from '../load/client-calls';

export const LEDGER = 'EUR';
export const BUYERS = 'buyers:*:cash';
export const FEES = 'income:fees';
/** This customer has the same number of transfers, however long the history is. */
export const CUSTOMER = 'buyers:metered';
const CUSTOMER_TRANSFERS = 3_000;
export const buyer = (n: number): string => `buyers:${n}:cash`;
const seller = (n: number): string => `sellers:${n}:payable`;
export const bank = (lines: number): string => `bank:${lines}`;
export const statementFile = (folder: string, lines: number): string => join(folder, `statement-${lines}.csv`);
export const reportFile = (statement: string): string => statement.replace(/csv$/, 'stripe.csv');

const BATCH = 8_000;
/** Of each batch of transfers, this many are orders with their own ids and labels. */
const ORDERS_PER_BATCH = 240;
const BUYERS_PER_SELLER = 9;
/**
 * The share of the accounts that is active at one time, and the last share of the history, in which all of them are.
 */
const ACTIVE_SHARE = 0.02;
const LAST_SHARE = 0.05;
const DAY_MICROS = 86_400_000_000;
const BACK_DATED_DAYS = 90;
const CHART = [
  { pattern: 'bank:*', type: 'asset', minBalance: null, autoOpen: true },
  { pattern: BUYERS, type: 'liability', minBalance: null },
  { pattern: 'sellers:*:payable', type: 'liability', minBalance: null },
  { pattern: CUSTOMER, type: 'liability', minBalance: null, autoOpen: true },
  { pattern: FEES, type: 'income' },
] as const;

export interface Sizes {
  /** The transfers of the bank statements come on top of these. */
  readonly transfers: number;
  readonly accounts: number;
  /** The number of lines of each bank statement. */
  readonly statements: readonly number[];
}

/** What a measurement can ask for. */
export interface Landmarks {
  /** The times, in microseconds since the Unix epoch, at which one third and two thirds were written. */
  readonly from: number;
  readonly to: number;
  /** The id of an early order, which is also the value of its label `order`. */
  readonly order: string;
}

export async function writeMarketplace(
  client: LedgerClient<'return'>,
  sizes: Sizes,
  folder: string,
  signal: AbortSignal,
): Promise<Landmarks> {
  await client.createLedgers([{ code: LEDGER, scale: 2 }]);
  await client.accounting.setChart(LEDGER, { accounts: [...CHART] });
  const sellers = Math.ceil(sizes.accounts / (BUYERS_PER_SELLER + 1));
  const market = new Market(
    await openAccounts(client, sizes.accounts - sellers, buyer),
    await openAccounts(client, sellers, seller),
    await openAccounts(client, 1, () => FEES),
  );
  const times: number[] = [];
  for (let first = 0; first < sizes.transfers; first += BATCH) {
    signal.throwIfAborted();
    const count = Math.min(BATCH, sizes.transfers - first);
    await market.trade(client, first, count, first / sizes.transfers);
    const usageAt = (transfers: number): number => Math.floor((CUSTOMER_TRANSFERS * transfers) / sizes.transfers);
    await writeUsage(client, usageAt(first), usageAt(first + count));
    times.push(Date.now() * 1_000);
  }
  for (const lines of sizes.statements) await writeStatement(client, lines, statementFile(folder, lines));
  const timeAt = (share: number): number => times[Math.floor(times.length * share)] ?? 0;
  return { from: timeAt(1 / 3), to: timeAt(2 / 3), order: 'order-0' };
}

async function writeUsage(client: LedgerClient<'return'>, first: number, end: number): Promise<void> {
  const usage = { debitAccount: CUSTOMER, creditAccount: FEES, ledger: LEDGER, amount: '0.07' };
  const written = Array.from({ length: end - first }, async (_, n) => {
    expectOk('transfer', (await client.transfer({ ...usage, labels: { model: `m${(first + n) % 7}` } })).result);
  });
  await Promise.all(written);
}

/** Returns the accounts' handles. */
async function openAccounts(
  client: LedgerClient<'return'>,
  count: number,
  nameOf: (n: number) => string,
): Promise<bigint[]> {
  const handles: bigint[] = [];
  for (let first = 0; first < count; first += BATCH) {
    const names = Array.from({ length: Math.min(BATCH, count - first) }, (_, n) => nameOf(first + n));
    for (const { handle } of await client.openAccounts(names.map((name) => ({ name, ledger: LEDGER })))) {
      handles.push(handle);
    }
  }
  return handles;
}

class Market {
  private readonly ids: RowMaker;

  constructor(
    private readonly buyers: readonly bigint[],
    private readonly sellers: readonly bigint[],
    private readonly fees: readonly bigint[],
  ) {
    this.ids = new RowMaker(randomBytes(8), [1n, 2n]);
  }

  /** @param progress the share of the history that is written */
  async trade(client: LedgerClient<'return'>, first: number, count: number, progress: number): Promise<void> {
    const orders = Math.ceil((count * ORDERS_PER_BATCH) / BATCH);
    const rows = this.ids.rows(first, count - orders);
    for (let at = 0, n = first; at < rows.length; at += PACKED_ROW_BYTES, n++) {
      rows.writeBigUInt64LE(activeAccount(this.buyers, progress), at + 16);
      rows.writeBigUInt64LE(activeAccount(n % 3 === 0 ? this.fees : this.sellers, progress), at + 24);
      rows.writeUInt32LE(1 + (n % 50_000), at + 32);
    }
    const written = Array.from({ length: orders }, async (_, n) => {
      const { result } = await client.transfer(this.order(first + n, progress));
      if (result !== 'insufficient_funds') expectOk('transfer', result);
    });
    await Promise.all(written);
    const refused = rows.length === 0 ? [] : (await client.submitRows(rows)).refused;
    if (refused.length > 0) throw new Error(`${refused.length} rows were refused.`);
  }

  /** In each batch, one order is refused, one is a hold, and a tenth are dated back. */
  private order(n: number, progress: number): TransferInput {
    const id = `order-${n}`;
    const order = {
      id,
      debitHandle: activeAccount(this.buyers, progress),
      creditHandle: activeAccount(this.sellers, progress),
      amount: '25.00',
      labels: { order: id, channel: n % 2 === 0 ? 'web' : 'app' },
    };
    if (n % BATCH === 1) return { ...order, debitHandle: this.fees[0]!, amount: '1000000000000.00' };
    if (n % BATCH === 2) return { ...order, kind: 'pending' };
    const effectiveTime = Date.now() * 1_000 - Math.round((1 - progress) * BACK_DATED_DAYS * DAY_MICROS);
    return n % 10 === 0 ? { ...order, effectiveTime } : order;
  }
}

/** Returns a random account from a window that moves over all accounts as the history grows. */
function activeAccount(handles: readonly bigint[], progress: number): bigint {
  const start = (progress / (1 - LAST_SHARE)) * (1 - ACTIVE_SHARE);
  const position = progress >= 1 - LAST_SHARE ? Math.random() : start + Math.random() * ACTIVE_SHARE;
  return handles[Math.floor(position * handles.length)]!;
}

/** Pays labelled orders into a bank account, and writes a bank's statement and a provider's report of them. */
async function writeStatement(client: LedgerClient<'return'>, lines: number, file: string): Promise<void> {
  const today = new Date().toISOString().slice(0, 10);
  const text = ['Date,Description,Amount'];
  const report = ['balance_transaction_id,source_id,created_utc,currency,gross,fee,net,reporting_category'];
  for (let first = 0; first < lines; first += BATCH) {
    const payments = Array.from({ length: Math.min(BATCH, lines - first) }, async (_, n) => {
      const order = `order-${lines}-${first + n}`;
      const amount = `${1 + (n % 500)}.00`;
      text.push(`${today},Payment ${order},${amount}`);
      report.push(`txn_${first + n},${order},${today} 00:00:00,eur,${amount},0.00,${amount},charge`);
      const accounts = { debitAccount: bank(lines), creditAccount: seller(0) };
      expectOk('transfer', (await client.transfer({ ...accounts, ledger: LEDGER, amount, labels: { order } })).result);
    });
    await Promise.all(payments);
  }
  writeFileSync(file, text.join('\n'));
  writeFileSync(reportFile(file), report.join('\n'));
}
