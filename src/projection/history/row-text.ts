/**
 * Packs the rows of a page into one text, which Postgres writes and Node.js splits without looking at each character.
 * A row has its common values, then a mark, and its rare values only if one of them is unusual. An empty value is null.
 */

/** A tab within a value is followed by another character than the tab between values, so one replacement escapes it. */
const [SEPARATOR, ESCAPED_TAB] = ['\t,', '\tt'];
const SEPARATOR_SQL = `chr(9) || ','`;
const HAS_RARE_VALUES = '+';

/** Text from callers must pass through this. Postgres writes numbers and `jsonb` without tabs. */
export function escapedSql(text: string): string {
  return `replace(${text}, chr(9), chr(9) || 't')`;
}

export interface RowSql {
  /** None of these may be NULL. */
  readonly common: readonly string[];
  readonly rare: readonly string[];
  /** The condition under which the rare values are left out. */
  readonly isUsual: string;
}

/** Returns an aggregate that packs its rows for {@link parseRows}. */
export function rowsTextSql({ common, rare, isUsual }: RowSql): string {
  const rareSql = `concat(${[`'${HAS_RARE_VALUES}'`, ...rare].join(`, ${SEPARATOR_SQL}, `)})`;
  const rowSql = `concat_ws(${SEPARATOR_SQL}, ${common.join(', ')}, CASE WHEN ${isUsual} THEN '' ELSE ${rareSql} END)`;
  return `string_agg(${rowSql}, ${SEPARATOR_SQL})`;
}

/**
 * Returns the common and then the rare values of each row, in no particular order of rows.
 * @param usual a row with the rare values that Postgres leaves out
 */
export function parseRows(text: string, commonCount: number, usual: readonly (string | null)[]): (string | null)[][] {
  if (text === '') return [];
  const split = text.split(SEPARATOR);
  const values = text.includes(ESCAPED_TAB) ? split.map((value) => value.replaceAll(ESCAPED_TAB, '\t')) : split;
  const rows: (string | null)[][] = [];
  for (let at = 0; at < values.length;) {
    const row = usual.slice();
    let column = 0;
    while (column < commonCount) row[column++] = values[at++] || null;
    const mark = values[at++];
    if (mark === HAS_RARE_VALUES) while (column < row.length) row[column++] = values[at++] || null;
    if (at > values.length || (mark !== '' && mark !== HAS_RARE_VALUES))
      throw new Error('The database answered with a row that has too few or too many values.');
    rows.push(row);
  }
  return rows;
}
