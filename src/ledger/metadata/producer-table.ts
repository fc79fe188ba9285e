import { type ProducerSequence } from '../../log/produced-record';
import { IdempotencyKeyTable } from './idempotency-key-table';

/** How many recent runs (see ProducerRun) are stored with their offsets for each producer. */
export const MAX_RUNS_PER_PRODUCER = 5;
/** How many older runs a partition keeps in memory, for all its producers together. */
export const MAX_OLDER_RUNS = 16_384;
/** How long idle producers and idempotency keys are retained: one day, in microseconds of log time. */
export const PRODUCER_RETENTION_MICROS = 86_400_000_000;

/** Records of one producer that follow each other directly in the log. */
export interface ProducerRun {
  readonly sequence: number;
  readonly offset: number;
  count: number;
}

export interface ProducerState {
  readonly epoch: number;
  /** Sequence number of the producer's next record. All earlier records have been appended. */
  next: number;
  /** Time of the producer's last record. */
  time: number;
  /** The most recent runs, oldest first. */
  readonly runs: ProducerRun[];
}

/**
 * Tracks what producers have written, so that the leader can detect a duplicate record before appending it. The state is
 * derived from the log and is therefore the same on every node.
 */
export class ProducerTable {
  readonly keys = new IdempotencyKeyTable(PRODUCER_RETENTION_MICROS);
  /** The producers by id, ordered by the time of each producer's last record. */
  private readonly byId = new Map<bigint, ProducerState>();
  /**
   * A producer with many records in flight may resend more than its stored runs. This ring only supplies the offsets for
   * those answers. It is not part of the replicated state, and is empty after a snapshot has been loaded.
   */
  private readonly olderRuns: { readonly producer: ProducerState; readonly run: ProducerRun }[] = [];
  private olderRunCount = 0;

  get isEmpty(): boolean {
    return this.byId.size === 0 && this.keys.isEmpty;
  }

  get count(): number {
    return this.byId.size;
  }

  canEvict(time: number): boolean {
    const [oldest] = this.byId.values();
    return oldest !== undefined && oldest.time < time - PRODUCER_RETENTION_MICROS;
  }

  find(id: bigint): ProducerState | undefined {
    return this.byId.get(id);
  }

  /** Returns the offset of an appended record of the producer's current epoch, unless it has been forgotten. */
  offsetOf(id: bigint, sequence: number): number | undefined {
    const producer = this.byId.get(id);
    const hasRecord = (run: ProducerRun): boolean => sequence >= run.sequence && sequence < run.sequence + run.count;
    const run =
      producer?.runs.find(hasRecord) ??
      this.olderRuns.find((older) => older.producer === producer && hasRecord(older.run))?.run;
    return run && run.offset + sequence - run.sequence;
  }

  all(): Iterable<readonly [bigint, ProducerState]> {
    return this.byId;
  }

  /** Registers a record that is now in the log. The leader has already checked it, so there is nothing to decide. */
  append({ id, epoch, sequence }: ProducerSequence, offset: number, time: number): void {
    const existing = this.byId.get(id);
    const isStale =
      existing !== undefined && (epoch < existing.epoch || (epoch === existing.epoch && sequence < existing.next));
    if (isStale || !Number.isSafeInteger(sequence)) return;
    const state = existing?.epoch === epoch ? existing : { epoch, next: sequence, time, runs: [] };
    const last = state.runs.at(-1);
    if (last && last.sequence + last.count === sequence && last.offset + last.count === offset) last.count++;
    else state.runs.push({ sequence, offset, count: 1 });
    if (state.runs.length > MAX_RUNS_PER_PRODUCER)
      this.olderRuns[this.olderRunCount++ % MAX_OLDER_RUNS] = { producer: state, run: state.runs.shift()! };
    state.next = sequence + 1;
    state.time = time;
    this.restore(id, state);
    this.evictIdle(time - PRODUCER_RETENTION_MICROS);
  }

  /**
   * Stores a producer's state and moves the producer to the end of the map, which marks it as the most recently active.
   */
  restore(id: bigint, state: ProducerState): void {
    this.byId.delete(id);
    this.byId.set(id, state);
  }

  private evictIdle(before: number): void {
    for (const [id, { time }] of this.byId) {
      if (time >= before) return;
      this.byId.delete(id);
    }
  }
}
