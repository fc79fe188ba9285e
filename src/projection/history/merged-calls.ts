/**
 * Runs several calls of one statement as a single statement. For a short page, setting up the plan costs Postgres about
 * as much as reading the rows, and merged calls pay for it once.
 */
import { type TextRow } from '../database';
import { type HistoryStatement, type RunStatements, type StatementCall } from './history-database';

const PARAMETER = /\$(\d+)::text(?:::(bigint|integer|jsonb)\b)?/g;
const MERGED = new WeakMap<HistoryStatement, HistoryStatement>();

/** Returns the same as `run(calls)`. The first call still runs first. */
export async function runMerged(calls: readonly StatementCall[], run: RunStatements): ReturnType<RunStatements> {
  const groups: StatementCall[][] = [];
  for (const call of calls) {
    const group = call.statement.isMergeable && groups.find(([first]) => first!.statement === call.statement);
    if (group) group.push(call);
    else groups.push([call]);
  }
  if (groups.length === calls.length) return run(calls);
  const results = await run(groups.map((group) => (group.length === 1 ? group[0]! : mergedCall(group))));
  const rowsByCall = new Map<StatementCall, readonly TextRow[]>();
  for (const [at, group] of groups.entries()) {
    const rows = results[at]!;
    if (group.length === 1) rowsByCall.set(group[0]!, rows);
    else if (rows.length === group.length) group.forEach((call, i) => rowsByCall.set(call, [rows[i]!]));
    else throw new Error(`${group.length} merged calls returned ${rows.length} rows; expected one for each.`);
  }
  return calls.map((call) => rowsByCall.get(call)!);
}

function mergedCall(calls: readonly StatementCall[]): StatementCall {
  const { statement } = calls[0]!;
  if (!MERGED.has(statement)) MERGED.set(statement, mergedStatement(statement));
  return { statement: MERGED.get(statement)!, parameters: [JSON.stringify(calls.map((call) => call.parameters))] };
}

/** The parameters become columns of an outer row. Postgres plans the subquery as it does for unknown parameters. */
function mergedStatement({ name, sql }: HistoryStatement): HistoryStatement {
  const columns = new Set<string>();
  const innerSql = sql.replaceAll(PARAMETER, (_, number: string, cast: string | undefined) => {
    const type = cast ?? 'text';
    columns.add(`(parameters ->> ${Number(number) - 1})::${type} AS ${type}_${number}`);
    return `calls.${type}_${number}`;
  });
  return {
    name: `merged ${name}`,
    sql: `
SELECT answer.*
  FROM (SELECT call_number, ${[...columns].join(', ')}
          FROM jsonb_array_elements($1::text::jsonb) WITH ORDINALITY p (parameters, call_number)
         ORDER BY call_number OFFSET 0) calls,
       LATERAL (${innerSql} OFFSET 0) answer
 ORDER BY calls.call_number`,
  };
}
