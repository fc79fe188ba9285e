/**
 * Removes everything that the projection has written for the entries after a given log entry. This is the inverse of
 * rows/write-change-set.ts.
 */
import { type BatchHeader, payloadOf, readHeader } from '../../log/batch';
import { iterateChunks, RecordType } from '../../log/chunk';
import { decodeCommand, encodeTransfer } from '../../ledger/codecs/command-codec';
import { OUTCOME_ROW_BYTES } from '../../ledger/records/outcome-row';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import { decidedRecord } from '../../ledger/splits/leg-records';
import { type Database, FULL_SCAN_TIMEOUT_MS, type Transaction } from '../database';
import { coverRange } from '../rows/transfer-parts';
import { OFFSETS_PER_BLOCK } from '../schema/migrations/amount-blocks';
import { batchTimeSql } from '../schema/migrations/shifted-records';
import { HISTORY_TABLES, protectCopySql } from '../schema/row-copies';
import { type FetchedBatch } from '../../log/fetched-batches';
import { type LogSearch } from './log-search';
import { attachedParts } from '../rows/part-list';

/**
 * Rewinds the projection to a log entry.
 * @param to the last entry whose rows are kept; it must have records, or be the start of the log
 * @param oldClusterId used to name the table that keeps a copy of the removed transfers
 */
export async function rewind(
  transaction: Transaction,
  log: LogSearch,
  to: BatchHeader,
  oldClusterId: string,
  persistence: Database['persistence'],
): Promise<void> {
  const offset = to.baseOffset + to.count - 1;
  const time = `(timestamptz 'epoch' + ${to.time} * interval '1 microsecond')`;
  const run = (sql: string): Promise<void> => transaction.script(sql, FULL_SCAN_TIMEOUT_MS);
  await run(saveRewoundTransfersSql(offset, oldClusterId));
  // These statements must run first, because they read the rows that are deleted below.
  await run(balancesSql(offset));
  await run(datedTotalsSql(offset));
  await run(accountSettingsSql(offset));
  await run(holdsSql(offset));
  await run(labelsSql(offset));
  await run(deleteSql(offset, time));
  // The parts stay, because users' objects may depend on them, and subscribers would not learn of a dropped part. New
  // rows can now fall between two parts.
  const end = (await attachedParts(transaction)).at(-1)?.end ?? 0;
  for (const part of await coverRange(transaction, persistence, { first: offset + 1, end }))
    await part.createIndexes(transaction);
  await reopenCrossTransfers(transaction, log, to);
  await run(`
    UPDATE ledger.checkpoint
       SET raft_index = ${to.index}, log_offset = ${offset}, batch_hash = decode('${to.hash.toString('hex')}', 'hex'),
           batch_time = ${time}
     WHERE partition = ${to.group}`);
}

/**
 * Returns SQL that saves a copy of the transfers to be removed. After a recovery, these rows may be the only record of
 * transfers that were acknowledged and then lost. The table is filled while it is unlogged, so that a publication of all
 * tables does not send its rows to a subscriber that lacks the table.
 */
function saveRewoundTransfersSql(offset: number, oldClusterId: string): string {
  if (!/^[0-9a-f]{32}$/.test(oldClusterId)) throw new Error(`The checkpoint has "${oldClusterId}" as its cluster id.`);
  return `
    DO $keep$ BEGIN
      IF EXISTS (SELECT FROM ledger.transfers WHERE log_offset > ${offset}) THEN
        CREATE UNLOGGED TABLE ledger.taken_back_${oldClusterId} AS SELECT * FROM ledger.kept_transfer_history WHERE log_offset > ${offset};
        ALTER TABLE ledger.taken_back_${oldClusterId} REPLICA IDENTITY FULL, SET LOGGED;
        ${protectCopySql(`ledger.taken_back_${oldClusterId}`, HISTORY_TABLES)};
      END IF;
    END $keep$`;
}

/**
 * An SQL condition that is true if the row `t` changed the balances of its accounts. For a cross-partition hold or
 * increase that is not hidden, an earlier row has already put the amount on hold. Accepting the transfer then changes nothing, whereas
 * refusing the transfer releases the amount.
 */
const CHANGES_BALANCES_SQL = `(CASE
  WHEN t.result = 'ok'
    THEN NOT (replace(t.kind, 'arrival_', '') IN ('pending', 'adjust') AND t.amount_held IS NOT NULL
              AND EXISTS (SELECT FROM ledger.crossings c
                           WHERE c.id = t.id AND c.ended_offset = t.log_offset AND c.began_at < c.ended_at AND NOT c.is_hidden))
  WHEN t.kind = 'crossing' THEN coalesce(t.amount_held, t.amount_released, t.amount_moved) > 0
  ELSE EXISTS (SELECT FROM ledger.crossings c
                 JOIN ledger.transfers s ON s.partition = c.partition AND s.log_offset = c.start_offset
                WHERE c.id = t.id AND c.side = 'payer' AND c.ended_offset = t.log_offset AND s.amount_held > 0) END)`;

function balancesSql(offset: number): string {
  const lastChangeSql = (side: string): string =>
    `(SELECT t.log_offset FROM ledger.transfers t
       WHERE t.${side}_account = u.account AND t.log_offset <= ${offset} AND ${CHANGES_BALANCES_SQL}
       ORDER BY t.log_offset DESC LIMIT 1)`;
  return `
    UPDATE ledger.balances b
       SET debits_posted = round(e.debits_posted, l.scale), credits_posted = round(e.credits_posted, l.scale),
           debits_pending = round(e.debits_pending, l.scale), credits_pending = round(e.credits_pending, l.scale),
           version = b.version - u.changes, as_of_offset = greatest(${lastChangeSql('debit')}, ${lastChangeSql('credit')}, -1)
      FROM (SELECT s.account, sum(1 - coalesce(x.hidden_changes, 0)) AS changes
              FROM ledger.transfers t CROSS JOIN LATERAL (VALUES (t.debit_account), (t.credit_account)) s (account)
              LEFT JOIN ledger.crossings x ON x.id = t.id AND x.ended_offset = t.log_offset
             WHERE t.log_offset > ${offset} AND ${CHANGES_BALANCES_SQL} GROUP BY s.account) u
      JOIN ledger.accounts a ON a.handle = u.account
      JOIN ledger.ledgers l ON l.code = a.ledger
     CROSS JOIN LATERAL ledger.balance_at_offset(u.account, ${offset}) e
     WHERE b.account = u.account`;
}

function datedTotalsSql(offset: number): string {
  return `
    UPDATE ledger.dated_totals d SET debits = d.debits - u.debits, credits = d.credits - u.credits
      FROM (SELECT s.account, b.by_effective, level,
                   CASE level WHEN 0 THEN b.moment WHEN 1 THEN date_trunc('hour', b.moment, 'UTC0')
                              ELSE date_trunc('day', b.moment, 'UTC0') END AS at,
                   sum(s.debit) AS debits, sum(s.credit) AS credits
              FROM ledger.transfers t
             CROSS JOIN LATERAL (VALUES (t.debit_account, t.amount_moved, 0), (t.credit_account, 0, t.amount_moved))
                   s (account, debit, credit)
             CROSS JOIN LATERAL (VALUES (true, t.effective_time), (false, ${batchTimeSql('t')})) b (by_effective, moment)
             CROSS JOIN generate_series(0, 2) level
             WHERE t.log_offset > ${offset} AND t.effective_time IS NOT NULL AND t.amount_moved > 0
             GROUP BY 1, 2, 3, 4) u
     WHERE d.account = u.account AND d.by_effective = u.by_effective AND d.level = u.level AND d.at = u.at;
    DELETE FROM ledger.dated_totals WHERE debits = 0 AND credits = 0`;
}

function accountSettingsSql(offset: number): string {
  return `
    UPDATE ledger.accounts a
       SET min_balance = c.min_balance_before, max_balance = c.max_balance_before, closed = c.closed_before
      FROM (SELECT DISTINCT ON (account) * FROM ledger.account_changes
             WHERE log_offset > ${offset} AND account IS NOT NULL ORDER BY account, log_offset) c
     WHERE a.handle = c.account`;
}

/** Returns SQL that undoes adjustments and partial posts, and then reopens the holds that have ended. */
function holdsSql(offset: number): string {
  return `
    UPDATE ledger.holds h
       SET amount = h.amount - u.added,
           expires_at = (SELECT t.expires_at FROM ledger.transfers t
                          WHERE t.debit_account = h.debit_account AND t.log_offset BETWEEN h.log_offset AND ${offset}
                            AND t.hold = h.number AND t.expires_at IS NOT NULL ORDER BY t.log_offset DESC LIMIT 1)
      FROM (SELECT g.number, sum(coalesce(t.amount_held, 0) - coalesce(t.amount_released, 0)) AS added
              FROM ledger.transfers t JOIN ledger.holds g ON g.partition = t.partition AND g.number = t.hold
             WHERE t.log_offset > ${offset} AND g.log_offset <= ${offset} AND t.log_offset IS DISTINCT FROM g.ended_offset
             GROUP BY g.number) u
     WHERE h.number = u.number;
    UPDATE ledger.holds SET status = 'expired', late_post_offset = NULL WHERE late_post_offset > ${offset};
    UPDATE ledger.holds SET status = 'pending', ended_offset = NULL WHERE ended_offset > ${offset}`;
}

function labelsSql(offset: number): string {
  const restoreSql = (table: string, kind: string, key: string): string => `
    UPDATE ledger.${table} t SET labels = c.labels_before
      FROM (SELECT DISTINCT ON (key) key, labels_before FROM ledger.label_changes
             WHERE log_offset > ${offset} AND kind = '${kind}' ORDER BY key, log_offset) c
     WHERE t.${key} = c.key`;
  return `${restoreSql('accounts', 'account', 'handle')}; ${restoreSql('transfers', 'transfer', 'log_offset')}`;
}

/** Returns SQL that deletes the rows after the offset. */
function deleteSql(offset: number, time: string): string {
  return `
    DELETE FROM ledger.transfers WHERE log_offset > ${offset};
    DELETE FROM ledger.holds WHERE log_offset > ${offset};
    DELETE FROM ledger.account_changes WHERE log_offset > ${offset};
    DELETE FROM ledger.account_controls WHERE log_offset > ${offset};
    DELETE FROM ledger.label_changes WHERE log_offset > ${offset};
    DELETE FROM ledger.charts WHERE log_offset > ${offset};
    DELETE FROM ledger.time_zones WHERE log_offset > ${offset};
    DELETE FROM ledger.malformed_records WHERE log_offset > ${offset};
    DELETE FROM ledger.batches WHERE last_offset > ${offset};
    DELETE FROM ledger.shifted_records WHERE last_offset > ${offset};
    DELETE FROM ledger.refused_parties WHERE log_offset > ${offset};
    UPDATE ledger.refused_parties_range
       SET first_offset = least(first_offset, ${offset + 1}), next_offset = least(next_offset, ${offset + 1});
    DELETE FROM ledger.rounds WHERE log_offset > ${offset};
    DELETE FROM ledger.amount_blocks WHERE first_offset + ${OFFSETS_PER_BLOCK - 1} > ${offset};
    DELETE FROM ledger.callers WHERE last_offset > ${offset};
    DELETE FROM ledger.crossings WHERE began_at > ${time};
    DELETE FROM ledger.grant_terms g USING ledger.accounts a WHERE a.handle = g.account AND a.opened_offset > ${offset};
    DELETE FROM ledger.balances b USING ledger.accounts a WHERE a.handle = b.account AND a.opened_offset > ${offset};
    DELETE FROM ledger.accounts WHERE opened_offset > ${offset};
    DELETE FROM ledger.ledgers WHERE created_at > ${time}`;
}

/**
 * Reopens the cross-partition transfers that ended after `to`. A transfer's row loses its command when the transfer
 * ends, so the command is read from the log again.
 */
async function reopenCrossTransfers(transaction: Transaction, log: LogSearch, to: BatchHeader): Promise<void> {
  const offset = String(to.baseOffset + to.count - 1);
  const { rows } = await transaction.query(
    `SELECT DISTINCT round(extract(epoch FROM began_at) * 1000000)::bigint::text AS began
       FROM ledger.crossings WHERE ended_offset > $1::text::bigint`,
    [offset],
  );
  for (const { began } of rows) {
    const entry = await log.entry(await log.first(to.index, ({ time }) => time >= Number(began)));
    for (const { side, from, start, status, result, command } of sidesStartedIn(entry)) {
      await transaction.query(
        `UPDATE ledger.crossings
            SET status = $4, result = $5, command = decode($6::text, 'hex'), ended_at = NULL, ended_offset = NULL,
                hidden_changes = 0
          WHERE side = $1 AND payer_partition = $2::text::integer AND start_offset = $3::text::bigint
            AND ended_offset > $7::text::bigint`,
        [side, String(from), String(start), status, resultName(result), command.toString('hex'), offset],
      );
    }
  }
  const crossingsNotReopened = await transaction.query(
    'SELECT id FROM ledger.crossings WHERE ended_offset > $1::text::bigint',
    [offset],
  );
  if (crossingsNotReopened.rows[0]) {
    throw new Error(
      `The rows cannot be taken back, because the log no longer has transfer ${crossingsNotReopened.rows[0]['id']}.`,
    );
  }
}

/** One side of a cross-partition transfer, with the values that it had while in flight. */
interface OpenSide {
  readonly side: 'payer' | 'payee';
  readonly from: number;
  readonly start: number;
  readonly status: 'trying' | 'held';
  readonly result: ResultCode;
  readonly command: Buffer;
}

function* sidesStartedIn({ batch, outcomes }: FetchedBatch): Generator<OpenSide, void, undefined> {
  const { baseOffset } = readHeader(batch);
  let offset = baseOffset;
  for (const chunk of iterateChunks(payloadOf(batch))) {
    for (let i = 0; i < chunk.count && chunk.type === RecordType.Ledger && chunk.width === 0; i++) {
      const step = decodeCommand(decidedRecord(chunk, i, outcomes, (offset - baseOffset + i) * OUTCOME_ROW_BYTES));
      if (step?.kind !== 'start_crossing' && step?.kind !== 'reserve_crossing') continue;
      const [from, command] = [step.from, encodeTransfer(step.transfer)];
      yield step.kind === 'start_crossing'
        ? { side: 'payer', from, start: offset + i, status: 'trying', result: ResultCode.TRANSFER_UNDER_WAY, command }
        : { side: 'payee', from, start: step.start, status: 'held', result: ResultCode.OK, command };
    }
    offset += chunk.count;
  }
}
