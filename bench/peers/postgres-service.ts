/**
 * What a team might write instead of using a ledger: an HTTP service over postgres-order.sql, with one prepared statement
 * per request. It validates nothing and has no running balances. Its argument is the URL of the database.
 */
import { type IncomingMessage, createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { Pool, type QueryConfig } from 'pg';

const CONNECTIONS = 6;

function describedSql(legs: string): string {
  return `
    SELECT leg.n, leg.amount, sale.id, sale.labels, sale.time,
           (SELECT name FROM accounts WHERE id = leg.debit) AS "from", (SELECT name FROM accounts WHERE id = leg.credit) AS "to"
      FROM ${legs} leg JOIN transactions sale ON sale.n = leg.transaction`;
}

const SIDES_SQL = ['debit', 'credit']
  .map((side) => `(SELECT * FROM transfers WHERE ${side} = (SELECT id FROM wallet) ORDER BY n DESC LIMIT 20)`)
  .join(' UNION ALL ');
const NEWEST_SQL = `WITH wallet AS (SELECT id FROM accounts WHERE name = $1)
  ${describedSql(`(${SIDES_SQL} ORDER BY n DESC LIMIT 20)`)} ORDER BY leg.n DESC`;
const SEARCH_SQL = `${describedSql('transfers')} WHERE sale.labels @> $1`;

async function statementFor(request: IncomingMessage): Promise<QueryConfig> {
  if (request.method === 'POST') {
    const { buyer, seller, amount } = (await json(request)) as Record<string, unknown>;
    return { name: 'order', text: 'SELECT place_order($1, $2, $3)', values: [buyer, seller, amount] };
  }
  const query = new URLSearchParams(request.url!.split('?')[1]);
  if (query.has('account')) return { name: 'newest', text: NEWEST_SQL, values: [query.get('account')] };
  return { name: 'search', text: SEARCH_SQL, values: [{ order: query.get('order') }] };
}

const pool = new Pool({ connectionString: process.argv[2], max: CONNECTIONS });
const server = createServer((request, response) => {
  statementFor(request)
    .then((statement) => pool.query(statement))
    .then(
      ({ rows }) => response.setHeader('content-type', 'application/json').end(JSON.stringify({ transfers: rows })),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
});
server.listen(0, '127.0.0.1', () => process.send?.((server.address() as AddressInfo).port));

// Exit when the benchmark process exits.
process.on('disconnect', () => process.exit(0));
