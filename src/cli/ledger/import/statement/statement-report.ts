/**
 * Reports how much money a statement moved, how the statement was checked, and whether the account's balance matches
 * the closing balance.
 */
import { type LedgerClient, LedgerError } from '../../../../client';
import { type Output } from '../../output';
import { type ColumnUse } from '../../../../books/import-files/profiles/column-mapping';
import { describeRows, type RowCounts } from '../../../../books/import-files/row-fates';
import { formatDecimal } from '../../../../books/import-files/statement/exact';
import { type AccountFigures } from '../../../../books/import-files/statement/statement-audit';
import { type PlanEntry } from '../journal/plan-text';
import { type AccountBooks } from './account-books';
import { type AccountSides } from './account-sides';

/** Maximum number of accounts in the report. A journal can have many more accounts than a user would want to read. */
const MAX_REPORTED_ACCOUNTS = 100;
const NOT_COMPARED = "the rows could not be compared with the account's history, so only their ids were checked";

export interface AccountReport {
  readonly account: string;
  readonly moneyIn: string;
  readonly moneyOut: string;
  /** The opening and closing balances according to the file. */
  readonly opening: string | null;
  readonly closing: string | null;
  /** The balance in the ledger after the import, with the sign of the statement. */
  readonly balance: string | null;
  readonly checks: readonly string[];
}

export interface ImportReport {
  readonly statements?: readonly AccountReport[];
  readonly columns?: readonly ColumnUse[];
  readonly fileRows?: RowCounts;
  readonly plan?: readonly PlanEntry[];
  readonly notes: readonly string[];
}

/**
 * Builds the report of a statement import.
 * @param client undefined if the rows were not applied, in which case the ledger's balances are irrelevant
 * @param plans has a key for each account that had transfers before the import
 */
export async function statementReport(
  client: LedgerClient<'return'> | undefined,
  sides: AccountSides,
  plans: ReadonlyMap<string, AccountBooks | undefined>,
  allFigures: readonly AccountFigures[],
  initialNotes: readonly string[],
): Promise<ImportReport> {
  const figures = allFigures.slice(0, MAX_REPORTED_ACCOUNTS);
  const notes = [...initialNotes];
  const balances = await (client && sides.balances(client, figures))?.catch((error: unknown) => {
    if (!(error instanceof LedgerError)) throw error;
    // Don't fail here: the rows have been applied, and their results must still be reported.
    notes.push(`the resulting balance could not be read: ${error.message}`);
    return undefined;
  });
  const checksOf = ({ account, checks }: AccountFigures): readonly string[] =>
    checks.length === 0 && plans.get(account)?.difference?.isZero() ? ['closing balance'] : checks;
  const uncheckedFigures = figures.filter((each) => checksOf(each).length === 0);
  if (uncheckedFigures.some(({ closing }) => closing === undefined)) {
    notes.push(
      'the file offers no check (no balance or total was used), so it is not checked; compare the result with your bank',
    );
  } else if (uncheckedFigures.length > 0) {
    notes.push(
      'the file has only one balance, so it offers no check of its own; that balance is compared with the account',
    );
  }
  const statements = figures.map((each) => {
    const { account, moneyIn, moneyOut, opening, closing } = each;
    const balance = balances?.get(account)?.posted;
    const plan = plans.get(account);
    const isUncompared = plans.has(account) && !plan?.history;
    if (closing && balance !== undefined && !closing.equals(balance)) {
      const facts = `${account} holds ${balance}, but the statement closes at ${formatDecimal(closing)}`;
      const cause = isUncompared
        ? NOT_COMPARED
        : 'an earlier statement or the opening balance (--opening-balance) is missing, or the account has transfers that the bank lacks';
      notes.push(
        plan?.difference?.isZero() ? `${facts}; later transfers explain the difference` : `warning: ${facts}; ${cause}`,
      );
    } else if (!closing && isUncompared) notes.push(`${account}: ${NOT_COMPARED}`);
    return {
      account,
      moneyIn: formatDecimal(moneyIn),
      moneyOut: formatDecimal(moneyOut),
      opening: opening ? formatDecimal(opening) : null,
      closing: closing ? formatDecimal(closing) : null,
      balance: balance ?? null,
      checks: checksOf(each),
    };
  });
  return { statements, notes };
}

export function printReport(output: Output, report: ImportReport, isDryRun = false): void {
  const { statements = [], columns = [], fileRows, notes } = report;
  const rows = statements.map(({ account, moneyIn, moneyOut, closing, balance, checks }) => {
    return [account, moneyIn, moneyOut, closing ?? undefined, balance ?? undefined, checks.join(', ') || 'nothing'];
  });
  if (rows.length > 0) {
    output.line('');
    output.list({}, ['statement of', 'money in', 'money out', 'closes at', 'balance now', 'checked by'], rows);
  }
  const uses = columns.map(({ column, usedAs, reason }) => {
    const unused = reason === undefined ? 'not used' : `not used: ${reason}`;
    return `${column} (${usedAs.join(', ') || unused})`;
  });
  if (uses.length > 0) output.printError(`columns: ${uses.join(', ')}`);
  if (fileRows && needsExplanation(fileRows, columns)) output.printError(describeRows(fileRows, isDryRun));
  for (const note of notes) output.printError(note);
}

/** A file in the ledger's own format that has nothing but a header and its rows is fully described by the tally. */
function needsExplanation(counts: RowCounts, columns: readonly ColumnUse[]): boolean {
  const { all, booked = 0, alreadyThere = 0, refused = 0, notSent = 0, header = 0, empty = 0 } = counts;
  return columns.length > 0 || all > booked + alreadyThere + refused + notSent + header + empty;
}
