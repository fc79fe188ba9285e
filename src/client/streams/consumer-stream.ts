/**
 * Reads records as a member of a named consumer, using log.v1.Log.JoinConsumer. The members of a consumer share the
 * partitions of a stream.
 */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { type ClientDuplexStream } from '@grpc/grpc-js';
import { clientDefinition } from '../../proto/load';
import {
  type Int64,
  type JoinConsumerRequest,
  type JoinConsumerResponse,
  type PartitionPosition,
} from '../../proto/log-v1';
import { type Timers } from '../environment';
import { resumableStream, type ResumeOptions, streamError } from './resumable-stream';
import { recordView } from './record-stream';
import { type AssignedPartition, type ConsumedRecord } from '../types';

const LOG_SERVICE = clientDefinition('log.v1.Log');

type JoinConsumerCall = ClientDuplexStream<Partial<JoinConsumerRequest<Int64>>, JoinConsumerResponse>;

/** Interval between progress reports. The servers commit the reported positions once a second. */
const REPORT_INTERVAL_MS = 250;
/** Time allowed for the final progress report when this member leaves. */
const LEAVE_TIMEOUT_MS = 3_000;
/** Size at which a batch is cut off, so that a batch of large records still fits in memory. */
const MAX_BATCH_BYTES = 4 << 20;

export interface ConsumerName {
  readonly consumer: string;
  readonly stream: string;
}

type OnAssigned = ((partitions: readonly AssignedPartition[]) => void) | undefined;

/** Like `consumerBatches`, but yields one record at a time. */
export async function* consumerStream(
  name: ConsumerName,
  resumeOptions: ResumeOptions,
  onAssigned: OnAssigned,
): AsyncGenerator<ConsumedRecord, void, undefined> {
  for await (const records of consumerBatches(name, resumeOptions, onAssigned, 1)) yield* records;
}

/**
 * Yields the records that have arrived, up to `maxRecords` at a time. If the connection is lost, rejoins through
 * another server. Records count as processed when the caller asks for the next batch. Unprocessed records are delivered
 * again, to this member or another.
 */
export function consumerBatches(
  name: ConsumerName,
  resumeOptions: ResumeOptions,
  onAssigned: OnAssigned,
  maxRecords: number,
): AsyncGenerator<readonly ConsumedRecord[], void, undefined> {
  return resumableStream(resumeOptions, async function* (_open, connection, markHealthy) {
    const call = connection.openTypedDuplex(LOG_SERVICE.JoinConsumer);
    call.once('metadata', markHealthy);
    call.write(name);
    const progress = new ProgressReporter(call, resumeOptions.environment.timers);
    // If the signal is aborted while the caller is processing a batch, stay in the consumer until the batch is done, so
    // that the batch can still be reported as processed.
    let isProcessing = false;
    const leave = (): void => void (isProcessing || progress.leave());
    resumeOptions.signal.addEventListener('abort', leave, { once: true });
    if (resumeOptions.signal.aborted) leave();
    try {
      for await (const responses of responseBatches(call, maxRecords)) {
        for (const { record, assigned } of responses)
          if (record === null) onAssigned?.(assigned.map(assignedPartitionView));
        const records = responses.flatMap(({ record, partition }) =>
          record === null ? [] : [{ ...recordView(record), partition }],
        );
        // Records that arrive after the abort are left for the member that takes over the partition.
        if (records.length === 0 || resumeOptions.signal.aborted) continue;
        isProcessing = true;
        yield records;
        isProcessing = false;
        for (const { partition, offset } of records) progress.done(partition, offset + 1);
        if (resumeOptions.signal.aborted) leave();
      }
    } catch (error) {
      throw streamError(error, connection);
    } finally {
      resumeOptions.signal.removeEventListener('abort', leave);
      await progress.end();
    }
    if (!resumeOptions.signal.aborted) throw streamError(undefined, connection);
  });
}

/** Yields the buffered responses, at most `maxRecords` at a time. Leaves the call open when the iteration ends. */
async function* responseBatches(
  call: JoinConsumerCall,
  maxRecords: number,
): AsyncGenerator<readonly JoinConsumerResponse[], void, undefined> {
  let bytes = 0;
  let bufferedResponses: JoinConsumerResponse[] = [];
  // By default, leaving the loop would cancel the call before the final progress report is sent.
  for await (const response of call.iterator({ destroyOnReturn: false }) as AsyncIterable<JoinConsumerResponse>) {
    bufferedResponses.push(response);
    bytes += response.record?.value.length ?? 0;
    const hasCapacity = bufferedResponses.length < maxRecords && bytes < MAX_BATCH_BYTES;
    // gRPC buffers only a few responses. Yield to the event loop so that gRPC can buffer any further responses that
    // have arrived.
    if (hasCapacity && call.readableLength === 0) await yieldToEventLoop();
    if (hasCapacity && call.readableLength > 0) continue;
    yield bufferedResponses;
    bufferedResponses = [];
    bytes = 0;
  }
}

function assignedPartitionView({ partition, next_offset: next }: PartitionPosition): AssignedPartition {
  return { partition, nextOffset: Number(next) };
}

/** Periodically reports to the server which records have been processed. */
class ProgressReporter {
  private readonly positions = new Map<number, number>();
  private readonly stop: () => void;
  private hasLeft = false;
  private readonly callEnded: Promise<void>;

  constructor(
    private readonly call: JoinConsumerCall,
    private readonly timers: Timers,
  ) {
    this.stop = timers.every(REPORT_INTERVAL_MS, () => this.report());
    this.callEnded = new Promise((resolve) => call.once('status', () => resolve()));
  }

  done(partition: number, nextOffset: number): void {
    this.positions.set(partition, nextOffset);
  }

  /** Sends the final report and half-closes the call. The servers then commit the positions and end the call. */
  leave(): void {
    if (this.hasLeft || this.call.destroyed) return;
    this.hasLeft = true;
    this.report();
    this.call.end();
  }

  async end(): Promise<void> {
    this.stop();
    this.leave();
    const cancelTimeout = this.timers.after(LEAVE_TIMEOUT_MS, () => this.call.cancel());
    // Discard the remaining responses, because the call does not end until all of them have been read.
    this.call.resume();
    await this.callEnded;
    cancelTimeout();
  }

  private report(): void {
    if (this.positions.size === 0 || this.call.writableEnded || this.call.destroyed) return;
    const done = Array.from(this.positions, ([partition, next]) => ({ partition, next_offset: next }));
    this.positions.clear();
    this.call.write({ done });
  }
}
