/** The columns of tables with one account in each row: journal entries, and expected balances. */
import { splitCurrency } from '../profiles/column-mapping';
import { type ImportProfile } from '../profiles/import-profile';
import { JSON_COLUMNS } from '../row-columns';
import { type Columns, readText } from '../row-values';

/** Returns the usual titles of an optional column, best first. Object mappers write `created_at` as `createdAt`. */
const titles = (list: string): string[] => [...new Set(`${list} ${list.replaceAll('_', '')}`.split(/\s+/))];

/** Returns the ways to write "Journal No." for each of several nouns. */
const numbered = (nouns: string): string =>
  nouns.replace(/\S+/g, (noun) => ['id', 'number', 'no', 'no.', 'num', '#'].map((end) => `${noun}_${end}`).join(' '));

/**
 * Joins lists of titles, and marks the column as optional. A file's ids and accounts depend on which title comes first,
 * so further titles belong in a further list.
 */
const optional = (...lists: string[]): string[] => [...new Set(lists.flatMap(titles)), ''];

const AMOUNT_TITLES = {
  account: optional(
    'account account_name account_code account_number account_id',
    `full_account_name account_full_name gl_account distribution_account ${numbered('account')}`,
    'gl_code nominal_code distribution_account_number',
  ),
  amount: optional('amount cents amount_cents amount_minor'),
  debit: optional('debit debits dr debit_amount debit_cents'),
  credit: optional('credit credits cr credit_amount credit_cents'),
  direction: optional('direction side dr/cr dr_cr d/c debit/credit'),
  currency: optional('currency commodity'),
};

export const ENTRY_TITLES = {
  ...AMOUNT_TITLES,
  transaction: optional(
    'transaction transaction_id txn txn_id tx_id txnidx journal_entry journal_entry_id journal_number journal_no trans_#',
    numbered('transaction trans txn journal_entry je journal voucher'),
  ),
  effective_time: optional(
    'effective_time effective_date date posting_date transaction_date journal_date posted_at created_at inserted_at',
  ),
  metadata_text: optional('metadata_text description memo narration', 'memo/description transaction_description'),
};

export const ENTRY_ID_TITLES = ['id', 'entry_id', 'entryid'];
export const STATUS_TITLES = titles('status state transaction_status journal_status');
/** The titles of columns that mark a transaction as void, such as `Voided`, `is_deleted` and `cancelled_at`. */
export const VOID_MARKS: ReadonlyMap<string, string> = new Map(
  ['void', 'voided', 'deleted', 'cancelled', 'canceled', 'draft'].flatMap((word) =>
    titles(`${word} is_${word} ${word}_at`).map((title) => [title, word] as const),
  ),
);
/** An account is in only one of these, but two accounts in different ones can share a name. */
export const ACCOUNT_CLASS_TITLES = titles('account_group account_type account_class');

/** The fields that an entry passes on to its transfers. */
const CARRIED_FIELDS = /^(?:effective_time|imported_time|metadata_text|labels|force|code|user_data)$/;

export const AMOUNT_COLUMNS: Columns = new Map(
  [...Object.keys(AMOUNT_TITLES), 'ledger'].map((name) => [name, [name, readText]]),
);
export const ENTRY_COLUMNS: Columns = new Map([
  ...AMOUNT_COLUMNS,
  ...['entry_id', 'value', 'rate'].map((name) => [name, [name, readText]] as const),
  ...[...JSON_COLUMNS.transfers].filter(([name]) => name === 'transaction' || CARRIED_FIELDS.test(name)),
]);

/** What the columns that no field reads can mean. A balanced journal has the same effect without them. */
const MEANINGS: Readonly<Record<string, readonly string[]>> = {
  'another name of the account': ENTRY_TITLES.account,
  'another id': [...ENTRY_ID_TITLES, ...titles('journal_line_id source_id')],
  'another date': [
    ...ENTRY_TITLES.effective_time,
    ...titles(`date2 posted_date created created_date created_date_utc updated_at last_modified due_date
      reconcile_date transaction_date_added transaction_date_last_modified`),
  ],
  'another form of the amount': titles(`amount_(one_column) amount_with_sym amount_num. value_with_sym value_num.
    rate/price commodity/currency debit_(source) credit_(source) gross gross_amount net net_amount amount_before_sales_tax`),
  'a running balance': titles('balance running_balance total'),
  'a mark of a reconciliation': titles('reconcile adj clr cleared'),
  'a tax that has its own entry': titles(
    'tax vat gst tax_amount tax_rate tax_rate_name tax_name tax_type tax_code sales_tax_amount sales_tax_name',
  ),
  'a description': [
    ...ENTRY_TITLES.metadata_text,
    ...ACCOUNT_CLASS_TITLES,
    ...titles(`type entry_type transaction_type line_type name contact customer vendor supplier payee employee num number no.
      reference ref action comment
      posting_comment notes note remarks notes_/_memo line_description transaction_line_description source source_type class location
      department product/service split related_account other_accounts_for_this_transaction
      invoice_number bill_number posted_by created_by last_modified_by line_number line_no
      tracking_name1 tracking_option1 tracking_name2 tracking_option2`),
  ],
};

const MEANING_BY_TITLE: ReadonlyMap<string, string> = new Map(
  Object.entries(MEANINGS).flatMap(([meaning, names]) => names.map((name) => [name, meaning] as const)),
);

/** The titles that a journal may have without an option. */
export const IGNORED_ENTRY_TITLES = [...MEANING_BY_TITLE.keys()].filter((title) => title !== '');

/** The titles of a column of balances. */
export const BALANCE_TITLES =
  titles(`balance closing_balance ending_balance end_balance final_balance current_balance closing
  posted sum balance_cents`);

export const BALANCES_PROFILE: ImportProfile = {
  map: AMOUNT_TITLES,
  'ignore-columns': [
    ...IGNORED_ENTRY_TITLES,
    ...titles('code status state currency_code ccy accounts min_balance max_balance normal_balance balance_date'),
  ],
};

/** The figures of a trial balance that do not count once it is clear which column has the balances. */
export const OTHER_FIGURE_TITLES = titles(
  'opening* beginning* start* initial* previous* closing* ending* ytd* *year_to_date',
);

/** @param name a title normalized by `columnName`. Xero marks the required columns of its templates with a star. */
export function meaningOfColumn(name: string): string | undefined {
  if (name === '') return undefined;
  return MEANING_BY_TITLE.get(name.replace(/^\*/, '')) ?? MEANING_BY_TITLE.get(splitCurrency(name)?.name ?? name);
}
