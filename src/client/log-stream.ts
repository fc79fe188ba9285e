import { type ConsumerPosition as PositionMessage, type Stream } from '../proto/log-v1';
import { clientDefinition } from '../proto/load';
import * as args from './arguments';
import { type Caller, type CallLimits } from './caller';
import { type ServerConnection } from './environment';
import { consumerBatches, consumerStream } from './consumer-stream';
import { type FollowOptions } from './followed-stream';
import { logRange, produce, produceRequest, produceStream, type Values } from './log-calls';
import { recordStream } from './record-stream';
import { checked, type ObjectShape } from './shape';
import {
  type CallOptions,
  type ConsumedRecord,
  type ConsumerPosition,
  type JoinOptions,
  type LogRange,
  type RecordPlace,
  type RecordView,
  type StreamConsumeOptions,
  type StreamDescription,
  type StreamProduceOptions,
  type StreamValue,
  type StreamView,
  type Timed,
  type Value,
} from './types';

const LOG = clientDefinition('log.v1.Log');
const MOST_RECORDS_AT_ONCE = 1_000;

/** What a stream needs of its client. */
export interface StreamClient {
  readonly caller: Caller;
  /** Checks the options, and adds the default time limit. */
  timed<T extends CallOptions>(shape: ObjectShape<T>, options: CallOptions): Timed<T>;
  following(options: Timed<CallOptions>): FollowOptions;
  /** A server for a stream of writes. */
  forWrite(): ServerConnection;
  /** Adds advice to the error of a write. */
  written<T>(call: Promise<T>): Promise<T>;
}

export interface ResetConsumerOptions extends CallOptions {
  /** Default: all partitions. An offset needs it if the stream has several. */
  readonly partition?: number;
}

/** A named stream: a log in each of its partitions. */
export class LogStream {
  constructor(
    readonly name: string,
    private readonly client: StreamClient,
  ) {}

  /**
   * Appends a value, and resolves once it is committed. If the outcome is unknown, the client only retries with `idempotencyKey`
   * or `producer`, which prevent a repeat, or with `atLeastOnce`.
   */
  async produce(value: Value, options: StreamProduceOptions = {}): Promise<RecordPlace> {
    const timed = this.client.timed(args.streamProduceOptions, options);
    const request = produceRequest({ ...timed, value: checked(args.value, value, 'value') }, this.name);
    return this.client.written(produce(this.client.caller, request, timed));
  }

  /**
   * Appends values, and yields their places in the same order. Each partition keeps the order, too. Throws at the first failure,
   * without a retry.
   */
  produceAll(values: Values<StreamValue>): AsyncGenerator<RecordPlace, void, undefined> {
    const { timeoutMs } = this.client.timed(args.callOptions, {});
    return produceStream(this.client.forWrite(), values, timeoutMs, this.name);
  }

  /**
   * The records of one partition. Waits for more at its end: leave the loop, abort `signal` or close the client to end it.
   */
  consume(options: StreamConsumeOptions = {}): AsyncGenerator<RecordView, void, undefined> {
    const timed = this.client.timed(args.streamConsumeOptions, options);
    const { from = 0, partition = 0 } = timed;
    return recordStream(from, this.client.following(timed), timed, { stream: this.name, partition });
  }

  /**
   * Takes part in a named consumer, whose members share the partitions. A record is done when the loop asks for the next one. The
   * cluster keeps how far the consumer is; what was not done when a member left goes to another one, so a record may come twice.
   */
  join(consumer: string, options: JoinOptions = {}): AsyncGenerator<ConsumedRecord, void, undefined> {
    const timed = this.client.timed(args.joinOptions, options);
    const name = { consumer: checked(args.name, consumer, 'consumer'), stream: this.name };
    return consumerStream(name, this.client.following(timed), timed.onAssigned);
  }

  /** As `join`, with all records at once that have arrived, 1,000 at most. They are done when the loop asks for the next ones. */
  joinInBatches(
    consumer: string,
    options: JoinOptions = {},
  ): AsyncGenerator<readonly ConsumedRecord[], void, undefined> {
    const timed = this.client.timed(args.joinOptions, options);
    const name = { consumer: checked(args.name, consumer, 'consumer'), stream: this.name };
    return consumerBatches(name, this.client.following(timed), timed.onAssigned, MOST_RECORDS_AT_ONCE);
  }

  /**
   * Moves a named consumer to the first record that is retained, to the next one that is written, or to an offset. Resolves to the
   * new positions. Rejects with CONSUMER_ACTIVE while the consumer has members.
   *
   * @example
   * await client.stream('orders').resetConsumer('billing', 'earliest');
   */
  async resetConsumer(
    consumer: string,
    to: 'earliest' | 'latest' | number,
    options: ResetConsumerOptions = {},
  ): Promise<ConsumerPosition[]> {
    const { partition, ...limits } = this.client.timed(args.resetConsumerOptions, options);
    checked(args.resetTarget, to, 'to');
    const request = {
      consumer: checked(args.name, consumer, 'consumer'),
      stream: this.name,
      ...(typeof to === 'number' ? { offset: to } : { to }),
      ...(partition !== undefined && { partition }),
    };
    const { positions } = await this.client.caller.call(
      { ...limits, target: 'leader', kind: 'idempotent' },
      (server, time) => server.unary(LOG.ResetConsumer, request, time),
    );
    return positions.map(positionView);
  }

  /** Removes the positions of a named consumer. Rejects with CONSUMER_ACTIVE while the consumer has members. */
  async deleteConsumer(consumer: string, options: CallOptions = {}): Promise<void> {
    const limits = this.client.timed(args.callOptions, options);
    const request = { consumer: checked(args.name, consumer, 'consumer'), stream: this.name };
    await this.client.caller.call({ ...limits, target: 'leader', kind: 'once' }, (server, time) =>
      server.unary(LOG.DeleteConsumer, request, time),
    );
  }

  /** How far the log of a partition goes, according to its leader. */
  async range(partition = 0, options: CallOptions = {}): Promise<LogRange> {
    const log = { stream: this.name, partition: checked(args.partition, partition, 'partition') };
    return logRange(this.client.caller, this.client.timed(args.callOptions, options), log);
  }
}

/** Can be repeated: the same request gets the same stream. */
export async function createStream(
  caller: Caller,
  name: string,
  partitions: number,
  limits: CallLimits,
): Promise<StreamView> {
  const { stream } = await caller.call({ ...limits, target: 'leader', kind: 'idempotent' }, (server, time) =>
    server.unary(LOG.CreateStream, { name, partitions }, time),
  );
  return streamView(stream!);
}

export async function listStreams(caller: Caller, limits: CallLimits): Promise<StreamView[]> {
  const { streams } = await caller.call({ ...limits, target: 'follower', kind: 'read' }, (server, time) =>
    server.unary(LOG.ListStreams, {}, time),
  );
  return streams.map(streamView);
}

export async function describeStream(caller: Caller, name: string, limits: CallLimits): Promise<StreamDescription> {
  const answer = await caller.call({ ...limits, target: 'leader', kind: 'read' }, (server, time) =>
    server.unary(LOG.DescribeStream, { name }, time),
  );
  return {
    ...streamView(answer.stream!),
    partitions: answer.partitions.map(({ partition, group, leader, members, first_offset, next_offset }) => ({
      ...{ partition, group, leader, members },
      ...{ firstOffset: Number(first_offset), nextOffset: Number(next_offset) },
    })),
    positions: answer.positions.map(positionView),
  };
}

/** Not retried: somebody may have created another stream of this name meanwhile. */
export async function deleteStream(caller: Caller, name: string, limits: CallLimits): Promise<void> {
  await caller.call({ ...limits, target: 'leader', kind: 'once' }, (server, time) =>
    server.unary(LOG.DeleteStream, { name }, time),
  );
}

function streamView({ name, partitions, created_at }: Stream): StreamView {
  return { name, partitions, createdAt: Number(created_at) };
}

function positionView({ consumer, partition, next_offset, lag }: PositionMessage): ConsumerPosition {
  return { consumer, partition, nextOffset: Number(next_offset), lag: Number(lag) };
}
