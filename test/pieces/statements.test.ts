/**
 * Statements, lists, reports and seals agree with sums of the transfers, wherever their pages and spans end. The same
 * rows are back-dated, captured in parts, refunded, relabelled and closed.
 */
import '../support/small-pieces';
import { transferPages } from '../../src/books/jobs/history-pages';
import { type ListTransfersOptions, type StatementOptions, type StatementRow } from '../../src/client';
import { rootFromPath } from '../../src/proof/merkle-tree';
import { balanceLeaf, compareNames, SealTree } from '../../src/proof/period-seal';
import { fullAccess } from '../../src/security/access';
import { ledger } from '../cli/ledger/run-command';
import { contextOf } from '../support/service-calls';
import { nameIn, ProjectedNode } from './projected-node';

const DAYS = 9;
const CLOSED_DAYS = 6;
const [SHOP, FEES] = [nameIn(0, 'shop'), nameIn(1, 'fees')];
/** Runs of names in one partition make the pages of the two partitions end at different names. */
const BUYERS = [0, 0, 0, 0, 1, 1, 1, 0, 1, 1, 1, 1].map((partition, i) => nameIn(partition, `buyers:${10 + i}`));
const IDLE = [0, 0, 0, 1, 1].map((partition, i) => nameIn(partition, `buyers:12-idle-${i}`));

/** A movement of money, as the test has requested it. */
interface Posting {
  readonly id: string;
  readonly request: string;
  readonly from: string;
  readonly to: string;
  readonly amount: number;
  readonly day: number;
  isChecked?: boolean;
}

let node: ProjectedNode;
const postings: Posting[] = [];

const dateOf = (day: number): Date => new Date(Date.UTC(2024, 2, 1 + day));
const sumOf = (amounts: readonly number[]): number => amounts.reduce((sum, amount) => sum + amount, 0);
const changeOf = (name: string, { from, to, amount }: Posting): number =>
  to === name ? amount : from === name ? -amount : 0;
const balanceBefore = (name: string, day: number): number =>
  sumOf(postings.filter((posting) => posting.day < day).map((posting) => changeOf(name, posting)));

/** An order is a transaction of three legs, a hold that is captured in part, and a refund on the next day. */
async function order(number: number, buyer: string): Promise<void> {
  const { client } = node;
  // The days are not in the order of the log, and several orders share one.
  const day = (number * 5) % (DAYS - 1);
  const posting = (id: string, from: string, to: string, amount: number, request = id): Posting => ({
    id: `${id} ${number}`,
    request: `${request} ${number}`,
    from,
    to,
    amount,
    day,
  });
  const inputOf = ({ id, amount, day }: Posting) => ({ id, amount: String(amount), effectiveTime: dateOf(day) });
  const paymentOf = (leg: Posting) => ({ ...inputOf(leg), debitAccount: leg.from, creditAccount: leg.to });
  const legs = [
    posting('price', buyer, SHOP, 100 + number, 'order'),
    posting('fee', SHOP, FEES, 3, 'order'),
    posting('tip', buyer, SHOP, 10, 'order'),
  ];
  const [capture, refund] = [
    posting('capture', buyer, SHOP, 20),
    { ...posting('refund', SHOP, buyer, 7), day: day + 1 },
  ];
  const outcomes = [
    await client.transaction({ id: `order ${number}`, transfers: legs.map(paymentOf) }),
    await client.hold({ ...paymentOf(capture), id: `hold ${number}`, amount: '50' }),
    await client.post(`hold ${number}`, inputOf(capture)),
    await client.reverse(legs[0]!.id, inputOf(refund)),
  ];
  expect(outcomes.map(({ result }) => result)).toEqual(['ok', 'ok', 'ok', 'ok']);
  postings.push(...legs, capture, refund);
}

beforeAll(async () => {
  node = await ProjectedNode.start();
  const { client } = node;
  await client.createLedgers([{ code: 'L', scale: 0, defaultMinBalance: null }]);
  await client.openAccounts([SHOP, FEES, ...BUYERS, ...IDLE].map((name) => ({ name, ledger: 'L' })));
  for (const [number, buyer] of BUYERS.entries()) await order(number, buyer);
  await client.accounting.closePeriod('L', dateOf(CLOSED_DAYS), { accept: ['uncovered_accounts'] });
  const checked = postings.filter(({ id }) => /^tip (0|5|11)$/.test(id));
  for (const posting of checked) {
    await client.labelTransfer(posting.id, { checked: 'yes' });
    posting.isChecked = true;
  }
});

afterAll(() => node?.close());

async function statementOf(options: StatementOptions): Promise<{ rows: StatementRow[]; ends: unknown[] }> {
  const rows: StatementRow[] = [];
  for (let pageToken = '', first; ;) {
    const page = await node.client.accounting.statement(SHOP, { ...options, pageToken });
    first ??= page;
    rows.push(...page.rows);
    pageToken = page.nextPageToken;
    if (pageToken === '') return { rows, ends: [first.opening?.posted, (page.closing ?? first.closing)?.posted] };
  }
}

/** Returns the id, the change and the balance of each row that moves money. */
function expectedRows(by: string, group: string): [string, number, number][] {
  const ordered = by === 'effective' ? postings.toSorted((a, b) => a.day - b.day) : postings;
  const rows: [string, number, number][] = [];
  for (const posting of ordered) {
    const [id, change] = [group === 'transaction' ? posting.request : posting.id, changeOf(SHOP, posting)];
    const balance = (rows.at(-1)?.[2] ?? 0) + change;
    rows.push([id, change + (rows.at(-1)?.[0] === id ? rows.pop()![1] : 0), balance]);
  }
  return rows;
}

test('sums by label and day are the same if the accounts are too many to look each one up', async () => {
  const options = { sumBy: ['checked', 'day'], from: dateOf(1), to: dateOf(DAYS - 1) };
  const pattern = BUYERS[0]!.split(':').fill('*').join(':');
  const { rows } = await node.client.accounting.sums('L', pattern, options);
  const own = postings.filter(
    ({ from, to, day }) => day >= 1 && day < DAYS - 1 && [from, to].some((name) => BUYERS.includes(name)),
  );
  const groups = Map.groupBy(own, ({ isChecked, day }) =>
    [isChecked && day >= CLOSED_DAYS ? 'yes' : '', dateOf(day).toISOString().slice(0, 10)].join(),
  );
  const changeOfBuyers = (posting: Posting) => sumOf(BUYERS.map((name) => changeOf(name, posting)));
  expect(new Map(rows.map(({ values, count, change }) => [values.join(), [count, Number(change)]]))).toEqual(
    new Map([...groups].map(([key, group]) => [key, [group.length, sumOf(group.map(changeOfBuyers))]])),
  );
});

describe.each(['posting', 'effective'] as const)('by %s time', (by) => {
  test.each([
    ['transfer', false, 5],
    ['transfer', true, 7],
    ['transaction', false, 3],
    ['transaction', true, 100],
  ] as const)(
    'a statement has each %s once with its balance (newest first: %s, pages of %i)',
    async (group, newestFirst, pageSize) => {
      const { rows } = await statementOf({ by, group, newestFirst, pageSize });
      const moved = (newestFirst ? rows.toReversed() : rows).filter(({ change }) => change !== '0');
      expect(moved.map(({ id, change, balance }) => [id, Number(change), Number(balance)])).toEqual(
        expectedRows(by, group),
      );
      expect(rows.length - moved.length).toBe(BUYERS.length);
    },
  );

  test.each<[string, ListTransfersOptions, (posting: Posting) => boolean]>([
    ['a label', { labels: { checked: 'yes' } }, ({ isChecked }) => isChecked === true],
    ['an amount', { minAmount: '110' }, ({ amount }) => amount >= 110],
    ['a kind', { kinds: ['reversal'] }, ({ id }) => id.startsWith('refund')],
    ['an account and an amount', { account: SHOP, minAmount: '111' }, ({ amount }) => amount >= 111],
  ])('a list by %s reaches the last transfer', async (_, filter, isWanted) => {
    const ids: string[] = [];
    for await (const { id } of node.client.iterateTransfers({ ...filter, by, pageSize: 2 })) ids.push(id);
    expect(ids.sort()).toEqual(
      postings
        .filter(isWanted)
        .map(({ id }) => id)
        .sort(),
    );
  });
});

test('a grouped statement finds a label that only the last leg of a transaction has', async () => {
  const { rows } = await statementOf({ group: 'transaction', labels: { checked: 'yes' }, pageSize: 2 });
  expect(rows.map(({ id, change }) => [id, Number(change)])).toEqual([0, 5, 11].map((n) => [`order ${n}`, 107 + n]));
});

test('a statement across the close leads from its opening to its closing balance', async () => {
  const [from, to] = [CLOSED_DAYS - 2, CLOSED_DAYS + 2];
  const { rows, ends } = await statementOf({
    by: 'effective',
    fromTime: dateOf(from),
    toTime: dateOf(to),
    pageSize: 4,
  });
  const [opening, closing] = [balanceBefore(SHOP, from), balanceBefore(SHOP, to)];
  expect([ends, sumOf(rows.map(({ change }) => Number(change)))]).toEqual([
    [`${opening}`, `${closing}`],
    closing - opening,
  ]);
});

test('the pages of a CSV statement together are the whole one', async () => {
  const url = `${node.http.url}/api/v1/accounts/${SHOP}/statement?format=csv`;
  let text = '';
  for (let token: string | null = ''; token !== null;) {
    const response: Response = await fetch(`${url}&page_size=24${token && `&page_token=${encodeURIComponent(token)}`}`);
    text += await response.text();
    token = response.headers.get('ledger-next-page-token');
  }
  expect(text).toBe(await (await fetch(url)).text());
  expect(text).toContain(`closing,,,,,${balanceBefore(SHOP, DAYS)},`);
});

test.each([[['statement', SHOP]], [['statement', SHOP, '--group', 'transaction']], [['transfers']]])(
  'the command %j prints every page',
  async (words) => {
    const { stdout } = await ledger(['--addr', node.grpc.address, '--timeout=240s', '--output', 'csv', ...words]);
    const requests = postings.map(({ id, request }) => (words.includes('--group') ? request : id));
    expect(stdout.match(/(?<=Z,)(price|fee|tip|capture|refund|order) \d+/g)).toEqual([...new Set(requests)]);
  },
);

test('journals and reconciliations read every page of transfers', async () => {
  const context = {
    ...contextOf(240_000, fullAccess()),
    receivedAt: performance.now(),
    signal: new AbortController().signal,
  };
  const ids: string[] = [];
  for await (const page of transferPages(
    node.partitions.ledger,
    { ledger: 'L', pageSize: 16 },
    { level: 'LINEARIZABLE' },
    context,
  ))
    ids.push(...page.map(({ id }) => id).filter((id) => !id.startsWith('hold')));
  expect(ids.sort()).toEqual(postings.map(({ id }) => id).sort());
});

test('daily balances continue across their pages and reads', async () => {
  const closings: number[] = [];
  const range = { from: '2024-03-01', to: '2024-03-10', by: 'effective', pageSize: 5 } as const;
  let pageToken = '';
  do {
    const page = await node.client.accounting.dailyBalances(SHOP, { ...range, pageToken });
    closings.push(...page.days.map(({ posted }) => Number(posted)));
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  expect(closings).toEqual(Array.from({ length: DAYS }, (_, day) => balanceBefore(SHOP, day + 1)));
});

test.each([3, CLOSED_DAYS, DAYS])('a report up to day %i adds up all spans', async (day) => {
  const closingsAt = async (depth: number) => {
    const { rows } = await node.client.accounting.trialBalance('L', { to: dateOf(day), by: 'effective', depth });
    return Object.fromEntries(
      rows.filter(({ closing }) => closing !== '0').map(({ name, closing }) => [name, Number(closing)]),
    );
  };
  const balancesOf = (names: readonly string[]) =>
    Object.fromEntries(names.map((name) => [name, balanceBefore(name, day)]).filter(([, balance]) => balance !== 0));
  expect(await closingsAt(0)).toEqual(balancesOf([SHOP, FEES, ...BUYERS]));
  const buyers = sumOf(BUYERS.map((name) => balanceBefore(name, day)));
  expect(await closingsAt(1)).toEqual({ ...balancesOf([SHOP, FEES]), buyers });
});

test('a list of accounts reaches the last one', async () => {
  const names: string[] = [];
  for await (const { account } of node.client.iterateAccounts({ prefix: 'buyers:', pageSize: 5 }))
    names.push(account.name);
  expect(names.sort()).toEqual([...BUYERS, ...IDLE].sort());
});

describe('the seal', () => {
  const sealedNames = (): string[] =>
    [...new Set(postings.filter(({ day }) => day < CLOSED_DAYS).flatMap(({ from, to }) => [from, to]))].sort(
      compareNames,
    );

  test('has the closing balance of every account with a posting', () => {
    const [period] = node.partitions.ledger.reader.books('L').periods;
    const tree = new SealTree(period!);
    for (const name of sealedNames()) tree.add(name, BigInt(balanceBefore(name, CLOSED_DAYS)));
    expect(period!.seal).toEqual(tree.seal);
  });

  test('proves the balance of each account, in every block', async () => {
    for (const name of sealedNames()) {
      const { balance, salt, index, path, seal } = await node.client.accounting.balanceProof(name);
      const root = rootFromPath(balanceLeaf(salt, name, BigInt(balance)), index, seal.accounts, path);
      expect([Number(balance), root]).toEqual([balanceBefore(name, CLOSED_DAYS), seal.root]);
    }
  });
});
