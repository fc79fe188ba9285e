// Runs one day of a wallet with a card on three nodes, and prints what its customer would see.
import { parseArgs } from 'node:util';
import { outcomeOf, startCluster, throughFailover, twice } from '../../lib/cluster.mjs';
import { main } from '../../lib/program.mjs';
import { CardWallet } from './card-wallet.mjs';

const [customer, merchant] = ['w81', 'm7'];

/** Returns a zone in which it is about noon, so that the daily limit does not reset while the example runs. */
function zoneAtNoon() {
  const hoursBehind = new Date().getUTCHours() - 12;
  return `Etc/GMT${hoursBehind < 0 ? '' : '+'}${hoursBehind}`;
}

function describeWrite({ result, balances = [] }) {
  const shown = balances.filter(({ account }) => /^(wallets|merchants):/.test(account));
  if (shown.length === 0) return [result];
  return shown.map(({ account, posted, available }) => `${account} has ${posted}, and ${available} available`);
}

function describeEvent({ type, data }) {
  if (type.startsWith('account.')) return `${type} ${data.frozen ? `frozen=${data.frozen}` : 'spending_limits'}`;
  const labels = Object.entries(data.labels).map(([key, value]) => `${key}=${value}`);
  return [type, data.id, ...labels, ...(data.result === 'ok' ? [] : [data.result])].join(' ');
}

async function eventsUpTo(programme, lastId) {
  const events = [];
  for await (const event of programme.notifications({ customer })) {
    events.push(event);
    if (event.data.id === lastId) break;
  }
  return events;
}

async function payByCard(programme, step) {
  const timeZone = zoneAtNoon();
  await step('The customer tops up 300.00', () => programme.payIn({ id: 'top-up-1', customer, amount: '300.00' }));
  await step('The daily limit is 200.00', () => programme.setDailyLimit({ customer, amount: '200.00', timeZone }));
  await step('A restaurant asks for 50.00', () => programme.authorize({ id: 'auth-1', customer, amount: '50.00' }));
  await step('A hotel asks for 160.00', () => programme.authorize({ id: 'auth-2', customer, amount: '160.00' }));
  await step('Open authorizations', () => programme.openAuthorizations({ customer }), {
    describe: ({ transfers }) => transfers.map(({ id, hold }) => `${id} holds ${hold.amount}`),
  });
  const withTip = { id: 'clearing-1', customer, authorization: 'auth-1', amount: '55.00' };
  await step('The restaurant clears 55.00, with a tip', () => programme.clear(withTip), { losesLeader: true });
  await step('Left to spend today', () => programme.limits({ customer }), {
    describe: (limits) => limits.map(({ amountLeft, amount }) => `${amountLeft} of ${amount}`),
  });
}

async function payMerchant(programme, step) {
  const order = '1234';
  await step('Order 1234 costs 87.50', () => programme.order({ order, customer, merchant, amount: '87.50' }));
  await step('It ships', () => programme.markShipped({ order }));
  await step('The merchant is paid out', () => programme.payOut({ id: 'payout-1', merchant }), {
    describe: ({ transfers }) => transfers.map(({ amountMoved, from, to }) => `${amountMoved} from ${from} to ${to}`),
    losesLeader: true,
  });
  await step('The customer gets 35.00 back', () => programme.refund({ id: 'refund-1', order, amount: '35.00' }));
}

async function overdrawAndRecover(programme, step) {
  await step('An airline clears 210.00 that was paid offline', () =>
    programme.clearOffline({ id: 'clearing-2', customer, amount: '210.00' }),
  );
  await step('The top-up is charged back', () => programme.chargeBack({ id: 'dispute-1', payment: 'top-up-1' }));
  await step('Overdrawn wallets', () => programme.overdrawnWallets(), {
    describe: ({ accounts }) => accounts.map(({ account }) => account.name),
  });
  await step('Debits are blocked', () => programme.blockDebits({ customer }));
  await step('A salary of 2000.00 arrives', () => programme.payIn({ id: 'salary-1', customer, amount: '2000.00' }));
  await step('Order 1235 costs 10.00', () => programme.order({ order: '1235', customer, merchant, amount: '10.00' }));
  await step('Interest of 0.42 is paid', () => programme.payInterest({ customer, month: '2025-11', amount: '0.42' }));
  await step('The customer is told', () => eventsUpTo(programme, `interest-${customer}-2025-11`), {
    describe: (events) => events.map(describeEvent),
  });
}

await main('run', async () => {
  const { values } = parseArgs({
    options: { partitions: { type: 'string', default: '1' }, 'kill-leaders': { type: 'boolean', default: false } },
  });
  const chart = new URL('../chart.yaml', import.meta.url);
  const { cluster, client } = await startCluster({ partitions: values.partitions, chart });
  const step = async (title, job, { describe = describeWrite, losesLeader = false } = {}) => {
    const repeated = () => twice(() => outcomeOf(job()), describe);
    const outcome = await (losesLeader && values['kill-leaders'] ? throughFailover(cluster, repeated) : repeated());
    console.log([title, ...describe(outcome)].join('\n   '));
  };
  for (const part of [payByCard, payMerchant, overdrawAndRecover]) await part(new CardWallet(client), step);
  await client.close();
  await cluster.close();
});
