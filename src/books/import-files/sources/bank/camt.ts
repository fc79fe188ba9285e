/** Reads ISO 20022 bank-to-customer statements (camt.053), in all versions. */
import { type Readable } from 'node:stream';
import { type Decimal } from 'decimal.js';
import { ExactDecimal, formatDecimal, ZERO } from '../../statement/exact';
import { visitXml, type XmlVisitor } from '../workbook/xml';
import { BankFileError, type BankOptions, type BankRow, dayAfter, dayOf, lastDayOf, MAX_TEXT_LENGTH } from './bank-row';

const MAX_DEPTH = 64;
/**
 * Maximum number of distinct element paths in one entry or balance. The camt.053 schema defines fewer paths than this.
 */
const MAX_PATHS = 5000;
const MAX_BALANCES = 1000;
const CHILD_ELEMENTS = new Set(['FrToDt', 'Acct', 'Bal', 'TxsSummry', 'Ntry']);
/** The elements of an entry that may name a payment or a batch. The batch is first, because long text is cut off. */
const REFERENCE_PATHS = [
  'NtryDtls/Btch/PmtInfId',
  'NtryDtls/Btch/MsgId',
  'NtryRef',
  ...[
    'Refs/EndToEndId',
    'RmtInf/Strd/CdtrRefInf/Ref',
    'RmtInf/Strd/RfrdDocInf/Nb',
    'Refs/PmtInfId',
    'Refs/MsgId',
    'Refs/InstrId',
    'Refs/TxId',
    'Refs/UETR',
    'Refs/ChqNb',
    'Refs/Prtry/Ref',
    'RmtInf/Strd/AddtlRmtInf',
    'AddtlTxInf',
  ].map((path) => `NtryDtls/TxDtls/${path}`),
  'AddtlNtryInf',
];
const UNSUPPORTED_MESSAGE_TYPES: Readonly<Record<string, string>> = {
  BkToCstmrAcctRptV01: 'a CAMT.052 interim report',
  BkToCstmrAcctRpt: 'a CAMT.052 interim report',
  BkToCstmrDbtCdtNtfctn: 'a CAMT.054 notification',
};

/** A child element of a statement, with the text of its descendants keyed by path. */
class StatementChild {
  private readonly texts = new Map<string, string>();

  constructor(
    readonly name: string,
    readonly line: number,
  ) {}

  add(path: string, text: string): void {
    const previousText = this.texts.get(path);
    if (previousText !== undefined && previousText.length < MAX_TEXT_LENGTH)
      this.texts.set(path, `${previousText} ${text}`);
    else if (previousText === undefined && this.texts.size < MAX_PATHS) this.texts.set(path, text);
  }

  /** Returns the text at the first of these paths that exists. */
  get(...paths: readonly string[]): string | undefined {
    return paths.map((path) => this.texts.get(path)).find((text) => text !== undefined);
  }

  /**
   * Returns the amount, signed according to its credit/debit indicator. For a reversal, the indicator is already
   * inverted.
   */
  signed(): string {
    const amount = this.get('Amt') ?? '';
    const indicator = this.get('CdtDbtInd');
    if (!/^\+?(?:\d+\.?\d*|\.\d+)$/.test(amount)) throw new BankFileError(this.line, `"${amount}" is not an amount`);
    if (indicator !== 'CRDT' && indicator !== 'DBIT') {
      throw new BankFileError(this.line, `CdtDbtInd is ${indicator ?? 'missing'}, but must be CRDT or DBIT`);
    }
    return `${indicator === 'DBIT' ? '-' : ''}${amount.replace('+', '')}`;
  }
}

export async function* camtRows(input: Readable, options: BankOptions): AsyncGenerator<BankRow[]> {
  const reader = new CamtReader(options);
  for await (const _ of visitXml(input, reader)) yield reader.rows.splice(0);
  if (!reader.hasStatement) throw new BankFileError(1, 'the file has no statement (Stmt)');
  yield reader.rows;
}

class CamtReader implements XmlVisitor {
  readonly rows: BankRow[] = [];
  hasStatement = false;
  private readonly path: string[] = [];
  private statement: Statement | undefined;
  private child: { readonly content: StatementChild; readonly depth: number } | undefined;
  private value = '';

  constructor(private readonly options: BankOptions) {}

  open(name: string, attributes: Readonly<Record<string, string>>, line: number): void {
    const parent = this.path.at(-1);
    if (this.path.push(name) > MAX_DEPTH) throw new BankFileError(line, 'the elements are nested too deeply');
    this.value = '';
    if (Object.hasOwn(UNSUPPORTED_MESSAGE_TYPES, name)) {
      throw new BankFileError(
        line,
        `this is ${UNSUPPORTED_MESSAGE_TYPES[name]}, not a statement; import the CAMT.053 of that day`,
      );
    }
    const currency = attributes['Ccy'];
    if (this.child) {
      if (currency !== undefined) this.child.content.add(`${this.pathInChild()}@Ccy`, currency);
    } else if (name === 'Stmt') this.statement = new Statement(this.rows, this.options);
    else if (parent === 'Stmt' && CHILD_ELEMENTS.has(name))
      this.child = { content: new StatementChild(name, line), depth: this.path.length };
  }

  text(text: string): void {
    if (this.child && this.value.length < MAX_TEXT_LENGTH) this.value += text.slice(0, MAX_TEXT_LENGTH);
  }

  close(name: string): void {
    const { child } = this;
    const value = this.value.trim();
    if (child?.depth === this.path.length) {
      this.statement?.add(child.content);
      this.child = undefined;
    } else if (child && value !== '') child.content.add(this.pathInChild(), value);
    else if (!child && name === 'Stmt') {
      this.statement?.end();
      this.hasStatement = true;
    }
    this.value = '';
    this.path.pop();
  }

  private pathInChild(): string {
    return this.path.slice(this.child?.depth).join('/');
  }
}

interface Tally {
  count: number;
  sum: Decimal;
}

class Statement {
  private account = '';
  private currency: string | undefined;
  private readonly balances: StatementChild[] = [];
  private period: StatementChild | undefined;
  private summary: StatementChild | undefined;
  private readonly credits: Tally = { count: 0, sum: ZERO };
  private readonly debits: Tally = { count: 0, sum: ZERO };
  private hasMemos = false;
  private isOpened = false;

  constructor(
    private readonly rows: BankRow[],
    private readonly options: BankOptions,
  ) {}

  add(child: StatementChild): void {
    if (child.name === 'Ntry') this.entry(child);
    else if (child.name === 'TxsSummry') this.summary = child;
    else if (child.name === 'FrToDt') this.period = child;
    else if (child.name === 'Acct') {
      this.account = child.get('Id/IBAN', 'Id/Othr/Id', 'Id/PrtryAcct/Id', 'Id/BBAN') ?? '';
      this.currency = child.get('Ccy');
    } else if (this.balances.push(child) > MAX_BALANCES) {
      throw new BankFileError(child.line, `the statement has more than ${MAX_BALANCES} balances`);
    }
  }

  end(): void {
    this.open();
    this.notePeriod();
    // A statement that is split into pages has interim balances between the pages.
    const interimBalances = this.balancesOfType('ITBD').slice(this.balancesOfType('OPBD', 'PRCD').length > 0 ? 0 : 1);
    this.balance('closing', this.balancesOfType('CLBD').at(-1) ?? interimBalances.at(-1));
    if (this.summary && this.options.checksSums && !this.hasMemos) this.checkSummary(this.summary);
  }

  private notePeriod(): void {
    const dateOf = (...types: string[]): string | undefined =>
      this.balancesOfType(...types)[0]?.get('Dt/Dt', 'Dt/DtTm');
    const first = dayOf(this.period?.get('FrDtTm')) ?? dayAfter(dateOf('PRCD', 'OPBD'));
    this.options.periods.add(this.account, first, lastDayOf(this.period?.get('ToDtTm')) ?? dayOf(dateOf('CLBD')));
  }

  private open(): void {
    if (!this.isOpened) this.balance('opening', this.balancesOfType('OPBD', 'PRCD', 'ITBD')[0]);
    this.isOpened = true;
  }

  private balancesOfType(...types: readonly string[]): StatementChild[] {
    return types.flatMap((type) =>
      this.balances.filter((candidate) => candidate.get('Tp/CdOrPrtry/Cd', 'Tp/Cd') === type),
    );
  }

  private balance(type: 'opening' | 'closing', child: StatementChild | undefined): void {
    if (!child || (!this.options.checksSums && child.get('Amt@Ccy') !== this.currency)) return;
    const currency = this.currencyOf(child, `the ${type} balance`);
    this.rows.push({ line: child.line, type, account: this.account, currency, amount: child.signed() });
  }

  private currencyOf(child: StatementChild, description: string): string {
    const currency = child.get('Amt@Ccy') ?? this.currency ?? '';
    if (currency === (this.currency ??= currency)) return currency;
    throw new BankFileError(child.line, `${description} is in ${currency}, but the statement is in ${this.currency}`);
  }

  private entry(entry: StatementChild): void {
    this.open();
    const amount = entry.signed();
    const isDebit = amount.startsWith('-');
    const status = entry.get('Sts/Cd', 'Sts', 'Sts/Prtry') ?? 'BOOK';
    if (!['BOOK', 'PDNG', 'INFO', 'FUTR'].includes(status)) {
      throw new BankFileError(entry.line, `the status ${status} does not say whether the entry is booked`);
    }
    const date = entry.get('BookgDt/Dt', 'BookgDt/DtTm', 'ValDt/Dt', 'ValDt/DtTm') ?? this.closingDate();
    const tally = isDebit ? this.debits : this.credits;
    tally.count++;
    tally.sum = tally.sum.plus(new ExactDecimal(amount).abs());
    this.hasMemos ||= status !== 'BOOK';
    const detailOf = (...paths: string[]): string | undefined =>
      entry.get(...paths.map((path) => `NtryDtls/TxDtls/${path}`));
    const partyPath = `RltdPties/${isDebit === (entry.get('RvslInd') === 'true') ? 'Dbtr' : 'Cdtr'}`;
    this.rows.push({
      line: entry.line,
      type: 'payment',
      account: this.account,
      currency: this.currencyOf(entry, 'the entry'),
      amount,
      // A date without a time may have a zone offset. Remove the offset, because it is meaningless without a time.
      date: (date ?? '').replace(/^(\d{4}-\d\d-\d\d)(?:Z|[+-]\d\d:\d\d)$/, '$1'),
      reference: entry.get('AcctSvcrRef')?.replace(/^(?:NOTPROVIDED|NONREF)$/, ''),
      payerReferences: REFERENCE_PATHS.flatMap((path) => entry.get(path) ?? []).join(';'),
      name: detailOf(`${partyPath}/Nm`, `${partyPath}/Pty/Nm`),
      counterAccount: detailOf(`${partyPath}Acct/Id/IBAN`, `${partyPath}Acct/Id/Othr/Id`),
      text: detailOf('RmtInf/Ustrd', 'RmtInf/Strd/CdtrRefInf/Ref', 'AddtlTxInf') ?? entry.get('AddtlNtryInf'),
      code: entry.get('BkTxCd/Domn/Fmly/SubFmlyCd', 'BkTxCd/Prtry/Cd'),
      isMemo: status !== 'BOOK',
    });
  }

  private closingDate(): string | undefined {
    return this.balancesOfType('CLBD', 'ITBD')[0]?.get('Dt/Dt', 'Dt/DtTm');
  }

  private checkSummary(summary: StatementChild): void {
    const { credits, debits } = this;
    const combinedTally = { count: credits.count + debits.count, sum: credits.sum.plus(debits.sum) };
    for (const [path, description, { count, sum }] of [
      ['TtlNtries', 'entries', combinedTally],
      ['TtlCdtNtries', 'credits', credits],
      ['TtlDbtNtries', 'debits', debits],
    ] as const) {
      const statedEntryCount = summary.get(`${path}/NbOfNtries`);
      const total = summary.get(`${path}/Sum`);
      if (statedEntryCount !== undefined && Number(statedEntryCount) !== count) {
        throw mismatchError(summary, `${statedEntryCount} ${description}, but there are ${count}`);
      }
      // Some banks report credits minus debits as the sum of all entries.
      const sums = path === 'TtlNtries' ? [sum, credits.sum.minus(debits.sum).abs()] : [sum];
      if (
        total !== undefined &&
        !(/^-?\d*\.?\d+$/.test(total) && sums.some((candidate) => candidate.equals(total.replace('-', ''))))
      ) {
        throw mismatchError(summary, `${description} of ${total}, but they add up to ${formatDecimal(sum)}`);
      }
    }
  }
}

function mismatchError({ line }: StatementChild, description: string): BankFileError {
  return new BankFileError(line, `the summary has ${description}; --ignore-balances imports the file anyway`);
}
