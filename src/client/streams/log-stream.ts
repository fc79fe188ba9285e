import { EVENT_RECORD_TYPE, type EventTypePattern } from '../../proto/event-types';
import {
  type Consumer,
  type RecordFilter,
  type ConsumerPosition as PositionMessage,
  type DescribeStreamResponse,
  type Stream,
} from '../../proto/generated/log-v1';
import { clientDefinition } from '../../proto/load';
import * as args from '../arguments';
import { type Caller } from '../transport/caller';
import { microsOf } from '../times';
import { consumerBatches, consumerStream, type Unfinished } from './consumer-stream';
import { type ResumeOptions } from './resumable-stream';
import { checkRecord, logRange, produce, type Values } from './log-calls';
import { produceStream } from './produce-stream';
import { type ProducerOrder } from './producer-order';
import { type PartitionName, recordStream } from './record-stream';
import { checked, type ObjectShape, returnedLists } from '../shape';
import {
  type CallOptions,
  type ConsumedRecord,
  type ConsumerFilter,
  type ConsumerPosition,
  type ConsumerStart,
  type ConsumerUpdate,
  type ConsumerView,
  type JoinOptions,
  type LogRange,
  type RecordPlace,
  type RecordView,
  type StreamConsumeOptions,
  type StreamDescription,
  type StreamProduceOptions,
  type StreamRetention,
  type StreamValue,
  type StreamView,
  type Timed,
  type Value,
  type Time,
} from '../types';
import { type LedgerZones } from '../ledger-zones';

const LOG_SERVICE = clientDefinition('log.v1.Log');
export const MAX_BATCH_RECORDS = 1_000;

/** The parts of LedgerClient that a LogStream needs. */
export interface StreamClient {
  readonly caller: Caller;
  readonly zones: LedgerZones;
  readonly producers: ProducerOrder;
  /** Validates the options and adds the default timeout. */
  timed<T extends CallOptions>(shape: ObjectShape<T>, options: CallOptions): Timed<T>;
  resumeOptions(options: Timed<CallOptions>): ResumeOptions;
  /** Awaits a write. If it fails, adds retry advice to the error. */
  adviseOnFailure<T>(call: Promise<T>): Promise<T>;
}

export interface ResetConsumerOptions extends CallOptions {
  /**
   * The partition to reset. Default: all partitions. Required when resetting to an offset in a stream with several
   * partitions.
   */
  readonly partition?: number;
}

/** A named stream, which has one log per partition. */
export class LogStream {
  constructor(
    readonly name: string,
    private readonly client: StreamClient,
  ) {}

  /**
   * Appends a value and resolves once it is committed. If the outcome is unknown, the client retries only if
   * `idempotencyKey`, `producer` or `atLeastOnce` is set. The first two options prevent duplicates.
   *
   * @example
   * const { partition, offset } = await client.stream('orders').produce('paid', { key: 'order-7' });
   */
  async produce(value: Value, options: StreamProduceOptions = {}): Promise<RecordPlace> {
    const { client, name } = this;
    const timed = checkRecord(client.producers, name, value, options, () =>
      client.timed(args.streamProduceOptions, options),
    );
    return client.adviseOnFailure(produce(client.caller, client.producers, name, value, timed));
  }

  /**
   * Appends values and yields their partitions and offsets in the same order. The order is also preserved within each
   * partition. Throws at the first failure, without retrying.
   *
   * @example
   * const values = [{ key: 'order-7', value: 'paid' }, { key: 'order-8', value: 'shipped' }];
   * for await (const { offset } of client.stream('orders').produceAll(values)) console.log(offset);
   */
  produceAll(values: Values<StreamValue>): AsyncGenerator<RecordPlace, void, undefined> {
    const { timeoutMs } = this.client.timed(args.callOptions, {});
    return produceStream(this.client.caller, values, timeoutMs, this.name);
  }

  /**
   * Yields the records of one partition, which you must name if there are several. At its end, it waits for more. To stop, leave the loop, abort
   * `signal` or close the client. If the stream is deleted, the loop throws STREAM_NOT_FOUND.
   *
   * @example
   * for await (const record of client.stream('orders').consume({ partition: 2, from: 0 })) console.log(record);
   */
  consume(options: StreamConsumeOptions = {}): AsyncGenerator<RecordView, void, undefined> {
    const timed = this.client.timed(args.streamConsumeOptions, options);
    const { from = 0, partition } = timed;
    return recordStream(from, this.client.resumeOptions(timed), timed, this.partitionName(partition));
  }

  /**
   * Joins a named consumer, whose members share the partitions. A record counts as processed when the loop asks for the
   * next one. The cluster stores the consumer's positions. When a member leaves, its unprocessed records go to another
   * member, so a record may be delivered twice.
   *
   * @example
   * for await (const record of client.stream('orders').join('billing')) await bill(record.value);
   */
  join(consumer: string, options: JoinOptions = {}): AsyncGenerator<ConsumedRecord, void, undefined> {
    const timed = this.client.timed(args.joinOptions, options);
    const name = { consumer: checked(args.name, consumer, 'consumer'), stream: this.name };
    return consumerStream(name, this.client.resumeOptions(timed), timed);
  }

  /**
   * Like `join`, but yields all records that have arrived as one batch of at most 1,000. They count as processed when
   * the loop asks for the next batch. Records that are passed to `next` are delivered again, with the later ones of
   * their partitions.
   *
   * @example
   * for await (const records of client.stream('orders').joinInBatches('search')) await index(records);
   */
  joinInBatches(
    consumer: string,
    options: JoinOptions = {},
  ): AsyncGenerator<readonly ConsumedRecord[], void, Unfinished> {
    const timed = this.client.timed(args.joinOptions, options);
    const name = { consumer: checked(args.name, consumer, 'consumer'), stream: this.name };
    return consumerBatches(name, this.client.resumeOptions(timed), timed, MAX_BATCH_RECORDS);
  }

  /**
   * Moves a named consumer to the first retained record, to the next record to be written, to a time or to an offset.
   * Resolves to the new positions. Rejects with CONSUMER_ACTIVE while the consumer has members.
   *
   * @example
   * await client.stream('orders').resetConsumer('billing', 'earliest');
   */
  async resetConsumer(
    consumer: string,
    to: ConsumerStart | number,
    options: ResetConsumerOptions = {},
  ): Promise<ConsumerPosition[]> {
    const { partition, ...limits } = this.client.timed(args.resetConsumerOptions, options);
    checked(args.resetTarget, to, 'to');
    const timeOf = async (time: Time): Promise<number> =>
      this.name === '' ? this.client.zones.startOf(time, {}, limits) : microsOf(time);
    const request = {
      consumer: checked(args.name, consumer, 'consumer'),
      stream: this.name,
      ...(typeof to === 'number' ? { offset: to } : typeof to === 'string' ? { to } : { time: await timeOf(to.time) }),
      ...(partition !== undefined && { partition }),
    };
    const plan = { ...limits, target: 'leader', kind: 'idempotent' } as const;
    const { positions } = await this.client.caller.unary(plan, LOG_SERVICE.ResetConsumer, request);
    return positions.map(positionView);
  }

  /**
   * Changes the filter of a named consumer, or the age of an unprocessed record above which health reports it. The
   * consumer keeps its positions. It needs rules version 10.
   *
   * @example
   * await client.stream('orders').updateConsumer('billing', { maxAgeMs: 26 * 3_600_000 });
   */
  async updateConsumer(consumer: string, update: ConsumerUpdate, options: CallOptions = {}): Promise<void> {
    const { filter, clearFilter = [], maxAgeMs } = checked(args.consumerUpdate, update, 'update');
    const plan = { ...this.client.timed(args.callOptions, options), target: 'leader', kind: 'idempotent' } as const;
    const request = {
      consumer: checked(args.name, consumer, 'consumer'),
      stream: this.name,
      ...(filter === 'records' ? { all_records: true } : filter && { filter: filterMessage(filter) }),
      clear_filter: clearFilter.map((list) => (list === 'types' ? 'event_types' : list)),
      ...(maxAgeMs === 'default' ? { default_max_age: true } : maxAgeMs !== undefined && { max_age_ms: maxAgeMs }),
    };
    await this.client.caller.unary(plan, LOG_SERVICE.UpdateConsumer, request);
  }

  /**
   * Changes the given retention limits of the stream, and 0 removes one. Without either limit, the retention flags of the
   * nodes apply again.
   *
   * @example
   * await client.stream('orders').setRetention({ retentionMs: 7 * 86_400_000 });
   */
  async setRetention(retention: StreamRetention, options: CallOptions = {}): Promise<StreamView> {
    const { retentionBytes, retentionMs } = checked(args.streamRetention, retention, 'retention');
    const plan = { ...this.client.timed(args.callOptions, options), target: 'leader', kind: 'idempotent' } as const;
    const request = {
      name: this.name,
      retention_bytes: retentionBytes ?? 0,
      retention_ms: retentionMs ?? 0,
      no_retention_bytes: retentionBytes === 0,
      no_retention_ms: retentionMs === 0,
    };
    return streamView((await this.client.caller.unary(plan, LOG_SERVICE.SetStreamRetention, request)).stream!);
  }

  /**
   * Deletes the positions and settings of a named consumer. Rejects with CONSUMER_ACTIVE while the consumer has members.
   *
   * @example
   * await client.stream('orders').deleteConsumer('billing');
   */
  async deleteConsumer(consumer: string, options: CallOptions = {}): Promise<void> {
    const limits = this.client.timed(args.callOptions, options);
    const request = { consumer: checked(args.name, consumer, 'consumer'), stream: this.name };
    await this.client.caller.unary({ ...limits, target: 'leader', kind: 'once' }, LOG_SERVICE.DeleteConsumer, request);
  }

  /**
   * Returns the first retained offset of a partition and the next offset to be written, according to its leader.
   *
   * @example
   * const { firstOffset, nextOffset } = await client.stream('orders').range(2);
   */
  async range(partition?: number, options: CallOptions = {}): Promise<LogRange> {
    if (partition !== undefined) checked(args.partition, partition, 'partition');
    return logRange(this.client.caller, this.client.timed(args.callOptions, options), this.partitionName(partition));
  }

  private partitionName(partition: number | undefined): PartitionName {
    return { stream: this.name, ...(partition !== undefined && { partition }) };
  }
}

export function streamDescription(response: DescribeStreamResponse): StreamDescription {
  return {
    ...streamView(response.stream!),
    partitions: response.partitions.map(({ partition, group, leader, members, first_offset, next_offset }) => ({
      partition,
      group,
      leader,
      members,
      firstOffset: Number(first_offset),
      nextOffset: Number(next_offset),
    })),
    positions: response.positions.map(positionView),
    consumers: response.consumers.map(consumerView),
  };
}

export function streamView({ name, partitions, created_at, retention_bytes, retention_ms }: Stream): StreamView {
  const [retentionBytes, retentionMs] = [Number(retention_bytes), Number(retention_ms)];
  return {
    name,
    partitions,
    createdAt: Number(created_at),
    ...(retentionBytes > 0 && { retentionBytes }),
    ...(retentionMs > 0 && { retentionMs }),
  };
}

function positionView({ consumer, partition, next_offset, lag }: PositionMessage): ConsumerPosition {
  return { consumer, partition, nextOffset: Number(next_offset), lag: Number(lag) };
}

function consumerView({ name, filter, max_age_ms, oldest_unprocessed_age_ms, members }: Consumer): ConsumerView {
  return {
    name,
    ...(filter && { filter: filterView(filter) }),
    ...(max_age_ms !== undefined && { maxAgeMs: Number(max_age_ms) }),
    oldestUnprocessedAgeMs: Number(oldest_unprocessed_age_ms),
    members: members.map(({ id, node, partitions }) => ({ id, node, partitions })),
  };
}

function filterView({ types, event_types, accounts, ledgers }: RecordFilter): ConsumerFilter {
  return types.length === 0
    ? 'records'
    : returnedLists({ types: event_types as EventTypePattern[], accounts, ledgers });
}

export function filterMessage(filter: ConsumerFilter): RecordFilter {
  const { types = [], accounts = [], ledgers = [] } = filter === 'records' ? {} : filter;
  return {
    types: filter === 'records' ? [] : [EVENT_RECORD_TYPE],
    event_types: [...types],
    accounts: [...accounts],
    ledgers: [...ledgers],
    commands: [],
    handles: [],
    results: [],
  };
}
