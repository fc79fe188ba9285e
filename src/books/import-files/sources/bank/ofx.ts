/** Reads the statements of bank accounts and credit cards in OFX 1 and 2, and in QFX. */
import { type Readable } from 'node:stream';
import { labelOf } from '../../statement/summary-labels';
import { BankFileError, type BankOptions, type BankRow } from './bank-row';
import { OfxBalances, type OfxStatement } from './ofx-balances';
import { type OfxTag, ofxTags } from './ofx-tags';
import { dayOf, lastDayOf } from './stated-periods';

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
