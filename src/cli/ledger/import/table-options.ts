import { type AmountFormat } from './amount-format';
import { type MappingRules } from './column-mapping';
import { type DateFormat } from './date-format';
import { type ColumnSurvey } from './statement/column-survey';
import { type StatementAmounts } from './statement/row-amounts';
import { type Direction, type Status, type Vocabulary } from './statement/words';

export interface TableLayout {
  readonly separator: string;
  /** Line of the header, from 1. What stands above it is no row. */
  readonly headerLine: number;
  /** The columns of a file without a header. Its first row is then in `headerLine`. */
  readonly names?: readonly string[];
}

/** How the rows of a statement are read. */
export interface StatementRules {
  readonly amounts: StatementAmounts;
  readonly directions: Vocabulary<Direction>;
  readonly statuses: Vocabulary<Status>;
  readonly survey: ColumnSurvey;
  /** The table was written from CAMT.053, MT940 or OFX. */
  readonly isBankFile: boolean;
}

/** How a CSV file is written. */
export interface TableOptions {
  readonly layout: TableLayout;
  readonly amounts: AmountFormat;
  readonly dates: DateFormat;
  /** `--quotes none`: a quote is text. */
  readonly hasQuotes: boolean;
  readonly mapping: MappingRules;
  /** Only for a statement, whose amounts say what one's own account gets. */
  readonly statement?: StatementRules;
  /** Lines that are labelled like a total, but have proved to be accounts. */
  readonly dataLines?: ReadonlySet<number>;
  /** The first pass over the file: amounts and dates are looked at, not read. */
  readonly isLearning: boolean;
}
