/**
 * Finds the rows of an export that have used the current period of a spending limit. A limit counts only the debits that
 * follow its creation, so these rows are the payer's latest debits that add up to the exported usage.
 */
import { type Decimal } from 'decimal.js';
import { z } from 'zod';
import { UsageError } from '../../../errors/command-errors';
import { type CalendarPeriod, MICROS_PER_MINUTE, periodAt } from '../../../ledger/spending/calendar';
import { MAX_SPENDING_LIMITS } from '../../../ledger/spending/spending-limits';
import { calendarMicros } from '../../../text/time-text';
import { timeZoneOf } from '../../../text/time-zones';
import { storedZoneName, zoneProblem } from '../../../text/zone-names';
import { ExactDecimal, parseExact, ZERO } from '../statement/exact';
import { type ExportRow } from './export-transactions';
import { tryParseJson } from '../../../platform/values';

const MAX_TRACKED_ROWS = 5_000_000;

const USAGE_SCHEMA = z.strictObject({
  per: z.enum(['day', 'week', 'month']),
  time_zone: z.string(),
  resets_at: z.string().refine((text) => calendarMicros(text) !== undefined),
  amount: z.string().regex(/^\d{1,40}(?:\.\d{1,40})?$/),
  count: z.int().min(0),
  /** Set if nothing is left of the limit. Forced payments may then have used more than the account shows. */
  exhausted: z.boolean(),
});
/** An element of the column `spending_used`. */
export type SpendingUsage = z.infer<typeof USAGE_SCHEMA>;

/** A period in which the debits of an account count from a line of the converted file on. */
export interface CountedPeriod {
  readonly per: CalendarPeriod;
  readonly timeZone: string;
  readonly resetsAt: number;
  readonly firstLine: number;
}

interface Debit {
  readonly line: number;
  readonly time: number;
  /** What the row took, less what its hold has released. */
  amount: Decimal;
  /** Whether the row began a payment, which is all that one request takes from one account. */
  readonly isFirst: boolean;
}

interface Payer {
  readonly usages: readonly SpendingUsage[];
  readonly debits: Debit[];
  lastPayment?: { readonly transaction: string; readonly debits: Debit[] };
}

export class ExportSpending {
  private readonly payers = new Map<string, Payer>();
  private readonly openHolds = new Map<string, { amount: Decimal; readonly payment: Debit[] }>();
  private debitCount = 0;

  /** Reads the usage of an account. It must precede the account's debits of the current periods. */
  addUsage(account: string, cell: string, line: number): void {
    if (!this.payers.has(account)) this.payers.set(account, { usages: usagesOf(cell, line), debits: [] });
  }

  addRow(row: ExportRow, line: number, time: string): void {
    const { id = '', kind, from = '', transaction = '', pending_id: holdId = '' } = row;
    const [payer, hold] = [this.payers.get(from), this.openHolds.get(holdId)];
    if (!payer && !hold && kind !== 'pending') return;
    const amount = parseExact(row['amount'] ?? '') ?? hold?.amount ?? ZERO;
    const charge = (payment: Debit[], added: Decimal): void => {
      if (!payer) return;
      const debit = { line, time: calendarMicros(time) ?? 0, amount: added, isFirst: !hold && payment.length === 0 };
      for (const list of [payment, payer.debits]) list.push(debit);
      this.debitCount++;
    };
    if (hold) {
      const rest = /^true$/i.test(row['keep_rest'] ?? '') ? ExactDecimal.max(hold.amount.minus(amount), 0) : ZERO;
      const left = kind === 'adjust' ? amount : rest;
      const change = left.plus(kind === 'post' ? amount : 0).minus(hold.amount);
      if (change.gt(0)) charge(hold.payment, change);
      else release(hold.payment, change.negated());
      hold.amount = left;
      if (left.isZero()) this.openHolds.delete(holdId);
    } else if (kind !== 'void' && kind !== 'adjust') {
      const payment = transaction && payer?.lastPayment?.transaction === transaction ? payer.lastPayment.debits : [];
      if (payer) payer.lastPayment = { transaction, debits: payment };
      charge(payment, amount);
      if (kind === 'pending') this.openHolds.set(id, { amount, payment });
    }
    if (this.debitCount + this.openHolds.size > MAX_TRACKED_ROWS)
      throw new UsageError(
        `import: the export has more than ${MAX_TRACKED_ROWS} open holds and recent debits of accounts with spending limits; restore a backup instead`,
      );
  }

  /** Returns the periods by the names of their accounts. */
  finish(): Map<string, CountedPeriod[]> {
    return new Map(
      [...this.payers].map(([name, { usages, debits }]) => [name, usages.map((usage) => countedPeriod(usage, debits))]),
    );
  }
}

/** A hold gives back its latest increase first. */
function release(payment: readonly Debit[], amount: Decimal): void {
  for (let i = payment.length - 1; i >= 0 && amount.gt(0); i--) {
    const debit = payment[i]!;
    const part = ExactDecimal.min(debit.amount, amount);
    [debit.amount, amount] = [debit.amount.minus(part), amount.minus(part)];
  }
}

function countedPeriod(usage: SpendingUsage, debits: readonly Debit[]): CountedPeriod {
  const [per, timeZone] = [usage.per, storedZoneName(usage.time_zone)];
  const [zone, resetsAt] = [timeZoneOf(timeZone, Date.now())!, calendarMicros(usage.resets_at)!];
  const periodOf = (time: number): number => periodAt(per, zone, Math.floor(time / MICROS_PER_MINUTE));
  let [amount, count, firstLine] = [ZERO, 0, Infinity];
  for (const debit of debits.toReversed()) {
    // The usage can also come from just before the period, if the limit's zone was changed.
    const isExplained = amount.gte(usage.amount) && count >= usage.count;
    if (isExplained && (!usage.exhausted || periodOf(debit.time) < periodOf(resetsAt - 1))) break;
    amount = amount.plus(debit.amount);
    if (debit.isFirst && debit.amount.gt(0)) count++;
    firstLine = debit.line;
  }
  return { per, timeZone, resetsAt, firstLine };
}

function usagesOf(cell: string, line: number): SpendingUsage[] {
  const problem = `import: spending_used in line ${line} of the export`;
  const { data: usages } = z.array(USAGE_SCHEMA).max(MAX_SPENDING_LIMITS).safeParse(tryParseJson(cell));
  if (!usages) throw new UsageError(`${problem} cannot be read; export the transfers again`);
  for (const { time_zone: zone } of usages)
    if (!timeZoneOf(storedZoneName(zone), Date.now()))
      throw new UsageError(`${problem}: "${zone}" ${zoneProblem(zone)}`);
  return usages;
}
