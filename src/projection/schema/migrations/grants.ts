/**
 * The terms of grants. They have a table and a view of their own, because a new column of `accounts` would stop every
 * subscriber of that table, and one of `account_balances` would change the result of `SELECT *`. An older node writes no
 * rows here, which is right, because no grant can be opened while it is a member.
 *
 * An older node that restores an earlier backup leaves the rows here, and then uses their handles for other accounts.
 * A row therefore belongs to an account only if the time of opening matches too.
 */
export const GRANTS_MIGRATION = `
CREATE TABLE ledger.grant_terms (
  account bigint NOT NULL,
  opened_at timestamptz NOT NULL,
  grant_of text COLLATE "C" NOT NULL,
  grant_expires_at timestamptz,
  grant_priority integer NOT NULL,
  PRIMARY KEY (account, opened_at)
);
COMMENT ON TABLE ledger.grant_terms IS 'The terms of each grant. Join it to accounts by both the handle and opened_at.';
COMMENT ON COLUMN ledger.grant_terms.grant_of IS 'The name of the owner.';
COMMENT ON COLUMN ledger.grant_terms.grant_expires_at IS 'From this time on, sends from the owner leave the grant out. Null: never.';
COMMENT ON COLUMN ledger.grant_terms.grant_priority IS 'Grants are spent in the order of grant_priority, grant_expires_at and handle.';
CREATE INDEX grant_terms_owner ON ledger.grant_terms (grant_of);

CREATE VIEW ledger.grant_balances AS
SELECT a.name AS account,
       a.ledger,
       g.grant_of,
       g.grant_expires_at,
       g.grant_priority,
       b.posted,
       b.posted - b.debits_pending - a.min_balance AS available,
       a.closed,
       a.handle,
       a.labels
  FROM ledger.grant_terms g
  JOIN ledger.accounts a ON a.handle = g.account AND a.opened_at = g.opened_at
  JOIN ledger.balances b ON b.account = a.handle;
COMMENT ON VIEW ledger.grant_balances IS 'Each grant with its terms and its balance.';
`;

/** Adds the terms as `g` to a query of `ledger.accounts a`. They are null for an account that is no grant. */
export const JOIN_GRANT_TERMS_SQL =
  'LEFT JOIN ledger.grant_terms g ON g.account = a.handle AND g.opened_at = a.opened_at';
