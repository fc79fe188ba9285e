import { type AccountType, type Chart, MAX_CHART_ENTRIES } from '../../ledger/accounting/chart';
import { type Ledger } from '../../partitions/ledger';
import { type CallContext } from '../call-context';
import { remainingTimeoutMs, remainingWorkMs, withTimeout } from '../deadline';
import { addSums, isInTransit, type LedgerSumsQuery, NO_SUMS, partitionSums, type Sums } from './partition-sums';

interface TypeSumsQuery extends Pick<LedgerSumsQuery, 'ledger' | 'by' | 'prefix' | 'from' | 'to' | 'visibleOffsets'> {
  readonly chart: Chart | undefined;
  readonly scale: number;
}

/**
 * Sums the accounts of each type, however many there are. Resolves to a function that returns the sums of a type, or
 * for `undefined` those of the accounts that the chart does not cover. In-transit accounts are left out.
 */
export async function typeSums(
  ledger: Ledger,
  { chart, scale, ...selection }: TypeSumsQuery,
  { budget, quotaOwner }: Pick<CallContext, 'budget' | 'quotaOwner'>,
): Promise<(type: AccountType | undefined) => Sums> {
  const entries = chart?.entries ?? [];
  const query = {
    ...selection,
    chart: entries.map(({ pattern }) => pattern),
    caller: quotaOwner,
    withPostings: true,
    depth: 0,
    // There is a row for each entry, one for the other accounts, and one for each in-transit account.
    limit: MAX_CHART_ENTRIES + 1 + 2 * ledger.partitionCount,
  };
  const parts = await withTimeout(
    partitionSums(ledger, query, scale, remainingWorkMs(budget)),
    remainingTimeoutMs(budget),
    'read',
  );
  const rows = parts.flat().filter(({ name }) => !isInTransit(ledger, name));
  return (type) => rows.filter(({ entry }) => entries[entry]?.type === type).reduce(addSums, NO_SUMS);
}
