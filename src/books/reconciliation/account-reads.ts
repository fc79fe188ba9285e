/** Reads the transfers and the balance that a statement is compared with, and hands the transfers to the job. */
import { type Consistency } from '../../group/node-port';
import { type PastBalanceQuery, type PastTransfer } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { DISTANT_LABEL, reconciledLabel } from '../../security/permissions/reconciled-label';
import { readHistory } from '../../service/history/history-reads';
import { type PageFilter, transferPages, withRetries } from '../jobs/history-pages';
import { type Job, type JobContext } from '../jobs/job';
import { type CompareOptions } from './comparison';
import { type Reconciler, type StatementRange } from './reconciler';
import { type ReconciledAccount } from './reconciliation-types';

const LINEARIZABLE: Consistency = { level: 'LINEARIZABLE' };
/** Later than every effective time that the ledger accepts. */
const END_OF_TIME = Number.MAX_SAFE_INTEGER;
/** Maximum number of unmatched transfers that are read before the statement's range, and after it. */
const MAX_DISTANT_TRANSFERS = 50_000;

const timeOf = ({ effectiveTime, timestamp }: PastTransfer): number => effectiveTime || timestamp;

export async function readAccount(
  ledger: Ledger,
  job: Job<Reconciler>,
  { name, handle, scale }: ReconciledAccount & { readonly handle: number },
  { fromTime, toTime, end = END_OF_TIME }: StatementRange,
  context: JobContext,
): Promise<Omit<CompareOptions, 'days' | 'sides'>> {
  const key = reconciledLabel(name);
  const pages = (filter: PageFilter): AsyncGenerator<readonly PastTransfer[]> =>
    transferPages(ledger, { ...filter, account: name }, LINEARIZABLE, context);
  for await (const page of pages({ fromTime, toTime })) await job.call('addTransfers', page);
  const distantIds = new Set<string>();
  const addUnmatched = async (filter: PageFilter): Promise<{ hasUnread: boolean }> => {
    const limit = distantIds.size + MAX_DISTANT_TRANSFERS;
    for await (const page of pages({ ...filter, reconciled: { key, isMatched: false } })) {
      if (distantIds.size + page.length > limit) return { hasUnread: true };
      for (const { id } of page) distantIds.add(id);
      await job.call('addDistantTransfers', page);
    }
    return { hasUnread: false };
  };
  const earlier = fromTime === undefined ? undefined : await addUnmatched({ toTime: fromTime, newestFirst: true });
  const firstMatch =
    distantIds.size > 0
      ? await firstOf(pages({ toTime: fromTime, reconciled: { key, isMatched: true }, pageSize: 1 }))
      : undefined;
  if (toTime !== undefined) await addUnmatched({ fromTime: toTime });
  // The matched transfers are read last, so that one which another run matches meanwhile is not missed.
  const isUnread = (one: PastTransfer): boolean =>
    !distantIds.has(one.id) && (timeOf(one) < (fromTime ?? -Infinity) || timeOf(one) >= (toTime ?? Infinity));
  for await (const page of pages({ labels: [DISTANT_LABEL], reconciled: { key, isMatched: true } }))
    await job.call('addDistantTransfers', page.filter(isUnread));
  const query: PastBalanceQuery = { kind: 'balance', account: handle, at: { time: end - 1, by: 'effective' } };
  const { answer } = await withRetries(context, () => readHistory(ledger, LINEARIZABLE, context, () => query));
  return {
    ...earlier,
    firstMatchTime: firstMatch && timeOf(firstMatch),
    balance: parseMinorUnits(answer.balance?.posted ?? '0', scale),
  };
}

async function firstOf(pages: AsyncIterable<readonly PastTransfer[]>): Promise<PastTransfer | undefined> {
  for await (const [first] of pages) if (first) return first;
  return undefined;
}
