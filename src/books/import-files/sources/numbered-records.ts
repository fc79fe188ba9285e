/**
 * Format of a temporary file whose records keep their original line numbers. Each record is prefixed with its line
 * number and its length.
 */
import { type InputRecord, type RecordSource } from '../input-records';

const PREFIX_BYTES = 8;

export function encodeNumberedRecord(line: number, bytes: Buffer): Buffer {
  const framedRecord = Buffer.allocUnsafe(PREFIX_BYTES + bytes.length);
  framedRecord.writeUInt32LE(line, 0);
  framedRecord.writeUInt32LE(bytes.length, 4);
  bytes.copy(framedRecord, PREFIX_BYTES);
  return framedRecord;
}

export class NumberedRecords implements RecordSource {
  private unconsumedBytes: Buffer = Buffer.alloc(0);

  push(part: Buffer): InputRecord[] {
    const bytes = this.unconsumedBytes.length === 0 ? part : Buffer.concat([this.unconsumedBytes, part]);
    const records: InputRecord[] = [];
    let at = 0;
    while (at + PREFIX_BYTES <= bytes.length) {
      const end = at + PREFIX_BYTES + bytes.readUInt32LE(at + 4);
      if (end > bytes.length) break;
      const raw = bytes.subarray(at, end);
      records.push({ line: raw.readUInt32LE(0), bytes: raw.subarray(PREFIX_BYTES), raw });
      at = end;
    }
    this.unconsumedBytes = bytes.subarray(at);
    return records;
  }

  end(): InputRecord[] {
    if (this.unconsumedBytes.length > 0) throw new Error('A temporary file of the import ends within a record.');
    return [];
  }
}
