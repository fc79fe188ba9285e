/** The partition, offset and timestamp of a record. */
export interface RecordContext {
  /** The record's partition. */
  readonly group: number;
  /** The record's offset, or -1 for a system record, which has no offset. */
  readonly offset: number;
  /** The timestamp of the record's batch, in microseconds since the Unix epoch. */
  readonly time: number;
}
