/** Reads the statements of bank accounts and credit cards in OFX 1 and 2, and in QFX. */
import { type Readable } from 'node:stream';
import { labelOf } from '../../statement/words';
import { BankFileError, type BankOptions, type BankRow, dayOf, lastDayOf } from './bank-row';
import { type Decimal } from 'decimal.js';
import { ExactDecimal, ZERO } from '../../statement/exact';

const STATEMENT_TAGS = new Set(['STMTRS', 'CCSTMTRS', 'INVSTMTRS']);
const AGGREGATE_TAGS = new Set(['STMTTRN', 'LEDGERBAL', 'STATUS']);
/**
 * Transaction types that mean outgoing money. The specification says the sign determines the direction, but some banks
 * omit the sign for these types.
 */
const OUTGOING_TYPES = new Set(['ATM', 'POS', 'FEE', 'SRVCHG', 'CHECK', 'CASH', 'DIRECTDEBIT']);
/** These types are outgoing too, except on a card or a credit line. */
const PAYMENT_TYPES = new Set(['PAYMENT', 'REPEATPMT']);
const REFERENCE_TAGS = ['CHECKNUM', 'REFNUM', 'SRVRTID', 'EXTDNAME'];
/** Labels of balances that, unlike "Final balance" or "Opening balance", do not also describe payments. */
const CERTAIN_BALANCE = /daily|end of day|closing|ending|previous|forward|do dia|anterior|tagessaldo|kontostand/i;
const TIME_PATTERN =
  /^(\d{4})(\d\d)(\d\d)(?:(\d\d)(\d\d)(\d\d)?(?:[.:]\d+)?)? *(?:\[([+-]?)(\d{1,2})(?:[.:](\d\d?))?(?::[^\]]*)?\])?$/;
const MAX_VALUES = 200;

interface Aggregate {
  readonly name: string;
  readonly line: number;
  readonly values: Map<string, string>;
}

export async function* ofxRows(input: Readable, options: BankOptions): AsyncGenerator<BankRow[]> {
  const reader = new OfxReader(options);
  for await (const tags of ofxTags(input)) {
    for (const tag of tags) reader.tag(tag);
    yield reader.rows.splice(0);
  }
  yield reader.end();
}

class OfxReader {
  readonly rows: BankRow[] = [];
  private statement: OfxStatement | undefined;
  private readonly balances = new OfxBalances();
  private openAggregate: Aggregate | undefined;
  private lastTag: OfxTag | undefined;
  private hasMinus = false;
  private hasSignedPayment = false;
  private paymentError: BankFileError | undefined;
  private signError: BankFileError | undefined;

  constructor(private readonly options: BankOptions) {}

  tag(tag: OfxTag): void {
    const { name, line, value } = (this.lastTag = tag);
    const { openAggregate, statement } = this;
    if (openAggregate && name === `/${openAggregate.name}`) return this.closeAggregate(openAggregate);
    if (AGGREGATE_TAGS.has(name) || (openAggregate && name === '/BANKTRANLIST')) {
      if (openAggregate) throw new BankFileError(openAggregate.line, `${openAggregate.name} has no end tag`);
      this.openAggregate = { name, line, values: new Map() };
    } else if (openAggregate) {
      if (!openAggregate.values.has(name) && openAggregate.values.size < MAX_VALUES)
        openAggregate.values.set(name, value);
    } else if (STATEMENT_TAGS.has(name)) {
      this.statement = this.balances.open(line, name === 'CCSTMTRS');
    } else if (name === 'INVTRAN') {
      throw new BankFileError(line, 'the statement has trades or income of securities, which the import does not read');
    } else if (statement && name === 'CURDEF') statement.currency = value;
    else if (statement && name === 'ACCTID') statement.account ||= value;
    else if (statement && name === 'ACCTTYPE') statement.isCredit ||= value.toUpperCase() === 'CREDITLINE';
    else if (statement && name === 'DTSTART') statement.firstDay = dayOf(value);
    else if (statement && name === 'DTEND') statement.lastDay = lastDayOf(value);
  }

  /** Returns the closing balances. */
  end(): BankRow[] {
    const { line = 1, name } = this.lastTag ?? {};
    if (name !== '/OFX' || this.openAggregate)
      throw new BankFileError(line, 'the file ends before </OFX>, so it is not complete');
    if (!this.statement) throw new BankFileError(line, 'the file has no statement of an account');
    if (this.signError && !this.hasMinus) throw this.signError;
    // A positive PAYMENT is a refund only if the bank is known to sign its payments.
    if (this.paymentError && !this.hasSignedPayment) throw this.paymentError;
    for (const { account, firstDay, lastDay, sumsByDay, balance } of this.balances.statements)
      this.options.periods.add(account, firstDay, lastDay ?? (sumsByDay.size === 0 ? balance?.day : undefined));
    return this.balances.closingRows();
  }

  private closeAggregate({ name, line, values }: Aggregate): void {
    this.openAggregate = undefined;
    if (name === 'STATUS') {
      if (values.get('SEVERITY')?.toUpperCase() !== 'ERROR') return;
      throw new BankFileError(line, `the bank reports error ${values.get('CODE')}: ${values.get('MESSAGE') ?? ''}`);
    }
    if (!this.statement) throw new BankFileError(line, `${name} is outside of a statement of a bank account or a card`);
    if (name === 'STMTTRN') return this.payment(line, values, this.statement);
    const balance = values.get('BALAMT');
    if (!balance) return;
    const { account, currency } = this.statement;
    const amount = decimalOf(balance, line);
    // If a column decides the direction, the signs are not known here, so the balance cannot be moved to another date.
    if (this.options.isDirectionDecided) this.rows.push({ account, currency, line, type: 'closing', amount });
    else this.statement.balance = { line, amount, day: dayOf(values.get('DTASOF')) };
  }

  private payment(line: number, values: Aggregate['values'], statement: OfxStatement): void {
    if (values.get('CORRECTFITID')) {
      throw new BankFileError(line, 'the entry corrects an earlier one (CORRECTFITID); reverse that one by hand');
    }
    // With a CURRENCY aggregate, the amount is in that currency. With ORIGCURRENCY, it has already been converted.
    const symbol = values.has('CURRENCY') ? values.get('CURSYM') : undefined;
    statement.currency ||= symbol ?? '';
    if (symbol && symbol !== statement.currency && !/^1(?:[.,]0*)?$/.test(values.get('CURRATE') ?? '')) {
      throw new BankFileError(line, `the amount is in ${symbol}, but the statement is in ${statement.currency}`);
    }
    const amount = decimalOf(values.get('TRNAMT') ?? '', line);
    const code = values.get('TRNTYPE')?.toUpperCase() ?? '';
    const isBalance = isBalanceEntry(values);
    if (!isBalance) this.checkSign(line, code, amount, statement);
    const date = dateOf(values.get('DTPOSTED') ?? '', line);
    const isMemo = isBalance || code === 'HOLD';
    const day = dayOf(date);
    if (!isMemo && day !== undefined) this.balances.addEntry(statement, line, day, amount);
    this.rows.push({
      account: statement.account,
      currency: statement.currency,
      line,
      type: 'payment',
      amount,
      date,
      reference: values.get('FITID'),
      payerReferences: REFERENCE_TAGS.flatMap((tag) => withAndWithoutZeros(values.get(tag))).join(';'),
      name: values.get('NAME'),
      counterAccount: values.get('ACCTID'),
      text: values.get('MEMO'),
      code,
      isMemo,
    });
  }

  private checkSign(line: number, code: string, amount: string, { isCredit }: OfxStatement): void {
    if (this.options.isDirectionDecided || !/[1-9]/.test(amount)) return;
    const isNegative = amount.startsWith('-');
    this.hasMinus ||= isNegative;
    const advice = 'add --map direction=Type if the type decides, or --set direction= if the signs are right';
    const error = (): BankFileError =>
      new BankFileError(line, `the type is ${code}, but the amount is ${amount}: ${advice}`);
    if (code === (isNegative ? 'CREDIT' : 'DEBIT')) throw error();
    if (OUTGOING_TYPES.has(code) && !isNegative) this.signError ??= error();
    if (!PAYMENT_TYPES.has(code) || isCredit) return;
    if (isNegative) this.hasSignedPayment = true;
    else this.paymentError ??= error();
  }
}

/** Whether an entry only states a balance. Some banks list one for each day, usually without an id. */
function isBalanceEntry(values: Aggregate['values']): boolean {
  const texts = ['NAME', 'MEMO'].flatMap((tag) => values.get(tag) || []);
  const hasId = /[^0]/.test(values.get('FITID') ?? '');
  const isBalance = (text: string): boolean => {
    const label = labelOf(text.replace(/^S A L D O$/i, 'saldo'));
    // Total and New Balance are also shops.
    if (!label?.isWholeCell || label.kind.startsWith('total') || /^new balance/i.test(text)) return false;
    return !hasId || CERTAIN_BALANCE.test(text);
  };
  return texts.length > 0 && texts.every(isBalance);
}

/** Banks pad the numbers of cheques with zeros. */
function withAndWithoutZeros(number = ''): string[] {
  return [...new Set([number, number.replace(/^0+/, '')])].filter(Boolean);
}

/** Parses an amount. OFX has no thousands separators, and allows a decimal comma. */
function decimalOf(text: string, line: number): string {
  const [, sign, integerPart = '', fraction = ''] = /^([+-]?) *(\d*)(?:[.,](\d*))?$/.exec(text) ?? [];
  if (integerPart === '' && fraction === '') throw new BankFileError(line, `${JSON.stringify(text)} is not an amount`);
  return `${sign === '-' ? '-' : ''}${integerPart || '0'}${fraction === '' ? '' : `.${fraction}`}`;
}

function dateOf(text: string, line: number): string {
  const [, year, month, day, hour, minute, second = '00', sign, hours, part = '0'] = TIME_PATTERN.exec(text) ?? [];
  if (year === undefined)
    throw new BankFileError(line, `DTPOSTED ${JSON.stringify(text)} is not a date such as 20250131`);
  if (hour === undefined) return `${year}-${month}-${day}`;
  // Fractional zone offsets are written as minutes or as decimals: India can be 5.30 or 5.5.
  const minutes = { '5': '30', '50': '30', '75': '45' }[part] ?? part.padStart(2, '0');
  const zone = hours === undefined ? '' : `${sign || '+'}${hours.padStart(2, '0')}:${minutes}`;
  return `${year}-${month}-${day} ${hour}:${minute}:${second}${zone}`;
}

// Tokenizes OFX into tags. An XML parser cannot be used: version 1 is SGML without end tags for values, and many
// version 2 files are not valid XML.

const MAX_TAG_LENGTH = 1024 * 1024;
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'", nbsp: ' ' };
/** Matches a comment, a CDATA section or a tag. Any other `<` is treated as text. */
const TOKEN_PATTERN = /<!--.*?(?:-->|$)|<!\[CDATA\[(.*?)(?:\]\]>|$)|<(\/?[A-Za-z][\w.:-]*)(?:\s[^<>]*)?\/?>/gs;

export interface OfxTag {
  /** Tag name in upper case. The name of an end tag starts with a slash. */
  readonly name: string;
  readonly line: number;
  /** The text up to the next tag. */
  readonly value: string;
}

export async function* ofxTags(input: Readable): AsyncGenerator<OfxTag[]> {
  const decoder = new TextDecoder();
  let rest = { text: '', line: 1 };
  for await (const part of input as AsyncIterable<Buffer>) {
    const text = rest.text + decoder.decode(part, { stream: true });
    const tags = parseTags(text, rest.line);
    // Hold back the last tag, because its value may continue in the next part of the input.
    const lastTag = tags.pop();
    rest = lastTag ? { text: text.slice(lastTag.at), line: lastTag.line } : { text, line: rest.line };
    if (rest.text.length > MAX_TAG_LENGTH) throw new BankFileError(rest.line, 'a value has more than 1 MiB');
    yield tags;
  }
  yield parseTags(rest.text + decoder.decode(), rest.line);
}

function parseTags(text: string, firstLine: number): (OfxTag & { readonly at: number })[] {
  const tags: { name: string; line: number; value: string; at: number }[] = [];
  let line = firstLine;
  let nextLineBreak = text.indexOf('\n');
  let end = 0;
  for (const { 0: whole, 1: data = '', 2: name, index } of text.matchAll(TOKEN_PATTERN)) {
    const currentTag = tags.at(-1);
    if (currentTag) currentTag.value += decodeEntities(text.slice(end, index)) + data;
    end = index + whole.length;
    for (; nextLineBreak >= 0 && nextLineBreak < index; nextLineBreak = text.indexOf('\n', nextLineBreak + 1)) line++;
    if (name !== undefined) tags.push({ name: name.toUpperCase(), line, value: '', at: index });
  }
  for (const tag of tags) tag.value = tag.value.trim();
  return tags;
}

function decodeEntities(text: string): string {
  return text.replace(
    /&(?:#(\d{1,6})|#x([\da-f]{1,5})|(amp|lt|gt|quot|apos|nbsp));/gi,
    (_, ...groups: (string | undefined)[]) => {
      const [decimal, hex = '', name] = groups;
      if (name !== undefined) return ENTITIES[name.toLowerCase()] ?? '';
      return String.fromCodePoint(decimal === undefined ? parseInt(hex, 16) : Number(decimal));
    },
  );
}

/** Maximum number of statements and daily sums that are kept until the end of the file. */
const MAX_KEPT = 1_000_000;
/** Maximum product of an account's balances and daily sums, because each balance is compared with each sum. */
const MAX_COMPARISONS = 20_000_000;

/** Days are counted from the Unix epoch. */
export interface OfxStatement {
  account: string;
  currency: string;
  /** Whether this is a card or a credit line, where a payment is money that comes in. */
  isCredit: boolean;
  firstDay?: number | undefined;
  lastDay?: number | undefined;
  balance?: { readonly line: number; readonly amount: string; readonly day: number | undefined };
  readonly sumsByDay: Map<number, Decimal>;
}

/**
 * Derives closing balances from the dated balances of an OFX file. LEDGERBAL is the balance at DTASOF, which is often
 * the time of the download. It may therefore include entries of a later statement, or lack some of its own.
 */
class OfxBalances {
  readonly statements: OfxStatement[] = [];
  private kept = 0;

  open(line: number, isCredit: boolean): OfxStatement {
    this.count(line);
    const statement: OfxStatement = { account: '', currency: '', isCredit, sumsByDay: new Map() };
    this.statements.push(statement);
    return statement;
  }

  addEntry({ sumsByDay }: OfxStatement, line: number, day: number, amount: string): void {
    if (!sumsByDay.has(day)) this.count(line);
    sumsByDay.set(day, (sumsByDay.get(day) ?? ZERO).plus(amount));
  }

  /** Returns each account's balance after all its entries. An account has several rows if its statements disagree. */
  closingRows(): BankRow[] {
    const byAccount = Map.groupBy(this.statements, ({ account, currency }) => `${account}\n${currency}`);
    return [...byAccount.values()].flatMap(closingRowsOf);
  }

  private count(line: number): void {
    if (++this.kept > MAX_KEPT) throw tooManyStatements(line);
  }
}

function tooManyStatements(line: number): BankFileError {
  return new BankFileError(line, 'the file has too many statements to check their balances; split it');
}

function closingRowsOf(statements: readonly OfxStatement[]): BankRow[] {
  const stated = statements.filter(({ balance }) => balance !== undefined);
  const sumCount = statements.reduce((count, { sumsByDay }) => count + sumsByDay.size + 1, 0);
  if (stated.length * sumCount > MAX_COMPARISONS) throw tooManyStatements(stated[0]!.balance!.line);
  // A balance from after the file's period may include entries that are not listed, so it is only the last resort.
  const end = statements.reduce((day, { lastDay = Infinity }) => Math.max(day, lastDay), -Infinity);
  const timely = stated.filter(({ balance }) => (balance!.day ?? end) <= end + 1);
  const rows = new Map<string, BankRow>();
  for (const statement of timely.length > 0 ? timely : stated) {
    const { account, currency, balance } = statement;
    const amount = new ExactDecimal(balance!.amount).plus(sumNotIncluded(statement, statements)).toFixed();
    rows.set(amount, { account, currency, line: balance!.line, type: 'closing', amount });
  }
  return [...rows.values()];
}

/** Returns the sum of the file's entries that a statement's balance does not include. */
function sumNotIncluded(own: OfxStatement, statements: readonly OfxStatement[]): Decimal {
  const stated = own.balance!.day;
  const firstDay = own.firstDay ?? [...own.sumsByDay.keys()].reduce((a, b) => Math.min(a, b), Infinity);
  // A date from before the statement is a placeholder. The balance then applies where it stands in the file.
  const asOf = stated !== undefined && stated >= firstDay - 1 ? stated : undefined;
  let [sum, isBelow] = [ZERO, false];
  for (const other of statements) {
    for (const [day, amount] of other.sumsByDay) {
      // The date cannot decide about a day that both statements list, so a repeated statement still fails the check.
      const isUndecided = asOf === undefined || own.sumsByDay.has(day) || (day === asOf && other.balance?.day !== asOf);
      if (day > (asOf ?? Infinity) || (isBelow && isUndecided)) sum = sum.plus(amount);
    }
    isBelow ||= other === own;
  }
  return sum;
}
