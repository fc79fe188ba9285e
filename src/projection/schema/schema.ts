/**
 * The projection's schema, as numbered migrations. When a projector opens a database, it applies the migrations that
 * are missing. A released migration is never changed, so every change needs a new migration. current.sql shows the
 * result of all migrations.
 */
import { type Database } from '../database';
import { ACCOUNT_PATHS_MIGRATION } from './migrations/account-paths';
import { AMBIGUOUS_ZONES_MIGRATION } from './migrations/ambiguous-zones';
import { AMOUNT_BLOCKS_MIGRATION } from './migrations/amount-blocks';
import { CALLERS_MIGRATION } from './migrations/callers';
import { CONTROLS_MIGRATION } from './migrations/controls';
import {
  CROSS_TRANSFERS_MIGRATION,
  HIDDEN_CHANGES_MIGRATION,
  HIDDEN_SIDES_MIGRATION,
} from './migrations/cross-transfers';
import { DATED_TOTALS_BY_SIDE_MIGRATION } from './migrations/dated-totals-by-side';
import { EFFECTIVE_BALANCES_MIGRATION } from './migrations/effective-balances';
import { FIRST_EVENTS_VIEW_MIGRATION } from './migrations/first-events-view';
import { GRANTS_MIGRATION } from './migrations/grants';
import { KEPT_VIEWS_MIGRATION } from './migrations/kept-views';
import { TRANSFER_KIND_TABLES_SQL } from './migrations/transfer-kind-tables';
import { TRANSFER_KIND_VIEWS_SQL } from './migrations/transfer-kind-views';
import { TRANSFER_PARTS_MIGRATION } from './migrations/transfer-parts-tables';
import { VIEWS_SQL } from './migrations/views';
import { LABEL_SEARCH_PLAN_MIGRATION } from './migrations/label-search-plan';
import { LABELS_MIGRATION } from './migrations/labels';
import { LOCAL_TIMES_MIGRATION } from './migrations/local-times';
import { NAME_GROUPS_MIGRATION } from './migrations/name-groups';
import { OFFSETS_AS_TEXT_MIGRATION } from './migrations/offsets-as-text';
import { PART_LIST_MIGRATION } from './migrations/part-list';
import { REFUSED_PARTIES_MIGRATION } from './migrations/refused-parties';
import { RETIRED_HISTORY_MIGRATION } from './migrations/retired-history';
import { SHIFTED_RECORDS_MIGRATION } from './migrations/shifted-records';
import { STATEMENTS_MIGRATION } from './migrations/statements';
import { WAITING_READERS_MIGRATION } from './migrations/waiting-readers';
import { WAITS_IN_TRANSACTIONS_MIGRATION } from './migrations/waits-in-transactions';
import { WAITS_ON_REPLICAS_MIGRATION } from './migrations/waits-on-replicas';
import { EFFECTIVE_DEFAULT_MIGRATION } from './migrations/effective-default';
import { TIME_ZONES_MIGRATION } from './migrations/time-zones';

interface SchemaStep {
  readonly name: string;
  readonly sql: string;
}

/** Creates the schema and its migrations table. It is idempotent. */
export const BOOTSTRAP_SQL = `
CREATE SCHEMA IF NOT EXISTS ledger;
CREATE TABLE IF NOT EXISTS ledger.migrations (
  version integer PRIMARY KEY,
  name text NOT NULL,
  applied_at timestamptz NOT NULL DEFAULT now()
);
`;

const TABLES_SQL = `
CREATE TABLE ledger.checkpoint (
  partition integer PRIMARY KEY,
  cluster_id text NOT NULL,
  raft_index bigint NOT NULL,
  log_offset bigint NOT NULL,
  batch_hash bytea NOT NULL,
  batch_time timestamptz,
  epoch bigint NOT NULL,
  projector text NOT NULL,
  updated_at timestamptz NOT NULL DEFAULT now()
) WITH (fillfactor = 10);
COMMENT ON TABLE ledger.checkpoint IS 'The progress of the projection. It is updated in the same transaction as the rows.';
COMMENT ON COLUMN ledger.checkpoint.raft_index IS 'The last batch that the rows reflect; 0: none.';
COMMENT ON COLUMN ledger.checkpoint.log_offset IS 'The last record that the rows reflect; -1: none.';
COMMENT ON COLUMN ledger.checkpoint.batch_hash IS 'The SHA-256 of that batch. The next batch must refer to it.';
COMMENT ON COLUMN ledger.checkpoint.epoch IS 'Incremented by each new projector. A projector with an older epoch cannot write.';

CREATE TABLE ledger.ledgers (
  code text COLLATE "C" PRIMARY KEY,
  number integer NOT NULL UNIQUE,
  scale integer NOT NULL,
  auto_open boolean NOT NULL,
  rounding text NOT NULL,
  default_min_balance numeric,
  default_max_balance numeric,
  created_at timestamptz NOT NULL,
  created_offset bigint NOT NULL
);
COMMENT ON COLUMN ledger.ledgers.default_min_balance IS 'Null: no limit.';
COMMENT ON COLUMN ledger.ledgers.created_offset IS 'The offset of the record that created the ledger; -1 if the system created it.';

CREATE TABLE ledger.accounts (
  handle bigint PRIMARY KEY,
  name text COLLATE "C" NOT NULL UNIQUE,
  ledger text COLLATE "C" NOT NULL REFERENCES ledger.ledgers (code),
  min_balance numeric,
  max_balance numeric,
  closed boolean NOT NULL,
  user_data numeric(20, 0) NOT NULL,
  metadata bytea NOT NULL,
  opened_at timestamptz NOT NULL,
  opened_offset bigint NOT NULL
);
COMMENT ON COLUMN ledger.accounts.min_balance IS 'Null: no limit.';

-- Free space in each page lets an update stay in that page, so that no index has to change.
CREATE TABLE ledger.balances (
  account bigint PRIMARY KEY REFERENCES ledger.accounts (handle),
  debits_posted numeric NOT NULL,
  credits_posted numeric NOT NULL,
  debits_pending numeric NOT NULL,
  credits_pending numeric NOT NULL,
  posted numeric NOT NULL GENERATED ALWAYS AS (credits_posted - debits_posted) STORED,
  version bigint NOT NULL,
  as_of_offset bigint NOT NULL
) WITH (fillfactor = 60, autovacuum_vacuum_scale_factor = 0.05);
COMMENT ON COLUMN ledger.balances.as_of_offset IS 'The last record that changed the balance; -1 if there is none.';

-- There are no foreign keys to accounts. They would cost two lookups for each of millions of rows, and the projector
-- has already checked the accounts.
CREATE TABLE ledger.transfers (
  log_offset bigint NOT NULL,
  debit_account bigint,
  credit_account bigint,
  time timestamptz NOT NULL,
  code bigint NOT NULL,
  partition integer NOT NULL,
  spends_id boolean NOT NULL,
  id text COLLATE "C" NOT NULL,
  ledger text COLLATE "C",
  amount numeric,
  amount_moved numeric NOT NULL,
  result text COLLATE "C" NOT NULL,
  user_data numeric(20, 0) NOT NULL,
  metadata bytea,
  unknown_debit text,
  unknown_credit text,
  unscaled_amount numeric,
  PRIMARY KEY (partition, log_offset)
);
COMMENT ON COLUMN ledger.transfers.spends_id IS 'True if every retry of the id returns this row: the transfer succeeded or was permanently refused.';
COMMENT ON COLUMN ledger.transfers.amount IS 'The requested amount. Null if its scale is unknown (see unscaled_amount) or it has more than 128 digits.';
COMMENT ON COLUMN ledger.transfers.unknown_debit IS 'The debit account as given in a refused command, if that account does not exist.';
-- Only one row may spend an id. Other rows with that id differ by offset. A lookup by id finds all of them.
CREATE UNIQUE INDEX transfers_id ON ledger.transfers
  (id, partition, (CASE WHEN spends_id THEN -1 ELSE log_offset END));
CREATE INDEX transfers_debit ON ledger.transfers (debit_account, log_offset);
CREATE INDEX transfers_credit ON ledger.transfers (credit_account, log_offset);
CREATE INDEX transfers_time ON ledger.transfers USING brin (time);

CREATE TABLE ledger.malformed_records (
  partition integer NOT NULL,
  log_offset bigint NOT NULL,
  time timestamptz NOT NULL,
  bytes bytea NOT NULL,
  PRIMARY KEY (partition, log_offset)
);
COMMENT ON TABLE ledger.malformed_records IS 'Ledger records that could not be decoded. They had no effect.';
`;

/**
 * An index by effective time. Like the two per-account indexes, this index covers only transfers with an explicit
 * effective time, so that other transfers cost nothing.
 */
const EFFECTIVE_INDEX_MIGRATION = `
CREATE INDEX transfers_effective ON ledger.transfers (effective_time, log_offset) WHERE effective_time IS NOT NULL;
`;

/**
 * Makes 0 the default of `user_data`. This is the most common value, and it then need not be sent for each row; see
 * table-rows.ts.
 */
const USER_DATA_DEFAULT_MIGRATION = `
ALTER TABLE ledger.transfers ALTER COLUMN user_data SET DEFAULT 0;
`;

const CHARTS_MIGRATION = `
CREATE TABLE ledger.charts (
  log_offset bigint PRIMARY KEY,
  ledger text COLLATE "C" NOT NULL,
  command bytea NOT NULL
);
COMMENT ON TABLE ledger.charts IS 'Each chart of accounts as a ledger.v1.SetChart. The projector needs the limits of new accounts from it.';
`;

/**
 * Matches every CREATE TABLE except the statement for the partitioned table. That table stores no rows and cannot be
 * UNLOGGED.
 */
const CREATE_TABLE_PATTERN = /CREATE TABLE(?! ledger\.transfers \(LIKE)/g;

export function withUnloggedTables(sql: string): string {
  return sql.replaceAll(CREATE_TABLE_PATTERN, 'CREATE UNLOGGED TABLE');
}

export function schemaSteps(persistence: Database['persistence']): readonly SchemaStep[] {
  const steps = [
    { name: 'tables', sql: TABLES_SQL },
    { name: 'views', sql: VIEWS_SQL },
    { name: 'tables for transfers of every kind', sql: TRANSFER_KIND_TABLES_SQL },
    { name: 'views for transfers of every kind', sql: TRANSFER_KIND_VIEWS_SQL },
    { name: 'balances as of an effective time', sql: EFFECTIVE_BALANCES_MIGRATION },
    { name: 'an index for lists by effective time', sql: EFFECTIVE_INDEX_MIGRATION },
    { name: 'transfers in parts', sql: TRANSFER_PARTS_MIGRATION },
    { name: 'debits and credits as of an effective time', sql: DATED_TOTALS_BY_SIDE_MIGRATION },
    { name: 'no user data by default', sql: USER_DATA_DEFAULT_MIGRATION },
    { name: 'who wrote which records', sql: CALLERS_MIGRATION },
    { name: 'transfers between partitions, and tokens of several', sql: CROSS_TRANSFERS_MIGRATION },
    { name: 'labels', sql: LABELS_MIGRATION },
    { name: 'charts of accounts', sql: CHARTS_MIGRATION },
    { name: 'totals of name groups', sql: NAME_GROUPS_MIGRATION },
    { name: 'versions without temporary holds', sql: HIDDEN_CHANGES_MIGRATION },
    { name: 'balances without temporary holds', sql: HIDDEN_SIDES_MIGRATION },
    { name: 'one time for a request in all partitions', sql: SHIFTED_RECORDS_MIGRATION },
    { name: 'an index of amounts and ledgers', sql: AMOUNT_BLOCKS_MIGRATION },
    { name: 'forced transfers, freezes and spending limits', sql: CONTROLS_MIGRATION },
    { name: 'a view of events', sql: FIRST_EVENTS_VIEW_MIGRATION },
    { name: 'an index of the accounts of a policy', sql: ACCOUNT_PATHS_MIGRATION },
    { name: 'the accounts of refused requests', sql: REFUSED_PARTIES_MIGRATION },
    { name: 'one plan for all searches by label', sql: LABEL_SEARCH_PLAN_MIGRATION },
    { name: 'amounts of refused requests, and daily balances', sql: STATEMENTS_MIGRATION },
    { name: 'waiting for a write inside a transaction', sql: WAITS_IN_TRANSACTIONS_MIGRATION },
    { name: 'a lock that shows waiting readers', sql: WAITING_READERS_MIGRATION },
    { name: 'waiting for an offset that is given as text', sql: OFFSETS_AS_TEXT_MIGRATION },
    { name: 'waiting on a read replica', sql: WAITS_ON_REPLICAS_MIGRATION },
    { name: 'local times', sql: LOCAL_TIMES_MIGRATION },
    { name: 'the terms of grants', sql: GRANTS_MIGRATION },
    { name: 'no ambiguous time zones', sql: AMBIGUOUS_ZONES_MIGRATION },
    { name: 'a list of the parts', sql: PART_LIST_MIGRATION },
    { name: 'retired history', sql: RETIRED_HISTORY_MIGRATION },
    { name: 'views of the kept history', sql: KEPT_VIEWS_MIGRATION },
    { name: 'time zones of ledgers', sql: TIME_ZONES_MIGRATION },
    { name: 'effective time by default', sql: EFFECTIVE_DEFAULT_MIGRATION },
  ];
  if (persistence === 'LOGGED') return steps;
  return steps.map(({ name, sql }) => ({ name, sql: withUnloggedTables(sql) }));
}

/** The number of the last migration. */
export const SCHEMA_VERSION = schemaSteps('LOGGED').length;
