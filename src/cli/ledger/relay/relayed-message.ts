import { type ConsumedRecord, decodeLedgerRecord } from '../../../client';
import { LEDGER_RECORD_TYPE } from '../../record-json';
import { json } from '../output';

/** A record in the form in which it is sent to a broker. */
export interface RelayedMessage {
  /** Unique id of the record. It is the same every time the record is sent. */
  readonly id: string;
  /** Empty if the record has no key. */
  readonly key: Buffer;
  readonly value: Buffer;
  readonly partition: number;
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * Converts a record to a message. The message id includes the timestamp, because a stream that is deleted and recreated
 * reuses offsets for different records.
 * @param stream the stream name, or empty for the default stream
 */
export function messageOf(record: ConsumedRecord, stream: string): RelayedMessage {
  const { partition, offset, timestamp, type, value, key } = record;
  const id = `${stream}/${partition}/${offset}@${timestamp}`;
  const isLedgerRecord = type === LEDGER_RECORD_TYPE;
  return {
    id,
    key: key ?? Buffer.alloc(0),
    value: isLedgerRecord ? Buffer.from(json(decodeLedgerRecord(value))) : value,
    partition,
    headers: {
      'ledger-id': id,
      'ledger-partition': String(partition),
      'ledger-offset': String(offset),
      'ledger-timestamp': String(timestamp),
      ...(isLedgerRecord && { 'content-type': 'application/json' }),
    },
  };
}
