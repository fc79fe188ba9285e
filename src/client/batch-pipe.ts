/**
 * Pipelines batches to the leader over one stream. A batch is retried if the stream breaks, the leader changes or the
 * cluster is temporarily unavailable. Retries are safe because every transfer has an id.
 *
 * Batches are sent in order, but later batches may overtake one that is being retried.
 */
import { status } from '@grpc/grpc-js';
import { type BatchAnswer, type BatchFailure } from './batch-codec';
import { BatchStream } from './batch-stream';
import { type Directory } from './directory';
import { type Timers } from './environment';
import {
  ClientReason,
  closedError,
  type ErrorCode,
  isCallerRefused,
  isLastDiskFull,
  LedgerError,
  mayHaveHappened,
  outOfTime,
  remedyOf,
  unknownOutcome,
} from './errors';

/** Interval between checks for expired deadlines and unresponsive streams. */
const SWEEP = 50;
/** If a batch has had no response for this long, the client checks whether the leader has changed. */
const SILENCE = 1_500;
/** Backoff before a batch is retried. It doubles with each failure, and random jitter shortens it by up to half. */
const SHORTEST_PAUSE = 20;
const LONGEST_PAUSE = 500;
/** Upper limit on a retry delay that a server requests, because the delay also holds up other batches. */
const LONGEST_WAIT = 2_000;

export interface Batch {
  /** Identifies the batch within this client. The server echoes it in the response. */
  readonly sequence: number;
  /** The encoded SubmitBatchRequest. */
  readonly bytes: Buffer;
  /** Deadline on the clock of `BatchPipeOptions.now`. */
  readonly deadline: number;
  readonly timeoutMs: number;
  settle(answer: BatchAnswer): void;
  fail(error: LedgerError): void;
}

interface BatchPipeOptions {
  readonly directory: Directory;
  readonly maxInFlight: number;
  readonly now: () => number;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  readonly timers: Timers;
  /** Called when there is capacity for another batch. */
  readonly onRoom: () => void;
}

interface UnderWay {
  readonly batch: Batch;
  /** The stream that the batch was last sent on, or undefined while the batch is waiting to be sent. */
  stream: BatchStream | undefined;
  sentAt: number;
  /** True if an earlier attempt may have succeeded although it got no response. */
  unknown: boolean;
  last: LedgerError | undefined;
}

export class BatchPipe {
  /** Batches in flight, keyed by sequence number, in the order in which they were sent. */
  private readonly underWay = new Map<number, UnderWay>();
  private stream: BatchStream | undefined;
  private stopSweeping: (() => void) | undefined;
  private recovering = false;
  private failures = 0;
  private askedAt = 0;
  private drained: (() => void)[] = [];
  private freed: (() => void)[] = [];

  constructor(private readonly options: BatchPipeOptions) {}

  /** How many more batches may be sent now. */
  get room(): number {
    return this.options.maxInFlight - this.underWay.size;
  }

  send(batch: Batch): void {
    if (this.room <= 0)
      throw new Error('Too many batches are in flight. Check for free capacity before sending.');
    const one: UnderWay = { batch, stream: undefined, sentAt: 0, unknown: false, last: undefined };
    this.underWay.set(batch.sequence, one);
    this.stopSweeping ??= this.options.timers.every(SWEEP, () => this.sweep());
    if (this.recovering && this.stream === undefined) return;
    this.transmit(one);
  }

  /**
   * Switches to the current leader for future batches. Batches already in flight still get their responses from the old
   * leader.
   */
  followLeader(): void {
    const leader = this.options.directory.leader();
    if (!this.stream || !leader || this.stream.connection === leader) return;
    this.stream.finish();
    this.stream = undefined;
  }

  /** Resolves when nothing is in flight. */
  drain(): Promise<void> {
    if (this.underWay.size === 0) return Promise.resolve();
    return new Promise((resolve) => this.drained.push(resolve));
  }

  /** Resolves when there is capacity for another batch. */
  untilRoom(): Promise<void> {
    if (this.room > 0) return Promise.resolve();
    return new Promise((resolve) => this.freed.push(resolve));
  }

  close(): void {
    this.stream?.cancel();
    this.stream = undefined;
    for (const one of [...this.underWay.values()]) {
      one.stream?.cancel();
      one.unknown ||= one.stream?.hasSent === true;
      this.giveUp(one, closedError());
    }
  }

  private transmit(one: UnderWay): void {
    try {
      this.stream ??= new BatchStream(this.options.directory.forWrite(), {
        answered: (answer) => this.answered(answer),
        ended: (stream, error) => this.ended(stream, error),
      });
    } catch (error) {
      if (!(error instanceof LedgerError)) throw error;
      this.refused(one, error);
      return;
    }
    one.stream = this.stream;
    one.sentAt = this.options.now();
    this.stream.send(one.batch.bytes);
  }

  private answered(answer: BatchAnswer): void {
    const one = this.underWay.get(answer.sequence);
    // The batch is already settled. This happens when it was sent twice and both attempts get a response.
    if (!one) return;
    if (answer.error) {
      this.refused(one, errorOf(answer.error, one.stream?.connection.address));
      return;
    }
    this.failures = 0;
    if (one.stream) this.options.directory.answered(one.stream.connection);
    this.remove(one);
    one.batch.settle(answer);
  }

  /** Handles an error that applies to the whole batch: schedules a retry, or fails the batch if a retry cannot help. */
  private refused(one: UnderWay, error: LedgerError): void {
    one.last = error;
    one.unknown ||= mayHaveHappened(error);
    one.stream = undefined;
    const { deadline, timeoutMs } = one.batch;
    if (remedyOf(error) === 'none' || isLastDiskFull(error, deadline - this.options.now(), timeoutMs))
      this.giveUp(one, error);
    else this.recoverSoon(error);
  }

  private ended(stream: BatchStream, error: LedgerError): void {
    if (this.stream === stream) this.stream = undefined;
    const orphans = [...this.underWay.values()].filter((one) => one.stream === stream);
    if (orphans.length === 0) return;
    const isRefused = isCallerRefused(error);
    if (!isRefused) this.options.directory.failed(stream.connection);
    for (const one of orphans) {
      one.stream = undefined;
      one.unknown ||= stream.hasSent && !isRefused && error.reason !== ClientReason.NOT_CONNECTED;
      one.last = error;
      if (remedyOf(error) === 'none') this.giveUp(one, error);
    }
    this.recoverSoon(error);
  }

  private recoverSoon(error: LedgerError): void {
    if (this.recovering || this.underWay.size === 0) return;
    this.recovering = true;
    const doubled = SHORTEST_PAUSE * 2 ** Math.min(this.failures++, 8);
    const own = Math.min(LONGEST_PAUSE, doubled) * (0.5 + this.options.random() / 2);
    const pause = remedyOf(error) === 'later' ? Math.min(LONGEST_WAIT, Math.max(own, error.retryAfterMs ?? 0)) : own;
    this.options.timers.after(pause, () => void this.recover());
  }

  /** Finds the current leader and resends the waiting batches in order. */
  private async recover(): Promise<void> {
    // A failed refresh can be ignored: if no server is reachable, sending the batches fails and reports that.
    await this.options.directory.refresh().catch(() => undefined);
    this.recovering = false;
    this.followLeader();
    for (const one of [...this.underWay.values()]) {
      if (one.stream === undefined && this.underWay.has(one.batch.sequence)) this.transmit(one);
    }
  }

  private sweep(): void {
    const now = this.options.now();
    let oldest: UnderWay | undefined;
    for (const one of [...this.underWay.values()]) {
      if (one.batch.deadline <= now) {
        one.unknown ||= one.stream?.hasSent === true;
        this.giveUp(one, outOfTime(one.batch.timeoutMs, one.unknown, one.last));
      } else if (one.stream && (oldest === undefined || one.sentAt < oldest.sentAt)) oldest = one;
    }
    if (oldest && now - Math.max(oldest.sentAt, this.askedAt) > SILENCE) {
      this.askedAt = now;
      void this.askAboutSilence(oldest);
    }
  }

  /**
   * Abandons the stream if its server is no longer the leader. A paused or partitioned leader stays connected but never
   * responds, so the client asks the other servers.
   */
  private async askAboutSilence(oldest: UnderWay): Promise<void> {
    const { directory } = this.options;
    await directory.refresh().catch(() => undefined);
    const { stream } = oldest;
    const leader = directory.leader();
    if (!stream || !this.underWay.has(oldest.batch.sequence) || !leader || leader === stream.connection) return;
    stream.cancel();
    const { address } = stream.connection;
    this.ended(stream, new LedgerError('UNAVAILABLE', 'CONNECTION_LOST', `${address} is not responding and is no longer the leader.`));
  }

  /**
   * Fails the batch. If an earlier attempt may have succeeded, the outcome is reported as unknown, whatever the last
   * error was.
   */
  private giveUp(one: UnderWay, error: LedgerError): void {
    this.remove(one);
    one.batch.fail(one.unknown ? unknownOutcome(error) : error);
  }

  private remove(one: UnderWay): void {
    this.underWay.delete(one.batch.sequence);
    if (this.underWay.size === 0) {
      this.stopSweeping?.();
      this.stopSweeping = undefined;
      for (const resolve of this.drained.splice(0)) resolve();
    }
    for (const resolve of this.freed.splice(0)) resolve();
    this.options.onRoom();
  }
}

function errorOf(failure: BatchFailure, address: string | undefined): LedgerError {
  const code = (status[failure.code] ?? 'UNKNOWN') as ErrorCode;
  const retryAfterMs = failure.retryAfterMs === 0 ? undefined : failure.retryAfterMs;
  return new LedgerError(code, failure.reason, failure.message, { address, retryAfterMs });
}
