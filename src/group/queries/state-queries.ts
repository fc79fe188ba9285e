/**
 * The questions that a node can ask a replica about the state of a ledger partition. A query is a JSON array that
 * contains a name and arguments. The query's JSON text is also the key under which the answer is stored. All queries of
 * a script are answered from the same state.
 */
import { type GrantSelection } from '../../ledger/grants/grant-terms';
import { type FundsField } from '../../ledger/account-funds';
import { type AccountFilter } from '../../ledger/account-search';
import { type StoredChart } from '../../ledger/accounting/accounting-table';
import { type AccountRef } from '../../ledger/commands/commands';
import { normaliseId, type TransferId } from '../../ledger/commands/identifiers';
import { type InFlightCopy } from '../../ledger/in-flight-copy';
import { type AccountView, type BalanceView, type LedgerReader, type OpenHoldsQuery } from '../../ledger/reader';
import { type ChartLimits } from '../../ledger/tables/locked-settings';
import { type OldestPosts, type PartsPage } from '../../ledger/transfer-parts';

const QUERIES = {
  account: (reader, name: string) => reader.account(name),
  accountByHandle: (reader, handle: number) => reader.accountByHandle(handle),
  accountsFrom: (reader, handle: number, limit: number, code: string | null) =>
    reader.accountsFrom(handle, limit, code ?? undefined),
  searchAccounts: (reader, handle: number, limit: number, filter: AccountFilter) =>
    reader.searchAccounts(handle, limit, filter),
  searchAmounts: (reader, handle: number, filter: AccountFilter, field: FundsField) =>
    reader.searchAmounts(handle, filter, field),
  balance: (reader, handle: number) => reader.balance(handle),
  grantsOf: (reader, owner: string, time?: number | null, selection?: GrantSelection | null) =>
    reader.grantsOf(owner, time ?? undefined, selection ?? undefined),
  grantsOfSend: (reader, id: string) => reader.grantsOfSend(idOf(id)),
  stepsOfSend: (reader, id: string, payer: string) => reader.stepsOfSend(idOf(id), payer),
  transferById: (reader, id: string, parts?: PartsPage | null) => reader.transferById(idOf(id), parts ?? undefined),
  transactionById: (reader, id: string, parts?: PartsPage | OldestPosts | null) =>
    reader.transactionById(idOf(id), parts ?? undefined),
  transferAtOffset: (reader, offset: number, parts?: PartsPage | null) =>
    reader.transferAtOffset(offset, parts ?? undefined),
  incomingTransfer: (reader, from: number, start: number, id: string, parts?: PartsPage | null) =>
    reader.incomingTransfer(from, start, id, parts ?? undefined),
  oldForcedTransfers: (reader, payer: string, time: number) => reader.oldForcedTransfers(payer, time),
  hold: (reader, number: number) => reader.hold(number),
  openHolds: (reader, handle: number, query: OpenHoldsQuery) => reader.openHolds(handle, query),
  isUsed: (reader, id: string, isTransaction: boolean) => reader.inFlight.isUsed(idOf(id), isTransaction),
  hasRefused: (reader, id: string, digest: string) => reader.inFlight.hasRefused(idOf(id), Buffer.from(digest, 'hex')),
  isInFlight: (reader, id: string, isTransaction: boolean) => reader.inFlight.isInFlight(idOf(id), isTransaction),
  stateAt: (reader, start: number) => reader.inFlight.stateAt(start),
  dependencies: (reader): ReadonlyMap<number, number> => new Map(reader.inFlight.dependencies),
  roundStatus: (reader) => reader.rounds.status(),
  lastChanges: (reader, partition: number) => reader.rounds.lastChanges(partition),
  isLocked: (reader, name: string) => reader.rounds.isLocked(name),
  findChange: (reader, key: string) => reader.rounds.change(key),
  hasIncomingHolds: (reader) => reader.rounds.hasIncomingHolds(),
  incomingHolds: (reader, handle: number) => reader.rounds.incomingHolds(handle),
  areHoldsOpen: (reader, starts: readonly number[]) => reader.rounds.areHoldsOpen(starts),
  countAccountsToCompare: (reader, ledger: string, chart: ChartLimits) =>
    reader.rounds.countAccountsToCompare(ledger, chart),
  changesLockedLimits: (reader, ledger: string, chart: ChartLimits) => reader.rounds.changesLockedLimits(ledger, chart),
  oldAnswer: (reader, id: string) => reader.rounds.oldAnswer(idOf(id)),
  copyAccount: (reader, account: AccountRef) => reader.rounds.account(account),
  copyTransfer: (reader, id: string) => reader.rounds.transfer(idOf(id)),
  copyIncoming: (reader, id: string, from: number, start: number) => reader.rounds.incoming(idOf(id), from, start),
  copyTransaction: (reader, id: string) => reader.rounds.transaction(idOf(id)),
  copyMembers: (reader, id: string) => reader.rounds.members(idOf(id)),
  nextOffset: (reader) => reader.nextOffset,
  counts: (reader) => reader.counts(),
  nextExpiry: (reader) => reader.nextExpiry(),
  countExpiredHolds: (reader, time: number, limit: number) => reader.countExpiredHolds(time, limit),
  crossTransfers: (reader) => reader.crossTransfers(),
  crossTransfer: (reader, start: number) => reader.crossTransfer(start),
  crossTransferStarts: (reader) => reader.crossTransferStarts(),
  oldestCrossTransfer: (reader) => reader.oldestCrossTransfer(),
  incomingTransfers: (reader) => reader.incomingTransfers(),
  ledgers: (reader) => reader.ledgers(),
  books: (reader, code: string) => {
    const { chart, periods } = reader.books(code);
    return {
      chart: chart && chartData(chart),
      periods: periods.map((period) => ({ ...period, chart: period.chart && chartData(period.chart) })),
    };
  },
} satisfies Record<string, (reader: LedgerReader, ...args: never[]) => unknown>;

type Queries = typeof QUERIES & {
  /**
   * This query is answered last, because its answer includes the incoming holds of the accounts whose balances were
   * requested.
   */
  readonly inFlight: (reader: LedgerReader) => InFlightCopy;
};
export type QueryName = keyof Queries;
export type ArgumentsOf<Name extends QueryName> = Queries[Name] extends (
  reader: LedgerReader,
  ...args: infer Args
) => unknown
  ? Args
  : never;
export type AnswerOf<Name extends QueryName> = ReturnType<Queries[Name]>;
export type ChartData = Pick<StoredChart, 'strict' | 'entries' | 'revision' | 'limitRows'>;

export type Answers = ReadonlyMap<string, unknown>;

/** A list of queries and, optionally, a dry run. Each chunk of the dry run may be followed by further queries. */
export interface Script {
  readonly queries: readonly string[];
  readonly steps: readonly { readonly chunk: Buffer; readonly queries: readonly string[] }[];
  /** If true, the answers also include the balance of every account that they mention. This saves a round trip. */
  readonly withBalances: boolean;
}

export interface ScriptAnswers extends StateVersion {
  readonly answers: Answers;
  readonly steps: readonly { readonly outcomes: Buffer; readonly answers: Answers }[];
}

/** Identifies a state of a partition, and the records of other partitions that this state depends on. */
export interface StateVersion {
  readonly appliedIndex: number;
  readonly nextOffset: number;
  readonly dependencies: ReadonlyMap<number, number>;
}

/**
 * The first offset of the records in a remote dry run. No real log reaches this offset. Later steps refer to earlier
 * steps by offset, so the offsets must not change when the script is run again on a newer state.
 */
const DRY_RUN_BASE_OFFSET = 2 ** 46;
const IN_FLIGHT_QUERY = queryOf('inFlight');

export function queryOf<Name extends QueryName>(name: Name, ...args: ArgumentsOf<Name>): string {
  return JSON.stringify([name, ...args]);
}

interface QueriedMachine {
  readonly reader: LedgerReader;
  runDryRun<T>(time: number, work: (apply: (chunk: Buffer) => Buffer) => T, firstOffset: number): T;
}

/**
 * Answers a script's queries from one state, and runs the script's dry-run steps.
 * @param time the time of the dry run's records
 */
export function runScript(
  machine: QueriedMachine,
  { queries, steps, withBalances }: Script,
  { appliedIndex, time }: { readonly appliedIndex: number; readonly time: number },
): ScriptAnswers {
  const { reader } = machine;
  const runSteps = (apply: (chunk: Buffer) => Buffer): ScriptAnswers['steps'] =>
    steps.map((step) => ({
      outcomes: Buffer.from(apply(step.chunk)),
      answers: answerAll(reader, step.queries, withBalances),
    }));
  return {
    appliedIndex,
    nextOffset: reader.nextOffset,
    dependencies: QUERIES.dependencies(reader),
    answers: answerAll(reader, queries, withBalances),
    steps: steps.length === 0 ? [] : machine.runDryRun(time, runSteps, DRY_RUN_BASE_OFFSET),
  };
}

function answerAll(reader: LedgerReader, queries: readonly string[], withBalances: boolean): Answers {
  const answers = new Map<string, unknown>();
  const handles = new Set<number>();
  const addBalance = (handle: number, balance: BalanceView | undefined): void => {
    answers.set(queryOf('balance', handle), balance);
    handles.add(handle);
  };
  for (const query of queries) {
    if (query === IN_FLIGHT_QUERY) continue;
    const [name, ...args] = JSON.parse(query) as [keyof typeof QUERIES, ...unknown[]];
    if (!Object.hasOwn(QUERIES, name)) throw new Error(`A peer sent the unknown query ${query}.`);
    const answer = (QUERIES[name] as (reader: LedgerReader, ...args: unknown[]) => unknown)(reader, ...args);
    answers.set(query, answer);
    if (name === 'balance') handles.add(args[0] as number);
    if (!withBalances || answer === undefined) continue;
    if (name === 'account') answers.set(queryOf('accountByHandle', (answer as AccountView).handle), answer);
    for (const { handle } of accountsInAnswer(name, args, answer)) addBalance(handle, reader.balance(handle));
  }
  if (queries.includes(IN_FLIGHT_QUERY)) answers.set(IN_FLIGHT_QUERY, reader.inFlightCopy(handles));
  return answers;
}

/**
 * Returns the accounts that an answer mentions. A full page of accounts is skipped, because a filtered list needs the
 * balances of only a few accounts on the page.
 */
function accountsInAnswer(name: QueryName, args: readonly unknown[], answer: unknown): readonly AccountView[] {
  if (name === 'account' || name === 'accountByHandle') return [answer as AccountView];
  const page = name === 'accountsFrom' ? (answer as readonly AccountView[]) : [];
  return page.length === args[1] ? [] : page;
}

function chartData({ strict, entries, revision, limitRows }: StoredChart): ChartData {
  return { strict, entries, revision, limitRows };
}

function idOf(text: string): TransferId {
  const id = normaliseId(text);
  if (id === undefined) throw new Error(`A peer asked about the invalid id ${JSON.stringify(text)}.`);
  return id;
}
