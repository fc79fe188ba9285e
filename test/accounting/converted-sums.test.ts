/** Random books in several ledgers, converted and compared with decimal.js. */
import { Decimal } from 'decimal.js';
import { ACCOUNT_TYPES } from '../../src/ledger/accounting/chart';
import { addConverted, NO_EXACT_SUMS, roundSums } from '../../src/service/accounting/converted-sums';
import { buildReport, type ReportKind, type TypedSums } from '../../src/service/accounting/report-rows';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';

const seed = testSeed('CONVERSION_SEED');
process.stderr.write(`to repeat: CONVERSION_SEED=${seed} ./scripts/test test/accounting/converted-sums.test.ts\n`);

const Exact = Decimal.clone({ precision: 200, rounding: Decimal.ROUND_HALF_UP });
const RATES = ['1', '0.5', '0.0061', '1.0837', '61234.5', `0.${'0'.repeat(37)}1`, '9'.repeat(38)];
const sum = (values: readonly Decimal.Value[]): Decimal => Exact.sum(0, ...values);
const closing = ({ opening, credits, debits }: TypedSums): bigint => opening + credits - debits;
const isEarning = ({ type }: TypedSums): boolean => type === 'income' || type === 'expense';

function drawLedger(random: SeededRandom, hasOpening: boolean) {
  const sums = ['a', 'b', 'rounding'].flatMap((name) =>
    [...ACCOUNT_TYPES, undefined].map((type) => ({ name, type, accounts: 1, opening: 0n, debits: 0n, credits: 0n })),
  );
  for (let i = 0; i < 20; i++) {
    const [from, to, amount] = [random.pick(sums), random.pick(sums), BigInt(1 + random.below(100_000))];
    const isEarlier = hasOpening && random.chance(0.5);
    if (isEarlier) from.opening -= amount;
    else from.debits += amount;
    if (isEarlier) to.opening += amount;
    else to.credits += amount;
  }
  const retained = BigInt(random.below(2_000) - 1_000);
  return { sums, retained, scale: random.pick([0, 2, 3, 8, 18]), rate: random.pick(RATES) };
}

test.each<ReportKind>(['trial-balance', 'balance-sheet', 'income'])('a converted %s adds up exactly', (kind) => {
  const random = new SeededRandom(seed);
  let roundingRows = 0;
  for (let round = 0; round < 40; round++) {
    const ledgers = [0, 1, 2].map(() => drawLedger(random, kind !== 'balance-sheet'));
    const scale = random.pick([0, 2, 18]);
    const exact = ledgers.reduce((sums, each) => addConverted(sums, each, each.rate), NO_EXACT_SUMS);
    const report = buildReport({ kind, yearStart: 1 }, roundSums(kind, exact, scale));
    const converted = (amountOf: (ledger: (typeof ledgers)[number]) => bigint[]): Decimal =>
      sum(
        ledgers.map((each) => sum(amountOf(each).map(String)).times(each.rate).div(Exact.pow(10, each.scale))),
      ).toDecimalPlaces(scale);
    const expectEqual = (actual: Decimal.Value, expected: Decimal.Value): void =>
      expect(sum([actual]).toFixed()).toBe(sum([expected]).toFixed());

    for (const column of ['opening', 'debits', 'credits', 'closing'] as const)
      for (const rows of [report.rows, report.types])
        expectEqual(sum(rows.map((row) => row[column])), report.total[column]);
    for (const row of report.rows) {
      expectEqual(sum([row.opening, row.credits]).minus(row.debits), row.closing);
      expect(row.debits + row.credits).not.toContain('-');
      if (row.accounts === 0) roundingRows++;
      if (row.accounts === 0 || kind === 'trial-balance') continue;
      const parts = (sums: readonly TypedSums[]) =>
        sums.filter(({ name, type }) => name === row.name && (type ?? null) === row.type);
      if (kind === 'balance-sheet')
        expectEqual(
          row.closing,
          converted(({ sums }) => parts(sums).map(closing)),
        );
      else {
        const change = converted(({ sums }) => parts(sums).map(({ credits, debits }) => credits - debits));
        expectEqual(row.amount, row.type === 'expense' ? change.neg() : change);
      }
    }

    if (kind === 'balance-sheet') {
      const { retained, current_year: currentYear } = report.earnings!;
      expectEqual(
        retained,
        converted((each) => [each.retained]),
      );
      expectEqual(
        currentYear,
        converted((each) => [...each.sums.filter(isEarning).map(closing), -each.retained]),
      );
      expectEqual(sum([retained, currentYear]), report.net_income);
      expectEqual(sum([report.total.closing, report.net_income]), 0);
      continue;
    }
    const netIncome = converted(({ sums }) => sums.filter(isEarning).map(({ credits, debits }) => credits - debits));
    expectEqual(report.net_income, netIncome);
    if (kind === 'income') expectEqual(sum([report.total.credits]).minus(report.total.debits), netIncome);
    else for (const zero of [report.total.opening, report.total.closing]) expectEqual(zero, 0);
  }
  expect(roundingRows).toBeGreaterThan(0);
});
