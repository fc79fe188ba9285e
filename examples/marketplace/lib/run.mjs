// Runs one month of a marketplace and two nights of payouts on three nodes, and prints what happened to the money.
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { outcomeOf, startCluster, throughFailover, twice } from '../../lib/cluster.mjs';
import { startPostgres } from '../../lib/postgres.mjs';
import { main } from '../../lib/program.mjs';
import { FolderBank } from './folder-bank.mjs';
import { Marketplace } from './marketplace.mjs';
import { Payouts } from './payouts.mjs';

const path = (relative) => new URL(relative, import.meta.url);
const on = (day) => Date.parse(`2025-${day}T00:00:00Z`) * 1000;

function describe({ result, transfers }) {
  if (result !== 'ok') return [result];
  const lines = transfers?.map(({ from, to, amountMoved, amountHeld }) =>
    /[1-9]/.test(amountMoved) ? `${amountMoved} from ${from} to ${to}` : `${amountHeld} on hold from ${from} for ${to}`,
  );
  return lines ?? ['ok'];
}

/** The writes of the month, in order. */
function writes(shop) {
  const [customer, seller] = ['c17', 's42'];
  return {
    'The customer tops up 200.00': () =>
      shop.topUp({ id: 'top-up-1', customer, amount: '200.00', effectiveTime: on('11-03') }),
    'The customer gets a bonus of 20.00': () =>
      shop.grantBonus({ id: 'bonus-1', customer, amount: '20.00', effectiveTime: on('11-04') }),
    'Order 1234 costs 100.00': () =>
      shop.order({ order: '1234', customer, seller, amount: '100.00', effectiveTime: on('11-10') }),
    'The customer gets 10.00 of it back': () =>
      shop.refund({ id: 'refund-1', order: '1234', amount: '10.00', effectiveTime: on('11-12') }),
    'Order 1235 costs 70.00, to be paid when it ships': () =>
      shop.order({ order: '1235', customer, seller, amount: '70.00', pending: true, effectiveTime: on('11-15') }),
    'Its first parcel ships': () =>
      shop.capture({ id: 'parcel-1', order: '1235', amount: '30.00', effectiveTime: on('11-16') }),
    'Its second parcel ships': () => shop.capture({ id: 'parcel-2', order: '1235', effectiveTime: on('11-18') }),
    'The seller is paid out': () => shop.payOut({ id: 'payout-1', seller, effectiveTime: on('11-28') }),
    'Order 1236 costs 0.10': () =>
      shop.order({ order: '1236', customer, seller, amount: '0.10', effectiveTime: on('11-29') }),
  };
}

function show(title, lines) {
  console.log([title, ...lines].join('\n   '));
}

// `attempt` runs one write.
async function runMonth(shop, attempt) {
  for (const [title, job] of Object.entries(writes(shop))) show(title, describe(await attempt(job)));
  const { posted, reversed } = await shop.findOrder('1234');
  show('Order 1234', [`${posted} paid, ${reversed} refunded`]);
  show('Owed to all sellers', [(await shop.owedToSellers()).posted]);
  const { matched, balances } = await shop.reconcile(await readFile(path('../statement.csv')));
  show("The bank's statement", [`${matched.length} lines match, and the balances differ by ${balances.difference}`]);
  const { seal } = await shop.closeMonth(on('12-01'));
  show('November is closed', [`the seal covers ${seal.accounts} accounts`]);
  const late = { order: '1237', customer: 'c17', seller: 's42', amount: '5.00', effectiveTime: on('11-30') };
  show('An order is dated back into November', describe(await outcomeOf(shop.order(late))));
  const { rows, total } = await shop.trialBalance(on('11-01'), on('12-01'));
  const table = [...rows, { ...total, name: 'total' }];
  show(
    'Trial balance',
    table.map(({ name, closing }) => name.padEnd(10) + closing.padStart(7)),
  );
}

async function runPayouts(shop, folder) {
  const payouts = new Payouts(shop.client, new FolderBank(folder));
  const customer = 'c18';
  const sell = (order, seller, amount, day) => shop.order({ order, customer, seller, amount, effectiveTime: on(day) });
  const night = async (day) => {
    const refusals = await payouts.run(`2025-${day}`);
    const files = (await readdir(folder)).filter((name) => name.includes(day)).sort();
    const orders = await Promise.all(files.map((name) => readFile(join(folder, name), 'utf8')));
    show(`The bank's orders for 2025-${day}`, [...orders.map((order) => order.trim()), ...refusals.values()]);
  };
  await shop.topUp({ id: 'top-up-2', customer, amount: '1000.00', effectiveTime: on('12-01') });
  await sell('2001', 's7', '200.00', '12-01');
  await sell('2002', 's8', '100.00', '12-01');
  await sell('2003', 's9', '40.00', '12-01');
  await night('12-01');
  const later = { order: '2001', effectiveTime: on('12-02') };
  show('Order 2001 is disputed', describe(await shop.openDispute(later)));
  show('The seller wins the dispute', describe(await shop.winDispute(later)));
  show(
    'The customer gets 20.00 of it back',
    describe(await shop.refund({ id: 'refund-2', amount: '20.00', ...later })),
  );
  await sell('2004', 's7', '300.00', '12-02');
  await sell('2005', 's9', '40.00', '12-02');
  await sell('2006', 's7', '10.00', '12-03');
  await night('12-02');
  const lines = await payouts.covered('s7', '2025-12-02');
  show(
    'The second payout of s7 covers',
    lines.map(([what, amount]) => what.padEnd(25) + amount.padStart(8)),
  );
  const { posted, debitsPending, available } = await shop.owedToSellers();
  show('Owed to all sellers', [`${posted}, of which ${debitsPending} is in reserve and ${available} is available`]);
}

await main('run', async () => {
  const { values } = parseArgs({
    options: { partitions: { type: 'string', default: '1' }, 'kill-leaders': { type: 'boolean', default: false } },
  });
  const postgres = await startPostgres();
  const { cluster, client } = await startCluster({
    partitions: values.partitions,
    chart: path('../chart.yaml'),
    database: postgres.url,
  });
  const attempt = (job) => (values['kill-leaders'] ? throughFailover(cluster, () => twice(job, describe)) : job());
  await runMonth(new Marketplace(client), attempt);
  await runPayouts(new Marketplace(client), join(cluster.folder, 'bank'));
  await client.close();
  await cluster.close();
  await postgres.stop();
});
