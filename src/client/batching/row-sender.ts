import { MAX_ROWS, PACKED_ROW_BYTES } from '../../ledger/commands/packed-rows';
import { type BatchResponse, encodeRowsBatch } from './batch-codec';
import { type BatchPipe } from './batch-pipe';
import { type CallLimits } from '../caller';
import { awaitSentWrite, type Timers } from '../environment';
import { abortedError, closedError, invalidArgument, type LedgerError } from '../errors';
import { WaitQueue } from './wait-queue';
import { type RowsOutcome } from '../types';

/** Interval between checks for calls that have timed out. */
const SWEEP_INTERVAL_MS = 50;

export interface RowSenderOptions {
  readonly pipe: BatchPipe;
  /** Milliseconds on a monotonic clock. */
  readonly now: () => number;
  readonly timers: Timers;
  readonly nextSequence: () => number;
  /** Maximum number of calls that wait for capacity. Further calls are rejected. */
  readonly maxWaiting: number;
  /** Called with the consistency token and the last offset of each committed batch. */
  readonly onPosition: (token: string, offset: number) => void;
}

/** Sends packed rows, one batch per call. Calls wait while the maximum number of batches is in flight. */
export class RowSender {
  private readonly waitQueue: WaitQueue;
  private stopSweeping: (() => void) | undefined;
  private closing = false;
  /** Number of calls that have left the wait queue but have not sent their batch yet. */
  private admittedCount = 0;

  constructor(private readonly options: RowSenderOptions) {
    this.waitQueue = new WaitQueue(options.maxWaiting);
  }

  /** Sends one batch. Rejects with a LedgerError. `rows` must not be modified until the promise settles. */
  async submit(rows: Uint8Array, limits: CallLimits): Promise<RowsOutcome> {
    const { signal, timeoutMs } = limits;
    if (this.closing) throw closedError();
    if (signal?.aborted) throw abortedError(signal);
    checkRows(rows);
    const { pipe, now } = this.options;
    const deadline = now() + timeoutMs;
    if (pipe.capacity - this.admittedCount <= 0 || this.waitQueue.size > 0) {
      this.stopSweeping ??= this.options.timers.every(SWEEP_INTERVAL_MS, () => this.sweep());
      await this.waitQueue.wait(deadline, limits);
      this.admittedCount -= 1;
      if (this.closing) throw closedError();
    }
    return awaitSentWrite(this.send(rows, deadline, timeoutMs), signal);
  }

  /** Admits waiting calls. Call this when the pipe has free capacity again. */
  admitWaiting(): void {
    const count = Math.min(this.options.pipe.capacity - this.admittedCount, this.waitQueue.size);
    if (count <= 0) return;
    this.admittedCount += count;
    this.waitQueue.admit(count);
  }

  /** Rejects new and waiting calls. Resolves when all batches in flight have settled. */
  async drain(): Promise<void> {
    this.abandon();
    await this.options.pipe.drain();
  }

  abandon(): void {
    this.closing = true;
    this.stopSweeping?.();
    this.stopSweeping = undefined;
    this.waitQueue.rejectAll(closedError());
  }

  private send(rows: Uint8Array, deadline: number, timeoutMs: number): Promise<RowsOutcome> {
    const { pipe, nextSequence, onPosition } = this.options;
    return new Promise((resolve, reject: (error: LedgerError) => void) => {
      const sequence = nextSequence();
      const settle = (response: BatchResponse): void => {
        const { count, baseOffset, timestamp, refused, repeats, amounts, token } = response;
        onPosition(token, baseOffset + count - 1);
        resolve({ count, baseOffset, timestamp, refused, repeats, amounts, token });
      };
      pipe.send({ sequence, bytes: encodeRowsBatch(sequence, rows), deadline, timeoutMs, settle, fail: reject });
    });
  }

  private sweep(): void {
    this.waitQueue.expire(this.options.now());
    if (this.waitQueue.size > 0) return;
    this.stopSweeping?.();
    this.stopSweeping = undefined;
  }
}

function checkRows(rows: Uint8Array): void {
  const count = rows.length / PACKED_ROW_BYTES;
  if (Number.isInteger(count) && count >= 1 && count <= MAX_ROWS) return;
  throw invalidArgument(
    `Packed rows are 1 to ${MAX_ROWS} whole rows of ${PACKED_ROW_BYTES} bytes, not ${rows.length} bytes; ` +
      'split larger input into several calls.',
  );
}
