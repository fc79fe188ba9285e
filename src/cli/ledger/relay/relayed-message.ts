import { type ConsumedRecord, decodeLedgerRecord } from '../../../client';
import { type ConsumedEvent } from '../../../client/streams/event-options';
import { meaningOf } from '../../../ledger/records/record-roles';
import { resultCodeByName, resultName } from '../../../ledger/commands/result-codes';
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
  readonly offset: number;
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * Converts a record to a message. The message id includes the timestamp, because a stream that is deleted and recreated
 * reuses offsets for different records.
 * @param stream the stream name, or empty for the default stream
 * @returns undefined if the record is not relayed
 */
export function messageOf(record: ConsumedRecord | ConsumedEvent, stream: string): RelayedMessage | undefined {
  if ('event' in record) return eventMessage(record);
  const { partition, offset, timestamp, type, key } = record;
  const id = `${stream}/${partition}/${offset}@${timestamp}`;
  const isLedgerRecord = type === LEDGER_RECORD_TYPE;
  const value = isLedgerRecord ? ledgerValue(record) : record.value;
  if (!value) return undefined;
  return {
    id,
    key: key ?? Buffer.alloc(0),
    value,
    partition,
    offset,
    headers: {
      ...placeHeaders(id, record),
      ...(isLedgerRecord && { 'content-type': 'application/json' }),
    },
  };
}

function eventMessage(consumed: ConsumedEvent): RelayedMessage {
  const { event, partition, offset } = consumed;
  const headers = {
    ...placeHeaders(event.id, consumed),
    'ledger-event-type': event.type,
    'content-type': 'application/json',
  };
  return { id: event.id, key: Buffer.alloc(0), value: Buffer.from(JSON.stringify(event)), partition, offset, headers };
}

function placeHeaders(
  id: string,
  { partition, offset, timestamp }: Omit<ConsumedEvent, 'event'>,
): Record<string, string> {
  return {
    'ledger-id': id,
    'ledger-partition': String(partition),
    'ledger-offset': String(offset),
    'ledger-timestamp': String(timestamp),
  };
}

function ledgerValue({ value, timestamp: batchTime }: ConsumedRecord): Buffer | undefined {
  const record = decodeLedgerRecord(value);
  const { command, outcome } = record;
  const logged = resultCodeByName(outcome?.result ?? '');
  if (!outcome || logged === undefined) return Buffer.from(json(record));
  const [replayed, timestamp] = [outcome['replayed'] === true, Number(outcome['timestamp'])];
  const { result } = meaningOf(command, { result: logged, replayed, timestamp }, batchTime);
  if (result === undefined) return undefined;
  return Buffer.from(json({ ...record, outcome: { ...outcome, result: resultName(result) } }));
}
