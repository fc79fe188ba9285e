/**
 * Queries that recompute the rows of a slice of offsets, and describe those that differ. Each compares rows of one
 * snapshot with each other, so the projection can go on meanwhile. The embedded Postgres may lack statistics, so the
 * queries use set operations and lookups by key, which have no quadratic plan.
 */
import { FIRST_NUMBER } from '../../ledger/tables/first-number';
import { NO_GROUP } from '../../projection/rows/name-groups';
import { blockRowsSql, BLOCKS_END_SQL } from '../../projection/schema/migrations/amount-blocks';
import {
  GROUPS_ARE_CURRENT_SQL,
  groupTotalsSql,
  OFFSETS_PER_SPAN,
  postingsSql,
} from '../../projection/schema/migrations/name-groups';
import { type Slice } from './partition-rows';

/** One span of `group_totals`. */
export interface Span extends Slice {
  readonly partition: number;
}

export const HAS_GROUPS_SQL = `(SELECT bool_and(${GROUPS_ARE_CURRENT_SQL}) FROM ledger.checkpoint c)`;

/** Returns the condition that the transfers of a time have not been retired. */
export function isKeptSql(time: string): string {
  return `(${time} < ledger.retired_before()) IS NOT TRUE`;
}

/** Returns the condition that the row `t` is in the span. */
export function inSpanSql({ partition, first, last }: Span): string {
  return `t.partition = ${partition} AND t.log_offset BETWEEN ${first} AND ${last}`;
}

/** Returns a subquery for the row of a table of ranges that covers an offset. */
export function coveringSql(table: string, partition: number, offset: string): string {
  return `(SELECT * FROM (SELECT * FROM ledger.${table} WHERE partition = ${partition} AND last_offset >= ${offset}
                           ORDER BY last_offset LIMIT 1) r WHERE r.first_offset <= ${offset})`;
}

/** Returns the condition that an account belongs to the ledger `$1`, or that `$1` is null. */
export function inLedgerSql(handle: string): string {
  return `($1::text IS NULL OR (SELECT o.ledger FROM ledger.accounts o WHERE o.handle = ${handle}) = $1::text)`;
}

/**
 * Each transfer's totals are those of the account's previous row plus its amounts. The last totals are compared with the
 * balance, so this adds up all transfers. Under rules version 3, a row does not show the end of a temporary hold.
 */
export function runningTotalsSql(span: Span): string {
  return `
    WITH sides AS MATERIALIZED (
      SELECT t.log_offset, t.id, s.* FROM ledger.transfers t,
             LATERAL (SELECT coalesce(t.amount_held, 0) - coalesce(t.amount_released, 0)) h (held),
             LATERAL (VALUES
               (t.debit_account, t.payer_debits, t.payer_credits, coalesce(t.payer_debits_pending, 0),
                coalesce(t.payer_credits_pending, 0), t.amount_moved, 0, held, 0),
               (t.credit_account, t.payee_debits, t.payee_credits, coalesce(t.payee_debits_pending, 0),
                coalesce(t.payee_credits_pending, 0), 0, t.amount_moved, 0, held))
             s (account, debits, credits, debits_held, credits_held, debit, credit, debit_held, credit_held)
       WHERE ${inSpanSql(span)} AND s.account IS NOT NULL AND (t.ledger = $1::text OR ${inLedgerSql('s.account')})),
    steps AS (
      SELECT *, coalesce(
               lag(ARRAY[debits, credits, debits_held, credits_held]) OVER (PARTITION BY account ORDER BY log_offset),
               (SELECT ARRAY[b.debits_posted, b.credits_posted, b.debits_pending, b.credits_pending]
                  FROM ledger.balance_at_offset(account, ${span.first - 1}) b),
               '{0,0,0,0}') AS earlier
        FROM sides)
    SELECT format('the transfers of the account %s do not add up at offset %s',
                  coalesce((SELECT name FROM ledger.accounts WHERE handle = account), '#' || account), log_offset)
      FROM steps s
     WHERE (debits, credits) IS DISTINCT FROM (earlier[1] + debit, earlier[2] + credit)
        OR (debits_held, credits_held) <> (earlier[3] + debit_held, earlier[4] + credit_held)
           AND NOT EXISTS (SELECT FROM ledger.transfers c WHERE c.id = s.id AND c.kind = 'crossing' OFFSET 0)`;
}

/** The amounts of a transfer agree with its result and with each other, and its accounts are in its ledger. */
export function transfersSql(span: Span): string {
  return `
    SELECT format('the amounts of the row of transfers at offset %s contradict each other', log_offset)
      FROM ledger.transfers t
     WHERE ${inSpanSql(span)} AND CASE
           WHEN result <> 'ok' THEN amount_moved <> 0 OR (kind = 'pending' AND hold IS NOT NULL AND amount_held > 0)
           WHEN balancing THEN false
           WHEN kind IN ('plain', 'post', 'reversal') THEN amount IS DISTINCT FROM amount_moved
           WHEN kind = 'pending' THEN amount IS DISTINCT FROM amount_held END
    UNION ALL
    SELECT format('the row of transfers at offset %s has an account that its ledger lacks', min(log_offset))
      FROM ledger.transfers t, LATERAL (VALUES (debit_account), (credit_account)) s (account)
     WHERE ${inSpanSql(span)} AND result = 'ok' GROUP BY s.account, t.ledger
    HAVING ((SELECT a.ledger FROM ledger.accounts a WHERE a.handle = s.account) = t.ledger) IS NOT TRUE`;
}

/** Every offset is in exactly one batch, whose time its rows have, unless `shifted_records` gives another one. */
export function timesSql(span: Span): string {
  const { partition, first, last } = span;
  const offsetsOf = (table: string): string => `
    (SELECT * FROM ledger.${table} WHERE partition = ${partition} AND last_offset BETWEEN ${first} AND ${last}
     UNION ALL SELECT * FROM ${coveringSql(table, partition, String(last + 1))} r) r,
    generate_series(greatest(r.first_offset, ${first}), least(r.last_offset, ${last})) n`;
  return `
    SELECT format('batches, shifted_records and the rows at offset %s disagree about its time', n) FROM (
      SELECT n, min(batch) < lag(min(batch)) OVER (ORDER BY n) OR count(batch) <> 1 OR count(shifted) > 1
             OR min(shifted_from) <> min(batch) OR min(shifted) = min(batch)
             OR min(own) <> coalesce(min(shifted), min(batch)) OR min(own) <> max(own) AS is_wrong
        FROM (SELECT n, r.time, NULL::timestamptz, NULL::timestamptz, NULL::timestamptz FROM ${offsetsOf('batches')}
              UNION ALL SELECT n, NULL, r.time, r.batch_time, NULL FROM ${offsetsOf('shifted_records')}
              UNION ALL SELECT log_offset, NULL, NULL, NULL, time FROM ledger.transfers t WHERE ${inSpanSql(span)}
              UNION ALL SELECT log_offset, NULL, NULL, NULL, time FROM ledger.account_changes t WHERE ${inSpanSql(span)}
              UNION ALL SELECT opened_offset, NULL, NULL, NULL, opened_at FROM ledger.accounts
                         WHERE opened_offset BETWEEN ${first} AND ${last}
              UNION ALL SELECT generate_series(${first}, least(${last}, log_offset)), NULL, NULL, NULL, NULL
                          FROM ledger.checkpoint) e (n, batch, shifted, shifted_from, own)
       GROUP BY n) o WHERE is_wrong`;
}

/** Every transfer with an effective time has its rows of `dated_totals`, with an amount that `datedTotalsSql` checks. */
export function missingDatedTotalsSql(span: Span): string {
  return `
    SELECT format('dated_totals lacks the transfer at offset %s', log_offset) FROM (
      SELECT p.account, m.by_effective, l.level, l.at, min(p.log_offset) AS log_offset,
             bool_or(p.debits > 0) AS has_debits, bool_or(p.credits > 0) AS has_credits
        FROM (${postingsSql(`${inSpanSql(span)} AND t.effective_time IS NOT NULL`)}) p,
             LATERAL ${coveringSql('batches', span.partition, 'p.log_offset')} b,
             LATERAL (VALUES (true, p.effective_time), (false, b.time)) m (by_effective, moment),
             LATERAL (VALUES (0, moment), (1, date_trunc('hour', moment, 'UTC0')), (2, date_trunc('day', moment, 'UTC0'))) l (level, at)
       WHERE isfinite(moment) AND ${isKeptSql('l.at')} AND ${inLedgerSql('p.account')} GROUP BY 1, 2, 3, 4) k
     WHERE NOT EXISTS (SELECT FROM ledger.dated_totals d
                        WHERE (d.account, d.by_effective, d.level, d.at) = (k.account, k.by_effective, k.level, k.at)
                          AND (d.debits > 0 OR NOT k.has_debits) AND (d.credits > 0 OR NOT k.has_credits) OFFSET 0)`;
}

function unmatchedRowsSql(stored: string, computed: string): string {
  return `(WITH stored AS (${stored}), computed AS (${computed})
           (TABLE stored EXCEPT TABLE computed) UNION ALL (TABLE computed EXCEPT TABLE stored)) unmatched`;
}

/** Reports do not use the groups while these lag behind the rows of an older release. */
export function groupsSql(span: Span): string {
  const { partition, first, last } = span;
  const stored = `SELECT span, hour, name_group, is_dated, opened, first_postings, debits, credits
                    FROM ledger.group_totals WHERE span = ${first / OFFSETS_PER_SPAN}`;
  const computed = `SELECT * FROM (${groupTotalsSql(partition, first, last)}) s WHERE name_group <> ${NO_GROUP}`;
  return `
    SELECT format('group_totals differs from the transfers of name group %s in the hour %s', name_group, hour)
      FROM ${unmatchedRowsSql(stored, computed)} WHERE ${HAS_GROUPS_SQL}
    UNION ALL
    SELECT format('the account #%s has a posting before its first_effective in balances', p.account)
      FROM (${postingsSql(inSpanSql(span))}) p WHERE ${HAS_GROUPS_SQL} GROUP BY p.account
    HAVING min(coalesce(effective_time, time)) <
           (SELECT coalesce(b.first_effective, 'infinity') FROM ledger.balances b WHERE b.account = p.account)`;
}

export function amountBlocksSql({ partition, first, last }: Span): string {
  const stored = `SELECT first_offset, ledger, amounts FROM ledger.amount_blocks WHERE first_offset BETWEEN ${first} AND ${last}`;
  const computed = blockRowsSql(partition, String(first), `least(${last + 1}, ${BLOCKS_END_SQL})`);
  return `SELECT format('amount_blocks differs from the transfers from offset %s on', first_offset)
            FROM ${unmatchedRowsSql(stored, computed)}`;
}

/** Every hold that a transfer names has a row, which knows of an expiry. The rest is checked by `holdsSql`. */
export function missingHoldsSql(span: Span): string {
  return `
    SELECT format('holds lacks the effect of the transfer at offset %s', t.log_offset) FROM ledger.transfers t
     WHERE ${inSpanSql(span)} AND t.result = 'ok' AND t.hold IS NOT NULL AND t.kind <> 'crossing'
       AND NOT EXISTS (SELECT FROM ledger.holds h WHERE h.partition = t.partition AND h.number = t.hold
                          AND (t.kind NOT LIKE '%expiry' OR h.ended_offset = t.log_offset) OFFSET 0)`;
}

/** A statement takes the name of an account in another partition from the transfer's row. */
export function remoteNamesSql(span: Span): string {
  return `
    SELECT format('transfers and crossings name different accounts at offset %s', t.log_offset) FROM ledger.transfers t,
           LATERAL (SELECT * FROM ledger.crossings c WHERE c.id = t.id OFFSET 0) c
     WHERE ${inSpanSql(span)} AND t.result = 'ok' AND t.kind LIKE 'arrival%' AND c.side = 'payee' AND c.ended_offset = t.log_offset
       AND coalesce(t.unknown_debit, t.unknown_credit) COLLATE "C" NOT IN (c.debit_account, c.credit_account)`;
}

/** Each change of an account ends with the limits that the next one starts from, or that the account has now. */
export function accountChangesSql(span: Span): string {
  return `
    SELECT format('the limits in account_changes at offset %s do not lead to those of the account', t.log_offset)
      FROM ledger.account_changes t
     WHERE ${inSpanSql(span)} AND t.account IS NOT NULL AND ARRAY[t.min_balance, t.max_balance] IS DISTINCT FROM
           (SELECT ${limitsAtSql('t.log_offset')} FROM ledger.accounts a WHERE a.handle = t.account)`;
}

/** Returns SQL for an array of the minimum and the maximum that the account `a` had after an offset. */
export function limitsAtSql(offset: string): string {
  return `coalesce((SELECT ARRAY[c.min_balance_before, c.max_balance_before] FROM ledger.account_changes c
                     WHERE c.account = a.handle AND c.log_offset > ${offset} ORDER BY c.log_offset LIMIT 1),
                   ARRAY[a.min_balance, a.max_balance])`;
}

/** Finds the rows that no slice would reach. Each condition reads one end of an index. */
export function strayRowsSql(partition: number): string {
  const end = '(SELECT max(log_offset) FROM ledger.checkpoint)';
  const handles = '1 AND (SELECT coalesce(max(handle), 0) FROM ledger.accounts)';
  const outside = (table: string, column: string, range: string, where = 'true'): string => `
    SELECT '${table} has a row outside the history' FROM ledger.${table} WHERE ${where}
    HAVING min(${column}) NOT BETWEEN ${range} OR max(${column}) NOT BETWEEN ${range}`;
  const partitioned = (table: string, column: string, range = `0 AND ${end}`): string[] => [
    outside(table, 'partition', `${partition} AND ${partition}`),
    outside(table, column, range, `partition = ${partition}`),
  ];
  return [
    outside('checkpoint', 'partition', `${partition} AND ${partition}`),
    ...['transfers', 'account_changes'].flatMap((table) => partitioned(table, 'log_offset')),
    ...['batches', 'shifted_records', 'callers'].flatMap((table) => partitioned(table, 'last_offset')),
    ...partitioned('holds', 'number', `${FIRST_NUMBER + 1} AND ${end} + ${FIRST_NUMBER + 1}`),
    outside('label_changes', 'log_offset', `0 AND ${end}`),
    outside('amount_blocks', 'first_offset', `0 AND ${end}`),
    outside('group_totals', 'span', `0 AND ${end} / ${OFFSETS_PER_SPAN}`, HAS_GROUPS_SQL),
    outside('accounts', 'opened_offset', `0 AND ${end}`),
    outside('accounts', 'handle', `1 AND ${Number.MAX_SAFE_INTEGER}`),
    outside('dated_totals', 'account', handles),
    outside('balances', 'account', handles),
  ].join(' UNION ALL ');
}
