/** Compares a statement with the transfers of an account, and explains the difference between their closing balances. */
import { createHash } from 'node:crypto';
import { type ChartView, type LedgerClient, LedgerError, type ListedTransfer } from '../../../client';
import { PatternList } from '../../../ledger/accounting/name-pattern';
import { parseMinorUnits } from '../../../projection/history/number-parsing';
import { allTransfers } from '../all-transfers';
import { UsageError } from '../terminal';
import { type LedgerItem, match, type Matching } from './matching';
import { type BankLine, MAX_LINES, type ReconciledAccount, type Statement } from './read-statement';
import { comparable } from './references';

export const DAY_MICROS = 86_400_000_000;
/** A line can match by reference a transfer that is dated this much before or after the statement. */
const REFERENCE_WINDOW_MICROS = 60 * DAY_MICROS;
const MAX_TRANSFERS = 2 * MAX_LINES;
const LABEL_PREFIX = 'reconciled:';
const MAX_LABEL_KEY_BYTES = 64;

/** The side of the account on which money that the bank received is booked. */
export type MoneyIn = 'debit' | 'credit';

export interface LedgerTransfer extends LedgerItem {
  readonly id: string;
}

export interface Reconciliation extends Matching<BankLine, LedgerTransfer> {
  readonly moneyIn: MoneyIn;
  /** False if neither the matches, the chart nor the user said on which side money comes in. */
  readonly isSideKnown: boolean;
  readonly onlyAtBank: readonly BankLine[];
  readonly onlyInLedger: readonly LedgerTransfer[];
  /** The account's balance at the end of the statement's last day, with the bank's sign. */
  readonly ledgerClosing: bigint;
  /** The sum of the matched transfers that are dated after the statement's last day. */
  readonly datedLater: bigint;
}

export interface ReconcileOptions {
  readonly days: number;
  readonly moneyIn?: MoneyIn;
}

/** A transfer between two bank accounts is on both statements, so the label names the account. */
export function reconciledLabel(account: string): string {
  const key = LABEL_PREFIX + account;
  if (Buffer.byteLength(key) <= MAX_LABEL_KEY_BYTES) return key;
  return LABEL_PREFIX + createHash('sha256').update(account).digest('hex').slice(0, 32);
}

export async function reconcile(
  client: LedgerClient,
  account: ReconciledAccount,
  { lines }: Statement,
  options: ReconcileOptions,
): Promise<Reconciliation> {
  const { start, end } = rangeOf(lines);
  const window = options.days * DAY_MICROS;
  const margin = Math.max(window, REFERENCE_WINDOW_MICROS);
  const { transfers, balance } = await readTransfers(client, account, start - margin, end + margin, end);
  const attempt = (
    moneyIn: MoneyIn,
  ): Matching<BankLine, LedgerTransfer> & { moneyIn: MoneyIn; signed: LedgerTransfer[] } => {
    const signed = moneyIn === 'credit' ? transfers : transfers.map((one) => ({ ...one, amount: -one.amount }));
    return { ...match(lines, signed, window), moneyIn, signed };
  };
  const sides = options.moneyIn ? [options.moneyIn] : await likelySides(client, account);
  const [first, second] = (sides.length === 0 ? (['credit', 'debit'] as const) : sides).map(attempt);
  const { signed, ...best } = second && second.matches.size > first!.matches.size ? second : first!;
  const matched = new Set([...best.matches.values()].map(({ transfer }) => transfer));
  return {
    ...best,
    isSideKnown:
      sides.length > 0 || first!.matches.size !== second?.matches.size || (transfers.length === 0 && balance === 0n),
    onlyAtBank: lines.filter((line) => !best.matches.has(line)),
    onlyInLedger: signed.filter((one) => !matched.has(one) && one.time >= start && one.time < end),
    ledgerClosing: best.moneyIn === 'credit' ? balance : -balance,
    datedLater: sumOf([...matched].filter(({ time }) => time >= end)),
  };
}

export function sumOf(items: readonly { readonly amount: bigint }[]): bigint {
  return items.reduce((sum, { amount }) => sum + amount, 0n);
}

/** Whole days in UTC. A statement with a line without a date covers all time. */
function rangeOf(lines: readonly BankLine[]): { start: number; end: number } {
  if (lines.length === 0 || lines.some(({ time }) => time === undefined)) return { start: -Infinity, end: Infinity };
  const days = lines.map(({ time = 0 }) => Math.floor(time / DAY_MICROS));
  const [first, last] = [days.reduce((a, b) => Math.min(a, b)), days.reduce((a, b) => Math.max(a, b))];
  return { start: first * DAY_MICROS, end: (last + 1) * DAY_MICROS };
}

/**
 * An asset is debited when money comes in, whereas `ledger import` credits the account of a statement. The type in the chart
 * says which is tried first, and wins a tie. Returns no side if the account has no type.
 */
async function likelySides(client: LedgerClient, { ledger, name }: ReconciledAccount): Promise<MoneyIn[]> {
  const { accounts } = await client.accounting.chart(ledger).catch((error: unknown): ChartView => {
    // Only callers who may read the whole ledger can see its chart.
    if (error instanceof LedgerError && error.code === 'PERMISSION_DENIED') return { strict: false, accounts: [] };
    throw error;
  });
  const type = accounts[new PatternList(accounts.map(({ pattern }) => pattern)).indexOf(name)]?.type;
  if (!type) return [];
  return type === 'asset' ? ['debit', 'credit'] : ['credit', 'debit'];
}

/** Amounts are credits minus debits. `balance` is the one before `end`. */
async function readTransfers(
  client: LedgerClient,
  account: ReconciledAccount,
  from: number,
  to: number,
  end: number,
): Promise<{ transfers: LedgerTransfer[]; balance: bigint }> {
  const transfers: LedgerTransfer[] = [];
  const label = reconciledLabel(account.name);
  const range = { ...(from > REFERENCE_WINDOW_MICROS && { fromTime: from }), ...(to < Infinity && { toTime: to }) };
  for await (const transfer of allTransfers(client, { account: account.name, by: 'effective', ...range })) {
    const one = ledgerTransfer(transfer, account, label);
    if (one.amount !== 0n) transfers.push(one);
    if (transfers.length > MAX_TRANSFERS) {
      throw new UsageError(
        `reconcile: ${account.name} has more than ${MAX_TRANSFERS} transfers around this statement; split it`,
      );
    }
  }
  const { posted } = await client.balance(
    account.name,
    end < Infinity ? { at: { time: end - 1, by: 'effective' } } : {},
  );
  return { transfers, balance: parseMinorUnits(posted, account.scale) };
}

function ledgerTransfer(transfer: ListedTransfer, { name, scale }: ReconciledAccount, label: string): LedgerTransfer {
  const { id, transaction, labels = {}, creditAccount, amountMoved } = transfer;
  const values = Object.entries(labels).flatMap(([key, value]) => (key.startsWith(LABEL_PREFIX) ? [] : [value]));
  const moved = parseMinorUnits(amountMoved, scale);
  return {
    id,
    amount: creditAccount === name ? moved : -moved,
    time: transfer.effectiveTime || transfer.timestamp,
    references: [id, transaction, ...values].map(comparable).filter(Boolean),
    reconciledWith: Object.hasOwn(labels, label) ? labels[label] : undefined,
  };
}
