/** The write path of the ledger: routes commands, encodes them once, and commits them in their partitions. */
import { NodeError } from '../errors/node-error';
import { type Committed, type GroupPosition, type SubmitRequest } from '../group/node-port';
import { encodeCommand } from '../ledger/commands/command-codec';
import { type Command } from '../ledger/commands/commands';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../ledger/commands/outcome-row';
import { PACKED_ROW_BYTES } from '../ledger/commands/packed-rows';
import { ResultCode, resultInfo } from '../ledger/commands/result-codes';
import { encodeRows, encodeValues, RecordType } from '../log/chunk';
import { type CrossTransferClock, pause } from './cross/cross-transfer-clock';
import { findReplayedTransactions, refusalsOf, type ReplayedTransaction } from './cross/transaction-replays';
import { type CommandResults, type Outcome, type PackedResult, type WriteOptions } from './ledger';
import { isRoute, LedgerRoutes, type Routed, withGlobalHandles } from './ledger-routes';
import { copyLedgers } from './ledger-setup';
import { placeOutcomes, splitRows, transferAt, writeOutcome } from './packed-rows';
import { type PartitionSet } from './partition-set';

/** The commands of one call that go to the same partition. */
interface Part {
  readonly partition: number;
  /** The index of each command in the call. */
  readonly callIndexes: readonly number[];
  readonly chunk: Buffer;
}

/** Where a write ended up in the logs. */
interface Written extends Pick<Committed, 'baseOffset' | 'time'> {
  readonly positions: readonly GroupPosition[];
}

/** The options of a write, with the time that is left of its deadline. */
interface Call extends WriteOptions {
  remainingMs(): number;
}

/** Delay before a transfer that is still in flight after a leader change is resubmitted. */
const RETRY_DELAY_MS = 25;

export class LedgerWriter {
  constructor(
    private readonly partitions: PartitionSet,
    private readonly time: CrossTransferClock,
  ) {}

  async submit(commands: readonly Command[], options: WriteOptions): Promise<CommandResults> {
    const { positions, ...results } = await this.writeCommands(commands, this.begin(options));
    return { ...results, token: this.partitions.tokenOf(positions) };
  }

  /** Rows whose accounts are in the same partition stay packed; the others become cross-partition transfers. */
  async submitRows(rows: Buffer, options: WriteOptions): Promise<PackedResult> {
    const { partitions } = this;
    const call = this.begin(options);
    if (partitions.count === 1) {
      // With nothing to split, the caller's rows and the leader's outcomes are passed on as they are.
      const { outcomes, index, baseOffset, time } = await this.commitRows(0, rows, call);
      return { outcomes, baseOffset, time, token: partitions.tokenOf([{ group: 0, index }]) };
    }
    const { parts, crossPartitionRows } = splitRows(rows, partitions.count);
    const outcomes = Buffer.alloc((rows.length / PACKED_ROW_BYTES) * OUTCOME_ROW_BYTES);
    const writes = parts.map(async (part): Promise<Written> => {
      const committed = await this.commitRows(part.partition, part.rows, call);
      placeOutcomes(part, committed.outcomes, outcomes);
      return writtenBy(part.partition, committed);
    });
    const writeCrossTransfers = async (): Promise<Written> => {
      const transfers = crossPartitionRows.map((rowIndex) => transferAt(rows, rowIndex));
      const written = await this.writeCommands(transfers, call);
      crossPartitionRows.forEach((rowIndex, i) => writeOutcome(outcomes, rowIndex, written.outcomes[i] as Outcome));
      return written;
    };
    if (crossPartitionRows.length > 0) writes.push(writeCrossTransfers());
    const { positions, baseOffset, time } = combined(await allOf(writes));
    return { outcomes, baseOffset, time, token: partitions.tokenOf(positions) };
  }

  private begin(options: WriteOptions): Call {
    const until = this.time.now() + options.deadlineMs;
    return { ...options, remainingMs: () => Math.max(1, until - this.time.now()) };
  }

  private async writeCommands(
    commands: readonly Command[],
    call: Call,
  ): Promise<Omit<CommandResults, 'token'> & Written> {
    const { partitions } = this;
    const routes = new LedgerRoutes(partitions.count, partitions.combinedReader);
    if (routes.needsCatchUp(commands)) await partitions.catchUp(call.remainingMs());
    const routed = routes.routesOf(commands);
    const parts = partsOf(routed);
    for (const { chunk } of parts) call.checkSize?.(chunk.length);
    const outcomes = routed.slice() as Outcome[];
    if (parts.length === 0) {
      return { outcomes, positions: partitions.appliedPositions(), offset: -1, baseOffset: -1, time: 0 };
    }
    const results = await allOf(parts.map((part) => this.writePart(part, routed, outcomes, call)));
    const { positions, baseOffset, time } = combined(results);
    const replays = findReplayedTransactions(routed, outcomes);
    if (replays.length > 0) await this.verifyReplays(replays, outcomes, positions, call);
    const createsLedgers = partitions.count > 1 && commands.some(({ kind }) => kind === 'create_ledger');
    const copies = createsLedgers ? await this.copyLedgers(positions, call) : [];
    const last = results.reduce((a, b) => (a.lastCallIndex > b.lastCallIndex ? a : b));
    return { outcomes, positions: [...positions, ...copies], offset: last.offset, baseOffset, time };
  }

  /**
   * Writes the commands of one partition, and retries while a transfer is in flight. Stores their results in
   * `outcomes`.
   */
  private async writePart(
    { partition, callIndexes, chunk }: Part,
    routed: readonly Routed[],
    outcomes: Outcome[],
    call: Call,
  ): Promise<Written & { readonly offset: number; readonly lastCallIndex: number }> {
    const count = callIndexes.length;
    let rows: readonly OutcomeRow[] = [];
    for (;;) {
      const committed = await this.commit(partition, chunk, count, call);
      const before = rows;
      rows = callIndexes.map((_, i) =>
        afterRetry(decodeOutcomeRow(committed.outcomes, i * OUTCOME_ROW_BYTES), before[i]),
      );
      if (!rows.some(isInFlight) || call.remainingMs() <= RETRY_DELAY_MS) {
        callIndexes.forEach((callIndex, i) => {
          const route = routed[callIndex] as Routed;
          if (isRoute(route))
            outcomes[callIndex] = withGlobalHandles(route, rows[i] as OutcomeRow, this.partitions.combinedReader);
        });
        const offset = committed.baseOffset + count - 1;
        return { ...writtenBy(partition, committed), offset, lastCallIndex: callIndexes[count - 1] ?? 0 };
      }
      // The leader has changed. The new leader resumes the transfer, and returns its result to a retry.
      await pause(this.time, RETRY_DELAY_MS);
    }
  }

  private commitRows(partition: number, rows: Buffer, call: Call): Promise<Committed> {
    return this.commit(partition, encodeRows(rows), rows.length / PACKED_ROW_BYTES, call);
  }

  /** Commits one chunk of ledger records, and checks that each has an outcome. */
  private async commit(partition: number, chunk: Buffer, count: number, call: Call): Promise<Committed> {
    const { subject, trace } = call;
    const request: SubmitRequest = { type: 1, kind: 'records', chunk, count, subject, ...(trace && { trace }) };
    const committed = await this.partitions.port(partition).submit(request, call.remainingMs());
    if (committed.outcomes.length === count * OUTCOME_ROW_BYTES) return committed;
    throw new Error(`The node answered ${committed.outcomes.length} bytes of outcomes for ${count} records.`);
  }

  /**
   * Checks transactions whose transfers were all replayed. If such a transaction is not a retry of the original one,
   * its outcomes are replaced with refusals.
   */
  private async verifyReplays(
    replays: readonly ReplayedTransaction[],
    outcomes: Outcome[],
    positions: readonly GroupPosition[],
    call: Call,
  ): Promise<void> {
    const { partitions } = this;
    // The leaders may have applied transfers that this node has not, so catch up to their positions first.
    await partitions.reach(positions, call.remainingMs());
    for (const { first, partition, transfers } of replays) {
      const starts = transfers.map(({ id }) => partitions.reader(partition).transferById(id)?.crossTransfer?.start);
      const [start] = starts;
      if (start === undefined) continue;
      const { records } = await partitions.port(partition).readRecords(start, 1, call.remainingMs());
      const refusals = records[0] ? refusalsOf(transfers, starts, records[0].value) : [];
      refusals.forEach((result, i) => (outcomes[first + i] = resultInfo(result)));
    }
  }

  /** Copies new ledgers from partition 0, which has decided their outcomes, to the other partitions. */
  private async copyLedgers(created: readonly GroupPosition[], call: Call): Promise<readonly GroupPosition[]> {
    const { partitions } = this;
    await partitions.reach(created, call.remainingMs());
    const copies = partitions.all.slice(1).map(async (group) => {
      const copied = await copyLedgers(partitions.reader(0), partitions.port(group), call.remainingMs());
      return copied ? [{ group, index: copied.index }] : [];
    });
    return (await Promise.all(copies)).flat();
  }
}

/** Groups the commands by partition, and encodes each group as one chunk. */
function partsOf(routed: readonly Routed[]): readonly Part[] {
  const parts = new Map<number, { readonly callIndexes: number[]; readonly records: Buffer[] }>();
  routed.forEach((route, callIndex) => {
    if (!isRoute(route)) return;
    let part = parts.get(route.partition);
    if (!part) parts.set(route.partition, (part = { callIndexes: [], records: [] }));
    part.callIndexes.push(callIndex);
    part.records.push(encodeCommand(route.command));
  });
  return Array.from(parts, ([partition, { callIndexes, records }]) => {
    return { partition, callIndexes, chunk: encodeValues(RecordType.Ledger, records) };
  });
}

function writtenBy(group: number, { index, baseOffset, time, others = [] }: Committed): Written {
  return { baseOffset, time, positions: [{ group, index }, ...others] };
}

/** Combines the writes of one call. Writes to several partitions have no common first offset. */
function combined(writes: readonly Written[]): Written {
  const [first] = writes;
  if (first && writes.length === 1) return first;
  const time = Math.max(...writes.map((write) => write.time));
  return { baseOffset: -1, time, positions: writes.flatMap(({ positions }) => positions) };
}

function isInFlight({ result }: OutcomeRow): boolean {
  return result === ResultCode.TRANSFER_UNDER_WAY;
}

/** Merges the outcome of a retry with the previous one, so that this call's own write is not reported as a replay. */
function afterRetry(row: OutcomeRow, earlier: OutcomeRow | undefined): OutcomeRow {
  if (earlier === undefined) return row;
  return isInFlight(earlier) ? { ...row, replayed: earlier.replayed } : earlier;
}

/**
 * Waits for all writes. If one fails, others may have succeeded, so the caller is told to retry everything with the
 * same ids.
 */
async function allOf<T>(writes: readonly Promise<T>[]): Promise<readonly T[]> {
  if (writes.length === 1) return [await (writes[0] as Promise<T>)];
  const failed = (await Promise.allSettled(writes)).find((write) => write.status === 'rejected');
  if (!failed) return Promise.all(writes);
  const { reason } = failed as { readonly reason: unknown };
  if (!(reason instanceof NodeError)) throw reason;
  const message = `Part of the call failed (${reason.message}) The rest may have been done; repeat all of it with the same ids.`;
  throw new NodeError('OUTCOME_UNKNOWN', message, { retryAfterMs: 200, cause: reason });
}
