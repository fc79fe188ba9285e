/** Arguments and results of `client.accounting`. Amounts are decimals, and times are microseconds since the Unix epoch. */
import { type AccountType } from '../../ledger/accounting/chart';
import { type SignedSeal } from '../../proof/balance-proof';
import { type CallOptions, type PointInTime, type ReadOptions, type TimeBasis } from '../types';

export type { AccountType };

export interface LedgerInfo {
  readonly code: string;
  readonly scale: number;
  readonly autoOpen: boolean;
  readonly rounding: 'reject' | 'half_up';
  /** Each is null if there is no such limit. */
  readonly defaultMinBalance: string | null;
  readonly defaultMaxBalance: string | null;
  /** Undefined if no period is closed. */
  readonly closedBefore: number | undefined;
}

/** What an entry leaves out is taken from the ledger's own settings. */
export interface ChartEntryInput {
  /** An account name in which `*` stands for one segment between colons, such as `sellers:*:payable`. */
  readonly pattern: string;
  readonly type: AccountType;
  /** Whether a transfer that names the ledger opens a matching account at its first use. */
  readonly autoOpen?: boolean;
  /** The limits of matching accounts that are opened without limits of their own. Null means no limit. */
  readonly minBalance?: string | null;
  readonly maxBalance?: string | null;
}

export interface ChartInput {
  /** Whether a new name that matches no pattern is refused with `account_not_in_chart`. Default: false. */
  readonly strict?: boolean;
  /** At most 500. The first matching entry applies. */
  readonly accounts: readonly ChartEntryInput[];
}

export interface ChartView {
  readonly strict: boolean;
  readonly accounts: readonly Required<ChartEntryInput>[];
}

export interface TotalsOptions extends ReadOptions {
  /** A point in the past, as for one balance. */
  readonly at?: PointInTime;
}

export interface Totals {
  /** The number of matching accounts. */
  readonly accounts: number;
  readonly debitsPosted: string;
  readonly creditsPosted: string;
  /** Credits minus debits. */
  readonly posted: string;
}

export interface ReportOptions extends ReadOptions {
  /** The start is inclusive and the end exclusive. A balance sheet takes no start. */
  readonly from?: number;
  readonly to?: number;
  /** Default: `effective`. */
  readonly by?: TimeBasis;
  /** Accounts whose names share this many segments form one row. Default: a row for each account. */
  readonly depth?: number;
  /** Only accounts whose names begin with this text. */
  readonly prefix?: string;
}

export interface ReportRow {
  readonly name: string;
  /** Null if the accounts have no type, or several. */
  readonly type: AccountType | null;
  readonly accounts: number;
  /** Opening and closing are credits minus debits, so each sums to zero over a whole ledger. */
  readonly opening: string;
  readonly debits: string;
  readonly credits: string;
  readonly closing: string;
  /** The closing balance, or the change in an income statement, on the normal side of the type. */
  readonly amount: string;
}

export interface Report {
  readonly rows: readonly ReportRow[];
  /** One row for each type that occurs in `rows`. */
  readonly types: readonly ReportRow[];
  readonly total: ReportRow;
  /** Income minus expenses: within the range, or up to its end in a balance sheet. */
  readonly netIncome: string;
  /** Whether the whole range lies in closed periods. */
  readonly closed: boolean;
}

export interface ClosedPeriod {
  readonly before: number;
  readonly closedAt: number;
  /** Undefined until a node with a projection has sealed the period. */
  readonly seal: SignedSeal | undefined;
  /** Credits minus debits of each type. Empty without a seal, or if the caller may not read the whole ledger. */
  readonly totals: readonly { readonly type: AccountType | null; readonly closing: string }[];
  /** With it, a reader of the totals can recompute the seal's `totalsHash`. */
  readonly totalsSalt: Buffer;
}

export interface BalanceProofOptions extends CallOptions {
  /** The end of a closed period. Default: the newest one. */
  readonly before?: number;
}
