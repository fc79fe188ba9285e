import { type ConsumedRecord, decodeLedgerRecord } from '../../../client';
import { LEDGER_RECORD } from '../../record-json';

/** A record as brokers get it. */
export interface RelayedMessage {
  /** The same each time this record is sent, and of no other. */
  readonly id: string;
  /** Empty for none. */
  readonly key: Buffer;
  readonly value: Buffer;
  readonly partition: number;
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * The time is part of the id because a stream that was deleted and created again has the same offsets for other records.
 * @param stream empty for the default stream
 */
export function messageOf(record: ConsumedRecord, stream: string): RelayedMessage {
  const { partition, offset, timestamp, type, value, key } = record;
  const id = `${stream}/${partition}/${offset}@${timestamp}`;
  const isLedgerRecord = type === LEDGER_RECORD;
  return {
    id,
    key: key ?? Buffer.alloc(0),
    value: isLedgerRecord ? Buffer.from(jsonOf(decodeLedgerRecord(value))) : value,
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

function jsonOf(document: object): string {
  return JSON.stringify(document, (_, item: unknown) => (typeof item === 'bigint' ? item.toString() : item));
}
