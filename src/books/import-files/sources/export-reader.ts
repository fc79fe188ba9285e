/**
 * Converts the CSV output of `ledger transfers` or `ledger account list` to NDJSON for the import. The format of these
 * files is known, so the heuristics that the import uses for other systems' tables (decimal marks, totals, quotes) must
 * not be applied.
 */
import { createHash } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { type Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { unescapeCellStart, unescapeFormula } from '../../../text/spreadsheet-text';
import { calendarMicros } from '../../../text/time-text';
import { parseZone, storedZoneName, zoneProblem } from '../../../text/zone-names';
import { csvFields } from '../formats/csv-fields';
import { GRANT_COLUMNS } from '../grant-values';
import { type NamedTransfer } from '../import-row';
import { type InputRecord, RecordSplitter, splitRecords } from '../input-records';
import { UsageError } from '../../../errors/command-errors';
import { EXPORT_HEADERS, TRANSFER_EXPORT_COLUMNS, ZONE_COLUMN } from './export-columns';
import { type Decimal } from 'decimal.js';
import { z } from 'zod';
import { type CalendarPeriod, MICROS_PER_MINUTE, periodAt } from '../../../ledger/spending/calendar';
import { MAX_SPENDING_LIMITS } from '../../../ledger/spending/spending-limits';
import { timeZoneOf } from '../../../text/time-zones';
import { ExactDecimal, parseExact, ZERO } from '../statement/exact';
import { tryParseJson } from '../../../platform/values';

const ACCOUNT_FIELDS = [
  'ledger',
  'min_balance',
  'max_balance',
  'user_data',
  'metadata',
  'imported_time',
  'labels',
  ...GRANT_COLUMNS,
];
const CONTROL_FIELDS = ['closed', 'frozen', 'spending_limits', 'locked'];
/** Columns to import. The excluded columns describe the transfer's outcome in the source ledger. */
const TRANSFER_FIELDS = TRANSFER_EXPORT_COLUMNS.filter(
  (name) => !['offset', 'time', 'result', 'balancing_limit', 'after_expiry', 'spending_used'].includes(name),
);
const IN_TRANSIT_PATTERN = /^in-transit:\d+:\d+:[\w.-]+(:\d+)?$/;
const MAX_DEADLINES = 5_000_000;

/** When a hold expires in the source. The lines are those of the converted file. */
export interface HoldDeadline {
  readonly expiresAt: number;
  /** The row that sets the timeout. */
  readonly line: number;
  /** The last row that needs the hold to be open. */
  lastLine: number;
}

/** What the converted rows of an export leave out. */
export interface ExportOmissions {
  /** The number of accounts whose controls are not set. */
  controls: number;
  /** The time zones by the codes of their ledgers, apart from UTC. */
  readonly zones: Map<string, string>;
  /** The deadlines by the ids of their holds. */
  readonly deadlines: Map<string, HoldDeadline>;
  /** The periods of spending limits that are partly used, by the names of their accounts. */
  readonly spending: ReadonlyMap<string, readonly CountedPeriod[]>;
  /** Whether the file has spending limits, and comes from a version that does not export their usage. */
  lacksUsage: boolean;
  /** Whether a transaction posts or voids holds, and the file comes from a version that does not export how. */
  lacksEndings: boolean;
  /** When the source applied the last request of the file, or an empty text. An expiry is no request. */
  lastRequestTime: string;
}

/** @returns the export's columns if the text starts with the header of an export, otherwise undefined */
export function exportColumnsOf(head: string): readonly string[] | undefined {
  const header = /^([^\r\n]*)/.exec(head)?.[1];
  return EXPORT_HEADERS.find((columns) => columns.join(',') === header);
}

/**
 * Writes the export to `path` as NDJSON. Except within interleaved transactions, every row keeps its line number, so that
 * errors refer to the right line. Freezes and other controls would refuse the old transfers, so they need `withControls`.
 */
export async function writeExportAsJson(
  columns: readonly string[],
  open: () => Readable,
  path: string,
  { signal, withControls = false }: { readonly signal: AbortSignal; readonly withControls?: boolean },
): Promise<ExportOmissions> {
  const write = async (transactions: ExportTransactions): Promise<ExportOmissions> => {
    const converter = new ExportConverter(columns, withControls, transactions);
    async function* convert(parts: AsyncIterable<Buffer>): AsyncGenerator<string> {
      for await (const records of splitRecords(parts, new RecordSplitter(true))) yield converter.convert(records);
    }
    await pipeline(open(), convert, createWriteStream(path), { signal });
    return { ...converter.omissions, spending: converter.spending.finish() };
  };
  const firstPass = new ExportTransactions();
  const omissions = await write(firstPass);
  return firstPass.interleaved.size === 0 ? omissions : write(new ExportTransactions(firstPass.interleaved));
}

class ExportConverter {
  readonly omissions: Omit<ExportOmissions, 'spending'> = {
    controls: 0,
    zones: new Map(),
    deadlines: new Map(),
    lacksUsage: false,
    lacksEndings: false,
    lastRequestTime: '',
  };
  readonly spending = new ExportSpending();
  private line = 1;
  private time = '';
  private readonly hasInnerQuotes: boolean;

  constructor(
    private readonly columns: readonly string[],
    private readonly withControls: boolean,
    private readonly transactions: ExportTransactions,
  ) {
    this.hasInnerQuotes = columns.includes('whole_transaction') || columns.includes('locked');
  }

  convert(records: readonly InputRecord[]): string {
    let text = '';
    for (const record of records) {
      if (record.line === 1 || record.bytes.length === 0) continue;
      const row = this.rowOf(record);
      if (row['spending_used']) this.spending.addUsage(row['from'] ?? '', row['spending_used'], record.line);
      const item = this.columns[0] === 'account' ? this.accountOf(row) : this.transferOf(row, record.line);
      if (!item) continue;
      const emptyLines = Math.max(0, record.line - this.transactions.waitingRows - this.line);
      text += '\n'.repeat(emptyLines);
      this.line += emptyLines;
      for (const { time = '', ...due } of this.transactions.add(item, record.line)) {
        this.noteDeadline(due, time);
        this.spending.addRow(due, this.line, time);
        text += `${JSON.stringify(due)}\n`;
        this.line++;
      }
    }
    return text;
  }

  private noteDeadline({ id = '', pending_id: hold = id, timeout_ms: timeout }: Row, time: string): void {
    const { line } = this;
    const { deadlines } = this.omissions;
    const [start, earlier] = [Number(timeout) > 0 ? calendarMicros(time) : undefined, deadlines.get(hold)];
    if (start !== undefined) deadlines.set(hold, { expiresAt: start + Number(timeout) * 1000, line, lastLine: line });
    else if (earlier) earlier.lastLine = line;
    if (deadlines.size > MAX_DEADLINES)
      throw new UsageError(`import: the export has more than ${MAX_DEADLINES} open holds; restore a backup instead`);
  }

  private rowOf({ bytes, line }: InputRecord): Row {
    const cells = csvFields(bytes.toString('utf8'));
    if (typeof cells === 'string' || cells.length !== this.columns.length) {
      const problem = typeof cells === 'string' ? cells : `${cells.length} fields, the header ${this.columns.length}`;
      throw new UsageError(`import: line ${line} of the export has ${problem}; nothing was done`);
    }
    return Object.fromEntries(this.columns.map((name, i) => [name, this.textOf(name, cells[i] ?? '')]));
  }

  /** Labels are JSON, which needs no quotes within a cell, and older exports have no such quotes at all. */
  private textOf(column: string, cell: string): string {
    return this.hasInnerQuotes && column !== 'labels' ? unescapeFormula(cell) : unescapeCellStart(cell);
  }

  /** Converts a row to an account. Returns undefined for in-transit accounts, because each cluster opens its own. */
  private accountOf(row: Row): Row | undefined {
    const { account: name = '' } = row;
    if (IN_TRANSIT_PATTERN.test(name)) return undefined;
    const { ledger, [ZONE_COLUMN]: zone } = row;
    if (ledger && zone && zone !== 'UTC' && this.omissions.zones.get(ledger) !== zone) {
      if (!parseZone(zone)) throw new UsageError(`import: ${ZONE_COLUMN} ${JSON.stringify(zone)} ${zoneProblem(zone)}`);
      this.omissions.zones.set(ledger, zone);
    }
    const controls = pickNonEmpty({ ...row, closed: row['closed']?.replace(/^false$/i, '') ?? '' }, CONTROL_FIELDS);
    const hasControls = Object.keys(controls).length > 0;
    this.omissions.lacksUsage ||= !('locked' in row) && /day|week|month/.test(row['spending_limits'] ?? '');
    if (this.withControls)
      return hasControls ? { name, ...pickNonEmpty(row, ['ledger']), ...withStoredZones(controls) } : undefined;
    if (hasControls) this.omissions.controls++;
    return { name, ...pickNonEmpty(row, ACCOUNT_FIELDS) };
  }

  /** Converts a row to a transfer. Returns undefined if the transfer was refused in the source ledger. */
  private transferOf(row: Row, line: number): Row | undefined {
    const { kind, pending_id: hold = '', result = '', time = '' } = row;
    if (result === '') throw new UsageError(`import: line ${line} of the export has no result; write ok there`);
    if (result !== 'ok') return undefined;
    if (time !== '' && time < this.time) {
      const advice = 'export it again with --by posting, and without --newest-first';
      throw new UsageError(`import: line ${line} of the export is older than the line before it; ${advice}`);
    }
    this.time = time || this.time;
    // The copy gets a new timestamp, so only its effective time can keep it on its day.
    const date = { effective_time: row['effective_time'] || time };
    if (kind === 'expiry')
      return { id: expiryId(hold), kind: 'void', pending_id: hold, ...pickNonEmpty(row, ['from', 'to']), ...date };
    this.omissions.lastRequestTime = this.time;
    this.omissions.lacksEndings ||=
      (kind === 'post' || kind === 'void') && !!row['transaction'] && !('whole_transaction' in row);
    // If an adjustment only set a timeout and that timeout no longer applies, the exported row has neither an amount
    // nor a timeout.
    if (kind === 'adjust' && !row['amount'] && !row['timeout_ms']) return undefined;
    const fields = { ...row, ...date, kind: kind === 'reversal' ? 'plain' : (kind ?? '') };
    return { ...pickNonEmpty(fields, TRANSFER_FIELDS), time };
  }
}

/** The source may have stored a limit under an abbreviation such as IST, which a new limit cannot have. */
function withStoredZones(controls: Row): Row {
  const limits = controls['spending_limits']?.replace(/(?<="time_zone":")\w+(?=")/g, (zone) => storedZoneName(zone));
  return limits === undefined ? controls : { ...controls, spending_limits: limits };
}

function pickNonEmpty(row: Row, names: readonly string[]): Row {
  return Object.fromEntries(Object.entries(row).filter(([name, text]) => text !== '' && names.includes(name)));
}

/** Whether a converted row stands for the expiry of its hold. */
export function isExpiry(transfer: NamedTransfer | undefined): boolean {
  return transfer?.kind === 'void' && transfer.id === expiryId(transfer.pendingId ?? '');
}

/**
 * Derives an id for the request that is imported in place of an expiry. An expiry has no id of its own. The derived id
 * depends only on the hold, so it is the same in every import.
 */
function expiryId(hold: string): string {
  return `expiry-${createHash('sha256').update(hold).digest('hex').slice(0, 32)}`;
}

// Finds the rows of an export that have used the current period of a spending limit. A limit counts only the debits that
// follow its creation, so these rows are the payer's latest debits that add up to the exported usage.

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

class ExportSpending {
  private readonly payers = new Map<string, Payer>();
  private readonly openHolds = new Map<string, { amount: Decimal; readonly payment: Debit[] }>();
  private debitCount = 0;

  /** Reads the usage of an account. It must precede the account's debits of the current periods. */
  addUsage(account: string, cell: string, line: number): void {
    if (!this.payers.has(account)) this.payers.set(account, { usages: usagesOf(cell, line), debits: [] });
  }

  addRow(row: Row, line: number, time: string): void {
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

// Brings the rows of each transaction of an export together. Under rules version 4, the transfers of a cross-partition
// transaction have different times, so other rows can lie between them.

type Row = Readonly<Record<string, string>>;

/** The rows of a transaction are seconds apart. If more transactions lie between them, the file's check refuses it. */
const MAX_RECENT_TRANSACTIONS = 100_000;
const MAX_INTERLEAVED_TRANSACTIONS = 5_000_000;

class ExportTransactions {
  /** The last line of each transaction that other rows interrupt. */
  readonly interleaved = new Map<string, number>();
  private current: string | undefined;
  private recent = new Set<string>();
  private older = new Set<string>();
  private readonly waiting = new Map<string, Row[]>();
  private readonly transactionsOfWaitingIds = new Map<string | undefined, string>();

  /** @param lastLines the `interleaved` of an earlier pass over the file. The first pass moves no rows. */
  constructor(private readonly lastLines?: ReadonlyMap<string, number>) {}

  get waitingRows(): number {
    return this.transactionsOfWaitingIds.size;
  }

  /**
   * Returns the rows that are due at this line. A transaction takes the place of its last row, because that row may need
   * money from any row before it.
   */
  add(row: Row, line: number): readonly Row[] {
    const { id = '', transaction = '', pending_id: hold, reverses = hold } = row;
    if (!this.lastLines) this.survey(transaction, line);
    const needed = this.transactionsOfWaitingIds.get(reverses) ?? transaction;
    if (needed !== transaction)
      throw new UsageError(
        `import: line ${line} of the export refers to transaction ${needed}, which ends in line ${this.lastLines?.get(needed)}; move it below that line, and its time to effective_time`,
      );
    const lastLine = this.lastLines?.get(transaction);
    if (lastLine === undefined) return [row];
    const rows = this.waiting.get(transaction) ?? [];
    rows.push(row);
    if (line < lastLine) {
      this.waiting.set(transaction, rows);
      this.transactionsOfWaitingIds.set(id, transaction);
      return [];
    }
    this.waiting.delete(transaction);
    for (const one of rows) this.transactionsOfWaitingIds.delete(one['id'] ?? '');
    return rows;
  }

  private survey(transaction: string, line: number): void {
    const resumes = transaction !== this.current && (this.recent.has(transaction) || this.older.has(transaction));
    this.current = transaction;
    if (transaction === '') return;
    if (resumes || this.interleaved.has(transaction)) this.interleaved.set(transaction, line);
    if (this.interleaved.size > MAX_INTERLEAVED_TRANSACTIONS)
      throw new UsageError(
        `import: the export has more than ${MAX_INTERLEAVED_TRANSACTIONS} interleaved transactions; restore a backup instead`,
      );
    if (this.recent.size >= MAX_RECENT_TRANSACTIONS) [this.older, this.recent] = [this.recent, new Set()];
    this.recent.add(transaction);
  }
}
