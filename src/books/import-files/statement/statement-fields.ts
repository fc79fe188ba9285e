/** The fields that only statements have, and the column names that every statement may use for these fields. */
import { currencyCode } from '../formats/amount-format';
import { type Column, columnName, type HeaderMapping, type MappingRules } from '../profiles/column-mapping';
import { namedColumns, splitNames } from '../profiles/import-profile';
import { type Columns, readText, readTrimmedText } from '../row-values';
import { type Decimal } from 'decimal.js';
import { foldText, type Status, type Vocabulary } from './words';

/** The text of each field in a row. Blank fields are omitted. */
export type FieldTexts = ReadonlyMap<string, string>;

export const MONEY_FIELDS = ['amount', 'debit', 'credit', 'fee', 'net'] as const;
export type MoneyField = (typeof MONEY_FIELDS)[number];

/** Separates the cells of a field that can come from several columns. */
export const CELL_SEPARATOR = '\n';

/** The fields that say how much a row moves, when, and whether it counts. */
const DECIDING_FIELDS = [
  ...MONEY_FIELDS,
  ...splitNames(`included_fee, total_fee, other_fee, gross, gross_currency, time_zone, booking_time, booking_zone, balance,
    owed, direction, status, balance_impact, bank_account, row_type`),
];

/** Fields whose values unrelated payments share, so that they never identify one. */
export const NON_REFERENCE_FIELDS = [...DECIDING_FIELDS, 'currency', 'effective_time'];

/** Fields that the statement reader interprets itself. They are not copied into the transfer. */
export const INTERPRETED_FIELDS: ReadonlySet<string> = new Set([
  ...DECIDING_FIELDS,
  ...splitNames('own_account, counter_account, fee_account, reference, event_id, transaction'),
]);

/** Fields that `--map` and `--set` accept in addition to the fields of a transfer. */
export const STATEMENT_COLUMNS: Columns = new Map([
  ['currency', ['currency', (value: unknown) => currencyCode(readText(value))]],
  ...[...INTERPRETED_FIELDS]
    .filter((field) => field !== 'amount' && field !== 'transaction')
    .map((field) => [field, [field, readTrimmedText]] as const),
]);

/** These columns often have the kind of a payment, such as "Card", and sometimes its direction. */
export const TYPE_TITLES = splitNames(
  'type, transaction_type, transaction, typ, tipo, buchungsart, umsatzart, mutatiesoort',
);

const DEFAULT_COLUMNS: Readonly<Record<string, readonly string[]>> = {
  balance: splitNames(`Balance, Running Balance, Running Bal., Account Balance, Balance After, Closing Balance,
    Ledger Balance, Saldo, Saldo nach Buchung, Kontostand, Guthaben, Solde, Solde comptable, Saldo na mutatie, Saldo na trn,
    Saldo contabile, Saldo po operacji, Resulting balance`),
  status: splitNames('Status, Transaction Status, Payment Status, Buchungsstatus, Statut, État, Estado, Stato'),
  balance_impact: splitNames(`Balance Impact, Auswirkung auf Guthaben, Impact sur le solde, Repercusiones en el saldo,
    Impatto sul saldo, Effect op saldo, Impacto no saldo`),
  direction: [
    ...splitNames(`Direction, D/C, C/D, Dr/Cr, Cr/Dr, Debit/Credit, Credit/Debit, Credit Debit Indicator, S/H, Soll/Haben,
      S/H-Kennzeichen, Af Bij, Sens`),
    ...TYPE_TITLES,
  ],
  bank_account: splitNames('Account, Account Number, Account Name, Source Account, Auftragskonto'),
};

/** Adds the columns that every statement may have, for the fields that the rules neither map nor set. */
export function withDefaultColumns(rules: MappingRules): MappingRules {
  const isSpecified = (field: string): boolean => rules.map.has(field) || rules.set.has(field);
  const [map, optional] = [new Map(rules.map), new Set(rules.optional)];
  const ignored = [...rules.ignored, ...TYPE_TITLES];
  for (const [field, titles] of Object.entries(DEFAULT_COLUMNS)) {
    // An option that names a column of accounts has said whose they are.
    const taken = field === 'bank_account' ? [...rules.unused, ...namedColumns(rules)] : rules.unused;
    const names = titles.map(columnName).filter((name) => !taken.includes(name));
    if (isSpecified(field) || (field === 'balance' && isSpecified('owed'))) ignored.push(...names);
    else {
      map.set(field, names);
      optional.add(field);
    }
  }
  return { ...rules, map, optional, ignored };
}

/** Whether the row states its amount before the fees in the currency of the account. */
export function hasComparableGross(texts: FieldTexts): boolean {
  return texts.has('gross') && texts.get('gross_currency') === texts.get('currency');
}

// Decides whether a row of a statement has moved money.

export interface StatusEvidence {
  readonly texts: FieldTexts;
  readonly net: Decimal;
  /** The running balance in this row. `before` is the balance before this row. */
  readonly balance: Decimal | undefined;
  readonly before: Decimal | undefined;
  readonly hasBalances: boolean;
}

/**
 * Returns whether the running balance includes the row's amount. Returns undefined if the balances don't reveal the
 * answer.
 */
export function isInBalance({ net, balance, before }: StatusEvidence): boolean | undefined {
  if (balance === undefined) return undefined;
  if (before === undefined) return balance.equals(net) ? true : undefined;
  if (balance.equals(before.plus(net))) return true;
  return balance.equals(before) ? false : undefined;
}

/** Returns whether the bank has booked the row, or undefined if the user must decide. */
export function isBooked(evidence: StatusEvidence, statuses: Vocabulary<Status>): boolean | undefined {
  const { texts, balance, hasBalances, net } = evidence;
  const impact = texts.get('balance_impact');
  if (impact !== undefined) return !/^(?:memo|promemoria|nota|none|no)\b/.test(foldText(impact));
  const word = texts.get('status');
  const status = word === undefined ? 'booked' : statuses.meaningOf(word);
  if (status === 'booked' || status === 'take' || net.isZero()) return true;
  const isCountedInBalance = isInBalance(evidence);
  if (isCountedInBalance !== undefined) return isCountedInBalance;
  if (status === 'failed' || status === 'skip') return false;
  // Banks leave the balance empty until they book a row.
  return status === 'pending' && hasBalances && balance === undefined ? false : undefined;
}

// The labels that tell equal payments apart in a file without ids.

export const PARTY_LABEL = 'statement:party';
/** The references of an entry of a bank file, if its id does not depend on them, as in MT940. */
export const REFERENCE_LABEL = 'statement:reference';
const MAX_PARTY_CHARACTERS = 100;
const PARTY_COLUMN =
  /^(?:name|payee|payer|counter_?party|beneficiary|merchant|auftraggeber|empfänger|beg(?:ü|ue)nstigter|naam|nom|nombre|nome)(?:$|[_/])/;

export function partyColumn(header: HeaderMapping): Column | undefined {
  return header.columns.find(({ name, index }) => PARTY_COLUMN.test(name) && header.isFree(index));
}

export function partyName(cell = ''): string {
  return [...cell.replace(/[\s\p{C}]+/gu, ' ').trim()].slice(0, MAX_PARTY_CHARACTERS).join('');
}
