/** The columns of tables with one account in each row: journal entries, and expected balances. */
import { csvFields } from '../formats/csv-fields';
import { MAX_TITLE_ROWS, SEPARATORS } from '../formats/table-layout';
import { columnName, type MappingRules, splitCurrency } from '../profiles/column-mapping';
import { type ImportProfile, mappingOf, namedColumns, withFlags } from '../profiles/import-profile';
import { JSON_COLUMNS } from '../row-columns';
import { type Columns, readText } from '../row-values';

/** Returns the usual titles of an optional column, best first. Object mappers write `created_at` as `createdAt`. */
const titles = (list: string): string[] => [...new Set(`${list} ${list.replaceAll('_', '')}`.split(/\s+/)), ''];

const AMOUNT_TITLES = {
  account: titles('account account_name account_code account_number account_id'),
  amount: titles('amount cents amount_cents amount_minor'),
  debit: titles('debit debits dr debit_amount debit_cents'),
  credit: titles('credit credits cr credit_amount credit_cents'),
  direction: titles('direction side dr/cr dr_cr d/c debit/credit'),
  currency: titles('currency commodity'),
};

const ENTRY_TITLES = {
  ...AMOUNT_TITLES,
  transaction: titles(
    'transaction transaction_id txn txn_id tx_id txnidx journal_entry journal_entry_id journal_number journal_no trans_#',
  ),
  effective_time: titles(
    'effective_time effective_date date posting_date transaction_date journal_date posted_at created_at inserted_at',
  ),
  metadata_text: titles('metadata_text description memo narration'),
};

const ENTRY_ID_TITLES = ['id', 'entry_id', 'entryid'];
/** The columns of `hledger print` and `hledger register` that do not affect a balance. */
const HLEDGER_EXTRAS = ['date2', 'status', 'code', 'comment', 'posting_status', 'posting_comment', 'total'];
/** A table with one of these fields has transfers or accounts, or is a statement. */
const OTHER_KINDS_FIELDS = ['from', 'to', 'name', 'own_account', 'pending_id', 'reverses'];

/** The fields that an entry passes on to its transfers. */
const CARRIED_FIELDS = /^(?:effective_time|imported_time|metadata_text|labels|force|code|user_data)$/;

export const AMOUNT_COLUMNS: Columns = new Map(
  [...Object.keys(AMOUNT_TITLES), 'ledger'].map((name) => [name, [name, readText]]),
);
export const ENTRY_COLUMNS: Columns = new Map([
  ...AMOUNT_COLUMNS,
  ['entry_id', ['entryId', readText]],
  ...[...JSON_COLUMNS.transfers].filter(([name]) => name === 'transaction' || CARRIED_FIELDS.test(name)),
]);

export const BALANCES_PROFILE: ImportProfile = {
  map: { ...AMOUNT_TITLES, amount: [...titles('balance posted sum balance_cents'), ...AMOUNT_TITLES.amount] },
};

/**
 * Returns the options for reading a table as journal entries, or undefined if the table has something else.
 * @param head the start of the file
 */
export function entryProfileOf(head: string, given: ImportProfile): ImportProfile | undefined {
  const mapping = mappingOf(given);
  const isMapped = (field: string): boolean => hasRuleFor(field, mapping);
  if (given.kind === undefined ? OTHER_KINDS_FIELDS.some(isMapped) : given.kind !== 'entries') return undefined;
  const isChosen = given.kind === 'entries' || isMapped('account');
  const header = journalHeaders(given.columns ?? head, mapping).find(
    (names) => isChosen || !OTHER_KINDS_FIELDS.some((field) => names.includes(field)),
  );
  if (!header && !isChosen) return undefined;
  const isHledger = header?.includes('txnidx') === true;
  const named = namedColumns(mapping);
  // A query that joins two tables can have two columns `id`, and either may be the entry's.
  const isUnique = (name: string): boolean => header?.filter((title) => title === name).length === 1;
  const idTitle = ENTRY_ID_TITLES.find((name) => isUnique(name) && !mapping.unused.includes(name));
  const map = { ...ENTRY_TITLES, entry_id: [idTitle ?? '', ''] };
  const unused = [...ENTRY_ID_TITLES, ...(isHledger ? HLEDGER_EXTRAS : [])].filter(
    (name) => !named.has(name) && (name !== idTitle || isMapped('entry_id')),
  );
  const signedAmounts = { ...map, debit: '', credit: '' };
  const base: ImportProfile =
    isHledger && !isMapped('debit')
      ? { map: signedAmounts, credits: 'minus', unused: [...unused, 'debit', 'credit'] }
      : { map, unused };
  return withFlags(base, given);
}

/**
 * Whether a table would be a journal without its column `name`, in which accounting programs list the customer or
 * supplier. That column has always meant a table of accounts.
 */
export function isJournalWithNames(head: string, given: ImportProfile): boolean {
  const mapping = mappingOf(given);
  if (given.kind !== undefined || OTHER_KINDS_FIELDS.some((field) => hasRuleFor(field, mapping))) return false;
  return journalHeaders(given.columns ?? head, mapping).some((names) => names.includes('name'));
}

function hasRuleFor(field: string, { map, set }: MappingRules): boolean {
  return map.has(field) || set.has(field);
}

function journalHeaders(head: string, mapping: MappingRules): string[][] {
  return possibleHeaders(head).filter((names) => {
    const has = (field: keyof typeof ENTRY_TITLES): boolean =>
      hasRuleFor(field, mapping) || names.some((name) => ENTRY_TITLES[field].includes(name));
    return has('account') && has('transaction') && (has('amount') || has('debit'));
  });
}

function possibleHeaders(head: string): string[][] {
  const lines = head.replace(/^\ufeff/, '').split(/\r?\n/, MAX_TITLE_ROWS);
  return lines
    .flatMap((line) => SEPARATORS.map((separator) => csvFields(line, separator)))
    .filter((cells) => typeof cells !== 'string')
    .map((cells) => cells.map(columnName).flatMap((name) => (splitCurrency(name)?.name ?? name) || []));
}
