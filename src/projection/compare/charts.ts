/**
 * Checks `ledger.charts` and `ledger.time_zones`. Compares each chart with the log, and the newest chart and zone of each
 * ledger with the state.
 */
import { SET_CHART_CODEC } from '../../ledger/accounting/accounting-codec';
import { type ChartDefinition } from '../../ledger/accounting/chart';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type LedgerReader } from '../../ledger/reader';
import { type Queries } from '../database';
import { COLUMNS } from '../rows/table-rows';
import { type Differences } from './differences';
import { type DecidedRecord } from './records';
import { comparedTable, type ExpectedRow } from './table';
import { bytesText } from './text';

export const CHART_TABLE = comparedTable('charts', 'chart', COLUMNS.charts);

export function chartRows(records: readonly DecidedRecord[]): ExpectedRow[] {
  return records.flatMap(({ command, offset, outcome }) =>
    command?.kind === 'set_chart' && outcome.result === ResultCode.OK
      ? [{ offset, values: [command.ledger, bytesText(SET_CHART_CODEC.encode(command))] }]
      : [],
  );
}

/**
 * Compares the newest chart of each ledger with the state. This also covers a chart that was set before the oldest
 * record of a trimmed log.
 */
export async function compareCurrentCharts(
  queries: Queries,
  reader: LedgerReader,
  differences: Differences,
): Promise<void> {
  const { rows } = await queries.table(
    `SELECT DISTINCT ON (ledger) ledger, encode(command, 'hex') FROM ledger.charts ORDER BY ledger, log_offset DESC`,
  );
  const storedCharts = new Map(
    rows.map(([ledger, command]) => [ledger, SET_CHART_CODEC.decode(Buffer.from(command ?? '', 'hex'))]),
  );
  for (const { code } of reader.ledgers()) {
    if (definitionText(storedCharts.get(code)) === definitionText(reader.books(code).chart)) continue;
    differences.add(`Ledger "${code}" has another chart in the rows than in the state.`);
  }
}

/** Only the newest zone of a ledger is ever read. */
export async function compareTimeZones(
  queries: Queries,
  reader: LedgerReader,
  differences: Differences,
): Promise<void> {
  const { rows } = await queries.table(
    'SELECT DISTINCT ON (ledger) ledger, time_zone FROM ledger.time_zones ORDER BY ledger, log_offset DESC',
  );
  const storedZones = new Map(rows.map(([ledger, zone]) => [ledger, zone]));
  for (const { code } of reader.ledgers()) {
    if (storedZones.get(code) === reader.books(code).zones.at(-1)?.name) continue;
    differences.add(`Ledger "${code}" has another time zone in the rows than in the state.`);
  }
}

/**
 * Encodes a chart for comparison. The revision is left out, because the state assigns the revision after the record was
 * written.
 */
function definitionText(chart: ChartDefinition | undefined): string | undefined {
  if (chart === undefined) return undefined;
  const { strict, entries } = chart;
  return bytesText(SET_CHART_CODEC.encode({ kind: 'set_chart', ledger: '', strict, entries, revision: 0 }));
}
