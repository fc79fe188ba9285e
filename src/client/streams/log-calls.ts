/** The calls of log.v1.Log that produce and consume opaque values. */
import { clientDefinition } from '../../proto/load';
import { type ProduceRequestOut, type ProduceResponse } from '../../proto/generated/log-v1';
import * as args from '../arguments';
import { type Attempts } from '../attempts';
import { MAX_REQUEST_BYTES, type Method } from '../batching/call-batcher';
import { type Caller, type CallLimits } from '../transport/caller';
import { closedError, LedgerError } from '../errors';
import { type ProducerOrder } from './producer-order';
import { type PartitionName, recordView } from './record-stream';
import { checked } from '../shape';
import {
  type LogRange,
  type ProducerSequence,
  type RecordPlace,
  type RecordView,
  type StreamProduceOptions,
  type StreamValue,
  type Timed,
  type Value,
} from '../types';

const LOG_SERVICE = clientDefinition('log.v1.Log');
const PRODUCE_METHOD: Method<RecordPlace> = {
  path: LOG_SERVICE.Produce.path,
  responseDeserialize: (bytes) => toRecordPlace(LOG_SERVICE.Produce.responseDeserialize(bytes)),
};

export type Values<V> = Iterable<Value | V> | AsyncIterable<Value | V>;

/**
 * Checks the arguments of one record, and adds the default timeout. An invalid record is never sent, so it leaves a gap
 * in its producer's numbers. Its error is therefore also noted for its successors.
 */
export function checkRecord<T>(
  producers: ProducerOrder,
  stream: string,
  value: Value,
  options: StreamProduceOptions | undefined,
  checkOptions: () => T,
): T {
  try {
    const timed = checkOptions();
    checked(args.value, value, 'value');
    return timed;
  } catch (error) {
    const { producer, partition } = options ?? {};
    if (error instanceof LedgerError && producer && args.streamProduceOptions({ producer, partition }) === undefined) {
      const record = { sequence: Number(producer.sequence), routingKey: routingKeyOf(stream, options!) };
      producers.noteUnsent(producerName(stream, producer, partition), record, error);
    }
    throw error;
  }
}

function producerName(stream: string, { id, epoch }: ProducerSequence, partition: number | undefined): string {
  return `${id}/${epoch ?? 0}/${partition ?? 0}/${stream}`;
}

function routingKeyOf(stream: string, { key, partition }: StreamProduceOptions): string | undefined {
  if (stream === '' || partition !== undefined) return undefined;
  if (typeof key === 'string') return key;
  return key instanceof Uint8Array ? bytesOf(key).toString('latin1') : undefined;
}

/** Resolves once the record is committed. */
export function produce(
  caller: Caller,
  producers: ProducerOrder,
  stream: string,
  value: Value,
  options: Timed<StreamProduceOptions>,
): Promise<RecordPlace> {
  const { atLeastOnce = false, idempotencyKey, producer, signal, timeoutMs } = options;
  const request = LOG_SERVICE.Produce.requestSerialize(produceRequest(value, options, stream));
  const kind = atLeastOnce || idempotencyKey !== undefined || producer !== undefined ? 'idempotent' : 'once';
  const send = (remainingMs: number, onThrottled?: () => void, attempts?: Attempts): Promise<RecordPlace> => {
    const plan = { target: 'leader', kind, timeoutMs: remainingMs, signal, onThrottled, attempts } as const;
    return caller.batched(plan, PRODUCE_METHOD, request);
  };
  if (producer === undefined) return send(timeoutMs);
  const { writes } = caller;
  if (writes.refusesCalls) return Promise.reject(closedError());
  const resume: typeof send = (...attempt) => writes.resume(() => send(...attempt));
  const name = producerName(stream, producer, options.partition);
  const isUnary = request.length > MAX_REQUEST_BYTES;
  // The argument check also accepts a bigint.
  const sequence = Number(producer.sequence);
  const limits = { timeoutMs, signal, isUnary, routingKey: routingKeyOf(stream, options) };
  return writes.track(producers.produce(name, sequence, limits, resume));
}

/** Reads the record at an offset. Rejects with OUT_OF_RANGE if there is no record at the offset. */
export async function consume(caller: Caller, offset: number, limits: CallLimits): Promise<RecordView> {
  const request = LOG_SERVICE.Consume.requestSerialize({ offset });
  const { record } = await caller.batched(
    { ...limits, target: 'follower', kind: 'read' },
    LOG_SERVICE.Consume,
    request,
  );
  return recordView(record);
}

/** Returns the first retained offset of a log and the next offset to be written, according to its leader. */
export async function logRange(caller: Caller, limits: CallLimits, log: PartitionName = {}): Promise<LogRange> {
  try {
    await caller.call({ ...limits, target: 'leader', kind: 'read' }, (server, time) =>
      server.unary(LOG_SERVICE.Consume, { ...log, offset: Number.MAX_SAFE_INTEGER }, time),
    );
  } catch (error) {
    // The read at the maximum offset always fails, and its error details contain the log's range.
    const details = error instanceof LedgerError && error.code === 'OUT_OF_RANGE' ? error.details : undefined;
    if (details?.['next_offset'] === undefined) throw error;
    return { firstOffset: Number(details['first_offset'] ?? 0), nextOffset: Number(details['next_offset']) };
  }
  throw new LedgerError('INTERNAL', 'MALFORMED_ANSWER', 'The server returned a record at the maximum offset.');
}

/**
 * Builds the request that appends one value.
 * @param stream empty for the default stream
 */
export function produceRequest(
  value: Value,
  { key, partition, idempotencyKey = '', producer }: Omit<StreamValue, 'value'>,
  stream: string,
): ProduceRequestOut {
  const record = key === undefined ? { value: bytesOf(value) } : { value: bytesOf(value), key: bytesOf(key) };
  const request: ProduceRequestOut = { record, stream, idempotency_key: idempotencyKey };
  if (partition !== undefined) request.partition = partition;
  if (!producer) return request;
  const { id, epoch = 0, sequence } = producer;
  return { producer_id: String(id), producer_epoch: epoch, sequence, ...request };
}

export function toRecordPlace({ partition, offset, replayed }: ProduceResponse): RecordPlace {
  return { partition, offset: Number(offset), replayed };
}

function bytesOf(value: Value): Buffer {
  if (typeof value === 'string') return Buffer.from(value, 'utf8');
  return Buffer.isBuffer(value) ? value : Buffer.from(value);
}
