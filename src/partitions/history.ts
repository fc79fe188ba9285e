/**
 * Types of history queries and their results: balances at a point in time, statements and filtered lists. The
 * projection runs these queries in another process, so all types must be serializable as JSON.
 *
 * Offsets and times (microseconds since the Unix epoch) are safe integers. Amounts are decimals at the ledger's scale.
 */
import { type AccountType } from '../ledger/accounting/chart';
import { type TransferView } from '../ledger/reader';
import { type Labels } from '../ledger/labels/labels';
import { type ReadScope } from '../ledger/scope-search';

export type { ReadScope };

/**
 * Which time of a transfer to use: the time when the ledger recorded it, or its effective time. The two are equal
 * unless the command specified an effective time.
 */
export type TimeBasis = 'posting' | 'effective';

/** A point in history: right after the record at `offset`, or after all records up to and including `time`. */
export type HistoryPoint = { readonly offset: number } | { readonly time: number; readonly by: TimeBasis };

interface CallerQuery {
  /** The caller whose share of the query slots is used. Absent for the node's own queries. */
  readonly caller?: string | undefined;
}

export interface PastBalanceQuery extends CallerQuery {
  readonly kind: 'balance';
  /** Handle of the account. */
  readonly account: number;
  readonly at: HistoryPoint;
}

/** Asks for the balance of an account before each of several times, all as of one state. */
export interface BalancesQuery extends CallerQuery {
  readonly kind: 'balances';
  readonly account: number;
  /** The scale of the account's ledger, which the projection does not know before the account is open. */
  readonly scale: number;
  readonly ends: readonly number[];
  readonly by: TimeBasis;
  /** Set for every page after the first: the `asOf` of the first page. */
  readonly asOf?: AsOf | undefined;
}

export type PostedTotals = Pick<PastBalance, 'posted' | 'debitsPosted' | 'creditsPosted'>;

export interface BalancesResult {
  readonly asOf: AsOf;
  /** If time runs out, the last ones are missing. */
  readonly balances: readonly PostedTotals[];
}

/** The last log entry and record that a result reflects. */
export interface AsOf {
  /** Raft index. */
  readonly index: number;
  /** Offset of the last record; -1 before the first. */
  readonly offset: number;
}

/**
 * Position of the last transfer on a page. The next page continues after this position. `time` is 0 if the list is in
 * posting order.
 */
export interface ListCursor {
  readonly time: number;
  readonly offset: number;
  /** Set if a query with a scope stopped between two matches: the time of this position, in either order. */
  readonly scannedTime?: number;
  /** The last of the account's refusals from any partition so far; see service/history/account-refusals.ts. */
  readonly refusal?: { readonly time: number; readonly partition: number; readonly offset: number } | undefined;
}

/** An account and the accounts whose names continue its name after a colon, in one ledger. The account need not exist. */
export interface AccountTree {
  readonly name: string;
  readonly ledger: string;
  /** The scale of the ledger, which a partition without such accounts does not know. */
  readonly scale: number;
}

/** A customer who gets an account for each month's grant stays below this for 80 years. */
export const MAX_TREE_ACCOUNTS = 1_000;

export interface TreeMember {
  readonly handle: number;
  readonly name: string;
}

/** Asks for a partition's accounts of a tree, as of a state or else the newest one. */
export interface TreeQuery extends CallerQuery {
  readonly kind: 'tree';
  readonly tree: AccountTree;
  readonly asOf?: AsOf | undefined;
}

export interface TreeResult {
  /** If there are too many, this has one more than the limit. */
  readonly members: readonly TreeMember[];
}

export interface PastTransfersQuery extends CallerQuery {
  readonly kind: 'transfers';
  /** If set, only transfers of the account with this handle are listed, each with the resulting balance. */
  readonly account?: number;
  /** Takes the place of `account`. The entries have no balance, and a transfer within the tree changes nothing. */
  readonly tree?: AccountTree;
  /** With `asJson`, the entries of a tree do get balances. They continue from this one, in minor units, on a later page. */
  readonly startBalance?: string;
  /** The names of the tree's accounts in all partitions, if refused payments to them are to be listed too. */
  readonly refusedTo?: readonly string[];
  readonly side?: 'debit' | 'credit';
  /** If set, transfers that certainly involve none of these accounts are skipped. */
  readonly scope?: ReadScope;
  /**
   * If set, only refused payments to this account are listed, and only those that the account's own list lacks. The
   * handle is local to the account's partition.
   */
  readonly refusedPayee?: { readonly name: string; readonly partition: number; readonly handle: number };
  /** If set, only the transfers with these canonical ids are listed. */
  readonly ids?: readonly string[];
  /** If set, only the transfers of these transactions are listed. It cannot be combined with `ids`. */
  readonly transactions?: readonly string[];
  /** Lists an account's transactions instead of its transfers; see projection/history/transaction-page.ts. */
  readonly grouped?: boolean;
  /** Asks for the result's `json` instead of its `transfers`. */
  readonly asJson?: boolean;
  readonly ledger?: string;
  readonly kinds?: readonly string[];
  /** If set, only transfers with these results are listed. */
  readonly results?: readonly string[];
  readonly codes?: readonly number[];
  /** If set, only transfers that currently have all of these labels are listed. */
  readonly labels?: Labels;
  /** Ends a page once it has passed many rows that the filters leave out, so that the caller can give up its search. */
  readonly endsEarly?: boolean;
  /** Lists only the payments and open holds that have, or lack, a match of their own in the label `key`. */
  readonly reconciled?: {
    readonly key: string;
    readonly isMatched: boolean;
    /** Also lists the matched ones whose label `key`, which has the bank's days, may have one of these days. */
    readonly orDays?: { readonly key: string; readonly firstDay: string; readonly lastDay: string };
  };
  /** An offset for each partition. If set, the transfers have the labels that they had at that offset. */
  readonly labelsAt?: readonly number[];
  /**
   * Inclusive bounds as decimals. They apply to the requested amount, or to the actual amount of a balancing transfer.
   */
  readonly minAmount?: string;
  readonly maxAmount?: string;
  /** In the list of an account, exempts from these bounds each refusal that has the id of its transaction. */
  readonly keepsRefusedSends?: boolean;
  /** Determines the order of the list and the meaning of `fromTime` and `toTime`. */
  readonly by: TimeBasis;
  /** Lists the newest transfers first. The balance shown for each transfer is the same in both orders. */
  readonly newestFirst?: boolean;
  /**
   * The start of a range is inclusive, and the end is exclusive. Offsets can be used only if the list is in posting
   * order.
   */
  readonly fromOffset?: number;
  readonly toOffset?: number;
  readonly fromTime?: number;
  readonly toTime?: number;
  readonly limit: number;
  /** Set for every page after the first: the `asOf` of the first page, and where the previous page ended. */
  readonly after?: { readonly asOf: AsOf; readonly place: ListCursor };
  /** Fixes the state of a list that has no `after`. */
  readonly asOf?: AsOf;
  /**
   * Set if the list is merged with those of other partitions; see projection/history/round-order.ts. Without `after`,
   * the list has the transfers from `cut` on, or those before it if the newest come first.
   */
  readonly merged?: { readonly cut?: { readonly time: number; readonly rank: number } };
}

/** Sums the postings of many accounts, grouped by account name and by matching chart entry. */
export interface SumsQuery extends CallerQuery {
  readonly kind: 'sums';
  readonly ledger: string;
  /** This field and the next two select accounts by name. */
  readonly pattern?: string;
  readonly prefix?: string;
  readonly name?: string;
  /** Selects the account with this name, and those below it. */
  readonly parent?: string;
  /** Selects the first `limit` accounts whose names sort after this name. */
  readonly afterName?: string;
  /** Leaves out the accounts that were not open yet at the end of the range. */
  readonly onlyOpen?: boolean;
  /** Leaves out the accounts without a posting before the end of the range. */
  readonly withPostings?: boolean;
  /** Adds `held` to the row. Requires a depth of 0 and no range. */
  readonly withHeld?: boolean;
  /** Accounts with this prefix are never grouped, and never match `pattern` or `prefix`. */
  readonly inTransitPrefix?: string;
  readonly by: TimeBasis;
  /** `from` is inclusive and `to` exclusive. */
  readonly from?: number;
  readonly to?: number;
  /** If set, the range ends with the record at this offset, instead of at `to`. */
  readonly lastOffset?: number;
  /** Leaves out the transfers after this offset, whatever their times. Requires `withPostings`. */
  readonly visibleOffset?: number;
  /**
   * The number of leading name segments by which accounts are grouped. Undefined returns one row per account, and 0
   * returns a single row.
   */
  readonly depth?: number;
  /** The patterns of the chart. */
  readonly chart?: readonly string[];
  /** Maximum number of rows. If there are more, the result has `limit` + 1 rows, and its sums may be incomplete. */
  readonly limit: number;
}

export interface SumRow {
  readonly name: string;
  /** Index of the first pattern of the chart that matches, or -1. */
  readonly entry: number;
  readonly accounts: number;
  /** The current amounts on hold, if the query has asked for them. */
  readonly held?: { readonly debits: string; readonly credits: string };
  /** Credits minus debits before the range. */
  readonly opening: string;
  readonly debits: string;
  readonly credits: string;
}

export interface SumsResult {
  readonly asOf: AsOf;
  /** The sums, sorted by the bytes of their names. */
  readonly sums: readonly SumRow[];
  /** With `afterName`: the last selected name, whether or not it has a row, or null if the page is not full. */
  readonly pageEnd?: string | null;
}

export const SUM_PERIODS = ['day', 'week', 'month', 'quarter', 'year'] as const;
export type SumPeriod = (typeof SUM_PERIODS)[number];

export type SumKey = { readonly label: string } | { readonly period: SumPeriod };

/** Sums the transfers of the selected accounts, grouped by the values of labels and by period. */
export interface LabelSumsQuery extends Pick<
  SumsQuery,
  'caller' | 'ledger' | 'pattern' | 'parent' | 'inTransitPrefix' | 'by' | 'from' | 'to' | 'visibleOffset' | 'limit'
> {
  readonly kind: 'labelSums';
  readonly keys: readonly SumKey[];
  /** Only transfers that have all these labels count. */
  readonly labels?: Labels;
  /** The times at which the zone's offset changes, and the offsets before, between and after them, in microseconds. */
  readonly zone: { readonly changes: readonly number[]; readonly offsets: readonly number[] };
  /** This partition's closes, oldest first. A transfer counts with the labels that it had at the close of its period. */
  readonly closes: readonly { readonly before: number; readonly offset: number }[];
}

export interface LabelSumsResult {
  readonly asOf: AsOf;
  readonly sums: readonly {
    /** One for each key. It is null for the transfers without that label. */
    readonly values: readonly (string | null)[];
    /** A transfer between two selected accounts is counted once, in its payer's partition. */
    readonly count: number;
    readonly debits: string;
    readonly credits: string;
  }[];
}

/** Lists what one group of a `LabelSumsQuery` adds up. */
export interface SumEntriesQuery extends Omit<LabelSumsQuery, 'kind'> {
  readonly kind: 'sumEntries';
  readonly values: readonly (string | null)[];
  /** The list is in descending order of these three numbers. */
  readonly after?: { readonly time: number; readonly partition: number; readonly place: number };
}

/** One side of a transfer. A transfer between two selected accounts has two entries. */
export interface SumEntry {
  readonly time: number;
  /** Orders the entries of a partition that have the same time. */
  readonly place: number;
  readonly id: string;
  readonly transaction: string | null;
  readonly side: 'debit' | 'credit';
  readonly account: string;
  readonly otherAccount: string;
  readonly amount: string;
}

export interface SumEntriesResult {
  readonly asOf: AsOf;
  /** The sums of the whole group, whatever the page. */
  readonly total: Omit<LabelSumsResult['sums'][number], 'values'>;
  /** The newest `limit` entries, in any order. */
  readonly entries: readonly SumEntry[];
}

/** Asks what has gone from income and expense accounts to the accounts that `patterns` selects, as far as they are equity. */
export interface EquityFlowsQuery extends Omit<LabelSumsQuery, 'kind'> {
  readonly kind: 'equityFlows';
  readonly patterns: readonly string[];
  readonly chart: readonly { readonly pattern: string; readonly type: AccountType }[];
  /** Only the income and expense accounts whose names have this prefix count. */
  readonly otherPrefix: string;
}

export interface EquityFlowsResult {
  readonly asOf: AsOf;
  /** The `limit` largest sums of one moment, each with the id of its largest transaction or transfer. */
  readonly flows: readonly {
    readonly time: number;
    readonly id: string;
    readonly income: string;
    readonly expense: string;
  }[];
}

/** Asks which moments are the explicit effective time of a transfer that has moved money. */
export interface DatedMomentsQuery extends CallerQuery {
  readonly kind: 'datedMoments';
  readonly ledger: string;
  /** Only the transfers of the account with this name count. */
  readonly name?: string;
  /** Only the transfers with an earlier posting time count. */
  readonly postedBefore?: number;
  readonly moments: readonly number[];
  /** Also asks for the first explicit effective time from this one on, in any ledger. */
  readonly nextFrom?: number;
}

export interface DatedMomentsResult {
  readonly moments: readonly number[];
  readonly next: number | undefined;
}

export interface ActivityQuery extends CallerQuery {
  readonly kind: 'activity';
  readonly ledger: string;
  /** The earliest effective time, in microseconds since the Unix epoch. */
  readonly from: number;
  readonly zone: LabelSumsQuery['zone'];
  /** The transfers that were posted before `postedBefore` and are dated at `writtenAt` count at `start`. */
  readonly earlierDays?: readonly Readonly<Record<'writtenAt' | 'start' | 'postedBefore', number>>[];
}

export interface ActivityResult {
  /** The transfers of each day, by result. */
  readonly days: readonly {
    readonly day: string;
    readonly result: string;
    readonly count: number;
    readonly amount: string;
  }[];
  readonly holds: { readonly count: number; readonly amount: string };
  /** False if the range contains more records than one query may read. */
  readonly isComplete: boolean;
}

/** Asks how the posted balances of accounts have changed, each from its own effective time on. */
export interface LateChangesQuery extends CallerQuery {
  readonly kind: 'lateChanges';
  readonly accounts: readonly { readonly account: number; readonly from: number }[];
}

/** The credits minus the debits at one effective time. */
export interface LateChange {
  readonly effectiveTime: number;
  readonly change: string;
}

export interface LateChangesResult {
  /** It lacks the accounts that have many transfers in their range, and those whose range is partly retired. */
  readonly accounts: readonly { readonly account: number; readonly changes: readonly LateChange[] }[];
}

export interface SearchQuery extends CallerQuery {
  readonly kind: 'search';
  /** If set, only these accounts and their transfers are searched. */
  readonly scope?: ReadScope;
  readonly text: string;
  /** Maximum number of matches. The limit applies to accounts and to transfers separately. */
  readonly limit: number;
}

/** Asks which records of a partition may have events of some accounts. */
export interface EventRecordsQuery extends CallerQuery {
  readonly kind: 'eventRecords';
  readonly names: readonly string[];
  /** The same accounts as `LEDGER/NAME`, as far as they exist. */
  readonly paths: readonly string[];
  /** The query gives up if the accounts have this many rows. */
  readonly maxRows: number;
  /** Asks for the accounts' transactions instead of the records. */
  readonly listsTransactions?: boolean;
  /** The ids of the accounts' transactions in other partitions. */
  readonly transactions?: readonly string[];
}

export interface EventRecordsResult {
  /** If false, the other fields must not be used. */
  readonly isComplete: boolean;
  /** From `from` up to, but not including, `to`, no other record than `offsets` has such an event. They are sorted. */
  readonly from: number;
  readonly to: number;
  readonly offsets: readonly number[];
  readonly transactions: readonly string[];
}

/** The names and ids of the matches. */
export interface SearchResult {
  readonly accounts: readonly string[];
  readonly transfers: readonly string[];
  /** The time before which the partition's transfers are retired, or 0. */
  readonly retiredBefore?: number;
}

export type AccountHistoryQuery = PastBalanceQuery | BalancesQuery | PastTransfersQuery;
export type HistoryQuery =
  | AccountHistoryQuery
  | SumsQuery
  | LabelSumsQuery
  | SumEntriesQuery
  | EquityFlowsQuery
  | DatedMomentsQuery
  | ActivityQuery
  | LateChangesQuery
  | SearchQuery
  | EventRecordsQuery
  | TreeQuery;

export interface PastBalance {
  readonly debitsPosted: string;
  readonly creditsPosted: string;
  /** The pending debits. Null for queries by effective time, because holds have no effective time. */
  readonly debitsPending: string | null;
  readonly creditsPending: string | null;
  readonly posted: string;
  /** The amount that could still be debited. Null if there is no minimum balance, and for queries by effective time. */
  readonly available: string | null;
}

export interface PastBalanceResult {
  readonly asOf: AsOf;
  /** Offset of the last record that the balance includes. */
  readonly offset: number;
  /** Undefined if the account was not open yet. */
  readonly balance?: PastBalance;
}

/** The effect of a transfer on the account of a statement. */
export interface StatementEntry {
  readonly side: 'debit' | 'credit';
  /** Change of the posted balance. */
  readonly change: string;
  /** Change of the account's pending debits or pending credits, depending on the account's side of the transfer. */
  readonly pendingChange: string;
  /** The parts of `pendingChange`, if a row for a transaction changes the pending total of the other side. */
  readonly pendingBySide?: Readonly<Record<'debit' | 'credit', string>>;
  /** The posted balance after the transfer. Undefined if filters omit some of the account's transfers. */
  readonly balance?: string;
  /** In the list of a tree: those of its accounts that the row concerns. */
  readonly accounts?: readonly string[];
}

export interface PastHold {
  readonly number: number;
  readonly amount: string;
  readonly status: 'pending' | 'posted' | 'voided' | 'expired';
  readonly expiresAt?: number;
  readonly resolvedBy?: string;
}

/** The fields of a stored transfer that the projection either lacks or stores in another form. */
type StoredOnlyFields =
  | 'ledger'
  | 'moved'
  | 'result'
  | 'userData'
  | 'metadata'
  | 'refersTo'
  | 'group'
  | 'hold'
  | 'crossTransfer'
  | 'labels';

/** A transfer as it is stored in the projection. The id of an expiry is empty. */
export interface PastTransfer extends Omit<TransferView, StoredOnlyFields> {
  /** Code of the ledger; empty if unknown. */
  readonly ledger: string;
  readonly moved: string;
  readonly result: string;
  readonly userData: string;
  /** The metadata in hexadecimal. */
  readonly metadata: string;
  readonly refersTo?: string;
  readonly group?: string;
  readonly hold?: PastHold;
  /** The amount that a pending transfer put on hold, before any later change. */
  readonly held?: string;
  /** The hold that this transfer posted, voided or adjusted. */
  readonly changedHold?: PastHold;
  /** Set for a forced post whose hold had already been released by its expiry. */
  readonly afterExpiry?: true;
  /** With several partitions, set for a row that may be a refused send: the partition that `offset` refers to. */
  readonly logPartition?: number;
  readonly entry?: StatementEntry;
  /** Set in a grouped list, where the transfer stands for its transaction: whom the account paid, or was paid by. */
  readonly otherAccounts?: readonly string[];
  /** Set in a grouped list that is merged with others: the position after the transaction. */
  readonly place?: ListCursor;
  readonly labels?: Labels;
}

export interface PastTransfersResult extends Partial<TreeResult> {
  readonly asOf: AsOf;
  readonly transfers: readonly PastTransfer[];
  /** The transfers as the HTTP API returns them. If this is set, `transfers` is empty. */
  readonly json?: string;
  /** With the `json` of a tree: the balance at the end of the page, in minor units. */
  readonly endBalance?: string;
  /** Where the next page begins; undefined for the last page. Any page can be shorter than `limit`, or even empty. */
  readonly next?: ListCursor;
  /** For a merged list: the rank of each transfer, followed by that of `next` if it has a `scannedTime`. */
  readonly ranks?: readonly number[];
  /** Balances before and after the whole range. Set only for a statement, which lists all transfers of one account. */
  readonly opening?: PastBalance;
  readonly closing?: PastBalance;
}

/** Returns the time by which the query orders a transfer. */
export function timeOf({ effectiveTime, timestamp }: PastTransfer, { by }: PastTransfersQuery): number {
  return by === 'effective' ? (effectiveTime ?? timestamp) : timestamp;
}

/** A position beyond every record. A later page that uses it includes the transfers added since the first page. */
export const UNBOUNDED_POSITION: AsOf = { index: 0, offset: 2 ** 50 };

export interface HistoryResults {
  readonly activity: ActivityResult;
  readonly lateChanges: LateChangesResult;
  readonly search: SearchResult;
  readonly eventRecords: EventRecordsResult;
  readonly balance: PastBalanceResult;
  readonly balances: BalancesResult;
  readonly transfers: PastTransfersResult;
  readonly sums: SumsResult;
  readonly labelSums: LabelSumsResult;
  readonly sumEntries: SumEntriesResult;
  readonly equityFlows: EquityFlowsResult;
  readonly datedMoments: DatedMomentsResult;
  readonly tree: TreeResult;
}

export type HistoryResultOf<Q extends HistoryQuery> = HistoryResults[Q['kind']];
