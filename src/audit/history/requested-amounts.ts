/** Checks the amounts that are in no sum of the history, because they say what a caller asked for. */
import { type Rounding } from '../../ledger/commands/amounts';
import { type Command } from '../../ledger/commands/commands';
import { refusedSend } from '../../ledger/splits/refused-send';
import { decodeLogRecord, type LogRecord } from '../../ledger/records/record-value';
import { type LogRecordView } from '../../group/node-port';
import { RecordType } from '../../log/chunk';
import { type AnyTransfer } from '../../projection/compare/records';
import { requestedAmount } from '../../projection/compare/transfer-row';
import { type AuditContext, READ_TIMEOUT_MS } from '../audit-context';
import { type PartitionRows, type Row, type Slice } from './partition-rows';
import { inSpanSql, type Span } from './record-sums';

/** The rows that need the log are usually far apart, so a larger page would mostly be wasted. */
const LOG_PAGE_BYTES = 8 * 1024;

/** The kind of the row `t`, which is the same for the payer's and the payee's row of a cross-partition transfer. */
const KIND_SQL = `replace(t.kind, 'arrival_', '')`;

/** Only the log knows the amount of these rows. Under rules version 3, `crossing` rows show the protocol's own steps. */
const NEEDS_LOG_SQL = `t.kind <> 'crossing' AND (t.result <> 'ok' OR t.balancing OR ${KIND_SQL} = 'adjust')`;

/** The amount of a successful request is what it moved, held or released. A side without an account has no amounts. */
export function requestedAmountsSql(span: Span): string {
  return `
    SELECT format('the amount of the row of transfers at offset %s differs from its effect', t.log_offset)
      FROM ledger.transfers t
     WHERE ${inSpanSql(span)} AND (
           t.debit_account IS NULL AND num_nonnulls(payer_debits, payer_credits, payer_debits_pending, payer_credits_pending) > 0
        OR t.credit_account IS NULL AND num_nonnulls(payee_debits, payee_credits, payee_debits_pending, payee_credits_pending) > 0
        OR t.debit_account IS NULL AND t.credit_account IS NULL AND num_nonnulls(amount_held, amount_released) > 0
        OR t.kind <> 'crossing' AND NOT (${NEEDS_LOG_SQL}) AND (t.unscaled_amount IS NOT NULL OR t.amount IS DISTINCT FROM
           CASE WHEN ${KIND_SQL} = 'pending' THEN t.amount_held
                WHEN ${KIND_SQL} IN ('void', 'expiry') THEN t.amount_released ELSE t.amount_moved END))`;
}

/**
 * A side of a cross-partition transfer has the amount that its first step reserved. For a request that changes a hold, that
 * is one of the amounts of its row, or nothing.
 */
export function crossingAmountsSql(span: Span): string {
  return `
    SELECT format('transfers and crossings have different amounts at offset %s', t.log_offset) FROM ledger.transfers t,
           LATERAL (SELECT * FROM ledger.crossings c WHERE c.id = t.id OFFSET 0) c
     WHERE ${inSpanSql(span)} AND c.ended_offset = t.log_offset AND t.kind <> 'crossing' AND CASE
           WHEN t.result <> 'ok' THEN t.kind IN ('plain', 'pending', 'post', 'void') AND NOT t.balancing AND t.force IS NOT TRUE
                                      AND c.amount NOT IN (0, round(coalesce(t.amount, 0), scale(c.amount)))
           WHEN ${KIND_SQL} IN ('plain', 'reversal') THEN c.amount <> t.amount_moved
           WHEN ${KIND_SQL} = 'pending' THEN c.amount <> t.amount_held
           ELSE c.amount NOT IN (0, t.amount, t.amount_moved, coalesce(t.amount_held, 0), coalesce(t.amount_released, 0)) END`;
}

/** Compares refusals, balancing transfers and adjustments with their commands, as far as the log still has them. */
export async function findWrongRequest(rows: PartitionRows, slice: Slice): Promise<string | undefined> {
  const { context, partition } = rows;
  const log = new LogPages(context);
  const page = await rows.read(`
    SELECT t.log_offset, t.amount, t.unscaled_amount, l.scale, l.rounding
      FROM ledger.transfers t LEFT JOIN ledger.ledgers l ON l.code = t.ledger
     WHERE ${inSpanSql({ partition, ...slice })} AND ${NEEDS_LOG_SQL} ORDER BY t.log_offset`);
  for (const [offset, ...values] of page) {
    if (!(await matchesLog(log, partition, Number(offset), values)))
      return `the amount of the row of transfers at offset ${offset} differs from its command in the log`;
  }
  return undefined;
}

async function matchesLog(
  log: LogPages,
  partition: number,
  offset: number,
  [amount, unscaled, scale, rounding]: Row,
): Promise<boolean> {
  const own = await log.recordAt(partition, offset);
  if (own === 'released') return true;
  if (!own?.command || !own.outcome) return false;
  const { command, outcome } = own;
  // The last step of a cross-partition transfer only refers to the first one, in the payer's partition.
  const first =
    command.kind === 'decide_crossing' || command.kind === 'settle_crossing'
      ? await log.recordAt(command.kind === 'settle_crossing' ? command.from : partition, command.start)
      : own;
  if (first === 'released') return true;
  const transfer = command.kind === 'split' ? refusedSend(command.request, outcome.result) : transferIn(first?.command);
  if (!transfer) return false;
  const ledger = scale ? { scale: Number(scale), rounding: rounding as Rounding } : undefined;
  const expected = requestedAmount(transfer.amount, ledger, { amount: 0n, result: outcome.result });
  return typeof expected === 'bigint'
    ? amount === null && unscaled === String(expected)
    : amount === (expected ?? null) && unscaled === null;
}

function transferIn(command: Command | undefined): AnyTransfer | undefined {
  if (command?.kind === 'transfer' || command?.kind === 'refer') return command;
  return command && 'transfer' in command ? command.transfer : undefined;
}

/** Reads single records, and keeps the last page of each partition for their neighbours. */
class LogPages {
  private readonly pages = new Map<number, readonly LogRecordView[]>();
  private readonly firstOffsets = new Map<number, number>();

  constructor(private readonly context: AuditContext) {}

  /** Resolves to undefined if the offset has no command of the ledger. */
  async recordAt(partition: number, offset: number): Promise<LogRecord | 'released' | undefined> {
    if (offset < (this.firstOffsets.get(partition) ?? 0)) return 'released';
    const find = (): LogRecordView | undefined => this.pages.get(partition)?.find((record) => record.offset === offset);
    if (!find()) {
      await this.context.pause();
      const group = this.context.ledger.partition(partition);
      let page = await group.readRecords(offset, LOG_PAGE_BYTES, READ_TIMEOUT_MS);
      // The node that writes the rows may be ahead of this one.
      if (offset >= page.nextOffset && offset < (await group.leaderOffset(READ_TIMEOUT_MS)))
        page = await group.readRecords(offset, LOG_PAGE_BYTES, READ_TIMEOUT_MS);
      this.pages.set(partition, page.records);
      if (page.records.length === 0 && offset < page.firstOffset) {
        this.firstOffsets.set(partition, page.firstOffset);
        return 'released';
      }
    }
    const record = find();
    return record?.type === RecordType.Ledger ? decodeLogRecord(record.value) : undefined;
  }
}
