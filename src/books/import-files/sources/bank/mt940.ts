/** Reads SWIFT MT940 customer statements, with the envelopes and deviations that banks add. */
import { type Readable } from 'node:stream';
import { RecordSplitter, splitRecords } from '../../input-records';
import { BankFileError, type BankOptions, type BankRow, dayAfter, dayOf, MAX_TEXT_LENGTH } from './bank-row';
import { fullYear } from '../../formats/date-format';

const TAG_PATTERN = /^:(13D?|2[01]|25P?|28[CD]?|34F|6[02][FM]?|6[145]|86|90[CD]|NS):/;
/**
 * Matches the tags that may really be part of a time. If a description wraps in the middle of a time such as 13:20:11,
 * the next line starts with something that looks like a tag.
 */
const TIME_LIKE_TAG = /^(?:13|2[0158])$/;
/** Matches a balance: credit/debit mark, date, currency and amount. */
const BALANCE_PATTERN = /^([CD])(\d\d)(\d\d)(\d\d)([A-Z]{3})?(\d+(?:,\d*)?)$/;
/**
 * Matches an entry: value date, booking date, credit/debit mark, a letter of the currency, amount, transaction type and
 * references.
 */
const ENTRY_PATTERN = /^(\d\d)(\d\d)(\d\d)(?:(\d\d)(\d\d)| {4})?(R?[CD])[A-Z]?\n?(\d+(?:,\d*)?)([A-Z][^\n]{0,3})(.*)$/s;

interface Field {
  readonly tag: string;
  readonly line: number;
  text: string;
}

export async function* mt940Rows(input: Readable, options: BankOptions): AsyncGenerator<BankRow[]> {
  const reader = new Mt940Reader(options);
  for await (const lines of splitRecords(input, new RecordSplitter(false))) {
    for (const { line, bytes } of lines) reader.line(bytes.toString('utf8'), line);
    yield reader.rows.splice(0);
  }
  reader.end();
  yield reader.rows;
}

class Mt940Reader {
  readonly rows: BankRow[] = [];
  private field: Field | undefined;
  private account = '';
  /** Opening balance of the current statement. Cleared when the statement's closing balance is read. */
  private openingBalanceRow: BankRow | undefined;
  private entry: { readonly field: Field; details: string } | undefined;
  private hasStatement = false;

  constructor(private readonly options: BankOptions) {}

  line(rawText: string, line: number): void {
    // Messages may be framed by control characters, or by the blocks of the SWIFT network.
    const text = rawText.replace(/^[\p{Cc}\ufeff]+|\p{Cc}+$/gu, '').replace(/^.*\{4:(?=:|$)/, '');
    const [prefix = '', tag] = TAG_PATTERN.exec(text) ?? [];
    const { field } = this;
    if (tag === undefined || (this.openingBalanceRow && field?.tag === '86' && TIME_LIKE_TAG.test(tag))) {
      if (field && field.text.length < MAX_TEXT_LENGTH) field.text += `\n${text}`;
      return;
    }
    if (field) this.processField(field);
    this.field = { tag, line, text: text.slice(prefix.length) };
  }

  end(): void {
    if (this.field) this.processField(this.field);
    if (this.openingBalanceRow) throw unclosedStatementError(this.openingBalanceRow);
    if (!this.hasStatement) throw new BankFileError(1, 'the file has no statement with an opening balance (:60F:)');
  }

  private processField(field: Field): void {
    const { tag, line, text } = field;
    if (tag === '86' || tag === 'NS') {
      if (this.entry && this.entry.details.length < MAX_TEXT_LENGTH) this.entry.details += `${text}\n`;
      return;
    }
    if (this.entry && this.openingBalanceRow)
      this.rows.push(paymentOf(this.entry.field, this.entry.details, this.openingBalanceRow));
    this.entry = undefined;
    if (tag === '34F' || (tag.startsWith('90') && !this.hasStatement)) {
      throw new BankFileError(line, 'this is an MT942 interim report, which has no balances; import the statement');
    }
    if (this.openingBalanceRow && /^(?:2|60)/.test(tag)) throw unclosedStatementError(this.openingBalanceRow);
    if (!this.openingBalanceRow && /^6[12]/.test(tag))
      throw new BankFileError(line, `:${tag}: has no opening balance before it`);
    if (tag.startsWith('25')) this.account = firstLine(text);
    else if (tag === '61') this.entry = { field, details: '' };
    else if (tag.startsWith('60')) this.rows.push((this.openingBalanceRow = this.balance(field, 'opening')));
    else if (tag.startsWith('62')) {
      this.rows.push(this.balance(field, 'closing'));
      this.openingBalanceRow = undefined;
      this.hasStatement = true;
    }
  }

  private balance({ line, text }: Field, type: 'opening' | 'closing'): BankRow {
    const rawText = firstLine(text).replace(/-\}?.*$/, '');
    const [, mark, year = '', month = '', day = '', currency = this.openingBalanceRow?.currency, amount] =
      BALANCE_PATTERN.exec(rawText) ?? [];
    if (amount === undefined || currency === undefined) {
      throw new BankFileError(line, `${JSON.stringify(rawText)} is not a balance such as C250131EUR1234,56`);
    }
    if (this.openingBalanceRow && currency !== this.openingBalanceRow.currency) {
      throw new BankFileError(
        line,
        `the closing balance is in ${currency}, the opening in ${this.openingBalanceRow.currency}`,
      );
    }
    const date = dateOf(Number(fullYear(year)), month, day);
    if (type === 'opening') this.options.periods.add(this.account, dayAfter(date));
    else this.options.periods.add(this.account, undefined, dayOf(date));
    return { line, type, account: this.account, currency, amount: decimalOf(amount, mark === 'D') };
  }
}

function unclosedStatementError({ line }: BankRow): BankFileError {
  return new BankFileError(line, 'the statement that opens here has no closing balance (:62F:), so it is not complete');
}

function firstLine(text: string): string {
  return (text.split('\n', 1)[0] ?? '').trim();
}

function decimalOf(amount: string, isNegative: boolean): string {
  return `${isNegative ? '-' : ''}${amount.replace(/,$/, '').replace(',', '.')}`;
}

function paymentOf({ line, text }: Field, details: string, { account, currency }: BankRow): BankRow {
  const [, year, month = '', day = '', bookingMonth = month, bookingDay = day, mark, amount = '', code, rest = ''] =
    ENTRY_PATTERN.exec(text) ?? [];
  if (year === undefined) {
    throw new BankFileError(
      line,
      `${JSON.stringify(firstLine(text))} is not an entry such as 2501310131D12,50NTRFNONREF`,
    );
  }
  // The booking date has no year. Around New Year, the booking date and the value date may be in different years.
  const yearShift = Math.round((Number(month) - Number(bookingMonth)) / 12.1);
  const bookingYear = Number(fullYear(year)) + yearShift;
  const date = dateOf(bookingYear, bookingMonth, bookingDay);
  const parts = parseDetails(details);
  // RC is the reversal of a credit, so money leaves the account.
  const signedAmount = decimalOf(amount, mark === 'D' || mark === 'RC');
  const fallback = rest.replace(/NONREF|\/\//g, ' ');
  return {
    line,
    type: 'payment',
    account,
    currency,
    amount: signedAmount,
    date,
    code,
    ...parts,
    text: parts.text || fallback,
    // The text joins the subfields without a space, which hides a reference that fills one of them.
    payerReferences: `${fallback};${details.includes('?') ? details.replace(/\?\d\d/g, ' ') : ''}`,
  };
}

/**
 * Returns a date. Banks that count 30 days in every month may write 30 February. Such a date is changed to the last day
 * of the month.
 */
function dateOf(year: number, month: string, day: string): string {
  const lastDayOfFebruary = new Date(Date.UTC(year, 2, 0)).getUTCDate();
  return `${year}-${month}-${month === '02' && Number(day) <= 30 && Number(day) > lastDayOfFebruary ? lastDayOfFebruary : day}`;
}

/** Parses the details of an entry. German banks divide them into subfields such as `?20`; other banks use free text. */
function parseDetails(details: string): Pick<BankRow, 'text' | 'name' | 'counterAccount'> {
  if (!/^\d{3}\?\d\d/.test(details)) return { text: details.trim() };
  const subfields = [...details.replaceAll('\n', '').matchAll(/\?(\d\d)((?:(?!\?\d\d).)*)/g)];
  const joinSubfields = (numbers: RegExp): string =>
    subfields.flatMap(([, number = '', text = '']) => (numbers.test(number) ? text : [])).join('');
  return {
    text: joinSubfields(/^(?:2\d|6[0-5])/) || joinSubfields(/00/),
    name: joinSubfields(/3[23]/),
    counterAccount: joinSubfields(/31/),
  };
}
