/**
 * Compares the projection with the ledger state at the projection's checkpoint: every ledger, account, balance and
 * hold, the row counts, and the transfer sums. log.ts compares individual transfers with the log.
 */
import { type LedgerReader } from '../../ledger/reader';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import { compareAccounts, compareLedgers, type LastChangeLookup } from './accounts';
import { compareCurrentCharts, compareTimeZones } from './charts';
import { compareHolds } from './holds';
import { compareCurrentLabels } from './labels';
import { type Queries } from '../database';
import { type Differences } from './differences';
import { readHorizon } from '../retirement/horizon';

export interface Comparison {
  readonly accounts: number;
  readonly transfers: number;
  /** One sentence per difference. The last sentence may instead say how many more were omitted. */
  readonly differences: readonly string[];
  /** Total number of differences. */
  readonly found: number;
}

export function summaryOf(differences: Differences): Pick<Comparison, 'differences' | 'found'> {
  return { differences: differences.list(), found: differences.count };
}

/** Tables that have a `partition` column. */
const PARTITIONED_TABLES = [
  'transfers',
  'holds',
  'account_changes',
  'batches',
  'shifted_records',
  'callers',
  'malformed_records',
  'checkpoint',
];

/**
 * Compares the row counts, ledgers, accounts, holds, labels and charts with the ledger state.
 * @param queries a transaction that was started with COMPARISON_SETUP_SQL
 */
export async function compareState(
  queries: Queries,
  group: number,
  reader: LedgerReader,
  differences: Differences,
  lastChangeOf: LastChangeLookup,
  partitions = 1,
): Promise<void> {
  await compareCounts(queries, reader, differences, partitions);
  await comparePartitions(queries, group, differences);
  await compareLedgers(queries, reader, differences);
  await compareAccounts(queries, reader, differences, lastChangeOf);
  await compareHolds(queries, reader, differences);
  await compareCurrentLabels(queries, group, reader, differences);
  await compareCurrentCharts(queries, reader, differences);
  await compareTimeZones(queries, reader, differences);
}

/**
 * Returns the number of rows that `ledger.transfers` should have, not counting expired holds. Malformed records are
 * stored in a separate table.
 */
export function expectedTransferRowCount(reader: LedgerReader): number {
  const { transfersByResult } = reader.counts();
  const allTransferCount = transfersByResult.reduce((sum, count) => sum + count, 0);
  return allTransferCount - (transfersByResult[ResultCode.MALFORMED_RECORD] ?? 0);
}

/** Counts the accounts. With several partitions, not every handle has an account. */
function accountCountOf(reader: LedgerReader): number {
  let count = 0;
  for (let handle = reader.counts().accounts; handle > 0; handle--) if (reader.accountByHandle(handle)) count++;
  return count;
}

async function compareCounts(
  queries: Queries,
  reader: LedgerReader,
  differences: Differences,
  partitions: number,
): Promise<void> {
  const { ledgers, transfers, transfersByResult } = reader.counts();
  const accounts = accountCountOf(reader);
  const hasAllRows = partitions === 1 && (await readHorizon(queries)).before === 0;
  const expected = {
    ledgers,
    accounts,
    balances: accounts,
    // With several partitions, the steps of cross-partition transfers have rows that the state does not count.
    ...(hasAllRows && { transfers: expectedTransferRowCount(reader), 'spent ids': transfers }),
  };
  const { rows } = await queries.query(
    `SELECT (SELECT count(*) FROM ledger.ledgers) AS ledgers, (SELECT count(*) FROM ledger.accounts) AS accounts,
            (SELECT count(*) FROM ledger.balances) AS balances,
            (SELECT count(*) FROM ledger.transfers WHERE kind <> 'expiry' AND result = ANY ((SELECT $1::text::text[])::text[])) AS transfers,
            (SELECT count(*) FROM ledger.transfers WHERE spends_id) AS "spent ids"`,
    // Count only the results that the state counts. The state omits result codes that were added after the snapshot
    // format was frozen. Without its subquery, the array would be parsed again for each row.
    [`{${transfersByResult.map((_, result) => resultName(result)).join(',')}}`],
  );
  for (const [countName, count] of Object.entries(expected)) {
    const found = Number(rows[0]?.[countName]);
    // Ids that the ledger has forgotten (--dedup-age) remain in the projection, so the projection may have more spent
    // ids than the ledger.
    const matches = countName === 'spent ids' && reader.dedupAgeMs() > 0 ? found >= count : found === count;
    if (!matches) differences.add(`The rows have ${found} ${countName}, the state has ${count}.`);
  }
}

/** Reports rows of other partitions, which cannot have come from this log. */
async function comparePartitions(queries: Queries, group: number, differences: Differences): Promise<void> {
  for (const table of PARTITIONED_TABLES) {
    const { rows } = await queries.table(
      `SELECT partition, count(*) FROM ledger.${table} WHERE partition <> $1::text::integer GROUP BY 1 ORDER BY 1 LIMIT 10`,
      [String(group)],
    );
    for (const [partition, count] of rows) {
      differences.add(`The rows have ${count} rows of ${table} of partition ${partition}; the log is of ${group}.`);
    }
  }
}
