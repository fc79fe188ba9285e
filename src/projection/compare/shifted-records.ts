/** Computes the expected rows of `ledger.shifted_records` and `ledger.rounds`. */
import { encodePositions } from '../../ledger/codecs/round-codec';
import { type BatchHeader } from '../../log/batch';
import { COLUMNS } from '../rows/table-rows';
import { type DecidedRecord, isMalformed } from './records';
import { comparedTable, type ExpectedRow } from './table';
import { bytesText, timeText } from './text';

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

export const ROUND_TABLE = comparedTable('rounds', 'round', COLUMNS.rounds);

export function roundRows(records: readonly DecidedRecord[]): ExpectedRow[] {
  return records.flatMap((record) => {
    const { command, offset, outcome } = record;
    if (command?.kind !== 'apply_round' || !command.positions || isMalformed(record)) return [];
    return {
      offset,
      values: [timeText(command.time || outcome.timestamp), bytesText(encodePositions(command.positions))],
    };
  });
}
