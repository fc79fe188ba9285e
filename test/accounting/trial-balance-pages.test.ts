/** An export in tiny pages equals the report of the moment at which it began, whatever is paid between its pages. */
import { parse } from 'csv-parse/sync';
import { exportTrialBalance } from '../../src/books/trial-balance/export-trial-balance';
import { inheritedLabels } from '../../src/node/history-retention';
import { type RetiredClose } from '../../src/projection/retirement/retirer';
import { fullAccess } from '../../src/security/access';
import { type Conversion } from '../../src/service/accounting/conversion';
import { readConvertedReport } from '../../src/service/accounting/converted-reports';
import { readReport, type ReportRequest } from '../../src/service/accounting/reports';
import { retirableCloses, sealedCloses } from '../../src/service/accounting/retirable-closes';
import { unescapeFormula } from '../../src/text/spreadsheet-text';
import { ProjectedNode, Projection } from '../pieces/projected-node';
import { SeededRandom } from '../support/seeded-random';
import { contextOf } from '../support/service-calls';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { until } from '../support/until';

const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `LEDGER_TEST_SEED=${SEED} npm test -- test/accounting/trial-balance-pages.test.ts`;
const random = new SeededRandom(SEED);
const DAY = 86_400_000_000;
const START = Date.UTC(2024, 10, 1) * 1_000;
const CLOSE = Date.UTC(2025, 0, 10) * 1_000;
const CONSISTENCY = { level: 'LINEARIZABLE' } as const;
const IN_EUR: Conversion = { base: 'EUR', rates: [{ ledger: 'JPY', rate: '0.006137' }], ledgers: [] };
/** In the order of bytes, the accounts of the groups `s`, `s:1` and `s:10` lie between each other. */
const NAMES = {
  EUR: [
    's',
    's-x',
    's:1',
    's:10',
    's:10:a',
    's:1:a',
    's:1:b',
    's:2:a',
    'fee:a',
    'rent',
    '=1+1',
    'retained earnings',
    'zß',
  ],
  JPY: ['s:1:y', 's:11', 'fee:y', 'fee:z', 'till', '😀', '\uff21'],
};
const TYPES = { 's:*:a': 'liability', 's:*': 'asset', 'fee:*': 'income', rent: 'expense' } as const;

let node: ProjectedNode;
let opened = 0;

const now = (): number => node.partitions.groups[0]!['time'];
const contextOfCall = () => ({ ...contextOf(240_000, fullAccess()), signal: new AbortController().signal });

async function pay(earliest: number, payee?: string): Promise<void> {
  const ledger = random.pick(['EUR', 'JPY'] as const);
  const debitAccount = random.pick(NAMES[ledger]);
  const creditAccount = payee ?? random.pick(NAMES[ledger].filter((name) => name !== debitAccount));
  const effectiveTime = new Date((earliest + random.below(Math.ceil((now() - earliest) / 1_000)) * 1_000) / 1_000);
  const transfer = { ledger, debitAccount, creditAccount, amount: String(1 + random.below(999)) };
  const { result } = await node.client.transfer({ ...transfer, ...(random.chance(0.5) && { effectiveTime }) });
  expect(result).toBe('ok');
}

beforeAll(async () => {
  node = await ProjectedNode.start(START);
  const accounts = Object.entries(TYPES).map(([pattern, type]) => ({ pattern, type }));
  for (const [code, scale] of Object.entries({ EUR: 2, JPY: 0 })) {
    await node.client.createLedgers([{ code, scale, autoOpen: true, defaultMinBalance: null }]);
    await node.client.accounting.setChart(code, { accounts });
  }
  // Whole pages of accounts without postings must not end the export.
  await node.client.openAccounts(Array.from({ length: 8 }, (_, i) => ({ name: `idle:${i}`, ledger: 'EUR' })));
  for (let i = 0; i < 60; i++) {
    node.partitions.groups[0]!['time'] += 2 * DAY;
    await pay(START);
  }
});

afterAll(() => node.close());

async function expectSameAsReport(choices: Partial<ReportRequest>, conversion?: Conversion): Promise<string[]> {
  const { ledger } = node.partitions;
  const report: ReportRequest = {
    kind: 'trial-balance',
    from: undefined,
    to: undefined,
    by: 'effective',
    depth: 0,
    prefix: '',
    accept: ['uncovered_accounts'],
    ledger: conversion ? '' : 'EUR',
    ...choices,
  };
  const { value: expected } = await (conversion
    ? readConvertedReport(ledger, report, conversion, CONSISTENCY, contextOfCall())
    : readReport(ledger, report, CONSISTENCY, contextOfCall()));
  const request = { report, conversion, details: false, consistency: CONSISTENCY };
  let [text, parts] = ['', 0];
  for await (const part of exportTrialBalance(ledger, request, contextOfCall(), 2 + random.below(3))) {
    text += part;
    if (++parts <= 3) await pay(CLOSE, parts === 1 ? `s:1:new${opened++}` : undefined);
  }
  const rows = (parse(text, { from_line: 2 }) as string[][]).map((cells) => cells.slice(0, 6).map(unescapeFormula));
  expect(rows.pop()).toEqual([`(end of ${expected.rows.length} rows)`, '', '0.00', '0.00', '0.00', '0.00']);
  const lines = expected.rows.map((row) => [
    row.name,
    row.type ?? '',
    row.opening,
    row.debits,
    row.credits,
    row.closing,
  ]);
  expect({ choices, rows: rows.map(String).sort() }).toEqual({ choices, rows: lines.map(String).sort() });
  expect(parts).toBeGreaterThan(choices.prefix ? 1 : 3);
  return rows.map(([name]) => name!);
}

test(`a group stands where its subaccounts do (${REPEAT})`, async () => {
  const names = await expectSameAsReport({ depth: 2, prefix: 's' }, IN_EUR);
  const order = ['s', 's-x', 's:10', 's:11', 's:1', 's:2', 'rounding'];
  expect(names).toEqual(order.filter((name) => names.includes(name)));
});

test.each([0, 1, 2].flatMap((depth) => [[depth, undefined] as const, [depth, IN_EUR] as const]))(
  `at depth %i, with the conversion %j (${REPEAT})`,
  async (depth, conversion) => {
    for (let i = 0; i < testSize(1, 10); i++) {
      const by = random.pick(['posting', 'effective'] as const);
      const from = random.pick([undefined, START + random.below(80) * DAY]);
      const to = random.pick([undefined, START + (80 + random.below(60)) * DAY]);
      await expectSameAsReport({ depth, by, from, to, fiscalYearStart: random.pick(['', '01-01']) }, conversion);
    }
  },
);

test(`a retired period is exported up to its close, and refused within it (${REPEAT})`, async () => {
  const { partitions, client, projection: whole } = node;
  let closes: readonly RetiredClose[] = [];
  const retiring = await Projection.start(partitions, (partition) => ({
    partOffsets: 16,
    retirement: { closes: () => closes, labelsOf: (heirs) => inheritedLabels(partitions.ledger, partition, heirs) },
  }));
  try {
    node.projection = retiring;
    for (const code of ['EUR', 'JPY'])
      await client.accounting.closePeriod(code, CLOSE, { accept: ['uncovered_accounts'] });
    ({ closes } = await retirableCloses(partitions.ledger, sealedCloses(partitions.ledger, Infinity)));
    await retiring.catchUp();
    const retirements = () => retiring.partitions.map(({ projector }) => projector.status?.retirement);
    await until('the period is retired', () => retirements().every((one) => one?.before === CLOSE && one.isSwept));
    await expectSameAsReport({ to: CLOSE });
    await expectSameAsReport({ from: CLOSE, depth: 1 }, IN_EUR);
    const response = await fetch(`${node.http.url}/api/v1/reports/trial-balance?ledger=EUR&format=csv&to=2024-12-01`);
    expect(await response.json()).toMatchObject({ code: 'history_retired' });
  } finally {
    node.projection = whole;
    await retiring.close();
  }
});

test('an export that fails after its first page is an error in both APIs', async () => {
  const { ledger } = node.partitions;
  const history = ledger.history.bind(ledger);
  // A node of an older release does not say where its page ends, and must not be taken for one that has no more.
  const withoutEnd = jest.spyOn(ledger, 'history').mockImplementation(async (...call) => {
    const { pageEnd: _, ...rest } = (await history(...call)) as { pageEnd?: unknown };
    return ('afterName' in call[1] && call[1].afterName === '' ? { ...rest, pageEnd: 's' } : rest) as never;
  });
  const parts = node.client.accounting.trialBalanceCsv('EUR');
  expect((await parts.next()).value).toMatch(/^account,/);
  await expect(Array.fromAsync(parts)).rejects.toThrow('Upgrade all nodes');
  const response = await fetch(`${node.http.url}/api/v1/reports/trial-balance?ledger=EUR&format=csv`);
  expect(response.status).toBe(200);
  await expect(response.text()).rejects.toThrow('terminated');
  withoutEnd.mockRestore();
});
