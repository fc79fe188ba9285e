/** Converts a table of journal entries to a temporary file of transfers, which is then imported like any other. */
import { appendFileSync, createReadStream, statSync } from 'node:fs';
import { UsageError } from '../../../errors/command-errors';
import { formatId, normaliseId } from '../../../ledger/commands/identifiers';
import { MAX_BATCH_ITEMS } from '../../../platform/batch-limit';
import { type FilePasses } from '../file-passes';
import { hashedId } from '../ids/derived-ids';
import { SeenTexts } from '../ids/seen-texts';
import { type ImportFile } from '../import-input';
import { type NamedTransfer } from '../import-row';
import { type ColumnUse } from '../profiles/column-mapping';
import { type ImportProfile } from '../profiles/import-profile';
import { readValues } from '../row-columns';
import { RowError } from '../row-values';
import { encodeNumberedRecord } from '../sources/numbered-records';
import { type FieldTexts } from '../statement/statement-fields';
import { ValidationErrors } from '../validation-errors';
import { type PlacedEntry, withoutCopies } from './copied-entries';
import { AMOUNT_COLUMNS, ENTRY_COLUMNS } from './entry-columns';
import { type EntryPair, pairEntries } from './entry-pairs';
import { EntryTable } from './entry-table';

/** How many entries may wait in memory for the rest of their transactions. */
const MAX_WAITING_ENTRIES = 200_000;
/** The ledger itself refuses a second currency in any further account. */
const MAX_CHECKED_ACCOUNTS = 200_000;
const RECORDS_PER_WRITE = 1000;
/** A system that reads the clock for each entry can pass midnight meanwhile. A longer gap means another booking day. */
const MAX_MINUTES_ACROSS_MIDNIGHT = 5;

interface Entry extends PlacedEntry {
  readonly details: Partial<NamedTransfer>;
}

export interface PairedEntries {
  readonly file: ImportFile;
  readonly zeroEntries: number;
  readonly columns: readonly ColumnUse[];
  readonly hasSignedAmounts: boolean;
  readonly postingDateLine: number | undefined;
  readonly acrossMidnight: AcrossMidnight | undefined;
}

/** The transactions whose later entries count on the day before their own. */
export interface AcrossMidnight {
  readonly first: string;
  readonly count: number;
}

export class EntryTransfers {
  private readonly table: EntryTable;
  private readonly errors = new ValidationErrors('Correct these rows, or leave their transactions out with --skip');
  /** The number of rows of each transaction, which need not follow one another. */
  private readonly sizes = new SeenTexts('transactions');
  private readonly waiting = new Map<string, Entry[]>();
  private readonly ledgers = new Map<string, string>();
  private waitingCount = 0;
  private zeroEntries = 0;
  private records: Buffer[] = [];
  private lastTransaction: string | undefined;
  private run = 0;
  private acrossMidnight: AcrossMidnight | undefined;

  /** @param path where the transfers are written */
  constructor(
    private readonly passes: FilePasses,
    profile: ImportProfile,
    scales: ReadonlyMap<string, number>,
    private readonly path: string,
  ) {
    this.table = new EntryTable(passes, ENTRY_COLUMNS, profile, scales);
  }

  /** Throws Refused if a row cannot be read or a transaction does not balance. */
  async write(): Promise<PairedEntries> {
    const { table, errors, path } = this;
    const { amounts, dates } = table.options;
    await table.read(errors, (texts, line) => {
      table.learn(texts, line);
      for (const field of ['effective_time', 'imported_time']) dates.learn(texts.get(field) ?? '', line);
      this.sizes.count(this.transactionOf(texts));
    });
    errors.throwIfAny();
    amounts.decide();
    dates.decide();
    await table.read(errors, (texts, line) => this.add(texts, line));
    errors.throwIfAny();
    if (this.waiting.size > 0) throw new UsageError('import: the file changed while it was read; run the import again');
    this.flush();
    const open: ImportFile['open'] = () => ({ stream: createReadStream(path), bytes: statSync(path).size });
    return {
      file: { format: 'ndjson', records: 'numbered', table: undefined, zone: dates.zone, hasExactIds: true, open },
      zeroEntries: this.zeroEntries,
      columns: table.header?.columnUses() ?? [],
      hasSignedAmounts: table.hasSignedAmounts,
      postingDateLine: table.postingDateLine,
      acrossMidnight: this.acrossMidnight,
    };
  }

  /** A printed journal has the number and the date only in the first row of each transaction. */
  private transactionOf(texts: FieldTexts): string {
    const continues = !texts.has('effective_time') && this.table.header?.has('effective_time');
    const transaction = texts.get('transaction') ?? (continues ? this.lastTransaction : undefined);
    if (transaction === undefined) throw new RowError('the transaction is missing');
    if (/^\d[.,]\d+E\+\d+$/.test(transaction))
      throw new RowError(`a spreadsheet has shortened the id ${transaction}: format the column as text`);
    if (transaction !== this.lastTransaction) this.run++;
    return (this.lastTransaction = transaction);
  }

  private add(texts: FieldTexts, line: number): void {
    const transaction = this.transactionOf(texts);
    const entries = this.waiting.get(transaction) ?? [];
    entries.push(this.entryOf(texts, line));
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
      this.errors.add(entries[0]!.line, `transaction ${transaction} ${error.message}`);
    }
  }

  private entryOf(texts: FieldTexts, line: number): Entry {
    const { account: name, ledger, amount } = this.table.amountOf(texts);
    // hledger marks a balanced virtual posting with brackets, which are no part of the account's name.
    const account = name.replace(/^\[([^[\]]+)\]$/, '$1');
    if (amount.isZero()) this.zeroEntries++;
    else if (ledger !== undefined) {
      const other = this.ledgers.get(account) ?? ledger;
      if (other !== ledger) {
        const advice =
          "an account has one currency, so add the currency's column, as in --set 'account={account}:{currency}'";
        throw new RowError(`${account} has entries in ${other} and ${ledger}; ${advice}`);
      }
      if (this.ledgers.size < MAX_CHECKED_ACCOUNTS) this.ledgers.set(account, ledger);
    }
    const carried = [...texts].filter(([field]) => !AMOUNT_COLUMNS.has(field) && field !== 'entry_id');
    const details = readValues(ENTRY_COLUMNS, carried, line, this.table.options);
    return { account, ledger, amount, line, id: texts.get('entry_id'), run: this.run, details };
  }

  private writeTransaction(name: string, entries: readonly Entry[]): void {
    if (entries.length > MAX_BATCH_ITEMS) throw new RowError(`has more than ${MAX_BATCH_ITEMS} entries`);
    const { namespace } = this.passes.reader;
    // The spellings of a UUID are one transaction for the ledger, so they must give the same transfers.
    const id = normaliseId(name);
    const canonicalName = id ? formatId(id) : name;
    const fullName = namespace === undefined ? canonicalName : `${namespace}:${canonicalName}`;
    const transaction = normaliseId(fullName) ? fullName : hashedId(fullName);
    const time = this.timeOf(name, entries);
    const pairs = pairEntries(withoutCopies(entries).filter(({ amount }) => !amount.isZero()));
    for (const [i, pair] of pairs.entries()) {
      // Transfers and transactions have separate ids, and an application sends a simple payment as a transfer. Its
      // retry after the move would pay again unless the import uses the id as both.
      const transferId = pairs.length === 1 ? transaction : hashedId(`entries\n${fullName}\n${i}`);
      const json = transferJson(transferId, transaction, time, pair);
      this.records.push(encodeNumberedRecord(entries[0]!.line, Buffer.from(json)));
    }
    if (this.records.length >= RECORDS_PER_WRITE) this.flush();
  }

  private timeOf(name: string, entries: readonly Entry[]): number | undefined {
    const times = entries.flatMap(({ details }) => details.effectiveTime ?? []);
    if (times.every((time) => time === times[0])) return times[0];
    const days = new Set(times.map((time) => this.passes.calendar.dateAt(time)));
    const earliest = Math.min(...times);
    if (days.size === 1) return earliest;
    if (Math.max(...times) - earliest > MAX_MINUTES_ACROSS_MIDNIGHT * 60_000_000) {
      const advice = 'give its entries one time, or split it with a clearing account';
      throw new RowError(
        `has entries on ${[...days].slice(0, 2).join(' and ')}, but can count on only one day; ${advice}`,
      );
    }
    const { first = name, count = 0 } = this.acrossMidnight ?? {};
    this.acrossMidnight = { first, count: count + 1 };
    return earliest;
  }

  private flush(): void {
    appendFileSync(this.path, Buffer.concat(this.records));
    this.records = [];
  }
}

function transferJson(id: string, transaction: string, time: number | undefined, pair: EntryPair<Entry>): string {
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
    effective_time: time,
    imported_time: credit.importedTime ?? debit.importedTime,
    metadata_text: metadata && Buffer.from(metadata).toString(),
    labels: (debit.labels ?? credit.labels) && { ...debit.labels, ...credit.labels },
    force: debit.force || credit.force || undefined,
    code: credit.code ?? debit.code,
    user_data: (credit.userData ?? debit.userData)?.toString(),
  });
}
