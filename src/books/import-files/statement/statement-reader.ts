/** Converts the rows of a statement, whose amounts are relative to the statement's own account, into transfers. */
import { type Decimal } from 'decimal.js';
import { type Column, type ColumnUse, type HeaderMapping, SUMMED_FIELDS } from '../profiles/column-mapping';
import { contentId, contentKey, lineId, SeenTexts } from '../ids/derived-ids';
import { isLocalTime, looksLikeDate } from '../formats/date-format';
import { MAPPED_COLUMNS } from '../formats/file-header';
import { type ImportRow, type NamedTransfer } from '../import-row';
import { type InputRecord } from '../input-records';
import { readValues } from '../row-columns';
import { ledgerOf, RowError } from '../row-values';
import { entryReferenceOf } from '../sources/bank/bank-table';
import { type RowFate } from '../row-fates';
import { type StatementRules, type TableOptions } from '../formats/table-options';
import { type RowAmounts, type StatementAmounts } from './row-amounts';
import {
  CELL_SEPARATOR,
  type FieldTexts,
  INTERPRETED_FIELDS,
  isBooked,
  isInBalance,
  MONEY_FIELDS,
  type MoneyField,
  NON_REFERENCE_FIELDS,
  PARTY_LABEL,
  partyColumn,
  partyName,
  REFERENCE_LABEL,
} from './statement-fields';
import { type Direction, labelOf, mayHaveLabel, statusOption, type SummaryKind, type Vocabulary } from './words';
import { definedFields } from '../../../platform/values';
import { derivedId } from '../../../ledger/commands/derived-id';
import { formatId, normaliseId } from '../../../ledger/commands/identifiers';

const MAX_METADATA_BYTES = 1024;
/**
 * Maximum number of accounts in a statement. This limits memory use, because the reader keeps a running balance for
 * each account.
 */
const MAX_ACCOUNTS = 200_000;

/** A row with an amount, whether it is imported or not. */
export interface StatementEntry extends RowAmounts {
  readonly line: number;
  /** Account key. Rows with the same key share a running balance. */
  readonly account: string;
  readonly ownAccount: string;
  readonly texts: FieldTexts;
  readonly balance: Decimal | undefined;
  /** Whether the balances and totals in the file include this row. */
  readonly isCounted: boolean;
  /**
   * Why the row is not imported. Either the bank has not booked the row, or the user excluded the row by its status or
   * by another column.
   */
  readonly omission: 'unbooked' | 'by-status' | 'by-filter' | undefined;
}

/** Receives the entries and summary rows of a statement, in order. */
export interface StatementObserver {
  entry(entry: StatementEntry): void;
  summary(summary: SummaryRow): void;
  /** If true, the pass exists only for this observer, so the reader skips building transfers. */
  readonly isObserveOnly?: boolean;
}

export interface StatementReaderOptions {
  readonly table: TableOptions;
  readonly rules: StatementRules;
  readonly ledger: string | undefined;
  readonly namespace: string | undefined;
  readonly observer: StatementObserver | undefined;
}

export class StatementReader {
  /** Identical rows are numbered, so that two equal purchases on one day get different ids. */
  private readonly seenContents = new SeenTexts();
  private readonly balances = new Map<string, Decimal>();
  private readonly hasBalances: boolean;
  private readonly hasEventIds: boolean;
  private readonly partyColumn: Column | undefined;
  private hasStoredParty = false;
  private lastLocalTime = 0;

  constructor(
    private readonly header: HeaderMapping,
    private readonly options: StatementReaderOptions,
  ) {
    this.hasBalances = header.has('balance') || header.has('owed');
    this.hasEventIds = header.has('event_id');
    this.partyColumn = this.hasBalances || options.rules.isBankFile ? undefined : partyColumn(header);
  }

  /** How the rows so far have used each column. */
  columnUses(): ColumnUse[] {
    const party = this.hasStoredParty ? this.header.columns.indexOf(this.partyColumn!) : -1;
    return this.header
      .columnUses()
      .map((use, i) => (i === party ? { ...use, usedAs: [...use.usedAs, `label ${PARTY_LABEL}`] } : use));
  }

  /** Reads a line above the header, where some banks put balances and totals. */
  title(cells: readonly string[], line: number): void {
    const { rules, table, observer } = this.options;
    const kind = cells.map(labelOf).find((label) => label !== undefined)?.kind;
    if (kind === undefined || !['opening', 'closing', 'total-in', 'total-out'].includes(kind)) return;
    const figure = table.isLearning ? undefined : rules.amounts.number(soleFigure(cells));
    if (figure === undefined) return;
    const balance = this.header.has('owed') ? figure.negated() : figure;
    observer?.summary({ line, kind, account: undefined, balance, totals: { amount: figure }, looksLikePayment: false });
  }

  /**
   * Parses a statement row. Returns its fate instead if it is not a payment, is excluded, or moves no money, and
   * undefined in a pass that only looks at the rows. Throws RowError.
   */
  read(record: InputRecord, cells: readonly string[]): ImportRow | RowFate | undefined {
    const { header } = this;
    const { table } = this.options;
    const entries = header.entriesOf(cells).filter(([, text]) => text.trim() !== '');
    const texts = textsOf(entries);
    const row = { cells, texts, isFull: cells.length >= header.minWidth };
    const kind = summaryKindOf(row, header.has('effective_time') && (table.isLearning || table.dates.hasDates));
    const isIncluded = header.accepts(cells);
    if (kind !== undefined) {
      if (isIncluded || texts.has('row_type')) this.summary(kind, row, record.line);
      return 'total';
    }
    if (isIncluded) header.checkShape(cells);
    if (table.isLearning) return isIncluded ? this.learn(row, record.line) : undefined;
    const entry = isIncluded ? this.entryOf(row, record.line) : this.filteredEntry(row, record.line);
    if (this.options.observer?.isObserveOnly) return undefined;
    if (!entry || !isIncluded) return 'filtered';
    if (entry.omission) return 'status';
    if (entry.gross.isZero() && entry.fee.isZero()) return 'zero';
    const uninterpretedEntries = entries.filter(([field]) => !INTERPRETED_FIELDS.has(field));
    const date = entries.find(([field]) => field === 'effective_time');
    // The texts keep the date as it is written, because ids depend on it.
    if (date) date[1] = timeOf(texts);
    return this.rowOf(record, cells, entry, readValues(MAPPED_COLUMNS, uninterpretedEntries, record.line, table));
  }

  private learn({ texts }: TableRow, line: number): undefined {
    const { table, rules, ledger } = this.options;
    rules.amounts.learn(texts, line);
    for (const field of ['effective_time', 'booking_time', 'imported_time'])
      table.dates.learn(texts.get(field) ?? '', line);
    table.amounts.noteOwner(line, { account: texts.get('own_account'), ledger: ledger ?? texts.get('currency') });
  }

  private summary(kind: SummaryKind, row: TableRow, line: number): void {
    const { table, rules, observer } = this.options;
    const { texts } = row;
    if (table.isLearning) {
      for (const field of [...MONEY_FIELDS, 'balance']) rules.amounts.learnFigure(texts.get(field), line);
      return;
    }
    const isBalance = kind === 'opening' || kind === 'closing' || kind === 'balance';
    const balance = isBalance ? balanceOfRow(row, rules.amounts, rules.directions) : undefined;
    const totals = totalsOfRow(row, rules.amounts);
    const account = texts.has('own_account') ? accountKey(texts) : undefined;
    if (kind === 'opening' && balance && account !== undefined) this.setBalance(account, balance);
    const hasAmount = Object.values(totals).some((figure) => !figure.isZero());
    const looksLikePayment = hasAmount && /^\d/.test(texts.get('effective_time') ?? '');
    const included = this.header.accepts(row.cells) ? texts : undefined;
    observer?.summary({ line, kind, account, balance, totals, looksLikePayment, texts: included });
  }

  /**
   * Parses a row that `--only` or `--skip` excludes, and ignores any errors in the row. If an unreadable row affects
   * the balance, the balance check will fail.
   */
  private filteredEntry(row: TableRow, line: number): StatementEntry | undefined {
    try {
      return this.entryOf(row, line, this.header.isExcludedBy('status', row.cells) ? 'by-status' : 'by-filter');
    } catch (error) {
      if (error instanceof RowError) return undefined;
      throw error;
    }
  }

  private entryOf({ texts }: TableRow, line: number, filter?: 'by-status' | 'by-filter'): StatementEntry {
    const { rules, observer } = this.options;
    const ownAccount = texts.get('own_account');
    if (ownAccount === undefined) throw new RowError('own_account is missing');
    texts = rules.amounts.withDirection(texts, this.header);
    const amounts = rules.amounts.read(texts);
    const balance = rules.amounts.balance(texts);
    const account = accountKey(texts);
    const before = this.balances.get(account);
    const evidence = { texts, net: amounts.net, balance, before, hasBalances: this.hasBalances };
    const word = texts.get('status') ?? '';
    const omission = filter ?? (rules.statuses.meaningOf(word) === 'skip' ? 'by-status' : undefined);
    const isSelectedByFilter =
      omission === undefined && this.header.isFiltered('status') && !texts.has('balance_impact');
    const booked = isSelectedByFilter || isBooked(evidence, rules.statuses);
    const isCounted = omission
      ? (isInBalance(evidence) ?? (omission === 'by-filter' && booked === true))
      : booked !== false;
    const balanceAfter = balance ?? (isCounted ? before?.plus(amounts.net) : before);
    if (balanceAfter) this.setBalance(account, balanceAfter);
    const reason = omission ?? (isCounted ? undefined : ('unbooked' as const));
    // Object spread would make a large import several times slower.
    const entry: StatementEntry = Object.assign(amounts, {
      line,
      account,
      ownAccount,
      texts,
      balance,
      isCounted,
      omission: reason,
    });
    observer?.entry(entry);
    if (booked !== undefined || omission) return entry;
    const choices = { [statusOption(word, 'take')]: 'if it does', [statusOption(word, 'skip')]: 'if not' };
    throw new RowError({ problem: `the status is ${word}, and no balance shows whether such a row counts`, choices });
  }

  private setBalance(account: string, balance: Decimal): void {
    if (this.balances.size >= MAX_ACCOUNTS && !this.balances.has(account)) {
      throw new RowError(`the file has balances of more than ${MAX_ACCOUNTS} accounts; split it`);
    }
    this.balances.set(account, balance);
  }

  private rowOf(
    record: InputRecord,
    cells: readonly string[],
    entry: StatementEntry,
    values: Record<string, unknown>,
  ): ImportRow {
    const { header } = this;
    const { texts, ownAccount, gross } = entry;
    const line = header.lineIn(cells) ?? record.line;
    const ledger = this.resolveLedger(values, entry);
    const payment = movement(gross, ownAccount, texts, 'counter_account');
    const fee = movement(entry.fee.negated(), ownAccount, texts, 'fee_account');
    if (values['metadata'] && texts.has('metadata_text'))
      values['metadata'] = truncateMetadata(values['metadata'] as Buffer);
    const transfer = Object.assign(values, payment ?? fee, definedFields({ ledger })) as unknown as NamedTransfer;
    const hasBankId = values['id'] !== undefined;
    const { id, occurrence, key } = this.idOf(transfer, entry, cells, line);
    const hasContentId = key !== undefined;
    values['id'] = id;
    const party = hasContentId && this.partyColumn ? partyName(cells[this.partyColumn.index]) : '';
    if (party !== '') values['labels'] = { ...transfer.labels, [PARTY_LABEL]: party };
    this.hasStoredParty ||= party !== '';
    const reference =
      hasContentId && this.options.rules.isBankFile && !texts.has('reference')
        ? partyName(entryReferenceOf(cells))
        : '';
    if (reference !== '') values['labels'] = { [REFERENCE_LABEL]: reference };
    const origin = {
      ownAccount,
      textCells: textCellsOf(header, cells),
      reference: texts.get('reference'),
      eventId: this.hasEventIds ? (texts.get('event_id') ?? '') : undefined,
      occurrence,
      hasContentId,
      hasBankId,
      contentKey: key,
    };
    const transaction = texts.get('transaction') ?? '';
    if (!payment || !fee) return { record, line, transfer, transaction, origin };
    return { record, line, transfer, fee: feeOf(transfer, fee), transaction: transaction || id, origin };
  }

  private resolveLedger(values: Record<string, unknown>, { currency }: StatementEntry): string | undefined {
    const { ledger, rules } = this.options;
    const { currency: inColumn, amountCurrency, ledger: ownLedger } = values as Record<string, string | undefined>;
    delete values['currency'];
    delete values['amountCurrency'];
    // A bank file or a column header may name a currency although the ledger code, such as "household", is not a
    // currency. Ignore the currency in that case.
    const isCurrency = ledger === undefined || /^[A-Z]{3}$/.test(ledger);
    const isInTitle = isCurrency && !this.header.isDecided('currency');
    const stated = isInTitle ? this.header.currency : rules.isBankFile && !isCurrency ? undefined : inColumn;
    return ledgerOf(ownLedger ?? ledger, stated, currency ?? amountCurrency);
  }

  private idOf(
    transfer: Partial<NamedTransfer>,
    { texts, ownAccount, identifying, balance }: StatementEntry,
    cells: readonly string[],
    line: number,
  ): { readonly id: string; readonly occurrence?: number; readonly key?: string } {
    const { table, rules, namespace } = this.options;
    const date = texts.get('effective_time');
    if (date === undefined && balance === undefined && this.header.has('effective_time') && table.dates.hasDates) {
      throw new RowError("the row has no date: give it one, or add --skip 'effective_time=' if it is not a payment");
    }
    if (transfer.id !== undefined) return { id: transfer.id };
    if (!rules.isBankFile) {
      // Use line-based ids if there are no dates, because May's and June's rent would otherwise look identical. Also
      // use line-based ids for files with transactions, because the rows of a transaction belong together.
      const usesLines = !table.dates.hasDates || !this.header.has('effective_time') || this.header.has('transaction');
      if (namespace === undefined && (usesLines || !this.header.has('reference')))
        throw new RowError({ problem: 'id is missing', choices: { '--derive-ids NAMESPACE': 'to make ids' } });
      if (usesLines) return { id: lineId(namespace!, line) };
    }
    if (date !== undefined) this.lastLocalTime = table.dates.localTime(date);
    const text = texts.get('reference') ?? texts.get('metadata_text') ?? '';
    const account = ownAccount.normalize('NFC');
    const key = contentKey({ account, localTime: this.lastLocalTime, amount: identifying.toFixed(), text });
    const occurrence = this.header.occurrenceIn(cells) ?? this.seenContents.count(key);
    return { id: contentId(key, occurrence), occurrence, key };
  }
}

/** A reconciliation keeps this function for every row, so it must not hold on to anything else of the row. */
function textCellsOf(header: HeaderMapping, cells: readonly string[]): () => string[] {
  return () => header.cellsExcept(NON_REFERENCE_FIELDS, cells);
}

function textsOf(entries: readonly (readonly [string, string])[]): FieldTexts {
  const texts = new Map<string, string>();
  for (const [field, text] of entries) {
    const before = SUMMED_FIELDS.includes(field) ? texts.get(field) : undefined;
    texts.set(field, before === undefined ? text.trim() : before + CELL_SEPARATOR + text.trim());
  }
  return texts;
}

function timeOf(texts: FieldTexts): string {
  const time = texts.get('booking_time') ?? texts.get('effective_time')!;
  const zone = (texts.has('booking_time') && texts.get('booking_zone')) || texts.get('time_zone');
  return zone !== undefined && isLocalTime(time) ? `${time} ${zone}` : time;
}

/** Only in a bank file do the rows with balances name the bank's account too. */
function accountKey(texts: FieldTexts): string {
  const number = texts.has('row_type') ? texts.get('bank_account') : undefined;
  const ownAccount = texts.get('own_account') ?? '';
  return number === undefined ? ownAccount : `${ownAccount}\n${number}\n${texts.get('currency') ?? ''}`;
}

type Movement = Required<Pick<NamedTransfer, 'debitAccount' | 'creditAccount' | 'amount'>>;

/**
 * Returns the accounts and the amount of a transfer, or undefined if the amount is zero.
 * @param amount the amount that the statement's own account receives
 */
function movement(amount: Decimal, ownAccount: string, texts: FieldTexts, field: string): Movement | undefined {
  if (amount.isZero()) return undefined;
  const counterAccount = texts.get(field);
  if (counterAccount === undefined) throw new RowError(`${field} is missing`);
  const [debitAccount, creditAccount] = amount.isNegative()
    ? [ownAccount, counterAccount]
    : [counterAccount, ownAccount];
  return { debitAccount, creditAccount, amount: amount.abs().toFixed() };
}

/**
 * Builds the fee transfer. Its id is derived from the payment's id, so that importing the row again does not charge the
 * fee twice.
 */
export function feeOf(payment: NamedTransfer, fee: Omit<NamedTransfer, 'id'>): NamedTransfer {
  const { id, ledger, effectiveTime, importedTime } = payment;
  // The fee is the second transfer of the row's transaction. An invalid id is refused when the row is sent.
  const feeId = formatId(derivedId(normaliseId(id) ?? { kind: 'text', text: id }, 1));
  return { ...fee, id: feeId, ...definedFields({ ledger, effectiveTime, importedTime }) };
}

/** Truncates UTF-8 text to the metadata limit, at a character boundary. */
function truncateMetadata(text: Buffer): Buffer {
  let end = MAX_METADATA_BYTES;
  while (((text[end] ?? 0) & 0xc0) === 0x80) end--;
  return text.subarray(0, end);
}

// Distinguishes the balances, totals and remarks in a statement from its payments, and parses their figures.

export interface SummaryRow {
  readonly line: number;
  readonly kind: SummaryKind;
  /** The key of the account, if the row names one. */
  readonly account: string | undefined;
  /** The balance, if this is a balance row. */
  readonly balance: Decimal | undefined;
  /** The figure in each column, if this is a total row. */
  readonly totals: Readonly<Partial<Record<MoneyField, Decimal>>>;
  /** Whether the row has a date and an amount, like a payment. */
  readonly looksLikePayment: boolean;
  /** The row's fields, unless it is above the header or the options exclude it. */
  readonly texts?: FieldTexts | undefined;
}

interface TableRow {
  readonly cells: readonly string[];
  readonly texts: FieldTexts;
  /** Whether the row has all columns of the header. */
  readonly isFull: boolean;
}

/**
 * Returns the kind of summary row, or undefined if the row is a payment.
 * @param hasDates whether the statement has a date column
 */
function summaryKindOf({ cells, texts, isFull }: TableRow, hasDates: boolean): SummaryKind | undefined {
  const type = texts.get('row_type');
  if (type !== undefined) return type === 'opening' || type === 'closing' ? type : undefined;
  const moneyTexts = MONEY_FIELDS.flatMap((field) => texts.get(field) ?? []);
  const labels = cells.some(mayHaveLabel) ? cells.flatMap((cell) => labelOf(cell) ?? []) : [];
  const hasBalance = texts.has('balance') || texts.has('owed');
  if (labels.length === 0 && moneyTexts.length > 0 && /^\d/.test(texts.get('effective_time') ?? '')) return undefined;
  const id = texts.get('id');
  const hasId = id !== undefined && labelOf(id) === undefined;
  const [label] = labels;
  if (hasDates && !looksLikeDate(texts.get('effective_time') ?? '')) {
    // "Total Energies" with an unreadable date is still a payment.
    const hasLabelInDateColumn = labelOf(texts.get('effective_time') ?? '') !== undefined;
    const isPayment = !hasLabelInDateColumn && label?.isWholeCell === false && (hasId || texts.has('effective_time'));
    if (label && !isPayment) return label.kind;
    if (moneyTexts.length === 0 || (!isFull && !moneyTexts.some((text) => /\d/.test(text)))) return 'other';
    const hasOnlyNumbers = !texts.has('effective_time') && cells.every((cell) => !/\p{L}{4}/u.test(cell));
    return hasOnlyNumbers && !hasId && !hasBalance && !texts.has('metadata_text') ? 'total' : undefined;
  }
  const wholeCellKind = labels.find(({ isWholeCell }) => isWholeCell)?.kind;
  if (moneyTexts.length === 0 && isFull && hasBalance) return wholeCellKind ?? 'balance';
  if (hasId || wholeCellKind === undefined) return undefined;
  return !hasDates || wholeCellKind === 'opening' || wholeCellKind === 'closing' ? wholeCellKind : undefined;
}

/**
 * Returns the only number in the cells. The number may follow a label and a colon. Returns undefined unless there is
 * exactly one number.
 */
function soleFigure(cells: readonly string[]): string | undefined {
  const texts = cells.map((cell) => cell.slice(cell.lastIndexOf(':') + 1).trim());
  const figures = texts.filter((text) => /^\D{0,5}\d[\d.,'’\s]*\D{0,5}$/.test(text) && !/\.\d\d?\./.test(text));
  return figures.length === 1 ? figures[0] : undefined;
}

function balanceOfRow(
  { cells, texts, isFull }: TableRow,
  amounts: StatementAmounts,
  directions: Vocabulary<Direction>,
): Decimal | undefined {
  const statedBalance = amounts.number(texts.get('balance')) ?? amounts.number(texts.get('owed'))?.negated();
  if (statedBalance) return statedBalance;
  if (!isFull) return amounts.number(soleFigure(cells));
  const amount = amounts.number(texts.get('amount'));
  if (amount) return directions.meaningOf(texts.get('direction') ?? '') === 'out' ? amount.abs().negated() : amount;
  const credit = amounts.number(texts.get('credit'));
  if (credit && !credit.isZero()) return credit;
  return amounts.number(texts.get('debit'))?.abs().negated() ?? credit ?? amounts.number(soleFigure(cells));
}

function totalsOfRow({ texts }: TableRow, amounts: StatementAmounts): SummaryRow['totals'] {
  const figures = MONEY_FIELDS.map((field) => [field, amounts.number(texts.get(field))] as const);
  return Object.fromEntries(figures.filter(([, figure]) => figure !== undefined));
}
