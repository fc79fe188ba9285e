/**
 * Reads records as a member of a named consumer, using log.v1.Log.JoinConsumer. The members of a consumer share the
 * partitions of a stream.
 */
import { setImmediate as nextRound } from 'node:timers/promises';
import { type ClientDuplexStream } from '@grpc/grpc-js';
import { clientDefinition } from '../proto/load';
import {
  type Int64,
  type JoinConsumerRequest,
  type JoinConsumerResponse,
  type PartitionPosition,
} from '../proto/log-v1';
import { type Timers } from './environment';
import { followed, type FollowOptions, streamError } from './followed-stream';
import { recordView } from './record-stream';
import { type AssignedPartition, type ConsumedRecord } from './types';

const LOG = clientDefinition('log.v1.Log');

type Call = ClientDuplexStream<Partial<JoinConsumerRequest<Int64>>, JoinConsumerResponse>;

/** Interval between progress reports. The servers commit the reported positions once a second. */
const REPORT_MS = 250;
/** Time allowed for the final progress report when this member leaves. */
const LEAVE_MS = 3_000;
/** Size at which a batch is cut off, so that a batch of large records still fits in memory. */
const MOST_BATCH_BYTES = 4 << 20;

export interface ConsumerName {
  readonly consumer: string;
  readonly stream: string;
}

type OnAssigned = ((partitions: readonly AssignedPartition[]) => void) | undefined;

/** Like `consumerBatches`, but yields one record at a time. */
export async function* consumerStream(
  name: ConsumerName,
  follow: FollowOptions,
  onAssigned: OnAssigned,
): AsyncGenerator<ConsumedRecord, void, undefined> {
  for await (const records of consumerBatches(name, follow, onAssigned, 1)) yield* records;
}

/**
 * Yields the records that have arrived, up to `maxRecords` at a time. If the connection is lost, rejoins through
 * another server. Records count as processed when the caller asks for the next batch. Unprocessed records are delivered
 * again, to this member or another.
 */
export function consumerBatches(
  name: ConsumerName,
  follow: FollowOptions,
  onAssigned: OnAssigned,
  most: number,
): AsyncGenerator<readonly ConsumedRecord[], void, undefined> {
  return followed(follow, async function* (_open, connection, serves) {
    const call = connection.openTypedDuplex(LOG.JoinConsumer);
    call.once('metadata', serves);
    call.write(name);
    const progress = new Progress(call, follow.environment.timers);
    // On abort, don't leave while the caller is processing a batch, so that the batch can still be reported as
    // processed.
    let isWorking = false;
    const leave = (): void => void (isWorking || progress.leave());
    follow.signal.addEventListener('abort', leave, { once: true });
    if (follow.signal.aborted) leave();
    try {
      for await (const answers of arrivals(call, most)) {
        for (const { record, assigned } of answers) if (record === null) onAssigned?.(assigned.map(assignedView));
        const records = answers.flatMap(({ record, partition }) =>
          record === null ? [] : [{ ...recordView(record), partition }],
        );
        // Records that arrive after the abort are left for the member that takes over the partition.
        if (records.length === 0 || follow.signal.aborted) continue;
        isWorking = true;
        yield records;
        isWorking = false;
        for (const { partition, offset } of records) progress.done(partition, offset + 1);
        if (follow.signal.aborted) leave();
      }
    } catch (error) {
      throw streamError(error, connection);
    } finally {
      follow.signal.removeEventListener('abort', leave);
      await progress.end();
    }
    if (!follow.signal.aborted) throw streamError(undefined, connection);
  });
}

/** Yields the buffered responses, at most `maxRecords` at a time. Leaves the call open when the iteration ends. */
async function* arrivals(call: Call, most: number): AsyncGenerator<readonly JoinConsumerResponse[], void, undefined> {
  let bytes = 0;
  let arrived: JoinConsumerResponse[] = [];
  // By default, leaving the loop would cancel the call before the final progress report is sent.
  for await (const answer of call.iterator({ destroyOnReturn: false }) as AsyncIterable<JoinConsumerResponse>) {
    arrived.push(answer);
    bytes += answer.record?.value.length ?? 0;
    const hasRoom = arrived.length < most && bytes < MOST_BATCH_BYTES;
    // gRPC buffers only a few responses. Yield to the event loop so that it can add any others that have arrived.
    if (hasRoom && call.readableLength === 0) await nextRound();
    if (hasRoom && call.readableLength > 0) continue;
    yield arrived;
    arrived = [];
    bytes = 0;
  }
}

function assignedView({ partition, next_offset: next }: PartitionPosition): AssignedPartition {
  return { partition, nextOffset: Number(next) };
}

/** Periodically reports to the server which records have been processed. */
class Progress {
  private readonly positions = new Map<number, number>();
  private readonly stop: () => void;
  private hasLeft = false;
  private readonly ended: Promise<void>;

  constructor(
    private readonly call: Call,
    private readonly timers: Timers,
  ) {
    this.stop = timers.every(REPORT_MS, () => this.report());
    this.ended = new Promise((resolve) => call.once('status', () => resolve()));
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
    const giveUp = this.timers.after(LEAVE_MS, () => this.call.cancel());
    // Discard the remaining responses, because the call does not end until all of them have been read.
    this.call.resume();
    await this.ended;
    giveUp();
  }

  private report(): void {
    if (this.positions.size === 0 || this.call.writableEnded || this.call.destroyed) return;
    const done = Array.from(this.positions, ([partition, next]) => ({ partition, next_offset: next }));
    this.positions.clear();
    this.call.write({ done });
  }
}
