/** Reads the sums of any number of accounts page by page, in the order of their names. */
import { type Ledger } from '../../partitions/ledger';
import { compareNames } from '../../proof/period-seal';
import { ApiError } from '../errors';
import { type AccountSums, type LedgerSumsQuery, sumsOfPartition } from './partition-sums';

/** How many accounts are in memory at a time, unless that leaves a query fewer than the minimum. */
export const ACCOUNTS_PER_PAGE = 8_000;
const ACCOUNTS_PER_QUERY_MIN = 50;

export interface PagedQuery {
  readonly query: Omit<LedgerSumsQuery, 'limit' | 'afterName' | 'depth'>;
  readonly scale: number;
}

export interface AccountPage {
  /** The accounts of each query. */
  readonly sums: readonly (readonly AccountSums[])[];
  /** The accounts of later pages sort after this name. It is undefined on the last page. */
  readonly end: string | undefined;
}

/** Runs one query with a time limit, and may repeat it. */
export type QueryRunner = <T>(query: (timeoutMs: number) => Promise<T>) => Promise<T>;

/** What has been read of one query on one partition. */
interface Cursor extends PagedQuery {
  readonly partition: number;
  unused: AccountSums[];
  /** The last name that has been read, or undefined if no more follow. */
  end: string | undefined;
}

/** Yields at least one page. A page covers the same range of names in all queries and partitions, and may be empty. */
export async function* accountPages(
  ledger: Ledger,
  queries: readonly PagedQuery[],
  run: QueryRunner,
  accountsPerPage: number,
): AsyncGenerator<AccountPage> {
  const cursorsOfQueries = queries.map((query) =>
    Array.from({ length: ledger.partitionCount }, (_, partition): Cursor => ({
      ...query,
      partition,
      unused: [],
      end: '',
    })),
  );
  const cursors = cursorsOfQueries.flat();
  const limit = Math.min(
    accountsPerPage,
    Math.max(ACCOUNTS_PER_QUERY_MIN, Math.ceil(accountsPerPage / cursors.length)),
  );
  let end: string | undefined = '';
  while (end !== undefined) {
    for (const cursor of cursors) if (cursor.end === end) await advance(ledger, cursor, limit, run);
    const [pageEnd] = cursors.flatMap((cursor) => cursor.end ?? []).sort(compareNames);
    yield { sums: cursorsOfQueries.map((own) => own.flatMap((cursor) => take(cursor, pageEnd))), end: pageEnd };
    end = pageEnd;
  }
}

async function advance(ledger: Ledger, cursor: Cursor, limit: number, run: QueryRunner): Promise<void> {
  const { partition, scale, end: afterName = '' } = cursor;
  const query = { ...cursor.query, afterName, limit };
  const { sums, pageEnd } = await run((timeoutMs) => sumsOfPartition(ledger, partition, query, scale, timeoutMs));
  // The number of rows does not show whether more follow, because accounts without postings have none.
  if (pageEnd === undefined) {
    const message = `The node that reads partition ${partition} is too old for this export. Upgrade all nodes.`;
    throw new ApiError('RULES_TOO_OLD', message);
  }
  cursor.unused = sums;
  cursor.end = pageEnd ?? undefined;
}

function take(cursor: Cursor, end: string | undefined): AccountSums[] {
  const later = end === undefined ? -1 : cursor.unused.findIndex(({ name }) => compareNames(name, end) > 0);
  return cursor.unused.splice(0, later < 0 ? Infinity : later);
}
