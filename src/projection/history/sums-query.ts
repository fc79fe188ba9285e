/**
 * Sums the postings of many accounts. It starts from the current balances and takes back what came after the range, so its
 * cost depends on the number of accounts and of later transfers, not on the length of the history before the range.
 */
import { SEPARATOR, WILDCARD } from '../../ledger/accounting/name-pattern';
import { type SumRow, type SumsQuery, type SumsResult } from '../../ledger/history';
import { type HistoryDatabase } from './history-database';
import { parseSafeInteger } from './number-parsing';
import { offsetBefore, timestampSql } from './sql-fragments';

const COLONS = `length(name) - length(replace(name, '${SEPARATOR}', ''))`;

/** Collects the parameters of a statement whose text depends on the query. No value ever becomes part of the text. */
class Parameters {
  readonly values: string[] = [];

  add(value: string | number): string {
    return `$${this.values.push(String(value))}`;
  }

  integer(value: number): string {
    return `${this.add(value)}::text::bigint`;
  }

  /** With as many colons as the pattern has, no `%` can span two segments. LIKE is much faster than a regular expression. */
  matches(pattern: string): string {
    const segments = pattern.split(SEPARATOR);
    const like = segments.map((one) => (one === WILDCARD ? '_%' : literal(one))).join(SEPARATOR);
    return `(name LIKE ${this.add(like)}::text AND ${COLONS} = ${segments.length - 1})`;
  }
}

/** Returns undefined if nothing has been projected for this partition yet. */
export async function querySums(
  database: HistoryDatabase,
  group: number,
  query: SumsQuery,
): Promise<SumsResult | undefined> {
  const parameters = new Parameters();
  const rows = await database.scan(
    sumsSql(query, `${parameters.integer(group)}::integer`, parameters),
    parameters.values,
  );
  const [first] = rows;
  if (!first) return undefined;
  const sums = rows.flatMap((row): SumRow[] => {
    const text = (column: string): string => row[column] ?? '0';
    if (row['accounts'] === null) return [];
    return [
      {
        name: text('node'),
        entry: parseSafeInteger(row['entry']),
        accounts: parseSafeInteger(row['accounts']),
        opening: text('opening'),
        debits: text('debits'),
        credits: text('credits'),
      },
    ];
  });
  const asOf = { index: parseSafeInteger(first['raft_index']), offset: parseSafeInteger(first['log_offset']) };
  return { asOf, sums };
}

/** It is one statement, so that the balances, the transfers and the checkpoint come from one snapshot. */
function sumsSql(query: SumsQuery, group: string, parameters: Parameters): string {
  const { depth, chart = [], inTransitPrefix, limit } = query;
  const cases = chart.map((pattern, i) => `WHEN ${parameters.matches(pattern)} THEN ${i}`);
  const isInTransit = inTransitPrefix ? `starts_with(name, ${parameters.add(inTransitPrefix)}::text)` : 'false';
  const segments = Array.from({ length: depth ?? 0 }, (_, i) => `split_part(name, '${SEPARATOR}', ${i + 1})`);
  const prefix =
    depth === 0 ? `''` : `CASE WHEN ${COLONS} < ${depth} THEN name ELSE ${segments.join(` || ':' || `)} END`;
  const opening = query.from === undefined ? '0' : 'b.posted - coalesce(m.credits_since - m.debits_since, 0)';
  const inRange = (side: string): string =>
    `${query.from === undefined ? `b.${side}_posted` : `coalesce(m.${side}_since, 0)`} - coalesce(m.${side}_after, 0)`;
  return `
SELECT c.raft_index::text, c.log_offset::text, s.node, s.entry::text, s.accounts::text,
       s.opening::text, s.debits::text, s.credits::text
  FROM ledger.checkpoint c
  LEFT JOIN (
    SELECT (CASE WHEN ${isInTransit} THEN name ELSE ${depth === undefined ? 'name' : prefix} END) COLLATE "C" AS node,
           CASE WHEN ${isInTransit} THEN -1 ${cases.join(' ')} ELSE -1 END AS entry,
           count(*) AS accounts, sum(${opening}) AS opening,
           sum(${inRange('debits')}) AS debits, sum(${inRange('credits')}) AS credits
      FROM (${accountsSql(query, isInTransit, parameters)}) a
      JOIN ledger.balances b ON b.account = a.handle
      LEFT JOIN (${movementsSql(query, group, parameters)}) m ON m.account = a.handle
     ${query.withPostings ? 'WHERE b.debits_posted + b.credits_posted > coalesce(m.debits_after + m.credits_after, 0)' : ''}
     GROUP BY 1, 2 ORDER BY 1, 2 LIMIT ${parameters.integer(limit)}) s ON true
 WHERE c.partition = ${group}
 ORDER BY s.node, s.entry`;
}

function accountsSql(query: SumsQuery, isInTransit: string, parameters: Parameters): string {
  const { ledger, pattern, prefix, name, afterName, onlyOpen, to, lastOffset, limit } = query;
  const conditions = [`ledger = ${parameters.add(ledger)}::text`];
  if (pattern !== undefined) conditions.push(parameters.matches(pattern), `NOT ${isInTransit}`);
  if (prefix) conditions.push(`name LIKE ${parameters.add(`${literal(prefix)}%`)}::text`, `NOT ${isInTransit}`);
  if (name !== undefined) conditions.push(`name = ${parameters.add(name)}::text`);
  if (onlyOpen && to !== undefined) conditions.push(`opened_at < ${timestampSql(parameters.add(to))}`);
  if (onlyOpen && lastOffset !== undefined) conditions.push(`opened_offset <= ${parameters.integer(lastOffset)}`);
  if (afterName !== undefined) conditions.push(`name > ${parameters.add(afterName)}::text`);
  const page = afterName === undefined ? '' : ` ORDER BY name LIMIT ${parameters.integer(limit)}`;
  return `SELECT handle, name FROM ledger.accounts WHERE ${conditions.join(' AND ')}${page}`;
}

function literal(text: string): string {
  return text.replaceAll(/[\\%_]/g, '\\$&');
}

/** The postings of each account since the start of the range, and those after its end. */
function movementsSql({ from, to, lastOffset, by }: SumsQuery, group: string, parameters: Parameters): string {
  const isSince = (micros: number | undefined): string => {
    if (micros === undefined) return 'false';
    const moment = timestampSql(parameters.add(micros));
    const isPostedSince = `log_offset > (SELECT ${offsetBefore(moment, group)})`;
    return by === 'posting'
      ? isPostedSince
      : `(effective_time IS NULL AND ${isPostedSince} OR effective_time >= ${moment})`;
  };
  const isAfter = lastOffset === undefined ? isSince(to) : `log_offset > ${parameters.integer(lastOffset)}`;
  return `
        SELECT side.account, sum(side.debit) AS debits_since, sum(side.credit) AS credits_since,
               coalesce(sum(side.debit) FILTER (WHERE t.is_after), 0) AS debits_after,
               coalesce(sum(side.credit) FILTER (WHERE t.is_after), 0) AS credits_after
          FROM (SELECT debit_account, credit_account, amount_moved, ${isAfter} AS is_after FROM ledger.transfers
                 WHERE result = 'ok' AND amount_moved > 0 AND ${from === undefined ? isAfter : isSince(from)}) t
         CROSS JOIN LATERAL (VALUES (t.debit_account, t.amount_moved, 0), (t.credit_account, 0, t.amount_moved))
               side (account, debit, credit)
         GROUP BY 1`;
}
