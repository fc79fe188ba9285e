import { type LogRecordView } from '../../group/node-port';
import { decodeLogRecord, type LogRecord } from '../../ledger/records/record-value';
import { RecordType } from '../../log/chunk';

/** Returns the command and the outcome of a ledger's record, and undefined for any other record. */
export function contentOf(record: LogRecordView): LogRecord | undefined {
  return record.type === RecordType.Ledger ? (record.decoded ?? decodeLogRecord(record.value)) : undefined;
}
