// 1. Balances in memory, split across two processes. The wallet service updates one process and then the other.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

const [, , role] = process.argv;
const SELF = fileURLToPath(import.meta.url);

if (role === 'store') store();

/** Runs a process that keeps a map of balances, in cents. */
function store() {
  const balances = new Map();
  process.on('message', ({ account, change }) => {
    balances.set(account, (balances.get(account) ?? 0) + change);
    process.send(balances.get(account));
  });
}

async function update(store, account, change) {
  store.send({ account, change });
  const [balance] = await once(store, 'message');
  return balance;
}

export async function maps({ say, dollars }) {
  const stores = { A: fork(SELF, ['store']), C: fork(SELF, ['store']) };
  const balance = (account) => update(stores[account], account, 0);
  const show = async (when) => {
    const [a, c] = [await balance('A'), await balance('C')];
    say(`${when}: A ${dollars(a)}, C ${dollars(c)}, together ${dollars(a + c)}`);
  };
  await update(stores.A, 'A', 10_00);
  await show('before');
  await update(stores.A, 'A', -1_00);
  say('the first store took 1.00 from A, and the second one is killed before it gives it to C');
  stores.C.kill('SIGKILL');
  await once(stores.C, 'exit');
  stores.C = fork(SELF, ['store']);
  await show('after');
  say('1.00 is lost, and nothing says so');
  for (const process of Object.values(stores)) process.kill();
}
