/** Computes an account's balance at a point in its history, by posting time or by effective time. */
import {
  type AsOf,
  type BalancesQuery,
  type BalancesResult,
  type PastBalanceResult,
  type ListCursor,
  type HistoryPoint,
  type PastBalance,
  type TimeBasis,
  type TreeMember,
} from '../../partitions/history';
import { formatMinor } from '../../ledger/commands/amounts';
import { type TextRow } from '../database';
import { formatAtScale, parseMinorUnits, parseSafeInteger } from './number-parsing';
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { cutSql, timestampOfSql, timestampSql, INFINITE_TIME, offsetAtSql, offsetBeforeSql } from './sql-fragments';

/** An offset that is greater than the offset of any record. */
export const MAX_OFFSET = Number.MAX_SAFE_INTEGER;

const HOUR_MICROS = 3_600_000_000;
const DAY_MICROS = 24 * HOUR_MICROS;

const SEVERAL_ACCOUNTS_JOINS = `
 CROSS JOIN unnest($2::text::bigint[]) wanted
 CROSS JOIN LATERAL (SELECT * FROM ledger.accounts WHERE handle = wanted OFFSET 0) a
  LEFT JOIN ledger.ledgers l ON l.code = a.ledger`;
const ACCOUNT_JOINS = `
  LEFT JOIN ledger.accounts a ON a.handle = $2::text::bigint
  LEFT JOIN ledger.ledgers l ON l.code = a.ledger`;
const TOTAL_COLUMNS = `b.debits_posted::text, b.credits_posted::text, b.debits_pending::text, b.credits_pending::text`;
/**
 * Joins the first account change after the position. That change's `min_balance_before` is the lower limit that applied
 * at the position. If there is no later change, the current limit also applied at the position.
 */
const MIN_BALANCE_JOIN = `
  LEFT JOIN LATERAL (
    SELECT true AS changed, h.min_balance_before FROM ledger.account_changes h
     WHERE h.account = a.handle AND h.result = 'ok' AND p.at_offset >= 0
       AND h.log_offset > least(p.at_offset, (SELECT min(first_offset) - 1 FROM ledger.shifted_across(p.moment)))
       AND (p.moment IS NULL OR h.log_offset > p.visible OR (h.time, h.log_offset) > (p.moment, $4::text::bigint))
     ORDER BY h.log_offset LIMIT 1) k ON true`;

/**
 * The balance by posting order. Parameters: $1 partition, $2 account, $3 time or null, $4 the last offset (among the
 * records at that time, if there is one), $5 the last visible offset, or null for everything that has been projected.
 */
const byPostingSql = (accountJoins: string): string => `
SELECT c.raft_index::text, c.log_offset::text AS reflected, greatest(p.at_offset, b.as_of_offset)::text AS at_offset, l.scale::text,
       (coalesce(a.opened_at <= p.moment, a.opened_offset <= p.at_offset)
        OR b.debits_posted + b.credits_posted + b.debits_pending + b.credits_pending > 0)::text AS is_open,
       ${TOTAL_COLUMNS}, (CASE WHEN k.changed THEN k.min_balance_before ELSE a.min_balance END)::text AS min_balance,
       a.min_balance::text AS current_min_balance
  FROM ledger.checkpoint c
 CROSS JOIN LATERAL (
    SELECT m.*, least(m.visible, CASE WHEN m.moment IS NULL THEN $4::text::bigint
                                      ELSE ${cutSql('m.moment', '$4::text::bigint', 'c.partition')} END) AS at_offset
      FROM (SELECT ${timestampSql('$3')} AS moment, coalesce($5::text::bigint, c.log_offset) AS visible) m
    OFFSET 0) p
  ${accountJoins}
 CROSS JOIN LATERAL ledger.totals_at(a.handle, p.moment, $4::text::bigint, p.at_offset, p.visible, false) b
  ${MIN_BALANCE_JOIN}
 WHERE c.partition = $1::text::integer`;
const BALANCE_BY_POSTING: HistoryStatement = { name: 'history balance by posting', sql: byPostingSql(ACCOUNT_JOINS) };

/**
 * Returns SQL that corrects the debit or credit total. The sums per day, hour and moment cannot tell individual
 * transfers apart, so the correction reads the affected transfers row by row.
 */
function correctionSql(side: 'debit' | 'credit', hasOffsets: boolean): string {
  const accountFilter = `t.${side}_account = a.handle AND t.result = 'ok'`;
  const withinMoment = `coalesce((SELECT sum(t.amount_moved) FROM ledger.transfers t
                      WHERE p.last_offset >= 0 AND ${accountFilter} AND t.effective_time = p.moment
                        AND t.log_offset <= least(p.last_offset, v.reflected)), 0)
         - coalesce((SELECT sum(t.amount_moved) FILTER (WHERE t.effective_time IS NOT NULL) FROM ledger.transfers t
                      WHERE p.undated > p.whole AND ${accountFilter} AND t.log_offset > p.whole AND t.log_offset <= p.undated), 0)`;
  return `
 CROSS JOIN LATERAL (
    SELECT ${hasOffsets ? withinMoment : '0'}
         - coalesce((SELECT sum(later.amount) FROM ledger.dated_totals d
                       JOIN ledger.batches r ON r.partition = c.partition AND r.time = d.at
                      CROSS JOIN LATERAL (
                        SELECT sum(t.amount_moved * ((t.effective_time < p.moment)::integer - (r.time < p.moment)::integer)) AS amount
                          FROM ledger.transfers t
                         WHERE ${accountFilter} AND t.log_offset >= r.first_offset AND t.log_offset <= r.last_offset) later
                      WHERE d.account = a.handle AND NOT d.by_effective AND d.level = 0 AND d.at > v.reflected_time
                        AND v.reflected < c.log_offset), 0) AS ${side}s) ${side}`;
}

/** Returns SQL for the time of the last batch that ends at or before an offset. */
function timeAtSql(offset: string): string {
  return `coalesce((SELECT r.time FROM ledger.batches r WHERE r.partition = c.partition AND r.last_offset <= ${offset}
                     ORDER BY r.last_offset DESC LIMIT 1), timestamptz '-infinity')`;
}

/** Returns SQL for the start of the day or the hour in UTC that contains a time in microseconds. */
function startSql(micros: string, length: number): string {
  return `(timestamptz 'epoch' + (${micros} - ${micros} % ${length}) * interval '1 microsecond')`;
}

/**
 * Returns SQL for how much more the dated transfers of the account `a` have moved by effective time than by posting time.
 * @param spans rows of a level of `dated_totals`, and of the first and the last time to read on that level
 */
function datedShiftSql(...spans: readonly (readonly [level: number, first: string, last: string])[]): string {
  const sumSql = (column: string): string =>
    `coalesce(sum(d.${column}) FILTER (WHERE k.by_effective), 0) - coalesce(sum(d.${column}) FILTER (WHERE NOT k.by_effective), 0) AS ${column}`;
  return `(
    SELECT ${sumSql('debits')}, ${sumSql('credits')}
      FROM (VALUES ${spans.map((span) => `(${span.join(', ')})`).join(', ')}) s (level, first, last),
           (VALUES (true), (false)) k (by_effective),
           LATERAL (SELECT debits, credits FROM ledger.dated_totals
                     WHERE account = a.handle AND by_effective = k.by_effective AND level = s.level
                       AND at BETWEEN s.first AND s.last OFFSET 0) d
     WHERE n.first_day IS NOT NULL)`;
}

const UNDATED_SQL = `CASE WHEN m.last_offset <= m.whole THEN m.whole
  ELSE least(v.reflected, greatest(m.whole, least(${offsetAtSql('m.moment', 'c.partition')}, m.last_offset))) END`;

const justBefore = (moment: string): string => `${moment} - interval '1 microsecond'`;

/**
 * The balances by effective time at several places. Each starts from the running total in the last row that was posted
 * by its time. That total counts every transfer at its posting time, even a transfer with an explicit effective time.
 * So the query subtracts the sum of such transfers by posting time, and adds their sum by effective time. Both sums come
 * from `dated_totals` (days, hours, moments), so the cost does not depend on the number of transfers. Only three sets of
 * transfers are read row by row: those at the same moment up to the offset, those in the same batch, and those recorded
 * after the last visible offset.
 *
 * The days before the first place are added up once. Over all days, the two sums are equal, so the later days give the
 * same difference with the other sign. The query reads the shorter side, and a recent month costs no more in old books.
 * The condition on `earlier` keeps the planner from reading those days again for each place.
 *
 * Parameters: $1 partition, $2 account, $3 the times, $4 their offsets, $5 the last visible offset, or null for everything
 * that has been projected.
 */
const byEffectiveTimeSql = (accountJoins: string, hasOffsets = true): string => `
SELECT c.raft_index::text, c.log_offset::text AS reflected, v.reflected::text AS at_offset,
       (a.opened_offset <= v.reflected)::text AS is_open, l.scale::text, p.place::text,
       (b.debits_posted + earlier.debits + since.debits + debit.debits)::text AS debits_posted,
       (b.credits_posted + earlier.credits + since.credits + credit.credits)::text AS credits_posted
  FROM ledger.checkpoint c
 CROSS JOIN LATERAL (
    SELECT m.*, ${timeAtSql('m.reflected')} AS reflected_time, ${startSql('m.first_time', DAY_MICROS)} AS day
      FROM (SELECT coalesce($5::text::bigint, c.log_offset) AS reflected, min(t) AS first_time FROM unnest($3::text::bigint[]) t) m
    OFFSET 0) v
  ${accountJoins}
 CROSS JOIN LATERAL (
    SELECT f.first_day, 2 * date_part('epoch', v.day) > date_part('epoch', f.first_day) + date_part('epoch', v.reflected_time) AS is_recent
      FROM (SELECT (SELECT d.at FROM ledger.dated_totals d WHERE d.account = a.handle AND d.by_effective AND d.level = 2
                     ORDER BY d.at LIMIT 1) AS first_day OFFSET 0) f
    OFFSET 0) n
 CROSS JOIN LATERAL (
    SELECT CASE WHEN n.is_recent THEN -x.debits ELSE x.debits END AS debits, CASE WHEN n.is_recent THEN -x.credits ELSE x.credits END AS credits
      FROM ${datedShiftSql([2, "CASE WHEN n.is_recent THEN v.day ELSE '-infinity' END", `CASE WHEN n.is_recent THEN 'infinity' ELSE ${justBefore('v.day')} END`])} x
    OFFSET 0) earlier
 CROSS JOIN LATERAL (
    SELECT m.*, ${hasOffsets ? UNDATED_SQL : 'm.whole'} AS undated
      FROM (SELECT u.*, least(v.reflected, ${offsetBeforeSql('u.moment', 'c.partition')}) AS whole
              FROM (SELECT place, last_offset, ${timestampOfSql('micros')} AS moment,
                           ${startSql('micros', DAY_MICROS)} AS day, ${startSql('micros', HOUR_MICROS)} AS hour
                      FROM unnest($3::text::bigint[], $4::text::bigint[]) WITH ORDINALITY w (micros, last_offset, place)) u
            OFFSET 0) m
     WHERE earlier.debits IS NOT NULL
    OFFSET 0) p
 CROSS JOIN LATERAL ledger.totals_at(a.handle, p.moment, p.last_offset, p.undated, v.reflected, true) b
 CROSS JOIN LATERAL ${datedShiftSql([2, 'v.day', justBefore('p.day')], [1, 'p.day', justBefore('p.hour')], [0, 'p.hour', justBefore('p.moment')])} since
  ${correctionSql('debit', hasOffsets)}
  ${correctionSql('credit', hasOffsets)}
 WHERE c.partition = $1::text::integer`;
const BALANCES_BY_EFFECTIVE_TIME: HistoryStatement = {
  name: 'history balance by effect',
  sql: byEffectiveTimeSql(ACCOUNT_JOINS),
};

/** The ends of a range lie before all transfers of their moment. Postgres would still set up the scans for those. */
const BALANCES_AT_EFFECTIVE_ENDS: HistoryStatement = {
  name: 'history balance at ends',
  sql: byEffectiveTimeSql(ACCOUNT_JOINS, false),
};

/** The same statements with a row for each account of the array $2. */
const BALANCES_OF_ACCOUNTS: Record<TimeBasis, HistoryStatement> = {
  posting: { name: 'history balances by posting', sql: byPostingSql(SEVERAL_ACCOUNTS_JOINS) },
  effective: { name: 'history balances by effect', sql: byEffectiveTimeSql(SEVERAL_ACCOUNTS_JOINS) },
};

/** A historical balance, together with the log position and scale that it refers to. */
export interface HistoricalBalance {
  readonly asOf: AsOf;
  readonly offset: number;
  readonly isOpen: boolean;
  readonly scale: number;
  readonly balance: PastBalance;
  /** The balance before the first record, which needs no statement of its own. */
  readonly initial: PastBalance;
  /** The posted balance, in minor units. */
  readonly posted: bigint;
}

/**
 * Returns an account's balance at a point in posting order.
 * @param visibleOffset the last record to include; undefined includes everything that has been projected
 */
export async function balanceByPosting(
  database: HistoryDatabase,
  group: number,
  account: number,
  at: { readonly offset: number } | { readonly time: number } | ListCursor,
  visibleOffset?: number,
): Promise<HistoricalBalance | undefined> {
  const time = 'time' in at ? String(at.time) : null;
  const offset = String('offset' in at ? at.offset : MAX_OFFSET);
  const parameters = [
    String(group),
    String(account),
    time,
    offset,
    visibleOffset === undefined ? null : String(visibleOffset),
  ];
  const [row] = await database.rows(BALANCE_BY_POSTING, parameters);
  return row && balanceResult(row, true);
}

/** Returns the balances after all transfers up to each place, in order of time. One is undefined if nothing is projected. */
export async function balancesAtPlaces(
  database: HistoryDatabase,
  { group, account, by, visible }: { group: number; account: number; by: TimeBasis; visible?: number },
  places: readonly ListCursor[],
): Promise<(HistoricalBalance | undefined)[]> {
  if (by === 'posting')
    return Promise.all(places.map((place) => balanceByPosting(database, group, account, place, visible)));
  const [owner, lastOffset] = [[String(group), String(account)], visible === undefined ? null : String(visible)];
  // Before and after all transfers, both orders give the same balance. The other places then have a nearer first day too.
  const isEnd = ({ time, offset }: ListCursor): boolean =>
    (time === 0 && offset < 0) || (time >= INFINITE_TIME && offset === MAX_OFFSET);
  const inner = places.filter((place) => !isEnd(place));
  const statement = inner.every(({ offset }) => offset < 0) ? BALANCES_AT_EFFECTIVE_ENDS : BALANCES_BY_EFFECTIVE_TIME;
  const innerRows =
    inner.length === 0 ? undefined : database.rows(statement, [...owner, ...arraysOf(inner), lastOffset]);
  const rowAt = async (place: ListCursor): Promise<TextRow | undefined> =>
    isEnd(place)
      ? (await database.rows(BALANCE_BY_POSTING, [...owner, null, String(place.offset), lastOffset]))[0]
      : (await innerRows)?.find((row) => Number(row['place']) === inner.indexOf(place) + 1);
  return (await Promise.all(places.map(rowAt))).map((row) => row && balanceResult(row, false));
}

function arraysOf(places: readonly ListCursor[]): [times: string, offsets: string] {
  return [`{${places.map(({ time }) => time).join()}}`, `{${places.map(({ offset }) => offset).join()}}`];
}

export type StoredTotals = Pick<PastBalance, `${'debits' | 'credits'}${'Posted' | 'Pending'}`>;

/** An account with its newest projected state, which can be newer than the list. */
export interface StoredMember extends TreeMember {
  readonly openedOffset: number;
  /** The offset of the last record that changed the totals. */
  readonly changedOffset: number;
  readonly totals: StoredTotals;
}

/** Returns the balances of several accounts at a position in order of time. */
export async function balancesOfAccounts(
  database: HistoryDatabase,
  group: number,
  accounts: readonly number[],
  { by, place, visible }: { readonly by: TimeBasis; readonly place: ListCursor; readonly visible: number },
): Promise<PastBalance[]> {
  const at = by === 'posting' ? [place.time, place.offset] : arraysOf([place]);
  const parameters = [group, `{${accounts.join()}}`, ...at, visible].map(String);
  const rows = await database.rows(BALANCES_OF_ACCOUNTS[by], parameters);
  return rows.map((row) => balanceResult(row, by === 'posting').balance);
}

/** The sum has no available amount, because no single payment could spend that of several accounts. */
export function sumOfTotals(totals: readonly StoredTotals[], scale: number, by: TimeBasis): PastBalance {
  const sumOf = (field: keyof StoredTotals): bigint =>
    totals.reduce((sum, total) => sum + parseMinorUnits(total[field], scale), 0n);
  const [debits, credits] = [sumOf('debitsPosted'), sumOf('creditsPosted')];
  return {
    debitsPosted: formatMinor(debits, scale),
    creditsPosted: formatMinor(credits, scale),
    debitsPending: by === 'posting' ? formatMinor(sumOf('debitsPending'), scale) : null,
    creditsPending: by === 'posting' ? formatMinor(sumOf('creditsPending'), scale) : null,
    posted: formatMinor(credits - debits, scale),
    available: null,
  };
}

/** Returns the balance after all transfers whose effective time is at or before `time`. */
async function balanceAtEffectiveTime(
  database: HistoryDatabase,
  group: number,
  account: number,
  time: number,
): Promise<HistoricalBalance | undefined> {
  const place = time >= INFINITE_TIME ? { time, offset: MAX_OFFSET } : { time: Math.max(1, time + 1), offset: -1 };
  return (await balancesAtPlaces(database, { group, account, by: 'effective' }, [place]))[0];
}

export async function queryBalance(
  database: HistoryDatabase,
  group: number,
  account: number,
  at: HistoryPoint,
): Promise<PastBalanceResult | undefined> {
  const balanceResult =
    'time' in at && at.by === 'effective'
      ? await balanceAtEffectiveTime(database, group, account, at.time)
      : await balanceByPosting(database, group, account, at);
  if (!balanceResult) return undefined;
  const { asOf, offset, isOpen, balance } = balanceResult;
  return { asOf, offset, ...(isOpen && { balance }) };
}

/** This many balances share a round trip. */
const BALANCES_PER_READ = 32;

export async function queryBalances(
  database: HistoryDatabase,
  group: number,
  query: BalancesQuery,
  isLate: () => boolean,
): Promise<BalancesResult | undefined> {
  const { account, by, ends, scale } = query;
  const asOf = query.asOf ?? (await balanceByPosting(database, group, account, { offset: -1 }))?.asOf;
  if (!asOf) return undefined;
  const balances: BalancesResult['balances'][number][] = [];
  do {
    const times = ends.slice(balances.length, balances.length + BALANCES_PER_READ);
    const places = times.map((time) => ({ time, offset: -1 }));
    for (const found of await balancesAtPlaces(database, { group, account, by, visible: asOf.offset }, places)) {
      if (!found) return undefined;
      const { posted, debitsPosted, creditsPosted } = found.balance;
      balances.push({
        posted: formatAtScale(posted, scale),
        debitsPosted: formatAtScale(debitsPosted, scale),
        creditsPosted: formatAtScale(creditsPosted, scale),
      });
    }
  } while (balances.length < ends.length && !isLate());
  return { asOf, balances };
}

/**
 * Returns the parts of a statement that give the closing balance of an account, if that statement reads the account's
 * newest rows `t` anyway. This saves a statement for the page that applications read most. The aggregate belongs to
 * the subquery `e`.
 */
export function closingBalanceSql(account: string, visible: string): Record<'aggregate' | 'columns', string> {
  const ownTotals = ['debits', 'credits', 'debits_pending', 'credits_pending'].map(
    (total) => `CASE WHEN t.debit_account = ${account} THEN t.payer_${total} ELSE t.payee_${total} END`,
  );
  return {
    aggregate: `max(ARRAY[t.log_offset, ${ownTotals.join(', ')}]) AS newest`,
    columns: `e.newest::text, (SELECT min_balance::text FROM ledger.accounts WHERE handle = ${account}) AS current_min_balance,
    (SELECT concat(h.min_balance_before) FROM ledger.account_changes h
      WHERE h.account = ${account} AND h.result = 'ok' AND h.log_offset > ${visible}
      ORDER BY h.log_offset LIMIT 1) AS replaced_min_balance`,
  };
}

/** Converts the columns of {@link closingBalanceSql}. A replaced minimum is empty if the account had none. */
export function closingBalancesIn(row: TextRow, scale: number): ReturnType<typeof balancesIn> {
  const { newest, current_min_balance: current = null, replaced_min_balance: replaced } = row;
  const totals = newest?.slice(1, -1).split(',') ?? [];
  const totalAt = (i: number): string | null => (totals[i] === 'NULL' ? null : (totals[i] ?? null));
  const columns = {
    debits_posted: totalAt(1),
    credits_posted: totalAt(2),
    debits_pending: totalAt(3),
    credits_pending: totalAt(4),
    min_balance: replaced === '' ? null : (replaced ?? current),
    current_min_balance: current,
  };
  return balancesIn(columns, scale, true);
}

function balancesIn(
  row: TextRow,
  scale: number,
  byPosting: boolean,
): Pick<HistoricalBalance, 'balance' | 'initial' | 'posted'> {
  const posted = parseMinorUnits(row['credits_posted'], scale) - parseMinorUnits(row['debits_posted'], scale);
  return {
    posted,
    balance: balanceIn(row, posted, scale, byPosting),
    initial: balanceIn({ min_balance: row['current_min_balance'] ?? null }, 0n, scale, byPosting),
  };
}

function balanceResult(row: TextRow, byPosting: boolean): HistoricalBalance {
  const scale = row['scale'] === null ? 0 : parseSafeInteger(row['scale']);
  return {
    asOf: { index: parseSafeInteger(row['raft_index']), offset: parseSafeInteger(row['reflected']) },
    offset: parseSafeInteger(row['at_offset']),
    scale,
    isOpen: row['is_open'] === 'true',
    ...balancesIn(row, scale, byPosting),
  };
}

function balanceIn(row: TextRow, posted: bigint, scale: number, byPosting: boolean): PastBalance {
  const { debits_pending: held, min_balance: minimum = null } = row;
  const hasLimit = byPosting && minimum !== null;
  return {
    debitsPosted: formatAtScale(row['debits_posted'], scale),
    creditsPosted: formatAtScale(row['credits_posted'], scale),
    debitsPending: byPosting ? formatAtScale(held, scale) : null,
    creditsPending: byPosting ? formatAtScale(row['credits_pending'], scale) : null,
    posted: formatMinor(posted, scale),
    available: hasLimit
      ? formatMinor(posted - parseMinorUnits(held, scale) - parseMinorUnits(minimum, scale), scale)
      : null,
  };
}
