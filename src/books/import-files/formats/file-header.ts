/** Validates the header of a table for the kind of import, before any row is read. */
import { UsageError } from '../../../errors/command-errors';
import { requireUnstoredDescriptions } from '../descriptions';
import { GRANT_COLUMNS } from '../grant-values';
import { missingOption, type Need, throwIfNeeded } from '../needs';
import { columnName, describeUnused, HeaderMapping, type MappingRules } from '../profiles/column-mapping';
import { mappingOf, namedColumns } from '../profiles/import-profile';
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

export const OWN_ACCOUNT_CHOICE = { '--own-account NAME': 'for the account that the statement belongs to' };

const NO_MAPPING = mappingOf({});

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
  const header = new HeaderMapping(titles, columnsByName, isStatement ? withDefaultColumns(mapping) : mapping);
  if (mapping.omitsDescriptions && kind === 'accounts')
    throw new UsageError('import --omit-descriptions: the file must have transfers, journal entries or a statement');
  if (mapping.omitsDescriptions) requireUnstoredDescriptions(header);
  if (kind === 'transfers') checkTransfers(header, options);
  return { kind, header };
}

export function requireKnownFields(rows: string, fields: Columns, { map, set }: MappingRules): void {
  const unknown = [...map.keys(), ...set.keys()].find((field) => !fields.has(field) && !field.startsWith(LABEL_PREFIX));
  if (unknown !== undefined)
    throw new UsageError(`import: ${rows} have no field ${unknown}; they have ${[...fields.keys()].join(', ')}`);
}

/**
 * Whether a column of `LATER_COLUMNS` sets the field of its name. It does not if an option uses it otherwise. The terms of
 * a grant can never change, so a filter or a label does not take one away.
 */
function isOwnColumn(name: string, titles: readonly string[], mapping: MappingRules): boolean {
  const number = titles.map(columnName).indexOf(name) + 1;
  const isTerm = GRANT_COLUMNS.includes(name);
  const taken = isTerm ? new Set([...mapping.map.values()].flat()) : namedColumns(mapping);
  const isOwn = isTerm || (LATER_COLUMNS.includes(name) && mapping.ignored.length === 0);
  return isOwn && ![name, `${number}`, `#${number}`].some((reference) => taken.has(reference));
}

function kindOf(header: readonly string[], { map, set }: MappingRules): ImportKind {
  const fields = [...map.keys(), ...set.keys()];
  if (fields.some((field) => !MAPPED_ACCOUNT_COLUMNS.has(field) && !field.startsWith(LABEL_PREFIX))) return 'transfers';
  return fields.includes('name') || header.map(columnName).includes('name') ? 'accounts' : 'transfers';
}

function checkTransfers(header: HeaderMapping, { namespace, table }: HeaderOptions): void {
  const { statement, mapping = NO_MAPPING } = table ?? {};
  const uses = header.columnUses();
  if (!statement) requireParties(header, mapping);
  const needs: Need[] = [];
  if (
    !header.has('id') &&
    !header.has('request_id') &&
    namespace === undefined &&
    !statement?.isBankFile &&
    !header.has('reference')
  ) {
    const remark = '--map id=COLUMN takes them from a column';
    needs.push({ problem: 'the transfers have no ids', choices: { '--derive-ids NAMESPACE': 'to make them' }, remark });
  }
  if (statement && !header.has('counter_account')) {
    const remark = '--map counter_account=COLUMN takes it from a column';
    needs.push({ problem: 'no counter account is given', choices: { '--set counter_account=NAME': '' }, remark });
  }
  if (
    statement &&
    ['fee', 'net', 'included_fee', 'total_fee', 'other_fee'].some((field) => header.has(field)) &&
    !header.has('fee_account')
  )
    needs.push({ problem: 'no account is given for the fees', choices: { '--set fee_account=NAME': '' } });
  if (!['amount', 'debit', 'credit', 'pending_id', 'reverses'].some((field) => header.has(field))) {
    const sides = statement && { '--map debit=COLUMN --map credit=COLUMN': 'for two columns' };
    const choices = { '--map amount=COLUMN': '', ...sides };
    needs.push({ problem: 'no column has the amount', choices, remark: describeUnused(uses) });
  }
  throwIfNeeded(needs);
}

/** Throws if a table that is not read as a statement lacks the accounts of its transfers. */
function requireParties(header: HeaderMapping, { map, set }: MappingRules): void {
  const field = [...STATEMENT_COLUMNS.keys()].find((name) => name !== 'currency' && header.has(name));
  if (field !== undefined) throw missingOption(`${field} is for statements`, OWN_ACCOUNT_CHOICE);
  if (header.has('pending_id') || header.has('reverses')) return;
  const missing = (['from', 'to'] as const).filter((each) => !header.has(each));
  const remark = describeUnused(header.columnUses());
  const titles = header.columns.map(({ name }) => name).join();
  if (missing.length === 2 && !/sender|payer|from_|source_|debit_acc/.test(titles)) {
    const profile = map.size + set.size === 0 ? '--profile bank ' : '';
    const choices = { [`${profile}--own-account NAME`]: 'if the file is the statement of one account' };
    const otherwise = `otherwise use --map from=COLUMN --map to=COLUMN; ${remark}`;
    throwIfNeeded([{ problem: 'no columns have the accounts from and to', choices, remark: otherwise }]);
  }
  const choicesFor = (each: string): Need['choices'] => ({
    [`--map ${each}=COLUMN`]: '',
    [`--set ${each}=NAME`]: 'for one account',
  });
  throwIfNeeded(missing.map((each) => ({ problem: `no column is named ${each}`, choices: choicesFor(each), remark })));
}
