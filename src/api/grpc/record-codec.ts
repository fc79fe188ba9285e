/** Converts log records between their protobuf form and the node's internal form. */
import { type ProduceRequest, type ProduceResponseOut, type RecordOut } from '../../proto/generated/log-v1';
import { type ProducedRecord, type ProducerSequence } from '../../log/produced-record';
import { checkProduced } from '../../service/encode';
import { invalid } from '../../service/errors';
import { type RecordDestination } from '../../service/streams/partitions';
import { type AppendedRecord } from '../../service/write';
import { type Limits } from '../../group/limits';
import { type LogRecordView } from '../../group/node-port';

/** Returns the destination of a record: its stream, and the partition or the key that selects one. */
export function destinationOf(
  request: ProduceRequest,
  { key, idempotencyKey, producer }: ProducedRecord,
): RecordDestination {
  const { stream, partition } = request;
  if (producer && stream !== '' && partition === undefined && key.length === 0) {
    const message = 'Producer sequence numbers are tracked per partition: specify the partition or a key.';
    throw invalid('partition', 'PRODUCER_INVALID', message);
  }
  // If the record has no key, choose its partition from the idempotency key. A retry must reach the same partition as
  // the original, because only that partition can detect the duplicate.
  return {
    stream,
    partition,
    key: key.length > 0 || idempotencyKey === '' ? key : Buffer.from(idempotencyKey, 'utf8'),
  };
}

/** Validates a record that is to be produced. */
export function producedRecord(request: ProduceRequest, limits: Limits): ProducedRecord {
  const { record } = request;
  if (record === null) {
    throw invalid('record', 'RECORD_REQUIRED', 'A request to produce must carry a record; its value may be empty.');
  }
  if (record.type !== 0) {
    throw invalid(
      'record.type',
      'RECORD_TYPE_RESERVED',
      `Record type ${record.type} is not for producers: they write type 0, the ledger writes the others.`,
    );
  }
  const { value, key } = record;
  const produced = { value, key, idempotencyKey: request.idempotency_key, producer: producerOf(request) };
  checkProduced(produced, limits);
  return produced;
}

/** Builds the response to a Produce call. It omits default values, which would take up bytes in every response. */
export function produceResponse({ offset, replayed }: AppendedRecord, partition: number): ProduceResponseOut {
  return partition === 0 && !replayed ? { offset } : { offset, partition, replayed };
}

function producerOf({
  producer_id: id,
  producer_epoch: epoch,
  sequence,
}: ProduceRequest): ProducerSequence | undefined {
  if (id === '0') {
    if (epoch === 0 && sequence === '0') return undefined;
    const message = 'An epoch or a sequence number requires a producer id other than 0.';
    throw invalid('producer_id', 'PRODUCER_INVALID', message);
  }
  const sequenceNumber = Number(sequence);
  if (Number.isSafeInteger(sequenceNumber)) return { id: BigInt(id), epoch, sequence: sequenceNumber };
  throw invalid('sequence', 'PRODUCER_INVALID', 'A sequence number must be below 2^53.');
}

export function recordToWire(view: LogRecordView): RecordOut {
  const { value, offset, term, type, timestamp, subject = '', key } = view;
  return { value, offset, term, type, timestamp, subject, ...(key && { key }) };
}

/** Decodes an offset. No log reaches 2^53, so larger values are clamped to that limit. */
export function offsetOf(text: string): number {
  return Math.min(Number(text), Number.MAX_SAFE_INTEGER);
}

/** Whether a record has no idempotency key and no producer, so that its retry would be appended again. */
export function hasNoDeduplication({
  idempotency_key: idempotencyKey,
  producer_id: producer,
}: ProduceRequest): boolean {
  return idempotencyKey === '' && producer === '0';
}

export const OWN_KEY_ADVICE = 'Give each record its own idempotency_key or a producer id.';
