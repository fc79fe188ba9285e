// Queries that join the shop's tables with the ledger's views.

/** An order is right if it is paid and has exactly one payment of its amount, or is declined and has none. */
const ORDERS_SQL = `
SELECT o.status, count(*) AS orders,
       count(*) FILTER (WHERE CASE o.status WHEN 'paid' THEN p.payments = 1 AND p.amount * 100 = o.cents
                                            ELSE p.payments IS NULL END) AS correct
  FROM orders o
  LEFT JOIN (SELECT labels ->> 'order' AS id, count(DISTINCT group_id) AS payments, sum(amount_moved) AS amount
               FROM ledger.transfer_history WHERE result = 'ok' GROUP BY 1) p ON p.id = o.id::text
 GROUP BY o.status ORDER BY o.status DESC`;

/** Only the imported transfers are forced. If the changes of every month agree, so do the balances. */
const MONTHS_SQL = `
SELECT account, date_trunc('month', created_at, $1)
  FROM (SELECT account, cents, min(created_at) OVER (PARTITION BY txn) AS created_at FROM entries
        UNION ALL
        SELECT unnest(ARRAY[debit_account, credit_account]), unnest(ARRAY[100, -100]) * amount_moved, effective_time
          FROM ledger.transfer_history WHERE force AND result = 'ok') AS both_systems
 GROUP BY 1, 2 HAVING sum(cents) <> 0`;

const SELLERS_SQL = `
SELECT o.seller, count(*) AS orders, b.posted
  FROM orders o JOIN ledger.account_balances b ON b.account = 'sellers:' || o.seller
 WHERE o.status = 'paid' GROUP BY o.seller, b.posted ORDER BY o.seller`;

export async function printChecks(database, zone) {
  await database.query('BEGIN');
  for (const { token } of (await database.query('SELECT token FROM orders WHERE token IS NOT NULL')).rows)
    await database.query(`CALL ledger.wait_for_offset($1::text, '2 minutes')`, [token]);
  for (const { status, orders, correct } of (await database.query(ORDERS_SQL)).rows)
    console.log(`${correct} of ${orders} ${status} orders have ${status === 'paid' ? 'exactly one' : 'no'} payment.`);
  console.log(`${(await database.query(MONTHS_SQL, [zone])).rowCount} monthly balances differ from the old table.`);
  for (const { seller, orders, posted } of (await database.query(SELLERS_SQL)).rows)
    console.log(`The seller of ${seller} has ${posted} EUR from ${orders} orders.`);
  await database.query('COMMIT');
}
