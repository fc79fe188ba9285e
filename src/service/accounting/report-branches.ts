/** Divides chosen rows of a report into the rows of the next level, so that a tree shows one state and adds up. */
import { ApiError, invalid } from '../errors';
import { closingOf, type Sums } from './partition-sums';
import {
  buildReport,
  mergeRows,
  type ReportBranch,
  type ReportKind,
  type ReportSums,
  ROUNDING_ROW,
  type TypedSums,
} from './report-rows';

/** Each branch costs two queries for each ledger and partition. */
export const MAX_BRANCHES = 50;

/** Selects the accounts with a prefix, or the one account with a name. */
export interface BranchSelection {
  readonly prefix: string;
  readonly depth: number;
  readonly name?: string;
}

/** Every call must see the same transfers as the report's own rows. */
type SumsReader = (selection: BranchSelection) => Promise<ReportSums>;

const depthOf = (name: string): number => name.split(':').length;

/** Returns the names without repetitions, each after the names above it. */
export function checkedBranchNames(names: readonly string[], depth: number): string[] {
  if (names.length > MAX_BRANCHES) {
    throw invalid('expand', 'FILTER_INVALID', `At most ${MAX_BRANCHES} rows can be expanded, not ${names.length}.`);
  }
  if (names.some((name) => depth === 0 || depthOf(name) < depth)) {
    const message = 'Only a group of accounts can be expanded. Give a depth, and names with at least as many segments.';
    throw invalid('expand', 'FILTER_INVALID', message);
  }
  return [...new Set(names)].sort((a, b) => depthOf(a) - depthOf(b));
}

/**
 * A name that is no row of the report or of another branch gets no rows. A branch therefore covers only accounts for
 * which the report itself was authorized.
 */
export async function readBranches(
  kind: ReportKind,
  names: readonly string[],
  { sums, scale }: ReportSums,
  read: SumsReader,
): Promise<ReportBranch[]> {
  let known = sums.filter(({ accounts }) => accounts > 0);
  const branches: ReportBranch[] = [];
  for (const name of names) {
    const whole = known.filter((row) => row.name === name);
    const parts = whole.length === 0 ? [] : await readParts(name, read);
    if (parts === undefined) {
      branches.push({ name, rows: [], too_large: true });
      continue;
    }
    known = [...known, ...parts.filter((row) => row.name !== name)];
    const rounding = missingFrom(parts, whole).filter((row) => isVisible(kind, row));
    branches.push({ name, rows: buildReport({ kind }, { sums: parts, rounding, retained: 0n, scale }).rows });
  }
  return branches;
}

/** Returns the account with the name and the groups below it, or undefined if those are too many. */
async function readParts(name: string, read: SumsReader): Promise<TypedSums[] | undefined> {
  const depth = depthOf(name) + 1;
  try {
    const own = await read({ prefix: name, depth, name });
    const below = await read({ prefix: `${name}:`, depth });
    // A trial balance adds its retained earnings to every selection.
    return [...own.sums, ...below.sums].filter(({ accounts }) => accounts > 0);
  } catch (error) {
    if (error instanceof ApiError && error.reason === 'REPORT_TOO_LARGE') return undefined;
    throw error;
  }
}

/** Converted rows are rounded one by one, so those of a type can differ from the row that they divide. */
function missingFrom(parts: readonly TypedSums[], whole: readonly TypedSums[]): TypedSums[] {
  const negated = parts.map((row) => ({ ...row, opening: -row.opening, debits: -row.debits, credits: -row.credits }));
  const differences = mergeRows([...whole, ...negated], ({ type }) => String(type));
  return differences.map((row) => ({ ...row, name: ROUNDING_ROW, accounts: 0 }));
}

function isVisible(kind: ReportKind, row: Sums): boolean {
  if (kind === 'balance-sheet') return closingOf(row) !== 0n;
  if (kind === 'income') return row.credits !== row.debits;
  return row.opening !== 0n || row.debits !== 0n || row.credits !== 0n;
}
