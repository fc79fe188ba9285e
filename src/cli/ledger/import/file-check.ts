/** Validates the whole file before anything is sent, so that an error in it neither uses up ids nor moves money. */
import { crc32 } from 'node:zlib';
import { type LedgerClient, uuidV7 } from '../../../client';
import { UsageError } from '../terminal';
import { csvFields } from './formats/csv-fields';
import { type ImportRow, type NamedTransfer } from './import-row';
import { type InputRecord } from './input-records';
import { type ValidationErrors } from './validation-errors';
import { type ReaderOptions, RowReader } from './row-reader';
import { SeenTexts } from './ids/seen-texts';
import { type StatementObserver } from './statement/statement-reader';

const LINE_FEED = 0x0a;
/**
 * Maximum number of accounts checked in advance. Any further accounts are checked by the ledger as the rows are sent.
 */
const MAX_ACCOUNTS = 200_000;
const NAMES_PER_CALL = 1000;
const MAX_LEDGERS = 1000;
const LEDGER_CODE = /^[\w.-]{1,32}$/;
/** Transfers per dry run, well within its limits of 8,190 items and 1 MiB. */
const MAX_DRY_RUN_TRANSFERS = 1000;
/** Maximum number of row checksums. It matches the number of ids that are checked for duplicates. */
const MAX_CHECKSUMS = 16_000_000;
/** Matches scientific notation, which Excel uses to shorten long numbers. */
const SCIENTIFIC_NOTATION = /^\d(?:[.,]\d+)?E\+\d+$/;
const NOT_FOUND_RESULTS: ReadonlySet<string> = new Set([
  'debit_account_not_found',
  'credit_account_not_found',
  'ledger_not_found',
]);

interface NamedRow {
  readonly line: number;
  readonly transfer: NamedTransfer;
}

export class FileCheck {
  private readonly ids = new SeenTexts();
  private readonly transactions = new SeenTexts();
  /** The first row that mentions each account. */
  private readonly accounts = new Map<string, NamedRow>();
  /** Row checksums by line number, used to distinguish a duplicated row from a reused id. */
  private checksums = new Uint32Array(1024);
  private currentTransaction = '';
  /** Number of rows that the mapping excludes or that move no money. */
  skipped = 0;
  hasTotals = false;
  isRefusedRowsFile = false;
  /** The highest line number that has a transfer. */
  lastLine = 0;
  /** An example of a transfer whose id is derived from its content. */
  contentIdSample: NamedTransfer | undefined;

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
    const { format, table } = this.options;
    const reader = new RowReader(this.options, { statement, total: () => (this.hasTotals = true) });
    for await (const records of batches) {
      for (const record of records) {
        // Check skipped rows too, because a stray quote in one may have swallowed other rows.
        const isRow = format === 'csv' && record.line >= (table?.layout.headerLine ?? 1) && reader.width > 0;
        const row = reader.read(record);
        if (isRow && checksQuotes) this.rejectJoinedRows(record, row?.parseError, reader.width);
        if (statement && row?.parseError !== undefined) this.addError(record.line, row.parseError);
        if (row) this.check(row);
      }
    }
    this.skipped = reader.skipped;
    this.isRefusedRowsFile = reader.isRefusedRowsFile;
  }

  /** Checks the accounts in the file against the ledger. Throws Refused if any check of the file has failed. */
  async finish(client: LedgerClient): Promise<void> {
    await this.checkAccounts(client);
    this.errors.throwIfAny();
  }

  firstTransferOf(account: string): NamedTransfer | undefined {
    return this.accounts.get(account)?.transfer;
  }

  private addError(line: number, message: string): void {
    this.errors.add(line, message);
  }

  /** @param columns number of columns in the header */
  private rejectJoinedRows({ bytes, line }: InputRecord, rowError: string | undefined, columns: number): void {
    if (!bytes.includes(LINE_FEED)) return;
    const { separator = ',' } = this.options.table?.layout ?? {};
    const [first = '', ...others] = bytes.toString('utf8').split('\n');
    const width = (text: string): number => text.split(separator).length;
    const isOneRow = rowError === undefined && width(first) + width(others.at(-1) ?? '') - 1 === columns;
    if (isOneRow) return;
    const looksJoined = others.every((text) => width(text) > 1 && width(text) === width(first));
    const isBroken = rowError !== undefined && typeof csvFields(bytes.toString('utf8'), separator) === 'string';
    if (!looksJoined && !isBroken) return;
    const problem = `a quote in line ${line} spans ${others.length} more lines`;
    const advice =
      'close or remove it, or add --quotes none (quotes are ordinary text) or --quotes csv (it is one multi-line field)';
    throw new UsageError(`import: ${problem}: ${advice}`);
  }

  private check(row: ImportRow): void {
    const { record, line, transfer, fee, transaction, origin } = row;
    if (record.bytes.includes(0)) this.addError(record.line, 'the row contains a NUL character');
    // An exact duplicate is not an error: it is sent again, and the ledger replays the original result.
    if (transfer && this.checkId(row, transfer.id) === 'repeated') {
      if (transaction !== this.currentTransaction) this.currentTransaction = '';
      return;
    }
    this.checkTransaction(record.line, transaction);
    if (!transfer) return;
    this.lastLine = Math.max(this.lastLine, line);
    if (origin?.hasContentId) this.contentIdSample ??= transfer;
    this.noteAccounts(record.line, transfer);
    if (fee) this.noteAccounts(record.line, fee);
  }

  private checkId({ record, line, origin }: ImportRow, id: string): 'repeated' | undefined {
    if (origin?.hasContentId || (line !== record.line && this.options.namespace !== undefined)) return;
    if (SCIENTIFIC_NOTATION.test(id)) {
      this.addError(record.line, `a spreadsheet has shortened the id ${id}: format the column as text`);
      return;
    }
    const first = this.ids.add(id, record.line, id.length >= 32);
    // In a statement, two identical rows may be two separate payments, so they don't count as duplicates.
    const checksum = origin ? undefined : crc32(record.bytes);
    if (first === undefined) return this.keepChecksum(record.line, checksum);
    if (checksum !== undefined && this.checksums[first] === checksum) return 'repeated';
    const advice = origin ? "; if both are payments, make the ids unique, as with --set 'id={COLUMN}-{OTHER}'" : '';
    this.addError(record.line, `the id ${id} is also in line ${first}${advice}`);
    return undefined;
  }

  private keepChecksum(line: number, checksum: number | undefined): undefined {
    if (checksum === undefined || line >= MAX_CHECKSUMS) return;
    if (line >= this.checksums.length) {
      const larger = new Uint32Array(Math.min(line * 2, MAX_CHECKSUMS));
      larger.set(this.checksums);
      this.checksums = larger;
    }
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
    this.addError(line, `transaction ${transaction} began in line ${first}: its rows must follow one another`);
  }

  private async checkAccounts(client: LedgerClient): Promise<void> {
    const names = [...this.accounts.keys()];
    const found = new Set<string>();
    for (let i = 0; i < names.length; i += NAMES_PER_CALL) {
      for (const { name } of await client.accountHandles(names.slice(i, i + NAMES_PER_CALL))) found.add(name);
    }
    const unknown = [...new Set([...this.accounts].filter(([name]) => !found.has(name)).map(([, row]) => row))];
    const absent = await this.absentLedgers(client, unknown);
    const rows = unknown.filter(({ transfer: { ledger } }) => ledger === undefined || !absent.has(ledger));
    for (let i = 0; i < rows.length; i += MAX_DRY_RUN_TRANSFERS) {
      const part = rows.slice(i, i + MAX_DRY_RUN_TRANSFERS);
      // The dry run accepts unknown accounts if their ledger opens accounts automatically. The amount is irrelevant
      // here, and has not been parsed yet.
      const transfers = part.map(({ transfer: { debitAccount, creditAccount, ledger } }) => ({
        id: uuidV7(),
        amount: '1',
        ...(ledger === undefined ? {} : { ledger }),
        debitAccount: debitAccount ?? '',
        creditAccount: creditAccount ?? '',
      }));
      const outcome = await client.dryRun({ transfers });
      for (const [n, { result, message }] of outcome.transfers.entries()) {
        const { line = 0, transfer } = part[n] ?? {};
        if (!NOT_FOUND_RESULTS.has(result)) continue;
        const name = result === 'credit_account_not_found' ? transfer?.creditAccount : transfer?.debitAccount;
        const ledger = transfer?.ledger;
        const advice = ledger === undefined ? `: open it, or add --ledger CODE if the ledger opens accounts` : '';
        this.addError(line, `${result}: ${message} (${name}${ledger === undefined ? '' : `, ${ledger}`})${advice}`);
      }
    }
  }
  /** Returns the ledgers that don't exist, and records an error for each at the first line that mentions it. */
  private async absentLedgers(client: LedgerClient, rows: readonly NamedRow[]): Promise<ReadonlySet<string>> {
    const first = new Map<string, number>();
    for (const { line, transfer } of rows) {
      const { ledger } = transfer;
      if (ledger !== undefined && !first.has(ledger) && first.size < MAX_LEDGERS) first.set(ledger, line);
    }
    const codes = [...first.keys()].filter((code) => LEDGER_CODE.test(code));
    if (codes.length === 0) return new Set();
    const candidates = [...new Set([...codes, ...codes.map((code) => code.toUpperCase())])];
    // Probe each ledger with a dry run that opens an account in it, which fails if the ledger does not exist.
    const accounts = candidates.map((ledger) => ({ name: uuidV7(), ledger }));
    const outcome = await client.dryRun({ accounts });
    const absent = new Set(candidates.filter((_, i) => outcome.accounts[i]?.result === 'ledger_not_found'));
    for (const code of codes.filter((each) => absent.has(each))) {
      const upper = code.toUpperCase();
      const advice = absent.has(upper) ? '' : `; did you mean ${upper}? Add --set ledger=${upper}`;
      this.addError(first.get(code) ?? 0, `ledger_not_found: There is no ledger ${code}${advice}`);
    }
    return absent;
  }
}
