/**
 * Turns transfers into the text of a journal. This code runs in a job's child process, because it keeps every account
 * in memory.
 */
import { dateText } from '../../text/time-text';
import { type AccountType } from '../../ledger/accounting/chart';
import { PatternList } from '../../ledger/accounting/name-pattern';
import { type PastTransfer } from '../../ledger/history';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { BeancountFormat } from './beancount';
import { HledgerFormat } from './hledger';
import { type JournalEntry, type JournalFormat, type JournalFormatName } from './journal-format';

const FORMATS = { hledger: HledgerFormat, beancount: BeancountFormat };
const ASSERTIONS_PER_PART = 1_000;

interface JournalSetup {
  readonly format: JournalFormatName;
  readonly code: string;
  readonly scale: number;
  readonly chart: readonly { readonly pattern: string; readonly type: AccountType }[];
}

/** Rows of a trial balance. */
type ClosingBalances = readonly { readonly name: string; readonly closing: string }[];

/** Builds the text of a journal. Each method returns the next part of the text. `begin` is called first. */
export class JournalWriter {
  private format!: JournalFormat;
  private scale = 0;
  private readonly balances = new Map<string, bigint>();
  private unfinishedEntry:
    | { readonly transaction: string | undefined; readonly entry: JournalEntry & { postings: [string, bigint][] } }
    | undefined;
  private lastDate: string | undefined;
  private remainingLines: Iterator<string> | undefined;

  begin({ format, code, scale, chart }: JournalSetup): string {
    const patterns = new PatternList(chart.map(({ pattern }) => pattern));
    this.format = new FORMATS[format]({ code, scale, typeOf: (account) => chart[patterns.indexOf(account)]?.type });
    this.scale = scale;
    return this.format.header();
  }

  openingBalances({ time, rows }: { readonly time: number; readonly rows: ClosingBalances }): string {
    const postings = rows.map(({ name, closing }) => [name, -parseMinorUnits(closing, this.scale)] as const);
    return rows.length === 0
      ? ''
      : this.write({ date: dateText(time), description: 'opening balances', labels: {}, postings });
  }

  /** Formats transfers as journal entries. Consecutive transfers of one transaction on one day form one entry. */
  transfers(transfers: readonly PastTransfer[]): string {
    let text = '';
    for (const transfer of transfers) {
      const { id, group: transaction, labels = {} } = transfer;
      const moved = parseMinorUnits(transfer.moved, this.scale);
      if (moved === 0n) continue;
      const date = dateText(transfer.effectiveTime || transfer.timestamp);
      if (
        !transaction ||
        transaction !== this.unfinishedEntry?.transaction ||
        date !== this.unfinishedEntry.entry.date
      ) {
        text += this.endEntry();
        this.unfinishedEntry = { transaction, entry: { date, description: transaction || id, labels, postings: [] } };
      }
      this.unfinishedEntry.entry.postings.push([transfer.debitAccount, moved], [transfer.creditAccount, -moved]);
    }
    return text;
  }

  endEntry(): string {
    const text = this.unfinishedEntry ? this.write(this.unfinishedEntry.entry) : '';
    this.unfinishedEntry = undefined;
    return text;
  }

  /** Returns an account whose exported transfers do not add up to its closing balance, if there is one. */
  differingAccount(rows: ClosingBalances): string | undefined {
    return rows.find(({ name, closing }) => -parseMinorUnits(closing, this.scale) !== (this.balances.get(name) ?? 0n))
      ?.name;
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
