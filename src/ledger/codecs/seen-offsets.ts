/**
 * Each step of a cross-partition transfer records how far its sender had read each partition's log. A backup uses these
 * offsets to choose where each log ends, so that the backup never includes a step without the preceding steps; see
 * partitions/consistent-cut.ts.
 */
import { LogRecordField } from './command-codec';
import { WireReader, WireType, WireWriter } from './wire';

export interface SeenOffset {
  readonly partition: number;
  /** The sender had seen all records before this offset. */
  readonly nextOffset: number;
}

/** Returns a copy of an encoded LogRecord with the seen offsets appended. */
export function withSeenOffsets(record: Buffer, seenOffsets: readonly SeenOffset[]): Buffer {
  const out = new WireWriter();
  out.raw(record);
  for (const { partition, nextOffset } of seenOffsets) {
    const start = out.beginNested(LogRecordField.SEEN);
    out.uint(1, partition);
    out.uint(2, nextOffset);
    out.endNested(start);
  }
  return out.finish();
}

/** Reads the seen offsets of an encoded LogRecord. Returns an empty list if the record is malformed. */
export function readSeenOffsets(record: Buffer): readonly SeenOffset[] {
  const seenOffsets: SeenOffset[] = [];
  const reader = new WireReader();
  reader.reset(record, 0, record.length);
  while (reader.next()) {
    if (reader.field === LogRecordField.SEEN && reader.type === WireType.BYTES) {
      seenOffsets.push(decodeSeenOffset(record, reader.start, reader.start + reader.length));
    }
  }
  return reader.malformed ? [] : seenOffsets;
}

function decodeSeenOffset(record: Buffer, start: number, end: number): SeenOffset {
  const reader = new WireReader();
  reader.reset(record, start, end);
  let [partition, nextOffset] = [0, 0];
  while (reader.next()) {
    if (reader.field === 1) partition = reader.value;
    else if (reader.field === 2) nextOffset = reader.value;
  }
  return { partition, nextOffset };
}
