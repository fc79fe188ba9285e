/** The fields that only statements have, and the column names that every statement may use for these fields. */
import { currencyCode } from '../formats/amount-format';
import { columnName, type MappingRules } from '../profiles/column-mapping';
import { namedColumns, splitNames } from '../profiles/import-profile';
import { type Columns, readText, readTrimmedText } from '../row-values';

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
export const TYPE_TITLES = splitNames('type, transaction_type, transaction, typ, tipo, buchungsart, umsatzart, mutatiesoort');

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
