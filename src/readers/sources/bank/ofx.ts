/** Reads the statements of bank accounts and credit cards in OFX 1 and 2, and in QFX. */
import { type Readable } from 'node:stream';
import { BankFileError, type BankOptions, type BankRow } from './bank-row';
import { type OfxTag, ofxTags } from './ofx-tags';

const STATEMENT_TAGS = new Set(['STMTRS', 'CCSTMTRS', 'INVSTMTRS']);
const AGGREGATE_TAGS = new Set(['STMTTRN', 'LEDGERBAL', 'STATUS']);
/**
 * Transaction types that mean outgoing money. The specification says the sign determines the direction, but some banks
 * omit the sign for these types.
 */
const OUTGOING_TYPES = new Set(['ATM', 'POS', 'FEE', 'SRVCHG', 'CHECK', 'CASH', 'DIRECTDEBIT']);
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
  reader.end();
}

class OfxReader {
  readonly rows: BankRow[] = [];
  private statement: { account: string; currency: string } | undefined;
  private openAggregate: Aggregate | undefined;
  private lastTag: OfxTag | undefined;
  private hasStatement = false;
  private hasMinus = false;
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
      this.statement = { account: '', currency: '' };
      this.hasStatement = true;
    } else if (name === 'INVTRAN') {
      throw new BankFileError(line, 'the statement has trades or income of securities, which the import does not read');
    } else if (statement && name === 'CURDEF') statement.currency = value;
    else if (statement && name === 'ACCTID') statement.account ||= value;
  }

  end(): void {
    const { line = 1, name } = this.lastTag ?? {};
    if (name !== '/OFX' || this.openAggregate)
      throw new BankFileError(line, 'the file ends before </OFX>, so it is not complete');
    if (!this.hasStatement) throw new BankFileError(line, 'the file has no statement of an account');
    if (this.signError && !this.hasMinus) throw this.signError;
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
    if (balance) this.rows.push({ ...this.statement, line, type: 'closing', amount: decimalOf(balance, line) });
  }

  private payment(line: number, values: Aggregate['values'], statement: { account: string; currency: string }): void {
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
    this.checkSign(line, code, amount);
    this.rows.push({
      ...statement,
      line,
      type: 'payment',
      amount,
      date: dateOf(values.get('DTPOSTED') ?? '', line),
      reference: values.get('FITID'),
      name: values.get('NAME'),
      counterAccount: values.get('ACCTID'),
      text: values.get('MEMO'),
      code,
      isMemo: code === 'HOLD',
    });
  }

  private checkSign(line: number, code: string, amount: string): void {
    if (this.options.isDirectionDecided || !/[1-9]/.test(amount)) return;
    const isNegative = amount.startsWith('-');
    this.hasMinus ||= isNegative;
    const isContradicted = code === (isNegative ? 'CREDIT' : 'DEBIT');
    if (!isContradicted && (this.signError || this.hasMinus || !OUTGOING_TYPES.has(code))) return;
    const advice = 'add --map direction=Type if the type decides, or --set direction= if the signs are right';
    this.signError = new BankFileError(line, `the type is ${code}, but the amount is ${amount}: ${advice}`);
    if (isContradicted) throw this.signError;
  }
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
