/** Sums by label, day and month agree with a list of the money that a random history has moved, and with the reports. */
import { type SumsOptions } from '../../src/client';
import { fetch } from '../api/http/documented-fetch';
import { ledger } from '../cli/ledger/run-command';
import { SeededRandom } from '../support/seeded-random';
import { testSize } from '../support/test-size';
import { keys, node, root } from './statements-node';

const HOUR = 3_600_000_000;
/** The clock cannot go back, and the orders of agreement-suite.ts are in the year before. */
const YEAR = new Date().getUTCFullYear() + 2;
/** The history passes the end of summer time and of a month. */
const FIRST = Date.UTC(YEAR, 9, 24) * 1000;
const CLOSES = [FIRST + 72 * HOUR, FIRST + 192 * HOUR];
const LAST = FIRST + 330 * HOUR;
const ZONES = ['UTC', 'Europe/Berlin', 'America/Havana', '+05:30'];
const ACCOUNTS = ['vault', 'c:1', 'c:1:bonus', 'c:2', 'c:3', 'income:a', 'income:b'];
const VALUES = { product: ['basic', 'pro', '', '=1+1'], model: ['s', 'x,"y"'], day: ['off'] };

interface Moved {
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly cents: number;
  readonly posting: number;
  readonly effective: number;
  labels: Record<string, string>;
  labelsAtClose?: Record<string, string>;
}

const decimal = (cents: number) => (cents / 100).toFixed(2);
let moved: Moved[];

function drawLabels(random: SeededRandom): Record<string, string> {
  const drawn = Object.entries(VALUES).filter(() => random.chance(0.6));
  return Object.fromEntries(drawn.map(([key, values]) => [key, random.pick(values)]));
}

async function note(id: string, from: string, to: string, cents: number, labels: Moved['labels'], dated?: number) {
  const { timestamp } = await node.client.getTransfer(id);
  moved.push({ id, from, to, cents, labels, posting: timestamp, effective: dated ?? timestamp });
}

async function writeRandomRequest(random: SeededRandom, id: string, closedBefore: number): Promise<void> {
  const { client } = node;
  const from = random.pick(ACCOUNTS);
  const to = random.pick(ACCOUNTS.filter((name) => name !== from));
  const [cents, labels, kind] = [200 + random.below(9_000), drawLabels(random), random.below(8)];
  const transfer = { id, debitAccount: from, creditAccount: to, amount: decimal(cents), labels };
  const earlier = moved.length > 0 ? random.pick(moved) : undefined;
  if (kind === 0 && earlier) {
    await client.labelTransfer(earlier.id, { model: null, ...labels });
    const { model: _, ...kept } = earlier.labels;
    earlier.labels = { ...kept, ...labels };
  } else if (kind === 1 && earlier?.id.startsWith('t')) {
    if ((await client.reverse(earlier.id, { id: `r${id}`, amount: '0.03' })).result === 'ok')
      await note(`r${id}`, earlier.to, earlier.from, 3, earlier.labels);
  } else if (kind === 2) {
    expect((await client.hold(transfer)).result).toBe('ok');
    if (random.chance(0.3)) return;
    expect((await client.post(id, { id: `p${id}`, amount: '1.50' })).result).toBe('ok');
    await note(`p${id}`, from, to, 150, labels);
  } else if (kind === 3) {
    expect((await client.transfer({ ...transfer, debitAccount: 'c:empty' })).result).toBe('insufficient_funds');
  } else {
    const dated = kind < 6 ? closedBefore + random.below(600) * (HOUR / 2) : undefined;
    const request = { ...transfer, ...(dated && { effectiveTime: dated }) };
    // A transaction takes another way across partitions than a single transfer.
    const { result } = await (kind % 2
      ? client.transfer(request)
      : client.transaction({ id: `g${id}`, transfers: [request] }));
    expect(result).toBe('ok');
    await note(id, from, to, cents, labels, dated);
  }
}

export async function writeLabelledTransfers(seed: number): Promise<void> {
  const { client } = node;
  const random = new SeededRandom(seed);
  moved = [];
  await client.createLedgers([
    { code: 'CHF', scale: 2 },
    { code: 'JPY', scale: 0 },
  ]);
  await client.openAccounts([
    ...ACCOUNTS.map((name) => ({ name, ledger: 'CHF', minBalance: null })),
    ...['yen', 'income:yen'].map((name) => ({ name, ledger: 'JPY', minBalance: null })),
    { name: 'c:empty', ledger: 'CHF' },
  ]);
  const closes = [...CLOSES];
  for (let time = FIRST, closedBefore = FIRST, n = 0; time < LAST; time += (1 + random.below(20)) * HOUR) {
    await node.advanceClock(new Date(time / 1000));
    if (time > (closes[0] ?? Infinity) + 24 * HOUR) {
      closedBefore = closes.shift()!;
      await client.accounting.closePeriod('CHF', closedBefore, { accept: ['uncovered_accounts'] });
      for (const one of moved) if (one.effective < closedBefore) one.labelsAtClose ??= one.labels;
    }
    for (let i = 0; i < testSize(4, 20); i++) await writeRandomRequest(random, `t${n++}`, closedBefore);
  }
  for (const product of ['basic', 'pro', ''])
    await client.transfer({ debitAccount: 'yen', creditAccount: 'income:yen', amount: '1', labels: { product } });
}

function expectedRows(covers: (name: string) => boolean, options: SumsOptions) {
  const { sumBy, by = 'effective', from = 0, to = Infinity, timeZone = 'UTC' } = options;
  const groups = new Map<string, { count: number; debits: number; credits: number }>();
  for (const one of moved) {
    const [time, labels] = [one[by], one.labelsAtClose ?? one.labels];
    if (time < (from as number) || time >= (to as number) || !(covers(one.from) || covers(one.to))) continue;
    if (Object.entries(options.labels ?? {}).some(([key, value]) => labels[key] !== value)) continue;
    const day = new Date(time / 1000).toLocaleDateString('sv', { timeZone });
    const periods: Record<string, string> = { day, month: day.slice(0, 7) };
    const key = JSON.stringify(sumBy.map((name) => periods[name] ?? labels[name.replace('label.', '')] ?? null));
    const sum = groups.get(key) ?? { count: 0, debits: 0, credits: 0 };
    groups.set(key, sum);
    sum.count++;
    if (covers(one.from)) sum.debits += one.cents;
    if (covers(one.to)) sum.credits += one.cents;
  }
  return [...groups].map(([key, { count, debits, credits }]) =>
    [key, count, ...[debits, credits, credits - debits].map(decimal)].join(' '),
  );
}

function get(who: string, query: string): Promise<Response> {
  return fetch(`${node.url}/api/v1/sums?${query}`, { headers: { authorization: `Bearer ${keys[who]}` } });
}

const command = (...args: string[]) =>
  ledger(['--addr', node.address, '--access-token', keys['root']!, 'totals', ...args]);

export function labelSumTests(seed: number): void {
  describe('figures', () => figures(seed));
  describe('tenants, refusals and the command', interfaces);
}

function figures(seed: number): void {
  test('random questions get the sums of the moved money', async () => {
    const random = new SeededRandom(seed + 1);
    const selections = [
      ['income:*', false, /^income:/],
      ['c:*', false, /^c:\w+$/],
      ['c:1', true, /^c:1/],
      ['vault', false, /^vault$/],
    ] as const;
    const drawTime = () => (random.chance(0.5) ? random.pick(CLOSES) : random.pick(moved).posting + random.below(2));
    for (let i = 0; i < testSize(60, 1_000); i++) {
      const [pattern, subaccounts, names] = random.pick(selections);
      const [from, to] = [drawTime(), drawTime()].sort((a, b) => a - b);
      const labelKeys = ['product', 'model', 'label.day'].filter(() => random.chance(0.5));
      const options = {
        sumBy: labelKeys.length > 0 && random.chance(0.4) ? labelKeys : [...labelKeys, random.pick(['day', 'month'])],
        by: random.pick(['posting', 'effective'] as const),
        timeZone: random.pick(ZONES),
        subaccounts,
        ...(random.chance(0.6) && { from: from! }),
        ...(random.chance(0.6) && { to: to! }),
        ...(random.chance(0.2) && { labels: { product: random.pick(VALUES.product) } }),
      };
      const { rows } = await root.accounting.sums('CHF', pattern, options);
      const lines = rows.map((row) =>
        [JSON.stringify(row.values), row.count, row.debits, row.credits, row.change].join(' '),
      );
      const expected = expectedRows((name) => names.test(name), options);
      expect([pattern, options, lines.sort()]).toEqual([pattern, options, expected.sort()]);
    }
  });

  test.each([{}, { rates: { JPY: '0.0061' } }])("the total is the report's row, with %j", async (conversion) => {
    for (const range of [{}, { from: CLOSES[0]!, to: CLOSES[1]! }, { from: CLOSES[1]!, by: 'posting' as const }]) {
      const options = { ...range, ...conversion };
      const sums = await root.accounting.sums('CHF', 'income:*', { ...options, sumBy: ['product', 'day'] });
      const [row] = (await root.accounting.trialBalance('CHF', { ...options, prefix: 'income:', depth: 1 })).rows;
      const change = Number(row!.credits) * 100 - Number(row!.debits) * 100;
      // A trial balance rounds its closing balance, and sums round their change.
      expect(Math.abs(Number(sums.total.change) * 100 - change)).toBeLessThan('rates' in options ? 1.5 : 0.5);
      if (!('rates' in options)) expect(sums.total).toMatchObject({ debits: row!.debits, credits: row!.credits });
      const parts = [...sums.rows, ...(sums.rounding ? [sums.rounding] : [])];
      expect(parts.reduce((sum, part) => sum + Number(part.change), 0).toFixed(2)).toBe(sums.total.change);
    }
  });

  test('converted rows are rounded once, and a ledger without a rate is refused', async () => {
    const options = { sumBy: ['product'], rates: { JPY: '0.0061' }, ledgers: ['JPY'] };
    const { rows, rounding, total } = await root.accounting.sums('CHF', 'income:*', options);
    expect([...rows, rounding!, total].map(({ change }) => change)).toEqual(['0.01', '0.01', '0.01', '-0.01', '0.02']);
    await expect(root.accounting.sums('CHF', 'income:*', { sumBy: ['day'], rates: {} })).rejects.toMatchObject({
      reason: 'RATE_MISSING',
    });
  });
}

function interfaces(): void {
  test('a tenant sums its own accounts over HTTP, and no others', async () => {
    const own = await get('ann', 'pattern=c:1&subaccounts=true&sum_by=model,month&time_zone=Europe/Berlin');
    const options = { subaccounts: true, sumBy: ['model', 'month'], timeZone: 'Europe/Berlin' };
    expect(await own.json()).toMatchObject(await root.accounting.sums('CHF', 'c:1', options));
    for (const query of ['ledger=CHF&pattern=c:*', 'pattern=c:2&subaccounts=true', 'base=CHF&pattern=c:*'])
      expect([query, (await get('ann', `${query}&sum_by=day`)).status]).toEqual([query, 403]);
  });

  test('a tenant converts the sums of its own accounts, and of no others', async () => {
    for (const subaccounts of [false, true]) {
      const own = await get('ann', `base=CHF&pattern=c:1&subaccounts=${subaccounts}&sum_by=model`);
      expect(await own.json()).toMatchObject(
        await root.accounting.sums('CHF', 'c:1', { subaccounts, sumBy: ['model'] }),
      );
    }
    for (const query of ['pattern=c:2', 'pattern=c:10', 'pattern=c&subaccounts=true', 'pattern=c:1&rates=JPY:1'])
      expect([query, (await get('ann', `base=CHF&${query}&sum_by=day`)).status]).toEqual([query, 403]);
  });

  test.each([
    ['', 'Say what to sum by'],
    ['sum_by=a,b,c,d', 'at most 3 labels'],
    ['sum_by=a,b,c,day,d', 'at most 3 labels'],
    ['sum_by=day,month', 'only by one of them'],
    ['sum_by=a,label.a', 'only once'],
    ['sum_by=a,', 'cannot be the key'],
    ['sum_by=day&time_zone=IST', 'ambiguous'],
    ['sum_by=day&from=2030-01-02&to=2030-01-01', 'later than'],
    ['sum_by=day&group_by=a', 'group_by'],
  ])('the query %j is refused', async (query, advice) => {
    const response = await get('root', `ledger=CHF&pattern=c:*&${query}`);
    expect([response.status, await response.text()]).toEqual([400, expect.stringContaining(advice)]);
  });

  test('the command prints a table with a total, and CSV in which labels stay text', async () => {
    const table = await command('income:*', '--ledger', 'JPY', '--sum-by', 'product,model');
    expect(table.stdout.split('\n').map((line) => line.split(/ {2,}/).join('|'))).toEqual([
      'product|model|count|debits|credits|change',
      '|(no label)|1|0|1|1',
      'basic|(no label)|1|0|1|1',
      'pro|(no label)|1|0|1|1',
      'total|3|0|3|3',
      '',
    ]);
    const csv = await command(
      '*',
      '--ledger',
      'CHF',
      '--sum-by',
      'product',
      '--label',
      'product==1+1',
      '--output',
      'csv',
    );
    expect(csv.stdout).toMatch(/^product,count,debits,credits,change\n"?'=1\+1"?,\d+,[^\n]*\n$/);
    expect((await command('*', '--ledger', 'CHF', '--from', '2026-01-01')).stderr).toContain('--from needs --sum-by');
  });
}
