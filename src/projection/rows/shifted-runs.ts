import { type CopyRows } from './copy-rows';
import { type RecordContext } from './record-context';

/** Writes `ledger.shifted_records`: one row for consecutive records of a batch that have the same shifted time. */
export class ShiftedRuns {
  private first: RecordContext | undefined;
  private lastOffset = -1;

  constructor(private readonly rows: CopyRows) {}

  /** Call this in log order, for every record that is not a retry. */
  add(record: RecordContext): void {
    if (record.time === record.batchTime) return;
    if (record.offset !== this.lastOffset + 1 || record.time !== this.first?.time) this.endRun();
    this.first ??= record;
    this.lastOffset = record.offset;
  }

  /** Call this at the end of each batch. */
  endRun(): void {
    const { first, rows } = this;
    if (!first) return;
    rows.row();
    rows.int4(first.group);
    rows.int8(this.lastOffset);
    rows.int8(first.offset);
    rows.timestamptz(first.time);
    rows.timestamptz(first.batchTime);
    this.first = undefined;
  }
}
