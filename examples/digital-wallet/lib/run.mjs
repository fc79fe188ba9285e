// Runs each stage of the design in turn, and prints what happened to the money.
import clusterProcess from '../../../dist/bench/cluster-process.js';
import { LedgerClient } from '../../../dist/client/index.js';
import { startPostgres } from '../../lib/postgres.mjs';
import { main, onInterrupt } from '../../lib/program.mjs';
import { createAccounts, openAll } from './databases.mjs';
import { eventSourcing } from './event-sourcing.mjs';
import { maps } from './maps.mjs';
import { partitions } from './partitions.mjs';
import { readModels } from './read-models.mjs';
import { saga } from './saga.mjs';
import { tryConfirmCancel } from './try-confirm-cancel.mjs';
import { twoPhaseCommit } from './two-phase-commit.mjs';

const say = (line) => console.log(`   ${line}`);
const title = (text) => console.log(`\n${text}`);

/** @param {number | bigint} cents */
function dollars(cents) {
  const digits = String(cents).padStart(3, '0');
  return `${digits.slice(0, -2)}.${digits.slice(-2)}`;
}

async function withDatabases() {
  const settings = { max_prepared_transactions: 10 };
  const databases = [await startPostgres({ settings }), await startPostgres({ settings })];
  const urls = databases.map(({ url }) => url);
  const showBalances = async (when) => {
    const connections = await openAll(urls);
    const found = [];
    for (const connection of connections)
      found.push((await connection.query('SELECT name, balance FROM accounts')).rows[0]);
    await Promise.all(connections.map((connection) => connection.end()));
    const sum = found.reduce((total, { balance }) => total + BigInt(balance.replace('.', '')), 0n);
    say(`${when}: ${found.map(({ name, balance }) => `${name} ${balance}`).join(', ')}, together ${dollars(sum)}`);
  };
  try {
    for (const [text, scenario] of [
      ['2. Two-phase commit over two Postgres databases', twoPhaseCommit],
      ['3. Try, confirm or cancel, with a table of phases', tryConfirmCancel],
      ['4. A saga, whose second step is refused', saga],
    ]) {
      title(text);
      const connections = await createAccounts(urls);
      await Promise.all(connections.map((connection) => connection.end()));
      await scenario({ say, databases, showBalances });
    }
  } finally {
    await Promise.all(databases.map((database) => database.stop()));
  }
}

async function withLedger() {
  const cluster = await clusterProcess.ClusterProcess.start({ nodes: 3 });
  onInterrupt(() => cluster.close());
  try {
    const client = await LedgerClient.connect({ addresses: cluster.addresses });
    const accounts = ['bank', 'A', 'C'].map((name) => ({
      name,
      ledger: 'USD',
      ...(name === 'bank' && { minBalance: null }),
    }));
    await client.openAccounts(accounts);
    title('5. Event sourcing: any balance at any time');
    await eventSourcing({ say, client, dollars });
    title('6. Read models: every node answers');
    await readModels({ say, cluster, client });
    await client.close();
  } finally {
    await cluster.close();
  }
}

await main('run', async () => {
  title('1. Maps in memory');
  await maps({ say, dollars });
  await withDatabases();
  await withLedger();
  title('7. The whole: A pays C across two Raft partitions');
  await partitions({ say });
});
