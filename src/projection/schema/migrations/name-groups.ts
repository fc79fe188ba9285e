/**
 * Schema migration 14: sums for groups of accounts, so that a report does not have to read every account or every
 * transfer. The migration also adds what other queries need in a large ledger.
 */
import { TRANSFERS_WITH_LABELS_SQL } from './labels';

/**
 * The number of offsets that a row of `ledger.group_totals` covers. A report reads at most this many transfers at each
 * end of its range.
 */
export const OFFSETS_PER_SPAN = 16_384;

export const NAME_GROUPS_MIGRATION = `
CREATE TABLE ledger.name_groups (
  number integer PRIMARY KEY,
  ledger text COLLATE "C" NOT NULL,
  pattern text COLLATE "C" NOT NULL
);
COMMENT ON TABLE ledger.name_groups IS 'Groups of accounts with similar names, such as sellers:*:payable. Each name matches the pattern of its group.';

CREATE TABLE ledger.group_totals (
  span bigint NOT NULL,
  hour timestamptz NOT NULL,
  name_group integer NOT NULL,
  is_dated boolean NOT NULL,
  opened integer NOT NULL,
  first_postings integer NOT NULL,
  debits numeric NOT NULL,
  credits numeric NOT NULL,
  PRIMARY KEY (span, hour, name_group, is_dated)
) WITH (fillfactor = 80);
COMMENT ON TABLE ledger.group_totals IS 'What was posted to each group of accounts.';
COMMENT ON COLUMN ledger.group_totals.span IS 'The offset of the records, divided by ${OFFSETS_PER_SPAN}.';
COMMENT ON COLUMN ledger.group_totals.hour IS 'The hour (UTC) of the explicit effective time if is_dated is true, and otherwise of the posting time.';
COMMENT ON COLUMN ledger.group_totals.opened IS 'The number of accounts that were opened.';
COMMENT ON COLUMN ledger.group_totals.first_postings IS 'The number of accounts that got their first posting.';

ALTER TABLE ledger.balances ADD COLUMN name_group integer, ADD COLUMN first_effective timestamptz;
COMMENT ON COLUMN ledger.balances.name_group IS 'See ledger.name_groups; 0 if the account is in no group.';
COMMENT ON COLUMN ledger.balances.first_effective IS 'The earliest effective time of a posting. Null if there is none.';
CREATE INDEX balances_name_group ON ledger.balances (name_group);

ALTER TABLE ledger.checkpoint ADD COLUMN grouped_cluster text, ADD COLUMN grouped_offset bigint NOT NULL DEFAULT -1;
COMMENT ON COLUMN ledger.checkpoint.grouped_offset IS 'The last record in group_totals. It lags while an older release writes the rows.';

CREATE INDEX accounts_opened ON ledger.accounts (opened_offset);
CREATE INDEX label_changes_key ON ledger.label_changes (kind, key, log_offset);
CREATE INDEX holds_open ON ledger.holds (log_offset) WHERE status = 'pending';
${TRANSFERS_WITH_LABELS_SQL}`;

/** An SQL condition on the checkpoint `c` that is true if the name groups are up to date with the projected rows. */
export const GROUPS_ARE_CURRENT_SQL = `coalesce(c.grouped_cluster = c.cluster_id AND c.grouped_offset = c.log_offset, false)`;

/**
 * Returns SQL for the two postings of each transfer `t` that moved money and meets a condition. `first_postings` is 1
 * for an account's first posting, which is the one where the account's total debits plus credits equal the posting's
 * amount.
 */
export function postingsSql(condition: string): string {
  return `SELECT t.log_offset, t.time, t.effective_time, side.* FROM ledger.transfers t
    CROSS JOIN LATERAL (VALUES (t.debit_account, t.amount_moved, 0, (t.payer_debits + t.payer_credits = t.amount_moved)::integer),
                               (t.credit_account, 0, t.amount_moved, (t.payee_debits + t.payee_credits = t.amount_moved)::integer))
          side (account, debits, credits, first_postings)
    WHERE t.result = 'ok' AND t.amount_moved > 0 AND ${condition}`;
}

/**
 * Returns SQL for the amounts that the records from `first` to `last` add to `ledger.group_totals`. The columns are in
 * the same order as in that table. The transfers are summed for each pair of groups before they are split into their two
 * sides, which takes less than half the time.
 */
export function groupTotalsSql(partition: number, first: number, last: number): string {
  const spanAndHourSql = (offset: string, time: string): string =>
    `${offset} / ${OFFSETS_PER_SPAN} AS span, date_trunc('hour', ${time}, 'UTC') AS hour`;
  return `
    SELECT span, hour, name_group, is_dated, sum(opened)::bigint AS opened, sum(first_postings)::bigint AS first_postings,
           sum(debits) AS debits, sum(credits) AS credits
      FROM (SELECT span, hour, is_dated, 0 AS opened, side.* FROM (
              SELECT ${spanAndHourSql('log_offset', 'coalesce(effective_time, time)')}, effective_time IS NOT NULL AS is_dated,
                     d.name_group AS payers, c.name_group AS payees, sum(amount_moved) AS moved,
                     count(*) FILTER (WHERE payer_debits + payer_credits = amount_moved) AS first_debits,
                     count(*) FILTER (WHERE payee_debits + payee_credits = amount_moved) AS first_credits
                FROM ledger.transfers t
                LEFT JOIN ledger.balances d ON d.account = t.debit_account
                LEFT JOIN ledger.balances c ON c.account = t.credit_account
               WHERE t.result = 'ok' AND t.amount_moved > 0 AND t.partition = ${partition} AND t.log_offset BETWEEN ${first} AND ${last}
               GROUP BY 1, 2, 3, 4, 5) pairs
             CROSS JOIN LATERAL (VALUES (payers, first_debits, moved, 0), (payees, first_credits, 0, moved))
                   side (name_group, first_postings, debits, credits)
            UNION ALL
            SELECT ${spanAndHourSql('opened_offset', 'opened_at')}, false, 1, b.name_group, 0, 0, 0
              FROM ledger.accounts JOIN ledger.balances b ON b.account = handle
             WHERE opened_offset BETWEEN ${first} AND ${last}) e
     WHERE name_group IS NOT NULL
     GROUP BY 1, 2, 3, 4`;
}
