/** Validates the header of a table for the kind of import, before any row is read. */
import { UsageError } from '../../../errors/command-errors';
import { ENTRY_TITLES } from '../entries/entry-columns';
import { GRANT_COLUMNS } from '../grant-values';
import { quoted } from '../option-text';
import {
  columnName,
  describeUnused,
  HeaderMapping,
  type MappingRules,
  REFUSED_ROW_COLUMNS,
} from '../profiles/column-mapping';
import { namedColumns } from '../profiles/import-profile';
import { ACCOUNT_COLUMNS, type ImportKind, JSON_COLUMNS, TRANSFER_COLUMNS } from '../row-columns';
import { type Columns, LABEL_PREFIX } from '../row-values';
import { STATEMENT_COLUMNS, withDefaultColumns } from '../statement/statement-fields';
import { type TableOptions } from './table-options';

/** Other systems' tables may use these titles for something else, so options can leave such a column out. */
const LATER_COLUMNS = ['labels', 'force', ...GRANT_COLUMNS];

/** All fields of a transfer, including the fields that can only be set through a mapping. */
export const MAPPED_COLUMNS: Columns = new Map([...JSON_COLUMNS.transfers, ...STATEMENT_COLUMNS]);
export const MAPPED_ACCOUNT_COLUMNS: Columns = new Map(
  [...JSON_COLUMNS.accounts].filter(([name]) => ACCOUNT_COLUMNS.has(name) || LATER_COLUMNS.includes(name)),
);
/**
 * Fields that are never read from a column of a statement. They are derived from the statement's own account and the
 * counter account.
 */
const PARTY_FIELDS = new Set(['from', 'to']);

const NO_MAPPING: MappingRules = {
  map: new Map(),
  optional: new Set(),
  set: new Map(),
  only: new Map(),
  skip: new Map(),
  ignoresColumns: false,
  unused: [],
};

export interface HeaderOptions {
  /** If undefined, the kind is inferred from the columns. */
  readonly kind: ImportKind | undefined;
  /** Namespace for deriving ids if the file has none. */
  readonly namespace: string | undefined;
  readonly table?: TableOptions;
}

/** Maps the header to fields. Throws a UsageError if no row could be imported with this header. */
export function headerOf(
  titles: readonly string[],
  options: HeaderOptions,
): { readonly kind: ImportKind; readonly header: HeaderMapping } {
  const { mapping = NO_MAPPING, statement } = options.table ?? {};
  const kind = options.kind ?? kindOf(titles, mapping);
  const fields = kind === 'accounts' ? MAPPED_ACCOUNT_COLUMNS : MAPPED_COLUMNS;
  requireKnownFields(kind, fields, mapping);
  const implicitColumns = kind === 'accounts' ? ACCOUNT_COLUMNS : TRANSFER_COLUMNS;
  const isStatement = statement && kind === 'transfers';
  const columnsByName = isStatement
    ? new Map([...implicitColumns].filter(([name]) => !PARTY_FIELDS.has(name)))
    : new Map([...implicitColumns, ...[...fields].filter(([name]) => isOwnColumn(name, titles, mapping))]);
  if (kind === 'transfers' && !statement && hasParties(titles, mapping)) requireMappedColumns(titles, mapping);
  const header = new HeaderMapping(titles, columnsByName, isStatement ? withDefaultColumns(mapping) : mapping);
  if (kind === 'transfers') checkTransfers(header, options);
  return { kind, header };
}

export function requireKnownFields(rows: string, fields: Columns, { map, set }: MappingRules): void {
  const unknown = [...map.keys(), ...set.keys()].find((field) => !fields.has(field) && !field.startsWith(LABEL_PREFIX));
  if (unknown !== undefined)
    throw new UsageError(`import: ${rows} have no field ${unknown}; they have ${[...fields.keys()].join(', ')}`);
}

/** The message for an unknown column advises `--ignore-columns`, which would lose the dates or the currencies for good. */
function requireMappedColumns(titles: readonly string[], mapping: MappingRules): void {
  const names = titles.map(columnName);
  // The file of refused rows has the columns that were accepted before, at other positions.
  if (mapping.ignoresColumns || REFUSED_ROW_COLUMNS.every((name, i) => names[i] === name)) return;
  const named = namedColumns(mapping);
  const isFree = (name: string, i: number): boolean =>
    name !== '' && !TRANSFER_COLUMNS.has(name) && ![name, `${i + 1}`, `#${i + 1}`].some((each) => named.has(each));
  const options = (['effective_time', 'currency', 'metadata_text'] as const).flatMap((field) => {
    const isProvided =
      mapping.map.has(field) || mapping.set.has(field) || (TRANSFER_COLUMNS.has(field) && names.includes(field));
    const column = names.findIndex((name, i) => isFree(name, i) && ENTRY_TITLES[field].includes(name));
    return isProvided || column < 0 ? [] : `--map ${quoted(`${field}=${titles[column]!.trim()}`)}`;
  });
  if (options.length === 0) return;
  throw new UsageError(
    `import: a table of transfers uses other titles for some of these columns; add ${options.join(' ')}`,
  );
}

/** Whether a column of `LATER_COLUMNS` sets the field of its name. It does not if options ignore it or use it otherwise. */
function isOwnColumn(name: string, titles: readonly string[], mapping: MappingRules): boolean {
  if (GRANT_COLUMNS.includes(name) && opensGrants(titles, mapping)) return true;
  return LATER_COLUMNS.includes(name) && isLeftAlone(name, titles, mapping);
}

/** The terms of a grant can never change, so a table that opens grants must not lose one of them to an option. */
function opensGrants(titles: readonly string[], mapping: MappingRules): boolean {
  if (mapping.map.has('grant_of') || mapping.set.get('grant_of')) return true;
  return titles.map(columnName).includes('grant_of') && isLeftAlone('grant_of', titles, mapping);
}

function isLeftAlone(name: string, titles: readonly string[], mapping: MappingRules): boolean {
  if (mapping.ignoresColumns) return false;
  const number = titles.map(columnName).indexOf(name) + 1;
  return ![name, `${number}`, `#${number}`].some((reference) => namedColumns(mapping).has(reference));
}

function hasParties(titles: readonly string[], { map, set }: MappingRules): boolean {
  return ['from', 'to'].every((field) => map.has(field) || set.has(field) || titles.map(columnName).includes(field));
}

function kindOf(header: readonly string[], { map, set }: MappingRules): ImportKind {
  const fields = [...map.keys(), ...set.keys()];
  if (fields.some((field) => !MAPPED_ACCOUNT_COLUMNS.has(field) && !field.startsWith(LABEL_PREFIX))) return 'transfers';
  return fields.includes('name') || header.map(columnName).includes('name') ? 'accounts' : 'transfers';
}

function checkTransfers(header: HeaderMapping, { namespace, table }: HeaderOptions): void {
  if (!header.has('id') && !header.has('request_id') && namespace === undefined && !table?.statement?.isBankFile) {
    const advice = 'add --map id=COLUMN if a column has them, or --derive-ids NAMESPACE to make them';
    throw new UsageError(`import: the transfers have no ids; ${advice}`);
  }
  if (!table?.statement) return rejectStatementFields(header);
  if (!['amount', 'debit', 'credit'].some((field) => header.has(field))) {
    const advice = 'add --map amount=COLUMN, or --map debit=COLUMN and --map credit=COLUMN';
    throw new UsageError(`import: no column has the amount; ${advice}; ${describeUnused(header.columnUses())}`);
  }
  if (!header.has('counter_account')) {
    const advice = 'add --set counter_account=NAME or --map counter_account=COLUMN';
    throw new UsageError(`import: no counter account is given; ${advice}`);
  }
  if ((header.has('fee') || header.has('net')) && !header.has('fee_account')) {
    throw new UsageError('import: no account is given for the fees; add --set fee_account=NAME');
  }
}

function rejectStatementFields(header: HeaderMapping): void {
  const field = [...STATEMENT_COLUMNS.keys()].find((name) => name !== 'currency' && header.has(name));
  if (field === undefined) return;
  throw new UsageError(
    `import: ${field} is for statements; add --own-account NAME, the account that the statement belongs to`,
  );
}
