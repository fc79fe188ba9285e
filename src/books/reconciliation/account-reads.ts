/**
 * Reads the transfers and the balance that a statement is compared with, and hands the transfers to the job. Only the
 * statement's own days are read in full. The rest of the history is searched outwards from them, within fixed limits, and
 * by the ids of the lines, so the work does not grow with the account.
 */
import { type Consistency } from '../../group/node-port';
import { DEFAULT_LIMITS } from '../../group/limits';
import { type PastBalanceQuery, type PastTransfer } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { bankDaysLabel, DISTANT_LABEL, reconciledLabel } from '../../security/permissions/reconciled-label';
import { requireOwnDays } from '../../service/accounting/divided-days';
import { readHistory } from '../../service/history/history-reads';
import { type PageFilter, scanTransfers, type ScannedPage, withRetries } from '../jobs/history-pages';
import { type Job, type JobContext } from '../jobs/job';
import { type CompareOptions } from './comparison';
import { KeptPages, type Pages } from './kept-pages';
import { comparedFieldsOf } from './ledger-transfers';
import { type Reconciler, type StatementRange } from './reconciler';
import { type ReconciledAccount } from './reconciliation-types';

const LINEARIZABLE: Consistency = { level: 'LINEARIZABLE' };
/** Later than every effective time that the ledger accepts. */
const END_OF_TIME = Number.MAX_SAFE_INTEGER;

/** These apply before the statement, and again after it. */
export interface SearchLimits {
  readonly pageSize: number;
  /** The pages of transfers next to the statement that are read whether they are matched or not. */
  readonly nearbyPages: number;
  /** The pages of unmatched transfers beyond those. */
  readonly unmatchedPages: number;
  /** The pages among these that may end early, because each has passed about 65,000 matched transfers. */
  readonly sparsePages: number;
}

const LIMITS: SearchLimits = {
  pageSize: DEFAULT_LIMITS.pageItems,
  nearbyPages: 20,
  unmatchedPages: 50,
  sparsePages: 16,
};

type Calls = Pick<Job<Reconciler>, 'call'>;

/** How far one side of the statement was read. `reached` is undefined if the search got to the end of the history. */
interface Search {
  readonly nearbyEnd: number | undefined;
  readonly reached: number | undefined;
  readonly hasFound: boolean;
}

export async function readAccount(
  ledger: Ledger,
  job: Calls,
  { name, handle, scale, ledger: code }: ReconciledAccount & { readonly handle: number },
  range: StatementRange,
  context: JobContext,
  limits = LIMITS,
): Promise<Omit<CompareOptions, 'days' | 'sides'>> {
  const { start, end } = range;
  await requireOwnDays(ledger, { code, account: name, consistency: LINEARIZABLE }, [start, end], context);
  const matched = { key: reconciledLabel(name), isMatched: true };
  const allPages: Pages = (filter) =>
    scanTransfers(ledger, { pageSize: limits.pageSize, ...filter, account: name }, LINEARIZABLE, context);
  const kept = new KeptPages(allPages);
  const pages: Pages = (filter) => kept.pages(filter);
  // Around the statement, retired history ends the search like a limit. Its own days must be complete.
  for await (const { transfers } of allPages({ fromTime: start, toTime: end }))
    await job.call('addTransfers', transfers.map(comparedFieldsOf));
  const search = new SideSearch(name, pages, job, range, limits);
  const earlier = start === undefined ? undefined : await search.outwardsFrom(start, range.fromTime, true);
  const later = end === undefined ? undefined : await search.outwardsFrom(end, range.toTime, false);
  const firstMatch = earlier?.hasFound
    ? await firstOf(pages({ fromTime: earlier.reached, toTime: earlier.nearbyEnd, reconciled: matched, pageSize: 1 }))
    : undefined;
  // The matched transfers are read last, so that one which another run matches meanwhile is not missed.
  for await (const { transfers } of pages({ labels: [DISTANT_LABEL], reconciled: matched }))
    await job.call('addOtherTransfers', transfers.map(comparedFieldsOf));
  const isPartial = (earlier?.reached ?? later?.reached) !== undefined;
  await lookUp(await job.call('missingIds', isPartial), pages, job, limits);
  await lookUp(await job.call('missingPosts', undefined), pages, job, limits);
  const at = { time: (end ?? END_OF_TIME) - 1, by: 'effective' } as const;
  const query: PastBalanceQuery = { kind: 'balance', account: handle, at };
  const { answer } = await withRetries(context, () => readHistory(ledger, LINEARIZABLE, context, () => query));
  return {
    searched: {
      start: Math.max((earlier?.reached ?? -Infinity) + 1, kept.horizon ?? -Infinity),
      end: later?.reached ?? Infinity,
    },
    hasRetired: kept.horizon !== undefined,
    firstMatchTime: firstMatch && (firstMatch.effectiveTime || firstMatch.timestamp),
    balance: parseMinorUnits(answer.balance?.posted ?? '0', scale),
  };
}

class SideSearch {
  constructor(
    private readonly account: string,
    private readonly pages: Pages,
    private readonly job: Calls,
    private readonly range: StatementRange,
    private readonly limits: SearchLimits,
  ) {}

  /** Reads all transfers from `edge` towards `margin`, and then the unmatched ones. */
  async outwardsFrom(edge: number, margin: number | undefined, isBackwards: boolean): Promise<Search> {
    const { nearbyPages, unmatchedPages, sparsePages } = this.limits;
    const between = (near: number, far?: number): PageFilter =>
      isBackwards ? { fromTime: far, toTime: near, newestFirst: true } : { fromTime: near, toTime: far };
    const { reached: cut } = await this.read(between(edge, margin), nearbyPages, nearbyPages / 4);
    // The page may have ended among transfers of one time, so that time is read again.
    const nearbyEnd = cut === undefined ? margin : cut + (isBackwards ? 1 : 0);
    if (nearbyEnd === undefined) return { nearbyEnd, reached: undefined, hasFound: false };
    // Beyond the margin, a match with a line of this statement has DISTANT_LABEL. Before it, only its day shows that.
    const { firstDay, lastDay } = this.range;
    const orDays = cut !== undefined && { orDays: { key: bankDaysLabel(this.account), firstDay, lastDay } };
    const reconciled = { key: reconciledLabel(this.account), isMatched: false, ...orDays };
    return { nearbyEnd, ...(await this.read({ ...between(nearbyEnd), reconciled }, unmatchedPages, sparsePages)) };
  }

  private async read(filter: PageFilter, maxPages: number, maxSparse: number): Promise<Omit<Search, 'nearbyEnd'>> {
    let [pages, sparse, hasFound] = [0, 0, false];
    for await (const { transfers, reached } of this.pages({ ...filter, endsEarly: true })) {
      await this.job.call('addOtherTransfers', transfers.map(comparedFieldsOf));
      hasFound ||= transfers.length > 0;
      if (transfers.length < this.limits.pageSize) sparse++;
      if (++pages >= maxPages || sparse >= maxSparse) return { reached, hasFound };
    }
    return { reached: undefined, hasFound };
  }
}

async function lookUp(wanted: readonly string[], pages: Pages, job: Calls, { pageSize }: SearchLimits): Promise<void> {
  for (let first = 0; first < wanted.length; first += pageSize) {
    const ids = wanted.slice(first, first + pageSize);
    for (const filter of [{ ids }, { transactions: ids }])
      for await (const { transfers } of pages({ ...filter, by: 'posting' }))
        await job.call('addNamedTransfers', transfers.map(comparedFieldsOf));
  }
}

async function firstOf(pages: AsyncIterable<ScannedPage>): Promise<PastTransfer | undefined> {
  for await (const { transfers } of pages) if (transfers[0]) return transfers[0];
  return undefined;
}
