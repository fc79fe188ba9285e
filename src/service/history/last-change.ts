/** Shortens the wait of a history query to the last change that can affect its answer. */
import { type HistorySubject } from '../../group/last-changes';
import { type GroupPort } from '../../group/node-port';
import { type AccountHistoryQuery, type AsOf } from '../../partitions/history';

export type ChangeLog = Pick<GroupPort, 'position' | 'lastChange'>;

/**
 * Returns the index of the last applied batch that can affect a query. It is the applied index if the partition is on
 * other nodes.
 * @param query its account has the handle that is local to the partition of `log`
 */
export function lastChangeOf(log: ChangeLog, query: AccountHistoryQuery): number {
  const subject = subjectOf(query);
  return Math.min(log.position().appliedIndex, (subject && log.lastChange?.(subject)) ?? Infinity);
}

function subjectOf(query: AccountHistoryQuery): HistorySubject | undefined {
  // A past balance names the last offset at its time, which any record can be.
  if (query.kind === 'balance') return undefined;
  if (query.kind === 'balances') return { account: query.account };
  const { account, labels, results, asOf, tree, refusedPayee, grouped, reconciled } = query;
  if (asOf ?? tree ?? refusedPayee) return undefined;
  if (account !== undefined) return { account };
  // The ledger does not store every refusal, and the other two filters also look at transfers without the labels.
  const findsOnlyLabelled = results?.every((result) => result === 'ok') && !grouped && !reconciled;
  return labels && findsOnlyLabelled ? { labels } : 'records';
}

/** Returns a position from which on the projection gives the same answer as at `required`. */
export function earliestEquivalent(log: ChangeLog, query: AccountHistoryQuery, required: AsOf): AsOf {
  const { appliedIndex, offset } = log.position();
  // A page token can come from a node that is ahead of this one.
  if (required.index > appliedIndex || required.offset > offset) return required;
  const index = lastChangeOf(log, query);
  return index < required.index ? { index, offset: -1 } : required;
}
