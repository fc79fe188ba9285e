/**
 * The write path of the ledger: routes the commands of a call, encodes them once, and commits them in their partitions.
 */
import { NodeError } from '../errors/node-error';
import { type Committed, type GroupPosition, type SubmitRequest } from '../group/node-port';
import { decodeCommands, encodeCommands } from '../ledger/commands/command-codec';
import { type Command } from '../ledger/commands/commands';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../ledger/commands/outcome-row';
import { PACKED_ROW_BYTES } from '../ledger/commands/packed-rows';
import { ResultCode, resultCodeByName, resultInfo } from '../ledger/commands/result-codes';
import { encodeRecords, encodeRows, RecordType } from '../log/chunk';
import { idKey, nextRound, type RoutedUnit, type Unit, unitsOf } from './legacy/call-rounds';
import { pause } from './cross/cross-transfer-clock';
import { findReplayedTransactions, refusalsOf } from './legacy/transaction-replays';
import { type IdClaims, type WantedId } from './id-claims';
import { homeOfId } from './id-placement';
import { type CommandResults, type Outcome, type PackedResult, type RecordResults, type WriteOptions } from './ledger';
import { isComputed, isRoute, LedgerRoutes, type Route } from './legacy/ledger-routes';
import { copyLedgers, isCopiedToPartitions, missingSetup } from './ledger-setup';
import { asRow, copyRowsForPartition, placeOutcomes, rowId, splitRows, transferAt, writeOutcome } from './packed-rows';
import { touchRoutingData } from './reads/routed-data';
import { type PartitionSet } from './partition-set';
import { outcomesOfDirectPart, withGlobalHandles } from './global-outcomes';
import { type DirectPart, DirectRoutes } from './direct-routes';
import { NO_PARTS } from '../ledger/transfer-parts';

/** The commands of one round that go to the same partition. */
interface Part {
  readonly partition: number;
  /** The index of each command in the call. */
  readonly callIndexes: number[];
  readonly routes: Route[];
}

/** Initial delay before postponed transfers are submitted again. It doubles with each attempt. */
const MIN_RETRY_DELAY_MS = 2;
const MAX_RETRY_DELAY_MS = 250;
/** With this factor, even calls that are a microsecond apart get very different pauses. */
const JITTER_PER_MS = 618.034;
const NOT_WRITTEN_OUTCOME = resultInfo(ResultCode.PARTITION_UNAVAILABLE);

/** One call that writes to the ledger. */
export class LedgerWrite {
  private readonly deadline: number;
  private readonly positions: GroupPosition[] = [];
  /** Maps each id of this call (see `idKey`) to the partition that has used the id, as learned from claims. */
  private readonly idOwners = new Map<string, number>();
  /** The transactions (by `idKey`) that are being retried on their alternative route. */
  private readonly reroutedIds = new Set<string>();
  private chunks = 0;
  private baseOffset = -1;
  private time = 0;
  private lastWritten = { callIndex: -1, offset: -1 };

  constructor(
    private readonly partitions: PartitionSet,
    private readonly claims: IdClaims,
    private readonly options: WriteOptions,
  ) {
    this.deadline = partitions.time.now() + options.deadlineMs;
  }

  async submit(commands: readonly Command[]): Promise<CommandResults> {
    const outcomes = await this.flagPartialWrite(
      this.partitions.count === 1 ? this.writeUnrouted(commands) : this.writeRouted(commands),
    );
    return { outcomes, offset: this.lastWritten.offset, ...this.summary() };
  }

  async submitRecords(records: readonly Buffer[], count: number): Promise<RecordResults> {
    if (this.partitions.count > 1) {
      const body = records.length === 1 ? (records[0] as Buffer) : Buffer.concat(records);
      const outcomes = await this.flagPartialWrite(this.writeEncoded(body, count, () => decodeCommands(body)));
      return { outcomes: outcomes.map(asRow), ...this.summary() };
    }
    const chunk = encodeRecords(RecordType.Ledger, records, count);
    this.options.checkSize?.(chunk.length);
    const committed = await this.commit(0, chunk, count);
    const outcomes: OutcomeRow[] = [];
    for (let i = 0; i < count; i++) outcomes.push(decodeOutcomeRow(committed.outcomes, i * OUTCOME_ROW_BYTES));
    return { outcomes, ...this.summary() };
  }

  async submitRows(rows: Buffer): Promise<PackedResult> {
    // If the rows need not be split, the caller's rows and the leader's outcomes are passed on unchanged.
    const outcomes =
      this.partitions.count === 1
        ? (await this.commitRows(0, rows)).outcomes
        : await this.flagPartialWrite(this.writeRows(rows));
    return { outcomes, ...this.summary() };
  }

  /** Writes to a ledger with one partition, which needs no routing, no claims and no second round. */
  private async writeUnrouted(commands: readonly Command[]): Promise<readonly Outcome[]> {
    const { outcomes, baseOffset } = await this.commit(0, this.encode(commands), commands.length);
    this.lastWritten = { callIndex: commands.length - 1, offset: baseOffset + commands.length - 1 };
    return commands.map((_, i) => decodeOutcomeRow(outcomes, i * OUTCOME_ROW_BYTES));
  }

  /**
   * Writes packed rows. Rows whose accounts and id all belong to one partition stay packed, and the other rows are
   * converted to commands.
   */
  private async writeRows(rows: Buffer): Promise<Buffer> {
    const { partitions, claims } = this;
    const usesClaims = await claims.prepare(() => this.remainingMs());
    const { localRows, crossPartitionRows } = splitRows(rows, partitions.count);
    const outcomes = Buffer.alloc((rows.length / PACKED_ROW_BYTES) * OUTCOME_ROW_BYTES);
    const unpack = async (rowIndexes: readonly number[], isRetry: boolean): Promise<void> => {
      if (rowIndexes.length === 0) return;
      const commands = rowIndexes.map((rowIndex) => transferAt(rows, rowIndex));
      const written = await this.writeInRounds(commands, isRetry, await this.prepare(true));
      rowIndexes.forEach((rowIndex, i) => writeOutcome(outcomes, rowIndex, written[i] as Outcome));
    };
    const writePacked = async (partitionRowIndexes: readonly number[], partition: number): Promise<void> => {
      const ids = partitionRowIndexes.map((rowIndex): WantedId => ({
        id: rowId(rows, rowIndex),
        isTransaction: false,
        partition,
      }));
      const isFree = (router: LedgerRoutes, { id }: WantedId): boolean =>
        router.otherOwner(id, false, partition) === undefined;
      const freeIds = new Set(await this.route([], (router) => ids.filter((wanted) => isFree(router, wanted))));
      const denials = usesClaims ? await claims.claim([...freeIds], false, () => this.remainingMs()) : undefined;
      for (const wanted of denials?.keys() ?? []) freeIds.delete(wanted);
      const rowIndexes = partitionRowIndexes.filter((_, i) => freeIds.has(ids[i] as WantedId));
      if (rowIndexes.length > 0) {
        const committed = await this.commitRows(partition, copyRowsForPartition(rows, rowIndexes, partition));
        placeOutcomes({ partition, rowIndexes }, committed.outcomes, outcomes);
      }
      const mustResubmit = (rowIndex: number, i: number): boolean =>
        !freeIds.has(ids[i] as WantedId) || mustRepeat(outcomes.readUInt8(rowIndex * OUTCOME_ROW_BYTES));
      await unpack(partitionRowIndexes.filter(mustResubmit), true);
    };
    await awaitAllWrites([...localRows.map(writePacked), unpack(crossPartitionRows, false)]);
    return outcomes;
  }

  private async writeRouted(commands: readonly Command[]): Promise<readonly Outcome[]> {
    const mayBeDirect = commands.every(
      (command) => command.kind === 'transfer' && command.id.kind === 'uuid' && !command.group,
    );
    if (mayBeDirect) return this.writeEncoded(encodeCommands(commands), commands.length, () => commands);
    const usesClaims = await this.prepare(commands.some((command) => 'id' in command));
    // An earlier attempt at a computed transaction may have claimed its ids for other partitions.
    return this.writeInRounds(commands, isComputed(commands), usesClaims);
  }

  /**
   * Writes transfers in one round if all transfers have direct routes.
   * @param decode returns the same transfers as commands. Commands are needed for retries, and for transfers without a
   * direct route.
   */
  private async writeEncoded(
    records: Buffer,
    count: number,
    decode: () => readonly Command[],
  ): Promise<readonly Outcome[]> {
    const { partitions } = this;
    const usesClaims = await this.prepare(true);
    const routes = usesClaims ? DirectRoutes.of(records, partitions.combinedReader.placement) : undefined;
    if (!routes || !(await this.route([], (router) => routes.areConfirmedBy(router, partitions.hasOnlyClaimedIds))))
      return this.writeInRounds(decode(), false, usesClaims);
    const outcomes = new Array<Outcome>(count).fill(NOT_WRITTEN_OUTCOME);
    const { parts } = routes;
    const chunks = parts.map((part) => this.toChunk(part.records.finish(), part.callIndexes.length));
    await awaitAllWrites(parts.map((part, i) => this.writeDirectPart(part, chunks[i] as Buffer, outcomes)));
    if (!outcomes.some(isUnfinished) || !(await this.pauseBetweenRounds(MIN_RETRY_DELAY_MS))) return outcomes;
    return this.writeInRounds(decode(), true, usesClaims, outcomes);
  }

  private async writeDirectPart(part: DirectPart, chunk: Buffer, outcomes: Outcome[]): Promise<void> {
    const { partitions } = this;
    const committed = await this.commit(part.partition, chunk, part.callIndexes.length);
    const rows = await partitions.lookUp(this.remainingMs(), () =>
      outcomesOfDirectPart(part, committed.outcomes, partitions.combinedReader),
    );
    this.storeOutcomes(part.callIndexes, rows, committed, outcomes);
  }

  /** Waits until commands can be routed. Resolves to whether their ids have to be claimed. */
  private async prepare(hasIds: boolean): Promise<boolean> {
    const { partitions } = this;
    if (partitions.lacksFirstLedger()) {
      // Catch up first. Otherwise a partition that lacks the commands' ledger would refuse the commands, and the
      // refusals would use up their ids.
      await partitions.catchUp(this.remainingMs());
      await this.copyLedgers();
      await partitions.reach(this.positions, this.remainingMs());
    }
    return hasIds && this.claims.prepare(() => this.remainingMs());
  }

  /**
   * Writes rounds until every command has a final outcome, or until the deadline.
   * @param usesClaims the result of `prepare`
   * @param outcomes the outcomes so far. Only commands without a final outcome are written
   */
  private async writeInRounds(
    commands: readonly Command[],
    isRetry: boolean,
    usesClaims: boolean,
    outcomes: Outcome[] = commands.map(() => NOT_WRITTEN_OUTCOME),
  ): Promise<readonly Outcome[]> {
    const { partitions } = this;
    let pending: readonly Unit[] = unitsOf(commands).filter(({ first }) => isUnfinished(outcomes[first] as Outcome));
    for (let delayMs = 0; pending.length > 0;) {
      const round = await this.nextRound(pending);
      const claimedUnits = usesClaims ? await this.claimIds(round, outcomes, isRetry || delayMs > 0) : round;
      await this.writeRoutes(claimedUnits, outcomes);
      for (const unit of claimedUnits) if (unit.ids[0]?.isTransaction) await this.verifyReplay(unit, outcomes);
      const reroutedBefore = this.reroutedIds.size;
      for (const unit of claimedUnits) this.rerouteIfUnrecognized(unit, outcomes);
      // The alternative route depends on the first attempt, which this node may not have applied yet.
      if (this.reroutedIds.size > reroutedBefore) await partitions.reach(this.positions, this.remainingMs());
      const unfinished = round.filter((unit) => needsAnotherRound(unit, outcomes));
      pending = [...unfinished, ...pending.slice(round.length)];
      if (pending.length === 0) break;
      delayMs = unfinished.length === 0 ? 0 : Math.min(Math.max(MIN_RETRY_DELAY_MS, 2 * delayMs), MAX_RETRY_DELAY_MS);
      if (!(await this.pauseBetweenRounds(delayMs))) break;
    }
    if (commands.some(({ kind }) => kind === 'update_account')) partitions.recentAccounts.clear();
    if (commands.some(({ kind }) => isCopiedToPartitions(kind))) await this.copyLedgers();
    return outcomes;
  }

  /**
   * Tries a transaction on its alternative route if the transaction's id is already in use. The transaction may be a
   * retry, and a retry is recognized only on the route that the first attempt took.
   */
  private rerouteIfUnrecognized(
    { first, commands, routes: [route], ids: [wanted] }: RoutedUnit,
    outcomes: Outcome[],
  ): void {
    if (!route || !isRoute(route) || route.hasAlternative !== true || !wanted) return;
    const [outcome, key] = [outcomes[first] as Outcome, idKey(wanted.id, true)];
    const isRefused = 'result' in outcome && outcome.result === ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS;
    if (!isRefused || this.reroutedIds.has(key)) return;
    this.reroutedIds.add(key);
    outcomes.fill(NOT_WRITTEN_OUTCOME, first, first + commands.length);
  }

  private async nextRound(pending: readonly Unit[]): Promise<readonly RoutedUnit[]> {
    const commands = this.partitions.holdsAll ? [] : pending.flatMap((unit) => unit.commands);
    const round = await this.route(commands, (router) =>
      pending.some((unit) => router.needsCatchUp(unit.commands)) ? undefined : nextRound(pending, router),
    );
    if (round) return round;
    await this.partitions.catchUp(this.remainingMs());
    return this.route(commands, (router) => nextRound(pending, router));
  }

  /**
   * Runs `work` with a router. `work` is repeated if it needs data that must first be fetched from another node.
   * @param commands the commands that `work` routes, so that their accounts are fetched together
   */
  private route<T>(commands: readonly Command[], work: (router: LedgerRoutes) => T): Promise<T> {
    const { partitions } = this;
    return partitions.lookUp(this.remainingMs(), () => {
      partitions.prefetch((reader) => commands.forEach((command) => touchRoutingData(command, reader)));
      return work(this.router());
    });
  }

  /** Waits before the next round. Resolves to false if there is no time left for another round. */
  private async pauseBetweenRounds(delayMs: number): Promise<boolean> {
    const { partitions } = this;
    // The length of the pause differs between callers, so that two transactions that block each other do not retry at
    // the same moment. The clock serves as the source of randomness, because the simulator controls it.
    const pauseMs = Math.ceil(delayMs * (1 + ((partitions.time.now() * JITTER_PER_MS) % 1)));
    if (this.remainingMs() <= pauseMs + MIN_RETRY_DELAY_MS) return false;
    // Wait until this node has applied the earlier rounds, because the routing of later rounds depends on them.
    await partitions.reach(this.positions, this.remainingMs());
    if (pauseMs > 0) await pause(partitions.time, pauseMs);
    return true;
  }

  /**
   * Claims the ids that the units need, and returns the units that can be written now. The first unit whose claim is
   * denied has to be routed again, and all later units wait for that unit, so that the call's commands stay in order.
   */
  private async claimIds(
    round: readonly RoutedUnit[],
    outcomes: Outcome[],
    isRetry: boolean,
  ): Promise<readonly RoutedUnit[]> {
    const isInHomePartition = ({ id, partition }: WantedId): boolean =>
      !isRetry && homeOfId(id, this.partitions.count) === partition;
    const { unused, shared } = await this.route([], (router) => {
      const ids = round.flatMap((unit) => unit.ids).filter((one) => !isInHomePartition(one));
      const usedIds = new Set(ids.filter((one) => router.isUsedIn(one.id, one.isTransaction, one.partition)));
      // Every payer's partition has stored the transaction's id, but only the first payer's partition owns the id.
      return {
        unused: ids.filter((one) => !usedIds.has(one)),
        shared: [...usedIds].filter((one) => isRetry && one.isTransaction),
      };
    });
    const denials = await this.claims.claim(unused, isRetry, () => this.remainingMs(), shared);
    if (denials.size === 0) return round;
    const claimedUnits: RoutedUnit[] = [];
    let isWaiting = false;
    for (const unit of round) {
      const [firstId] = unit.ids;
      const firstDenial = firstId?.isTransaction ? denials.get(firstId) : undefined;
      const isTaken =
        firstDenial?.kind === 'refused' && firstDenial.result === ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS;
      const isReplay = isTaken && (await this.wasRefused(unit));
      const unitDenials = unit.ids.slice(isReplay ? 1 : 0).flatMap((id) => denials.get(id) ?? []);
      for (const one of unit.ids) {
        const denial = denials.get(one);
        if (denial?.kind === 'used') this.idOwners.set(idKey(one.id, false), denial.partition);
      }
      const refusal = unitDenials.find((denial) => denial.kind === 'refused' && !mustRepeat(denial.result));
      if (refusal?.kind === 'refused')
        outcomes.fill(resultInfo(refusal.result), unit.first, unit.first + unit.commands.length);
      else if (unitDenials.length > 0) isWaiting = true;
      else if (!isWaiting) claimedUnits.push(unit);
    }
    return claimedUnits;
  }

  /**
   * Whether a payer's partition has refused the same multi-payer transaction before. Under rules version 3, only that
   * partition stored the transaction's id. The first payer's partition then cannot claim the id, and does not need to.
   */
  private async wasRefused({ routes }: RoutedUnit): Promise<boolean> {
    const { partitions } = this;
    const commands = routes.filter(isRoute).map(({ command }) => command);
    return partitions.lookUp(this.remainingMs(), () =>
      commands.some((command) => {
        if (command.kind !== 'start_crossing' || !command.multiPayer || !command.transfer.group) return false;
        const payer = partitions.combinedReader.inFlightIn(command.from);
        return payer.hasRefused(command.transfer.group.id, command.multiPayer.digest);
      }),
    );
  }

  private async writeRoutes(round: readonly RoutedUnit[], outcomes: Outcome[]): Promise<void> {
    const parts = new Map<number, Part>();
    for (const { first, routes } of round) {
      routes.forEach((route, i) => {
        if (!isRoute(route)) return void (outcomes[first + i] = route);
        let part = parts.get(route.partition);
        if (!part) parts.set(route.partition, (part = { partition: route.partition, callIndexes: [], routes: [] }));
        part.callIndexes.push(first + i);
        part.routes.push(route);
      });
    }
    // Encode all parts first, so that a call that is too large is refused before anything is written.
    const chunks = Array.from(parts.values(), ({ routes }) => this.encode(routes.map(({ command }) => command)));
    await awaitAllWrites(Array.from(parts.values(), (part, i) => this.writePart(part, chunks[i] as Buffer, outcomes)));
  }

  private async writePart({ partition, callIndexes, routes }: Part, chunk: Buffer, outcomes: Outcome[]): Promise<void> {
    const committed = await this.commit(partition, chunk, routes.length);
    const { partitions } = this;
    const rows = await partitions.lookUp(this.remainingMs(), () =>
      routes.map((route, i) =>
        withGlobalHandles(
          route,
          decodeOutcomeRow(committed.outcomes, i * OUTCOME_ROW_BYTES),
          partitions.combinedReader,
        ),
      ),
    );
    this.storeOutcomes(callIndexes, rows, committed, outcomes);
  }

  /** Puts the outcomes of one part at their positions in the call. */
  private storeOutcomes(
    callIndexes: readonly number[],
    rows: readonly OutcomeRow[],
    { baseOffset }: Committed,
    outcomes: Outcome[],
  ): void {
    callIndexes.forEach((callIndex, i) => {
      outcomes[callIndex] = outcomeAfterRetry(rows[i] as OutcomeRow, outcomes[callIndex] as Outcome);
    });
    const callIndex = callIndexes.at(-1) ?? -1;
    if (callIndex >= this.lastWritten.callIndex) this.lastWritten = { callIndex, offset: baseOffset + rows.length - 1 };
  }

  /**
   * Checks a transaction whose transfers were all replayed. If the transaction is not a retry of the original
   * transaction, its outcomes are replaced with refusals.
   */
  private async verifyReplay(unit: RoutedUnit, outcomes: Outcome[]): Promise<void> {
    const { partitions } = this;
    const [replay] = findReplayedTransactions(unit.routes, outcomesOf(unit, outcomes));
    if (replay === undefined) return;
    const { partition, transfers } = replay;
    // The leader may have applied transfers that this node has not applied yet.
    await partitions.reach(this.positions, this.remainingMs());
    const stored = await partitions.lookUp(this.remainingMs(), () =>
      transfers.map(({ id }) => partitions.reader(partition).transferById(id, NO_PARTS)),
    );
    const start = stored[0]?.group === undefined ? stored[0]?.crossTransfer?.start : undefined;
    const read =
      start === undefined ? undefined : await partitions.port(partition).readRecords(start, 1, this.remainingMs());
    const refusals = refusalsOf(transfers, stored, read?.records[0]?.value);
    refusals.forEach((result, i) => (outcomes[unit.first + i] = resultInfo(result)));
  }

  /** Copies newly created ledgers from partition 0 to the other partitions. */
  private async copyLedgers(): Promise<void> {
    const { partitions } = this;
    await partitions.reach(this.positions, this.remainingMs());
    const copies = partitions.all.slice(1).map(async (group) => {
      const missing = await partitions.lookUp(this.remainingMs(), () =>
        missingSetup(partitions.reader(0), partitions.reader(group)),
      );
      const copied = await copyLedgers(missing, partitions.port(group), this.remainingMs());
      if (copied) this.positions.push({ group, index: copied.index });
    });
    await Promise.all(copies);
  }

  private encode(commands: readonly Command[]): Buffer {
    return this.toChunk(encodeCommands(commands), commands.length);
  }

  private toChunk(records: Buffer, count: number): Buffer {
    const chunk = encodeRecords(RecordType.Ledger, [records], count);
    if (this.chunks === 0) this.options.checkSize?.(chunk.length);
    return chunk;
  }

  private commitRows(partition: number, rows: Buffer): Promise<Committed> {
    return this.commit(partition, encodeRows(rows), rows.length / PACKED_ROW_BYTES);
  }

  /** Commits one chunk of ledger records, and records its log position. */
  private async commit(group: number, chunk: Buffer, count: number): Promise<Committed> {
    const { subject, trace } = this.options;
    const request: SubmitRequest = { type: 1, kind: 'records', chunk, count, subject, ...(trace && { trace }) };
    const committed = await this.partitions.port(group).submit(request, this.remainingMs());
    if (committed.outcomes.length !== count * OUTCOME_ROW_BYTES) {
      throw new Error(`The node answered ${committed.outcomes.length} bytes of outcomes for ${count} records.`);
    }
    this.positions.push({ group, index: committed.index }, ...(committed.others ?? []));
    // A call that was written as several chunks has no single base offset.
    this.baseOffset = this.chunks++ === 0 ? committed.baseOffset : -1;
    this.time = Math.max(this.time, committed.time);
    return committed;
  }

  private summary(): Pick<CommandResults, 'token' | 'baseOffset' | 'time'> {
    const { partitions, positions, baseOffset, time } = this;
    return {
      token: partitions.tokenOf(positions.length > 0 ? positions : partitions.appliedPositions()),
      baseOffset,
      time,
    };
  }

  /**
   * Awaits `work`. If `work` fails after part of the call was committed, marks the error as a partial write, because
   * the error must not claim that nothing was done.
   */
  private async flagPartialWrite<T>(work: Promise<T>): Promise<T> {
    try {
      return await work;
    } catch (error) {
      throw this.chunks > 0 ? asPartialWriteError(error) : error;
    }
  }

  private router(): LedgerRoutes {
    return new LedgerRoutes(
      this.partitions.count,
      this.partitions.combinedReader,
      (id, isTransaction) =>
        this.idOwners.size === 0 || isTransaction ? undefined : this.idOwners.get(idKey(id, isTransaction)),
      (id) => this.reroutedIds.size > 0 && this.reroutedIds.has(idKey(id, true)),
    );
  }

  private remainingMs(): number {
    return Math.max(1, this.deadline - this.partitions.time.now());
  }
}

function outcomesOf({ first, commands }: Unit, outcomes: readonly Outcome[]): readonly Outcome[] {
  return outcomes.slice(first, first + commands.length);
}

/** A computed transaction that a partition has postponed is not repeated, because its amounts may be out of date. */
function needsAnotherRound(unit: Unit, allOutcomes: readonly Outcome[]): boolean {
  const outcomes = outcomesOf(unit, allOutcomes);
  const isPostponed = (outcome: Outcome): boolean =>
    'result' in outcome && outcome.result === ResultCode.PARTITION_UNAVAILABLE;
  return outcomes.some(isUnfinished) && !(isComputed(unit.commands) && outcomes.some(isPostponed));
}

function isUnfinished(outcome: Outcome): boolean {
  return mustRepeat('result' in outcome ? outcome.result : resultCodeByName(outcome.name));
}

/**
 * Whether a transfer must be submitted again, because it was postponed or was still in flight when the leader changed.
 */
function mustRepeat(result: ResultCode | undefined): boolean {
  return result === ResultCode.PARTITION_UNAVAILABLE || result === ResultCode.TRANSFER_UNDER_WAY;
}

/**
 * Adjusts the outcome of a resubmitted transfer: if an earlier round of this same call started the transfer, the
 * transfer is not reported as a duplicate.
 */
function outcomeAfterRetry(row: OutcomeRow, earlier: Outcome): OutcomeRow {
  const wasInFlight = 'result' in earlier && earlier.result === ResultCode.TRANSFER_UNDER_WAY;
  return wasInFlight ? { ...row, replayed: earlier.replayed && row.replayed } : row;
}

/** Waits for all writes, even if one of them fails, because the others may succeed. */
async function awaitAllWrites(writes: readonly Promise<void>[]): Promise<void> {
  const reasons = (await Promise.allSettled(writes)).flatMap((write): unknown[] =>
    write.status === 'rejected' ? [write.reason] : [],
  );
  if (reasons.length > 0) throw reasons.length === 1 ? reasons[0] : asPartialWriteError(reasons[0]);
}

function asPartialWriteError(error: unknown): unknown {
  if (!(error instanceof NodeError) || error.reason === 'OUTCOME_UNKNOWN') return error;
  const message = `Part of the call failed (${error.message}) The rest may have been done; repeat all of it with the same ids.`;
  return new NodeError('OUTCOME_UNKNOWN', message, { retryAfterMs: 200, cause: error });
}
