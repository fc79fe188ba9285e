/** Decides whether a history query needs rows that were retired. */
import { type HistoryQuery, type PastTransfersQuery, type SumsQuery } from '../../partitions/history';
import { errorCode } from '../../platform/error-text';
import { type Horizon } from '../retirement/horizon';
import { KEPT_PART_PREFIX, RETIRED_CODE } from '../schema/migrations/retired-history';
import { MAX_OFFSET } from './balance-query';
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { readMembers } from './tree-members';
import { OFFSETS_PER_SPAN } from '../schema/migrations/name-groups';
import { type RangeEnds } from './range-ends';

/** It has the code of the SQL functions' error, so that both are reported alike. */
class RetiredRangeError extends Error {
  override readonly name = 'RetiredRangeError';
  readonly code = RETIRED_CODE;
}

export function isRetiredRange(error: unknown): boolean {
  return errorCode(error) === RETIRED_CODE;
}

interface Partition {
  readonly database: HistoryDatabase;
  readonly group: number;
}

/**
 * Rejects if the query needs retired rows. Each kind of query must say here what it needs.
 * A balance needs no check, because the SQL functions that it calls refuse a retired moment.
 */
export async function requireKeptRange(partition: Partition, query: HistoryQuery, horizon: Horizon): Promise<void> {
  if (horizon.before > 0 && !(await isKept(partition, query, horizon)))
    throw new RetiredRangeError('The query needs retired history.');
}

async function isKept(partition: Partition, query: HistoryQuery, horizon: Horizon): Promise<boolean> {
  switch (query.kind) {
    case 'transfers':
      if (!hasStateAt(horizon, (query.after ?? query).asOf?.offset)) return false;
      return hasTransfersFrom(horizon, query.fromTime) || isKeptList(partition, query, horizon);
    case 'sums':
      return (
        hasStateAt(horizon, query.lastOffset) && hasStateAt(horizon, query.visibleOffset) && hasEnds(query, horizon)
      );
    case 'balances':
      return hasStateAt(horizon, query.asOf?.offset);
    case 'activity':
    case 'labelSums':
    case 'sumEntries':
    case 'equityFlows':
      return hasTransfersFrom(horizon, query.from);
    case 'eventRecords':
    case 'lateChanges':
    case 'datedMoments':
    case 'balance':
    case 'tree':
    case 'search':
      return true;
  }
}

/** Whether all transfers from a time on exist, by posting time and by effective time. No time means all transfers. */
export function hasTransfersFrom({ before }: Horizon, time = 0): boolean {
  return time >= before;
}

function hasStateAt({ firstOffset }: Horizon, offset = Infinity): boolean {
  return offset >= firstOffset - 1;
}

function hasEnds({ from, to }: SumsQuery, horizon: Horizon): boolean {
  return [from, to].every((time) => !time || hasTransfersFrom(horizon, time) || horizon.closes.includes(time));
}

/** Returns the condition that no transfer is missing between the start of each end's span of `group_totals` and that end. */
export function hasSpansSql({ start, end }: RangeEnds): string {
  const earliest = start ?? end;
  if (!earliest) return 'true';
  return `(ledger.first_kept_offset() = 0 OR NOT EXISTS (
    SELECT FROM ledger.transfer_parts() p WHERE starts_with(p.name, '${KEPT_PART_PREFIX}')
       AND p.end_offset > (${earliest.offset} + 1) / ${OFFSETS_PER_SPAN} * ${OFFSETS_PER_SPAN}))`;
}

const OPENED_QUERY: HistoryStatement = {
  name: 'history opened offset',
  isShort: true,
  sql: 'SELECT opened_offset::text FROM ledger.accounts WHERE handle = $1::text::bigint',
};

/** Accounts that were opened after the horizon have lost nothing. */
async function isKeptList(partition: Partition, query: PastTransfersQuery, { firstOffset }: Horizon): Promise<boolean> {
  const { account, tree, refusedTo, fromOffset = -1 } = query;
  if (fromOffset >= firstOffset) return true;
  if (tree && !refusedTo) {
    const { members } = await readMembers(partition, tree, MAX_OFFSET);
    return members.every(({ openedOffset }) => openedOffset >= firstOffset);
  }
  if (account === undefined) return false;
  const rows = await partition.database.rows(OPENED_QUERY, [String(account)]);
  return rows.every((row) => Number(row['opened_offset']) >= firstOffset);
}
