/**
 * Arguments and results of `client.accounting`. Amounts are decimals, and times are microseconds since the Unix epoch.
 */
import { type CloseCause } from '../../proto/close-causes';
import { type ErrorReason, type ResultName } from '../names';
import { type AccountType } from '../../ledger/accounting/chart';
import { type SignedSeal } from '../../proof/balance-proof';
import {
  type BalanceView,
  type CallOptions,
  type Labels,
  type ListTransfersOptions,
  type ReadPosition,
  type StatementEntry,
  type TransferView,
  type PointInTime,
  type ReadOptions,
  type TimeBasis,
  type SpendingLimit,
  type Time,
} from '../types';

export type { AccountType };

export interface LedgerInfo {
  readonly code: string;
  readonly scale: number;
  readonly autoOpen: boolean;
  readonly rounding: 'reject' | 'half_up';
  /** The default balance limits of the ledger's accounts. Each is null if there is no such limit. */
  readonly defaultMinBalance: string | null;
  readonly defaultMaxBalance: string | null;
  /** The end of the last closed period. Undefined if no period is closed. */
  readonly closedBefore: number | undefined;
  /** The zone of all days that are given without one. It is `UTC` until one is set. */
  readonly timeZone: string;
}

/** An entry of a chart. Omitted fields take their values from the ledger's own settings. */
export interface ChartEntryInput {
  /** An account name in which `*` stands for one segment between colons, such as `sellers:*:payable`. */
  readonly pattern: string;
  readonly type: AccountType;
  /**
   * Whether a matching account is opened automatically when a transfer first uses it. The transfer must name the
   * ledger.
   */
  readonly autoOpen?: boolean;
  /**
   * The default balance limits for accounts that match the pattern. They apply if an account is opened without limits
   * of its own. Null means no limit.
   */
  readonly minBalance?: string | null;
  readonly maxBalance?: string | null;
  /** For all matching accounts without spending limits of their own, including those that are already open. */
  readonly spendingLimits?: readonly SpendingLimit[];
  /** Only an administrator can give these accounts other limits, or change the chart. */
  readonly locked?: boolean;
}

export interface ChartInput {
  /** Whether a new name that matches no pattern is refused with `account_not_in_chart`. By default, it stays as it is. */
  readonly strict?: boolean;
  /** The chart's entries, at most 500. If several entries match an account, the first applies. */
  readonly accounts: readonly ChartEntryInput[];
  /** Allows the chart to drop spending limits, and an entry to hide the limits or the lock of a later one. */
  readonly replaceLimits?: boolean;
}

export interface ChartView {
  readonly strict: boolean;
  readonly accounts: readonly (ChartEntryInput & Required<Omit<ChartEntryInput, 'spendingLimits' | 'locked'>>)[];
}

export interface ChartOptions extends ReadOptions {
  /** Asks only for the entry that applies to this account. Permission to read the account is then enough. */
  readonly account?: string;
}

export interface TotalsOptions extends ReadOptions {
  /** Sums the account that the pattern names, and the accounts below it; at most 1,000. */
  readonly subaccounts?: boolean;
  /** Requests the totals at a point in the past, like the `at` option of `balance`. */
  readonly at?: PointInTime;
  /** Like `at`, but exclusive. */
  readonly before?: PointInTime;
  /** The zone of a date, or of a time without an offset, such as `America/New_York`. Default: the ledger's. */
  readonly timeZone?: string;
}

type StatementFilter = 'labels' | 'by' | 'newestFirst' | 'timeZone' | `${'from' | 'to'}${'Offset' | 'Time'}`;

export interface StatementOptions
  extends
    ReadOptions,
    Pick<ListTransfersOptions, StatementFilter | 'subaccounts' | 'ledger' | 'pageSize' | 'pageToken'> {
  /** Whether each row is a transfer or a whole transaction, which a page never splits. Default: `transfer`. */
  readonly group?: 'transfer' | 'transaction';
}

/** The net effect of a transfer or a transaction on an account. */
export interface StatementRow extends StatementEntry {
  /** The id of the transfer, or of the transaction if the row stands for one. Empty for the expiry of a hold. */
  readonly id: string;
  /** The transaction that the row belongs to, or an empty string. */
  readonly transaction: string;
  readonly kind: TransferView['kind'] | 'reversal';
  readonly labels: Labels;
  /** Whom the account paid, or was paid by. A grouped statement has only the accounts that the caller may read. */
  readonly otherAccounts: readonly string[];
  readonly force: boolean;
  /** The remaining fields are those of the row's first transfer. */
  readonly offset: number;
  readonly timestamp: number;
  /** Equal to `timestamp` if the transfer has no effective time of its own. */
  readonly effectiveTime: number;
  readonly code: number;
  readonly userData: bigint;
  readonly metadata: Buffer;
}

export interface StatementPage {
  readonly rows: readonly StatementRow[];
  /** Empty on the last page. A page may be short or even empty although more pages follow. */
  readonly nextPageToken: string;
  readonly position: ReadPosition;
  /** The balances before and after the whole range. Undefined if there is a filter by labels. */
  readonly opening: BalanceView | undefined;
  readonly closing: BalanceView | undefined;
  /** With `subaccounts`: the number of accounts that are covered. */
  readonly accounts?: number;
  /** Set if the pages end at this time because older history is retired. The page after them fails. */
  readonly retiredBefore?: number;
}

/** The accounts of a ledger whose names match a pattern, such as `sellers:*:payable`. */
export interface AccountPattern {
  readonly ledger: string;
  readonly pattern: string;
}

export interface DailyBalanceOptions extends ReadOptions {
  /** The first day, such as `2024-05-01`. */
  readonly from: string;
  /** The day after the last one. By default, the last day is today. */
  readonly to?: string;
  /** The zone whose midnight ends each day, such as `Europe/Paris` or `+02:00`. Default: the ledger's. */
  readonly timeZone?: string;
  /** Which time of a transfer counts. Default: `effective`. */
  readonly by?: TimeBasis;
  /** Maximum number of days per page, from 1 to 1,000. Default: 100. */
  readonly pageSize?: number;
  readonly pageToken?: string;
}

/** The totals at the end of a day. */
export interface DailyBalance extends Omit<Totals, 'accounts'> {
  readonly day: string;
}

export interface DailyBalancePage {
  readonly ledger: string;
  readonly days: readonly DailyBalance[];
  /** Empty on the last page. A page may be short although more pages follow. */
  readonly nextPageToken: string;
  readonly position: ReadPosition;
}

export interface Totals {
  /** The number of matching accounts. */
  readonly accounts: number;
  readonly debitsPosted: string;
  readonly creditsPosted: string;
  /** Credits minus debits. */
  readonly posted: string;
  /** The amounts on hold. These and `available` are absent from the totals of a point in the past. */
  readonly debitsPending?: string;
  readonly creditsPending?: string;
  /** `posted` less `debitsPending`. It includes no overdrafts. */
  readonly available?: string;
}

export interface ReportOptions extends ReadOptions {
  /** The time range: `from` is inclusive and `to` exclusive. A balance sheet takes no `from`. */
  readonly from?: Time;
  readonly to?: Time;
  /** Which time of a transfer the range refers to. Default: `effective`. */
  readonly by?: TimeBasis;
  /**
   * Accounts are grouped into one row if the first `depth` segments of their names are equal. Default: a row for each
   * account.
   */
  readonly depth?: number;
  /** Only accounts whose names begin with this text. */
  readonly prefix?: string;
  /** Gives the report although these causes make its profit wrong. Otherwise they fail it with `BOOKS_INCOMPLETE`. */
  readonly accept?: readonly CloseCause[];
  /** The zone of `from`, `to` and the fiscal year, such as `Europe/Paris` or `+02:00`. Default: the ledger's. */
  readonly timeZone?: string;
  /**
   * Converts other ledgers to the currency of the report's ledger. Each value is what one unit of that ledger is worth,
   * as in `{ JPY: '0.0061' }`. A ledger with postings but no rate is refused with RATE_MISSING.
   */
  readonly rates?: Readonly<Record<string, string>>;
  /** The ledgers that a report with `rates` covers. Default: all that the caller may read. */
  readonly ledgers?: readonly string[];
}

export interface SumsOptions extends Omit<ReportOptions, 'depth' | 'prefix' | 'accept'> {
  /** Up to three keys of labels, and `day` or `month`. Write `label.day` for a label that has the key `day`. */
  readonly sumBy: readonly string[];
  /** Only transfers that have all these labels count. */
  readonly labels?: Readonly<Record<string, string>>;
  /** If true, the pattern is the name of an account, and the accounts below it count too. */
  readonly subaccounts?: boolean;
}

export interface Sum {
  /** The number of transfers. */
  readonly count: number;
  readonly debits: string;
  readonly credits: string;
  /** Credits minus debits. */
  readonly change: string;
}

export interface Sums extends Pick<Report, 'conversion'> {
  readonly ledger: string;
  /** All groups. `values` follows the order of `sumBy`, and has null for the transfers without that label. */
  readonly rows: readonly (Sum & { readonly values: readonly (string | null)[] })[];
  /** With `rates`: what the rounded rows lack of the total. */
  readonly rounding?: Sum;
  readonly total: Sum;
}

export interface BalanceSheetOptions extends Omit<ReportOptions, 'from'> {
  /** The month and day on which the fiscal year begins. Default: `01-01`. */
  readonly fiscalYearStart?: string;
}

export interface TrialBalanceCsvOptions extends ReportOptions, BalanceSheetOptions {
  /** Adds each account's description and current labels. */
  readonly details?: boolean;
}

export interface ReportRow {
  readonly name: string;
  /** The type of the row's accounts. Null if they have no type, or different types. */
  readonly type: AccountType | null;
  readonly accounts: number;
  /**
   * The opening balance, as credits minus debits (like `closing`). The opening balances of a whole ledger sum to zero.
   */
  readonly opening: string;
  readonly debits: string;
  readonly credits: string;
  readonly closing: string;
  /**
   * The closing balance. In an income statement, this is the change within the range instead. The amount is positive if
   * it is on the normal side for the account type, such as the debit side for assets.
   */
  readonly amount: string;
}

export interface Report {
  /** With `rates`, a last row `rounding` of 0 accounts has what the rounded rows lack. */
  readonly rows: readonly ReportRow[];
  /** One row for each type that occurs in `rows`. */
  readonly types: readonly ReportRow[];
  readonly total: ReportRow;
  /** Income minus expenses within the range. In a balance sheet, it covers everything up to the end of the range. */
  readonly netIncome: string;
  /** Whether the whole range lies in closed periods. */
  readonly closed: boolean;
  /**
   * How many accounts with postings match no entry of the chart, and the first 100 names, shortened to `depth`. Older
   * servers return neither this field nor `earnings`.
   */
  readonly uncovered?: { readonly accounts: number; readonly names: readonly string[] };
  /** In a report with a fiscal year, the net income from before that year and from within it. */
  readonly earnings?: { readonly yearStart: number; readonly retained: string; readonly currentYear: string };
  /** In a report with `rates`, the rate of each ledger that it covers, ordered by code. */
  readonly conversion?: {
    readonly base: string;
    readonly rates: readonly { readonly ledger: string; readonly rate: string }[];
  };
}

export interface CloseOptions extends CallOptions {
  /** The zone of a date, or of a time without an offset, such as `America/New_York`. Default: the ledger's. */
  readonly timeZone?: string;
  /** Closes the period although these causes would make its profit wrong. `previewClose` counts them in any case. */
  readonly accept?: readonly CloseCause[];
}

/** What a close would seal. */
export interface ClosePreview {
  readonly alreadyClosed: boolean;
  /** The number of accounts with postings, and how many of them the chart does not cover. */
  readonly accounts: number;
  readonly uncoveredAccounts: number;
  readonly totals: ClosedPeriod['totals'];
  /** How many grants have expired by then and still need `ledger sweep`, up to 100,000. Omitted if there are none. */
  readonly unsweptGrants?: number;
  /** How many entries of the period empty the income accounts into equity. Omitted if there are none. */
  readonly closingEntries?: number;
  /** 1 if the end divides a day that was given in another time zone. Omitted otherwise. */
  readonly dividedDay?: number;
}

export interface ClosedPeriod {
  readonly before: number;
  readonly closedAt: number;
  /** The signed seal of the closing balances. Undefined until a node with a projection has sealed the period. */
  readonly seal: SignedSeal | undefined;
  /**
   * Credits minus debits for each account type. The list is empty if the period has no seal yet, or if the caller may
   * not read the whole ledger.
   */
  readonly totals: readonly { readonly type: AccountType | null; readonly closing: string }[];
  /** The salt that is needed to recompute the seal's `totalsHash` from the totals. */
  readonly totalsSalt: Buffer;
}

export interface BalanceProofOptions extends CallOptions {
  /** The end of a closed period. Default: the newest one. */
  readonly before?: Time;
  /** The zone of a date, or of a time without an offset, such as `America/New_York`. Default: the ledger's. */
  readonly timeZone?: string;
}

/** Options of `ledger import`, keyed by flag name, such as `{ dates: 'dmy', map: { amount: 'Betrag' } }`. */
export type FileOptions = Readonly<Record<string, unknown>>;

/**
 * Options of `reconcile`. The timeout applies only to finding a working server. The reconciliation itself runs under
 * the server's time limit.
 */
export interface ReconcileOptions extends CallOptions {
  /** The maximum number of days between a statement line and a transfer that are matched by amount. Default: 3. */
  readonly days?: number;
  /** The side of the account on which incoming money is booked. Default: the side that matches more statement lines. */
  readonly moneyIn?: 'debit' | 'credit';
  /** Whether to store the matches as labels. */
  readonly apply?: boolean;
  /** If a statement line has no matching transfer, the line is booked against this account. */
  readonly book?: string;
  /** The `key` of each line whose proposed match is stored. This option and the next three write without `apply`. */
  readonly confirm?: readonly string[];
  /** Matches to store. The transfers of a line must add up to it, unless it is an instalment of a single transfer. */
  readonly match?: readonly ManualMatch[];
  /** The lines whose matches are undone. Their transfers are no longer matched automatically. */
  readonly unmatch?: readonly string[];
  /** The lines to book against `book`, even if they are in doubt. */
  readonly bookLines?: readonly string[];
  /** The name of a built-in profile, or the content of a profile file. */
  readonly profile?: string | FileOptions;
  /** Options for reading the file. They override the profile. */
  readonly fileOptions?: FileOptions;
  readonly format?: 'csv' | 'ndjson';
  readonly sheet?: string;
  readonly deriveIds?: string;
}

export interface ManualMatch {
  /** The `key` of the line. */
  readonly line: string;
  readonly transfer: string;
}

export interface StatementLine {
  /** The line number in the file. */
  readonly line: number;
  /** The line number, followed by a position such as `.2` if that line of the file has several payments. */
  readonly key?: string;
  /** The day, such as 2026-11-30. */
  readonly date: string | null;
  readonly amount: string;
  readonly text: string;
}

/** The result of `reconcile`. Amounts are positive for money that the bank received. */
export interface Reconciliation {
  readonly account: string;
  readonly ledger: string;
  readonly moneyIn: 'debit' | 'credit';
  /** A line that matches several transfers has one row for each, with that transfer's amount. */
  readonly matched: readonly (StatementLine & {
    readonly transfer: string;
    readonly by: 'earlier' | 'reference' | 'amount';
  })[];
  readonly onlyAtBank: readonly (StatementLine & {
    readonly doubt: 'several_candidates' | 'amount_differs' | 'possible_match' | 'balances_agree' | null;
    /** The ids of up to 10 transfers or holds that could explain the line. */
    readonly candidates?: readonly string[];
  })[];
  readonly onlyInLedger: readonly { readonly transfer: string; readonly date: string; readonly amount: string }[];
  readonly balances: {
    /** The closing balance of the statement, if it has one. */
    readonly bank: string | null;
    /** The account's balance at the end of the statement's last day. */
    readonly ledger: string;
    readonly difference: string | null;
    readonly onlyAtBank: string;
    readonly onlyInLedger: string;
    /** The sum of the matched transfers that are dated after the statement. */
    readonly datedLater: string;
    /** The part of the difference that arose before the statement's first day. */
    readonly unexplained: string | null;
  };
  /** The figures of the usual printed form. */
  readonly report?: {
    readonly firstDay: string | null;
    readonly lastDay: string | null;
    readonly depositsInTransit: string;
    readonly paymentsInTransit: string;
    /** `bank` plus the items in transit. */
    readonly adjustedBank: string | null;
    /** `ledger` plus `onlyAtBank` and `datedLater`. */
    readonly adjustedLedger: string;
    /** The number of unmatched transfers before the statement. */
    readonly earlierUnmatched: number;
    /** Whether the search ended before the oldest transfer, so that there may be more. */
    readonly isEarlierPartial: boolean;
  };
  /** How many lines were labelled and booked. Null unless `apply` or a decision was given. */
  readonly applied: { readonly labelled: number; readonly booked: number } | null;
  /** The lines that could not be labelled or booked. The call resolves with any only with `refusals: 'return'`. */
  readonly refused: readonly {
    readonly line: number;
    readonly result: ResultName<Lowercase<ErrorReason>>;
    readonly message: string;
  }[];
}

export interface JournalOptions extends ReadOptions {
  /** The effective time at which the journal starts. Earlier transfers become opening balances. */
  readonly from?: Time;
  /** The effective time before which the journal ends. */
  readonly to?: Time;
  /** The month and day on which the fiscal year begins. Default: `01-01`, unless the range is one year. */
  readonly fiscalYearStart?: string;
  /** The zone of `from` and `to`, and in which entries are dated, such as `Europe/Paris` or `+02:00`. Default: the ledger's. */
  readonly timeZone?: string;
}
