/** Detects the layout of a table: the separator and the header line. The header line may come after some title rows. */
import { UsageError } from '../../../errors/command-errors';
import { DIRECTION_WORDS, STATUS_WORDS, Vocabulary } from '../statement/words';
import { AmountFormat, type DecimalMark } from './amount-format';
import { type LeadingRow, leadingRows, MAX_TITLE_ROWS, SEPARATORS } from './csv-fields';
import { missingOption, MissingOptions } from '../needs';
import { BUILT_IN_PROFILES } from '../profiles/built-in-profiles';
import { splitCurrency } from '../profiles/column-mapping';
import { DateFormat, type DateOrder } from './date-format';
import { type ImportProfile, mappingOf, namedColumns } from '../profiles/import-profile';
import { ACCOUNT_COLUMNS, TRANSFER_COLUMNS } from '../row-columns';
import { StatementAmounts } from '../statement/row-amounts';
import { type TableLayout, type TableOptions } from './table-options';
import { Calendar } from '../../../text/calendar';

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
