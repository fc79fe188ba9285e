import { type AmountFormat } from './amount-format';
import { type MappingRules } from '../profiles/column-mapping';
import { type DateFormat } from './date-format';
import { type MinorUnits, type StatementAmounts } from '../statement/row-amounts';
import { type Direction, type Status, type Vocabulary } from '../statement/words';

export interface TableLayout {
  readonly separator: string;
  /** The 1-based line number of the header. Lines above it are not rows. */
  readonly headerLine: number;
  /** Column names for a file without a header. `headerLine` is then the line of the first row. */
  readonly names?: readonly string[];
}

/** How the rows of a statement are read. */
export interface StatementRules {
  readonly amounts: StatementAmounts;
  readonly directions: Vocabulary<Direction>;
  readonly statuses: Vocabulary<Status>;
  /** Whether the table was converted from CAMT.053, MT940 or OFX. */
  readonly isBankFile: boolean;
}

/** Describes the format of a CSV file. */
export interface TableOptions {
  readonly layout: TableLayout;
  readonly amounts: AmountFormat;
  readonly dates: DateFormat;
  /** The unit of a table of transfers. Statements and journals convert their own amounts. */
  readonly unit?: MinorUnits;
  /** False with `--quotes none`, which treats quotes as ordinary text. */
  readonly hasQuotes: boolean;
  readonly mapping: MappingRules;
  /** Set only for a statement, whose amounts are relative to the statement's own account. */
  readonly statement?: StatementRules;
  /** Lines that are labelled like a total but turned out to define accounts. */
  readonly dataLines?: ReadonlySet<number>;
  /**
   * True during the first pass. That pass only detects the formats of amounts and dates, and does not parse the values.
   */
  readonly isLearning: boolean;
}
