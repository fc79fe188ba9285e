/** Computes the expected rows of `ledger.shifted_records`. */
import { type BatchHeader } from '../../log/batch';
import { COLUMNS } from '../rows/table-rows';
import { type DecidedRecord } from './records';
import { comparedTable, type ExpectedRow } from './table';
import { timeText } from './text';

export const SHIFTED_TABLE = comparedTable(
  'shifted_records',
  'run of shifted records',
  COLUMNS.shifted_records,
  'last_offset',
);

export function shiftedRows(records: readonly DecidedRecord[], { group, time }: BatchHeader): ExpectedRow[] {
  const rows: ExpectedRow[] = [];
  let first: number | undefined;
  records.forEach(({ offset, outcome: { timestamp } }, i) => {
    if (timestamp === time) return;
    first ??= offset;
    const next = records[i + 1];
    if (next?.offset === offset + 1 && next.outcome.timestamp === timestamp) return;
    rows.push({ offset, values: [String(group), String(first), timeText(timestamp), timeText(time)] });
    first = undefined;
  });
  return rows;
}
