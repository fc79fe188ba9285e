/** The columns that `--details` adds to a report: the description and the current labels of each account. */
import { type LedgerClient, LedgerError, type ReportRow } from '../../client';
import { descriptionOf } from '../../text/description';
import { type Cell } from './output';

const CONCURRENT_READS = 100;

export interface ReportDetails {
  readonly columns: readonly string[];
  readonly cellsOf: (row: Pick<ReportRow, 'name' | 'accounts'>) => Cell[];
}

export async function readReportDetails(
  client: LedgerClient<'return'>,
  ledgers: readonly string[],
  rows: readonly ReportRow[],
): Promise<ReportDetails> {
  const cells = new Map<string, Cell[]>();
  const read = async ({ name }: ReportRow): Promise<void> => {
    try {
      const { account } = await client.account(name);
      if (ledgers.includes(account.ledger))
        cells.set(name, [
          descriptionOf(account.metadata) || undefined,
          account.labels && JSON.stringify(account.labels),
        ]);
    } catch (error) {
      // A name that --depth has shortened need not be an account of the caller.
      if (!(error instanceof LedgerError && ['NOT_FOUND', 'PERMISSION_DENIED'].includes(error.code))) throw error;
    }
  };
  const singles = rows.filter(({ name, accounts }) => accounts === 1 && name !== '');
  for (let i = 0; i < singles.length; i += CONCURRENT_READS)
    await Promise.all(singles.slice(i, i + CONCURRENT_READS).map(read));
  return {
    columns: ['description', 'labels'],
    // A row without accounts, such as that of rounding, may have the name of an account.
    cellsOf: ({ name, accounts }) => (accounts > 0 ? cells.get(name) : undefined) ?? [undefined, undefined],
  };
}
