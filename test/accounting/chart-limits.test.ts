/** Entries with equal limits share a row of the limit table, so no entry may get the row of other limits. */
import { Chart, withChartDefaults } from '../../src/ledger/accounting/chart';
import { type SetChartCommand } from '../../src/ledger/accounting/accounting-commands';
import { createLedger, LedgerUnderTest, openAccount } from '../ledger/ledger-under-test';

interface Limits {
  readonly min: bigint | undefined;
  readonly max: bigint | undefined;
}

const LIMITS: Limits[] = [undefined, 0n, -5n].flatMap((min) => [undefined, 0n, 5n].map((max) => ({ min, max })));

function chartOf(limits: readonly Limits[]): SetChartCommand {
  const entries = limits.map(({ min, max }, i) => ({
    pattern: `${i}:*`,
    type: 'liability' as const,
    autoOpen: true,
    defaultMinBalance: min,
    defaultMaxBalance: max,
  }));
  return { kind: 'set_chart', ledger: 'USD', strict: false, revision: 0, entries };
}

test.each(LIMITS)("new accounts get their entry's limits, if the ledger's are $min and $max", (defaults) => {
  const ledger = new LedgerUnderTest();
  ledger.do(createLedger('USD', { scale: 0, ...defaults }), openAccount('bank', { min: 'none', max: 'none' }));
  const limitsOf = (name: string): Limits => {
    const { minBalance, maxBalance } = ledger.state.reader.account(name)!;
    return { min: minBalance, max: maxBalance };
  };
  const pay = (from: string, to: string): string =>
    ledger.transfer({ id: `${from} pays ${to}`, from, to, amount: '5', ledger: 'USD' });

  const charts = [LIMITS.slice(3), LIMITS.toReversed(), [...LIMITS, ...LIMITS]];
  for (const [revision, chart] of charts.entries()) {
    expect(ledger.results(chartOf(chart), openAccount(`unlisted ${revision}`))).toEqual(['ok', 'ok']);
    expect(limitsOf(`unlisted ${revision}`)).toEqual(defaults);
    for (const [i, limits] of chart.entries()) {
      ledger.do(openAccount(`${i}:opened ${revision}`));
      expect(limitsOf(`${i}:opened ${revision}`)).toEqual(limits);
      expect([pay(`${i}:payer ${revision}`, 'bank'), pay('bank', `${i}:payee ${revision}`)]).toEqual([
        limits.min === 0n ? 'insufficient_funds' : 'ok',
        limits.max === 0n ? 'exceeds_max_balance' : 'ok',
      ]);
    }
  }
  ledger.state.assertInvariants();
});

// The SQL projection derives the limits of a new account with this function, because outcomes do not have them.
test.each(LIMITS)("withChartDefaults gives the entry's limits, if the ledger's are $min and $max", (defaults) => {
  const ledger = { defaultMinBalance: defaults.min, defaultMaxBalance: defaults.max };
  const chart = new Chart(chartOf(LIMITS));
  for (const [i, { min, max }] of LIMITS.entries())
    expect(withChartDefaults(ledger, chart, `${i}:new`)).toEqual({ defaultMinBalance: min, defaultMaxBalance: max });
  expect(withChartDefaults(ledger, chart, 'unlisted')).toEqual(ledger);
  expect(withChartDefaults(ledger, undefined, '0:new')).toEqual(ledger);
});
