/** A statement as CSV (RFC 4180): opening balance, entries, closing balance. */

import { formatMinor } from '../../ledger/commands/amounts';
import { type Labels } from '../../ledger/labels/labels';
import { Calendar } from '../../text/calendar';
import { csvCell } from '../../text/csv-cell';
import { descriptionOf } from '../../text/description';
import { escapeFormula, jsonCell } from '../../text/spreadsheet-text';

export interface StatementLine {
  readonly offset: number;
  /** Microseconds since the Unix epoch. */
  readonly timestamp: number;
  readonly effectiveTime: number;
  readonly id: string;
  readonly kind: string;
  readonly side: string;
  readonly otherAccounts: readonly string[];
  readonly change: string;
  readonly pendingChange: string;
  /** Set if a row for a transaction changes the pending total of the other side. */
  readonly debitsPendingChange?: string | undefined;
  readonly creditsPendingChange?: string | undefined;
  /** The running balance; undefined if it is not known for the requested order. */
  readonly balance: string | undefined;
  readonly code: number;
  readonly userData: string;
  /** Present if the statement covers subaccounts. */
  readonly accounts?: readonly string[] | undefined;
  /** Present if the statement has the columns `description` and `labels`. */
  readonly details?: { readonly metadata: Buffer; readonly labels: Labels | undefined };
}

const COLUMNS = [
  'offset',
  'time',
  'effective_time',
  'id',
  'kind',
  'side',
  'other_account',
  'change',
  'pending_change',
  'balance',
  'code',
  'user_data',
];
const UTC = new Calendar();

/** The options that add columns. */
export interface CsvLayout {
  readonly details?: boolean | undefined;
  readonly subaccounts?: boolean | undefined;
}

function columnsOf({ details, subaccounts }: CsvLayout): string[] {
  return [...COLUMNS, ...(subaccounts ? ['accounts'] : []), ...(details ? ['description', 'labels'] : [])];
}

export function csvHeader(layout: CsvLayout): string {
  return csvLine(columnsOf(layout));
}

/** @param zone the zone in which times are written */
export function csvEntry({ details, ...line }: StatementLine, zone: Calendar = UTC): string {
  const { offset, timestamp, effectiveTime, id, kind, side, otherAccounts, change, balance } = line;
  return csvLine([
    String(offset),
    zone.textAt(timestamp),
    zone.textAt(effectiveTime),
    escapeFormula(id),
    kind,
    side,
    escapeFormula(otherAccounts.join('; ')),
    change,
    heldChangeOf(line),
    balance ?? '',
    String(line.code),
    line.userData,
    ...(line.accounts ? [escapeFormula(line.accounts.join('; '))] : []),
    ...(details ? [escapeFormula(descriptionOf(details.metadata)), jsonCell(details.labels ?? {})] : []),
  ]);
}

/** One column serves both sides, and a net amount would not cancel out against the rows that end the holds one by one. */
function heldChangeOf({
  pendingChange,
  debitsPendingChange: debits,
  creditsPendingChange: credits,
}: StatementLine): string {
  if (debits === undefined || credits === undefined) return pendingChange;
  return formatMinor(
    BigInt(debits.replace('.', '')) + BigInt(credits.replace('.', '')),
    debits.split('.')[1]?.length ?? 0,
  );
}

/**
 * Formats the lines of the opening and closing balances. A statement that is filtered has no balances, but still says
 * where it begins if that is not where it was asked to.
 * @param horizon the time before which the history is retired, as text, if the statement begins there for that reason
 */
export function csvBalances(
  { opening, closing }: Partial<Record<'opening' | 'closing', { readonly posted: string } | undefined>>,
  layout: CsvLayout,
  horizon?: string,
): Record<'opening' | 'closing', string> {
  const lineOf = (cells: Readonly<Record<string, string | undefined>>): string =>
    csvLine(columnsOf(layout).map((column) => cells[column] ?? ''));
  const start = { kind: 'opening', balance: opening?.posted, time: horizon, effective_time: horizon };
  return {
    opening: (opening ?? horizon) ? lineOf(start) : '',
    closing: closing ? lineOf({ kind: 'closing', balance: closing.posted }) : '',
  };
}

function csvLine(cells: readonly string[]): string {
  return `${cells.map((cell) => csvCell(cell)).join(',')}\r\n`;
}
