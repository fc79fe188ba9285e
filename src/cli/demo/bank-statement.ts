/** Makes a statement of the demo's bank account, for trying out a reconciliation. */
import { type LedgerClient, type ListedTransfer } from '../../client';
import { formatMinor } from '../../ledger/commands/amounts';
import { BANK_ACCOUNT } from './marketplace-data';

const DAY_MICROS = 86_400_000_000;
const DAYS = 7;
const FEE_CENTS = 950n;

const dayOf = (micros: number): string => new Date(micros / 1_000).toISOString().slice(0, 10);
/** Money at the bank is a debit balance in the ledger. */
const centsAtBank = (amount = '0'): bigint => -BigInt(amount.replace('.', ''));

/** Returns the last week as CSV. The bank lacks the newest transfer, and has charged a fee that the ledger lacks. */
export async function bankStatement(client: LedgerClient<'return'>): Promise<string> {
  const now = Date.now() * 1_000;
  const start = (Math.floor(now / DAY_MICROS) - DAYS) * DAY_MICROS;
  const transfers: ListedTransfer[] = [];
  for await (const transfer of client.iterateTransfers({
    account: BANK_ACCOUNT,
    by: 'effective',
    results: ['ok'],
    pageSize: 1_000,
  }))
    transfers.push(transfer);
  const lines = ['Date,Description,Amount,Balance\n'];
  let balance = 0n;
  const add = (time: number, text: string, cents: bigint): void => {
    balance += cents;
    if (time >= start) lines.push(`${dayOf(time)},${text},${formatMinor(cents, 2)},${formatMinor(balance, 2)}\n`);
  };
  for (const { id, effectiveTime, timestamp, entry } of transfers.slice(0, -1))
    add(effectiveTime || timestamp, `Transfer ${id}`, centsAtBank(entry?.change));
  add(now, 'Account fee', -FEE_CENTS);
  return lines.join('');
}
