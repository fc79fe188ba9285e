/** Converts a table of journal entries to a temporary file of transfers, which is then imported like any other. */
import { join } from 'node:path';
import { UsageError } from '../../../errors/command-errors';
import { MAX_BATCH_ITEMS } from '../../../platform/batch-limit';
import { type FilePasses, type ImportFile } from '../import-input';
import { SeenTexts, transactionIdsOf } from '../ids/derived-ids';
import { type NamedTransfer } from '../import-row';
import { mapOption, type Need, quoted, throwIfNeeded, ValidationErrors } from '../needs';
import { type Column, type ColumnUse } from '../profiles/column-mapping';
import { type ImportProfile } from '../profiles/import-profile';
import { readValues } from '../row-columns';
import { type RowFate, RowFates } from '../row-fates';
import { RowError } from '../row-values';
import { ZERO } from '../statement/exact';
import { undatedNeed, UndeclaredColumns } from '../undeclared-columns';
import {
  CLEARING_CHOICES,
  type DatedEntry,
  type DatedPair,
  EntryDays,
  type MovedEntries,
  type PlacedEntry,
  withoutCopies,
} from './entry-pairs';
import { ACCOUNT_CLASS_TITLES, AMOUNT_COLUMNS, ENTRY_COLUMNS, meaningOfColumn } from './entry-columns';
import { EntryStatus, type JournalRow, JournalRows, JournalTotals } from './journal-rows';
import { type AccountAmount, EntryTable } from './entry-table';
import { appendFileSync, createReadStream, statSync } from 'node:fs';
import { type Calendar } from '../../../text/calendar';
import { grownFor } from '../grown-array';
import { encodeNumberedRecord, NumberedRecords, splitRecords } from '../input-records';

/** How many entries may wait in memory for the rest of their transactions. */
const MAX_WAITING_ENTRIES = 200_000;
/** The ledger itself refuses a second currency in any further account. */
const MAX_CHECKED_ACCOUNTS = 200_000;

const HLEDGER_COST_ADVICE =
  'export the journal with hledger print --infer-equity to keep each commodity, or with --cost to book its cost';
const VIRTUAL_CHOICES = { "--skip 'account=(*)'": 'to leave out the virtual postings' };
const WRONG_TOTAL: Need = {
  problem: 'the total is not the sum of the rows above it, so the file may have lost transactions',
  choices: { '--ignore-balances': 'if it is complete' },
};
const SIGN_CHOICES = {
  '--credits minus': 'if it is a credit, which raises the balance',
  '--credits plus': 'if it is a debit',
};
const UNSIGNED_CHOICES = { '--map direction=COLUMN': 'if a column tells debits from credits' };

interface Entry extends PlacedEntry, DatedEntry {
  readonly details: Partial<NamedTransfer>;
  readonly isVirtual: boolean;
  /** Set if the row moves no money. */
  readonly fate: RowFate | undefined;
}

export interface PairingOptions {
  readonly profile: ImportProfile;
  /** The decimal places of the ledgers that the caller may read. */
  readonly scales: ReadonlyMap<string, number>;
  /** Directory for temporary files. */
  readonly folder: string;
}

export interface PairedEntries {
  readonly transactions: PairedTransactions;
  /** The fates of the rows that are part of no transfer. */
  readonly fates: RowFates;
  readonly rowCount: number;
  readonly columns: readonly ColumnUse[];
  readonly acrossMidnight: MovedEntries | undefined;
  /** Empty if the journal has ids. */
  readonly numberedDays: ReadonlyMap<string, number>;
}

/** Throws Refused if a row cannot be read, or a transaction does not balance. */
export async function pairJournal(passes: FilePasses, options: PairingOptions): Promise<PairedEntries> {
  const table = new EntryTable(passes, ENTRY_COLUMNS, options.profile, options.scales);
  const rows = new JournalRows(table, passes.reader.namespace);
  await rows.survey();
  return new EntryTransfers(passes, table, rows, options).write();
}

class EntryTransfers {
  private readonly errors = new ValidationErrors('Correct these rows, or leave their transactions out with --skip');
  /** The number of rows of each transaction, which need not follow one another. */
  private readonly sizes = new SeenTexts('transactions');
  private readonly waiting = new Map<string, Entry[]>();
  private readonly ledgers = new Map<string, string>();
  private readonly fates = new RowFates();
  private readonly status: EntryStatus;
  /** The further columns that describe the account, each with the first value and line of every account. */
  private readonly accountDetails: readonly (readonly [Column, Map<string, readonly [string, number]>])[];
  private readonly days: EntryDays;
  private readonly output: PairedTransactions;
  private readonly isHledger: boolean;
  private readonly commentColumn: number;
  private totals: JournalTotals | undefined;
  private undated: { readonly line: number; count: number } | undefined;
  private areSignsOpen: boolean;
  private waitingCount = 0;
  private transferredRows = 0;

  constructor(
    private readonly passes: FilePasses,
    private readonly table: EntryTable,
    private readonly rows: JournalRows,
    { profile, folder }: PairingOptions,
  ) {
    this.status = new EntryStatus(table);
    const header = table.header!;
    const describesAccount = ({ name, index }: Column): boolean =>
      header.isFree(index) && (header.isCandidate('account', name) || ACCOUNT_CLASS_TITLES.includes(name));
    const details = header.rules.optional.has('account') ? header.columns.filter(describesAccount) : [];
    this.accountDetails = details.map((column) => [column, new Map()]);
    this.areSignsOpen = table.hasSignedAmounts && profile.credits === undefined;
    this.days = new EntryDays(passes.calendar, profile['clearing-account']);
    this.output = new PairedTransactions(join(folder, 'transfers'), table.options.dates.zone);
    this.isHledger = table.names.includes('txnidx');
    this.commentColumn = table.names.indexOf('posting_comment');
    if (profile.status && !this.status.hasStatusColumn)
      throw new UsageError('import --status: the journal has no column Status; use --skip COLUMN=TEXT for another one');
  }

  async write(): Promise<PairedEntries> {
    const { table, errors, fates, output } = this;
    await this.countRows();
    await this.rows.read(errors, {
      row: (row) => this.add(row),
      total: (texts, line) => this.totals?.check(texts, line),
      skip: (fate) => fates.add(fate),
    });
    if (this.totals?.firstMismatch !== undefined) errors.add(this.totals.firstMismatch, WRONG_TOTAL);
    errors.throwIfAny();
    if (this.waiting.size > 0) throw new UsageError('import: the file changed while it was read; run the import again');
    if (fates.sum + this.transferredRows !== table.rowCount)
      throw new Error(`The import has accounted for ${fates.sum + this.transferredRows} of ${table.rowCount} rows.`);
    output.flush();
    output.dateNeeds.push(...this.dateNeeds());
    return {
      transactions: output,
      fates,
      rowCount: table.rowCount,
      columns: this.columnUses(),
      acrossMidnight: this.days.acrossMidnight,
      numberedDays: this.rows.numberedDays,
    };
  }

  /** The first pass, which also detects the formats of amounts and dates. */
  private async countRows(): Promise<void> {
    const { table, errors } = this;
    const { amounts, dates } = table.options;
    const seen = new Set<RowFate>();
    const undeclared = new UndeclaredColumns(table.header!, 'entries', table.profile.ledger, this.status.columns);
    await this.rows.read(errors, {
      row: ({ texts, line, transaction, cells }) => {
        undeclared.learn(cells);
        table.learn(texts, line);
        for (const field of ['effective_time', 'imported_time']) dates.learn(texts.get(field) ?? '', line);
        this.sizes.count(transaction);
      },
      skip: (fate) => seen.add(fate),
    });
    errors.throwIfAny();
    throwIfNeeded(undeclared.needs());
    amounts.decide();
    dates.decide();
    if (seen.has('total') && !seen.has('filtered') && table.profile['ignore-balances'] !== true)
      this.totals = new JournalTotals(table);
  }

  private dateNeeds(): Need[] {
    const { undated, table } = this;
    // An option for the other rows would replace the dates that the file has.
    const choices = table.header!.has('effective_time')
      ? {}
      : { '--map effective_time=COLUMN': '', '--set effective_time=DATE': 'if all rows have one date' };
    if (undated && !table.header!.rules.set.has('effective_time'))
      return [undatedNeed(undated.count, undated.line, choices)];
    if (!this.days.postingDates) return [];
    const { first, count } = this.days.postingDates;
    const subject = count === 1 ? `transaction ${first} has` : `transaction ${first} and ${count - 1} more have`;
    return [{ problem: `${subject} a posting with a date of its own`, choices: CLEARING_CHOICES }];
  }

  private columnUses(): ColumnUse[] {
    const { names, options } = this.table;
    return this.table.header!.columnUses().map((use, i) => {
      if (this.status.columns.includes(i)) return { ...use, usedAs: [...use.usedAs, 'status'] };
      if (use.usedAs.length > 0) return use;
      const name = names[i]!;
      const otherwise = options.mapping.unused.includes(name)
        ? 'named by --unused'
        : name
          ? 'ignored or empty'
          : 'no title';
      return { ...use, reason: meaningOfColumn(name) ?? otherwise };
    });
  }

  private add(row: JournalRow): void {
    const { transaction, line } = row;
    const entries = this.waiting.get(transaction) ?? [];
    entries.push(this.entryOf(row));
    this.totals?.add(row);
    if (++this.waitingCount > MAX_WAITING_ENTRIES) {
      this.errors.throwIfAny();
      const problem = `more than ${MAX_WAITING_ENTRIES} entries wait for the rest of their transactions`;
      throw new UsageError(`import: at line ${line}, ${problem}; sort the file by date and transaction`);
    }
    if (entries.length !== this.sizes.get(transaction)) return void this.waiting.set(transaction, entries);
    this.waiting.delete(transaction);
    this.waitingCount -= entries.length;
    try {
      this.writeTransaction(transaction, entries);
    } catch (error) {
      if (!(error instanceof RowError)) throw error;
      const mistake = error.message.startsWith('does not balance')
        ? this.imbalanceOf(entries, error.message)
        : error.mistake;
      const subject = `transaction ${transaction}`;
      this.errors.add(
        entries[0]!.line,
        typeof mistake === 'string'
          ? `${subject} ${mistake}`
          : { ...mistake, problem: `${subject} ${mistake.problem}` },
      );
    }
  }

  private entryOf(row: JournalRow): Entry {
    const { texts, line, run, checksum, cells } = row;
    const omission = !row.isEntry ? 'text' : this.status.isVoided(row) ? 'status' : undefined;
    const read = omission ? { account: '', ledger: undefined, amount: ZERO } : this.checkedAmountOf(row);
    const { ledger, amount } = read;
    // hledger marks a virtual posting with brackets or parentheses, which are no part of the account's name.
    const isVirtual = this.isHledger && /^\(.+\)$/.test(read.account);
    const account = isVirtual ? read.account.slice(1, -1) : read.account.replace(/^\[([^[\]]+)\]$/, '$1');
    if (!amount.isZero()) this.requireOneLedger(account, ledger);
    const carried: [string, string][] = [];
    const omitted = this.table.options.mapping.omitsDescriptions ? 'metadata_text' : undefined;
    for (const pair of texts)
      if (!AMOUNT_COLUMNS.has(pair[0]) && !['entry_id', 'value', 'rate', omitted].includes(pair[0])) carried.push(pair);
    const details: Partial<NamedTransfer> = readValues(ENTRY_COLUMNS, carried, line, this.table.options);
    const time = details.effectiveTime;
    const ownTime = this.commentColumn < 0 ? undefined : this.days.postingTimeOf(cells[this.commentColumn], time);
    const id = texts.get('entry_id');
    const fate = omission ?? (amount.isZero() ? 'zero' : undefined);
    if (!fate && time === undefined) (this.undated ??= { line, count: 0 }).count++;
    return { account, ledger, amount, line, id, run, checksum, time, ownTime, details, isVirtual, fate };
  }

  private checkedAmountOf(row: JournalRow): AccountAmount {
    const read = this.table.amountOf(row.texts);
    if (read.amount.isZero()) return read;
    this.status.check(row);
    this.requireOneAccount(row);
    this.requireOwnCurrency(row);
    // Systems differ in the sign of a credit, and a journal balances either way.
    if (this.areSignsOpen && read.amount.isNegative()) {
      this.areSignsOpen = false;
      const problem = `${read.account} has ${row.texts.get('amount')}, and nothing shows whether that is a debit or a credit`;
      this.errors.add(row.line, { problem, choices: SIGN_CHOICES });
    }
    return read;
  }

  /** Two accounts can share a name, and would become one. */
  private requireOneAccount({ texts, cells, line }: JournalRow): void {
    const account = texts.get('account')!;
    for (const [{ index, title, name }, firsts] of this.accountDetails) {
      const value = cells[index]?.trim() ?? '';
      if (value !== '' && firsts.size < MAX_CHECKED_ACCOUNTS) firsts.getOrInsert(account, [value, line]);
      const [first = value, firstLine] = firsts.get(account) ?? [];
      if (value === '' || value === first) continue;
      const chosen = this.table.header!.columnOfField('account')!.title;
      const choices = {
        ...(!ACCOUNT_CLASS_TITLES.includes(name) && {
          [mapOption('account', title)]: 'to name the accounts by that column',
        }),
        [`--set ${quoted(`account={${title}} {${chosen}}`)}`]: 'to keep them apart',
        [mapOption('account', chosen)]: 'to merge them',
      };
      const problem = `the account ${account} has the ${title} ${value}, but another one in line ${firstLine}`;
      throw new RowError({ problem, choices });
    }
  }

  /** GnuCash writes an amount in the commodity of its account, and its value in the currency of the transaction. */
  private requireOwnCurrency({ texts }: JournalRow): void {
    const { table } = this;
    const [value, rate = '1'] = [texts.get('value'), texts.get('rate')];
    const isOwn =
      value === undefined
        ? /^1(?:[.,]0*)?$/.test(rate)
        : table.numberOf(value).equals(table.numberOf(texts.get('amount')));
    if (isOwn) return;
    const problem = `${texts.get('account')} is not kept in the currency of its transaction`;
    if (value === undefined)
      throw new RowError(`${problem}; export the file with a GnuCash that writes the column Value Num.`);
    const titleOf = (field: string): string => table.header!.columnOfField(field)!.title;
    // Beside --unused or --ignore-columns, a mapped amount turns off everything that the import knows about GnuCash.
    const rest = `${mapOption('account', titleOf('account'))} --map currency=Commodity/Currency --credits minus`;
    const option = `${mapOption('amount', titleOf('value'))} ${rest}`;
    throw new RowError({ problem, choices: { [option]: 'to book every entry at its value in that currency' } });
  }

  private requireOneLedger(account: string, ledger: string | undefined): void {
    if (ledger === undefined) return;
    const other = this.ledgers.get(account);
    if (other === undefined && this.ledgers.size < MAX_CHECKED_ACCOUNTS) this.ledgers.set(account, ledger);
    if (other === undefined || other === ledger) return;
    const [name, currency] = ['account', 'currency'].map(
      (field) => this.table.header!.columnOfField(field)?.title ?? field,
    );
    const option =
      account === this.table.profile['clearing-account']
        ? `--clearing-account ${quoted(`${account}:{currency}`)}`
        : `--set ${quoted(`account={${name}}:{${currency}}`)}`;
    const problem = `${account} has entries in ${other} and ${ledger}, but an account has one currency`;
    throw new RowError({ problem, choices: { [option]: 'to put the currency into the names' } });
  }

  private imbalanceOf(entries: readonly Entry[], problem: string): string | Need {
    const moving = entries.filter(({ fate }) => fate === undefined);
    if (moving.some(({ isVirtual }) => isVirtual)) return { problem, choices: VIRTUAL_CHOICES };
    if (new Set(moving.map(({ ledger }) => ledger)).size > 1)
      return this.isHledger ? `${problem}: ${HLEDGER_COST_ADVICE}` : problem;
    const hasOneSign = moving.length > 1 && new Set(moving.map(({ amount }) => amount.isNegative())).size === 1;
    return hasOneSign && this.table.hasSignedAmounts ? { problem, choices: UNSIGNED_CHOICES } : problem;
  }

  private writeTransaction(name: string, rows: readonly Entry[]): void {
    if (rows.length > MAX_BATCH_ITEMS) throw new RowError(`has more than ${MAX_BATCH_ITEMS} entries`);
    const { fates, output } = this;
    const { transaction, transferAt } = transactionIdsOf(name, this.passes.reader.namespace);
    const moving = rows.filter(({ fate }) => fate === undefined);
    const entries = withoutCopies(moving, this.table.profile.copies);
    const pairs = this.days.pair(name, rows, entries);
    for (const { fate } of rows) if (fate) fates.add(fate);
    if (entries.length < moving.length) fates.add('copy', moving.length - entries.length);
    const { line } = rows[0]!;
    if (pairs.length === 0) {
      fates.add('cancelled', entries.length);
      return output.addEmpty(line, transaction);
    }
    if (this.table.profile['clearing-account'] !== undefined)
      for (const { payee } of pairs) this.requireOneLedger(payee.account, payee.ledger);
    this.transferredRows += entries.length;
    // Transfers and transactions have separate ids, and an application sends a simple payment as a transfer. Its retry
    // after the move would pay again unless the import uses the id as both.
    const idOf = (i: number): string => (pairs.length === 1 ? transaction : transferAt(i));
    const transfers = pairs.map((pair, i) => transferJson(idOf(i), transaction, pair));
    output.add(line, entries.length, transfers, this.days.otherTimeOf(rows, entries));
  }
}

function transferJson(id: string, transaction: string, pair: DatedPair<Entry>): string {
  const debit = pair.payer.details;
  const credit = pair.payee.details;
  const metadata = credit.metadata ?? debit.metadata;
  return JSON.stringify({
    id,
    transaction,
    from: pair.payer.account,
    to: pair.payee.account,
    amount: pair.amount.toFixed(),
    ledger: pair.payer.ledger,
    effective_time: pair.time,
    imported_time: credit.importedTime ?? debit.importedTime,
    metadata_text: metadata && Buffer.from(metadata).toString(),
    labels: (debit.labels ?? credit.labels) && { ...debit.labels, ...credit.labels },
    force: debit.force || credit.force || undefined,
    code: credit.code ?? debit.code,
    user_data: (credit.userData ?? debit.userData)?.toString(),
  });
}

const RECORDS_PER_WRITE = 1000;

/** A transaction that moves no money, because it was voided or its entries cancel out. */
export interface EmptyTransaction {
  readonly line: number;
  readonly id: string;
}

/** The transactions of a journal, in temporary files. Each is known by the line of its first row. */
class PairedTransactions {
  /** The transfers, as rows of JSON. */
  readonly file: ImportFile;
  /** See `ImportFile`. */
  readonly dateNeeds: Need[] = [];
  private readonly emptyPath: string;
  private transfers: Buffer[] = [];
  private emptyIds: Buffer[] = [];
  private entryCounts = new Uint16Array(1024);
  private otherTimes = new Float64Array(0);

  constructor(
    private readonly path: string,
    zone: Calendar | undefined,
  ) {
    const open: ImportFile['open'] = () => ({ stream: createReadStream(path), bytes: statSync(path).size });
    const { dateNeeds } = this;
    this.file = { format: 'ndjson', records: 'numbered', table: undefined, zone, hasExactIds: true, dateNeeds, open };
    this.emptyPath = `${path}.empty`;
  }

  /**
   * @param entries the number of rows that the transfers stand for
   * @param otherTime when the transaction would begin with the other choice of `--clearing-account`
   */
  add(line: number, entries: number, transfers: readonly string[], otherTime: number | undefined): void {
    if (otherTime !== undefined) (this.otherTimes = grownFor(this.otherTimes, line))[line] = otherTime;
    this.entryCounts = grownFor(this.entryCounts, line);
    this.entryCounts[line] = entries;
    for (const json of transfers) this.transfers.push(encodeNumberedRecord(line, Buffer.from(json)));
    if (this.transfers.length >= RECORDS_PER_WRITE) this.flush();
  }

  otherTimeAt(line: number): number | undefined {
    return this.otherTimes[line] || undefined;
  }

  addEmpty(line: number, id: string): void {
    if (this.emptyIds.push(encodeNumberedRecord(line, Buffer.from(id))) >= RECORDS_PER_WRITE) this.flush();
  }

  /** Must be called after the last transaction. */
  flush(): void {
    appendFileSync(this.path, Buffer.concat(this.transfers));
    appendFileSync(this.emptyPath, Buffer.concat(this.emptyIds));
    this.transfers = [];
    this.emptyIds = [];
  }

  entriesAt(line: number): number {
    return this.entryCounts[line] ?? 0;
  }

  async *emptyTransactions(): AsyncGenerator<readonly EmptyTransaction[]> {
    for await (const records of splitRecords(createReadStream(this.emptyPath), new NumberedRecords()))
      yield records.map(({ line, bytes }) => ({ line, id: bytes.toString('utf8') }));
  }
}
