// The shop's worker, which pays every order whose status is `paying`. It exits on any error, and must be restarted.
import { setTimeout as pause } from 'node:timers/promises';
import pg from 'pg';
import { connectTo, main } from '../../lib/program.mjs';

function decimalOf(cents) {
  return cents.padStart(3, '0').replace(/\d\d$/, '.$&');
}

/** The request depends only on the order's row, so every attempt sends the same one, and the ledger pays once. */
async function payInLedger(ledger, database, order) {
  const fee = order.fee_cents === '0' ? [] : [{ account: 'fees', amount: decimalOf(order.fee_cents) }];
  const payment = ledger.send({
    id: `order-${order.id}`,
    ledger: 'EUR',
    amount: decimalOf(order.cents),
    from: [{ account: `customers:${order.customer}` }],
    to: [...fee, { account: `sellers:${order.seller}`, share: 'remaining' }],
    labels: { order: order.id },
  });
  const { result, token } = await payment.catch((error) => {
    // Without a result, the payment is neither made nor refused, so the order stays as it is. A result such as
    // exists_with_different_amount means that the row was changed after it may have been paid.
    if (error.result === undefined || error.result.startsWith('exists')) throw error;
    return error.outcome;
  });
  const values = [order.id, result === 'ok' ? 'paid' : 'declined', result, token];
  await database.query('UPDATE orders SET status = $2, result = $3, token = $4 WHERE id = $1', values);
}

/** The home-made ledger. This function can be deleted after the move. */
async function payInEntries(database, { id, customer, cents }) {
  await database.query('SELECT pg_advisory_xact_lock(hashtext($1))', [customer]);
  const { rowCount } = await database.query(
    `INSERT INTO entries (txn, order_id, account, cents)
     SELECT * FROM order_entries WHERE order_id = $1 AND (SELECT sum(cents) FROM entries WHERE account = $2) >= $3`,
    [id, `customers:${customer}`, cents],
  );
  await database.query('UPDATE orders SET status = $2 WHERE id = $1', [id, rowCount > 0 ? 'paid' : 'declined']);
}

/** Returns false if there was nothing to do. Several workers can run at once. */
async function payNextOrder(ledger, database) {
  await database.query('BEGIN');
  const [{ name }] = (await database.query('SELECT name FROM bookkeeper FOR SHARE')).rows;
  const next = `SELECT * FROM orders WHERE status = 'paying' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED`;
  const [order] = name === 'nobody' ? [] : (await database.query(next)).rows;
  if (order) {
    console.log(`paying order ${order.id} in ${name}`);
    await (name === 'ledger' ? payInLedger(ledger, database, order) : payInEntries(database, order));
  }
  await database.query('COMMIT');
  return order !== undefined;
}

await main('shop', async () => {
  const ledger = await connectTo(process.env.LEDGER_ADDR);
  const database = new pg.Client({ connectionString: process.env.DATABASE_URL });
  await database.connect();
  for (;;) if (!(await payNextOrder(ledger, database))) await pause(200);
});
