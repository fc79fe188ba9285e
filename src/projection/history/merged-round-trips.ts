/**
 * Runs the round trips of several queries as one. Postgres spends more time on setting up the plan of a page than on
 * reading its rows, and it sets up a shared statement only once.
 */
import { type TextRow } from '../database';
import { type RunStatements, type StatementCall, type StatementGuard } from './history-database';
import { parseSafeInteger } from './number-parsing';
import { ORDINAL_COLUMN } from './sql-parameters';

type Rows = readonly TextRow[];

/** What one query sends at once. */
export interface RoundTrip {
  readonly calls: readonly StatementCall[];
  readonly guard: StatementGuard | undefined;
}

/** The statements that stand for one call of each query, and how their results are dealt out to these queries. */
interface Step {
  readonly calls: readonly StatementCall[];
  readonly rowsOfEach: (results: readonly Rows[]) => readonly Rows[];
}

/**
 * Runs the round trips in one call of `run`, and rejects if that fails. Each guard adds its checks to its own round
 * trip, and can refuse only that one.
 */
export async function runGuarded(
  trips: readonly RoundTrip[],
  session: object,
  run: RunStatements,
): Promise<PromiseSettledResult<Rows[]>[]> {
  const queries: (readonly StatementCall[])[] = [];
  // The guards pass on their calls synchronously, so `queries` is complete by then.
  const answers = Promise.resolve().then(() => runShared(queries, run));
  const join: RunStatements = async (calls) => {
    const query = queries.push(calls) - 1;
    return (await answers)[query]!;
  };
  const outcomes = Promise.allSettled(trips.map(({ calls, guard }) => guard?.run(session, calls, join) ?? join(calls)));
  await answers;
  return outcomes;
}

/**
 * Runs the calls of each query in their order, and returns each query's results. Queries that run the same statements
 * share them where they can.
 */
async function runShared(queries: readonly (readonly StatementCall[])[], run: RunStatements): Promise<Rows[][]> {
  const answers = queries.map((): Rows[] => []);
  const alike = Map.groupBy(queries.keys(), (query) => queries[query]!.map(({ statement }) => statement.name).join());
  const steps = [...alike.values()].flatMap((members) =>
    queries[members[0]!]!.map((_, at) => ({ members, step: stepOf(members.map((query) => queries[query]![at]!)) })),
  );
  const results = await run(steps.flatMap(({ step }) => step.calls));
  for (const { members, step } of steps) {
    const rowsOfEach = step.rowsOfEach(results.splice(0, step.calls.length));
    members.forEach((query, i) => answers[query]!.push(rowsOfEach[i]!));
  }
  return answers;
}

/** @param calls are all of the same statement */
function stepOf(calls: readonly StatementCall[]): Step {
  const first = calls[0]!;
  if (calls.every(({ parameters }) => parameters.every((value, i) => value === first.parameters[i])))
    return { calls: [first], rowsOfEach: ([rows]) => calls.map(() => rows!) };
  const { name, sharedSql } = first.statement;
  if (sharedSql === undefined) return { calls, rowsOfEach: (results) => results };
  const parameters = first.parameters.map((_, i) => `{${calls.map((call) => elementOf(call.parameters[i])).join()}}`);
  return {
    calls: [{ statement: { name: `*${name}`, sql: sharedSql }, parameters }],
    rowsOfEach: ([rows]) => {
      const rowsOfEach = calls.map((): TextRow[] => []);
      for (const row of rows!) rowsOfEach[parseSafeInteger(row[ORDINAL_COLUMN]) - 1]!.push(row);
      return rowsOfEach;
    },
  };
}

/** Writes a value as an element of an array; see "Array Value Input" in the manual of Postgres. */
function elementOf(value: string | null | undefined): string {
  return typeof value === 'string' ? `"${value.replaceAll(/["\\]/g, '\\$&')}"` : 'NULL';
}
