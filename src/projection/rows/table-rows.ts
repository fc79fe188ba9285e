import { CopyRows } from './copy-rows';
import { RowsWithoutHolds } from './rows-without-holds';
import { TRANSFER_ATTRIBUTES } from '../../ledger/commands/transfer-attributes';

/** New rows of one table. */
export interface TableRows {
  readonly table: string;
  readonly columns: readonly string[];
  readonly rows: CopyRows;
}

/** New rows of `ledger.transfers`. */
export interface TransferTableRows extends TableRows {
  /** True if the rows are at or past the boundary of {@link NewRows}, where no table part exists yet. */
  readonly isPastBoundary: boolean;
}

export const TRANSFERS_TABLE = 'ledger.transfers';

/**
 * The columns written for a typical transfer; all other columns keep their defaults. If a transfer has user data, the
 * user data column goes between this list and the next list.
 */
const COLUMNS_WITHOUT_HOLDS = [
  'partition',
  'log_offset',
  'time',
  'id',
  'debit_account',
  'credit_account',
  'ledger',
  'amount',
  'amount_moved',
  'code',
] as const;
const TOTALS_WITHOUT_HOLDS = ['payer_debits', 'payer_credits', 'payee_debits', 'payee_credits'] as const;

export const COLUMNS = {
  ledgers: [
    'code',
    'number',
    'scale',
    'auto_open',
    'rounding',
    'default_min_balance',
    'default_max_balance',
    'created_at',
    'created_offset',
  ],
  accounts: [
    'handle',
    'name',
    'ledger',
    'min_balance',
    'max_balance',
    'closed',
    'user_data',
    'metadata',
    'opened_at',
    'opened_offset',
    'imported_time',
    'labels',
  ],
  grant_terms: ['account', 'opened_at', 'grant_of', 'grant_expires_at', 'grant_priority'],
  balances: [
    'account',
    'debits_posted',
    'credits_posted',
    'debits_pending',
    'credits_pending',
    'version',
    'as_of_offset',
    'name_group',
    'first_effective',
  ],
  name_groups: ['number', 'ledger', 'pattern'],
  transfers: [
    'partition',
    'log_offset',
    'time',
    'id',
    'kind',
    'result',
    'spends_id',
    'debit_account',
    'credit_account',
    'ledger',
    'amount',
    'amount_moved',
    'code',
    'user_data',
    'payer_debits',
    'payer_credits',
    'payer_debits_pending',
    'payer_credits_pending',
    'payee_debits',
    'payee_credits',
    'payee_debits_pending',
    'payee_credits_pending',
    'balancing',
    'unknown_debit',
    'unknown_credit',
    'unscaled_amount',
    'amount_held',
    'amount_released',
    'hold',
    'expires_at',
    'metadata',
    ...TRANSFER_ATTRIBUTES.map(({ name }) => name),
    'refers_to',
    'group_id',
    'group_index',
    'group_size',
    'force',
    'labels',
  ],
  withoutHolds: [...COLUMNS_WITHOUT_HOLDS, ...TOTALS_WITHOUT_HOLDS],
  withoutHoldsWithUserData: [...COLUMNS_WITHOUT_HOLDS, 'user_data', ...TOTALS_WITHOUT_HOLDS],
  holds: [
    'partition',
    'number',
    'log_offset',
    'debit_account',
    'credit_account',
    'amount',
    'expires_at',
    'status',
    'ended_offset',
  ],
  account_changes: [
    'partition',
    'log_offset',
    'time',
    'result',
    'account',
    'unknown_account',
    'min_balance_before',
    'max_balance_before',
    'closed_before',
    'min_balance',
    'max_balance',
    'closed',
  ],
  refused_parties: ['account', 'log_offset'],
  account_controls: ['log_offset', 'account', 'frozen', 'spending_limits'],
  batches: ['partition', 'last_offset', 'first_offset', 'time'],
  shifted_records: ['partition', 'last_offset', 'first_offset', 'time', 'batch_time'],
  rounds: ['log_offset', 'time', 'positions'],
  callers: ['partition', 'last_offset', 'first_offset', 'subject'],
  charts: ['log_offset', 'ledger', 'command'],
  time_zones: ['log_offset', 'ledger', 'time_zone', 'since'],
  malformed_records: ['partition', 'log_offset', 'time', 'bytes'],
  crossings: [
    'partition',
    'side',
    'payer_partition',
    'start_offset',
    'payee_partition',
    'id',
    'debit_account',
    'credit_account',
    'ledger',
    'amount',
    'subject',
    'status',
    'result',
    'began_at',
    'ended_at',
    'ended_offset',
    'command',
    'hidden_changes',
    'is_hidden',
    'new_min_balance',
    'new_max_balance',
  ],
} as const;

type TableName = keyof typeof COLUMNS;

/** The new transfer rows on one side of the boundary. */
class NewTransfers {
  readonly general = rowsOf('transfers');
  /** Successful plain transfers between accounts that have nothing on hold. */
  readonly withoutHolds = new RowsWithoutHolds(false);
  /**
   * Like `withoutHolds`, but with user data. Postgres checks `numeric(20, 0)` slowly, so rows whose user data is zero
   * omit the column and get its default value.
   */
  readonly withoutHoldsWithUserData = new RowsWithoutHolds(true);

  get count(): number {
    return this.general.count + this.withoutHolds.count + this.withoutHoldsWithUserData.count;
  }

  tables(isPastBoundary: boolean): readonly TransferTableRows[] {
    const { general, withoutHolds, withoutHoldsWithUserData } = this;
    const kinds = [
      tableOf('withoutHolds', withoutHolds),
      tableOf('withoutHoldsWithUserData', withoutHoldsWithUserData),
      tableOf('transfers', general),
    ];
    return kinds.map((kind) => ({ ...kind, table: TRANSFERS_TABLE, isPastBoundary }));
  }
}

/** The new rows of a change set. The tables are copied in this order, so that foreign keys are satisfied. */
export class NewRows {
  readonly ledgers = rowsOf('ledgers');
  readonly accounts = rowsOf('accounts');
  readonly grantTerms = rowsOf('grant_terms');
  readonly balances = rowsOf('balances');
  readonly nameGroups = rowsOf('name_groups');
  readonly transfers = new NewTransfers();
  readonly transfersPastBoundary = new NewTransfers();
  readonly holds = rowsOf('holds');
  readonly changes = rowsOf('account_changes');
  readonly controls = rowsOf('account_controls');
  readonly refusedParties = rowsOf('refused_parties');
  readonly batches = rowsOf('batches');
  readonly shifted = rowsOf('shifted_records');
  readonly rounds = rowsOf('rounds');
  readonly callers = rowsOf('callers');
  readonly charts = rowsOf('charts');
  readonly timeZones = rowsOf('time_zones');
  readonly malformed = rowsOf('malformed_records');
  readonly crossings = rowsOf('crossings');

  /**
   * @param boundary the first offset that no part of `ledger.transfers` covers. Transfers at or after this offset are
   *   collected separately
   */
  constructor(readonly boundary: number) {}

  /** Returns the row buffers for a transfer at this offset. */
  transfersAt(offset: number): NewTransfers {
    return offset < this.boundary ? this.transfers : this.transfersPastBoundary;
  }

  tables(): readonly (TableRows | TransferTableRows)[] {
    return [
      tableOf('ledgers', this.ledgers),
      tableOf('accounts', this.accounts),
      tableOf('grant_terms', this.grantTerms),
      tableOf('balances', this.balances),
      tableOf('name_groups', this.nameGroups),
      ...this.transfers.tables(false),
      ...this.transfersPastBoundary.tables(true),
      tableOf('holds', this.holds),
      tableOf('account_changes', this.changes),
      tableOf('account_controls', this.controls),
      tableOf('refused_parties', this.refusedParties),
      tableOf('batches', this.batches),
      tableOf('shifted_records', this.shifted),
      tableOf('rounds', this.rounds),
      tableOf('callers', this.callers),
      tableOf('charts', this.charts),
      tableOf('time_zones', this.timeZones),
      tableOf('malformed_records', this.malformed),
      tableOf('crossings', this.crossings),
    ];
  }
}

function rowsOf(table: TableName): CopyRows {
  return new CopyRows(COLUMNS[table].length);
}

function tableOf(table: TableName, rows: CopyRows): TableRows {
  return { table: `ledger.${table}`, columns: COLUMNS[table], rows };
}
