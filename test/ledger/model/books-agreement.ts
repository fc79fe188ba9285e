import { type ChartDefinition } from '../../../src/ledger/accounting/chart';
import { normaliseId } from '../../../src/ledger/commands/identifiers';
import { type LedgerReader } from '../../../src/ledger/reader';
import { expectEqual } from '../long-history/agreement';
import { balancesBefore, type Posting } from './books';
import { type Facts, type ModelLedger } from './facts';

/**
 * Throws an Error if a chart, a close or the limits of an account differ from the model, or if a closed period has
 * changed. The transfers that the reader shows now must give the balances that the model noted at the close.
 */
export function expectBooks(reader: LedgerReader, facts: Facts): void {
  for (const ledger of facts.ledgers.values()) {
    const { code, closes } = ledger;
    const { chart, periods } = reader.books(code);
    expectEqual(definitionOf(chart), ledger.chart, `the chart of ${code}`);
    expectEqual(
      periods.map(({ before, chart: then, seal }) => [before, definitionOf(then), seal?.root.toString('hex')]),
      closes.map(({ before, chart: then, root }) => [before, then, root]),
      `the closes of ${code}`,
    );
    const postings = closes.length === 0 ? [] : storedPostings(reader, facts, ledger);
    for (const { before, balances } of closes)
      expectEqual(balancesBefore(postings, before), balances, `the closed period of ${code} before ${before}`);
  }
  for (const { name, min, max } of facts.accounts) {
    const account = reader.account(name);
    expectEqual([account?.minBalance, account?.maxBalance], [min, max], `the limits of ${name}`);
  }
}

function definitionOf(chart: ChartDefinition | undefined): ChartDefinition | undefined {
  return chart && { strict: chart.strict, entries: chart.entries };
}

function storedPostings(reader: LedgerReader, { transfers }: Facts, ledger: ModelLedger): Posting[] {
  return [...transfers]
    .filter(([, transfer]) => transfer.ledger === ledger)
    .map(([key]) => {
      const view = reader.transferById(normaliseId(key.slice(key.indexOf(':') + 1))!);
      if (view === undefined) throw new Error(`The transfer ${key} is missing.`);
      const { debitAccount: debit, creditAccount: credit, moved, effectiveTime, timestamp } = view;
      return { debit, credit, moved, time: effectiveTime || timestamp };
    });
}
