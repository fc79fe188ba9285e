/** Decides from the start of a table whether it has journal entries, and which program wrote them. */
import { csvFields, leadingRows } from '../formats/csv-fields';
import { isCalendarDate } from '../formats/date-format';
import { missingOption } from '../needs';
import { isBlank, type MappingRules, splitCurrency } from '../profiles/column-mapping';
import { type ImportProfile, mappingOf, namedColumns, withFlags } from '../profiles/import-profile';
import { ACCOUNT_COLUMNS, TRANSFER_COLUMNS } from '../row-columns';
import { LABEL_PREFIX } from '../row-values';
import { ENTRY_COLUMNS, ENTRY_ID_TITLES, ENTRY_TITLES, IGNORED_ENTRY_TITLES, meaningOfColumn } from './entry-columns';

type Field = keyof typeof ENTRY_TITLES;

/** A table with one of these columns has transfers, or is a statement. */
const OTHER_KINDS_FIELDS = ['from', 'to', 'own_account', 'pending_id', 'reverses'];
const BOOKING_FIELDS = ['account', 'transaction', 'amount', 'debit', 'credit'] as const;
/** A list of accounts can say when each was created, but has no other dates. */
const BOOKING_DATE_TITLES = ENTRY_TITLES.effective_time.filter((title) => !/^(?:created|inserted)/.test(title));
const FIELD_TITLES = new Set(Object.values(ENTRY_TITLES).flat().filter(Boolean));

const KIND_CHOICES = {
  '--kind accounts': 'to open an account for each name',
  '--kind entries': 'if the rows are journal entries',
  '--own-account NAME': 'if they are a bank statement',
};

/** Xero's trial balance. Its other columns of figures have the last month, and the balances of earlier dates. */
export const XERO_TRIAL_BALANCE: ImportProfile = {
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
  /** The rows below the header, as far as the start of the file has them. */
  readonly rows: () => readonly (readonly string[])[];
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
  const columns = journalColumnsOf(header, mapping);
  if (hasNames && columns.length === 0 && !BOOKING_FIELDS.some((field) => hasRule(field, mapping))) return undefined;
  if (hasNames && mayListAccounts(header)) {
    if (columns.length === 0) return undefined;
    const doubt = `the column name means a list of accounts, but with ${columns.join(', ')}, the rows look like journal entries`;
    throw missingOption(doubt, KIND_CHOICES);
  }
  if (hasNames && !(header.has('account') && isJournal(header)))
    throw missingOption('the file has debits and credits, so it is no list of accounts', KIND_CHOICES);
  return entryProfileOf(header, given);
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
  const { has, names, rows } = header;
  if (!hasSides(header) || !(has('account') || names[0] === '') || has('transaction') || has('effective_time'))
    return false;
  if (['name', ...OTHER_KINDS_FIELDS].some((field) => names.includes(field))) return false;
  return !rows().some((cells) => cells.some((cell) => isCalendarDate(cell.trim())));
}

function hasSides({ has }: Header): boolean {
  return has('debit') && has('credit');
}

function mayListAccounts(header: Header): boolean {
  const { names, has } = header;
  const isDated = names.some((name) => name !== '' && BOOKING_DATE_TITLES.includes(name));
  if (hasSides(header) && has('transaction')) return false;
  if (isDated && (hasSides(header) || has('amount'))) return false;
  if (!isComplete(header) && !hasSides(header)) return true;
  const rows = header.rows();
  const repeats = (column: number): boolean => {
    const cells = rows.map((row) => row[column]?.trim() ?? '');
    return column >= 0 && (cells.includes('') || new Set(cells).size < cells.length);
  };
  const transactionColumn = names.findIndex((name) => name !== '' && ENTRY_TITLES.transaction.includes(name));
  return !repeats(names.indexOf('name')) && !repeats(transactionColumn);
}

function journalColumnsOf({ names }: Header, mapping: MappingRules): string[] {
  const named = namedColumns(mapping);
  const isFree = (name: string): boolean => name !== '' && !named.has(name);
  return names.filter((name) => isFree(name) && BOOKING_FIELDS.some((field) => ENTRY_TITLES[field].includes(name)));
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
export function headerOf(head: string, mapping: MappingRules): Header {
  const named = namedColumns(mapping);
  const isKnown = (name: string): boolean =>
    [named, TRANSFER_COLUMNS, ACCOUNT_COLUMNS, FIELD_TITLES].some((known) => known.has(name)) ||
    !!meaningOfColumn(name);
  const candidates = leadingRows(head).map((row) => ({
    ...row,
    names: row.names.map((name) => splitCurrency(name)?.name ?? name),
  }));
  const scores = candidates.map((row) => new Set(row.names.filter(isKnown)).size);
  const { names, line, separator } = candidates[scores.indexOf(Math.max(...scores))]!;
  const dialect = dialectOf(names, mapping);
  const has = (field: Field): boolean =>
    hasRule(field, mapping) ||
    dialect?.map?.[field] !== undefined ||
    names.some((name) => name !== '' && ENTRY_TITLES[field].includes(name));
  const rows = (): string[][] =>
    head
      .split(/\r?\n/)
      .slice(line)
      .map((row) => csvFields(row, separator))
      .filter((cells): cells is string[] => Array.isArray(cells) && cells.length >= names.length && !isBlank(cells));
  return { names, rows, dialect, has };
}
