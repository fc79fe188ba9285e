/**
 * The terms of grants. They are columns of `accounts`, so that the privileges and row security policies of that table
 * cover them. An older node leaves them null, which is right, because no grant can be opened while it is a member.
 */
export const GRANTS_MIGRATION = `
ALTER TABLE ledger.accounts
  ADD COLUMN grant_of text COLLATE "C",
  ADD COLUMN grant_expires_at timestamptz,
  ADD COLUMN grant_priority integer;
COMMENT ON COLUMN ledger.accounts.grant_of IS 'The name of the owner if the account is a grant, and otherwise null.';
COMMENT ON COLUMN ledger.accounts.grant_expires_at IS 'From this time on, sends from the owner leave the grant out. Null: never.';
COMMENT ON COLUMN ledger.accounts.grant_priority IS 'Grants are spent in the order of grant_priority, grant_expires_at and handle.';
CREATE INDEX accounts_grant_of ON ledger.accounts (grant_of) WHERE grant_of IS NOT NULL;

CREATE OR REPLACE VIEW ledger.account_balances AS
SELECT a.name AS account,
       a.ledger,
       b.posted,
       b.posted - b.debits_pending - a.min_balance AS available,
       b.debits_posted,
       b.credits_posted,
       b.debits_pending,
       b.credits_pending,
       a.min_balance,
       a.max_balance,
       a.closed,
       b.version,
       b.as_of_offset,
       a.handle,
       a.labels,
       coalesce((SELECT s.frozen FROM ledger.account_controls s
                  WHERE s.account = a.handle AND s.frozen IS NOT NULL ORDER BY s.log_offset DESC LIMIT 1), 'none') AS frozen,
       nullif((SELECT s.spending_limits FROM ledger.account_controls s
                WHERE s.account = a.handle AND s.spending_limits IS NOT NULL ORDER BY s.log_offset DESC LIMIT 1), 'null') AS spending_limits,
       a.grant_of,
       a.grant_expires_at,
       a.grant_priority
  FROM ledger.accounts a
  JOIN ledger.balances b ON b.account = a.handle;
`;
