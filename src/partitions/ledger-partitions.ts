import { NodeError } from '../errors/node-error';
import {
  type Committed,
  type Consistency,
  type GroupPort,
  type GroupPosition,
  type LedgerPartitions,
  type NodePosition,
  type PackedResult,
  type PartitionedResult,
  type ReadPort,
  type WatchPort,
  type WriteTrace,
} from '../group/node-port';
import { decodePositions, encodePositions, encodeToken, tokenInvalid } from '../group/consistency-token';
import { type Command } from '../ledger/commands/commands';
import { encodeCommand } from '../ledger/commands/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../ledger/commands/outcome-row';
import { ResultCode, resultInfo, type ResultInfo } from '../ledger/commands/result-codes';
import { type HistoryResultOf, type AsOf, type HistoryQuery } from '../ledger/history';
import { type LedgerReader } from '../ledger/reader';
import { PACKED_ROW_BYTES } from '../ledger/commands/packed-rows';
import { encodeRows, encodeValues, RecordType } from '../log/chunk';
import { AccountsPort } from './accounts-port';
import { type CrossTransferClock, pause, systemCrossTransferClock } from './cross/cross-transfer-clock';
import { type Apply, LedgerDryRun } from './ledger-dry-run';
import { globalHandle, partitionOfAccount } from './account-placement';
import { PartitionedReader } from './ledger-reader';
import { isRoute, LedgerRoutes, type Route } from './ledger-routes';
import { copyLedgers } from './ledger-setup';
import { type ReplayedTransaction, findReplayedTransactions, refusalsOf } from './cross/transaction-replays';
import { mergedToken } from './merged-token';
import { placeOutcomes, splitRows, transferAt, writeOutcome } from './packed-rows';

interface PartitionedLedgerOptions {
  readonly count: number;
  readonly clusterId: () => string;
  /** Returns a partition that is open on this node. Otherwise throws a NodeError with the reason. */
  readonly port: (partition: number) => GroupPort;
  /** Returns this node's applied state of a partition, or an empty state if the partition is not open. */
  readonly reader: (partition: number) => LedgerReader;
  readonly history: LedgerPartitions['history'];
  /** Defaults to the system clock. */
  readonly time?: CrossTransferClock | undefined;
}

/** The commands of one call that go to the same partition. */
interface Part {
  readonly partition: number;
  /** The index of each command in the call. */
  readonly callIndexes: number[];
  readonly commands: Command[];
}

interface PartResult extends Pick<Committed, 'time'> {
  readonly part: Part;
  readonly rows: readonly OutcomeRow[];
  readonly positions: readonly GroupPosition[];
  /** Offset of the last record. */
  readonly offset: number;
}

/** Delay before a transfer that is still in flight after a leader change is resubmitted. */
const RETRY_DELAY_MS = 25;

/** Presents a ledger with several partitions to the APIs as one ledger. Every node has a replica of every partition. */
export class PartitionedLedger implements LedgerPartitions, ReadPort {
  readonly count: number;
  readonly ledger: PartitionedReader;
  private readonly time: CrossTransferClock;

  constructor(private readonly options: PartitionedLedgerOptions) {
    this.count = options.count;
    this.time = options.time ?? systemCrossTransferClock;
    this.ledger = new PartitionedReader(options.count, options.reader);
  }

  history<Q extends HistoryQuery>(
    partition: number,
    question: Q,
    needs: AsOf,
    deadlineMs: number,
  ): Promise<HistoryResultOf<Q>> {
    return this.options.history(partition, question, needs, deadlineMs);
  }

  barrier(consistency: Consistency, deadlineMs: number): Promise<void> {
    return this.portOf(this.all()).barrier(consistency, deadlineMs);
  }

  /** The offset refers to partition 0. The consistency token covers all partitions. */
  position(): NodePosition {
    return this.portOf(this.all()).position();
  }

  readsOf(partition: number): ReadPort {
    return this.portOf([partition]);
  }

  ofAccounts(names: readonly string[]): WatchPort {
    const partitions = new Set(names.map((name) => partitionOfAccount(name, this.count)));
    return this.portOf([...partitions].sort((a, b) => a - b));
  }

  async submit(
    commands: readonly Command[],
    subject: string,
    deadlineMs: number,
    trace?: WriteTrace,
  ): Promise<PartitionedResult> {
    const until = this.time.now() + deadlineMs;
    if (commands.some(({ kind }) => kind === 'create_ledger'))
      return this.createLedgers(commands, subject, until, trace);
    const routes = new LedgerRoutes(this.count, this.ledger);
    if (commands.some((command) => routes.needsCatchUp(command)))
      await this.barrier({ level: 'LINEARIZABLE' }, deadlineMs);
    const routed = routes.routesOf(commands);
    const parts = partsOf(routed.map((route) => (isRoute(route) ? route : undefined)));
    const responses = await allOf(parts.map((part) => this.write(part, subject, until, trace)));
    const outcomes: (OutcomeRow | ResultInfo)[] = routed.map((route) => route as ResultInfo);
    for (const { part, rows } of responses) {
      const { commands: written, partition, callIndexes } = part;
      callIndexes.forEach((callIndex, i) => {
        outcomes[callIndex] = this.withGlobalHandles(
          { partition, command: written[i] as Command },
          rows[i] as OutcomeRow,
        );
      });
    }
    const replays = findReplayedTransactions(routed, outcomes);
    if (replays.length > 0) await this.verifyReplays(replays, outcomes, responses, until);
    return this.response(outcomes, responses);
  }

  /**
   * Checks transactions whose transfers were all replayed. If such a transaction is not a retry of the original one,
   * its outcomes are replaced with refusals.
   */
  private async verifyReplays(
    replays: readonly ReplayedTransaction[],
    outcomes: (OutcomeRow | ResultInfo)[],
    responses: readonly PartResult[],
    until: number,
  ): Promise<void> {
    const remaining = (): number => Math.max(1, until - this.time.now());
    // The leaders may have applied transfers that this node has not, so catch up to their positions first.
    const { token } = this.response(outcomes, responses);
    for (const replay of replays) {
      const { first, partition, transfers } = replay;
      await this.waitForPartition(partition, { level: 'AT_LEAST', token }, remaining());
      const starts = transfers.map(({ id }) => this.ledger.transferIn(partition, id)?.crossTransfer?.start);
      const [start] = starts;
      if (start === undefined) continue;
      const { records } = await this.options.port(partition).readRecords(start, 1, remaining());
      const refusals = records[0] ? refusalsOf(transfers, starts, records[0].value) : [];
      refusals.forEach((result, i) => (outcomes[first + i] = resultInfo(result)));
    }
  }

  /**
   * Submits packed rows. Rows whose accounts are in the same partition stay packed; the others become cross-partition
   * transfers.
   */
  async submitRows(rows: Buffer, subject: string, deadlineMs: number, trace?: WriteTrace): Promise<PackedResult> {
    const until = this.time.now() + deadlineMs;
    const { parts, crossPartitionRows } = splitRows(rows, this.count);
    const transfers = crossPartitionRows.map((callIndex) => transferAt(rows, callIndex));
    const outcomes = Buffer.alloc((rows.length / PACKED_ROW_BYTES) * OUTCOME_ROW_BYTES);
    const writes = parts.map(async (part) => {
      const count = part.rowIndexes.length;
      const request = { type: 1, kind: 'records', chunk: encodeRows(part.rows), count, subject, trace } as const;
      const committed = await this.options.port(part.partition).submit(request, Math.max(1, until - this.time.now()));
      placeOutcomes(part, committed.outcomes, outcomes);
      const { index, baseOffset, time } = committed;
      const token = encodeToken(this.options.clusterId(), { group: part.partition, index });
      return { token, baseOffset, time };
    });
    const submitCrossTransfers = async (): Promise<Omit<PackedResult, 'outcomes'>> => {
      const response = await this.submit(transfers, subject, deadlineMs, trace);
      crossPartitionRows.forEach((callIndex, i) =>
        writeOutcome(outcomes, callIndex, response.outcomes[i] as OutcomeRow | ResultInfo),
      );
      return response;
    };
    const responses = await allOf(transfers.length === 0 ? writes : [...writes, submitCrossTransfers()]);
    const token = responses.map((response) => response.token).reduce((a, b) => mergedToken(a, b) ?? a);
    const baseOffset = responses.length === 1 ? (responses[0]?.baseOffset ?? -1) : -1;
    return { outcomes, token, baseOffset, time: Math.max(...responses.map(({ time }) => time)) };
  }

  dryRun<T>(commands: readonly Command[], inspect: (outcomes: PartitionedResult['outcomes']) => T): T {
    const routed = new LedgerRoutes(this.count, this.ledger).routesOf(commands);
    const routes = routed.filter(isRoute);
    const involved = new Set(routes.flatMap(({ command, partition }) => [partition, ...involvedPartitions(command)]));
    const applies = new Map<number, Apply>();
    const run = new LedgerDryRun((partition) => {
      return { apply: applies.get(partition) as Apply, reader: this.options.reader(partition) };
    });
    const dryRunIn = (remaining: readonly number[]): T => {
      const [partition, ...others] = remaining;
      if (partition !== undefined) {
        const port = this.options.port(partition);
        if (!port.runDryRun) throw new Error(`Partition ${partition} is on this node, but does not support dry runs.`);
        return port.runDryRun((apply) => {
          applies.set(partition, apply);
          return dryRunIn(others);
        });
      }
      const rows = run.run(routes);
      const outcomes = routes.map((route, i) => this.withGlobalHandles(route, rows[i] as OutcomeRow));
      let next = 0;
      return inspect(routed.map((route) => (isRoute(route) ? (outcomes[next++] as OutcomeRow) : route)));
    };
    return dryRunIn([...involved]);
  }

  /** Creates the ledgers in partition 0, which decides the outcome, and then copies them to the other partitions. */
  private async createLedgers(
    commands: readonly Command[],
    subject: string,
    until: number,
    trace?: WriteTrace,
  ): Promise<PartitionedResult> {
    const part: Part = { partition: 0, callIndexes: commands.map((_, i) => i), commands: [...commands] };
    const response = await this.write(part, subject, until, trace);
    const remaining = (): number => Math.max(1, until - this.time.now());
    const [position] = response.positions as [GroupPosition];
    const token = encodeToken(this.options.clusterId(), position);
    await this.waitForPartition(0, { level: 'AT_LEAST', token }, remaining());
    const copies = this.all().map(async (partition): Promise<GroupPosition[]> => {
      const to = this.options.port(partition);
      const copied = partition === 0 ? undefined : await copyLedgers(this.options.reader(0), to, remaining());
      return copied ? [{ group: partition, index: copied.index }] : [];
    });
    const positions = [...response.positions, ...(await Promise.all(copies)).flat()];
    return this.response(response.rows, [{ ...response, positions }]);
  }

  private portOf(partitions: readonly number[]): AccountsPort {
    const { clusterId, port } = this.options;
    const waitForPartition = this.waitForPartition.bind(this);
    return new AccountsPort({ partitions, ledger: this.ledger, clusterId, port, waitForPartition });
  }

  /**
   * Waits until a partition is recent enough. A consistency token without a position for the partition imposes no wait.
   */
  private async waitForPartition(partition: number, consistency: Consistency, deadlineMs: number): Promise<void> {
    const port = this.options.port(partition);
    if (consistency.level !== 'AT_LEAST') return port.barrier(consistency, deadlineMs);
    const clusterId = this.options.clusterId();
    const positions = decodePositions(clusterId, consistency.token);
    if (typeof positions === 'string') {
      throw tokenInvalid('consistency.token', `The AT_LEAST read is impossible: ${positions}.`);
    }
    const foreign = positions.find(({ group }) => group >= this.count);
    if (foreign) {
      const message = `The token belongs to group ${foreign.group}, which is not a partition of the ledger.`;
      throw tokenInvalid('consistency.token', message);
    }
    const position = positions.find(({ group }) => group === partition);
    if (position) await port.barrier({ level: 'AT_LEAST', token: encodeToken(clusterId, position) }, deadlineMs);
  }

  /** Writes the commands of one partition, and retries while a transfer is in flight. Rejects with a NodeError. */
  private async write(part: Part, subject: string, until: number, trace?: WriteTrace): Promise<PartResult> {
    const port = this.options.port(part.partition);
    const chunk = encodeValues(RecordType.Ledger, part.commands.map(encodeCommand));
    const request = { type: 1, kind: 'records', chunk, count: part.commands.length, subject, trace } as const;
    let first: readonly OutcomeRow[] | undefined;
    for (;;) {
      const committed = await port.submit(request, Math.max(1, until - this.time.now()));
      const rows = mergeRetryOutcomes(rowsIn(committed, part.commands.length), first);
      first = rows;
      const isOpen = rows.some(({ result }) => result === ResultCode.TRANSFER_UNDER_WAY);
      if (!isOpen || this.time.now() + RETRY_DELAY_MS >= until) {
        const { baseOffset, index, time, others = [] } = committed;
        const positions = [{ group: part.partition, index }, ...others];
        return { part, rows, positions, time, offset: baseOffset + part.commands.length - 1 };
      }
      // The leader has changed. The new leader resumes the transfer, and returns its result to a retry.
      await pause(this.time, RETRY_DELAY_MS);
    }
  }

  /** Converts the partition-local handles of an outcome to global handles. */
  private withGlobalHandles({ partition, command }: Route, row: OutcomeRow): OutcomeRow {
    const isMultiPayer = command.kind === 'start_crossing' && command.multiPayer !== undefined;
    // In a multi-payer transaction, the payer may be in a different partition than the one that responded.
    const debitHandle = globalHandle(isMultiPayer ? command.from : partition, row.debitHandle);
    if (command.kind !== 'start_crossing' || row.creditHandle === 0) {
      return { ...row, debitHandle, creditHandle: globalHandle(partition, row.creditHandle) };
    }
    const { credit } = command.transfer;
    const payee = 'name' in credit ? this.ledger.account(credit.name) : undefined;
    return { ...row, debitHandle, creditHandle: payee?.handle ?? 0 };
  }

  private response(outcomes: PartitionedResult['outcomes'], responses: readonly PartResult[]): PartitionedResult {
    const indexes = new Map<number, number>();
    for (const { group, index } of responses.flatMap(({ positions }) => positions)) {
      indexes.set(group, Math.max(index, indexes.get(group) ?? 0));
    }
    if (responses.length === 0) return { outcomes, ...this.position(), baseOffset: -1, time: 0 };
    const last = responses.reduce((a, b) =>
      (a.part.callIndexes.at(-1) ?? 0) > (b.part.callIndexes.at(-1) ?? 0) ? a : b,
    );
    const positions = Array.from(indexes, ([group, index]) => ({ group, index }));
    const token = encodePositions(this.options.clusterId(), positions);
    const baseOffset = responses.length === 1 ? last.offset - last.rows.length + 1 : -1;
    return { outcomes, token, offset: last.offset, baseOffset, time: Math.max(...responses.map(({ time }) => time)) };
  }

  private all(): number[] {
    return Array.from({ length: this.count }, (_, partition) => partition);
  }
}

/** Returns the payer's and the payee's partition for a cross-partition transfer, and none for other commands. */
function involvedPartitions(command: Command): readonly number[] {
  return command.kind === 'start_crossing' ? [command.from, command.to] : [];
}

function partsOf(routes: readonly (Route | undefined)[]): readonly Part[] {
  const parts = new Map<number, Part>();
  for (const [callIndex, route] of routes.entries()) {
    if (!route) continue;
    const part = parts.get(route.partition) ?? { partition: route.partition, callIndexes: [], commands: [] };
    parts.set(route.partition, part);
    part.callIndexes.push(callIndex);
    part.commands.push(route.command);
  }
  return [...parts.values()];
}

function rowsIn({ outcomes }: Committed, count: number): readonly OutcomeRow[] {
  if (outcomes.length !== count * OUTCOME_ROW_BYTES) {
    throw new Error(`The node answered ${outcomes.length} bytes of outcomes for ${count} records.`);
  }
  return Array.from({ length: count }, (_, i) => decodeOutcomeRow(outcomes, i * OUTCOME_ROW_BYTES));
}

/**
 * Merges the outcomes of a retry with those of the previous attempt, so that this call's own writes are not reported as
 * replays.
 */
function mergeRetryOutcomes(
  rows: readonly OutcomeRow[],
  before: readonly OutcomeRow[] | undefined,
): readonly OutcomeRow[] {
  return rows.map((row, i) => {
    const earlier = before?.[i];
    if (earlier === undefined) return row;
    return earlier.result === ResultCode.TRANSFER_UNDER_WAY ? { ...row, replayed: earlier.replayed } : earlier;
  });
}

/**
 * Waits for all writes. If one fails, others may have succeeded, so the caller is told to retry everything with the
 * same ids.
 */
async function allOf<T>(writes: readonly Promise<T>[]): Promise<readonly T[]> {
  const settled = await Promise.allSettled(writes);
  const failed = settled.find((write) => write.status === 'rejected');
  if (!failed) return Promise.all(writes);
  const { reason } = failed as { readonly reason: unknown };
  if (writes.length === 1 || !(reason instanceof NodeError)) throw reason;
  const message = `Part of the call failed (${reason.message}) The rest may have been done; repeat all of it with the same ids.`;
  throw new NodeError('UNAVAILABLE', 'OUTCOME_UNKNOWN', message, { retryAfterMs: 200, cause: reason });
}
