/** The columns of tables with one account in each row: journal entries, and expected balances. */
import { type MappingRules, splitCurrency } from '../profiles/column-mapping';
import { type ImportProfile, mappingOf, namedColumns, withFlags } from '../profiles/import-profile';
import { ACCOUNT_COLUMNS, JSON_COLUMNS, TRANSFER_COLUMNS } from '../row-columns';
import { type Columns, LABEL_PREFIX, readText } from '../row-values';
import { leadingRows } from '../formats/csv-fields';
import { missingOption } from '../needs';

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
const BALANCE_TITLES = titles(`balance closing_balance ending_balance end_balance final_balance current_balance closing
  posted sum balance_cents`);

const BALANCES_PROFILE: ImportProfile = {
  map: AMOUNT_TITLES,
  'ignore-columns': [
    ...IGNORED_ENTRY_TITLES,
    ...titles('code status state currency_code ccy accounts min_balance max_balance normal_balance balance_date'),
  ],
};

/** The figures of a trial balance that do not count once it is clear which column has the balances. */
const OTHER_FIGURE_TITLES = titles('opening* beginning* start* initial* previous* closing* ending* ytd* *year_to_date');

/** @param name a title normalized by `columnName`. Xero marks the required columns of its templates with a star. */
export function meaningOfColumn(name: string): string | undefined {
  if (name === '') return undefined;
  return MEANING_BY_TITLE.get(name.replace(/^\*/, '')) ?? MEANING_BY_TITLE.get(splitCurrency(name)?.name ?? name);
}

// Decides from the start of a table whether it has journal entries, and which program wrote them.

type Field = keyof typeof ENTRY_TITLES;

/** A table with one of these columns has transfers, or is a statement. */
const OTHER_KINDS_FIELDS = ['from', 'to', 'own_account', 'pending_id', 'reverses'];
const BOOKING_FIELDS = ['account', 'transaction', 'amount', 'debit', 'credit'] as const;
const FIELD_TITLES = new Set(Object.values(ENTRY_TITLES).flat().filter(Boolean));

const KIND_CHOICES = {
  '--kind accounts': 'to open an account for each name',
  '--kind entries': 'if the rows are journal entries',
  '--own-account NAME': 'if they are a bank statement',
};

/** Xero's trial balance. Its other columns of figures have the last month, and the balances of earlier dates. */
const XERO_TRIAL_BALANCE: ImportProfile = {
  map: { debit: 'debit_year_to_date', credit: 'credit_year_to_date' },
  'ignore-columns': ['code', '*_month', '*_quarter', '*_20*'],
};

/** The programs whose columns of money have titles of their own, each with the title that reveals it. */
const DIALECTS: Readonly<Record<string, ImportProfile>> = {
  // GnuCash
  'amount_num.': {
    map: {
      account: ['full_account_name', 'account_name', ''],
      amount: ['amount_num.', ''],
      currency: ['commodity/currency', ''],
      value: ['value_num.', ''],
      rate: ['rate/price', ''],
    },
    credits: 'minus',
  },
  // Wave. The sign of its other amount depends on the type of the account.
  'debit_amount_(two_column_approach)': {
    map: { debit: 'debit_amount_(two_column_approach)', credit: 'credit_amount_(two_column_approach)' },
  },
  debit_year_to_date: XERO_TRIAL_BALANCE,
  // In the older layout of that report, the plain debits and credits are those of the last month.
  ytd_debit: { map: { debit: 'ytd_debit', credit: 'ytd_credit' } },
  // Xero's template for manual journals
  '*amount': {
    map: { account: '*accountcode', amount: '*amount', effective_time: '*date', metadata_text: ['*narration', ''] },
    credits: 'minus',
    'ignore-columns': ['*taxrate'],
  },
};

const HLEDGER: ImportProfile = { map: { debit: '', credit: '' }, credits: 'minus' };

interface Header {
  readonly names: readonly string[];
  readonly dialect: ImportProfile | undefined;
  readonly has: (field: Field) => boolean;
}

/**
 * Returns the profile of a journal, with the options that its header implies, or undefined for another table.
 * Throws a UsageError if the table has a column `name`, but does not show whether it is a list of accounts.
 * @param head the start of the file
 */
export function journalProfileOf(head: string, given: ImportProfile): ImportProfile | undefined {
  const mapping = mappingOf(given);
  const fields = [...mapping.map.keys(), ...mapping.set.keys()];
  const header = headerOf(given.columns ?? head, mapping);
  const isOtherKind = [...OTHER_KINDS_FIELDS, 'name'].some((field) => fields.includes(field));
  if (given.kind === 'entries' || (given.kind === undefined && !isOtherKind && fields.includes('account')))
    return entryProfileOf(header, given);
  if (given.kind !== undefined || isOtherKind) return undefined;
  if (fields.length === 0 && isTrialBalance(header)) {
    const options = `${header.has('account') ? '' : '--map account=1 '}--set transaction=opening --set effective_time=DATE`;
    throw missingOption('the file looks like a trial balance', {
      [options]: 'to book it as the opening balances of that day',
    });
  }
  const fitsEntries = fields.every((field) => ENTRY_COLUMNS.has(field) || field.startsWith(LABEL_PREFIX));
  const hasNames = header.names.includes('name');
  const resemblesJournal = isComplete(header) || (fitsEntries && (isJournal(header) || (hasNames && hasSides(header))));
  if (!resemblesJournal || OTHER_KINDS_FIELDS.some((field) => header.names.includes(field))) return undefined;
  // Accounting programs put the customer or supplier into `name`, which otherwise means a list of accounts.
  if (!hasNames) return entryProfileOf(header, given);
  const named = namedColumns(mapping);
  const isFree = (name: string): boolean => name !== '' && !named.has(name);
  const isOpen = (field: Field): boolean =>
    hasRule(field, mapping) || header.names.some((name) => isFree(name) && ENTRY_TITLES[field].includes(name));
  if (!BOOKING_FIELDS.some(isOpen)) return undefined;
  const hasMoney = hasSides(header) || header.has('amount');
  // A list of accounts can say when each was created, but has no other dates.
  const isDated = header.names.some(
    (name) => isFree(name) && ENTRY_TITLES.effective_time.includes(name) && !/^(?:created|inserted)/.test(name),
  );
  if (header.has('account') && hasMoney && (isDated || (hasSides(header) && header.has('transaction'))))
    return entryProfileOf(header, given);
  throw missingOption('the column name means a list of accounts, but other columns mean payments', KIND_CHOICES);
}

function isComplete({ has }: Header): boolean {
  return has('account') && has('transaction') && (has('amount') || has('debit'));
}

/** Also accepts a header that lacks a column, so that the error can name the option for it. */
function isJournal(header: Header): boolean {
  const { has } = header;
  if (!has('account')) return hasSides(header) && (has('transaction') || has('effective_time'));
  return has('transaction') || (has('effective_time') && (has('amount') || has('debit')));
}

/** QuickBooks has no title above the accounts. */
function isTrialBalance(header: Header): boolean {
  const { has, names } = header;
  const isOtherTable = names.some(
    (name) => ['name', ...OTHER_KINDS_FIELDS].includes(name) || /^date|(?<!to)_date$/.test(name),
  );
  const hasAccounts = has('account') || names[0] === '';
  return hasSides(header) && hasAccounts && !has('transaction') && !has('effective_time') && !isOtherTable;
}

function hasSides({ has }: Header): boolean {
  return has('debit') && has('credit');
}

function entryProfileOf(header: Header, given: ImportProfile): ImportProfile {
  const mapping = mappingOf(given);
  const { names } = header;
  const named = namedColumns(mapping);
  // A query that joins two tables can have two columns `id`, and either may be the entry's.
  const isUnique = (name: string): boolean => names.filter((title) => title === name).length === 1;
  const idTitle = ENTRY_ID_TITLES.find((name) => isUnique(name) && !mapping.unused.includes(name));
  const unused = ENTRY_ID_TITLES.filter(
    (name) => !named.has(name) && (name !== idTitle || hasRule('entry_id', mapping)),
  );
  const isHledger = names.includes('txnidx');
  const dialect = isHledger && !hasRule('debit', mapping) ? HLEDGER : header.dialect;
  const isWanted = (title: string): boolean => !mapping.unused.includes(title);
  const titles = Object.fromEntries(Object.entries(ENTRY_TITLES).map(([field, all]) => [field, all.filter(isWanted)]));
  const ignored = [...IGNORED_ENTRY_TITLES, ...(isHledger ? ['code', 'posting_status'] : [])];
  const usual = { map: { ...titles, entry_id: [idTitle ?? '', ''] }, unused, 'ignore-columns': ignored };
  return withFlags(withFlags(usual, dialect ?? {}), given);
}

function dialectOf(names: readonly string[], mapping: MappingRules): ImportProfile | undefined {
  const title = Object.keys(DIALECTS).find((each) => names.includes(each));
  if (title === undefined) return undefined;
  // Options that describe the whole file keep their meaning, because scripts rely on the accounts and signs they give.
  const mapsMoney = ['amount', 'debit', 'credit'].some((field) => hasRule(field, mapping));
  return mapsMoney && mapping.ignored.length + mapping.unused.length > 0 ? undefined : DIALECTS[title];
}

function hasRule(field: string, { map, set }: MappingRules): boolean {
  return map.has(field) || set.has(field);
}

/** Returns the line with the most known titles. */
function headerOf(head: string, mapping: MappingRules): Header {
  const named = namedColumns(mapping);
  const isKnown = (name: string): boolean =>
    [named, TRANSFER_COLUMNS, ACCOUNT_COLUMNS, FIELD_TITLES].some((known) => known.has(name)) ||
    !!meaningOfColumn(name);
  const candidates = leadingRows(head).map((row) => row.names.map((name) => splitCurrency(name)?.name ?? name));
  const scores = candidates.map((row) => new Set(row.filter(isKnown)).size);
  const names = candidates[scores.indexOf(Math.max(...scores))]!;
  const dialect = dialectOf(names, mapping);
  const has = (field: Field): boolean =>
    hasRule(field, mapping) ||
    dialect?.map?.[field] !== undefined ||
    names.some((name) => name !== '' && ENTRY_TITLES[field].includes(name));
  return { names, dialect, has };
}

/** A trial balance also has the movements of its period, which count only if no column has the balances. */
export function balancesProfileOf(head: string, flags: ImportProfile): ImportProfile {
  const given = mappingOf(flags);
  const { names } = headerOf(flags.columns ?? head, given);
  const chosen = (layout: ImportProfile): ImportProfile => withFlags(withFlags(BALANCES_PROFILE, layout), flags);
  const otherFigures = { 'ignore-columns': [...OTHER_FIGURE_TITLES, ...BALANCE_TITLES] };
  const titles = BALANCE_TITLES.filter((title) => names.includes(title));
  const amount = titles.filter((title) => !given.unused.includes(title));
  if (['amount', 'debit', 'credit'].some((field) => given.map.has(field))) return chosen(otherFigures);
  if (names.includes('debit_year_to_date') && !names.includes('debit')) return chosen(XERO_TRIAL_BALANCE);
  return chosen({ ...(titles.length > 0 && otherFigures), ...(amount.length > 0 && { map: { amount } }) });
}
