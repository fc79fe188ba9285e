/** Sums the transfers of some accounts by label and by period. No totals are stored for that, so it reads each transfer. */
import {
  type AsOf,
  type LabelSumsQuery,
  type LabelSumsResult,
  type SumKey,
  type SumPeriod,
} from '../../partitions/history';
import { accountScanSql } from './account-scans';
import { isSelectedNameSql, selectedAccountsSql } from './account-sums';
import { type HistoryDatabase } from './history-database';
import { parseSafeInteger } from './number-parsing';
import { labelsBeforeChangeSql, offsetBeforeSql, timestampOfSql } from './sql-fragments';
import { Parameters } from './sql-parameters';

/** For more accounts than this, reading all transfers of the range is cheaper than a search for each account. */
const MAX_LOOKED_UP_ACCOUNTS = 30_000;
const OPEN_RANGE = { start: undefined, end: undefined };
const COLUMNS = 't.log_offset, t.time, t.effective_time, t.amount_moved, t.labels, t.debit_account, t.unknown_debit';

/** Weeks are those of ISO 8601, which begin on Monday, as do the weeks of spending limits. */
const PERIOD_FORMATS: Readonly<Record<SumPeriod, string>> = {
  day: 'YYYY-MM-DD',
  week: 'IYYY-"W"IW',
  month: 'YYYY-MM',
  quarter: 'YYYY-"Q"Q',
  year: 'YYYY',
};

/** The columns count, debits and credits over rows `t` of `groupedPostingsSql`. */
export const SUMS_SQL = `count(*) FILTER (WHERE t.is_counted)::text AS count,
  sum(t.amount_moved) FILTER (WHERE t.is_debit)::text AS debits, sum(t.amount_moved) FILTER (WHERE NOT t.is_debit)::text AS credits`;

type Question = Omit<LabelSumsQuery, 'kind'>;

/** Where the transfers of a query are. */
export interface Scope {
  readonly asOf: AsOf;
  /** The offsets between which, inclusively, the transfers lie whose posting time is in the range. */
  readonly first: number;
  readonly last: number;
  readonly visible: number;
  /** An array of the accounts' handles, or undefined if they are too many to look each one up. */
  readonly handles: string | undefined;
  /** False if the accounts have no transfer with an effective time. Those can be in any part, so their search is dear to plan. */
  readonly hasDated: boolean;
}

/** Returns undefined if nothing has been projected for this partition yet. */
export async function queryLabelSums(
  database: HistoryDatabase,
  partition: number,
  query: LabelSumsQuery,
): Promise<LabelSumsResult | undefined> {
  const scope = await readScope(database, partition, query);
  if (!scope) return undefined;
  const keysSql = query.keys.map((_, i) => `key${i}`).join();
  const rows = await scanWith(
    database,
    (values) => `SELECT ${keysSql}, ${SUMS_SQL} FROM (${groupedPostingsSql(query, scope, values, [])}) t
                  GROUP BY ${keysSql} LIMIT ${query.limit + 1}`,
  );
  const sums = rows.map((sum) => ({
    values: query.keys.map((_, i) => sum[`key${i}`] ?? null),
    count: parseSafeInteger(sum['count']),
    debits: sum['debits'] ?? '0',
    credits: sum['credits'] ?? '0',
  }));
  return { asOf: scope.asOf, sums };
}

export function scanWith(
  database: HistoryDatabase,
  sqlOf: (values: Parameters) => string,
): ReturnType<HistoryDatabase['scan']> {
  const values = new Parameters();
  const { sql, valuesOf } = values.build(sqlOf(values));
  return database.scan(sql, valuesOf());
}

/** Returns undefined if nothing has been projected for this partition yet. */
export async function readScope(
  database: HistoryDatabase,
  partition: number,
  query: Question,
): Promise<Scope | undefined> {
  const [row] = await scanWith(database, (values) => scopeSql(query, partition, values));
  if (!row) return undefined;
  const asOf = { index: parseSafeInteger(row['raft_index']), offset: parseSafeInteger(row['log_offset']) };
  const visible = Math.min(asOf.offset, query.visibleOffset ?? Infinity);
  return {
    asOf,
    first: parseSafeInteger(row['first']),
    last: Math.min(parseSafeInteger(row['last']), visible),
    visible,
    handles: row['handles'] ?? undefined,
    hasDated: row['has_dated'] !== 'false',
  };
}

/** The offsets leave room for shifted records, whose time lies on the other side of an end than their batch. */
function scopeSql(query: Question, partition: number, values: Parameters): string {
  const endSql = (time: number, pick: string, shifted: string, step: number): string =>
    `${pick}(${offsetBeforeSql(values.time(time), String(partition))} + ${step},
             (SELECT ${shifted} FROM ledger.shifted_across(${values.time(time)})))`;
  const { from, to } = query;
  return `
SELECT c.raft_index::text, c.log_offset::text,
       (${from === undefined ? '0' : endSql(from, 'least', 'min(first_offset)', 1)})::text AS first,
       (${to === undefined ? 'c.log_offset' : endSql(to, 'greatest', 'max(last_offset)', 0)})::text AS last,
       s.handles, s.has_dated
  FROM ledger.checkpoint c LEFT JOIN (
    SELECT coalesce(array_agg(handle), '{}')::text AS handles,
           bool_or((SELECT true FROM ledger.dated_totals d WHERE d.account = a.handle LIMIT 1) IS TRUE)::text AS has_dated
      FROM (${selectedAccountsSql(query, undefined, OPEN_RANGE, values)} LIMIT ${MAX_LOOKED_UP_ACCOUNTS + 1}) a
    HAVING count(*) <= ${MAX_LOOKED_UP_ACCOUNTS}) s ON true
 WHERE c.partition = ${partition}`;
}

/**
 * Returns SQL for a row for each side of a transfer that counts, with its group in the columns key0, key1 and so on.
 * @param columns the further columns of the transfer `t` that the caller needs
 */
export function groupedPostingsSql(
  query: Question,
  scope: Scope,
  values: Parameters,
  columns: readonly string[],
): string {
  const { keys, labels } = query;
  const timeSql = query.by === 'effective' ? 'coalesce(t.effective_time, t.time)' : 't.time';
  const keysSql = keys.map((key, i) => `${keySql(key, timeSql, query, values)} AS key${i}`);
  const accountsSql =
    scope.handles === undefined
      ? selectedAccountsSql(query, undefined, OPEN_RANGE, values)
      : `SELECT unnest(${values.text(scope.handles)}::bigint[]) AS handle`;
  // The payee's partition knows a remote payer only by name.
  const isCountedSql = `t.is_debit OR NOT (t.debit_account IN (SELECT handle FROM selected)
    OR (t.unknown_debit IS NOT NULL AND (SELECT ${isSelectedNameSql(query, values)} FROM (SELECT t.unknown_debit AS name) payer)))`;
  return `
WITH selected AS (${accountsSql})
SELECT ${['t.*', ...keysSql].join(', ')}, ${timeSql} AS moment, (${isCountedSql}) AS is_counted
  FROM (SELECT t.*, ${labelsSql(query, scope, values)} AS labels_then FROM (${postingsSql(query, scope, values, columns)}) t OFFSET 0) t
 ${labels ? `WHERE t.labels_then @> ${values.text(JSON.stringify(labels))}::jsonb` : ''}`;
}

/** Returns SQL for a row for each side of a transfer that has moved money of the relation `selected` within the range. */
function postingsSql({ by, from, to }: Question, scope: Scope, values: Parameters, further: readonly string[]): string {
  const withinSql = (column: string): string[] => [
    ...(from === undefined ? [] : [`${column} >= ${values.time(from)}`]),
    ...(to === undefined ? [] : [`${column} < ${values.time(to)}`]),
  ];
  const recorded = [`t.log_offset BETWEEN ${scope.first} AND ${scope.last}`, ...withinSql('t.time')];
  // IS TRUE keeps the planner from using the index of offsets.
  const dated = ['t.effective_time IS NOT NULL', `(t.log_offset <= ${scope.visible}) IS TRUE`];
  const ranges =
    by === 'posting' || !scope.hasDated
      ? [{ conditions: recorded, hasEffectiveTime: false }]
      : [
          { conditions: [...recorded, 't.effective_time IS NULL'], hasEffectiveTime: false },
          { conditions: [...dated, ...withinSql('t.effective_time')], hasEffectiveTime: true },
        ];
  const parts = ranges.flatMap(({ conditions, hasEffectiveTime }) =>
    (['debit', 'credit'] as const).map((side) => {
      const range = [...conditions, `(t.result = 'ok' AND t.amount_moved > 0) IS TRUE`].join(' AND ');
      const columns = [COLUMNS, ...further, `${side === 'debit'} AS is_debit`].join(', ');
      if (scope.handles === undefined)
        return `SELECT ${columns} FROM ledger.transfers t WHERE ${range} AND t.${side}_account IN (SELECT handle FROM selected)`;
      const scan = { columns, account: 'a.handle', side, range, hasEffectiveTime, newestFirst: false };
      return `SELECT t.* FROM selected a, LATERAL ${accountScanSql({ ...scan, limit: 'ALL OFFSET 0' })} t`;
    }),
  );
  return parts.join(' UNION ALL ');
}

/** Returns SQL for the labels that a transfer had at the close of its period, or else at the position of the query. */
function labelsSql({ closes }: Question, { visible }: Scope, values: Parameters): string {
  const offsets = [...closes.map(({ offset }) => offset), visible];
  const periodSql = `width_bucket(coalesce(t.effective_time, t.time), ${timesSql(
    closes.map(({ before }) => before),
    values,
  )})`;
  const offsetSql = `(${integersSql(offsets, values)})[1 + ${periodSql}]`;
  return `CASE WHEN EXISTS (SELECT FROM ledger.label_changes WHERE log_offset > ${Math.min(...offsets)})
               THEN coalesce(${labelsBeforeChangeSql(offsetSql)}, t.labels) ELSE t.labels END`;
}

function keySql(key: SumKey, timeSql: string, { zone }: Question, values: Parameters): string {
  if ('label' in key) return `t.labels_then ->> ${values.text(key.label)}`;
  return `to_char(${localTimeSql(timeSql, zone, values)}, '${PERIOD_FORMATS[key.period]}')`;
}

/** Returns SQL for what the clocks of a zone show at a time. */
export function localTimeSql(timeSql: string, zone: Question['zone'], values: Parameters): string {
  const offsetSql = `(${integersSql(zone.offsets, values)})[1 + width_bucket(${timeSql}, ${timesSql(zone.changes, values)})]`;
  return `((${timeSql} AT TIME ZONE 'UTC0') + ${offsetSql} * interval '1 microsecond')`;
}

/** As subqueries, these two arrays are parsed once instead of for every row. */
function integersSql(integers: readonly number[], values: Parameters): string {
  return `SELECT ${values.text(`{${integers.join()}}`)}::bigint[]`;
}

function timesSql(times: readonly number[], values: Parameters): string {
  return `ARRAY(SELECT ${timestampOfSql('micros')} FROM unnest((${integersSql(times, values)})) micros)`;
}
