/** The first pass over a file: detects its formats and runs the checks that don't need the cluster. */
import { UsageError } from '../../errors/command-errors';
import { type FilePasses, type ImportFile } from './import-input';
import { type AmountOwner } from './formats/amount-format';
import { type TableOptions } from './formats/table-options';
import { EMPTY_AMOUNT, type ReaderOptions, RowReader, TableTotals } from './row-reader';
import { mapOption, missingOption, MissingOptions, type Need, throwIfNeeded, ValidationErrors } from './needs';
import { type ImportProfile } from './profiles/import-profile';
import { MinorUnits, requireUnitOfTitles } from './statement/row-amounts';
import { join } from 'node:path';
import { type ColumnUse, type HeaderMapping } from './profiles/column-mapping';
import { type AccountFigures, type IdleAccount, RowOrder, StatementAudit } from './statement/statement-audit';
import { open } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { encodeNumberedRecord, type InputRecord } from './input-records';
import { crc32 } from 'node:zlib';
import { csvFields } from './formats/csv-fields';
import { grownFor } from './grown-array';
import { type ImportRow, type NamedTransfer } from './import-row';
import { SeenTexts } from './ids/derived-ids';
import { type StatementObserver } from './statement/statement-reader';
import { undatedNeed, UndeclaredColumns } from './undeclared-columns';
import { type Decimal } from 'decimal.js';
import { formatDecimal } from './statement/exact';

/** A file whose formats have been detected, with the results of the checks that need no cluster. */
export interface ScannedFile {
  /** Reads the rows of the file. */
  readonly passes: FilePasses;
  /** Number of rows that produce no transfer. */
  readonly skipped: number;
  readonly check: FileCheck;
  readonly errors: ValidationErrors;
  readonly notes: readonly string[];
  /** The totals and balances of each account, if the file is a statement. */
  readonly figures?: readonly AccountFigures[];
  readonly idleAccounts?: readonly IdleAccount[];
}

export interface ScanContext {
  readonly profile: ImportProfile;
  /** Directory for temporary files. */
  readonly folder: string;
  /** Whether an earlier run has already checked the file. */
  readonly isResumed?: boolean;
  /** Whether history must not count on another day than the file gives. */
  readonly requiresDates?: boolean;
  /** The flags that apply only to bank statements and are not part of the profile, by name. */
  readonly statementFlags?: Readonly<Record<string, unknown>>;
  /** Whether these rows all belong to ledgers in which `1.500` means one and a half. */
  readonly haveThreeDecimals: (owners: readonly AmountOwner[]) => Promise<boolean>;
  readonly heldBalances?: HeldBalances;
}

/** Scans the file. Throws a UsageError if its format is ambiguous. */
export async function scanFile(given: FilePasses, context: ScanContext): Promise<ScannedFile> {
  const { profile, isResumed = false } = context;
  const first = withUnit(given, profile);
  const { table } = first.reader;
  const journalFlag = (['minor-units', 'copies', 'clearing-account'] as const).find(
    (flag) => profile[flag] !== undefined && !(flag === 'minor-units' && table),
  );
  if (journalFlag !== undefined)
    throw new UsageError(`import: --${journalFlag} is for journal entries, which have one account in each row`);
  if (!table?.statement) rejectStatementOptions(context);
  const errors = new ValidationErrors();
  const check = new FileCheck(
    table ? { ...first.reader, table: { ...table, isLearning: true } } : first.reader,
    errors,
  );
  await check.read(first.records(), profile.quotes === undefined && !isResumed);
  const dateNeeds = context.requiresDates ? (first.file.dateNeeds ?? check.dateNeeds) : [];
  throwIfNeeded([...(check.undeclared?.needs() ?? []), ...dateNeeds]);
  if (!table?.statement) {
    if (profile['minor-units'] === undefined) requireUnitOfTitles(check.columnUses);
    if (check.hasAccountRows && profile['minor-units'] !== undefined)
      throw new UsageError('import: --minor-units is for amounts, and does not convert the limits of accounts');
  }
  if (table) await decideFormats(context, table);
  if (table?.statement) return scanStatement(first, { ...context, header: check.header });
  const shouldCheckTotals =
    profile['ignore-balances'] !== true && profile.only === undefined && profile.skip === undefined;
  const totals =
    table && check.hasTotals ? await computeTotals(first, table, shouldCheckTotals ? errors : undefined) : undefined;
  return {
    passes: table && totals ? first.with({ ...first.file, table: { ...table, dataLines: totals.dataLines } }) : first,
    skipped: check.skipped - (totals?.dataLines.size ?? 0),
    check,
    errors,
    notes: totals?.notes ?? [],
  };
}

function withUnit(passes: FilePasses, profile: ImportProfile): FilePasses {
  const { table } = passes.file;
  if (!table || table.statement) return passes;
  return passes.with({ ...passes.file, table: { ...table, unit: new MinorUnits(profile['minor-units']) } });
}

function rejectStatementOptions({ profile, statementFlags }: ScanContext): void {
  const { credits, direction, status, order } = profile;
  const statementOptions = { credits, direction, status, order, ...statementFlags };
  const [flag] = Object.entries(statementOptions).find(([, value]) => value !== undefined) ?? [];
  if (flag === undefined) return;
  throw new UsageError(
    `import: --${flag} is for statements; add --own-account NAME, the account that the statement belongs to`,
  );
}

async function decideFormats(context: ScanContext, { amounts, dates, layout }: TableOptions): Promise<void> {
  // Only infer the decimal mark for comma-separated files. A file with semicolons or tabs may come from a country where
  // the point separates thousands.
  const owners = layout.separator === ',' ? amounts.ambiguousOwners : [];
  const usesDecimalPoint = owners.length > 0 && (await context.haveThreeDecimals(owners));
  amounts.decide(usesDecimalPoint ? 'point' : undefined);
  dates.decide();
}

async function computeTotals(
  passes: FilePasses,
  table: TableOptions,
  errors: ValidationErrors | undefined,
): Promise<TableTotals> {
  const totals = new TableTotals(table, errors);
  const reader = new RowReader(passes.reader, { total: (row) => totals.total(row) });
  for await (const records of passes.records()) {
    for (const record of records) {
      const row = reader.read(record);
      if (row) totals.row(row);
    }
  }
  return totals;
}

// The passes over a statement after the first pass. They determine the order of its rows, and check its sums.

type StatementContext = ScanContext & { readonly header: HeaderMapping | undefined };

/** The statement, read and checked in one of the two orders. */
interface Reading {
  readonly isReversed: boolean;
  readonly passes: FilePasses;
  readonly errors: ValidationErrors;
  readonly check: FileCheck;
  readonly audit: StatementAudit;
}

/** Scans a statement. Throws a UsageError if the meaning of a column is ambiguous. */
async function scanStatement(first: FilePasses, context: StatementContext): Promise<ScannedFile> {
  const { profile, header } = context;
  const { table } = first.reader;
  if (!table?.statement) throw new Error('The file is not a statement.');
  table.statement.amounts.decide(header);
  if (profile.direction && !header?.has('direction'))
    throw missingOption('it is not clear which column has the words of --direction', { '--map direction=COLUMN': '' });
  const rowOrder = new RowOrder(table.dates, table.statement.statuses);
  const { isReversed, passes, errors, check, audit } = await readInOrder(first, rowOrder, context);
  const notes = [
    ...(isReversed ? ['the newest row comes first, so the rows are imported from the last to the first'] : []),
    ...audit.notes,
  ];
  const { figures, idleAccounts } = audit;
  return { passes, skipped: check.skipped, check, errors, notes, figures, idleAccounts };
}

async function readInOrder(passes: FilePasses, rowOrder: RowOrder, context: StatementContext): Promise<Reading> {
  const { profile, header, heldBalances } = context;
  if (header?.isRefusedRowsFile) return read(passes, false, context);
  if (profile.order !== undefined) return read(passes, profile.order === 'newest-first', context);
  const reader = new RowReader(passes.reader, { statement: rowOrder });
  for await (const records of passes.records()) for (const record of records) reader.read(record);
  // Never reverse a file with transactions: a retried transaction must have its rows in the same order.
  if (header?.has('transaction')) return read(passes, false, context);
  const usual = await read(passes, rowOrder.isNewestFirst, context);
  if (profile['ignore-balances'] === true) return usual;
  if (rowOrder.isContradicted) {
    // In the order of the dates, the mismatches show that the sign is wrong.
    if (!usual.audit.addsUp) return read(passes, !usual.isReversed, context);
    if (!usual.audit.hasStatedBalances) throw contradictedOrderError(usual);
  }
  if (!rowOrder.isTied) return usual;
  return settleOrder(usual, await read(passes, !usual.isReversed, context), heldBalances);
}

function contradictedOrderError({ isReversed, check }: Reading): MissingOptions {
  const order = isReversed ? 'newest' : 'oldest';
  const balance = check.header?.columnOfField('balance')?.title;
  return missingOption(`the balances add up only if the ${order} row comes first, but the dates say the opposite`, {
    ...(balance === undefined
      ? { '--map balance=COLUMN': 'if the column has what you own' }
      : { '--map owed=COLUMN': `if column ${balance} has what you owe` }),
    '--map debit=COLUMN --charges plus': 'if amounts without a minus went out',
    [`--order ${order}-first`]: 'if the dates are out of order',
  });
}

async function read(inFileOrder: FilePasses, isReversed: boolean, context: StatementContext): Promise<Reading> {
  const { profile, folder, header } = context;
  const passes = isReversed
    ? inFileOrder.with(await withReversedRows(inFileOrder.file, inFileOrder.records(), join(folder, 'reversed')))
    : inFileOrder;
  const errors = new ValidationErrors();
  const check = new FileCheck(passes.reader, errors);
  const audit = new StatementAudit(errors, profile['ignore-balances'] !== true && !header?.isRefusedRowsFile, header);
  await check.read(passes.records(), false, audit);
  audit.finish();
  return { isReversed, passes, errors, check, audit };
}

// Reverses the rows of a table. It uses a temporary file, so that only one block of rows is in memory at a time.

interface Block {
  readonly position: number;
  readonly length: number;
}

/**
 * Returns the file with its rows reversed. Title lines and the header stay at the top, and every record keeps its line
 * number.
 * @param path where the temporary file is written
 */
async function withReversedRows(
  file: ImportFile,
  batches: AsyncIterable<readonly InputRecord[]>,
  path: string,
): Promise<ImportFile> {
  const { headerLine = 1, names } = file.table?.layout ?? {};
  const head: Buffer[] = [];
  const blocks: Block[] = [];
  let hasHeader = names !== undefined;
  let bytes = 0;
  await using handle = await open(path, 'w');
  for await (const records of batches) {
    const rows: Buffer[] = [];
    for (const { line, bytes: text } of records) {
      (line < headerLine || !hasHeader ? head : rows).push(encodeNumberedRecord(line, text));
      hasHeader ||= line >= headerLine;
    }
    const block = Buffer.concat(rows.reverse());
    await handle.appendFile(block);
    blocks.unshift({ position: bytes, length: block.length });
    bytes += block.length;
  }
  const headerBytes = Buffer.concat(head);
  const stream = (): Readable => Readable.from(blocksOf(path, headerBytes, blocks), { objectMode: false });
  return { ...file, records: 'numbered', open: () => ({ stream: stream(), bytes: bytes + headerBytes.length }) };
}

async function* blocksOf(path: string, headerBytes: Buffer, blocks: readonly Block[]): AsyncGenerator<Buffer> {
  yield headerBytes;
  await using handle = await open(path, 'r');
  for (const { position, length } of blocks) {
    const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(length), 0, length, position);
    if (bytesRead !== length) throw new Error(`The temporary file ${path} has become shorter.`);
    yield buffer;
  }
}

// Validates the whole file before anything is sent, so that a file with an error neither uses up ids nor moves money.

const LINE_FEED = 0x0a;
/**
 * Maximum number of accounts checked in advance. Any further accounts are checked by the ledger as the rows are sent.
 */
const MAX_ACCOUNTS = 200_000;
/** Maximum number of row checksums. It matches the number of ids that are checked for duplicates. */
const MAX_CHECKSUMS = 16_000_000;
/** Matches scientific notation, which Excel uses to shorten long numbers. */
const SCIENTIFIC_NOTATION = /^\d(?:[.,]\d+)?E\+\d+$/;

interface TransferAtLine {
  readonly line: number;
  readonly transfer: NamedTransfer;
}

export class FileCheck {
  private readonly ids = new SeenTexts();
  private readonly transactions = new SeenTexts();
  /** The first row that mentions each account. */
  readonly accounts = new Map<string, TransferAtLine>();
  /** Row checksums by line number, used to distinguish a duplicated row from a reused id. */
  private checksums = new Uint32Array(1024);
  private currentTransaction = '';
  /** Number of rows that the mapping excludes or that move no money. */
  skipped = 0;
  /** Set for a table. */
  header: HeaderMapping | undefined;
  undeclared: UndeclaredColumns | undefined;
  /** What the file needs if rows that are evidently history would count on the day of the import. */
  dateNeeds: readonly Need[] = [];
  /** See `RowReader`. */
  lineWithoutLedger: number | undefined;
  hasAccountRows = false;
  columnUses: readonly ColumnUse[] = [];
  hasTotals = false;
  /** The highest line number that has a transfer. */
  lastLine = 0;

  constructor(
    private readonly options: ReaderOptions,
    private readonly errors: ValidationErrors,
  ) {}

  /**
   * Reads and checks the file. Throws a UsageError if a stray quote joins lines that look like separate rows.
   * @param statement receives the rows of a statement. If given, an unreadable row is an error, because the balance
   * check needs every row.
   */
  async read(
    batches: AsyncIterable<readonly InputRecord[]>,
    checksQuotes: boolean,
    statement?: StatementObserver,
  ): Promise<void> {
    const { format, table, ledger } = this.options;
    const undeclared = (): UndeclaredColumns =>
      (this.undeclared ??= new UndeclaredColumns(reader.header!, table?.statement ? 'statement' : reader.kind, ledger));
    const reader: RowReader = new RowReader(this.options, {
      statement,
      total: () => (this.hasTotals = true),
      ...(table?.isLearning && { cells: (cells) => undeclared().learn(cells) }),
    });
    for await (const records of batches) {
      for (const record of records) {
        // Check skipped rows too, because a stray quote in a skipped row may have joined other rows to it.
        const header = format === 'csv' && record.line >= (table?.layout.headerLine ?? 1) && reader.header;
        const row = reader.read(record);
        if (header && checksQuotes) this.rejectJoinedRows(record, row?.parseError, header.width);
        // The rows after a missing post or refund could end its hold, or spend its money.
        if (row?.parseError !== undefined && (statement || row.parseError === EMPTY_AMOUNT))
          this.errors.add(record.line, row.mistake ?? row.parseError);
        if (row) this.check(row);
      }
    }
    this.columnUses = reader.columnUses();
    this.skipped = reader.skipped;
    this.header = reader.header;
    this.dateNeeds = dateNeedsOf(reader);
    this.lineWithoutLedger = reader.lineWithoutLedger;
    this.hasAccountRows = reader.kind === 'accounts';
  }

  /** The names of all accounts, or undefined if there are too many. */
  get allAccounts(): string[] | undefined {
    return this.accounts.size < MAX_ACCOUNTS ? [...this.accounts.keys()] : undefined;
  }

  firstTransferOf(account: string): NamedTransfer | undefined {
    return this.accounts.get(account)?.transfer;
  }

  /**
   * Throws a UsageError if a stray quote has joined several rows into one record.
   * @param columns number of columns in the header
   */
  private rejectJoinedRows({ bytes, line }: InputRecord, rowError: string | undefined, columns: number): void {
    if (!bytes.includes(LINE_FEED)) return;
    const { separator = ',' } = this.options.table?.layout ?? {};
    const [first = '', ...laterLines] = bytes.toString('utf8').split('\n');
    const countColumns = (text: string): number => text.split(separator).length;
    const isSingleRecord =
      rowError === undefined && countColumns(first) + countColumns(laterLines.at(-1) ?? '') - 1 === columns;
    if (isSingleRecord) return;
    const looksJoined = laterLines.every(
      (text) => countColumns(text) > 1 && countColumns(text) === countColumns(first),
    );
    const isBroken = rowError !== undefined && typeof csvFields(bytes.toString('utf8'), separator) === 'string';
    if (!looksJoined && !isBroken) return;
    const problem = `a quote in line ${line} spans ${laterLines.length} more lines`;
    const choices = { '--quotes none': 'if quotes are ordinary text', '--quotes csv': 'if it is one field' };
    throw new MissingOptions([{ problem, choices, remark: 'otherwise close or remove it' }]);
  }

  private check(row: ImportRow): void {
    const { record, line, transfer, fee, transaction } = row;
    if (record.bytes.includes(0)) this.errors.add(record.line, 'the row contains a NUL character');
    // An exact duplicate is not an error: it is sent again, and the ledger replays the original result.
    if (transfer && this.checkId(row, transfer.id) === 'repeated') {
      if (transaction !== this.currentTransaction) this.currentTransaction = '';
      return;
    }
    this.checkTransaction(record.line, transaction);
    if (!transfer) return;
    this.lastLine = Math.max(this.lastLine, line);
    this.noteAccounts(record.line, transfer);
    if (fee) this.noteAccounts(record.line, fee);
  }

  private checkId({ record, line, origin }: ImportRow, id: string): 'repeated' | undefined {
    if (origin?.hasContentId || (line !== record.line && this.options.namespace !== undefined)) return;
    if (SCIENTIFIC_NOTATION.test(id)) {
      this.errors.add(record.line, `a spreadsheet has shortened the id ${id}: format the column as text`);
      return;
    }
    const first = this.ids.add(id, record.line, id.length >= 32);
    // In a statement, two identical rows may be two separate payments, so they don't count as duplicates.
    const checksum = origin ? undefined : crc32(record.bytes);
    if (first === undefined) return this.keepChecksum(record.line, checksum);
    if (checksum !== undefined && this.checksums[first] === checksum) return 'repeated';
    const advice = origin ? "; if both are payments, make the ids unique, as with --set 'id={COLUMN}-{OTHER}'" : '';
    this.errors.add(record.line, `the id ${id} is also in line ${first}${advice}`);
    return undefined;
  }

  private keepChecksum(line: number, checksum: number | undefined): undefined {
    if (checksum === undefined || line >= MAX_CHECKSUMS) return;
    this.checksums = grownFor(this.checksums, line);
    this.checksums[line] = checksum;
  }

  private noteAccounts(line: number, transfer: NamedTransfer): void {
    const { debitAccount = '', creditAccount = '' } = transfer;
    const { accounts } = this;
    if (accounts.size >= MAX_ACCOUNTS || (accounts.has(debitAccount) && accounts.has(creditAccount))) return;
    const isNew = (name: string): boolean => name !== '' && !name.includes('\0') && !this.accounts.has(name);
    if (!isNew(debitAccount) && !isNew(creditAccount)) return;
    const first = { line, transfer };
    for (const name of [debitAccount, creditAccount]) if (isNew(name)) this.accounts.set(name, first);
  }

  private checkTransaction(line: number, transaction: string | undefined): void {
    if (transaction === undefined || transaction === this.currentTransaction) return;
    this.currentTransaction = transaction;
    const first = transaction === '' ? undefined : this.transactions.add(transaction, line);
    if (first === undefined) return;
    this.errors.add(line, `transaction ${transaction} began in line ${first}: its rows must follow one another`);
  }
}

function dateNeedsOf({ header, kind, undatedHistory }: RowReader): Need[] {
  const title =
    kind === 'transfers' && !header?.isDecided('effective_time') && header?.columnOfField('imported_time')?.title;
  if (title)
    return [{ problem: 'imported_time is only a note', choices: { [mapOption('effective_time', title)]: '' } }];
  const remark = 'otherwise give it one, because imported_time is only a note';
  return undatedHistory ? [{ ...undatedNeed(undatedHistory.count, undatedHistory.line), remark }] : [];
}

// Chooses between the two orders of a statement's rows, if neither its running balances nor its dates show the order.

/**
 * Returns the posted balance of each account, or undefined for one whose balance proves nothing because the import is
 * to book its opening balance.
 */
export type HeldBalances = (accounts: readonly string[]) => Promise<readonly (string | undefined)[]>;

const MAX_COMPARED_ACCOUNTS = 100;

/**
 * Returns the reading that adds up, or else the one that continues the ledger's balances. Throws a UsageError if both
 * readings remain possible and give different money.
 */
async function settleOrder(usual: Reading, other: Reading, heldBalances: HeldBalances | undefined): Promise<Reading> {
  if (!other.audit.addsUp) return usual;
  if (!usual.audit.addsUp) return other;
  const [ones, others] = [usual, other].map(({ audit }) => new Map(audit.figures.map((one) => [one.account, one])));
  const accounts = [...new Set([...ones!.keys(), ...others!.keys()])].filter(
    (account) => describe(ones!.get(account)) !== describe(others!.get(account)),
  );
  const [first] = accounts;
  if (first === undefined) return usual;
  const held = (accounts.length <= MAX_COMPARED_ACCOUNTS && (await heldBalances?.(accounts))) || [];
  const [fitsUsual, fitsOther] = [ones!, others!].map((figures) =>
    accounts.every((account, i) => continuesFrom(held[i], figures.get(account))),
  );
  if (fitsUsual !== fitsOther) return fitsUsual ? usual : other;
  const readings = `${first} either ${describe(ones!.get(first))}, or ${describe(others!.get(first))}`;
  throw missingOption(`the balances fit both orders of the rows, so ${readings}`, {
    '--order oldest-first': 'if the first row is the oldest',
    '--order newest-first': 'if it is the newest',
  });
}

/** The sign of the ledger's balance depends on the side on which the account books money, which is decided later. */
function continuesFrom(held: string | undefined, figures: AccountFigures | undefined): boolean {
  const isHeld = (balance: Decimal | undefined): boolean => balance?.abs().equals(held!.replace('-', '')) === true;
  // An account has the closing balance if the file was imported before.
  return held !== undefined && (isHeld(figures?.opening) || isHeld(figures?.closing));
}

function describe(figures: AccountFigures | undefined): string {
  if (!figures) return 'has no payments';
  const { moneyIn, moneyOut, closing } = figures;
  const end = closing ? ` and closes at ${formatDecimal(closing)}` : '';
  return `receives ${formatDecimal(moneyIn)}, pays ${formatDecimal(moneyOut)}${end}`;
}
