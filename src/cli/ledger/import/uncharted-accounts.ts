/** Adds the name of the account to `account_not_in_chart`. A profile can supply names that the row does not show. */
import { type ImportRow, transfersOf } from '../../../books/import-files/import-row';
import { type LedgerClient } from '../../../client';
import { existingNames, ifReadable, readChart, type TypeLookup } from './account-lookup';
import { type RowResult, type RowSink } from './row-sender';

export function withUnchartedAccounts(client: LedgerClient<'return'>, next: RowSink): RowSink {
  const isUncharted = ({ result }: RowResult): boolean => result === 'account_not_in_chart';
  return {
    submit: async (units, isWholeInput) => {
      const results = await next.submit(units, isWholeInput);
      const rows = results.filter(isUncharted).map(({ row }) => row);
      if (rows.length === 0) return results;
      const charts = new Map<string, TypeLookup | undefined>();
      for (const ledger of new Set(rows.map(ledgerOf))) if (ledger) charts.set(ledger, await readChart(client, ledger));
      const existing = await ifReadable(existingNames(client, [...new Set(rows.flatMap(namesOf))]));
      return results.map((one) => {
        if (!isUncharted(one)) return one;
        const chart = charts.get(ledgerOf(one.row));
        const names = namesOf(one.row).filter(
          (name) => !existing?.has(name) && (chart?.(name) ?? 'outside') === 'outside',
        );
        if (names.length === 0) return one;
        // A caller that may not read the chart or the accounts still learns which names are in question.
        return {
          ...one,
          message: `${one.message} Add ${names.join(chart && existing ? ' and ' : ' or ')} to the chart.`,
        };
      });
    },
  };
}

function ledgerOf({ account, transfer }: ImportRow): string {
  return (account ?? transfer)?.ledger ?? '';
}

function namesOf(row: ImportRow): string[] {
  const names = transfersOf(row).flatMap(({ debitAccount, creditAccount }) => [debitAccount, creditAccount]);
  return [...new Set([row.account?.name, ...names].flatMap((name) => name?.normalize('NFC') ?? []))];
}
