/** Schema migration 20: the view `ledger.events` as it was first released. events.ts builds the current one. */
export const FIRST_EVENTS_VIEW_MIGRATION = `
CREATE VIEW ledger.events AS
SELECT concat_ws('-', 'event', t.partition, t.log_offset, (extract(epoch FROM t.time) * 1000000)::bigint) AS id,
       CASE WHEN t.group_id IS NULL THEN 'transfer.' ELSE 'transaction.' END || CASE WHEN t.result <> 'ok' THEN 'refused' ELSE
         (SELECT (ARRAY['posted', 'captured', 'reversed', 'held', 'adjusted', 'voided'])
                 [min(array_position(ARRAY['plain', 'post', 'reversal', 'pending', 'adjust', 'void'], l.kind))]
            FROM (
SELECT * FROM ledger.transfer_history l WHERE l.partition = t.partition AND l.log_offset = t.log_offset
UNION ALL
SELECT * FROM ledger.transfer_history l
 WHERE t.result = 'ok' AND l.group_id = t.group_id AND l.group_index > 0 AND l.result = 'ok') l) END AS type,
       t.time, t.partition, t.log_offset, coalesce(t.group_id, t.id) AS request_id, NULL::text COLLATE "C" AS account, t.result, t.labels,
       (SELECT jsonb_agg(jsonb_build_object('id', l.id, 'from', l.debit_account, 'to', l.credit_account,
         'ledger', l.ledger, 'kind', l.kind, 'amount_moved', coalesce(l.amount_moved, 0 * l.amount_moved)::text, 'amount_held', coalesce(l.amount_held, 0 * l.amount_moved)::text, 'amount_released', coalesce(l.amount_released, 0 * l.amount_moved)::text) ORDER BY l.group_index) FROM (
SELECT * FROM ledger.transfer_history l WHERE l.partition = t.partition AND l.log_offset = t.log_offset
UNION ALL
SELECT * FROM ledger.transfer_history l
 WHERE t.result = 'ok' AND l.group_id = t.group_id AND l.group_index > 0 AND l.result = 'ok') l) AS transfers
  FROM ledger.transfers t
 WHERE t.spends_id AND (t.result <> 'ok' OR coalesce(t.group_index, 0) = 0)
    OR t.group_size = 0 AND t.result IN ('debit_account_not_found', 'credit_account_not_found', 'debit_account_closed', 'credit_account_closed', 'insufficient_funds', 'exceeds_max_balance', 'condition_failed', 'debit_account_frozen', 'credit_account_frozen', 'spending_limit_exceeded')
UNION ALL
SELECT concat_ws('-', 'event', t.partition, t.log_offset, (extract(epoch FROM t.time) * 1000000)::bigint),
       CASE WHEN p.group_id IS NULL THEN 'transfer.expired' ELSE 'transaction.expired' END,
       t.time, t.partition, t.log_offset, coalesce(p.group_id, p.id), NULL, t.result, p.labels,
       (SELECT jsonb_agg(jsonb_build_object('id', m.id, 'from', x.debit_account, 'to', x.credit_account,
         'ledger', x.ledger, 'kind', x.kind, 'amount_moved', coalesce(x.amount_moved, 0 * x.amount_moved)::text, 'amount_held', coalesce(x.amount_held, 0 * x.amount_moved)::text, 'amount_released', coalesce(x.amount_released, 0 * x.amount_moved)::text) ORDER BY m.group_index) 
  FROM (SELECT p.partition, p.hold, p.id, p.group_index WHERE p.group_id IS NULL
        UNION ALL
        SELECT partition, hold, id, group_index FROM ledger.transfers WHERE group_id = p.group_id AND kind = 'pending') m
  JOIN ledger.holds g ON g.partition = m.partition AND g.number = m.hold AND g.expires_at = h.expires_at
  JOIN ledger.transfer_history x ON x.partition = g.partition AND x.log_offset = g.ended_offset AND x.kind = 'expiry')
  FROM ledger.transfers t
  JOIN ledger.holds h ON h.partition = t.partition AND h.number = t.hold
  JOIN ledger.transfers p ON p.partition = h.partition AND p.log_offset = h.log_offset
 WHERE t.kind = 'expiry' AND NOT EXISTS (SELECT 
  FROM (SELECT p.partition, p.hold, p.id, p.group_index WHERE p.group_id IS NULL
        UNION ALL
        SELECT partition, hold, id, group_index FROM ledger.transfers WHERE group_id = p.group_id AND kind = 'pending') m
  JOIN ledger.holds g ON g.partition = m.partition AND g.number = m.hold AND g.expires_at = h.expires_at
  JOIN ledger.transfer_history x ON x.partition = g.partition AND x.log_offset = g.ended_offset AND x.kind = 'expiry' WHERE m.group_index < p.group_index)
UNION ALL
SELECT concat_ws('-', 'event', (SELECT min(partition) FROM ledger.checkpoint), a.opened_offset, (extract(epoch FROM a.opened_at) * 1000000)::bigint) || '-' || a.handle % 4294967296, 'account.opened',
       a.opened_at, (SELECT min(partition) FROM ledger.checkpoint), a.opened_offset, NULL, a.name, 'ok', a.labels, NULL
  FROM ledger.accounts a
 WHERE NOT starts_with(a.name, 'in-transit:');
COMMENT ON VIEW ledger.events IS 'The events of transfers, transactions and new accounts, with the ids and types of the API. Filter by time.';
COMMENT ON COLUMN ledger.events.labels IS 'The current labels of the account or of the first transfer.';
`;
