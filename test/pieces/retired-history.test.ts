/**
 * Two databases follow one random ledger of two partitions, and one of them retires each closed period. Every read of the
 * HTTP API and of SQL then gets the same answer from both, or the error for retired history.
 */
import '../support/small-pieces';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkHistory } from '../../src/audit/history/history-check';
import { expiryRecords } from '../../src/group/hold-expiry';
import { inheritedLabels } from '../../src/node/history-retention';
import { Deadline } from '../../src/platform/deadline';
import { horizonText } from '../../src/projection/retirement/horizon';
import { type RetiredClose } from '../../src/projection/retirement/retirer';
import { retirableCloses, sealedCloses } from '../../src/service/accounting/retirable-closes';
import { ledger as runCommand } from '../cli/ledger/run-command';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { until } from '../support/until';
import { nameIn, ProjectedNode, Projection } from './projected-node';

const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `LEDGER_TEST_SEED=${SEED} npm test -- test/pieces/retired-history.test.ts`;
const [PERIODS, REQUESTS, READS] = [testSize(2, 5), testSize(45, 90), testSize(20, 200)];
const HOUR = 3_600_000_000;
const START = Date.UTC(2024, 0, 1) * 1_000;
const random = new SeededRandom(SEED);

type Body = Record<string, unknown>;

let node: ProjectedNode;
let whole: Projection;
let retiring: Projection;
let closes: readonly RetiredClose[] = [];
const names = [0, 1, 0, 1, 0, 1].map((partition, i) => nameIn(partition, `${i < 2 ? 'bank' : 'users'}:${i}`));
/** It has transfers only in the first period. */
const IDLE = nameIn(0, 'users:idle');
/** Their parents get new subaccounts later. The first is in one partition, and the second has no retired rows. */
const [LOCAL, UNUSED] = [nameIn(0, 'local:old'), nameIn(0, 'unused:old')];
const [payments, holds, orders]: [string[], string[], string[]] = [['first'], ['open'], []];
let requests = 0;

const now = (): number => node.partitions.groups[0]!['time'];
const horizon = (): number => closes.at(-1)?.before ?? 0;
const dateOf = (micros: number): Date => new Date(Math.floor(micros / 1_000));

async function letTimePass(micros: number): Promise<void> {
  node.partitions.groups[0]!['time'] += micros;
  for (const group of node.partitions.groups) {
    const records = expiryRecords(group.reader, now());
    if (records)
      await group.submit({ type: 1, kind: 'records', subject: '', ...records }, new Deadline(performance, 60_000));
  }
}

function someTransfer(id: string) {
  const effectiveTime = random.chance(0.3) ? dateOf(now() + (random.below(90) - 50) * HOUR * 0.7) : undefined;
  const labels = random.chance(0.6) ? { tag: `t${random.below(3)}` } : {};
  const debitAccount = random.pick(names);
  const creditAccount = random.pick(names.filter((name) => name !== debitAccount));
  return {
    id,
    debitAccount,
    creditAccount,
    amount: String(10 + random.below(90)),
    labels,
    ...(effectiveTime && { effectiveTime }),
  };
}

/** Follow-ups pick a target of any age, and many are refused. */
async function request(): Promise<void> {
  const { client } = node;
  const id = `r${requests++}`;
  const noted = (list: string[], own = id): string => list[list.push(own) - 1]!;
  const part = { id, ...(random.chance(0.6) && { amount: '3' }) };
  const hold = () => ({
    ...someTransfer(noted(holds)),
    ...(random.chance(0.5) && { timeoutMs: random.below(60) * 3_600_000 + 1 }),
  });
  await random
    .pick([
      () => client.transfer(someTransfer(noted(payments))),
      () => client.transfer(someTransfer(noted(payments))),
      () =>
        client.transaction({
          id: noted(orders),
          transfers: [0, 1, 2].map((i) => someTransfer(noted(payments, `${id}-${i}`))),
        }),
      () => client.hold(hold()),
      () => client.hold(hold()),
      () => client.post(random.pick(holds), { ...part, ...(part.amount && { keepRest: random.chance(0.5) }) }),
      () => client.post(random.pick(holds), { id, force: true }),
      () => client.void(random.pick(holds), part),
      () => client.adjust(random.pick(holds), { id, amount: '70' }),
      () => client.reverse(random.pick(payments), part),
      () => client.reverse(random.pick(payments), part),
      () => client.reverseTransaction(random.pick(orders.length > 0 ? orders : ['none']), { id }),
      () => client.labelTransfer(random.pick(payments), { tag: `t${random.below(3)}`, seen: id }),
      () => client.openAccounts([{ name: noted(names, nameIn(random.below(2), `users:${id}`)), ledger: 'L' }]),
    ] as (() => Promise<unknown>)[])()
    .catch((error: { code?: string }) => {
      if (error.code !== 'NOT_FOUND' && error.code !== 'FAILED_PRECONDITION') throw error;
    });
  await letTimePass(random.below(3) * random.below(HOUR));
}

async function closeAndRetire(): Promise<void> {
  const { ledger } = node.partitions;
  // The sealing reads the database from which the earlier periods are gone.
  node.projection = retiring;
  await node.client.accounting.closePeriod('L', dateOf(now() - random.below(6 * HOUR)), {
    accept: ['uncovered_accounts'],
  });
  ({ closes } = await retirableCloses(ledger, sealedCloses(ledger, Infinity)));
  await retiring.catchUp();
  const statuses = () => retiring.partitions.map(({ projector }) => projector.status);
  const isDone = () =>
    statuses().every((status) => status?.retirement?.before === horizon() && status.retirement.isSwept);
  await until('the period is retired', isDone, () => JSON.stringify(statuses()));
}

beforeAll(async () => {
  node = await ProjectedNode.start(START);
  whole = node.projection;
  const { client, partitions } = node;
  retiring = await Projection.start(partitions, (partition) => ({
    partOffsets: 48,
    retirement: { closes: () => closes, labelsOf: (heirs) => inheritedLabels(partitions.ledger, partition, heirs) },
  }));
  await client.createLedgers(['L', 'UNUSED'].map((code) => ({ code, scale: 0, defaultMinBalance: null })));
  await client.openAccounts([...names, IDLE, LOCAL, UNUSED].map((name) => ({ name, ledger: 'L' })));
  const toIdle = { debitAccount: names[0]!, creditAccount: IDLE, amount: '100', labels: { tag: 't0' } };
  await client.transfer({ ...toIdle, id: 'idle' });
  await client.transfer({ ...toIdle, id: 'first', creditAccount: names[2]! });
  for (const id of ['local-1', 'local-2']) await client.transfer({ ...toIdle, id, creditAccount: LOCAL });
  await client.hold({ ...toIdle, id: 'open', creditAccount: names[3]! });
});

afterAll(async () => {
  node.projection = whole;
  await Promise.all([node.close(), retiring.close()]);
});

/** Returns the bodies of all pages, the last of which may be the error. */
async function pagesOf(projection: Projection, path: string): Promise<Body[]> {
  node.projection = projection;
  const pages: Body[] = [];
  for (let token = ''; pages.length < 500;) {
    const response = await fetch(`${node.http.url}/api/v1/${path}${token && `&page_token=${token}`}`);
    const body = (await response.json()) as Body;
    pages.push(body);
    token = (body['next_page_token'] as string | null | undefined) ?? '';
    if (token === '') break;
  }
  return pages;
}

const rowsOf = (pages: readonly Body[]): Body[] =>
  pages.flatMap((page) => (page['entries'] ?? page['transfers'] ?? []) as Body[]);
const withoutRows = ({
  entries: _e,
  transfers: _t,
  next_page_token: _n,
  token: _k,
  offset: _o,
  seal: _s,
  retired_before: _r,
  ...rest
}: Body = {}): Body => rest;
const isRetired = (body: Body | undefined): boolean => body?.['code'] === 'history_retired';

/** @returns whether the database with retired history has answered in full */
async function compare(path: string, mustAnswer: boolean): Promise<boolean> {
  const [expected, actual] = [await pagesOf(whole, path), await pagesOf(retiring, path)];
  expect({ path, error: expected.at(-1)?.['message'] }).toEqual({ path, error: undefined });
  const isRefused = isRetired(actual.at(-1));
  expect({ path, isRefused: isRefused && mustAnswer }).toEqual({ path, isRefused: false });
  if (isRefused && actual.length === 1) return false;
  const rows = rowsOf(expected).slice(0, isRefused ? rowsOf(actual).length : undefined);
  const figures = withoutRows(expected[0]);
  if (isRefused && figures['opening']) {
    const by = /[?&](by=|to=)/.test(path) ? '' : '&by=posting';
    figures['opening'] = (await pagesOf(whole, `${path}${by}&from=${horizonText(horizon())}`))[0]!['opening'];
  }
  expect({ path, rows: rowsOf(actual), ...withoutRows(actual[0]) }).toEqual({ path, rows, ...figures });
  return !isRefused;
}

function someTime(): number {
  const atClose = random.pick(closes).before + random.pick([0, 0, 0, -1, 1]);
  const later = horizon() + random.below(now() - horizon() + 20 * HOUR);
  return random.pick([atClose, horizon(), later, later, START + HOUR + random.below(now() - START)]);
}

/** Returns a path, and whether it needs no retired history. */
function someRead(): [string, boolean] {
  const [from, to] = [someTime(), someTime()].sort((a, b) => a - b) as [number, number];
  const isClose = (time: number): boolean => time >= horizon() || closes.some(({ before }) => before === time);
  const [by, name] = [`by=${random.pick(['posting', 'effective'])}`, random.pick([...names, IDLE])];
  const hasStart = random.chance(0.7);
  const range = `${by}${hasStart ? `&from=${horizonText(from)}` : ''}${random.chance(0.5) ? `&to=${horizonText(to)}` : ''}`;
  const list = `${range}&newest_first=${random.chance(0.5)}&page_size=${random.pick([7, 100])}`;
  const filter = random.pick([
    '',
    'result=any',
    'label=tag=t1',
    'min_amount=50',
    'kind=post&kind=expiry',
    `account=${name}&result=any`,
  ]);
  const [isKept, group] = [hasStart && from >= horizon(), `group=${random.pick(['transfer', 'transaction'])}`];
  const days = `from=${horizonText(from).slice(0, 10)}&to=${horizonText(to + 24 * HOUR).slice(0, 10)}`;
  return random.pick<[string, boolean]>([
    [`transfers?${list}&${filter}`, isKept],
    [`accounts/${name}/statement?${list}&${group}`, isKept],
    [`accounts/users/statement?${list}&${group}&subaccounts=true&ledger=L`, isKept],
    [`accounts/${random.pick([names[0], names[3], IDLE])}/balance?${by}&at=${horizonText(to)}`, to >= horizon()],
    [`totals?ledger=L&pattern=users:*&${by}&at=${horizonText(to - 1)}`, isClose(to)],
    [`reports/trial-balance?ledger=L&${range}&depth=${random.below(2)}`, (!hasStart || isClose(from)) && isClose(to)],
    [`daily-balances?account=${name}&${by}&${days}`, from - 24 * HOUR >= horizon()],
    [`ledgers/L/activity?from=${horizonText(from)}`, from >= horizon()],
    [`sums?ledger=L&pattern=users:*&sum_by=tag,day&${range}`, isKept],
  ]);
}

type Subject = readonly [account: string, hasSubaccounts: boolean, isNew: boolean];

/** Opens accounts below old parents and below a new one, and returns the subjects of lists. */
async function openAfterRetirement(period: number): Promise<Subject[]> {
  const late = `late${period}`;
  const opened = [
    ...['users', late, 'unused'].flatMap((parent) => [0, 1].map((at) => nameIn(at, `${parent}:new${period}`))),
    nameIn(0, `local:new${period}`),
  ];
  await node.client.openAccounts(opened.map((name) => ({ name, ledger: 'L' })));
  for (const [i, creditAccount] of opened.entries())
    await node.client.transfer({ ...someTransfer(`new${period}-${i}`), debitAccount: names[i % 2]!, creditAccount });
  const oldParents = ['bank', 'users', 'local', 'unused', ...(period > 1 ? [`late${period - 1}`] : [])];
  return [
    [names[2]!, false, false],
    [opened[0]!, false, true],
    [late, true, true],
    ...oldParents.map((parent): Subject => [parent, true, false]),
  ];
}

/** Random reads rarely combine these choices, and each combination decides anew whether rows are missing. */
async function compareListsOf(account: string, hasSubaccounts: boolean, isNew: boolean): Promise<void> {
  const tree = hasSubaccounts ? '&subaccounts=true&ledger=L' : '';
  const statements = ['transfer', 'transaction'].map((group) => `accounts/${account}/statement?group=${group}`);
  const lists = [`transfers?account=${account}`, ...statements].flatMap((path) =>
    ['posting', 'effective'].map((by) => `${path}${tree}&by=${by}`),
  );
  for (const start of [undefined, START, horizon()]) {
    const from = start ? `&from=${horizonText(start)}` : '';
    const mustAnswer = start === horizon() || (isNew && !start);
    for (const isNewestFirst of [false, true])
      await compare(`${random.pick(lists)}${from}&newest_first=${isNewestFirst}`, mustAnswer);
    if (isNew || mustAnswer) continue;
    // Retired rows may stay in the database for a while, so even a first page that would be right must be refused.
    for (const list of lists) {
      const [first] = await pagesOf(retiring, `${list}${from}`);
      expect({ list, from, code: first?.['code'] }).toEqual({ list, from, code: 'history_retired' });
    }
  }
}

async function compareSql(sql: string, mustAnswer: boolean): Promise<void> {
  const { rows } = await whole.reads.query(sql);
  const answer = await retiring.reads.query(sql).then(
    (result) => result.rows,
    (error: { code?: string }) => (error.code === 'LN002' && !mustAnswer ? rows : error),
  );
  expect({ sql, answer }).toEqual({ sql, answer: rows });
}

async function compareAllSql(): Promise<void> {
  for (const time of [someTime(), someTime(), someTime(), ...closes.map(({ before }) => before)]) {
    const moment = `'${horizonText(time)}'`;
    const isClose = time >= horizon() || closes.some(({ before }) => before === time);
    for (const call of [
      'balance_before',
      'posting_balance_before',
      'balance_at',
      'posting_balance_at',
      'effective_balance',
    ])
      await compareSql(
        `SELECT name, b::text FROM ledger.accounts, ledger.${call}(name, ${moment}) b ORDER BY 1`,
        isClose,
      );
    await compareSql(`SELECT ledger.offset_at(${moment}, 1)`, isClose);
  }
  const offset = random.below(node.partitions.groups[0]!.reader.nextOffset);
  await compareSql(
    `SELECT name, b.* FROM ledger_0.accounts, ledger.balance_at_offset(handle, ${offset}) b ORDER BY 1`,
    false,
  );
  for (const view of ['transfer_history', 'account_statement', 'events', 'sagas']) {
    const isKept = `${view === 'sagas' ? 'began_at' : 'time'} >= '${horizonText(horizon())}'`;
    await compareSql(`SELECT v::text FROM ledger.kept_${view} v WHERE ${isKept} ORDER BY 1`, true);
    await expect(retiring.reads.query(`SELECT count(*) FROM ledger.${view}`)).rejects.toMatchObject({ code: 'LN002' });
  }
  await compareSql(
    `SELECT * FROM ledger.kept_transfer_history WHERE kind = 'pending' AND hold_status = 'pending' ORDER BY id`,
    true,
  );
}

test.each(Array.from({ length: PERIODS }, (_, i) => i + 1))(
  `reads agree after period %i is retired (${REPEAT})`,
  async (period) => {
    for (let i = 0; i < REQUESTS; i++) await request();
    await closeAndRetire();
    const subjects = await openAfterRetirement(period);
    for (let i = 0; i < REQUESTS / 3; i++) await request();
    await Promise.all([whole.catchUp(), retiring.catchUp()]);
    const answers: boolean[] = [];
    for (let i = 0; i < READS; i++) answers.push(await compare(...someRead()));
    expect(new Set(answers).size).toBe(2);
    for (const subject of subjects) await compareListsOf(...subject);
    await compareAllSql();
    node.projection = retiring;
    for (const partition of [0, 1]) expect(await checkHistory(node.context, partition)).toEqual([]);
    expect(
      retiring.partitions
        .flatMap(({ projector }) => projector.said)
        .filter((why) => why !== '' && !why.includes('opened')),
    ).toEqual([]);
  },
);

test('most of the retired rows are gone, and verify accepts the rest', async () => {
  for (const table of ['transfers', 'holds', 'batches', 'dated_totals', 'group_totals']) {
    const count = async ({ reads }: Projection): Promise<number> =>
      (await reads.query(`SELECT FROM ledger_0.${table}`)).affected;
    expect([table, (await count(retiring)) < (await count(whole))]).toEqual([table, true]);
  }
  node.projection = retiring;
  expect(await node.verify()).toEqual([]);
});

test('every retired period still has its proofs, and an idle account its balance', async () => {
  for (const { before } of closes) await compare(`accounts/${IDLE}/balance/proof?close=${horizonText(before)}`, true);
  const [page, error] = await pagesOf(retiring, `accounts/${IDLE}/statement?newest_first=true`);
  expect(page).toMatchObject({ entries: [], opening: { posted: '100' }, closing: { posted: '100' } });
  expect(page).toMatchObject({ retired_before: horizon() });
  expect(error).toMatchObject({ code: 'history_retired', message: expect.stringContaining(horizonText(horizon())) });
  const [, title, file] = /See "(.*)" in (docs\/\S+\.md)/.exec(String(error?.['message'])) ?? [];
  expect(readFileSync(join(__dirname, '../..', file!), 'utf8')).toContain(`# ${title}\n`);
});

test.each(['', '&group=transaction', '&by=effective', '&label=tag=t1', '&subaccounts=true'])(
  'a whole statement with the newest first%s begins at the horizon, and says so',
  async (options) => {
    const [path, start] = [
      `${node.http.url}/api/v1/accounts/${names[0]}/statement?newest_first=true&format=csv`,
      horizonText(horizon()),
    ];
    const by = options.includes('by=') ? '' : '&by=posting';
    node.projection = whole;
    const expected = (await (await fetch(`${path}${options}${by}&from=${start}`)).text()).trimEnd().split('\r\n');
    const opening = options.includes('label') ? ',,,,opening,,,,,,,' : expected.pop()!;
    node.projection = retiring;
    const lines = (await (await fetch(`${path}${options}`)).text()).trimEnd().split('\r\n');
    expect(lines).toEqual([...expected, opening.replace(',,,,opening', `,${start},${start},,opening`)]);
  },
);

test.each(['transfer', 'transaction'])('the command prints the kept rows of each %s, newest first', async (group) => {
  const statement = async (projection: Projection, ...flags: string[]) => {
    node.projection = projection;
    const words = ['statement', names[0]!, '--newest-first', '--group', group, '--output', 'json', ...flags];
    const { stdout, stderr } = await runCommand(['--addr', node.grpc.address, ...words]);
    const { opening, closing, entries, retiredBefore } = JSON.parse(stdout);
    return { figures: { opening, closing, entries }, retiredBefore, stderr };
  };
  const { figures } = await statement(whole, '--from', horizonText(horizon()), '--by', 'posting');
  expect(figures.entries).not.toEqual([]);
  expect(await statement(retiring)).toEqual({
    figures,
    retiredBefore: horizon(),
    stderr: expect.stringContaining('was retired'),
  });
});

test('the index of events lists all kept records, also a new label of a retired transfer', async () => {
  await node.client.labelTransfer('first', { seen: 'late' });
  await Promise.all([whole.catchUp(), retiring.catchUp()]);
  const query = { kind: 'eventRecords', names: [names[0]!], paths: [], maxRows: 20_000 } as const;
  const indexIn = ({ partitions }: Projection) =>
    partitions[0]!.history.execute(query, { index: 0, offset: -1 }, 60_000);
  const [expected, actual] = [await indexIn(whole), await indexIn(retiring)];
  expect(actual.from).toBeGreaterThan(0);
  expect(actual.offsets).toEqual(expect.arrayContaining(expected.offsets.filter((offset) => offset >= actual.from)));
});

test('a search finds what is kept, and says so if it may have missed a match', async () => {
  await node.client.transfer({ ...someTransfer('newest'), effectiveTime: dateOf(now()) });
  await compare('search?q=newest', true);
  expect(await pagesOf(retiring, 'search?q=newest')).toMatchObject([{ retired_before: horizon() }]);
  for (const text of ['first', 'too-long-for-an-id'.repeat(4)])
    expect(await compare(`search?q=${text}`, false)).toBe(false);
});

test('the audit still finds a wrong total among the kept rows', async () => {
  const change = (sign: string) =>
    retiring.reads.script(`UPDATE ledger_0.transfers SET payee_credits = payee_credits ${sign} 1 WHERE id = 'idle'`);
  await change('+');
  node.projection = retiring;
  expect(await checkHistory(node.context, 0, 'L')).toMatchObject([{ message: expect.stringContaining(IDLE) }]);
  await change('-');
});

test('a ledger with postings that is not sealed holds back the others', async () => {
  const { client, partitions } = node;
  await client.createLedgers([{ code: 'M', scale: 0, defaultMinBalance: null, autoOpen: true }]);
  await client.transfer({ id: 'other', debitAccount: 'm:a', creditAccount: 'm:b', amount: '1', ledger: 'M' });
  await letTimePass(HOUR);
  await client.accounting.closePeriod('L', dateOf(now()), { accept: ['uncovered_accounts'] });
  const { ledger } = partitions;
  expect(await retirableCloses(ledger, sealedCloses(ledger, Infinity))).toEqual({
    closes: [],
    obstacle: expect.stringContaining('the ledger M has no sealed close'),
  });
});
