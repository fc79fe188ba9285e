/** The partition, offset and timestamp of a record. */
export interface RecordContext {
  /** The record's partition. */
  readonly group: number;
  /** The record's offset, or -1 for a system record, which has no offset. */
  readonly offset: number;
  /** The timestamp of the record's request, in microseconds since the Unix epoch. */
  readonly time: number;
  /** The time of the record's batch. It differs from `time` only for a cross-partition request. */
  readonly batchTime: number;
}
