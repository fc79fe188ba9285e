import { type Committed, type SubmitRequest } from '../group/node-port';
import { pause } from '../platform/timers';
import { CallWriter } from './call-writer';
import { type IdClaims, type WantedId } from './id-claims';
import { type PathCounts, type WriteOptions } from './ledger';
import { copyLedgers, missingLedgers, missingSetup } from './ledger-setup';
import { type PartitionSet } from './partition-set';

/** Initial delay before postponed transfers are submitted again. It doubles with each attempt. */
export const MIN_RETRY_DELAY_MS = 2;

export const MAX_RETRY_DELAY_MS = 250;
const MIN_WRITE_MS = 60;

/** With this factor, even calls that are a microsecond apart get very different pauses. */
const JITTER_PER_MS = 618.034;

/** What all writes of a node to several partitions share. */
export interface Routing {
  readonly partitions: PartitionSet;
  readonly claims: IdClaims;
  readonly pathCounts: PathCounts;
}

/** The writer of a call to a ledger with several partitions, which may need many commits and attempts. */
export class RoutedWriter extends CallWriter {
  /** The last command of the call that has a record in a log, and the offset of that record. */
  private lastWritten = { callIndex: -1, offset: -1 };

  constructor(
    readonly routing: Routing,
    options: WriteOptions,
  ) {
    super(routing.partitions, options);
  }

  get hasWritten(): boolean {
    return this.chunks > 0;
  }

  /** Whether another write can still be answered. The first one is always tried. */
  get hasTime(): boolean {
    return this.chunks === 0 || this.remainingMs() > MIN_WRITE_MS;
  }

  /** See `CommandResults.offset`. */
  get lastOffset(): number {
    return this.lastWritten.offset;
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

  /** Hands requests to the coordinator, and resolves to its answers. */
  async coordinate(chunk: Buffer, count: number): Promise<Buffer> {
    const { subject, trace } = this.options;
    const request: SubmitRequest = { type: 1, kind: 'request', chunk, count, subject, trace };
    const { outcomes, others = [], time } = await this.submit(0, request);
    this.positions.push(...others);
    this.chunks++;
    this.baseOffset = -1;
    this.time = Math.max(this.time, time);
    return outcomes;
  }

  /** Waits before the next round. Resolves to false if there is no time left for another round. */
  async pauseBetweenRounds(delayMs: number): Promise<boolean> {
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

  /** Copies newly created ledgers from partition 0 to the other partitions. */
  async copyLedgers(): Promise<void> {
    const { partitions } = this;
    await partitions.reach(this.positions, this.remainingMs());
    const copies = partitions.all.slice(1).map(async (group) => {
      const missing = await partitions.lookUp(this.remainingMs(), () =>
        missingSetup(partitions.reader(0), partitions.reader(group)),
      );
      const copied = await copyLedgers(missing, partitions.port(group), this.deadline);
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
    const missing = await partitions.lookUp(this.remainingMs(), () =>
      missingLedgers(partitions.reader(0), partitions.reader(partition)),
    );
    await copyLedgers(missing, partitions.port(partition), this.deadline);
    for (const code of existing) partitions.noteLedger(partition, code);
  }

  /** Records a part of the call's wait for its write. */
  timed<T>(part: string, work: Promise<T>): Promise<T> {
    this.options.waits?.record(`write.${part}`, work);
    return work;
  }

  protected override submit(
    group: number,
    request: SubmitRequest,
    onCommit?: (outcomes: Buffer) => void,
  ): Promise<Committed> {
    const part = request.kind === 'request' ? 'coordinator' : `partition_${group}`;
    const submit = (): Promise<Committed> => super.submit(group, request, onCommit);
    return this.timed(part, this.partitions.servedRules.until([group], this.remainingMs())?.then(submit) ?? submit());
  }
}
