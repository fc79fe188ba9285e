import { ProtobufWriter } from '../../proto/codec/protobuf-writer';
import { Attempts, type CallTiming } from '../attempts';
import { type LedgerError, retryWithId, withRetryAdvice } from '../errors';
import { type TransferOutcome } from '../types';
import { appendEncodedTransfer, beginTransferBatch, encodedTransfersOf } from './batch-codec';
import { type Batch, type ErrorOfCall } from './batch-pipe';

export interface PendingTransfer extends CallTiming {
  readonly id: string;
  readonly signal: AbortSignal | undefined;
  /** Set if the transfer repeats one that had a temporary result. */
  readonly attempts: Attempts | undefined;
  /** Whether a refusal goes to `reject`. */
  readonly rejectsRefusal: boolean;
  readonly resolve: (outcome: TransferOutcome | Promise<TransferOutcome>) => void;
  readonly reject: (error: LedgerError) => void;
  /** Undefined while the transfer is in the open batch. */
  batch: TransferBatch | undefined;
  /** Set once the caller has an error. */
  ending: 'not done' | 'unknown' | undefined;
}

/** The transfers of a closed batch. Each can fail before the others do, because it has its own timeout and signal. */
export class TransferBatch implements Batch {
  readonly attempts: Attempts;
  /** The sequence number of the batch in which the transfers were first sent. */
  readonly origin: number;
  /** The number of transfers that the batch was closed with. */
  readonly size: number;
  readonly deadline: number;
  readonly timeoutMs: number;
  earliestDeadline = Infinity;
  sentAt = 0;
  /** The number of `items` that were reported as not done, and must therefore not be sent. */
  withdrawnCount = 0;

  /** @param whole the refused batch that this one is a part of */
  constructor(
    readonly sequence: number,
    private encoded: Buffer,
    public items: readonly PendingTransfer[],
    whole?: TransferBatch,
  ) {
    this.attempts = new Attempts().inherit(whole?.attempts);
    this.origin = whole?.origin ?? sequence;
    this.size = items.length;
    let last = items[0]!;
    for (const item of items) {
      item.batch = this;
      if (item.ending === 'not done') this.withdrawnCount += 1;
      if (item.deadline > last.deadline) last = item;
      if (item.deadline < this.earliestDeadline) this.earliestDeadline = item.deadline;
    }
    ({ deadline: this.deadline, timeoutMs: this.timeoutMs } = last);
  }

  get isEmpty(): boolean {
    return this.withdrawnCount === this.items.length;
  }

  /** Withdrawn transfers are removed only here, so that a batch is encoded again once and not for each of them. */
  get bytes(): Buffer {
    if (this.withdrawnCount > 0) {
      const isKept = (_: unknown, i: number): boolean => this.items[i]!.ending !== 'not done';
      this.encoded = encodeBatch(this.sequence, encodedTransfersOf(this.encoded).filter(isKept));
      this.items = this.items.filter(isKept);
      this.withdrawnCount = 0;
    }
    return this.encoded;
  }

  failCalls(errorOf: ErrorOfCall): boolean {
    this.earliestDeadline = Infinity;
    for (const item of this.items) {
      if (item.ending) continue;
      const error = errorOf(item);
      if (error) failTransfer(item, error);
      else this.earliestDeadline = Math.min(this.earliestDeadline, item.deadline);
    }
    return this.earliestDeadline !== Infinity;
  }
}

/** A transfer with an unknown outcome stays in its batch, because the response to an earlier attempt still includes it. */
export function failTransfer(item: PendingTransfer, cause: LedgerError): void {
  if (item.ending) return;
  const error = item.batch?.attempts.conclude(cause) ?? cause;
  item.ending = error.outcomeUnknown ? 'unknown' : 'not done';
  if (item.batch && item.ending === 'not done') item.batch.withdrawnCount += 1;
  item.reject(withRetryAdvice(error, retryWithId(item.id)));
}

export function encodeBatch(sequence: number, transfers: readonly Buffer[]): Buffer {
  const writer = new ProtobufWriter(transfers.reduce((bytes, transfer) => bytes + transfer.length, 64));
  beginTransferBatch(writer, sequence);
  for (const transfer of transfers) appendEncodedTransfer(writer, transfer);
  return writer.copy();
}
