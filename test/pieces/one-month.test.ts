/**
 * Random books in a zone east and a zone west of UTC are asked for one month in every way, and no request names a zone or a
 * kind of time. The months have changes of the clocks, backdated transfers, closes and a retirement.
 */
import '../support/small-pieces';
import { inheritedLabels } from '../../src/node/history-retention';
import { type RetiredClose } from '../../src/projection/retirement/retirer';
import { retirableCloses, sealedCloses } from '../../src/service/accounting/retirable-closes';
import { ledger as runCommand } from '../cli/ledger/run-command';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { until } from '../support/until';
import { nameIn, ProjectedNode, Projection } from './projected-node';

const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `LEDGER_TEST_SEED=${SEED} npm test -- test/pieces/one-month.test.ts`;
const REQUESTS = testSize(24, 150);
const [QUARTER_MS, HOUR_MS, DAY_MS] = [900_000, 3_600_000, 86_400_000];
const random = new SeededRandom(SEED);

/** Beirut, Havana and Santiago change their clocks at midnight, and Lord Howe by half an hour. */
const EAST = ['Europe/Berlin', 'Asia/Beirut', 'Australia/Lord_Howe', 'Pacific/Auckland'];
const WEST = ['America/New_York', 'America/Havana', 'America/Santiago', 'America/St_Johns'];
const MONTHS = random.pick([
  ['2024-08', '2024-09', '2024-10', '2024-11', '2024-12'],
  ['2025-02', '2025-03', '2025-04', '2025-05', '2025-06'],
]);
const TYPES = { bank: 'asset', wallet: 'liability', sales: 'income', rent: 'expense' } as const;

interface Books {
  readonly code: string;
  readonly zone: string;
  /** One for each of `TYPES`. */
  readonly names: readonly string[];
  /** The day is that of the ledger's zone, found without the product's calendar. */
  readonly postings: { readonly day: string; readonly name: string; readonly change: number }[];
}

const booksIn = ([code, zones]: [string, string[]]): Books => ({
  code,
  zone: random.pick(zones),
  names: Object.keys(TYPES).map((kind, i) => nameIn(i % 2, `${code}:${kind}`)),
  postings: [],
});
const BOOKS = Object.entries({ EAST, WEST }).map(booksIn);

let node: ProjectedNode;
let unused: Projection;
let closes: readonly RetiredClose[] = [];
let requests = 0;

const firstOf = (month: number): string => `${MONTHS[month]}-01`;
const startInUtc = (month: number): number => Date.parse(firstOf(month));
const dayAt = (ms: number, timeZone: string): string => new Date(ms).toLocaleDateString('en-CA', { timeZone });
const utcDay = (ms: number): string => dayAt(ms, 'UTC');
/** Returns a time at which the month may begin in some zone, or the millisecond before it. */
const nearStartOf = (month: number): number =>
  startInUtc(month) + (random.below(80) - 56) * QUARTER_MS - random.below(2);

beforeAll(async () => {
  node = await ProjectedNode.start(startInUtc(0) * 1_000);
  const { partitions } = node;
  unused = node.projection;
  node.projection = await Projection.start(partitions, (partition) => ({
    partOffsets: 48,
    retirement: { closes: () => closes, labelsOf: (heirs) => inheritedLabels(partitions.ledger, partition, heirs) },
  }));
  for (const books of BOOKS) await open(books, books.zone);
});

async function open({ code, names }: Books, zone?: string): Promise<void> {
  await call('ledgers', { code, scale: 0, default_no_min_balance: true, time_zone: zone });
  await node.client.accounting.setChart(code, {
    accounts: Object.values(TYPES).map((type, i) => ({ pattern: names[i]!, type })),
  });
  await node.client.openAccounts(names.map((name) => ({ name, ledger: code })));
}

afterAll(async () => {
  const retiring = node.projection;
  node.projection = unused;
  await Promise.all([node.close(), retiring.close()]);
});

async function call(path: string, body?: object): Promise<any> {
  const response = await fetch(
    `${node.http.url}/api/v1/${path}`,
    body && { method: 'POST', body: JSON.stringify(body) },
  );
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return response.headers.get('content-type')?.includes('json') ? JSON.parse(text) : text;
}

/** Books a transfer without a date, or with a day or a time in the open months. */
async function book({ zone, names, postings }: Books, month: number): Promise<void> {
  const earliest = startInUtc(Math.max(0, month - 1));
  const day = utcDay(earliest + random.below((startInUtc(month + 1) - earliest) / DAY_MS) * DAY_MS);
  const time = new Date(nearStartOf(Math.max(1, month + random.below(2)))).toISOString();
  const lastDay = utcDay(startInUtc(Math.max(1, month)) - DAY_MS);
  const date = random.pick([undefined, undefined, day, firstOf(month), lastDay, `${lastDay}T23:59:59`, time]);
  const from = random.pick(names);
  const [to, amount] = [random.pick(names.filter((name) => name !== from)), 1 + random.below(999)];
  const transfer = { id: `t${requests++}`, from, to, amount: String(amount), effective_time: date };
  const { timestamp } = await call('transfers', transfer);
  const counted = date && date !== time ? date.slice(0, 10) : dayAt(date ? Date.parse(date) : timestamp / 1_000, zone);
  postings.push({ day: counted, name: from, change: -amount }, { day: counted, name: to, change: amount });
}

/** Half of the transfers are recorded around the end of the month, which is over in both zones afterwards. */
async function bookMonth(month: number): Promise<void> {
  const times = Array.from({ length: REQUESTS }, (_, i) =>
    i % 2 === 0 ? nearStartOf(month + 1) : startInUtc(month) + DAY_MS + random.below(26 * 24) * HOUR_MS,
  );
  const clock = node.partitions.groups[0]!;
  for (const ms of times.sort((a, b) => a - b)) {
    clock['time'] = Math.max(clock['time'], ms * 1_000);
    for (const books of BOOKS) await book(books, month);
  }
}

interface Question {
  readonly code: string;
  readonly name: string;
  readonly from: string;
  readonly to: string;
}

/** The account's balance before and after the month, and its change within it. */
type Figures = Partial<Record<'opening' | 'change' | 'closing', string | number>>;
type Readers = Record<string, (question: Question) => Promise<Figures>>;

const sumOf = (amounts: readonly (string | number)[]): number =>
  amounts.reduce<number>((sum, amount) => sum + Number(amount), 0);
const typeOf = (name: string): string => TYPES[/:(\w+)/.exec(name)![1] as keyof typeof TYPES];
const closingOf = ({ totals }, name: string): string => totals.find(({ type }) => type === typeOf(name)).closing;

const HTTP_READERS: Readers = {
  async statement({ name, from, to }) {
    const options = `group=${random.pick(['transfer', 'transaction'])}&newest_first=${random.chance(0.5)}&subaccounts=${random.chance(0.3)}`;
    const path = `accounts/${name}/statement?from=${from}&to=${to}&${options}&page_size=7`;
    const pages = [await call(path)];
    while (pages.at(-1).next_page_token) pages.push(await call(`${path}&page_token=${pages.at(-1).next_page_token}`));
    const change = sumOf(pages.flatMap(({ entries }) => entries.map((entry) => entry.change)));
    return { opening: pages[0].opening.posted, change, closing: pages.at(-1).closing.posted };
  },
  async csv({ name, from, to }) {
    const text: string = await call(`accounts/${name}/statement?from=${from}&to=${to}&format=csv`);
    const [, opening, ...rows] = text
      .trimEnd()
      .split('\r\n')
      .map((line) => line.split(','));
    return { opening: opening![9]!, change: sumOf(rows.map((cells) => cells[7]!)), closing: rows.at(-1)![9]! };
  },
  async list({ code, name, from, to }) {
    const { transfers } = await call(`transfers?ledger=${code}&from=${from}&to=${to}&page_size=1000`);
    return {
      change: sumOf(transfers.map((row) => Number(row.amount) * (Number(row.to === name) - Number(row.from === name)))),
    };
  },
  balance: async ({ name, to }) => ({ closing: (await call(`accounts/${name}/balance?before=${to}`)).posted }),
  dailyBalances: async ({ name, from, to }) => ({
    closing: (await call(`daily-balances?account=${name}&from=${from}&to=${to}`)).days.at(-1).posted,
  }),
  totals: async ({ code, name, to }) => ({
    closing: (await call(`totals?ledger=${code}&pattern=${name}&before=${to}`)).posted,
  }),
  async sums({ code, name, from, to }) {
    const { rows } = await call(`sums?ledger=${code}&pattern=${name}&sum_by=month&from=${from}&to=${to}`);
    expect(rows.filter(({ values }) => values[0] !== from.slice(0, 7))).toEqual([]);
    return { change: rows[0]?.change ?? 0 };
  },
  async report({ code, name, from, to }) {
    const { rows } = await call(`reports/trial-balance?ledger=${code}&from=${from}&to=${to}`);
    const { opening = 0, debits = 0, credits = 0, closing = 0 } = rows.find((row) => row.name === name) ?? {};
    return { opening, change: Number(credits) - Number(debits), closing };
  },
  async close({ code, name, to }) {
    const { periods } = await call(`ledgers/${code}/periods`);
    return { closing: closingOf(periods[MONTHS.indexOf(to.slice(0, 7)) - 1], name) };
  },
  async journal({ code, name, from, to }) {
    const text: string = await call(`ledgers/${code}/journal?format=hledger&from=${from}&to=${to}`);
    const entries = [...text.matchAll(/^(\d{4}-\d\d)-\d\d t\d+\n((?: {4}.*\n)+)/gm)];
    expect(entries.filter(([, month]) => month !== from.slice(0, 7))).toEqual([]);
    const postings = entries.flatMap(([, , lines]) => lines!.split('\n').map((line) => line.trim().split(/ +/)));
    return { change: -sumOf(postings.filter(([account]) => account === name).map(([, amount]) => amount!)) };
  },
};

async function valueOf(sql: string, ...parameters: string[]): Promise<string> {
  await node.catchUp();
  const { rows } = await node.projection.reads.query(`SELECT coalesce((${sql}), 0)::text AS value`, parameters);
  return rows[0]!['value']!;
}

const OTHER_READERS: Readers = {
  sqlBalance: async ({ name, to }) => ({
    closing: await valueOf(`SELECT posted FROM ledger.balance_before($1, '${to}')`, name),
  }),
  sqlDays: async ({ name, from, to }) => ({
    closing: await valueOf(
      'SELECT posted FROM ledger.daily_balances($1, $2, $3) ORDER BY day DESC LIMIT 1',
      name,
      from,
      to,
    ),
  }),
  async client({ name, from, to }) {
    const { rows, opening } = await node.client.accounting.statement(name, {
      fromTime: from,
      toTime: to,
      pageSize: 1_000,
    });
    const { posted } = await node.client.balance(name, { before: { time: to } });
    return { opening: opening!.posted, change: sumOf(rows.map(({ change }) => change)), closing: posted };
  },
  async command({ name, from, to }) {
    const { stdout, stderr } = await runCommand(
      `--addr ${node.grpc.address} statement ${name} --from ${from} --to ${to} --output json`.split(' '),
    );
    if (stdout === '') throw new Error(stderr);
    const { opening, entries, closing } = JSON.parse(stdout);
    return { opening, change: sumOf(entries.map(({ entry }) => entry.change)), closing };
  },
};

/** @returns the readers that have failed for the reason that is allowed */
async function askForMonth(
  { code, zone, names, postings }: Books,
  month: number,
  reason = /was retired/,
  readers: Readers = { ...HTTP_READERS, ...OTHER_READERS },
): Promise<string[]> {
  const question = { code, name: random.pick(names), from: firstOf(month), to: firstOf(month + 1) };
  const before = (end: string): number =>
    sumOf(postings.filter(({ day, name }) => name === question.name && day < end).map(({ change }) => change));
  const [opening, closing] = [before(question.from), before(question.to)];
  const right = { opening, change: closing - opening, closing };
  const refused: string[] = [];
  for (const [reader, read] of Object.entries(readers)) {
    const figures = await read(question).catch((error: Error): Figures => {
      if (!reason.test(error.message)) throw error;
      refused.push(reader);
      return {};
    });
    const found = Object.fromEntries(Object.entries(figures).map(([figure, amount]) => [figure, Number(amount) || 0]));
    expect({ reader, zone, question, ...right, ...found }).toEqual({ reader, zone, question, ...right });
  }
  return refused;
}

async function closeAndAsk(month: number): Promise<void> {
  for (const books of BOOKS) {
    await call(`ledgers/${books.code}/close`, { before: firstOf(month + 1) });
    expect(await askForMonth(books, month)).toEqual([]);
  }
}

test(`all figures of a month agree (${REPEAT})`, async () => {
  await bookMonth(0);
  for (const month of [1, 2]) {
    await bookMonth(month);
    await closeAndAsk(month - 1);
  }
});

test(`after a retirement, they agree or fail with that reason (${REPEAT})`, async () => {
  const { partitions, projection } = node;
  ({ closes } = await retirableCloses(partitions.ledger, sealedCloses(partitions.ledger, Infinity)));
  await projection.catchUp();
  await until('two months are retired', () =>
    projection.partitions.every(
      ({ projector: { status } }) => status?.retirement?.before === closes.at(-1)!.before && status.retirement.isSwept,
    ),
  );
  await bookMonth(3);
  await closeAndAsk(2);
  for (const books of BOOKS) {
    // Both ends of this month are closes, whose balances are kept.
    const refused = await askForMonth(books, 1);
    expect(refused).toContain('statement');
    for (const reader of ['balance', 'totals', 'report', 'close', 'sqlBalance']) expect(refused).not.toContain(reader);
  }
});

test(`after a change of the zone, all fail if they would divide a day (${REPEAT})`, async () => {
  const books = booksIn(['LATER', WEST]);
  const { close: _, ...readers } = { ...HTTP_READERS, ...OTHER_READERS };
  await open(books);
  // Each account has a transfer on the first day after the month.
  for (const [from, to] of [books.names.slice(0, 2), books.names.slice(2)] as [string, string][]) {
    await call('transfers', { id: `t${requests++}`, from, to, amount: '1', effective_time: firstOf(4) });
  }
  await node.client.accounting.setTimeZone(books.code, books.zone);
  expect(await askForMonth(books, 3, /divided_day/, readers)).toEqual(Object.keys(readers));
});
