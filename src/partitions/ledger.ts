/**
 * The service layer's interface to the ledger, which is the same for any number of partitions. Partition N is Raft
 * group N.
 *
 * `timeoutMs` is the time that is left, in milliseconds. A method that takes longer rejects with a `NodeError`.
 */
import { type FindShortage } from '../group/memory-shortage';
import {
  type Committed,
  type DryRun,
  type DryRunStart,
  type GroupPort,
  type ReadPort,
  type WatchPort,
  type WriteTrace,
} from '../group/node-port';
import { type RowsRequest, type RowsResult } from './sql-query';
import { type WriteTimes } from '../group/write-times';
import { type Command } from '../ledger/commands/commands';
import { type OutcomeRow } from '../ledger/records/outcome-row';
import { type ResultInfo } from '../ledger/commands/result-codes';
import { type LedgerReader } from '../ledger/reader';
import { type AsOf, type HistoryQuery, type HistoryResultOf } from './history';
import { type GrowthRefusals } from './growth-check';
import { type TransferId } from '../ledger/commands/identifiers';
import { type Deadline } from '../platform/deadline';
import { type Timeouts } from '../platform/timers';
import { type ProducedRecord } from '../log/produced-record';
import { type Answer } from '../platform/answer';
import { type Lanes, type Turn, type WriteWindow } from './admission';

/**
 * The number of requests that a node has routed, by the way they were decided: by one partition, by one partition after
 * a claim of an id, as a three-step transfer between two partitions, or by the coordinator.
 */
export type PathCounts = Record<'local' | 'claimed' | 'plain' | 'coordinated', number>;

/** The partition that a request is local to, or a key for the set of partitions that it crosses. */
export type Destination = number | string;

/** Measures what a call waits for. */
export interface WaitRecorder {
  record(name: string, work: Promise<unknown>): void;
}

export interface WriteOptions {
  /** The authenticated subject of the caller; empty without authentication. */
  readonly subject: string;
  readonly timeoutMs: number;
  /** The deadline of the call. Without it, `timeoutMs` counts from the start of the write. */
  readonly deadline?: Deadline | undefined;
  readonly trace?: WriteTrace | undefined;
  /** See `SubmitRequest.turn`. */
  readonly turn?: string | undefined;
  readonly waits?: WaitRecorder | undefined;
  /** If this is given, the writes wait until it runs its task, and share a chunk with those that have come by then. */
  readonly defer?: ((task: () => void) => void) | undefined;
  /** The size up to which writes are combined. It must pass `checkSize`. */
  readonly maxBytes?: number | undefined;
  /** Called with the size of each encoded chunk before anything is written. It refuses the write by throwing. */
  readonly checkSize?: ((bytes: number) => void) | undefined;
  /** Called after each commit. From then on, an error of the write no longer means that nothing was done. */
  readonly onCommit?: (() => void) | undefined;
}

/** What one call writes, in any encoding. */
export interface Write {
  /** With several partitions, `records` must be transfers between accounts without reserved names. */
  readonly form: 'commands' | 'records' | 'rows' | 'values' | 'keyed values';
  readonly count: number;
  /** Writes with the same destination and form may share a chunk. Without one, the write shares none. */
  readonly destination: Destination | undefined;
  /** The records of a producer, which take the place of `bytes`, and their partition. */
  readonly produced?: { readonly port: GroupPort; readonly records: readonly ProducedRecord[] } | undefined;
  /** Returns packed rows, or ledger records that are each preceded by their length. */
  bytes(): Buffer;
  /** Decodes the write if it is encoded, which is costly. */
  commands(): readonly Command[];
}

/** The outcome of a command, or the reason why it was refused before it reached a log. */
export type Outcome = OutcomeRow | ResultInfo;

export interface Written {
  /** One outcome per command, in order. Packed rows and produced records have none. */
  readonly outcomes: readonly Outcome[];
  /** One outcome row per packed row, in the same order. */
  readonly rows?: Buffer | undefined;
  /** Where the leader has found produced records that were in the log already. */
  readonly replay?: Committed | undefined;
  readonly token: string;
  /** Offset of the last command in its partition's log; -1 if it has none. */
  readonly offset: number;
  /** Offset of the first command if all commands went to one partition; otherwise -1. */
  readonly baseOffset: number;
  /** Time of the last batch; 0 if nothing reached a log. */
  readonly time: number;
}

/** The way of all writes to their logs; see outbox.ts. */
export interface Outbox {
  /** Undefined with one partition, where `admit` decides instead. */
  readonly window: WriteWindow | undefined;
  /**
   * Takes the next place among the writes of a connection. The caller must end the turn, whatever becomes of the write.
   * @param findLanes is called at most once, and only if the write overlaps with another
   */
  takeTurn(owner: string, findLanes: () => Lanes): Turn;
  /**
   * Returns undefined if a write may be submitted now. If the result is a promise, await it and ask again. Throws
   * OVERLOADED if so many writes to the only partition are unanswered that this one would probably be late.
   */
  admit(deadline: Deadline): Promise<void> | undefined;
  /** Commits writes of one form, and never rejects. Commands whose payers are in the same partition are applied in order. */
  submit(writes: readonly Write[], options: WriteOptions): Promise<Answer<Written>[]>;
}

/**
 * Reads and writes the whole ledger. `read`, `reader`, `barrier` and `position` cover all partitions. The offset of a
 * position refers to partition 0. Only `read` shows the balances of several partitions as one state; `reader` shows the
 * current state of each replica separately.
 *
 * This node may lack some partitions. `reader` then throws for the accounts and transfers in those partitions, except
 * inside the callback of `read` or `lookUp`. Such a callback is called repeatedly, at first with missing data, and only
 * its last result counts. So the callback must have no side effects.
 */
export interface Ledger extends ReadPort, Pick<GroupPort, 'reader' | 'barrier' | 'position'> {
  readonly partitionCount: number;
  /** The clock of deadlines. */
  readonly time: Timeouts;
  /** Histogram of write latencies, which the service layer records. */
  readonly writeTimes: WriteTimes;
  /** These stay zero with one partition, which needs no routing. */
  readonly pathCounts: Readonly<PathCounts>;
  readonly memoryShortage: FindShortage;
  readonly outbox: Outbox;

  /**
   * Returns the number of the partition that an account is in, or would be in if it existed. Throws a NodeError while
   * the placement rule is not known yet.
   */
  partitionOf(account: string): number;
  /** Whether this node has a replica of the partition at the moment. */
  holds(partition: number): boolean;
  /** Returns the log and state of one partition. Throws a NodeError if it does not exist or is not available yet. */
  partition(number: number): GroupPort;
  /**
   * Returns a port for reading the given accounts. The port waits only for the partitions of those accounts, and
   * reports positions only in those partitions. Each watch needs its own port.
   * @param names normalized account names, at least one
   */
  ofAccounts(names: readonly string[]): WatchPort;
  /** Like `ofAccounts`, for an account and its unexpired grants. */
  ofGrants(owner: string): ReadPort;
  /**
   * Returns a port for reading the transfer or transaction with this id, its parts and its accounts, but no balances.
   * The port's callback may be called twice. An invalid id is left to the callback.
   */
  ofId(id: TransferId | undefined): ReadPort;
  /** Returns a port for reading the ledgers, the policy and the settings of these accounts, but no balances. */
  ofSettings(names: readonly string[]): ReadPort;
  /** Returns a port for reading one partition. The port also accepts consistency tokens that cover other partitions. */
  readsOf(partition: number): ReadPort;

  /** Returns the state of one partition, with local handles. The restrictions of `reader` apply here too. */
  readerOf(partition: number): LedgerReader;
  /**
   * Calls `read` with `reader`, and fetches any data that `read` needs from partitions on other nodes. That data may be
   * outdated: even after a barrier, only the name, handle and ledger of a remote account are reliable.
   */
  lookUp<T>(timeoutMs: number, read: (reader: LedgerReader) => T): Promise<T>;
  /**
   * Fetches, in one go, all the data that `touch` reads. Call `prefetch` inside the callback of `read` or `lookUp`.
   * This saves round trips, and the rest of the callback runs only when that data is available. Does nothing if this
   * node holds all partitions.
   */
  prefetch(touch: (reader: LedgerReader) => void): void;

  /** Throws TOO_MANY_LEDGERS if the commands would create too many. */
  checkLedgerCount(commands: readonly Command[]): void;
  /** See `refusalsOfGrowth`. Returns undefined, without asking for the commands, unless memory is short. */
  checkGrowth(commands: () => readonly Command[], timeoutMs: number): Promise<GrowthRefusals | undefined> | undefined;
  /** Returns the route of the commands in the outbox's window. */
  routeOf(commands: readonly Command[]): number;
  /** Returns the destination of a call that is one send or transaction, if the call may be combined with others. */
  destinationOf(commands: readonly Command[]): Destination | undefined;

  /**
   * Temporarily applies transfers and new accounts to this node's state, within one turn of the event loop. While
   * `inspect` runs, `reader` shows the resulting state. Afterwards the commands are rolled back. If this node lacks
   * partitions, `dryRun` must be called inside the callback of `read`.
   */
  dryRun<T>(commands: readonly Command[], inspect: (outcomes: readonly Outcome[]) => T): T;
  /**
   * Starts a dry run on a copy of the state, for more commands than `dryRun` accepts. Rejects with RESOURCE_EXHAUSTED
   * if such a dry run is already in progress.
   */
  beginDryRun(request: DryRunStart): Promise<DryRun>;

  /**
   * Runs a history query against the projection of one partition, once the projection has caught up to `needs`. Account
   * handles are local to the partition. Rejects if there is no projection.
   */
  history<Q extends HistoryQuery>(
    partition: number,
    query: Q,
    needs: AsOf,
    timeoutMs: number,
  ): Promise<HistoryResultOf<Q>>;
  /** Returns the time before which this node's projection has retired a partition's history, or 0. */
  readonly retiredBefore?: ((partition: number) => number) | undefined;
  /** Returns an id that changes whenever a partition's rows are rebuilt, or undefined until the database is open. */
  readonly historyBuild?: ((partition: number) => string | undefined) | undefined;
  /** Queries the projection, once it has reached the consistency tokens. An empty token asks for nothing. */
  readRows(request: RowsRequest, tokens: string | readonly string[], timeoutMs: number): Promise<RowsResult>;
}
