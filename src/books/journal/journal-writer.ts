/**
 * Turns transfers into the text of a journal. This code runs in a job's child process, because it keeps every account
 * in memory.
 */
import { type AccountType } from '../../ledger/accounting/chart';
import { PatternList } from '../../ledger/accounting/name-pattern';
import { type PastTransfer } from '../../partitions/history';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { type Calendar, DAY_MICROS } from '../../text/calendar';
import { descriptionOf } from '../../text/description';
import { dateText } from '../../text/time-text';
import { checkedZone } from '../../service/accounting/calendar';
import { isIncomeOrExpense, RETAINED_EARNINGS } from '../../service/accounting/retained-earnings';
import { BeancountFormat } from './beancount';
import { EntryQueue } from './entry-queue';
import { HledgerFormat } from './hledger';
import { type JournalEntry, type JournalFormat, type JournalFormatName, type JournalLedger } from './journal-format';

const FORMATS = { hledger: HledgerFormat, beancount: BeancountFormat };
const ASSERTIONS_PER_PART = 1_000;
const CHARACTERS_PER_PART = 2 ** 20;

interface JournalSetup {
  readonly format: JournalFormatName;
  readonly code: string;
  readonly scale: number;
  readonly timeZone: string;
  readonly chart: readonly { readonly pattern: string; readonly type: AccountType }[];
}

/** Rows of a trial balance. */
type ClosingBalances = readonly { readonly name: string; readonly closing: string }[];

/** Builds the text of a journal. The methods return the text in parts. `begin` is called first. */
export class JournalWriter {
  private format!: JournalFormat;
  private scale = 0;
  private readonly balances = new Map<string, bigint>();
  /** What the opening entry has moved from each account to retained earnings. */
  private readonly retained = new Map<string, bigint>();
  private typeOf!: JournalLedger['typeOf'];
  private zone!: Calendar;
  private readonly queue = new EntryQueue();
  private lastDate: string | undefined;
  private remainingLines: Iterator<string> | undefined;

  begin({ format, code, scale, chart, timeZone }: JournalSetup): string {
    const patterns = new PatternList(chart.map(({ pattern }) => pattern));
    this.typeOf = (account) => (account === RETAINED_EARNINGS ? 'equity' : chart[patterns.indexOf(account)]?.type);
    this.format = new FORMATS[format]({ code, scale, typeOf: this.typeOf });
    this.scale = scale;
    this.zone = checkedZone(timeZone);
    return this.format.header();
  }

  /** Takes the balances at the start of the fiscal year. Their income and expenses open as retained earnings. */
  retainEarnings(rows: ClosingBalances): void {
    for (const { name, closing } of rows)
      if (isIncomeOrExpense({ type: this.typeOf(name) }))
        this.retained.set(name, -parseMinorUnits(closing, this.scale));
    const earnings = [...this.retained.values()].reduce((sum, balance) => sum + balance, 0n);
    this.retained.set(RETAINED_EARNINGS, -earnings);
  }

  openingBalances({ time, rows }: { readonly time: number; readonly rows: ClosingBalances }): string {
    const balances = new Map(rows.map(({ name, closing }) => [name, -parseMinorUnits(closing, this.scale)]));
    for (const [name, moved] of this.retained) {
      balances.set(name, (balances.get(name) ?? 0n) - moved);
      if (balances.get(name) === 0n) balances.delete(name);
    }
    const postings = [...balances].map(([name, balance]): JournalEntry['postings'][number] => [name, balance, {}]);
    // On the first day, the journal's reader would count the profit of the year so far as profit of the range.
    const hasProfit = postings.some(([name]) => isIncomeOrExpense({ type: this.typeOf(name) }));
    const date = dateText(this.zone.localTime(time) - (hasProfit ? DAY_MICROS : 0));
    return postings.length === 0
      ? ''
      : this.write({ date, title: 'opening balances', description: '', labels: {}, postings });
  }

  /** Adds transfers, in the order of effective time. `entries` returns their text. */
  add(transfers: readonly PastTransfer[]): void {
    for (const transfer of transfers) {
      const { id, group: transaction, debitAccount, creditAccount, labels = {} } = transfer;
      const amount = parseMinorUnits(transfer.moved, this.scale);
      if (amount === 0n) continue;
      const date = this.zone.dateAt(transfer.effectiveTime || transfer.timestamp);
      const description = descriptionOf(Buffer.from(transfer.metadata, 'hex'));
      this.queue.add({ date, id, transaction, debitAccount, creditAccount, amount, description, labels });
    }
  }

  /** Returns the next part of the complete entries, or an empty string when none are left. */
  entries({ isEnd }: { readonly isEnd: boolean }): string {
    let text = '';
    while (text.length < CHARACTERS_PER_PART) {
      const entry = this.queue.take(isEnd);
      if (!entry) break;
      text += this.write(entry);
    }
    return text;
  }

  /** Returns an account whose exported transfers do not add up to its closing balance, if there is one. */
  differingAccount(rows: ClosingBalances): string | undefined {
    const sumOf = (name: string): bigint => (this.balances.get(name) ?? 0n) + (this.retained.get(name) ?? 0n);
    return rows.find(({ name, closing }) => -parseMinorUnits(closing, this.scale) !== sumOf(name))?.name;
  }

  /** Returns the next part of the balance assertions, or an empty string when none are left. */
  assertions(): string {
    if (this.lastDate === undefined) return '';
    this.remainingLines ??= this.format.assertions(this.lastDate, this.balances)[Symbol.iterator]();
    let text = '';
    for (let i = 0; i < ASSERTIONS_PER_PART; i++) {
      const line = this.remainingLines.next();
      if (line.done === true) break;
      text += line.value;
    }
    return text;
  }

  private write(entry: JournalEntry): string {
    let declarations = '';
    for (const [account, amount] of entry.postings) {
      if (!this.balances.has(account)) declarations += this.format.declare(account, entry.date);
      this.balances.set(account, (this.balances.get(account) ?? 0n) + amount);
    }
    this.lastDate = entry.date;
    return declarations + this.format.entry(entry);
  }
}
