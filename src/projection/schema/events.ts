/** The view `ledger.events`, which derives events from the history as service/events does from the log. */
import { burnsId, isResultCode, resultName } from '../../ledger/commands/result-codes';

const FINAL_REFUSALS = Array.from({ length: 256 }, (_, code) => code)
  .filter(isResultCode)
  .filter(burnsId)
  .map((code) => `'${resultName(code)}'`);

/** The transfers of the request whose event is at row `t`. */
const REQUEST_LEGS_SQL = `
SELECT * FROM ledger.transfer_history l WHERE l.partition = t.partition AND l.log_offset = t.log_offset
UNION ALL
SELECT * FROM ledger.transfer_history l
 WHERE t.result = 'ok' AND l.group_id = t.group_id AND l.group_index > 0 AND l.result = 'ok'`;

/** The holds of the transaction of `p` that have expired together with its own hold `h`, and their expiries `x`. */
const EXPIRED_TOGETHER_SQL = `
  FROM (SELECT p.partition, p.hold, p.id, p.group_index WHERE p.group_id IS NULL
        UNION ALL
        SELECT partition, hold, id, group_index FROM ledger.transfers WHERE group_id = p.group_id AND kind = 'pending') m
  JOIN ledger.holds g ON g.partition = m.partition AND g.number = m.hold AND g.expires_at = h.expires_at
  JOIN ledger.transfer_history x ON x.partition = g.partition AND x.log_offset = g.ended_offset AND x.kind = 'expiry'`;

/** Retired history leaves only single rows, which do not form whole events. */
export const IS_KEPT_SQL = '(t.time < (SELECT ledger.retired_before())) IS NOT TRUE';

function idSql(partition: string, offset: string, time: string): string {
  return `concat_ws('-', 'event', ${partition}, ${offset}, (extract(epoch FROM ${time}) * 1000000)::bigint)`;
}

/** Amounts are text, because most readers of JSON turn numbers into floats. */
function legsJsonSql(request: string, effect: string): string {
  const amounts = ['amount_moved', 'amount_held', 'amount_released'].map(
    (name) => `'${name}', coalesce(${effect}.${name}, 0 * ${effect}.amount_moved)::text`,
  );
  return `jsonb_agg(jsonb_build_object('id', ${request}.id, 'from', ${effect}.debit_account, 'to', ${effect}.credit_account,
         'ledger', ${effect}.ledger, 'kind', ${effect}.kind, ${amounts.join(', ')}) ORDER BY ${request}.group_index)`;
}

/** @param accountPartition SQL for the partition of the account `a` */
export function eventsViewSql(accountPartition: string): string {
  return `
CREATE VIEW ledger.events AS
SELECT ${idSql('t.partition', 't.log_offset', 't.time')} AS id,
       CASE WHEN t.group_id IS NULL THEN 'transfer.' ELSE 'transaction.' END || CASE WHEN t.result <> 'ok' THEN 'refused' ELSE
         (SELECT (ARRAY['posted', 'captured', 'reversed', 'held', 'adjusted', 'voided'])
                 [min(array_position(ARRAY['plain', 'post', 'reversal', 'pending', 'adjust', 'void'], l.kind))]
            FROM (${REQUEST_LEGS_SQL}) l) END AS type,
       t.time, t.partition, t.log_offset, coalesce(t.group_id, t.id) AS request_id, NULL::text COLLATE "C" AS account, t.result, t.labels,
       (SELECT ${legsJsonSql('l', 'l')} FROM (${REQUEST_LEGS_SQL}) l) AS transfers
  FROM ledger.transfers t
 WHERE (t.spends_id AND (t.result <> 'ok' OR coalesce(t.group_index, 0) = 0)
        OR t.group_size = 0 AND t.result IN (${FINAL_REFUSALS.join(', ')})) AND ${IS_KEPT_SQL}
UNION ALL
SELECT ${idSql('t.partition', 't.log_offset', 't.time')},
       CASE WHEN p.group_id IS NULL THEN 'transfer.expired' ELSE 'transaction.expired' END,
       t.time, t.partition, t.log_offset, coalesce(p.group_id, p.id), NULL, t.result, p.labels,
       (SELECT ${legsJsonSql('m', 'x')} ${EXPIRED_TOGETHER_SQL})
  FROM ledger.transfers t
  JOIN ledger.holds h ON h.partition = t.partition AND h.number = t.hold
  JOIN ledger.transfers p ON p.partition = h.partition AND p.log_offset = h.log_offset
 WHERE t.kind = 'expiry' AND ${IS_KEPT_SQL} AND NOT EXISTS (SELECT ${EXPIRED_TOGETHER_SQL} WHERE m.group_index < p.group_index)
UNION ALL
SELECT ${idSql(accountPartition, 'a.opened_offset', 'a.opened_at')} || '-' || a.handle % ${2 ** 32}, 'account.opened',
       a.opened_at, ${accountPartition}, a.opened_offset, NULL, a.name, 'ok', a.labels, NULL
  FROM ledger.accounts a
 WHERE NOT starts_with(a.name, 'in-transit:');
COMMENT ON VIEW ledger.events IS 'The events of transfers, transactions and new accounts, with the ids and types of the API. Filter by time.';
COMMENT ON COLUMN ledger.events.labels IS 'The current labels of the account or of the first transfer.';
`;
}
