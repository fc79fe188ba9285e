// 2. Two-phase commit: each database prepares its part, then all commit. The coordinator is killed in between.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { openAll } from './databases.mjs';

const [, , role, ...urls] = process.argv;
const SELF = fileURLToPath(import.meta.url);

if (role === 'coordinator') await coordinate();

async function coordinate() {
  const [first, second] = await openAll(urls);
  for (const [database, account, change] of [
    [first, 'A', -1],
    [second, 'C', 1],
  ]) {
    await database.query('BEGIN');
    await database.query('UPDATE accounts SET balance = balance + $2 WHERE name = $1', [account, change]);
    await database.query("PREPARE TRANSACTION 'transfer-1'");
  }
  process.send('prepared');
}

export async function twoPhaseCommit({ say, databases, showBalances }) {
  await showBalances('before');
  const coordinator = fork(SELF, ['coordinator', ...databases.map(({ url }) => url)]);
  await once(coordinator, 'message');
  coordinator.kill('SIGKILL');
  await once(coordinator, 'exit');
  say('both databases have prepared their part, and the coordinator is killed before it says "commit"');
  const [first, second] = await openAll(databases.map(({ url }) => url));
  await showBalances('after');
  await first.query("SET lock_timeout = '300ms'");
  const refused = await first
    .query("UPDATE accounts SET balance = balance - 2 WHERE name = 'A'")
    .catch((error) => error);
  say(`another payment of A: ${refused.message}`);
  say('A stays locked until an operator decides by hand:');
  for (const database of [first, second]) await database.query("COMMIT PREPARED 'transfer-1'");
  await showBalances('then');
  await Promise.all([first, second].map((database) => database.end()));
}
