/** Finds the accounts of an {@link AccountTree} in one partition, and adds up their balances at the ends of a list. */
import {
  type AccountTree,
  type ListCursor,
  MAX_TREE_ACCOUNTS,
  type PastBalance,
  type PastTransfersQuery,
  type TreeMember,
  type TreeQuery,
  type TreeResult,
} from '../../partitions/history';
import { ACCOUNT_PATH_SQL } from '../schema/migrations/account-paths';
import { balancesOfAccounts, MAX_OFFSET, type StoredMember, type StoredTotals, sumOfTotals } from './balance-query';
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { parseSafeInteger } from './number-parsing';
import { type ProjectedState, type QueryRange, STATE_COLUMNS_SQL, stateIn } from './query-range';
import { INFINITE_TIME } from './sql-fragments';
import { Parameters } from './sql-parameters';

interface Partition {
  readonly database: HistoryDatabase;
  readonly group: number;
}

const MEMBERS = new Parameters<{ readonly group: number; readonly tree: AccountTree; readonly visible: number }>();
const PARTITION = MEMBERS.declare('partition', 'integer', ({ group }) => group);
const PATH = MEMBERS.declare('path', 'text', ({ tree }) => `${tree.ledger}/${tree.name}`);
const VISIBLE = MEMBERS.declare('visible', 'bigint', ({ visible }) => visible);

/** IS TRUE keeps the planner from using the index of offsets. */
function accountsSql(condition: string): string {
  return `SELECT handle, name, opened_offset FROM ledger.accounts WHERE ${condition} AND (opened_offset <= ${VISIBLE}) IS TRUE`;
}

/** The semicolon is the character after the colon. */
const MEMBERS_QUERY = {
  name: 'history tree members',
  readsCheckpoint: true,
  isShort: true,
  ...MEMBERS.build(`
SELECT ${STATE_COLUMNS_SQL}, (
  SELECT json_agg(ARRAY[a.name, concat_ws(' ', a.handle, a.opened_offset, b.as_of_offset,
                                          b.debits_posted, b.credits_posted, b.debits_pending, b.credits_pending)])::text
    FROM (${accountsSql(`${ACCOUNT_PATH_SQL} = ${PATH}`)} UNION ALL
          ${accountsSql(`${ACCOUNT_PATH_SQL} >= ${PATH} || ':' AND ${ACCOUNT_PATH_SQL} < ${PATH} || ';'`)}
          LIMIT ${MAX_TREE_ACCOUNTS + 1}) a,
         LATERAL (SELECT * FROM ledger.balances WHERE account = a.handle OFFSET 0) b) AS members
  FROM ledger.checkpoint c WHERE c.partition = ${PARTITION}`),
};

/**
 * Returns the accounts that were open at an offset, or one more than the limit if there are too many. The state is
 * undefined if nothing has been projected.
 */
export async function readMembers(
  { database, group }: Partition,
  tree: AccountTree,
  visible: number,
): Promise<{ readonly members: StoredMember[]; readonly state: ProjectedState | undefined }> {
  const [row] = await database.rows(MEMBERS_QUERY, MEMBERS_QUERY.valuesOf({ group, tree, visible }));
  const members = (JSON.parse(row?.['members'] ?? '[]') as [string, string][]).map(([name, numbers]) => {
    const [handle, opened, changed, debitsPosted = '', creditsPosted = '', debitsPending = '', creditsPending = ''] =
      numbers.split(' ');
    return {
      name,
      handle: parseSafeInteger(handle),
      openedOffset: parseSafeInteger(opened),
      changedOffset: parseSafeInteger(changed),
      totals: { debitsPosted, creditsPosted, debitsPending, creditsPending },
    };
  });
  return { members, state: row && stateIn(row) };
}

export function namesAndHandlesOf(members: readonly StoredMember[]): TreeMember[] {
  return members.map(({ handle, name }) => ({ handle, name }));
}

export async function queryTree(partition: Partition, { tree, asOf }: TreeQuery): Promise<TreeResult | undefined> {
  const { members, state } = await readMembers(partition, tree, asOf?.offset ?? MAX_OFFSET);
  return state && { members: namesAndHandlesOf(members) };
}

function lastRowSql(side: 'debit' | 'credit', role: 'payer' | 'payee'): string {
  return `(SELECT log_offset, ${role}_debits AS debits, ${role}_credits AS credits,
                  ${role}_debits_pending AS debits_pending, ${role}_credits_pending AS credits_pending
             FROM ledger.transfers WHERE ${side}_account = handle AND log_offset <= $2::bigint
            ORDER BY log_offset DESC LIMIT 1)`;
}

/** Adds up the totals of the accounts $1 at the offset $2. Calling `ledger.balance_at_offset` for each is far slower. */
const TOTALS_QUERY: HistoryStatement = {
  name: 'history tree totals',
  isShort: true,
  sql: `
SELECT sum(debits)::text AS debits, sum(credits)::text AS credits,
       sum(debits_pending)::text AS debits_pending, sum(credits_pending)::text AS credits_pending
  FROM unnest($1::bigint[]) handle,
       LATERAL (${lastRowSql('debit', 'payer')} UNION ALL ${lastRowSql('credit', 'payee')} ORDER BY log_offset DESC LIMIT 1) t`,
};

/** Only the accounts that have changed since the offset are looked up in the history. */
async function totalsAtOffset(
  { database }: Partition,
  members: readonly StoredMember[],
  offset: number,
): Promise<StoredTotals[]> {
  const open = members.filter(({ openedOffset }) => openedOffset <= offset);
  const changed = open.filter(({ changedOffset }) => changedOffset > offset).map(({ handle }) => handle);
  const rows = changed.length === 0 ? [] : await database.rows(TOTALS_QUERY, [`{${changed.join()}}`, String(offset)]);
  return [
    ...open.filter(({ changedOffset }) => changedOffset <= offset).map(({ totals }) => totals),
    ...rows.map((row) => ({
      debitsPosted: row['debits'] ?? '0',
      creditsPosted: row['credits'] ?? '0',
      debitsPending: row['debits_pending'] ?? '0',
      creditsPending: row['credits_pending'] ?? '0',
    })),
  ];
}

/** Returns the sums of the accounts' balances before and after the range of a list. */
export async function readTreeBalances(
  partition: Partition,
  { scale }: AccountTree,
  { by, fromTime, toTime }: PastTransfersQuery,
  { members = [], visible, sortsShifted, start, until = Infinity }: QueryRange,
): Promise<Record<'opening' | 'closing', PastBalance>> {
  const atOffset = (offset: number): Promise<StoredTotals[]> =>
    totalsAtOffset(partition, members, Math.min(offset, visible.offset));
  const before = (time: number): Promise<StoredTotals[]> => {
    if (time === 0 || members.length === 0) return Promise.resolve([]);
    if (time >= INFINITE_TIME) return atOffset(visible.offset);
    const place: ListCursor = { time, offset: -1 };
    const handles = members.map(({ handle }) => handle);
    return balancesOfAccounts(partition.database, partition.group, handles, { by, place, visible: visible.offset });
  };
  const [opening, closing] = await Promise.all(
    by === 'posting' && !sortsShifted
      ? [atOffset(start), atOffset(Math.max(start, until))]
      : [before(fromTime ?? 0), before(Math.max(fromTime ?? 0, toTime ?? INFINITE_TIME))],
  );
  return { opening: sumOfTotals(opening, scale, by), closing: sumOfTotals(closing, scale, by) };
}
