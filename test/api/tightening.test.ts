/** A request that only adds a restriction lets no payment pass that failed before it. */
import { InMemoryCluster } from '../client/in-memory-cluster';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';

const SEED = testSeed('LEDGER_SEED');
const PATTERNS = ['a:1', 'a:*', '*:2', '*:*'];
const BOUNDS = ['transaction amount', 'day amount', 'day count', 'week count', 'month amount'];
const ZONES = ['UTC', 'Asia/Tokyo', 'America/Lima'];
const DAILY = { per: 'day', amount: '100' } as const;
const SINGLE = { per: 'transaction', amount: '80' } as const;

let cluster: InMemoryCluster;
let client;
let ledgers = 0;

beforeAll(async () => {
  cluster = await InMemoryCluster.start(1);
  client = await cluster.connect({ timeoutMs: 60_000 });
});

afterAll(async () => {
  await client.close();
  await cluster.close();
});

/** A ledger of its own, whose names and patterns get its code as a prefix. */
async function newBooks() {
  const code = `T${++ledgers}`;
  const full = (name: string) => `${code}:${name}`;
  await client.createLedgers([{ code, scale: 0, autoOpen: true, defaultMinBalance: null }]);
  return {
    full,
    open: async (name, fields = {}) =>
      (await client.openAccounts([{ name: full(name), ledger: code, ...fields }]))[0].result,
    update: async (name, change) => (await client.updateAccounts([{ account: full(name), ...change }]))[0].result,
    payment: (from, to, amount) => ({ debitAccount: full(from), creditAccount: full(to), amount, ledger: code }),
    chart: (entries, replaceLimits = false): Promise<string> => {
      const accounts = entries.map((entry) => ({ ...entry, pattern: full(entry.pattern), type: 'liability' }));
      const refusal = (error: Error & { reason: string }) =>
        /CHART_INVALID|LIMIT_DROPPED/.test(error.reason) ? error.message : Promise.reject(error);
      return client.accounting.setChart(code, { accounts, replaceLimits }).then(() => 'ok', refusal);
    },
  };
}

test('a further limit does not replace those that an account has', async () => {
  const { open, update, chart } = await newBooks();
  await chart([{ pattern: 'a:*', spendingLimits: [DAILY] }]);
  expect([await open('a:1', { spendingLimits: [SINGLE] }), await open('a:1')]).toEqual([
    'spending_limit_dropped',
    'ok',
  ]);
  expect(await open('a:2', { spendingLimits: [SINGLE], replaceLimits: true })).toBe('ok');
  expect(await open('b:1', { spendingLimits: [{ ...DAILY, count: 3 }] })).toBe('ok');
  for (const [name, change, result] of [
    ['a:1', { spendingLimits: [SINGLE] }, 'spending_limit_dropped'],
    ['a:1', { spendingLimits: [] }, 'spending_limit_dropped'],
    ['a:1', { spendingLimits: [SINGLE, { ...DAILY, amount: '500' }] }, 'ok'],
    ['a:1', { spendingLimits: [SINGLE], replaceLimits: true }, 'ok'],
    ['b:1', { spendingLimits: [DAILY] }, 'spending_limit_dropped'],
    ['b:1', { spendingLimits: [{ ...DAILY, count: 3, timeZone: 'Asia/Tokyo' }] }, 'spending_limit_dropped'],
    ['b:1', { spendingLimits: [] }, 'ok'],
  ])
    expect([name, change, await update(name, change)]).toEqual([name, change, result]);
});

test.each([
  [{ spendingLimits: [DAILY] }, 'spending limit'],
  [{ maxBalance: '50' }, 'a:1 would lose its max_balance'],
  [{ minBalance: '0' }, 'a:1 would lose its min_balance'],
  [{ locked: true }, 'a:1 would lose its lock'],
])('a new entry of the chart does not take %j from the accounts of another', async (control, lost) => {
  const { chart } = await newBooks();
  const [wide, narrow] = [
    { pattern: 'a:*', ...control },
    { pattern: '*:1', spendingLimits: [SINGLE] },
  ];
  await chart([wide]);
  expect(await chart([narrow, wide])).toContain(lost);
  expect(await chart([wide, narrow])).toBe('ok');
  expect(await chart([narrow, wide])).toContain(lost);
  expect([await chart([narrow, wide], true), await chart([narrow, wide])]).toEqual(['ok', 'ok']);
});

test.each([
  [[{ pattern: 'a:*', spendingLimits: [SINGLE] }]],
  [[{ pattern: '*:*', spendingLimits: [SINGLE] }]],
  [[{ pattern: 'a:1', spendingLimits: [DAILY] }]],
])('the chart %j does not replace a daily limit', async (entries) => {
  const { chart } = await newBooks();
  await chart([{ pattern: 'a:*', spendingLimits: [DAILY] }]);
  expect(await chart([{ pattern: '*:*', spendingLimits: [DAILY] }])).toBe('ok');
  expect([await chart(entries), await chart(entries, true)]).toEqual([expect.stringContaining('leaves out'), 'ok']);
});

/** Returns a list that someone would send to restrict `limits`: with or without the others, and never with a higher value. */
function tighterLimits(random: SeededRandom, limits: any[]): object[] {
  const [per, bound] = random.pick(BOUNDS).split(' ');
  const value = bound === 'count' ? random.below(8) : String(random.below(200));
  const added = { per, [bound]: value, timeZone: random.pick(ZONES) };
  const peers = limits.filter((limit) => limit.per === per && limit[bound] !== undefined);
  if (peers.length === 0 && random.chance(0.5)) return [added];
  if (limits.length < 8 && random.chance(0.7)) return [...limits, added];
  const lowered = (limit) => (Number(value) < Number(limit[bound]) ? { ...limit, [bound]: value } : limit);
  return limits.length === 0 ? [added] : limits.map((limit) => (peers.includes(limit) ? lowered(limit) : limit));
}

async function runHistory(seed: number, seen: Set<string>): Promise<void> {
  const random = new SeededRandom(seed);
  const { full, open, update, chart, payment } = await newBooks();
  const names = ['a:1', 'a:2', 'b:2'];
  let entries: any[] = [];
  for (const name of [...names, 'bank']) await open(name);
  const probes = names.flatMap((name) => [
    payment('bank', name, '1'),
    ...['1', '40', '120'].map((amount) => payment(name, 'bank', amount)),
  ]);
  const passing = () =>
    Promise.all(probes.map(async (one) => (await client.dryRun({ transfers: [one] })).transfers[0].result === 'ok'));
  const setChart = async (next, replaces = false): Promise<string> => {
    const result = await chart(next, replaces);
    if (result === 'ok') entries = next;
    return `chart ${result.match(/^ok|spending limit/)?.[0]}`;
  };
  const restrict = async (name: string): Promise<string> => {
    if (random.chance(0.2))
      return `freeze ${await update(name, { frozen: random.pick(['debits', 'credits', 'all']) })}`;
    if (random.chance(0.5)) {
      const { spendingLimits = [] } = (await client.account(full(name))).account;
      return `limits ${await update(name, { spendingLimits: tighterLimits(random, spendingLimits) })}`;
    }
    const pattern = random.pick(PATTERNS);
    const old = entries.find((entry) => entry.pattern === pattern);
    // An entry states all its limits, so its author keeps them. A new one has a kind of limit that the chart lacks.
    const added = tighterLimits(random, []) as any[];
    if (old)
      return setChart(
        entries.with(entries.indexOf(old), { pattern, spendingLimits: [...old.spendingLimits, ...added].slice(0, 8) }),
      );
    const isNewKind = !entries.some(({ spendingLimits }) => spendingLimits.some(({ per }) => per === added[0].per));
    return setChart(
      entries.toSpliced(random.below(entries.length + 1), 0, { pattern, spendingLimits: isNewKind ? added : [] }),
    );
  };
  const loosen = (name: string) =>
    random.pick([
      () => update(name, { unfreeze: random.pick(['debits', 'credits', 'all']) }),
      () => update(name, { frozen: 'none', spendingLimits: 'default' }),
      () => setChart(entries.slice(1), true),
    ])();
  // Periods end at full hours.
  const hour = () => Math.floor(Date.now() / 3_600_000);
  for (let step = 0; step < 25; step++) {
    await client.transfer(payment(random.pick(names), 'bank', String(1 + random.below(60))));
    if (random.chance(0.5)) await loosen(random.pick(names));
    const [began, before] = [hour(), await passing()];
    const request = await restrict(random.pick(names));
    const loosened = (await passing()).flatMap((passes, i) => (passes && !before[i] ? probes[i] : []));
    seen.add(request);
    if (hour() === began) expect({ step, request, loosened }).toEqual({ step, request, loosened: [] });
  }
}

test(`random freezes, limits and charts (LEDGER_SEED=${SEED} ./scripts/test tightening)`, async () => {
  const seen = new Set<string>();
  for (let i = 0; i < testSize(6, 100); i++) await runHistory(SEED + i, seen);
  expect([...seen]).toEqual(
    expect.arrayContaining([
      'freeze ok',
      'limits ok',
      'limits spending_limit_dropped',
      'chart ok',
      'chart spending limit',
    ]),
  );
}, 600_000);
