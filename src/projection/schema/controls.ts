/** Schema migration 19: forced transfers, freezes and spending limits. */
import { BALANCES_WITH_LABELS_SQL, HISTORY_WITH_LABELS_SQL, STATEMENT_WITH_LABELS_SQL } from './labels';

function newestSql(column: string): string {
  return `(SELECT s.${column} FROM ledger.account_controls s WHERE s.account = a.handle AND s.${column} IS NOT NULL ORDER BY s.log_offset DESC LIMIT 1)`;
}

const BALANCES_SQL = BALANCES_WITH_LABELS_SQL.replace(
  'a.labels\n',
  `a.labels, coalesce(${newestSql('frozen')}, 'none') AS frozen, nullif(${newestSql('spending_limits')}, 'null') AS spending_limits\n`,
);
const HISTORY_SQL = HISTORY_WITH_LABELS_SQL.replace('t.labels\n', 't.labels, t.force IS TRUE AS force\n');
const STATEMENT_SQL = STATEMENT_WITH_LABELS_SQL.replace(
  'e.labels\n',
  'e.labels, e.force IS TRUE AS force\n',
).replaceAll('labels, result', 'labels, force, result');

export const CONTROLS_MIGRATION = `
ALTER TABLE ledger.transfers ADD COLUMN force boolean;
COMMENT ON COLUMN ledger.transfers.force IS 'True if the request ignored limits and freezes, and otherwise null.';
ALTER TABLE ledger.holds ADD COLUMN late_post_offset bigint;
COMMENT ON COLUMN ledger.holds.late_post_offset IS 'The offset of a forced post that followed the expiry at ended_offset.';

CREATE TABLE ledger.account_controls (
  log_offset bigint PRIMARY KEY,
  account bigint NOT NULL,
  frozen text COLLATE "C",
  spending_limits jsonb
);
CREATE INDEX account_controls_account ON ledger.account_controls (account, log_offset);
COMMENT ON TABLE ledger.account_controls IS 'Each record that set the freeze or the spending limits of an account. Null: unchanged.';

${BALANCES_SQL}
${HISTORY_SQL}
${STATEMENT_SQL}
COMMENT ON COLUMN ledger.account_balances.spending_limits IS 'The account''s own limits. Null if those of the chart apply.';
`;
