/**
 * The books of a ledger in a snapshot are a sequence of protobuf messages, in the order in which they were created:
 *
 * ```
 * a chart:          { 1 SetChart, 2 the limit rows of its entries, u32 each }
 * a closed period:  { 3 ClosePeriod, 4 closed at, 5 offset, 6 SealPeriod }
 * a time zone:      { 7 SetTimeZone, 4 since }
 * ```
 * A period belongs to the chart before it, and the last chart is the current one.
 */
import { MessageFields } from '../codecs/message-fields';
import { WireWriter } from '../codecs/wire';
import { SnapshotFormatError } from '../snapshot/snapshot-format';
import { CLOSE_PERIOD_CODEC, SEAL_PERIOD_CODEC, SET_CHART_CODEC, SET_TIME_ZONE_CODEC } from './accounting-codec';
import { type AccountingTable, type ClosedPeriod, StoredChart, type ZoneSetting } from './accounting-table';

const LIMIT_ROW_NUMBER_BYTES = 4;

export function encodeBooks(table: AccountingTable): Buffer[] {
  const frames: Buffer[] = [];
  for (const [ledger, { chart: current, periods, zones }] of table.all()) {
    for (const zone of zones) frames.push(encodeZone(ledger, zone));
    let lastWrittenChart: StoredChart | undefined;
    for (const period of [...periods, undefined]) {
      const chart = period ? period.chart : current;
      if (chart && chart !== lastWrittenChart) frames.push(encodeChart(ledger, chart));
      lastWrittenChart = chart;
      if (period) frames.push(encodePeriod(ledger, period));
    }
  }
  return frames;
}

function encodeChart(ledger: string, { strict, entries, revision, limitRows }: StoredChart): Buffer {
  const out = new WireWriter();
  out.message(1, SET_CHART_CODEC.encode({ kind: 'set_chart', ledger, strict, entries, revision }));
  const rows = Buffer.alloc(LIMIT_ROW_NUMBER_BYTES * limitRows.length);
  limitRows.forEach((row, i) => rows.writeUInt32LE(row, LIMIT_ROW_NUMBER_BYTES * i));
  out.bytes(2, rows);
  return out.finish();
}

function encodePeriod(ledger: string, { before, salt, closedAt, offset, seal }: ClosedPeriod): Buffer {
  const out = new WireWriter();
  out.message(3, CLOSE_PERIOD_CODEC.encode({ kind: 'close_period', ledger, before, salt }));
  out.uint(4, closedAt);
  out.uint(5, offset);
  if (seal) out.message(6, SEAL_PERIOD_CODEC.encode({ kind: 'seal_period', ledger, before, ...seal }));
  return out.finish();
}

function encodeZone(ledger: string, { name, since }: ZoneSetting): Buffer {
  const out = new WireWriter();
  out.uint(4, since);
  out.message(7, SET_TIME_ZONE_CODEC.encode({ kind: 'set_time_zone', ledger, timeZone: name }));
  return out.finish();
}

export function restoreBooks(table: AccountingTable, frame: Buffer): void {
  const message = new MessageFields();
  const isWellFormed = message.read(frame, 0, frame.length, 'bbbnnbb');
  const restore = message.all(1).length > 0 ? restoreChart : message.all(7).length > 0 ? restoreZone : restorePeriod;
  if (!isWellFormed || !restore(table, message)) {
    throw new SnapshotFormatError('A chart, a closed period or a time zone in the snapshot is corrupt.');
  }
}

function restoreZone(table: AccountingTable, message: MessageFields): boolean {
  const command = SET_TIME_ZONE_CODEC.decode(message.bytes(7));
  if (command) table.addZone(command.ledger, { name: command.timeZone, since: message.number(4) });
  return command !== undefined;
}

function restoreChart(table: AccountingTable, message: MessageFields): boolean {
  const command = SET_CHART_CODEC.decode(message.bytes(1));
  const rows = message.bytes(2);
  if (!command || rows.length !== LIMIT_ROW_NUMBER_BYTES * command.entries.length) return false;
  const limitRows = command.entries.map((_, i) => rows.readUInt32LE(LIMIT_ROW_NUMBER_BYTES * i));
  table.update(command.ledger, { chart: new StoredChart(command, command.revision, limitRows) });
  return true;
}

function restorePeriod(table: AccountingTable, message: MessageFields): boolean {
  const command = CLOSE_PERIOD_CODEC.decode(message.bytes(3));
  const sealCommands = message.all(6).map(SEAL_PERIOD_CODEC.decode);
  if (!command || sealCommands.includes(undefined)) return false;
  const { ledger, before, salt } = command;
  const { chart, periods } = table.of(ledger);
  const seal = sealCommands[0] && {
    root: sealCommands[0].root,
    accounts: sealCommands[0].accounts,
    totals: sealCommands[0].totals,
  };
  const period = { before, salt, closedAt: message.number(4), offset: message.number(5), chart, seal };
  table.update(ledger, { periods: [...periods, period] });
  return true;
}
