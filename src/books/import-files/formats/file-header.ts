/** Validates the header of a table for the kind of import, before any row is read. */
import { UsageError } from '../../../errors/command-errors';
import { GRANT_COLUMNS } from '../grant-values';
import { missingOption, MissingOptions, type Need, throwIfNeeded } from '../needs';
import {
  columnName,
  type ColumnUse,
  describeUnused,
  HeaderMapping,
  type MappingRules,
  splitCurrency,
} from '../profiles/column-mapping';
import { BUILT_IN_PROFILES, type ImportProfile, mappingOf, namedColumns } from '../profiles/import-profile';
import { ACCOUNT_COLUMNS, type ImportKind, JSON_COLUMNS, TRANSFER_COLUMNS } from '../row-columns';
import { type Columns, LABEL_PREFIX } from '../row-values';
import { PARTY_LABEL, REFERENCE_LABEL, STATEMENT_COLUMNS, withDefaultColumns } from '../statement/statement-fields';
import { type TableLayout, type TableOptions } from './table-options';
import { DIRECTION_WORDS, STATUS_WORDS, Vocabulary } from '../statement/words';
import { AmountFormat, type DecimalMark } from './amount-format';
import { type LeadingRow, leadingRows, MAX_TITLE_ROWS, SEPARATORS } from './csv-fields';
import { DateFormat, type DateOrder } from './date-format';
import { StatementAmounts } from '../statement/row-amounts';
import { Calendar } from '../../../text/calendar';
import { type ImportRow } from '../import-row';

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

// Detects the layout of a table: the separator and the header line. The header line may come after some title rows.

const KNOWN_COLUMNS = new Set([...TRANSFER_COLUMNS.keys(), ...ACCOUNT_COLUMNS.keys()]);

/**
 * Matches the first line of a file of refused rows. That line records the amount and date formats, if the refused rows
 * alone would leave the formats ambiguous.
 */
const FORMAT_LINE_PATTERN = /^"?read with(?: --decimal (point|comma))?(?: --dates (ymd|dmy|mdy))?/;

/** Returns the line that `FORMAT_LINE_PATTERN` matches, or an empty string if no such line is needed. */
export function describeInferredFormats({ amounts, dates }: TableOptions): string {
  const options = [amounts.inferredOption, dates.inferredOption].filter((option) => option !== undefined);
  return options.length === 0 ? '' : `read with ${options.join(' ')}\n`;
}

/**
 * Detects the layout and the formats of a table.
 * @param head the start of the file
 */
export function tableOptions(head: string, profile: ImportProfile, isBankFile: boolean): TableOptions {
  const mapping = mappingOf(profile);
  const [, decimal, dates] = FORMAT_LINE_PATTERN.exec(head) ?? [];
  const zone = profile['time-zone'];
  const isStatement = mapping.map.has('own_account') || mapping.set.has('own_account');
  const layout = layoutOf(head, namedColumns(mapping), profile.columns, isStatement);
  const amounts = new AmountFormat(profile.decimal ?? (decimal as DecimalMark | undefined));
  const directions = new Vocabulary(DIRECTION_WORDS, profile.direction);
  const statuses = new Vocabulary(STATUS_WORDS, profile.status);
  return {
    layout,
    amounts,
    dates: new DateFormat(
      profile.dates ?? (dates as DateOrder | undefined),
      zone === undefined ? undefined : new Calendar(zone),
      isStatement || mapping.map.has('account') || mapping.set.has('account'),
    ),
    hasQuotes: profile.quotes !== 'none',
    mapping,
    ...(isStatement && {
      statement: { amounts: new StatementAmounts(amounts, directions, profile), directions, statuses, isBankFile },
    }),
    isLearning: false,
  };
}

/**
 * Finds the separator and the header line of a table.
 * @param head the start of the file
 * @param mappedNames the columns that the mapping refers to
 * @param columns the value of `--columns`
 */
function layoutOf(
  head: string,
  mappedNames: ReadonlySet<string>,
  columns: string | undefined,
  isStatement: boolean,
): TableLayout {
  const lines = head.split(/\r?\n/, MAX_TITLE_ROWS);
  const first = lines.findIndex((line) => line.trim() !== '');
  if (first < 0) throw new UsageError('import: the file is empty');
  const refusedHeaderIndex = lines.slice(0, 2).findIndex((line) => /^line([,;\t|])result\1message\1/.test(line));
  if (refusedHeaderIndex >= 0)
    return { separator: lines[refusedHeaderIndex]?.[4] ?? ',', headerLine: refusedHeaderIndex + 1 };
  const declaredSeparator = /^"?sep=(.)"?$/i.exec(lines[0] ?? '')?.[1];
  const rows = leadingRows(head, declaredSeparator === undefined ? SEPARATORS : [declaredSeparator]);
  const header = findHeader(rows, mappedNames);
  const hasColumnNumbers = [...mappedNames].some((name) => /^\d+$/.test(name));
  if (columns !== undefined || (hasColumnNumbers && (!header || header.looksLikeData))) {
    return headerlessLayout(rows, declaredSeparator === undefined ? first : 1, columns?.split(','));
  }
  if (header && !(header.looksLikeData && header.knownColumnCount === 1)) return header;
  const ofBank = mappedNames.size === 0 && findHeader(rows, namedColumns(mappingOf(BUILT_IN_PROFILES.get('bank')!)));
  if (ofBank && ofBank.knownColumnCount > 1 && !ofBank.looksLikeData)
    throw missingOption('the file has the columns of a bank statement', { '--profile bank --own-account NAME': '' });
  const fields = isStatement ? ['effective_time', 'amount'] : ['from', 'to', 'amount'];
  const choices = {
    [fields.map((field) => `--map ${field}=COLUMN`).join(' ')]: 'with the titles or numbers of these columns',
  };
  const example = isStatement ? 'Date,Description,Amount' : 'id,from,to,amount';
  const remark = `--columns ${example} supplies a missing header, and --save-profile FILE keeps the options as your own profile`;
  const problem = `no header found; line ${first + 1} is ${JSON.stringify(lines[first]!.slice(0, 100))}`;
  throw new MissingOptions([{ problem, choices, remark }]);
}

interface Header extends TableLayout {
  /** The number of recognized column names in the line. */
  readonly knownColumnCount: number;
  /**
   * Whether the line contains a date or an amount. If so, a word such as "Credit" in the line may be a value and not a
   * column name.
   */
  readonly looksLikeData: boolean;
}

function findHeader(rows: readonly LeadingRow[], mappedNames: ReadonlySet<string>): Header | undefined {
  const isKnownColumn = (name: string): boolean =>
    KNOWN_COLUMNS.has(name) || mappedNames.has(name) || mappedNames.has(splitCurrency(name)?.name ?? '');
  let bestHeader: Header | undefined;
  for (const { separator, line, cells, names } of rows) {
    const knownColumnCount = names.filter(isKnownColumn).length;
    if (knownColumnCount > (bestHeader?.knownColumnCount ?? 0))
      bestHeader = { separator, headerLine: line, knownColumnCount, looksLikeData: cells.some(isFigure) };
  }
  return bestHeader;
}

function isFigure(cell: string): boolean {
  return /^[\s\d.,/:+()$€£-]*\d[\s\d.,/:+()$€£-]*$/.test(cell);
}

/**
 * Detects the layout of a file without a recognized header. Picks the separator that splits the most lines into the
 * same number of columns.
 */
function headerlessLayout(all: readonly LeadingRow[], first: number, names: string[] | undefined): TableLayout {
  // A comma may also be a decimal mark, so the other separators win a tie.
  const candidates = [...Map.groupBy(all, ({ separator }) => separator)].reverse().flatMap(([separator, group]) => {
    const rows = group.map(({ cells }) => cells);
    const widths = [...new Set(rows.map(({ length }) => length))].filter((width) => width >= (names?.length ?? 2));
    return widths.map((width) => ({
      separator,
      rows,
      width,
      count: rows.filter(({ length }) => length === width).length,
    }));
  });
  const [bestHeader] = candidates.sort((a, b) => b.count - a.count);
  if (!bestHeader) throw new UsageError(`import: no line of the file has ${names?.length ?? 'several'} columns`);
  const { separator, rows, width } = bestHeader;
  const start = rows.findIndex((cells, i) => i >= first && (cells.length === width || cells.some(isFigure)));
  // Column numbers can also be used with a file whose header has no recognized names.
  const hasHeader = !/\d/.test(rows[start]?.join() ?? '') && /\d/.test(rows[start + 1]?.join() ?? '');
  if (hasHeader && names === undefined) return { separator, headerLine: start + 1 };
  const columnNames = Array.from({ length: width }, (_, i) => names?.[i] ?? String(i + 1));
  return { separator, headerLine: start + 1, names: columnNames };
}

// Keeps descriptions and the names of people out of the ledger, which could never erase them.

/** The uses of a column that store nothing of it with `--omit-descriptions`. A reference is only hashed. */
const UNSTORED_USES = ['metadata_text', 'metadata', 'reference', 'event_id', 'filter', 'status', 'direction'];
/** The names of payers or payees. */
const PARTY_TITLE =
  /(?:^|[_/])(?:name|payee|payer|counter_?party|beneficiary|merchant|customer|vendor|supplier|contact|employee|partner|sender|recipient|auftraggeber|empfänger|beg(?:ü|ue)nstigter|naam|nom|nombre|nome)(?:$|[_/])|e_?mail/;

/** Throws a UsageError if an option would put such a column into an id, a label or the name of an account. */
export function requireUnstoredDescriptions(header: HeaderMapping): void {
  for (const { title, name, usedAs } of header.columns) {
    const isText =
      // The profiles of providers put the type of a row both into its description and into its counter account.
      (usedAs.includes('metadata_text') && name !== 'type') ||
      (header.isCandidate('metadata_text', name) && name !== 'reference') ||
      (PARTY_TITLE.test(name) && !/account|(?:^|_)(?:id|no\.?|number|code|type)$/.test(name)) ||
      /^(?:notes?|comment|posting_comment|remarks?|memo|message|subject|payer_references|payment_reference|\w+_description)$/.test(
        name,
      );
    const field = usedAs.find((use) => !UNSTORED_USES.includes(use));
    if (isText && field !== undefined)
      throw new UsageError(
        `import --omit-descriptions: the ledger would still store the column ${title} as ${field}; take that from another column, or give it a fixed text`,
      );
  }
}

/** The id stays, so that the row is recognized in imports with and without the option. */
export function withoutDescription(row: ImportRow): ImportRow {
  // The import's own rows, such as an opening balance, have no text of the file.
  if (!row.transfer || row.record.raw.length === 0) return row;
  const { metadata: _metadata, labels = {}, ...transfer } = row.transfer;
  const kept = Object.entries(labels).filter(([key]) => key !== PARTY_LABEL && key !== REFERENCE_LABEL);
  return { ...row, transfer: kept.length === 0 ? transfer : { ...transfer, labels: Object.fromEntries(kept) } };
}

export function withoutDescriptionUses({ usedAs, ...use }: ColumnUse): ColumnUse {
  const isOmitted = (field: string): boolean => field.startsWith('metadata') || field === `label ${PARTY_LABEL}`;
  return { ...use, usedAs: usedAs.map((field) => (isOmitted(field) ? 'left out' : field)) };
}
