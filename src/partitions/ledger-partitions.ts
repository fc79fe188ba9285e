import {
  type Committed,
  type Consistency,
  type GroupPort,
  type GroupPosition,
  type LedgerPartitions,
  NodeError,
  type NodePosition,
  type PackedAnswer,
  type PartitionedAnswer,
  type ReadPort,
  type WatchPort,
  type WriteTrace,
} from '../group/node-port';
import { decodePositions, encodePositions, encodeToken, tokenInvalid } from '../group/token';
import { type Command } from '../ledger/commands/commands';
import { encodeCommand } from '../ledger/commands/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../ledger/commands/outcome-row';
import { ResultCode, resultInfo, type ResultInfo } from '../ledger/commands/result-codes';
import { type AnswerTo, type AsOf, type HistoryQuestion } from '../ledger/history';
import { type LedgerReader } from '../ledger/reader';
import { PACKED_ROW_BYTES } from '../ledger/commands/packed-rows';
import { encodeRows, encodeValues, RecordType } from '../log/chunk';
import { AccountsPort } from './accounts-port';
import { type CrossingTime, pause, systemCrossingTime } from './crossing-time';
import { type Apply, LedgerDryRun } from './ledger-dry-run';
import { outerHandle, partitionOfAccount } from './ledger-places';
import { PartitionedReader } from './ledger-reader';
import { isRoute, LedgerRoutes, type Route } from './ledger-routes';
import { copyLedgers } from './ledger-setup';
import { type LinkedRepeat, linkedRepeats, refusalsOf } from './linked-repeats';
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
  readonly time?: CrossingTime | undefined;
}

/** The commands of one call that go to the same partition. */
interface Part {
  readonly partition: number;
  /** The index of each command in the call. */
  readonly places: number[];
  readonly commands: Command[];
}

interface PartAnswer extends Pick<Committed, 'time'> {
  readonly part: Part;
  readonly rows: readonly OutcomeRow[];
  readonly positions: readonly GroupPosition[];
  /** Offset of the last record. */
  readonly offset: number;
}

/** Delay before a transfer that is still in flight after a leader change is resubmitted. */
const AGAIN_MILLIS = 25;

/** Presents a ledger with several partitions to the APIs as one ledger. Every node has a replica of every partition. */
export class PartitionedLedger implements LedgerPartitions, ReadPort {
  readonly count: number;
  readonly ledger: PartitionedReader;
  private readonly time: CrossingTime;

  constructor(private readonly options: PartitionedLedgerOptions) {
    this.count = options.count;
    this.time = options.time ?? systemCrossingTime;
    this.ledger = new PartitionedReader(options.count, options.reader);
  }

  history<Q extends HistoryQuestion>(
    partition: number,
    question: Q,
    needs: AsOf,
    deadlineMs: number,
  ): Promise<AnswerTo<Q>> {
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
  ): Promise<PartitionedAnswer> {
    const until = this.time.now() + deadlineMs;
    if (commands.some(({ kind }) => kind === 'create_ledger'))
      return this.createLedgers(commands, subject, until, trace);
    const routes = new LedgerRoutes(this.count, this.ledger);
    if (commands.some((command) => routes.isUnknown(command)))
      await this.barrier({ level: 'LINEARIZABLE' }, deadlineMs);
    const routed = routes.routesOf(commands);
    const parts = partsOf(routed.map((route) => (isRoute(route) ? route : undefined)));
    const answers = await allOf(parts.map((part) => this.write(part, subject, until, trace)));
    const outcomes: (OutcomeRow | ResultInfo)[] = routed.map((route) => route as ResultInfo);
    for (const { part, rows } of answers) {
      const { commands: written, partition, places } = part;
      places.forEach((place, i) => {
        outcomes[place] = this.outside({ partition, command: written[i] as Command }, rows[i] as OutcomeRow);
      });
    }
    const repeats = linkedRepeats(routed, outcomes);
    if (repeats.length > 0) await this.checkRepeats(repeats, outcomes, answers, until);
    return this.answer(outcomes, answers);
  }

  /**
   * Checks transactions whose transfers were all replayed. If such a transaction is not a retry of the original one,
   * its outcomes are replaced with refusals.
   */
  private async checkRepeats(
    repeats: readonly LinkedRepeat[],
    outcomes: (OutcomeRow | ResultInfo)[],
    answers: readonly PartAnswer[],
    until: number,
  ): Promise<void> {
    const left = (): number => Math.max(1, until - this.time.now());
    // The leaders may have applied transfers that this node has not, so catch up to their positions first.
    const { token } = this.answer(outcomes, answers);
    for (const repeat of repeats) {
      const { first, partition, transfers } = repeat;
      await this.reached(partition, { level: 'AT_LEAST', token }, left());
      const starts = transfers.map(({ id }) => this.ledger.transferIn(partition, id)?.crossing?.start);
      const [start] = starts;
      if (start === undefined) continue;
      const { records } = await this.options.port(partition).readRecords(start, 1, left());
      const refusals = records[0] ? refusalsOf(transfers, starts, records[0].value) : [];
      refusals.forEach((result, i) => (outcomes[first + i] = resultInfo(result)));
    }
  }

  /**
   * Submits packed rows. Rows whose accounts are in the same partition stay packed; the others become cross-partition
   * transfers.
   */
  async submitRows(rows: Buffer, subject: string, deadlineMs: number, trace?: WriteTrace): Promise<PackedAnswer> {
    const until = this.time.now() + deadlineMs;
    const { parts, crossing } = splitRows(rows, this.count);
    const transfers = crossing.map((place) => transferAt(rows, place));
    const outcomes = Buffer.alloc((rows.length / PACKED_ROW_BYTES) * OUTCOME_ROW_BYTES);
    const writes = parts.map(async (part) => {
      const count = part.places.length;
      const request = { type: 1, kind: 'records', chunk: encodeRows(part.rows), count, subject, trace } as const;
      const committed = await this.options.port(part.partition).submit(request, Math.max(1, until - this.time.now()));
      placeOutcomes(part, committed.outcomes, outcomes);
      const { index, baseOffset, time } = committed;
      const token = encodeToken(this.options.clusterId(), { group: part.partition, index });
      return { token, baseOffset, time };
    });
    const between = async (): Promise<Omit<PackedAnswer, 'outcomes'>> => {
      const answer = await this.submit(transfers, subject, deadlineMs, trace);
      crossing.forEach((place, i) => writeOutcome(outcomes, place, answer.outcomes[i] as OutcomeRow | ResultInfo));
      return answer;
    };
    const answers = await allOf(transfers.length === 0 ? writes : [...writes, between()]);
    const token = answers.map((answer) => answer.token).reduce((a, b) => mergedToken(a, b) ?? a);
    const baseOffset = answers.length === 1 ? (answers[0]?.baseOffset ?? -1) : -1;
    return { outcomes, token, baseOffset, time: Math.max(...answers.map(({ time }) => time)) };
  }

  dryRun<T>(commands: readonly Command[], look: (outcomes: PartitionedAnswer['outcomes']) => T): T {
    const routed = new LedgerRoutes(this.count, this.ledger).routesOf(commands);
    const routes = routed.filter(isRoute);
    const involved = new Set(routes.flatMap(({ command, partition }) => [partition, ...partiesOf(command)]));
    const applies = new Map<number, Apply>();
    const run = new LedgerDryRun((partition) => {
      return { apply: applies.get(partition) as Apply, reader: this.options.reader(partition) };
    });
    const tryIn = (left: readonly number[]): T => {
      const [partition, ...others] = left;
      if (partition !== undefined) {
        const port = this.options.port(partition);
        if (!port.tryOut) throw new Error(`Partition ${partition} is on this node, but does not support dry runs.`);
        return port.tryOut((apply) => {
          applies.set(partition, apply);
          return tryIn(others);
        });
      }
      const rows = run.run(routes);
      const tried = routes.map((route, i) => this.outside(route, rows[i] as OutcomeRow));
      let next = 0;
      return look(routed.map((route) => (isRoute(route) ? (tried[next++] as OutcomeRow) : route)));
    };
    return tryIn([...involved]);
  }

  /** Creates the ledgers in partition 0, which decides the outcome, and then copies them to the other partitions. */
  private async createLedgers(
    commands: readonly Command[],
    subject: string,
    until: number,
    trace?: WriteTrace,
  ): Promise<PartitionedAnswer> {
    const part: Part = { partition: 0, places: commands.map((_, i) => i), commands: [...commands] };
    const answer = await this.write(part, subject, until, trace);
    const left = (): number => Math.max(1, until - this.time.now());
    const [position] = answer.positions as [GroupPosition];
    const token = encodeToken(this.options.clusterId(), position);
    await this.reached(0, { level: 'AT_LEAST', token }, left());
    const copies = this.all().map(async (partition): Promise<GroupPosition[]> => {
      const to = this.options.port(partition);
      const copied = partition === 0 ? undefined : await copyLedgers(this.options.reader(0), to, left());
      return copied ? [{ group: partition, index: copied.index }] : [];
    });
    const positions = [...answer.positions, ...(await Promise.all(copies)).flat()];
    return this.answer(answer.rows, [{ ...answer, positions }]);
  }

  private portOf(partitions: readonly number[]): AccountsPort {
    const { clusterId, port } = this.options;
    const reached = this.reached.bind(this);
    return new AccountsPort({ partitions, ledger: this.ledger, clusterId, port, reached });
  }

  /**
   * Waits until a partition is recent enough. A consistency token without a position for the partition imposes no wait.
   */
  private async reached(partition: number, consistency: Consistency, deadlineMs: number): Promise<void> {
    const port = this.options.port(partition);
    if (consistency.level !== 'AT_LEAST') return port.barrier(consistency, deadlineMs);
    const clusterId = this.options.clusterId();
    const positions = decodePositions(clusterId, consistency.token);
    if (typeof positions === 'string') {
      throw tokenInvalid('consistency.token', `The AT_LEAST read is impossible: ${positions}.`);
    }
    const stranger = positions.find(({ group }) => group >= this.count);
    if (stranger) {
      const message = `The token belongs to group ${stranger.group}, which is not a partition of the ledger.`;
      throw tokenInvalid('consistency.token', message);
    }
    const position = positions.find(({ group }) => group === partition);
    if (position) await port.barrier({ level: 'AT_LEAST', token: encodeToken(clusterId, position) }, deadlineMs);
  }

  /** Writes the commands of one partition, and retries while a transfer is in flight. Rejects with a NodeError. */
  private async write(part: Part, subject: string, until: number, trace?: WriteTrace): Promise<PartAnswer> {
    const port = this.options.port(part.partition);
    const chunk = encodeValues(RecordType.Ledger, part.commands.map(encodeCommand));
    const request = { type: 1, kind: 'records', chunk, count: part.commands.length, subject, trace } as const;
    let first: readonly OutcomeRow[] | undefined;
    for (;;) {
      const committed = await port.submit(request, Math.max(1, until - this.time.now()));
      const rows = settledRows(rowsIn(committed, part.commands.length), first);
      first = rows;
      const isOpen = rows.some(({ result }) => result === ResultCode.TRANSFER_UNDER_WAY);
      if (!isOpen || this.time.now() + AGAIN_MILLIS >= until) {
        const { baseOffset, index, time, others = [] } = committed;
        const positions = [{ group: part.partition, index }, ...others];
        return { part, rows, positions, time, offset: baseOffset + part.commands.length - 1 };
      }
      // The leader has changed. The new leader resumes the transfer, and returns its result to a retry.
      await pause(this.time, AGAIN_MILLIS);
    }
  }

  /** Converts the partition-local handles of an outcome to global handles. */
  private outside({ partition, command }: Route, row: OutcomeRow): OutcomeRow {
    const isSpread = command.kind === 'start_crossing' && command.spread !== undefined;
    // In a multi-payer transaction, the payer may be in a different partition than the one that responded.
    const debitHandle = outerHandle(isSpread ? command.from : partition, row.debitHandle);
    if (command.kind !== 'start_crossing' || row.creditHandle === 0) {
      return { ...row, debitHandle, creditHandle: outerHandle(partition, row.creditHandle) };
    }
    const { credit } = command.transfer;
    const payee = 'name' in credit ? this.ledger.account(credit.name) : undefined;
    return { ...row, debitHandle, creditHandle: payee?.handle ?? 0 };
  }

  private answer(outcomes: PartitionedAnswer['outcomes'], answers: readonly PartAnswer[]): PartitionedAnswer {
    const indexes = new Map<number, number>();
    for (const { group, index } of answers.flatMap(({ positions }) => positions)) {
      indexes.set(group, Math.max(index, indexes.get(group) ?? 0));
    }
    if (answers.length === 0) return { outcomes, ...this.position(), baseOffset: -1, time: 0 };
    const last = answers.reduce((a, b) => ((a.part.places.at(-1) ?? 0) > (b.part.places.at(-1) ?? 0) ? a : b));
    const positions = Array.from(indexes, ([group, index]) => ({ group, index }));
    const token = encodePositions(this.options.clusterId(), positions);
    const baseOffset = answers.length === 1 ? last.offset - last.rows.length + 1 : -1;
    return { outcomes, token, offset: last.offset, baseOffset, time: Math.max(...answers.map(({ time }) => time)) };
  }

  private all(): number[] {
    return Array.from({ length: this.count }, (_, partition) => partition);
  }
}

/** Returns the payer's and the payee's partition for a cross-partition transfer, and none for other commands. */
function partiesOf(command: Command): readonly number[] {
  return command.kind === 'start_crossing' ? [command.from, command.to] : [];
}

function partsOf(routes: readonly (Route | undefined)[]): readonly Part[] {
  const parts = new Map<number, Part>();
  for (const [place, route] of routes.entries()) {
    if (!route) continue;
    const part = parts.get(route.partition) ?? { partition: route.partition, places: [], commands: [] };
    parts.set(route.partition, part);
    part.places.push(place);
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
function settledRows(rows: readonly OutcomeRow[], before: readonly OutcomeRow[] | undefined): readonly OutcomeRow[] {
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
