/** Schema migration 21: an index of `LEDGER/NAME`, which is how a policy names accounts. */

export const ACCOUNT_PATH_SQL = `(ledger || '/' || name)`;

export const ACCOUNT_PATHS_MIGRATION = `CREATE INDEX accounts_path ON ledger.accounts (${ACCOUNT_PATH_SQL});`;
