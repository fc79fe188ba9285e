/** What a call to a ledger with several partitions keeps track of: its requests, its commits and its time. */
import { type Committed, type SubmitRequest } from '../group/node-port';
import { encodeCommands } from '../ledger/codecs/command-codec';
import { type Command } from '../ledger/commands/commands';
import { ResultCode, resultCodeByName, resultInfo } from '../ledger/commands/result-codes';
import { OUTCOME_ROW_BYTES, type OutcomeRow } from '../ledger/records/outcome-row';
import { encodeRecords, RecordType } from '../log/chunk';
import { type GroupPosition } from '../placement/consistency-token';
import { Deadline } from '../platform/deadline';
import { pause } from '../platform/timers';
import { stepBackoff } from './cross/step-backoff';
import { type IdClaims, type WantedId } from './id-claims';
import { type Outcome, type PathCounts, type WriteOptions, type Written } from './ledger';
import { copyLedgers, missingLedgers, missingSetup } from './ledger-setup';
import { type PartitionSet } from './partition-set';
import { type LedgerRequest, requestsOf } from './requests';

/** The delay before postponed transfers are submitted again. It doubles with each attempt. */
const RETRY_DELAY_MS = { min: 2, max: 250 };
export const retryBackoff = (): ReturnType<typeof stepBackoff> => stepBackoff(RETRY_DELAY_MS.min, RETRY_DELAY_MS.max);
const MIN_WRITE_MS = 60;
/** With this factor, even calls that are a microsecond apart get very different pauses. */
const JITTER_PER_MS = 618.034;

export type Commands = readonly Command[];

/** What all writes of a node to several partitions share. */
export interface Routing {
  readonly partitions: PartitionSet;
  readonly claims: IdClaims;
  readonly pathCounts: PathCounts;
}

/** Commits the chunks of one call, which may need many attempts. Any step after a commit can fail; see `onCommit`. */
export class RoutedWriter {
  readonly partitions: PartitionSet;
  readonly deadline: Deadline;
  readonly positions: GroupPosition[] = [];
  private chunks = 0;
  private baseOffset = -1;
  private time = 0;
  /** The last command of the call that has a record in a log, and the offset of that record. */
  private lastWritten = { callIndex: -1, offset: -1 };

  constructor(
    readonly routing: Routing,
    readonly options: WriteOptions,
  ) {
    this.partitions = routing.partitions;
    this.deadline = options.deadline ?? new Deadline(this.partitions.time, options.timeoutMs);
  }

  get hasWritten(): boolean {
    return this.chunks > 0;
  }

  /** Whether another write can still be answered. The first one is always tried. */
  get hasTime(): boolean {
    return this.chunks === 0 || this.remainingMs() > MIN_WRITE_MS;
  }

  remainingMs(): number {
    return this.deadline.remainingMs();
  }

  encode(commands: readonly Command[]): Buffer {
    return this.toChunk([encodeCommands(commands)], commands.length);
  }

  /** @param records parts of the chunk's body, which together contain `count` records */
  toChunk(records: readonly Buffer[], count: number): Buffer {
    const chunk = encodeRecords(RecordType.Ledger, records, count);
    if (this.chunks === 0) this.options.checkSize?.(chunk.length);
    return chunk;
  }

  resultsOf(outcomes: readonly Outcome[]): Written {
    const { partitions, positions, baseOffset, time } = this;
    const token = partitions.tokenOf(positions.length > 0 ? positions : partitions.appliedPositions());
    return { outcomes, token, offset: this.lastWritten.offset, baseOffset, time };
  }

  noteOffset(callIndex: number, offset: number): void {
    if (callIndex >= this.lastWritten.callIndex) this.lastWritten = { callIndex, offset };
  }

  /** Returns a writer for one of the calls that have shared this one's commits, and goes on alone. */
  fork(options: WriteOptions): RoutedWriter {
    const writer = new RoutedWriter(this.routing, { ...options, deadline: this.deadline });
    writer.positions.push(...this.positions);
    [writer.chunks, writer.time] = [this.chunks, this.time];
    return writer;
  }

  /** Waits until commands can be routed. */
  async prepare(needsAllPartitions = true): Promise<void> {
    const { partitions } = this;
    if (partitions.lacksFirstLedger()) {
      // Catch up first. Otherwise a partition that lacks the commands' ledger would refuse the commands, and the
      // refusals would use up their ids.
      await partitions.catchUp(this.remainingMs());
      await this.copyLedgers();
      await partitions.reach(this.positions, this.remainingMs());
    }
    if (needsAllPartitions) await this.routing.claims.prepare(() => this.remainingMs());
  }

  /** Claims each id for the partition that wants it, and resolves to the ids that were denied. */
  claim(ids: readonly WantedId[]): Promise<ReadonlySet<WantedId>> {
    return this.routing.claims.claim(ids, () => this.remainingMs());
  }

  /**
   * Commits one chunk, and notes its log position. Claims of ids and copies of ledgers move nothing, and do not come here.
   * @param to a partition, or undefined for the coordinator
   * @param onCommit replaces `WriteOptions.onCommit`
   */
  async commit(
    to: number | undefined,
    chunk: Buffer,
    count: number,
    onCommit = (_outcomes: Buffer): void => this.options.onCommit?.(),
  ): Promise<Committed> {
    const [{ partitions }, { subject, trace, turn }, group] = [this, this.options, to ?? 0];
    const kind = to === undefined ? 'request' : 'records';
    const request: SubmitRequest = { type: 1, kind, chunk, count, subject, trace, turn };
    const send = async (): Promise<Committed> => partitions.port(group).submit(request, this.deadline);
    const sending = partitions.servedRules.until([group], this.remainingMs())?.then(send) ?? send();
    const committed = await this.timed(to === undefined ? 'coordinator' : `partition_${to}`, sending);
    onCommit(committed.outcomes);
    if (to !== undefined) checkOutcomes(committed, count);
    this.positions.push(...(to === undefined ? [] : [{ group, index: committed.index }]), ...(committed.others ?? []));
    // A call that was written as several chunks has no single base offset.
    this.baseOffset = this.chunks++ === 0 && to !== undefined ? committed.baseOffset : -1;
    this.time = Math.max(this.time, committed.time);
    return committed;
  }

  /** Hands requests to the coordinator, and resolves to its answers. */
  async coordinate(chunk: Buffer, count: number): Promise<Buffer> {
    return (await this.commit(undefined, chunk, count)).outcomes;
  }

  /** Waits before the next round. Resolves to false if there is no time left for another round. */
  async pauseBetweenRounds(delayMs: number): Promise<boolean> {
    const { partitions } = this;
    // The length of the pause differs between callers, so that two transactions that block each other do not retry at
    // the same moment. The clock serves as the source of randomness, because the simulator controls it.
    const pauseMs = Math.ceil(delayMs * (1 + ((partitions.time.now() * JITTER_PER_MS) % 1)));
    if (this.remainingMs() <= pauseMs + RETRY_DELAY_MS.min) return false;
    // Wait until this node has applied the earlier rounds, because the routing of later rounds depends on them.
    await partitions.reach(this.positions, this.remainingMs());
    if (pauseMs > 0) await pause(partitions.time, pauseMs);
    return true;
  }

  /** Copies newly created ledgers from partition 0 to the other partitions. */
  async copyLedgers(): Promise<void> {
    const { partitions } = this;
    await partitions.reach(this.positions, this.remainingMs());
    const copies = partitions.all.slice(1).map(async (group) => {
      const copied = await this.copyMissing(group, missingSetup);
      if (copied) this.positions.push({ group, index: copied.index });
    });
    await Promise.all(copies);
  }

  /**
   * Gives a partition the named ledgers before it decides a request by itself. A ledger exists once partition 0 has it,
   * so another partition must not refuse a request for lack of its copy. Returns undefined if nothing can be missing.
   */
  provideLedgers(partition: number, codes: Iterable<string>): Promise<void> | undefined {
    const unsure = [...codes].filter((code) => code !== '' && !this.partitions.hasLedger(partition, code));
    return partition === 0 || unsure.length === 0 ? undefined : this.copyNamedLedgers(partition, unsure);
  }

  private async copyNamedLedgers(partition: number, codes: readonly string[]): Promise<void> {
    const { partitions } = this;
    const exists = (code: string): boolean => partitions.hasLedger(0, code);
    if (!codes.every(exists)) await partitions.barrier([0], { level: 'LINEARIZABLE' }, this.remainingMs());
    const existing = codes.filter(exists);
    if (existing.length === 0) return;
    await this.copyMissing(partition, missingLedgers);
    for (const code of existing) partitions.noteLedger(partition, code);
  }

  private async copyMissing(to: number, find: typeof missingSetup): ReturnType<typeof copyLedgers> {
    const { partitions } = this;
    const read = (): ReturnType<typeof find> => find(partitions.reader(0), partitions.reader(to));
    return copyLedgers(await partitions.lookUp(this.remainingMs(), read), partitions.port(to), this.deadline);
  }

  /** Records a part of the call's wait for its write. */
  timed<T>(part: string, work: Promise<T>): Promise<T> {
    this.options.waits?.record(`write.${part}`, work);
    return work;
  }
}

export function checkOutcomes({ outcomes }: Committed, count: number): void {
  if (outcomes.length !== count * OUTCOME_ROW_BYTES)
    throw new Error(`The node answered ${outcomes.length} bytes of outcomes for ${count} records.`);
}

export const NOT_WRITTEN_OUTCOME = resultInfo(ResultCode.PARTITION_UNAVAILABLE);

/** A request on its way through the write path. Each step takes a list of them, and updates their outcomes. */
export class WriteRequest implements LedgerRequest {
  /** The commands to write. They differ from the given ones if an earlier attempt is stored with other derived ids. */
  commands: readonly Command[];
  /** The latest outcome of each command. */
  outcomes: readonly Outcome[];

  constructor(
    readonly first: number,
    readonly given: readonly Command[],
  ) {
    this.commands = given;
    this.outcomes = given.map(() => NOT_WRITTEN_OUTCOME);
  }

  /** Groups the commands of a call. `outcomes` are those of an attempt that did not need them grouped. */
  static allOf(commands: readonly Command[], outcomes?: readonly Outcome[]): WriteRequest[] {
    return requestsOf(commands).map(({ first, commands: members }) => {
      const request = new WriteRequest(first, members);
      if (outcomes) request.outcomes = outcomes.slice(first, first + members.length);
      return request;
    });
  }
}

/** Returns the outcomes of a call's commands, in their order. */
export function outcomesOf(requests: readonly WriteRequest[]): Outcome[] {
  return requests.flatMap(({ outcomes, given, commands }) =>
    given === commands ? outcomes : reportStoredIds(outcomes, given, commands),
  );
}

/** Adds to the outcomes the ids of the written commands that have replaced given ones. */
export function reportStoredIds(outcomes: readonly Outcome[], given: Commands, written: Commands): Outcome[] {
  return outcomes.map((outcome, i) => {
    const command = written[i] as Command;
    if (command === given[i] || !('result' in outcome)) return outcome;
    const hasId = command.kind === 'split' || command.kind === 'transfer' || command.kind === 'refer';
    return hasId ? { ...outcome, storedId: command.id } : outcome;
  });
}

/** Whether the request may be a retry that differs from its first attempt only in its derived ids. */
export function mayHaveOtherIds(outcome: Outcome): boolean {
  return 'result' in outcome && outcome.result === ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS;
}

export function unfinishedOf(requests: readonly WriteRequest[]): WriteRequest[] {
  return requests.filter(({ outcomes }) => outcomes.some(isUnfinished));
}

export function isUnfinished(outcome: Outcome): boolean {
  return mustRepeat('result' in outcome ? outcome.result : resultCodeByName(outcome.name));
}

/** Whether a transfer must be submitted again, because it was postponed or was in flight when the leader changed. */
export function mustRepeat(result: ResultCode | undefined): boolean {
  return result === ResultCode.PARTITION_UNAVAILABLE || result === ResultCode.TRANSFER_UNDER_WAY;
}

/** A resubmitted transfer is not reported as a duplicate if an earlier round of the same call has started it. */
export function outcomeAfterRetry(row: OutcomeRow, earlier: Outcome): OutcomeRow {
  const wasInFlight = 'result' in earlier && earlier.result === ResultCode.TRANSFER_UNDER_WAY;
  // The log marks a postponed record like a retry, and an attempt that was postponed says nothing about an earlier one.
  if (row.result === ResultCode.PARTITION_UNAVAILABLE) return wasInFlight ? earlier : { ...row, replayed: false };
  return wasInFlight ? { ...row, replayed: earlier.replayed && row.replayed } : row;
}
