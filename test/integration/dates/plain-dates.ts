/** A plain date in a write means the day in the given zone, in every interface. */
import { type CommandOptions, ledger } from '../../cli/ledger/run-command';
import { client, cluster } from './embedded-node';
import { eventually } from '../../support/until';

const ZONE = 'America/New_York';
const DAY = '2025-06-01';
const MIDNIGHT = Date.parse('2025-06-01T04:00Z') * 1000;
const PAYMENT = { from: 'employer', to: 'wallet', amount: '1', ledger: 'USD', effective_time: DAY };
const SEND = { amount: '2', ledger: 'USD', from: [{ account: 'employer' }], to: [{ account: 'wallet' }] };
const environment = { LEDGER_TIME_ZONE: ZONE };

beforeAll(async () => {
  await client.openAccounts(['employer', 'wallet', 'saver'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
  await http('transfers', { ...PAYMENT, id: 'late-in-may', effective_time: '2025-05-31 23:00', time_zone: ZONE });
  await client.accounting.closePeriod('USD', DAY, { timeZone: ZONE, accept: ['uncovered_accounts'] });
});

async function http(path: string, body?: object): Promise<any> {
  const url = `http://${cluster.node(0).addresses.http}/api/v1/${path}`;
  return (await fetch(url, body && { method: 'POST', body: JSON.stringify(body) })).json();
}

const run = (words: string, options: CommandOptions = {}) =>
  ledger(['--addr', cluster.addresses.join(), '--timeout', '120s', ...words.split(' ')], options);

async function expectMidnight(transfers: string[], transactions: string[]): Promise<void> {
  const expected = { result: 'ok', effectiveTime: MIDNIGHT };
  for (const id of transfers) expect(await client.getTransfer(id)).toMatchObject({ id, ...expected });
  for (const id of transactions) expect(await client.getTransaction(id)).toMatchObject({ id, transfers: [expected] });
}

test('a plain date is a day of the given zone over HTTP', async () => {
  const dated = { effective_time: DAY, time_zone: ZONE };
  expect(JSON.stringify(await http('transfers', { ...PAYMENT, id: 'utc' }))).toMatch(/period_closed/i);
  expect(JSON.stringify(await http('transfers', { ...PAYMENT, id: 'h1', time_zone: 'Mars' }))).toMatch(/time zone/);
  await http('transfers', { ...PAYMENT, id: 'h1', ...dated });
  await http('transfers/h1/reverse', { id: 'h2', ...dated });
  await http('transfer-batches', { time_zone: ZONE, transfers: [{ ...PAYMENT, id: 'h3' }] });
  await http('transfer-batches', { time_zone: 'Asia/Tokyo', transfers: [{ ...PAYMENT, id: 'h4', ...dated }] });
  await http('transactions', { id: 'h5', time_zone: ZONE, transfers: [PAYMENT] });
  await http('transactions', { id: 'h6', send: SEND, ...dated });
  await http('transactions/h6/reverse', { id: 'h7', ...dated });
  await expectMidnight(['h1', 'h2', 'h3', 'h4'], ['h5', 'h6', 'h7']);
  expect(await http('accounts', { name: 'h', ledger: 'USD', imported_time: DAY, time_zone: ZONE })).toMatchObject({
    imported_time: MIDNIGHT,
  });
});

test('the proof of a closing balance takes the day of the close', async () => {
  expect(await http(`accounts/wallet/balance/proof?close=${DAY}&time_zone=${ZONE}`)).toMatchObject({ balance: '1.00' });
});

test('a plain date is a day of the given zone in the client', async () => {
  const dated = { effectiveTime: DAY, timeZone: ZONE };
  const payment = { debitAccount: 'employer', creditAccount: 'wallet', amount: '1', ledger: 'USD', ...dated };
  await expect(client.transfer({ ...payment, timeZone: 'Mars' })).rejects.toThrow('transfer.timeZone');
  expect((await client.dryRun({ transfers: [payment] })).transfers).toMatchObject([{ result: 'ok' }]);
  await client.transfer({ ...payment, id: 't1' });
  await client.reverse('t1', { id: 't2', ...dated });
  await client.transaction({ id: 't3', labels: { a: 'b' }, transfers: [payment] });
  await client.send({ id: 't4', ...SEND, ...dated });
  await expectMidnight(['t1', 't2'], ['t3', 't4']);
});

test('a plain date is a day of the given zone in the command, which also reads the environment', async () => {
  const payment = `employer wallet 1 --ledger USD --effective-time ${DAY}`;
  const wrong = await run(`transfer ${payment}`, { environment: { LEDGER_TIME_ZONE: 'Mars' } });
  expect(wrong).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('LEDGER_TIME_ZONE') });
  await run(`transfer ${payment} --id c1 --time-zone ${ZONE}`, { environment: { LEDGER_TIME_ZONE: 'Asia/Tokyo' } });
  await run(`reverse c1 --id c2 --effective-time ${DAY}`, { environment });
  const importing = `import - --refused ${cluster.node(0).dataDir}.refused`;
  await run(importing, { environment, stdin: JSON.stringify({ ...PAYMENT, id: 'c3' }) });
  await run(`${importing} --credits plus`, {
    environment,
    stdin: `txn,account,amount,date\nc4,employer,-$1,${DAY}\nc4,saver,$1,${DAY}`,
  });
  await run('transaction --id c5', { environment, stdin: JSON.stringify([PAYMENT]) });
  await run('shell', { environment, stdin: `begin\n${payment}\ncommit --id c6\n` });
  await expectMidnight(['c1', 'c2', 'c3'], ['c4', 'c5', 'c6']);
  const compare = async (point: string) =>
    (await run(`compare-balances - --only-listed ${point}`, { environment, stdin: 'account,balance\nsaver,1' }))
      .exitCode;
  expect([await compare(`--at ${DAY}T00:00`), await compare(`--before ${DAY}`)]).toEqual([0, 1]);
});

test('the activity of a ledger is counted by the days of a zone', async () => {
  const days = [5, 900].map((ahead) => new Date(Date.now() + ahead * 86_400_000).toISOString().slice(0, 10));
  for (const day of days)
    await http('transfers', { ...PAYMENT, id: day, effective_time: `${day} 22:30`, time_zone: ZONE });
  const activity = await eventually('the activity has both days', async () => {
    const found = await http(`ledgers/USD/activity?from=${days[0]}&time_zone=${ZONE}`);
    if (found.days?.length !== 2) throw new Error(JSON.stringify(found));
    return found;
  });
  expect(activity.days.map(({ day }: any) => day)).toEqual(days);
});
