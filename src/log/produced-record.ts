/**
 * A producer's record that has more than a value: a key, or data for detecting duplicates. In chunks of type 2, each
 * record has this little-endian layout:
 * ```
 * 0 u8 1 if it has a producer, else 0   1 u8 length of the idempotency key   2 u16 length of the key
 * 4 with a producer: u64 its id, u32 epoch, u32 zeros, u64 sequence
 * then the key, the idempotency key in UTF-8, the value
 * ```
 */
import { encodeValues, RecordType } from './chunk';

/** The position of a record among its producer's records. A duplicate has the same id, epoch and sequence. */
export interface ProducerSequence {
  /** The producer's id, which is random and never 0. */
  readonly id: bigint;
  /** A producer that takes over an id increments the epoch, which fences off the previous producer. */
  readonly epoch: number;
  /** Sequence number of the record among this producer's records in this partition. */
  readonly sequence: number;
}

export interface ProducedRecord {
  readonly value: Buffer;
  /** Records with the same key are in the same partition of a stream. Empty if the record has no key. */
  readonly key: Buffer;
  readonly producer?: ProducerSequence | undefined;
  /** Caller-chosen key for detecting duplicates of this record. Empty if there is none. */
  readonly idempotencyKey: string;
}

export const RECORD_KEY_MAX_BYTES = 1_024;
export const IDEMPOTENCY_KEY_MAX_BYTES = 64;
/** Begins an idempotency key that a node has derived from the key of a call. Such keys have a limit of their own. */
export const DERIVED_KEY_PREFIX = 'call-digest:';

export const NO_KEY = Buffer.alloc(0);
const HEADER_BYTES = 4;
const PRODUCER_BYTES = 24;

/**
 * Whether the record has a key or deduplication data, and therefore needs a chunk of type 2. Otherwise only the
 * record's value has to be stored.
 */
export function hasKeyOrProducer({ key, producer, idempotencyKey }: ProducedRecord): boolean {
  return key.length > 0 || producer !== undefined || idempotencyKey !== '';
}

/** Encodes the records as one chunk. The chunk has type 0 if all records are plain values, and type 2 otherwise. */
export function encodeProducedChunk(records: readonly ProducedRecord[]): Buffer {
  return records.some(hasKeyOrProducer)
    ? encodeValues(RecordType.Produced, records.map(encodeProducedRecord))
    : encodeValues(
        RecordType.Value,
        records.map(({ value }) => value),
      );
}

/** Encodes one record. Throws RangeError if the key or the idempotency key is too long. */
export function encodeProducedRecord({ value, key, producer, idempotencyKey }: ProducedRecord): Buffer {
  const idempotencyKeyBytes = Buffer.from(idempotencyKey, 'utf8');
  if (key.length > RECORD_KEY_MAX_BYTES || idempotencyKeyBytes.length > IDEMPOTENCY_KEY_MAX_BYTES) {
    throw new RangeError(
      `A record has a key of ${key.length} bytes and an idempotency key of ${idempotencyKeyBytes.length}.`,
    );
  }
  const head = Buffer.alloc(HEADER_BYTES + (producer ? PRODUCER_BYTES : 0));
  head.writeUInt8(producer ? 1 : 0, 0);
  head.writeUInt8(idempotencyKeyBytes.length, 1);
  head.writeUInt16LE(key.length, 2);
  if (producer) {
    head.writeBigUInt64LE(producer.id, 4);
    head.writeUInt32LE(producer.epoch, 12);
    head.writeBigUInt64LE(BigInt(producer.sequence), 20);
  }
  return Buffer.concat([head, key, idempotencyKeyBytes, value]);
}

/**
 * Decodes a record. The record's buffers are views of `bytes`. Malformed input is returned as a plain value, so that
 * readers never fail on it.
 */
export function decodeProducedRecord(bytes: Buffer): ProducedRecord {
  const plainRecord = { value: bytes, key: NO_KEY, idempotencyKey: '' };
  if (bytes.length < HEADER_BYTES || bytes.readUInt8(0) > 1) return plainRecord;
  const hasProducer = bytes.readUInt8(0) === 1;
  const keyAt = HEADER_BYTES + (hasProducer ? PRODUCER_BYTES : 0);
  const idempotencyKeyAt = keyAt + bytes.readUInt16LE(2);
  const valueAt = idempotencyKeyAt + bytes.readUInt8(1);
  if (valueAt > bytes.length) return plainRecord;
  return {
    value: bytes.subarray(valueAt),
    key: bytes.subarray(keyAt, idempotencyKeyAt),
    idempotencyKey: bytes.toString('utf8', idempotencyKeyAt, valueAt),
    ...(hasProducer && {
      producer: {
        id: bytes.readBigUInt64LE(4),
        epoch: bytes.readUInt32LE(12),
        sequence: Number(bytes.readBigUInt64LE(20)),
      },
    }),
  };
}
