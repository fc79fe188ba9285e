// Serves the signup requests of one partition in order, and stores the accounts in its own database.
import { newKsuid } from '../../../dist/client/index.js';
import { readFlags } from '../../lib/flags.mjs';
import { APPEND, main } from '../../lib/program.mjs';
import { DATABASE_FLAGS, openDatabase } from './database.mjs';
import { connect, REQUESTS, RESPONSES } from './streams.mjs';

const flags = readFlags('signup-server', {
  partition: { value: 0, help: 'partition to serve' },
  ...DATABASE_FLAGS,
  debug: { isSwitch: true, help: 'print each request that is read' },
});
const { partition } = flags;
const POSITION = 'cluster_id = $1 AND partition = $2';

await main('signup-server', async () => {
  const client = await connect();
  const database = await openDatabase(flags);
  const key = [client.clusterId, partition];
  await database.query('INSERT INTO cluster_positions VALUES ($1, $2, 0) ON CONFLICT DO NOTHING', key);
  const { rows } = await database.query(`SELECT next_offset FROM cluster_positions WHERE ${POSITION}`, key);
  const from = Number(rows[0].next_offset);
  for await (const { offset, value } of client.stream(REQUESTS).consume({ partition, from })) {
    const request = JSON.parse(value.toString());
    if (flags.debug) console.error(`request ${offset}: ${value}`);
    await serve(client.stream(RESPONSES), database, request, key, offset);
  }
});

/**
 * Sends the response before the transaction commits, so that no response is lost. If the commit fails, the next server
 * of this partition sees the unchanged state and computes the same response.
 */
async function serve(responses, database, { username, request_id }, key, offset) {
  await database.query('BEGIN');
  // Lock the partition, because a server that was presumed dead may still be running.
  const position = await database.query(`SELECT next_offset FROM cluster_positions WHERE ${POSITION} FOR UPDATE`, key);
  if (Number(position.rows[0].next_offset) > offset) {
    await database.query('ROLLBACK');
    return;
  }
  const known = await database.query('SELECT success FROM answers WHERE request_id = $1', [request_id]);
  const success = known.rows[0]?.success ?? (await open(database, username));
  await database.query('INSERT INTO answers VALUES ($1, $2) ON CONFLICT DO NOTHING', [request_id, success]);
  await database.query(`UPDATE cluster_positions SET next_offset = $3 WHERE ${POSITION}`, [...key, offset + 1]);
  await responses.produce(JSON.stringify({ username, success, request_id }), { ...APPEND, partition });
  await database.query('COMMIT');
}

/** Opens an account unless the name is taken. */
async function open(database, username) {
  const text = 'INSERT INTO accounts (id, username) VALUES ($1, $2) ON CONFLICT (username) DO NOTHING';
  const { rowCount } = await database.query(text, [newKsuid(), username]);
  return rowCount === 1;
}
