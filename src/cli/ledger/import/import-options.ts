/** The options of `ledger import`. */
import { Command } from 'commander';
import { type Decimal } from 'decimal.js';
import { DATE_ORDERS } from '../../../books/import-files/formats/date-format';
import {
  BUILT_IN_PROFILES,
  COPIES_CHOICES,
  MINOR_UNITS_PATTERN,
  ROW_ORDERS,
} from '../../../books/import-files/profiles/import-profile';
import { formatDecimal, parseExact } from '../../../books/import-files/statement/exact';
import { type Side, SIDES } from '../../../books/import-files/statement/money-in';
import { type AccountFigures } from '../../../books/import-files/statement/statement-audit';
import { DIRECTIONS, SIGNS, STATUS_CHOICES } from '../../../books/import-files/statement/words';
import { normaliseName } from '../../../ledger/commands/identifiers';
import { oneOf } from '../session';
import { UsageError } from '../terminal';
import { TIME_ZONE_OPTION } from '../zoned-times';

export interface ImportOptions {
  readonly format?: string;
  readonly sheet?: string;
  readonly deriveIds?: string;
  readonly profile?: string;
  readonly saveProfile?: string;
  readonly listProfiles: boolean;
  readonly rowByRow: boolean;
  readonly openingBalance?: string;
  readonly closingBalance?: ClosingBalances;
  readonly checkBalance: boolean;
  readonly moneyIn?: Side;
  readonly overlap?: OverlapAnswers;
  readonly trialBalance?: string;
  readonly bookLate?: boolean;
  readonly accept?: 'closing_entries';
  readonly controls: boolean;
  readonly force: boolean;
  readonly yes: boolean;
  readonly timeZone?: string;
  readonly resume: boolean;
  readonly state?: string;
  readonly refused?: string;
  readonly dryRun: boolean;
  readonly json: boolean;
}

/** Adds the options that say how a file is read. `ledger reconcile` has the same options. */
export function addReadingOptions(command: Command): Command {
  const builtInNames = [...BUILT_IN_PROFILES.keys()].join(', ');
  return addStatementFlags(addProfileFlags(command))
    .option(
      '--format <csv|ndjson>',
      'input format (default: detected from the start of the file)',
      oneOf('--format', ['csv', 'ndjson']),
    )
    .option('--omit-descriptions', "store no descriptions and no payers' names in the ledger")
    .option('--sheet <name>', 'workbook sheet to import (default: the only one with a table)')
    .option(
      '--derive-ids <namespace>',
      'derive ids for rows without one: from the row content in a statement, from the transaction in a journal, otherwise from the line number',
    )
    .option(
      '--profile <name|file>',
      `parsing options for a known export format: ${builtInNames}, or a profile file; other options override it`,
    );
}

export function addImportOptions(command: Command): Command {
  return addComparisonOptions(addReadingOptions(command))
    .option(
      '--kind <accounts|transfers|entries>',
      'what the rows are; journal entries have one account in each row (default: detected from the columns)',
      oneOf('--kind', ['accounts', 'transfers', 'entries']),
    )
    .option(
      '--copies <skip|take>',
      'what to do with a transaction that a journal without entry ids has twice (default: stop)',
      oneOf('--copies', COPIES_CHOICES),
    )
    .option(
      '--clearing-account <name|none>',
      "book a transaction's entries on their own days through this account; none books all on one day (default: stop)",
      parseClearingAccount,
    )
    .option(
      '--label <key=text>',
      'give each row a label, such as order={order_id}; repeatable',
      collectLastPairs('--label', 'order={order_id}'),
    )
    .option(
      '--yes',
      'book rows without a date today, or import an export without its used-ids.csv or its controls',
      false,
    )
    .option(
      '--ledger <code>',
      'ledger for rows that do not specify one (default for accounts: USD, if it is the only ledger)',
    )
    .option(
      '--own-account <name>',
      'treat the file as a statement of this account, with signed amounts or debit and credit columns',
    )
    .option('--save-profile <file>', 'save the parsing options to a profile file')
    .option('--list-profiles', 'list the built-in profiles', false)
    .option('--row-by-row', 'do not validate the whole file first; import the valid rows and refuse the others', false)
    .option(
      '--controls',
      'only set the freezes, spending limits, locks and closings of accounts that are already open',
      false,
    )
    .option('--force', 'import the transfers even if the present limits of their accounts refuse them', false)
    .option('--resume', 'resume an interrupted import of the same input', false)
    .option('--state <file>', 'file that records the progress of the import (default: next to the input)')
    .option('--refused <file>', 'file to write refused rows to (default: next to the input)')
    .option('--dry-run', 'show the results and the resulting balances without changing anything', false)
    .option('--json', 'the same as --output json', false);
}

/** Adds the options that say how a file fits what the ledger already has. */
function addComparisonOptions(command: Command): Command {
  return command
    .option(
      '--opening-balance <account|none>',
      'transfer the opening balance from this account, unless --own-account already has earlier transfers',
    )
    .option(
      '--closing-balance <[account=]amount|none>',
      "the bank's balance after the last row, if the statement has none; negative for a debt; repeatable; none if the bank never changes what it has exported",
      collectClosingBalance,
    )
    .option('--check-balance', 'import only if the account would end at the closing balance of the statement', false)
    .option(
      '--money-in <debit|credit>',
      'side on which the account books money that comes in (default: as in earlier imports, or by the chart)',
      oneOf('--money-in', SIDES),
    )
    .option(
      '--overlap <skip|take[=lines]>',
      'what to do with the rows that the ledger may already have, or with some of them, as in skip=4,9; repeatable (default: stop)',
      collectOverlap,
    )
    .option(
      '--trial-balance <file|none>',
      "import a journal only if the accounts would end with the source's balances in this file; none if the source never changes what it has exported",
    )
    .option(
      '--accept <closing_entries>',
      'import a journal although an entry empties the income accounts into equity',
      oneOf('--accept', ['closing_entries']),
    )
    .option(
      '--book-late',
      'book the rows of a journal or statement that are in a closed period at the start of the open period',
    );
}

/** Adds those options of the import that apply to any table of accounts and amounts. */
export function addAmountTableOptions(command: Command): Command {
  const names =
    /^(?:map|set|only|skip|unused|ignore-columns|columns|encoding|decimal|sheet|credits|direction|minor-units)$/;
  for (const option of addImportOptions(new Command()).options)
    if (names.test(option.name())) command.addOption(option);
  return command;
}

function parseClearingAccount(value: string): string {
  const name = normaliseName(value);
  if (name !== undefined) return name;
  throw new UsageError(`--clearing-account: "${value}" must be the name of an account, or none`);
}

function parseMinorUnits(value: string): string {
  if (MINOR_UNITS_PATTERN.test(value)) return value;
  throw new UsageError(`--minor-units: "${value}" must be a number of decimal places from 0 to 18, or ledger`);
}

function addProfileFlags(command: Command): Command {
  return command
    .option(
      '--map <field=column>',
      'map a field to a column name or number, such as from=Sender or amount=3; repeatable',
      collectPairs('--map', 'from=Sender'),
    )
    .option(
      '--set <field=text>',
      'set a field to a fixed value, such as ledger=EUR; {Column} inserts the value of a column',
      collectLastPairs('--set', 'ledger=EUR'),
    )
    .option(
      '--only <column=text>',
      'import only rows with this value in a column, such as Status=Completed',
      collectPairs('--only', 'Status=Completed'),
    )
    .option(
      '--skip <column=text>',
      'skip rows with this value in a column; * is a wildcard',
      collectPairs('--skip', 'Status=Pending'),
    )
    .option('--ignore-columns', 'declare the usual descriptive columns unused, such as Name, Memo and Note')
    .option('--columns <names>', 'column names to use if the file has no header, such as Date,Text,Amount')
    .option(
      '--encoding <name>',
      'text encoding of the file, such as windows-1252 (default: the one that the file states, or UTF-8)',
    )
    .option('--decimal <point|comma>', 'decimal mark used in amounts', oneOf('--decimal', ['point', 'comma']))
    .option('--dates <ymd|dmy|mdy>', 'order of day, month and year in dates', oneOf('--dates', DATE_ORDERS))
    .option(...TIME_ZONE_OPTION)
    .option(
      '--quotes <csv|none>',
      'csv: quoted fields may span lines; none: quotes are ordinary text',
      oneOf('--quotes', ['csv', 'none']),
    );
}

function addStatementFlags(command: Command): Command {
  return command
    .option(
      '--minor-units <places|ledger>',
      "amounts are whole minor units: 2 for cents, or in a journal, ledger for the smallest unit of each row's ledger",
      parseMinorUnits,
    )
    .option('--charges <plus|minus>', 'sign that the file uses for debits and fees', oneOf('--charges', SIGNS))
    .option('--credits <plus|minus>', 'sign that the file uses for credits', oneOf('--credits', SIGNS))
    .option(
      '--direction <word=in|out>',
      'whether a value in the direction column means money in or out; repeatable',
      collectWordMeanings('--direction', DIRECTIONS),
    )
    .option(
      '--status <word=take|skip>',
      'whether to import or skip rows with this status; repeatable',
      collectWordMeanings('--status', STATUS_CHOICES),
    )
    .option(
      '--order <oldest-first|newest-first>',
      'order of the rows (default: detected from the balances or dates)',
      oneOf('--order', ROW_ORDERS),
    )
    .option(
      '--unused <column>',
      'declare that a column does not change the books; repeatable',
      (column: string, earlier: readonly string[] = []) => [...earlier, column],
    )
    .option('--ignore-balances', 'import the file even if its balances or totals do not add up');
}

type ValuesByName<T> = Readonly<Record<string, T>>;
/** Parsers for repeatable flags of the form `NAME=TEXT`. */
type PairParser<T> = (pair: string, earlierPairs?: ValuesByName<T>) => ValuesByName<T>;

function split(option: string, example: string, pair: string): readonly [name: string, text: string] {
  const at = pair.indexOf('=');
  if (at < 1) throw new UsageError(`${option}: "${pair}" is not ${example}`);
  return [pair.slice(0, at), pair.slice(at + 1)];
}

/** Returns a parser that collects all values of a repeated name. */
function collectPairs(option: string, example: string): PairParser<string | string[]> {
  return (pair, earlierPairs = {}) => {
    const [name, text] = split(option, example, pair);
    const earlierValue = Object.hasOwn(earlierPairs, name) ? earlierPairs[name] : undefined;
    return { ...earlierPairs, [name]: earlierValue === undefined ? text : [earlierValue, text].flat() };
  };
}

/**
 * Returns a parser that keeps only the last value of a repeated name, so that a later flag can override a script's
 * default.
 */
function collectLastPairs(option: string, example: string): PairParser<string> {
  return (pair, earlierPairs = {}) => {
    const [name, text] = split(option, example, pair);
    return { ...earlierPairs, [name]: text };
  };
}

/** Returns a parser for `WORD=MEANING`, where the meaning is one of `choices` and the word may be empty. */
function collectWordMeanings(option: string, choices: readonly string[]): PairParser<string> {
  return (pair, earlierPairs = {}) => {
    const at = pair.lastIndexOf('=');
    const meaning = pair.slice(at + 1);
    if (at >= 0 && choices.includes(meaning)) return { ...earlierPairs, [pair.slice(0, at)]: meaning };
    throw new UsageError(
      `${option}: "${pair}" is not ${choices.map((meaningName) => `WORD=${meaningName}`).join(' or ')}`,
    );
  };
}

type OverlapChoice = 'skip' | 'take';

/** The values of `--overlap`, which say what to do with the rows that the import has named as doubtful. */
export interface OverlapAnswers {
  /** The answer for the rows that have none of their own. */
  readonly rest?: OverlapChoice;
  readonly lines?: ReadonlyMap<number, OverlapChoice>;
}

function collectOverlap(value: string, earlier: OverlapAnswers = {}): OverlapAnswers {
  const [, word, list] = /^(skip|take)(?:=(\d+(?:,\d+)*))?$/.exec(value) ?? [];
  if (word === undefined)
    throw new UsageError(`--overlap: "${value}" must be skip or take, or name lines as in skip=4,9`);
  const choice = word as OverlapChoice;
  if (list === undefined) return { ...earlier, rest: choice };
  const lines = new Map(earlier.lines);
  for (const line of list.split(',').map(Number)) {
    if ((lines.get(line) ?? choice) !== choice) throw new UsageError(`--overlap: line ${line} has two answers`);
    lines.set(line, choice);
  }
  return { ...earlier, lines };
}

export function answerAt(answers: OverlapAnswers | undefined, line: number): OverlapChoice | undefined {
  return answers?.lines?.get(line) ?? answers?.rest;
}

/** The name is empty for the only account of a statement. An empty name with `none` applies to all accounts. */
type ClosingBalances = ReadonlyMap<string, Decimal | 'none'>;

function collectClosingBalance(value: string, earlier: ClosingBalances = new Map()): ClosingBalances {
  if (value === 'none') return new Map(earlier).set('', value);
  const at = value.lastIndexOf('=');
  const [account, amount] = [value.slice(0, Math.max(at, 0)).normalize('NFC'), parseExact(value.slice(at + 1))];
  if (amount) return new Map(earlier).set(account, amount);
  const example = 'such as 1250.00, or -80.50 for a debt, without thousands separators';
  throw new UsageError(`--closing-balance: ${JSON.stringify(value)} must be an amount ${example}`);
}

/**
 * Implements `--closing-balance`, which supplies the balance that a statement does not state.
 * Throws a UsageError if a balance belongs to none of the accounts, or contradicts the file.
 */
export function withClosingBalances(
  figures: readonly AccountFigures[],
  {
    closingBalance: given = new Map(),
    openingBalance = 'none',
  }: { readonly closingBalance?: ClosingBalances | undefined; readonly openingBalance?: string | undefined },
): AccountFigures[] {
  const result: AccountFigures[] = figures.map((each) => ({ ...each, isAppendOnly: given.get('') === 'none' }));
  for (const [name, closing] of given) {
    if (closing === 'none') continue;
    const at =
      name === '' && figures.length === 1 ? 0 : figures.findIndex(({ account }) => account.normalize('NFC') === name);
    const stated = result[at];
    if (!stated)
      throw new UsageError(
        `--closing-balance: name an account of the statement, as in ${figures[0]?.account ?? 'bank'}=1250.00`,
      );
    if (stated.closing?.equals(closing) === false)
      throw new UsageError(`--closing-balance: ${stated.account} already closes at ${formatDecimal(stated.closing)}`);
    // An implied opening balance fits any closing balance, so it is used only if the user asks to book it.
    const implied = openingBalance === 'none' ? undefined : closing.minus(stated.moneyIn).plus(stated.moneyOut);
    result[at] = { ...stated, opening: stated.opening ?? implied, closing, isClosingGiven: true };
  }
  return result;
}
