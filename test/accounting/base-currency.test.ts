/** Reports in a base currency on a real node with four partitions. */
import { LedgerClient } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { start, type TestPostgres } from '../support/postgres';

const RATES = { JPY: '0.0061', KWD: '2.985' };
const MONEY = { rates: RATES, ledgers: ['EUR', 'JPY', 'KWD'] };
const YEAR = { from: '2024-01-01', to: '2025-01-01' };

let postgres: TestPostgres;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;

const run = (args: string) =>
  ledger(['--addr', cluster.addresses.join(','), '--timeout=120s', '--quiet', 'report', ...args.split(' ')]);

async function http(query: string, key?: string): Promise<Record<string, unknown>> {
  const response = await fetch(`http://${cluster.node(0).addresses.http}/api/v1/reports/trial-balance?${query}`, {
    headers: key ? { authorization: `Bearer ${key}` } : {},
  });
  return { ...((await response.json()) as object), status: response.status };
}

beforeAll(async () => {
  postgres = await start();
  const flags = [...STEADY, '--partitions', '4'];
  cluster = await ClusterInProcess.start({ nodes: 1, flags, database: postgres.url });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
  for (const [code, scale] of Object.entries({ EUR: 2, JPY: 0, KWD: 3, POINTS: 0, UNUSED: 2 })) {
    await client.createLedgers([{ code, scale, autoOpen: true, defaultMinBalance: null }]);
    const types = { bank: 'asset', fx: 'equity', sales: 'income' } as const;
    const accounts = Object.entries(types).map(([name, type]) => ({ pattern: `${name}:*`, type }));
    await client.accounting.setChart(code, { accounts });
  }
  for (const [code, debitAccount, creditAccount, amount, effectiveTime] of [
    ['EUR', 'bank:eur', 'fx:eur', '98.50', '2023-06-01'],
    ['JPY', 'fx:jpy', 'bank:jpy', '15894', '2023-06-01'],
    ['JPY', 'bank:jpy', 'sales:jpy', '1000', '2023-07-01'],
    ['JPY', 'bank:jpy', 'sales:jpy', '50', '2024-03-01'],
    ['KWD', 'bank:kwd', 'sales:kwd', '1.000', '2024-03-01'],
    ['POINTS', 'bank:points', 'sales:points', '7', '2024-06-01'],
  ] as const) {
    const outcome = await client.transfer({ ledger: code, debitAccount, creditAccount, amount, effectiveTime });
    expect(outcome.result).toBe('ok');
  }
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  await postgres?.stop();
});

test('rows of the same name are merged before they are rounded', async () => {
  expect(await http('base=EUR&rates=JPY:0.00610&prefix=fx:&depth=1')).toMatchObject({
    ledger: 'EUR',
    rows: [{ name: 'fx', type: 'equity', accounts: 2, debits: '96.95', credits: '98.50', closing: '1.55' }],
    conversion: {
      base: 'EUR',
      rates: [
        { ledger: 'EUR', rate: '1' },
        { ledger: 'JPY', rate: '0.0061' },
      ],
    },
  });
  const inYen = await client.accounting.trialBalance('JPY', { rates: { EUR: '163' }, ledgers: ['EUR'] });
  expect(inYen.rows.map(({ closing }) => closing)).toEqual(['-16056', '16056']);
});

test('the three reports agree on the earnings, and add up', async () => {
  const income = await client.accounting.incomeStatement('EUR', { ...MONEY, ...YEAR });
  expect(income).toMatchObject({
    rows: [
      { name: 'sales:jpy', amount: '0.31' },
      { name: 'sales:kwd', amount: '2.99' },
      { name: 'rounding', type: 'income', accounts: 0, amount: '-0.01' },
    ],
    types: [{ amount: '3.29' }],
    netIncome: '3.29',
  });
  const earnings = { retained: '6.10', currentYear: '3.29' };
  const sheet = await client.accounting.balanceSheet('EUR', { ...MONEY, to: YEAR.to });
  expect(sheet).toMatchObject({ earnings, netIncome: '9.39', total: { closing: '-9.39' } });
  const trial = await client.accounting.trialBalance('EUR', { ...MONEY, to: YEAR.to, fiscalYearStart: '01-01' });
  expect(trial).toMatchObject({ earnings, netIncome: '3.29', total: { opening: '0.00', closing: '0.00' } });
  expect(trial.rows.filter(({ name }) => name === 'retained earnings')).toMatchObject([{ closing: '6.10' }]);
});

test('an expanded row adds up with its own rounding, and only rows of the report are expanded', async () => {
  const query = 'base=EUR&rates=JPY:0.0061,KWD:2.985&ledgers=JPY,KWD&depth=1&prefix=sales&expand=sales&expand=bank';
  const closings = { 'sales:jpy': '6.41', 'sales:kwd': '2.99', rounding: '-0.01' };
  expect(await http(query)).toMatchObject({
    rows: [{ name: 'sales', closing: '9.39' }],
    branches: [
      { name: 'sales', rows: Object.entries(closings).map(([name, closing]) => ({ name, closing, type: 'income' })) },
      { name: 'bank', rows: [] },
    ],
  });
  const tooMany = `depth=1${'&expand=a'.repeat(51)}`;
  for (const wrong of ['expand=sales', 'depth=2&expand=sales', tooMany])
    expect(await http(`ledger=EUR&${wrong}`)).toMatchObject({ status: 400, code: 'filter_invalid' });
});

test('only a ledger with postings before the end needs a rate', async () => {
  await expect(client.accounting.trialBalance('EUR', { rates: { JPY: '0.0061' } })).rejects.toMatchObject({
    reason: 'RATE_MISSING',
    message: expect.stringContaining('no rate: KWD, POINTS.'),
  });
  expect(await http('base=EUR&rates=JPY:0.0061&rates=KWD:2.985,EUR:1.0&to=2024-06-01')).toMatchObject({ status: 200 });
});

test.each([
  ['base=EUR&rates=JPY:0,0061,KWD:3', 'decimal point'],
  ['base=EUR&rates=KWD:2,985', 'decimal point'],
  ['base=EUR&rates=JPY:0.00', 'is zero'],
  ['base=EUR&rates=JPY:-1', 'positive decimal'],
  ['base=EUR&rates=JPY:6e-3', 'positive decimal'],
  ['base=EUR&rates=JPY', 'positive decimal'],
  ['base=EUR&rates=JPY=1', 'not the code of a ledger'],
  ['base=EUR&rates=JPY:1,JPY:1', 'more than one rate'],
  ['base=EUR&rates=EUR:1.1', 'can only be 1'],
  ['base=EUR&rates=JPY:1&ledgers=EUR', 'not in the list'],
  ['base=EUR&ledgers=,', 'not the code of a ledger'],
  [`base=EUR&ledgers=${Array.from({ length: 201 }, (_, i) => i).join(',')}`, 'at most 200'],
  ['base=EUR&ledger=EUR', 'not both'],
  ['ledger=EUR&rates=JPY:1', 'not both'],
  ['rates=JPY:1', 'need a base currency'],
])('a wrong request is refused (%#)', async (query, text) => {
  const answer = await http(query);
  expect(answer).toMatchObject({ status: 400, code: 'conversion_invalid' });
  expect(JSON.stringify(answer)).toContain(text);
});

test('unknown ledgers, numbers and an empty list are refused', async () => {
  for (const query of ['base=CHF', 'base=EUR&rates=JYP:1', 'base=EUR&ledgers=EUR,JYP'])
    expect(await http(query)).toMatchObject({ status: 404, code: 'ledger_not_found' });
  for (const options of [{ rates: { JPY: 0.0061 } }, { rates: new Map() }, { ledgers: [] }])
    await expect(client.accounting.trialBalance('EUR', options as object)).rejects.toThrow(
      /^options\.(rates must be|ledgers is empty)/,
    );
});

test('the command names the rates in every format', async () => {
  const income = 'income --base=EUR --rates=JPY:0.0061 --rates=KWD:2.985 --ledgers=JPY,KWD --from=2024-01-01';
  const rates = 'JPY:0.0061,KWD:2.985';
  expect((await run(income)).stdout).toMatch(new RegExp(`net income +3.29\nAmounts are in EUR, at the rates ${rates}`));
  expect((await run(`${income} --output=csv`)).stdout.split('\n')).toEqual([
    'type,account,amount,base,rates',
    ...['sales:jpy,0.31', 'sales:kwd,2.99', 'rounding,-0.01'].map((row) => `income,${row},EUR,"${rates}"`),
    '',
  ]);
  expect((await run(`${income} --output=json`)).json()).toMatchObject([{ conversion: { base: 'EUR' } }]);
  for (const [args, text] of [
    ['--rates=JPY:1', 'need --base'],
    ['--base=EUR --ledger=EUR', 'not both'],
    ['--base=EUR --rates=JPY:1 --rates=JPY:2', 'more than one rate'],
    ['--base=EUR --rates=KWD:2,985', 'decimal point'],
  ] as const)
    expect(await run(`income ${args}`)).toMatchObject({ stdout: '', stderr: expect.stringContaining(text) });
});

test('a report is closed once all its ledgers are, and each keeps the chart of its close', async () => {
  const report = () => client.accounting.incomeStatement('EUR', { ...MONEY, ...YEAR });
  for (const code of MONEY.ledgers) {
    expect(await report()).toMatchObject({ closed: false });
    await client.accounting.closePeriod(code, YEAR.to);
  }
  await client.accounting.setChart('KWD', { accounts: [{ pattern: 'sales:*', type: 'liability' }] });
  expect(await report()).toMatchObject({ closed: true, netIncome: '3.29' });
});

test('an exchange that is made during a report is in both of its ledgers or in neither', async () => {
  await client.createLedgers(['XA', 'XB'].map((code) => ({ code, scale: 0, autoOpen: true, defaultMinBalance: null })));
  const exchange = async (desk: number): Promise<void> => {
    const transfers = [
      { ledger: 'XA', debitAccount: `buyer:a${desk}`, creditAccount: `desk:a${desk}`, amount: '1' },
      { ledger: 'XB', debitAccount: `desk:b${desk}`, creditAccount: `buyer:b${desk}`, amount: '1' },
    ];
    expect((await client.transaction({ transfers })).result).toBe('ok');
  };
  let [exchanges, isDone] = [0, false];
  const desks = [0, 1, 2].map(async (desk) => {
    for (; !isDone && exchanges < 100_000; exchanges++) await exchange(desk);
  });
  try {
    for (let i = 0; i < 12; i++) {
      const acknowledged = exchanges;
      const options = { rates: { XB: '1' }, ledgers: ['XA', 'XB'], prefix: 'desk:', depth: 1 };
      const { total } = await client.accounting.trialBalance('XA', { ...options, by: i % 2 ? 'posting' : 'effective' });
      expect(total.debits).toBe(total.credits);
      expect(Number(total.credits)).toBeGreaterThanOrEqual(acknowledged);
    }
  } finally {
    isDone = true;
    await Promise.all(desks);
  }
});

test('the branches of a report add up while money moves', async () => {
  await client.createLedgers([{ code: 'BUSY', scale: 0, autoOpen: true, defaultMinBalance: null }]);
  const pay = (creditAccount: string) =>
    client.transfer({ ledger: 'BUSY', debitAccount: 'busy-bank', creditAccount, amount: '1' });
  const names = ['busy', 'busy:a', 'busy:a:b'];
  for (const name of names) await pay(name);
  for (let round = 0; round < 5; round++) {
    const reading = http('ledger=BUSY&depth=1&expand=busy:a&expand=busy');
    for (const name of names) await pay(name);
    // A part that was read at another moment would leave a difference, which becomes a row `rounding`.
    const rowsOf = (...parts: string[]) => parts.map((name) => ({ name }));
    expect(await reading).toMatchObject({
      branches: [{ rows: rowsOf('busy', 'busy:a') }, { rows: rowsOf('busy:a', 'busy:a:b') }],
    });
  }
});

test('a tenant neither sees other ledgers nor gets a sum over a part of one', async () => {
  const root = await client.createAccessKey('root');
  const admin = await LedgerClient.connect({
    addresses: cluster.addresses,
    accessToken: root,
    timeoutMs: 120_000,
    refusals: 'return',
  });
  const key = await admin.createAccessKey('clerk');
  await admin.setAccessPolicy('p, root, *, admin\np, clerk, account/EUR/*, read\np, clerk, account/JPY/fx:*, read\n');
  await admin.close();
  expect(await http('base=EUR&rates=JPY:0.0061&prefix=fx:', key)).toMatchObject({ total: { closing: '1.55' } });
  for (const query of ['base=EUR&prefix=bank:', 'base=EUR&ledgers=EUR'])
    expect(await http(query, key)).toMatchObject({ conversion: { rates: [{ ledger: 'EUR' }] } });
  for (const query of [
    'base=EUR',
    'base=EUR&rates=JPY:0.0061',
    ...['KWD', 'CHF'].flatMap((code) => [
      `base=EUR&prefix=fx:&rates=${code}:1`,
      `base=${code}&ledgers=EUR&rates=EUR:1`,
    ]),
  ])
    expect([query, await http(query, key)]).toMatchObject([query, { status: 403 }]);
});
